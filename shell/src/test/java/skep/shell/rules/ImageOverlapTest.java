package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.client.ApiClient;
import skep.cluster.node.ScriptedSwarm;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.shell.context.DaemonApi;
import skep.shell.image.SampleImages;

/// What overlaps on an image's way to the nodes. A script stands in for `docker`. It sources the
/// file `on-STEP`, in which `after NAME` waits for another step and fails if that never comes.
final class ImageOverlapTest {
  private static final String DOCKER =
      """
      #!/bin/sh
      cd "${0%/*}" || exit
      after() { for _ in $(seq 600); do [ -e "$1" ] && return; sleep 0.1; done; exit 1; }
      step() { : >"$1"; [ ! -e "on-$1" ] || . "./on-$1"; }
      case "$1 $2" in
        "build --help") step help; echo --load ;;
        "buildx inspect") step inspect ;;
        build*) name=${4##*-}; step "build-$name" ;;
        "image inspect") echo sha256:unknown ;;
        save*) name=${2#*-}; name=${name%:*}; step "save-$name"; cat "$name.tar" ;;
      esac
      """;

  private static final String STORE = "POST /skep/images\\?";

  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
  }

  @BeforeEach
  void install() throws IOException {
    assertThat(write("docker", DOCKER).toFile().setExecutable(true)).isTrue();
    Files.createDirectory(directory.resolve("tmp"));
  }

  private Path write(String name, String text) {
    try {
      return Files.writeString(directory.resolve(name), text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Map<String, String> environment() {
    return Map.of(
        "HOME",
        "/nowhere",
        "PWD",
        directory.toString(),
        "PATH",
        directory + ":/usr/bin:/bin",
        "TMPDIR",
        directory.resolve("tmp").toString());
  }

  private Run skep(String line) {
    return swarm.skep(environment(), line);
  }

  /// Two services whose images share a base.
  private void project(String name) throws IOException {
    write(
        "compose.yaml",
        "{name: %s, services: {a: {build: .}, b: {build: {target: b}}}}".formatted(name));
    SampleImages.write(directory.resolve("a.tar"), name, name + " a");
    SampleImages.write(directory.resolve("b.tar"), name, name + " b");
  }

  private List<String> images(String project) {
    return skep("image ls --format {{.Name}}={{.Nodes}}")
        .exits(0)
        .out()
        .lines()
        .filter(line -> line.startsWith(project + "-"))
        .toList();
  }

  @Test
  void an_image_is_sent_while_the_next_is_built_and_exported() throws IOException {
    project("piped");
    write("on-help", "after inspect");
    write("on-inspect", "after help");
    write("on-save-a", "after build-b");
    write("on-build-b", "after sent-a");
    var spy = new RequestSpy(swarm, 1);
    var requests = spy.requests();
    spy.before(
        STORE,
        () -> {
          write("sent-a", "");
          swarm.await("the next export runs", () -> Files.exists(directory.resolve("save-b")));
        });

    var out = spy.run(environment(), "up --no-wait").exits(0).out();

    assertThat(out)
        .containsSubsequence(
            "building piped-a",
            "building piped-b",
            "pushed piped-a",
            "2 of 2 layers new",
            "pushed piped-b",
            "1 of 2 layers new");
    assertThat(requests).filteredOn("GET /info"::equals).hasSize(1);
  }

  @Test
  void a_later_build_that_fails_leaves_the_names_and_services_alone() throws IOException {
    project("failing");
    write("on-build-b", "exit 1");
    skep("compose build").exits(1);
    assertThat(images("failing")).isEmpty();

    write("on-build-b", "after sent-a; exit 1");
    var spy = new RequestSpy(swarm, 1).before(STORE, () -> write("sent-a", ""));
    var run = spy.run(environment(), "up --no-wait").exits(1);

    assertThat(run.err()).contains("building failing-b", "failed");
    assertThat(skep("image ls -q").out() + skep("stack ls").out()).doesNotContain("failing");
    assertThat(directory.resolve("tmp")).isEmptyDirectory();
  }

  @Test
  void a_failed_export_names_its_image() throws IOException {
    project("lost");
    write("on-save-a", "echo no space >&2; exit 1");

    assertThat(skep("up --no-wait").exits(1).err())
        .contains("cannot push lost-a:latest: docker save: no space");
    assertThat(directory.resolve("tmp")).isEmptyDirectory();
  }

  @Test
  void the_nodes_of_a_service_get_its_next_build_before_the_deployment() throws IOException {
    write("compose.yaml", "{name: ahead, services: {a: {build: ., deploy: {mode: global}}}}");
    SampleImages.write(directory.resolve("a.tar"), "ahead", "one");
    skep("up").exits(0);
    SampleImages.write(directory.resolve("a.tar"), "ahead", "two");
    var spy = new RequestSpy(swarm, 1);
    var checked = spy.seen("dryRun=1", 1);

    spy.before(
            "dryRun=1",
            () ->
                swarm.await(
                    () -> "five nodes have the build: " + images("ahead"),
                    () ->
                        images("ahead").stream()
                            .anyMatch(line -> line.matches("ahead-a:<none>=.*\\+3"))))
        .run(environment(), "up --no-wait")
        .exits(0);

    assertThat(checked).isCompleted();
  }

  /// Otherwise the sync of a node on the same host would write it to disk.
  @Test
  void an_export_is_deleted_once_it_is_sent_but_not_the_users_archive() throws IOException {
    project("kept");
    var left = new ArrayList<Path>();
    var spy =
        new RequestSpy(swarm, 1)
            .before(
                STORE,
                () -> {
                  try (var files = Files.walk(directory.resolve("tmp"))) {
                    files.filter(Files::isRegularFile).forEach(left::add);
                  } catch (IOException e) {
                    throw new UncheckedIOException(e);
                  }
                });

    spy.run(environment(), "image push kept-a").exits(0);
    skep("image push kept-b --input " + directory.resolve("b.tar")).exits(0);

    assertThat(left).isEmpty();
    assertThat(directory.resolve("b.tar")).exists();
  }

  /// Two reads of the swarm, the entrance, the transfer and the write. The offer and the layers
  /// take two more on the transfer's connection.
  @Test
  void a_push_waits_for_few_round_trips() throws IOException {
    project("far");
    var trips = new RoundTrips(swarm.socket(1));
    var client = ApiClient.over("", "", trips).withTimeout(ScriptedSwarm.REQUEST_TIMEOUT);

    swarm.skep(environment(), new DaemonApi(client, _ -> {}), "image push far-a").exits(0);

    assertThat(trips.count()).as(trips.toString()).isLessThanOrEqualTo(5);
  }
}
