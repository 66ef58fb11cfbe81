package skep.shell.rules;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.Directories;
import skep.cluster.data.copier.InProcessCopier;
import skep.cluster.sim.VirtualSwarm;
import skep.core.volumes.InPlaceVolumes;
import skep.shell.Run;
import skep.text.JsonText;

/// Status, backups and restores know the data of a project that runs in place by its paths.
@Tag("lab")
final class DataPathsTest {
  private static final String NESTED =
      """
      services:
        app: {<<: *base, volumes: ["./data:/data"]}
        db: {<<: *base, volumes: ["./data/db:/db"]}
      """;

  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    InProcessCopier.requirePrograms();
    swarm = new VirtualSwarm();
    swarm.shareFiles(1);
  }

  private ComposeDirectory project(String name, String services) throws IOException {
    return ComposeDirectory.create(directory.toRealPath(), name)
        .write("key", "secret")
        .compose(services);
  }

  private String settings(String excluded) {
    return """
    secrets: {key: {file: ./key}}
    x-skep-backup: {repo: %s, password-secret: key, schedule: "0 0 29 2 *", exclude: [%s]}
    """
        .formatted(directory.resolve("repository"), excluded);
  }

  private static Run in(ComposeDirectory project, String line) {
    return swarm.skep(environment(project), line);
  }

  private static Map<String, String> environment(ComposeDirectory project) {
    return Map.of("HOME", "/nowhere", "PWD", project.path().toString());
  }

  /// Each line as `TOPIC:STATE:TEXT:NEXT`.
  private static String status(ComposeDirectory project) {
    var lines = JsonText.read(in(project, "status --format json").out()).get("Lines").items();
    return lines.stream()
        .map(line ->
            Stream.of("Topic", "State", "Text", "Next")
                .map(field -> line.get(field).text())
                .collect(joining(":", "", "\n")))
        .collect(joining());
  }

  private static String volume(ComposeDirectory project, String path) {
    return InPlaceVolumes.name(project.path().resolve(path).toString());
  }

  @Test
  void a_file_is_backed_up_by_itself_unless_a_directory_holds_it_or_it_is_excluded()
      throws IOException {
    var services =
        """
        services:
          app:
            <<: *base
            volumes: ["./app.db:/app.db", "./uploads:/up", "/run/app.sock:/app.sock"]
          index: {<<: *base, volumes: ["./uploads/index:/index"]}
        """;
    var wiki =
        project("wiki", services + settings("")).write("app.db", "1").write("uploads/index", "2");
    var up = in(wiki, "up --in-place").exits(0);

    var backup = in(wiki, "backup --verify").exits(0);

    assertThat(status(wiki))
        .containsPattern(":./app.db: backup .*, verified .*; on node1;")
        .contains("data:note:./uploads/index: in the backups of ./uploads")
        .doesNotContain("app.sock");
    assertThat(backup.err()).contains("--app.db").doesNotContain("index", "no backup covers");
    assertThat(up.err()).doesNotContain("no backup schedule covers");

    wiki.compose(services + settings("./app.db"));
    assertThat(in(wiki, "up").exits(0).err()).doesNotContain("backup");
    assertThat(status(wiki)).contains("data:note:./app.db: on node1; excluded from backups");
    assertThat(in(wiki, "backup").exits(0).err())
        .contains("excluded from backups: ./app.db")
        .doesNotContain("warning");
  }

  @Test
  void a_project_without_a_repository_can_exclude_its_file() throws IOException {
    var services = "services: {app: {<<: *base, volumes: ['./app.db:/app.db']}}\n";
    var tiny = project("tiny", services).write("app.db", "1");
    in(tiny, "up --in-place").exits(0);
    var app = swarm.container("tiny_app");
    assertThat(status(tiny)).contains("data:gap:./app.db: no backup");
    assertThat(in(tiny, "backup").exits(4).err()).contains("skep backup --setup");

    tiny.compose(services + "x-skep-backup: {exclude: [./app.db]}");
    assertThat(in(tiny, "up").exits(0).err()).doesNotContain("backup");

    assertThat(status(tiny)).contains("data:note:./app.db").doesNotContain("data:gap");
    assertThat(swarm.container("tiny_app")).isSameAs(app);
  }

  @Test
  void a_backup_on_the_node_of_its_data_is_a_gap() throws IOException {
    var services = "services: {app: {<<: *base, volumes: ['./up:/up']}}\n";
    var near = project("near", services + settings("")).write("up/photo", "a");
    in(near, "up --in-place").exits(0);

    in(near, "backup --verify").exits(0);

    assertThat(status(near))
        .containsPattern("data:gap:.*every copy is on node1.*x-skep-backup.repo");
  }

  @Test
  void nested_directories_come_back_from_their_own_snapshots() throws IOException {
    var nest =
        project("nest", NESTED + settings("")).write("data/photo", "a").write("data/db/old", "1");
    in(nest, "up --in-place").exits(0);
    in(nest, "backup").exits(0);
    Directories.deleteTree(nest.path().resolve("data/db/old"));
    nest.write("data/db/rows", "5000");
    in(nest, "backup --verify " + volume(nest, "data/db")).exits(0);
    in(nest, "down").exits(0);
    Directories.deleteTree(nest.path().resolve("data"));

    in(nest, "up --in-place --restore").exits(0);

    assertThat(nest.path().resolve("data/photo")).hasContent("a");
    assertThat(nest.path().resolve("data/db").toFile().list()).containsExactly("rows");

    in(nest, "down").exits(0);
    Directories.deleteTree(nest.path().resolve("data"));
    try (var next = new VirtualSwarm()) {
      next.shareFiles(1);
      next.skep(environment(nest), "up --in-place --restore").exits(0);
    }
    assertThat(nest.path().resolve("data/photo")).hasContent("a");
    assertThat(nest.path().resolve("data/db").toFile().list()).containsExactly("rows");
  }

  @Test
  void a_link_in_the_outer_snapshot_does_not_empty_its_target() throws IOException {
    var link = project("link", NESTED + settings("")).write("data/db/rows", "5000");
    in(link, "up --in-place").exits(0);
    in(link, "backup").exits(0);
    var db = link.path().resolve("data/db");
    var moved = Files.move(db, directory.resolve("moved"));
    Files.createSymbolicLink(db, moved);
    in(link, "backup ./data").exits(0);
    in(link, "down").exits(0);
    Directories.deleteTree(link.path().resolve("data"));

    assertThat(in(link, "up --restore").exits(1).err()).contains("a symbolic link in the snapshot");

    assertThat(moved.resolve("rows")).hasContent("5000");
  }

  @Test
  void nested_directories_come_back_from_one_snapshot() throws IOException {
    var services =
        """
        services:
          app: {<<: *base, volumes: ["./data:/data", "./both:/both"]}
          db: {<<: *base, volumes: ["./data/db:/db", "./both:/both"]}
        """;
    var tied = project("tied", services + settings("")).write("data/db/rows", "5000");
    in(tied, "up --in-place").exits(0);
    in(tied, "backup " + volume(tied, "both")).exits(0);
    in(tied, "down").exits(0);
    Directories.deleteTree(tied.path().resolve("data"));

    in(tied, "up --restore").exits(0);

    assertThat(tied.path().resolve("data/db/rows")).hasContent("5000");
  }

  @Test
  void a_restore_stops_nothing_while_another_service_uses_a_path_inside() throws IOException {
    var busy = project("busy", NESTED + settings("")).write("data/db/rows", "5000");
    in(busy, "up --in-place").exits(0);
    in(busy, "backup").exits(0);
    busy.write("data/db/rows", "5001");
    var app = swarm.container("busy_app");
    var restore = "volume restore --confirm %1$s %1$s".formatted(volume(busy, "data"));

    assertThat(in(busy, restore).exits(4).err()).contains("/data/db", "`skep stop busy_db`");
    assertThat(swarm.container("busy_app")).isSameAs(app);
    assertThat(busy.path().resolve("data/db/rows")).hasContent("5001");

    in(busy, "stop busy_db").exits(0);
    assertThat(in(busy, restore).exits(0).err())
        .contains("That includes " + volume(busy, "data/db"));
    assertThat(busy.path().resolve("data/db/rows")).hasContent("5000");
    in(busy, "start busy_db").exits(0);
  }
}
