package skep.shell.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// The client's side, in a swarm whose containers have no files.
@Tag("lab")
final class UpFilesTest {
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
  }

  private static Run skep(String line, String... typed) {
    return swarm.skep(line, typed);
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

  private void sparse(String path, long bytes) throws IOException {
    try (var file = new RandomAccessFile(write(path, "").toFile(), "rw")) {
      file.setLength(bytes);
    }
  }

  private Run upFile(String project, String compose, String flags) throws IOException {
    var file = write("compose.yaml", compose);
    return skep("up --no-wait --pull never -f %s -p %s %s".formatted(file, project, flags));
  }

  private static String container(String project, String template) {
    var format = "{{with .Spec.TaskTemplate.ContainerSpec}}" + template + "{{end}}";
    return skep("service inspect %s_web --format '%s'".formatted(project, format)).exits(0).out();
  }

  @Test
  @Timeout(60)
  void nothing_large_is_read_before_the_question_or_in_a_dry_run() throws IOException {
    sparse("big/dump", 1L << 40);
    for (var mount : List.of("./big:/x:ro", "./big/dump:/x:ro", "./big/dump:/x", "./big:/x")) {
      assertThat(up("huge", "'" + mount + "'", "").exits(9).err()).contains("./big/dump");
      assertThat(up("huge", "'" + mount + "'", "--dry-run").exits(0).out()).contains("1TiB");
    }
    var compose = "{services: {web: {image: web, %s: [a]}}, %1$s: {a: {file: big/dump}}}";
    upFile("huge", compose.formatted("configs"), "").exits(9);
    assertThat(upFile("huge", compose.formatted("secrets"), "--yes").exits(1).err())
        .contains("at most 16MiB");
  }

  @Test
  @Tag("slow") // It sends 101MiB to three managers.
  void a_large_file_that_the_stack_has_is_not_asked_about_again() throws IOException {
    sparse("big/model", 101L << 20);
    up("model", "'./big:/x:ro'", "", "y").exits(0);

    assertThat(up("model", "'./big:/x:ro'", "", "n").exits(0).out()).contains("up to date");
  }

  @Test
  void finder_changes_no_version() throws IOException {
    write("site/index.html", "finder");
    up("finder", "'./site:/x:ro'", "").exits(0);
    write("site/.DS_Store", "opened");

    assertThat(up("finder", "'./site:/x:ro'", "").exits(0).out()).contains("up to date");
  }

  @Test
  void secrets_and_configs_are_what_their_files_are() throws IOException {
    var key = Files.setAttribute(write("key", "k"), "unix:mode", 0400);
    write("empty", "");
    write("certs/a.pem", "pem");
    sparse("large", 1_500_000);
    Files.setAttribute(write("run.sh", "#!/bin/sh"), "unix:mode", 0755);
    write(".env", "NOTHING=");
    var compose =
        """
        services:
          web:
            image: web
            secrets: [key, {source: key, target: own, uid: "7", mode: 0440}, empty, certs, large, no]
            configs: [start, {source: dir, target: /etc/dir}]
        secrets:
          key: {file: key}
          empty: {file: empty}
          certs: {file: certs}
          large: {file: large}
          no: {environment: NOTHING}
        configs: {start: {file: run.sh}, dir: {file: certs}}
        """;

    assertThat(upFile("sec", compose, "").exits(0).err()).contains("no is empty");

    assertThat(container("sec", "{{range .Secrets}}{{.File.UID}}:{{.File.Mode}} {{end}}"))
        .isEqualTo("%s:%d 7:%d \n", Files.getAttribute(key, "unix:uid"), 0400, 0440);
    assertThat(
            container("sec", "{{range .Mounts}}{{.Source}} {{.Target}},{{end}}")
                .replaceAll("/var/lib/skep/files/|/tree-\\w+", "")
                .strip()
                .split(",", -1))
        .containsExactlyInAnyOrder(
            "trees/empty /run/secrets/empty",
            "secrets /run/secrets/certs",
            "secrets/large /run/secrets/large",
            "trees/run.sh /start",
            "trees /etc/dir",
            "");
    assertThat(upFile("sec", compose, "").exits(0).out()).contains("up to date");
  }

  @Test
  void a_deployed_secret_gets_its_mode_only_when_the_tasks_are_replaced_anyway()
      throws IOException {
    var key = Files.setAttribute(write("key", "one"), "unix:mode", 0600);
    var compose =
        "{services: {web: {image: web, restart: always, secrets: [a]%s}}, secrets: {a: {file: key}}}";
    var mode = "{{range .Secrets}}{{.File.Mode}}{{end}}";
    for (var project : List.of("data", "force")) {
      // Earlier versions of `up` made the same reference.
      var file = write("compose.yaml", compose.formatted(""));
      skep("stack deploy --detach --resolve-image never -c %s %s".formatted(file, project))
          .exits(0);
      assertThat(upFile(project, compose.formatted(", scale: 2"), "").exits(0).err())
          .contains("stay as deployed in " + project + "_web");
      assertThat(container(project, mode)).isEqualTo(0444 + "\n");
    }

    upFile("force", compose.formatted(""), "--force-recreate").exits(0);
    Files.writeString(key, "two");
    upFile("data", compose.formatted(""), "").exits(0);

    assertThat(container("force", mode)).isEqualTo(0600 + "\n");
    assertThat(container("data", mode)).isEqualTo(0600 + "\n");
  }

  @Test
  void a_macs_private_files_do_not_restart_a_service_until_they_change() throws IOException {
    var key = Files.setAttribute(write("conf/key", "mac"), "unix:mode", 0600);
    var compose = "services: {web: {image: web, user: '4321', volumes: ['./conf:/c:ro']}}";
    upFile("mac", compose, "").exits(0);
    skep("service update --detach --label-rm skep.compose mac_web").exits(0);
    var kept = mounts("mac");
    var mac = Map.of("SKEP_FILE_OWNERS", "container");
    var line = "up --no-wait --pull never -p mac -f " + key.resolveSibling("../compose.yaml");

    swarm.skep(mac, line).exits(0);
    swarm.skep(mac, line).exits(0);
    assertThat(mounts("mac")).isEqualTo(kept);

    swarm.skep(mac, line + " --force-recreate").exits(0);
    assertThat(mounts("mac")).isNotEqualTo(kept);
    assertThat(swarm.skep(mac, line).exits(0).out()).contains("up to date");
  }

  @Test
  void a_path_to_send_must_be_in_a_mount() throws IOException {
    write("conf/a", "1");
    write("consume/a", "1");
    var mounts = "'./conf:/c:ro', './consume:/consume', '/proc:/host/proc:ro'";

    assertThat(up("send", mounts, "--send nothing").exits(2).err()).contains("no such file");
    assertThat(up("send", mounts, "--send compose.yaml").exits(2).err())
        .contains("no service of this run mounts it");
    assertThat(up("send", mounts, "--dry-run --send .").exits(0).err())
        .contains("a copy of ./consume", "send_web watches only the node");
  }

  @Test
  void an_empty_secret_that_is_added_is_a_change() throws IOException {
    write("empty", "");
    var compose = "{services: {web: {image: web, secrets: [%s]}}, secrets: {a: {file: empty}}}";
    upFile("added", compose.formatted(""), "").exits(0);
    skep("service update --detach --label-rm skep.compose added_web").exits(0);

    upFile("added", compose.formatted("a"), "").exits(0);

    assertThat(mounts("added")).contains("/run/secrets/a");
  }
}
