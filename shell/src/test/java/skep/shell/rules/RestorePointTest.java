package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// Which snapshots and secrets a restore takes when the newest do not belong together, or are of
/// lost data. Each backup is dated to a day of January 2026.
final class RestorePointTest {
  private static final Map<String, String> ENVIRONMENT = Map.of("HOME", "/nowhere", "RESTIC", "pw");

  @TempDir Path directory;
  private int dated;

  @BeforeAll
  static void requirePrograms() {
    InProcessCopier.requirePrograms();
  }

  @Test
  void secrets_and_variables_are_those_of_the_data() throws IOException {
    try (var swarm = deployed()) {
      backUp(swarm, 1, "pgdata", "shop_uploads");
      swarm.skep("env set -p shop PASSWORD=new LATER=1").exits(0);
      swarm
          .skep("secret update key " + Files.writeString(directory.resolve("key"), "new"))
          .exits(0);
      // The night in which the secrets are stored, and the database's backup fails.
      backUp(swarm, 2, "shop_uploads");

      lose(swarm);
      swarm.skep("env rm -p shop LATER").exits(0);
      assertThat(up(swarm, "--restore").exits(9).err())
          .contains(
              "secret key, variable PASSWORD changed between", "--restore-at 2026-01-02T02:59:59Z")
          .doesNotContain("LATER");
      assertThat(up(swarm, "--restore --restore-at 2025-12-31").exits(4).err())
          .contains("as of 2025-12-3", "pgdata: it has no snapshot");
      up(swarm, "--restore --restore-at soon").exits(2);
      up(swarm, "--restore-at 1h").exits(2);
      assertThat(up(swarm, "--restore --dry-run --restore-at 2026-02-01").err())
          .contains("The values are those of the newest: shop_uploads");
      swarm.skep("env ls -q -p shop").prints("");
      swarm.skep("volume ls -q").exits(0).prints("");

      assertThat(up(swarm, "--restore --restore-at 2026-01-02T02:59:59Z").exits(0).out())
          .contains("restored the variables LATER, PASSWORD");
      assertThat(restored(swarm)).isEqualTo("db 1, uploads 1, password old, key old");

      lose(swarm);
      up(swarm, "--restore", firstOfDatabase()).exits(0);
      assertThat(restored(swarm)).isEqualTo("db 1, uploads 2, password old, key old");

      lose(swarm);
      up(swarm, "--restore --restore-skip shop_uploads").exits(0);
      assertThat(swarm.container("shop_db").variable("PASSWORD")).contains("old");
      assertThat(swarm.container("shop_db").secret("key")).isEqualTo("old");
    }
  }

  @Test
  void every_restore_offers_the_last_good_snapshot_also_on_a_new_swarm() throws IOException {
    String good;
    try (var swarm = deployed()) {
      backUp(swarm, 1, "pgdata");
      good = firstOfDatabase();
      swarm.skep(line("down")).exits(0);
      swarm.skep("volume rm --yes pgdata").exits(0);
      up(swarm, "").exits(0);
      backUp(swarm, 2, "pgdata");
      backUp(swarm, 3, "pgdata", "shop_uploads");

      assertThat(swarm.skep("volume restore --confirm pgdata pgdata").exits(9).err())
          .contains(
              "may lack data: volume pgdata was removed since snapshot " + good,
              "last good one with --snapshot " + good);
      swarm.skep("volume restore --confirm pgdata pgdata", good).exits(0);
      assertThat(swarm.container("shop_db").file("/data/day")).hasContent("1");
    }
    try (var swarm = new VirtualSwarm()) {
      assertThat(up(swarm, "--restore").exits(9).err())
          .contains(
              "may lack data",
              good + "  the last good: pgdata",
              "--restore-at 2026-01-02T02:59:59Z");
      up(swarm, "--restore", good).exits(0);
      assertThat(restored(swarm)).isEqualTo("db 1, uploads 3, password old, key old");

      lose(swarm);
      assertThat(up(swarm, "--restore --restore-at 2026-02-01").exits(0).err())
          .contains("may lack data");
      assertThat(restored(swarm)).isEqualTo("db 3, uploads 3, password old, key old");
    }
  }

  private String composeFile() {
    return """
    services:
      db: {<<: *base, volumes: ["data:/data"], environment: {PASSWORD: "${PASSWORD:?}"}, secrets: [key]}
      web: {<<: *base, volumes: ["uploads:/up"]}
    volumes: {data: {name: pgdata}, uploads: {}}
    secrets: {key: {external: true}, restic: {environment: RESTIC}}
    x-skep-backup: {repo: %s, password-secret: restic, schedule: "0 0 29 2 *", keep: last=9}
    """
        .formatted(directory.resolve("repository"));
  }

  private VirtualSwarm deployed() throws IOException {
    ComposeDirectory.create(directory, "shop").compose(composeFile());
    var swarm = new VirtualSwarm();
    swarm.skep("secret create key " + Files.writeString(directory.resolve("key"), "old")).exits(0);
    swarm.skep("env set -p shop PASSWORD=old").exits(0);
    up(swarm, "").exits(0);
    return swarm;
  }

  private String line(String command) {
    return new ComposeDirectory(directory.resolve("shop")).line(command);
  }

  private Run up(VirtualSwarm swarm, String flags, String... typed) {
    return swarm.skep(ENVIRONMENT, line("up " + flags), typed);
  }

  /// Writes the day into both volumes first. As with restic, only the secrets' snapshots have
  /// fractions of a second, which puts them after the data of the same second.
  private void backUp(VirtualSwarm swarm, int day, String... volumes) throws IOException {
    Files.writeString(swarm.container("shop_db").file("/data/day"), "" + day);
    Files.writeString(swarm.container("shop_web").file("/up/day"), "" + day);
    List.of(volumes).forEach(swarm::backUp);
    var list = directory.resolve("repository/snapshots");
    var lines = new ArrayList<>(Files.readAllLines(list));
    for (; dated < lines.size(); dated++) {
      var time =
          "2026-01-0%dT03:00:00%sZ"
              .formatted(day, lines.get(dated).contains("secrets@") ? ".5" : "");
      lines.set(dated, lines.get(dated).replaceFirst("\\d{4}-\\d\\d-\\d\\dT[\\d:]+Z", time));
    }
    Files.write(list, lines);
  }

  private String firstOfDatabase() throws IOException {
    return Files.readAllLines(directory.resolve("repository/snapshots")).stream()
        .filter(line -> line.contains("volume=pgdata"))
        .map(line -> line.replaceFirst(".*?\"id\":\"(.{8}).*", "$1"))
        .findFirst()
        .orElseThrow();
  }

  private void lose(VirtualSwarm swarm) {
    swarm.skep(line("down")).exits(0);
    swarm.skep("volume rm --yes pgdata shop_uploads").exits(0);
    swarm.skep("env rm -p shop PASSWORD").exits(0);
    swarm.skep("secret rm key").exits(0);
  }

  private static String restored(VirtualSwarm swarm) throws IOException {
    var db = swarm.container("shop_db");
    return "db %s, uploads %s, password %s, key %s"
        .formatted(
            Files.readString(db.file("/data/day")),
            Files.readString(swarm.container("shop_web").file("/up/day")),
            db.variable("PASSWORD").orElseThrow(),
            db.secret("key"));
  }
}
