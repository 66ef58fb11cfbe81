package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.Directories;
import skep.shell.Run;

/// What becomes of the untracked files in read-only mounts when a checkout lacks them.
final class OmittedFilesTest {
  private static final String MOUNTS = "./certs:/certs:ro, ./app.key:/app.key:ro, ./conf:/conf:ro";

  @TempDir Path directory;
  @AutoClose private PlanBench bench;

  @BeforeEach
  void start() throws IOException {
    bench = new PlanBench(directory);
  }

  private void git(String words) throws IOException {
    SampleGit.git(bench.here().path(), words);
  }

  private void commit() throws IOException {
    git("add -A");
    git("commit -q -m change");
  }

  private void remove(String path) throws IOException {
    Directories.deleteTree(bench.here().path().resolve(path));
  }

  /// Deploys from a checkout that has ignored files.
  private void deploy(String mounts) throws IOException {
    bench
        .here()
        .compose("services: {web: {<<: *base, volumes: [%s]}}".formatted(mounts))
        .write(".gitignore", "certs\ndist\n*.key\nsecrets.yml\n")
        .write("certs/live/cert.pem", "cert")
        .write("app.key", "key")
        .write("conf/app.yml", "one")
        .write("conf/old.yml", "old")
        .write("conf/secrets.yml", "secret");
    Files.createDirectory(bench.here().path().resolve("certs/empty"));
    Files.setAttribute(bench.here().path().resolve("certs"), "unix:mode", 0700);
    git("init -q");
    git("remote add origin https://git.test/shop");
    commit();
    up("");
  }

  private void enterClone(String name) throws IOException {
    git("clone -q . %s/%s/shop".formatted(bench.root, name));
    bench.enter(name + "/shop");
    git("remote set-url origin https://git.test/shop");
  }

  private Run up(String flags) {
    return bench.skep("up " + flags).exits(0);
  }

  private Path mounted(String path) {
    return bench.swarm.container("shop_web").file(path);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "--yes"})
  void a_fresh_clone_changes_nothing(String flags) throws IOException {
    deploy(MOUNTS);
    var before = bench.swarm.container("shop_web");
    enterClone("ci");

    var run = up(flags);

    assertThat(run.out()).contains("is up to date");
    assertThat(run.err().lines())
        .singleElement()
        .asString()
        .contains("note: ", "./app.key", "./certs", "./conf");
    assertThat(bench.swarm.running("shop_web")).containsExactly(before);
    bench.enter("shop");
    assertThat(up("").out()).contains("is up to date");
  }

  @Test
  void commits_change_tracked_files_beside_the_kept_ones() throws IOException {
    deploy(MOUNTS);
    for (var text : new String[] {"two", "three"}) {
      enterClone(text);
      bench.here().write("conf/app.yml", text);
      remove("conf/old.yml");
      commit();

      up("");

      assertThat(mounted("/conf/app.yml")).hasContent(text);
      assertThat(mounted("/conf/old.yml")).doesNotExist();
      assertThat(mounted("/conf/secrets.yml")).hasContent("secret");
      assertThat(mounted("/certs/live/cert.pem")).hasContent("cert");
      assertThat(mounted("/app.key")).hasContent("key");
    }
  }

  @Test
  void the_command_in_the_note_removes_them() throws IOException {
    deploy(MOUNTS);
    enterClone("ci");

    var advice = up("").err().split("`", -1)[1];
    bench.skep(advice.substring("skep ".length())).exits(0);

    assertThat(mounted("/certs")).isEmptyDirectory();
    assertThat(mounted("/app.key")).isEmptyDirectory();
    assertThat(mounted("/conf/secrets.yml")).doesNotExist();
    assertThat(up("").err()).doesNotContain("note:");
  }

  @Test
  void send_removes_only_the_path_that_it_names() throws IOException {
    deploy(MOUNTS);
    enterClone("ci");

    up("--send conf/secrets.yml");

    assertThat(mounted("/conf/secrets.yml")).doesNotExist();
    assertThat(mounted("/app.key")).hasContent("key");
  }

  @Test
  void generated_files_replace_those_of_the_last_run() throws IOException {
    deploy("./dist:/dist:ro");
    for (var name : new String[] {"a1", "b2", "c3"}) {
      enterClone(name);
      bench.here().write("dist/%s.js".formatted(name), name);

      assertThat(up("").err()).doesNotContain("note:", "warning:");

      assertThat(Directories.list(mounted("/dist")))
          .containsExactly(mounted("/dist/" + name + ".js"));
    }
  }

  @Test
  void a_commit_can_delete_a_file_that_was_deployed_before_git_tracked_it() throws IOException {
    deploy("./site:/site:ro");
    bench.here().write("site/page", "draft");
    up("");
    commit();
    assertThat(up("").err()).doesNotContain("note:");
    remove("site");
    commit();

    up("");

    assertThat(mounted("/site")).isEmptyDirectory();
  }

  @Test
  void a_kept_file_inside_another_mount_has_a_file_as_its_mount_point() throws IOException {
    deploy("./conf:/conf:ro, ./app.key:/conf/app.key:ro");
    enterClone("ci");

    assertThat(up("").out()).contains("is up to date");
  }

  @Test
  void empty_directories_and_files_of_the_finder_replace_nothing() throws IOException {
    deploy(MOUNTS);
    enterClone("ci");
    bench.here().write("certs/.DS_Store", "");
    Files.createDirectory(bench.here().path().resolve("app.key"));

    up("");

    assertThat(mounted("/certs/live/cert.pem")).hasContent("cert");
    assertThat(mounted("/app.key")).hasContent("key");
  }

  @Test
  void a_restart_sends_edits_and_keeps_the_untracked_files() throws IOException {
    deploy(MOUNTS);
    enterClone("ci");
    bench.here().write("conf/app.yml", "two");

    bench.skep("compose restart").exits(0);

    assertThat(mounted("/conf/app.yml")).hasContent("two");
    assertThat(mounted("/conf/secrets.yml")).hasContent("secret");
    assertThat(mounted("/app.key")).hasContent("key");
  }

  @Test
  void a_copy_without_git_keeps_what_was_deployed_as_untracked() throws IOException {
    deploy(MOUNTS);
    remove(".git");
    remove("conf/secrets.yml");
    remove("conf/old.yml");

    up("--yes");

    assertThat(mounted("/conf/secrets.yml")).hasContent("secret");
    assertThat(mounted("/conf/old.yml")).doesNotExist();
  }

  @Test
  void outside_git_a_source_without_files_keeps_all_of_them() throws IOException {
    bench
        .here()
        .compose("services: {web: {<<: *base, volumes: [./certs:/certs:ro]}}")
        .write("certs/cert.pem", "cert");
    up("");
    remove("certs");

    up("");

    assertThat(mounted("/certs/cert.pem")).hasContent("cert");
  }
}
