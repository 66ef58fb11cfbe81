package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.Directories;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.spec.ProjectVolume;

/// Backups and restores of a writable single file of a project that runs in place.
@Tag("lab")
final class FileBackupsTest {
  private static final String APP = "services: {app: {<<: *base, volumes: ['./app.db:/app.db']}}\n";

  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  private ComposeDirectory project;
  private Path file;

  @BeforeAll
  static void start() throws IOException {
    InProcessCopier.requirePrograms();
    swarm = new VirtualSwarm();
    swarm.shareFiles(1);
  }

  private void deploy(String name, String compose) throws IOException {
    project =
        ComposeDirectory.create(directory.toRealPath(), name)
            .write("key", "secret")
            .write("app.db", "rows")
            .compose(compose);
    file = project.path().resolve("app.db");
    skep("up --in-place").exits(0);
  }

  private void backedUp(String name) throws IOException {
    deploy(name, APP + settings("0 0 29 2 *"));
    skep("backup").exits(0);
  }

  private String settings(String schedule) {
    return """
    secrets: {key: {file: ./key}}
    x-skep-backup: {repo: %s, password-secret: key, schedule: "%s"}
    """
        .formatted(directory.resolve("repository"), schedule);
  }

  private Map<String, String> environment() {
    return Map.of("HOME", "/nowhere", "PWD", project.path().toString());
  }

  private Run skep(String line) {
    return swarm.skep(environment(), line);
  }

  private String name() {
    return ProjectVolume.nameOfHostFile(file.toString());
  }

  @Test
  void setup_covers_a_project_whose_only_data_is_a_file_and_replaces_no_task() throws IOException {
    deploy("only", APP);
    var app = swarm.container("only_app");
    assertThat(skep("status").out()).contains("./app.db: no backup", "skep backup --setup --write");

    skep("backup --setup --write --repo %s --password-file %s"
            .formatted(directory.resolve("repository"), project.path().resolve("key")))
        .exits(0);
    assertThat(skep("up").exits(0).err()).doesNotContain("warning");
    skep("backup --verify ./app.db").exits(0);

    assertThat(swarm.container("only_app")).isSameAs(app);
    assertThat(skep("status").out()).contains("./app.db: backup ", "verified ");
    assertThat(skep("volume ls").exits(0).out()).doesNotContain(name());
    skep("volume inspect --pretty " + name()).exits(0);
    skep("compose down --volumes --yes").exits(0);
    assertThat(file).hasContent("rows");
  }

  @Test
  void the_schedule_backs_up_the_file_and_reports_its_loss() throws IOException {
    deploy("timed", APP + settings("* * * * *"));
    swarm.pass(Duration.ofSeconds(61));
    swarm.await(
        () -> "a snapshot", () -> skep("volume snapshots " + name()).out().contains("plan"));

    Files.delete(file);
    swarm.pass(Duration.ofSeconds(61));

    swarm.await(() -> "a problem", () -> skep("status").out().contains("app.db is missing"));
    skep("down").exits(0);
  }

  @Test
  void a_new_swarm_restores_a_missing_file_as_a_file_with_its_mode() throws IOException {
    deploy("lost", APP + settings("0 0 29 2 *"));
    var mode = PosixFilePermissions.fromString("rw-r-----");
    Files.setPosixFilePermissions(file, mode);
    skep("backup").exits(0);
    skep("stop lost_app").exits(0);
    Files.delete(file);
    var dry = skep("up --restore --dry-run").exits(0);
    assertThat(dry.out()).contains("would restore");
    assertThat(dry.err()).contains("would then plan and deploy the services");
    assertThat(file).doesNotExist();

    try (var next = new VirtualSwarm()) {
      next.shareFiles(1);
      next.skep(environment(), "up --in-place --restore").exits(0);
      assertThat(next.skep(environment(), "volume ls").out()).doesNotContain("app.db");
    }

    assertThat(file).hasContent("rows");
    assertThat(Files.getPosixFilePermissions(file)).isEqualTo(mode);
  }

  @Test
  void an_empty_file_and_the_empty_directory_that_docker_leaves_are_replaced() throws IOException {
    backedUp("empty");
    skep("down").exits(0);
    project.write("app.db", "");
    skep("up --restore").exits(0);
    assertThat(file).hasContent("rows");

    skep("down").exits(0);
    Files.delete(file);
    Files.createDirectory(file);
    skep("up --restore").exits(0);
    assertThat(file).hasContent("rows");
  }

  @Test
  void a_file_with_data_or_with_a_running_task_is_never_written() throws IOException {
    backedUp("used");
    var app = swarm.container("used_app");
    project.write("app.db", "");
    skep("up --restore").exits(0);
    assertThat(file).isEmptyFile();

    Files.delete(file);
    assertThat(skep("up --restore").exits(4).err()).contains("`skep stop used_app`");
    assertThat(file).doesNotExist();
    assertThat(swarm.container("used_app")).isSameAs(app);

    skep("stop used_app").exits(0);
    skep("up --restore").exits(0);
    assertThat(file).hasContent("rows");

    skep("down").exits(0);
    project.write("app.db", "newer");
    skep("up --restore").exits(0);
    assertThat(file).hasContent("newer");
  }

  @Test
  void a_skipped_file_stays_empty() throws IOException {
    backedUp("skip");
    skep("down").exits(0);
    project.write("app.db", "");

    skep("up --restore --restore-skip " + name()).exits(0);

    assertThat(file).isEmptyFile();
  }

  @Test
  void a_path_that_has_become_a_directory_is_restored_as_one() throws IOException {
    backedUp("grown");
    skep("down").exits(0);
    Files.delete(file);
    project.write("app.db/part", "1");

    skep("up").exits(0);
    skep("backup").exits(0);
    skep("down").exits(0);
    Files.delete(file.resolve("part"));

    var up = skep("up --restore").exits(0);

    assertThat(up.err()).as(up.out()).contains("was a single file");

    assertThat(file.resolve("part")).hasContent("1");
  }

  @Test
  void volume_restore_only_writes_the_file_out() throws IOException {
    backedUp("out");
    project.write("app.db", "newer");
    var copy = directory.resolve("copy.db");

    assertThat(skep("volume restore " + name()).exits(4).err())
        .contains("--output", "skep up --restore");
    skep("volume restore --output %s %s".formatted(copy, name())).exits(0);

    assertThat(copy).hasContent("rows");
    assertThat(file).hasContent("newer");
    skep("volume backup %s %s".formatted(name(), directory.resolve("a.tar"))).exits(4);
  }

  /// The header of a SQLite database in WAL mode.
  private static final String WAL_MODE = "SQLite format 3\0\20\0\2\2";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          placed | --in-place | app.db      | './app.db:/app.db'
          copied |            | app.db      | './app.db:/app.db'
          inner  | --in-place | site/app.db | './site/app.db:/app.db', './site:/site'
          part   |            | site/app.db | './site/app.db:/app.db', './site:/site'
          """,
      quoteCharacter = '"')
  void a_sqlite_file_whose_wal_is_in_the_container_fails_the_backup(
      String name, @Nullable String flag, String path, String mounts) throws IOException {
    write(name, mounts).write(path, WAL_MODE);
    skep("up --yes " + Objects.toString(flag, "")).exits(0);

    assertThat(skep("backup --verify").exits(1).err())
        .contains(
            "app.db is a SQLite database whose WAL is in its container", "mount its directory");

    assertThat(skep("status").out()).contains("whose WAL is").doesNotContain(", verified");
  }

  @Test
  void a_snapshot_without_a_wal_is_restored_only_by_choice() throws IOException {
    backedUp("wal");
    // A snapshot's time is a second of the real clock, and restic's stand-in is quicker than that.
    long second = Instant.now().getEpochSecond();
    swarm.await(() -> "the next second", () -> Instant.now().getEpochSecond() > second);
    project.write("app.db", WAL_MODE);
    skep("backup").exits(1);
    skep("down").exits(0);
    Files.delete(file);

    var refused = skep("up --restore").exits(9).err();
    assertThat(refused).contains("may lack data", "WAL");
    assertThat(file).doesNotExist();

    skep("up --restore " + refused.replaceFirst("(?s).*?(--restore-at \\S+),.*", "$1")).exits(0);
    assertThat(file).hasContent("rows");
  }

  @Test
  void an_absolute_link_that_stays_in_its_directory_is_backed_up_with_it() throws IOException {
    write("inside", "'./site:/site', './site/app.db:/app.db'").write("site/v2/app.db", "rows");
    var site = project.path().resolve("site");
    Files.createSymbolicLink(site.resolve("app.db"), site.resolve("v2/app.db"));
    skep("up --in-place").exits(0);

    skep("backup --verify").exits(0);
  }

  @Test
  void a_sqlite_file_passes_if_the_backup_has_the_directory_of_its_wal() throws IOException {
    write("whole", "'./site:/site', './app.db:/site/app.db'")
        .write("site/closed.db", WAL_MODE)
        .write("app.db", WAL_MODE);
    skep("up --yes").exits(0);

    skep("backup --verify").exits(0);
  }

  @Test
  void a_linked_file_in_a_mounted_directory_is_backed_up_and_restored_by_its_real_path()
      throws IOException {
    var real = Files.createDirectory(directory.toRealPath().resolve("disk")).resolve("app.db");
    Files.writeString(real, "rows");
    write("linked", "'./site:/site', './site/app.db:/app.db'").write("site/page", "text");
    file = Files.createSymbolicLink(project.path().resolve("site/app.db"), real);
    skep("up --in-place").exits(0);
    skep("backup --verify").exits(0);
    assertThat(skep("status").out())
        .contains("./site/app.db: backup ")
        .doesNotContain("in the backups of");

    for (var lost : List.of(List.of(real), List.of(real, project.path().resolve("site")))) {
      skep("down").exits(0);
      for (var each : lost) {
        Directories.deleteTree(each);
      }
      skep("up --restore").exits(0);
      assertThat(real).hasContent("rows");
      assertThat(file).isSymbolicLink();
    }
  }

  @Test
  void a_file_that_has_become_a_link_fails_the_backup_of_its_directory_until_the_next_up()
      throws IOException {
    write("moved", "'./site:/site', './site/app.db:/app.db'").write("site/app.db", "rows");
    file = project.path().resolve("site/app.db");
    skep("up --in-place").exits(0);
    var app = swarm.container("moved_app");
    Files.createSymbolicLink(file, Files.move(file, directory.resolve("app.db")));

    assertThat(skep("backup").exits(1).err()).contains("only the link", "`skep up`");

    skep("up").exits(0);
    skep("backup --verify").exits(0);
    assertThat(swarm.container("moved_app")).isSameAs(app);
  }

  private ComposeDirectory write(String name, String mounts) throws IOException {
    project =
        ComposeDirectory.create(directory.toRealPath(), name)
            .write("key", "secret")
            .compose(
                "services: {app: {<<: *base, volumes: [%s]}}\n".formatted(mounts)
                    + settings("0 0 29 2 *"));
    return project;
  }
}
