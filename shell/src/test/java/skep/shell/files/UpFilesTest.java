package skep.shell.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.api.CommandHandler;
import skep.client.ApiClient;
import skep.node.Demo;
import skep.shell.Run;

/// The client's side, in a swarm whose containers have no files.
final class UpFilesTest {
  @AutoClose private static Demo demo;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    demo = Demo.start(false, "test", CommandHandler.NONE);
    skep("node wait node1 node2 node3 node4 node5").exits(0);
  }

  private static Run skep(String line, String... typed) {
    return Run.live(ApiClient.unix(demo.socket()), line, typed);
  }

  private Path write(String path, String text) throws IOException {
    var file = directory.resolve("project").resolve(path).normalize();
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  private Run up(String project, String mounts, String flags, String... typed) throws IOException {
    var file =
        write("compose.yaml", "services: {web: {image: web, volumes: [%s]}}".formatted(mounts));
    return skep("up --no-wait --pull never -f %s -p %s %s".formatted(file, project, flags), typed);
  }

  private static String mounts(String project) {
    var template = "'{{json .Spec.TaskTemplate.ContainerSpec.Mounts}}'";
    return skep("service inspect %s_web --format %s".formatted(project, template)).exits(0).out();
  }

  @Test
  void content_and_modes_make_a_version_and_times_do_not() throws IOException {
    var mounts = "'./conf:/conf:ro', '../shared.ini:/shared.ini:ro'";
    write("conf/a", "1");
    write("../shared.ini", "1");
    assertThat(up("ro", mounts, "").exits(0).out())
        .contains("./conf", "../shared.ini", "1 file, 1B");
    var first = mounts("ro");

    var file = write("conf/a", "1");
    assertThat(up("ro", mounts, "").exits(0).out()).isEqualTo("ro is up to date\n");

    Files.setAttribute(file, "unix:mode", 0755);
    assertThat(up("ro", mounts, "").exits(0).out()).contains("./conf").doesNotContain("../shared");
    assertThat(mounts("ro")).isNotEqualTo(first);
    skep("service rollback --detach ro_web").exits(0);
    assertThat(mounts("ro")).isEqualTo(first);
  }

  @Test
  void a_dry_run_plans_the_volumes_and_sends_nothing() throws IOException {
    write("src/main.js", "dry");
    write("src/node_modules/x/index.js", "hidden");
    write("src/.git/config", "never sent");
    var mounts = "'./src:/app', /app/node_modules, './data:/data'";

    var plan = up("dry", mounts, "--dry-run").exits(0).out();

    assertThat(plan).containsPattern("./src +volume dry__dir--src +new: 1 file, 3B\n");
    assertThat(plan).containsPattern("./data +volume dry__dir--data +new: empty\n");
    assertThat(plan).doesNotContainPattern("dry__dir--src .*starts empty");
    assertThat(plan).containsPattern("node_modules.*starts empty");
    skep("service inspect dry_web").exits(3);
    assertThat(up("dry", mounts, "").exits(0).err()).contains("Sending 3B");
  }

  @Test
  void a_link_that_leaves_the_project_is_not_followed() throws IOException {
    var outside = write("../outside/secret", "not for the swarm").getParent();
    var conf = write("conf/a", "l").resolve("..").normalize();
    Files.createSymbolicLink(conf.resolve("inner"), outside);
    Files.createSymbolicLink(conf.resolveSibling("out"), outside);
    Files.createSymbolicLink(conf.resolveSibling("alias"), conf);

    assertThat(up("link", "'./out/secret:/x:ro'", "").exits(1).err())
        .contains("./out/secret is a link to", "outside the project");
    var run = up("link", "'./alias:/x:ro'", "").exits(0);

    assertThat(run.out()).contains("2 files, 1B");
    assertThat(run.err()).contains("sent as links, without their targets: ./conf/inner");
  }

  @Test
  void much_data_is_sent_only_after_a_question_that_names_the_largest_files() throws IOException {
    write("data/small", "s");
    try (var dump = new RandomAccessFile(write("data/dump.sql", "").toFile(), "rw")) {
      dump.setLength(2L << 30);
    }

    assertThat(up("big", "'./data:/data'", "").exits(9).err())
        .containsSubsequence("more than 100MiB", "2GiB  ./data/dump.sql", "./data/small", "--yes");
    up("big", "'./data:/data'", "", "n").exits(9);
    skep("service inspect big_web").exits(3);
  }
}
