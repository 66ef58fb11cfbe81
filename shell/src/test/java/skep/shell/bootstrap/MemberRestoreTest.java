package skep.shell.bootstrap;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.engine.scripted.ScriptedContainer;
import skep.shell.bootstrap.ClusterSwarm.Shape;

/// The restore of a cluster of named services, of which `pg2` and `pg3` depend on `pg1`. Only `pg1`
/// and `pg3` have backups.
@SuppressWarnings("NullAway.Init") // set at the start of each test
final class MemberRestoreTest {
  @TempDir private Path directory;
  private ClusterSwarm db;
  private String settings;

  @BeforeEach
  void backUp() throws IOException {
    InProcessCopier.requirePrograms();
    settings =
        """
        secrets: {restic: {environment: RESTIC}}
        x-skep-backup: {repo: %s, password-secret: restic, schedule: "0 0 29 2 *"}
        """
            .formatted(directory.resolve("repository"));
    db = new ClusterSwarm(directory, Shape.CHAINED, 3);
    db.write(1, "idle", "skep.cluster: pg", text -> text + settings);
    db.skep("up").exits(0);
    for (var member : db.members()) {
      Files.writeString(member.file("/data/rows"), "rows of " + member.task().serviceName());
    }
    for (var volume : List.of("db_pg1", "db_pg3")) {
      db.swarm.await(
          "a backup plan",
          () -> !db.skep("volume snapshots " + volume).err().contains("no backup plan"));
      db.skep("volume backup " + volume).exits(0);
    }
  }

  @AfterEach
  void close() throws IOException {
    db.close();
  }

  /// As the manual says for the way back to an older backup.
  private void deleteData() {
    db.skep("down").exits(0);
    db.skep("volume rm --yes db_pg1 db_pg2 db_pg3").exits(0);
  }

  private void assertSaved(Path file) {
    db.skep("volume backup db_pg3 " + file).exits(0);
    assertThat(file).content(ISO_8859_1).contains("rows of db_pg3");
  }

  private void assertFilled(String service) {
    assertThat(db.members()).hasSize(3).allMatch(ScriptedContainer::isHealthy);
    assertThat(db.members().stream().map(it -> it.file("/data/rows")).filter(Files::exists))
        .singleElement()
        .satisfies(rows -> assertThat(rows).hasContent("rows of " + service));
  }

  @Test
  void a_script_has_to_name_a_member_that_has_a_backup() {
    deleteData();

    assertThat(db.script("up --restore").exits(9).err())
        .contains("has to become the primary", "pg2  no snapshot", "--restore-member SERVICE");
    assertThat(db.script("up --restore --restore-member pg9").exits(2).err())
        .contains("pg1, pg2, pg3");
    assertThat(db.script("up --restore --restore-member pg2").exits(4).err())
        .contains("pg2 has no snapshot");
    db.script("up --restore --restore-member pg1 --restore-member pg3").exits(2);
    db.script("up --restore-member pg1").exits(2);
    db.swarm.pass(Duration.ofSeconds(10));
    assertThat(db.members()).isEmpty();
    assertThat(db.skep("volume ls -q").out()).isEmpty();

    db.script("up --restore --restore-member pg1").exits(0);
    assertFilled("db_pg1");
    db.script("up --restore --restore-member pg1").exits(0);
    db.script("up --restore").exits(0);
  }

  @Test
  void the_member_that_a_person_chooses_starts_first_although_it_depends_on_another() {
    deleteData();

    db.script("up --restore", "pg3").exits(0);

    assertFilled("db_pg3");
  }

  @Test
  void a_member_that_cannot_lead_fails_the_restore_and_the_advice_leads_out(@TempDir Path saved) {
    deleteData();
    var label = "skep.cluster: pg, skep.compose.start-timeout: 30s";
    db.write(
        1,
        "idle",
        label,
        text ->
            text.replaceAll("(pg3: \\{<<: \\*member,)", "$1 healthcheck: {test: [CMD, never]},")
                + settings);

    assertThat(db.script("up --restore --restore-member pg3").exits(1).err())
        .contains("make db_pg3 the primary", "`skep down`, delete the volumes of db_pg3")
        .contains("only or newest copy", "`skep volume backup VOLUME FILE`");

    assertSaved(saved.resolve("deployed.tar"));
    db.skep("down").exits(0);
    db.skep("volume rm --yes db_pg3").exits(0);
    db.write(1, "idle", label, text -> text + settings);
    db.script("up --restore --restore-member pg1").exits(0);
    assertFilled("db_pg1");
  }

  /// The project stays deployed, and its replicas keep running unless they are stopped.
  @ParameterizedTest
  @ValueSource(strings = {"pg1", "pg1 pg2 pg3"})
  void a_deployed_replica_with_data_is_not_taken_for_the_primary(String stopped) {
    db.skep("stop " + stopped).exits(0);
    deleteVolumeOf("db_pg1");

    assertThat(db.script("up --restore --detach").exits(9).err())
        .contains("has to become the primary", "pg3  has data");
    assertThat(db.script("up --restore --restore-member pg1").exits(4).err())
        .contains("of its cluster still has data");
    assertThat(db.script("up --restore --restore-member pg3 --detach").out())
        .contains("starting empty once that is healthy: db_pg1");
  }

  @Test
  void a_removed_primary_does_not_start_empty_beside_its_running_replicas() {
    db.skep("service rm db_pg1").exits(0);
    db.swarm.await("its task has stopped", () -> db.members().size() == 2);
    db.swarm.pass(Duration.ofSeconds(10));
    db.skep("volume rm --yes db_pg1").exits(0);

    assertThat(db.script("up --restore").exits(9).err()).contains("pg3  has data");
    assertThat(db.members()).hasSize(2);
  }

  /// Deletes a member's volume through the Engine of its host.
  private void deleteVolumeOf(String member) {
    for (int node = 2; node <= 4; node++) {
      var volumes = db.swarm.engine(node).volumes();
      if (volumes.list().join().containsKey(member)) {
        volumes.remove(member).join();
      }
    }
    db.swarm.pass(Duration.ofSeconds(30));
  }

  @Test
  void a_new_member_of_a_deployed_cluster_needs_no_choice() {
    db.write(
        1,
        "idle",
        "skep.cluster: pg",
        text ->
            text.replace(
                    "volumes: {pg1: {},",
                    "  pg4: {<<: *member, volumes: [\"pg4:/data\"]}\nvolumes: {pg4: {}, pg1: {},")
                + settings);

    assertThat(db.script("up --restore").exits(0).out())
        .contains("starting empty once that is healthy: db_pg4");
  }

  @Test
  void skipping_all_other_members_is_a_choice_too() {
    deleteData();

    db.script("up --restore --restore-skip db_pg2 --restore-skip db_pg3").exits(0);

    assertFilled("db_pg1");
  }

  @Test
  void a_member_with_data_is_not_taken_for_the_primary_and_none_is_filled_beside_it(
      @TempDir Path saved) {
    db.skep("down").exits(0);
    db.skep("volume rm --yes db_pg1 db_pg2").exits(0);

    assertThat(db.script("up --restore --restore-member pg1").exits(4).err())
        .contains("pg3 of its cluster still has data")
        .contains("only or newest copy", "`skep volume backup VOLUME FILE`");
    assertSaved(saved.resolve("down.tar"));
    assertThat(db.script("up --restore").exits(9).err()).contains("pg3  has data");

    db.script("up --restore --restore-member pg3").exits(0);
    assertFilled("db_pg3");
  }
}
