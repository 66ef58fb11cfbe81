package skep.shell.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.data.copier.InProcessCopier;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.bootstrap.ClusterSwarm.Shape;

/// What happens to the data of a cluster's members while a member is unwell, or shares its host.
@SuppressWarnings("NullAway.Init") // set at the start of each test
final class MemberDataTest {
  private static final String LABEL = "skep.cluster: pg";

  @TempDir private Path directory;
  private ClusterSwarm db;

  /// The members run on the nodes 2 to 4, and node5 is drained.
  private void start(Shape shape, String label, UnaryOperator<String> edit) throws IOException {
    db = new ClusterSwarm(directory, shape, 4);
    deploy(label, edit);
  }

  private void deploy(String label, UnaryOperator<String> edit) throws IOException {
    db.skep("node drain node5").exits(0);
    db.write(1, "idle", label, edit);
    db.skep("up").exits(0);
  }

  @AfterEach
  void close() throws IOException {
    if (db != null) {
      db.close();
    }
  }

  private void kill(int node) {
    db.cutPower(node);
    db.skep("node wait --for down node" + node).exits(0);
  }

  private void pass(int seconds) {
    db.swarm.pass(Duration.ofSeconds(seconds));
  }

  private String volumeOn(int node) {
    return db.on(node).getFirst().volumes().getFirst();
  }

  @Test
  void a_replica_that_would_start_empty_on_any_other_node_is_refused() throws IOException {
    db = new ClusterSwarm(directory, Shape.REPLICAS, 1);
    db.write(1, "idle", LABEL, text -> text.replace("Task.Slot", "Node.Hostname"));

    assertThat(db.skep("up --no-wait").exits(1).err()).contains("start empty", "{{.Task.Slot}}");
  }

  @Test
  void a_drain_says_why_a_global_member_keeps_running() throws IOException {
    start(Shape.GLOBAL, LABEL, text -> text);
    kill(2);

    assertThat(db.skep("node drain node3").exits(0).err())
        .contains("keeps running, because", "is on node2, which is down");
    assertThat(db.skep("status").out()).contains("the loss of one would leave no majority");
  }

  @Test
  void a_new_node_gets_no_global_member_while_the_majority_is_on_dead_hosts() throws IOException {
    start(Shape.GLOBAL, LABEL, text -> text);
    kill(2);
    kill(3);

    db.skep("node activate node5").exits(0);
    pass(30);
    assertThat(db.on(5)).isEmpty();

    db.swarm.startDaemon(3);
    db.awaitHealthy();
    assertThat(db.on(5)).hasSize(1);
  }

  @Test
  void a_host_with_two_members_is_rebooted_only_after_the_advice_has_separated_them()
      throws Exception {
    InProcessCopier.requirePrograms();
    start(Shape.NAMED, "", text -> text);
    db.write(1, "idle");
    db.skep("up").exits(0);
    int shared =
        IntStream.of(2, 3, 4).filter(node -> db.on(node).size() > 1).findFirst().orElseThrow();

    assertThatThrownBy(() -> db.reboot(shared, false, () -> {}))
        .isInstanceOfSatisfying(
            UserError.class,
            error -> {
              assertThat(error.exit()).isEqualTo(Exit.CONFLICT);
              assertThat(error.hint()).contains("skep status -p db", "--ignore-clusters");
            });

    Pattern.compile("skep (volume mv \\S+)")
        .matcher(db.skep("status -p db").out())
        .results()
        .forEach(advice -> db.skep(advice.group(1)).exits(0));
    db.awaitHealthy();
    assertThat(List.of(2, 3, 4)).allMatch(node -> db.on(node).size() == 1);
    db.reboot(shared, false, () -> {});
    assertThat(db.violations).isEmpty();
  }

  @Test
  void no_volume_moves_while_another_member_is_away_and_none_starts_beside_another()
      throws IOException {
    InProcessCopier.requirePrograms();
    start(Shape.REPLICAS, LABEL, text -> text);
    db.skep("node activate node5").exits(0);
    var lost = volumeOn(2);
    kill(2);
    var others = db.members();

    for (var move :
        List.of("volume mv " + volumeOn(3), "node drain --move-volumes --ignore-clusters node3")) {
      assertThat(db.skep(move).exits(4).err())
          .contains("is on node2, which is down", "not even with --ignore-clusters");
    }
    assertThat(
            db.skep("volume home %s node3 --empty --confirm %1$s".formatted(lost)).exits(4).err())
        .contains("node3 has another member");
    assertThat(db.members()).isEqualTo(others);
  }

  @Test
  void a_move_that_has_begun_is_given_up_when_another_member_is_lost() throws IOException {
    InProcessCopier.requirePrograms();
    start(Shape.REPLICAS, LABEL, text -> text);
    db.skep("node activate node5").exits(0);
    var moving = db.on(3);
    db.swarm.engine(2).refuseStarts("broken");
    db.skep("restart -d " + db.on(2).getFirst().task().name()).exits(0);

    var move = db.skep("volume mv %s node5".formatted(volumeOn(3)));

    assertThat(move.exits(1).err()).contains("does not run");
    assertThat(db.on(3)).isEqualTo(moving);
  }

  @Test
  void the_scheduled_backup_of_an_unwell_member_waits_and_is_no_failure() throws IOException {
    InProcessCopier.requirePrograms();
    var settings =
        """
        secrets: {restic: {environment: RESTIC}}
        x-skep-backup: {repo: %s, password-secret: restic, schedule: "*/2 * * * *"}
        """
            .formatted(directory.resolve("repository"));
    db = new ClusterSwarm(directory, Shape.REPLICAS, 4);
    db.swarm.passToNext(Duration.ofMinutes(2));
    deploy(LABEL, text -> text + settings);
    for (var member : db.members()) {
      Files.writeString(member.file("/data/rows"), "rows");
    }
    var volume = volumeOn(2);
    db.swarm.engine(2).refuseStarts("broken");
    db.on(2).getFirst().run("exit 1");
    pass(130);

    assertThat(db.skep("status").out()).doesNotContain("the backup failed");
    assertThat(db.skep("volume backup " + volume).exits(4).err()).contains("may be behind");

    db.swarm.engine(2).refuseStarts("");
    db.swarm.await("its backup", () -> !db.skep("status").out().contains("no backup yet"));
  }

  @Test
  void without_the_label_a_promotion_refuses_a_node_at_its_limit_of_replicas() throws IOException {
    InProcessCopier.requirePrograms();
    start(
        Shape.REPLICAS,
        "",
        text -> text.replace("{constraints", "{max_replicas_per_node: 1, constraints"));
    var volume = volumeOn(2);
    db.skep("node drain node1").exits(0);
    db.skep("volume update --standby 1h " + volume).exits(0);
    db.swarm.await(
        "a standby copy",
        () -> db.skep("volume inspect --pretty " + volume).out().contains(" old;"));
    kill(2);

    assertThat(db.skep("volume promote " + volume).exits(4).err()).contains("replicas");
  }
}
