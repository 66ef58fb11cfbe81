package skep.shell.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.engine.EngineImages;
import skep.cluster.sim.VirtualSwarm;
import skep.model.PushedImage;
import skep.protocol.PushedImages;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.shell.Run;
import skep.shell.user.SampleKeys;

/// `--build-on` and the hints that name it. A script stands in for `docker`: it sends the tag of a
/// build to its socket, and the worker's Engine then has an image with that tag.
final class BuildOnTest {
  private static final String DOCKER =
      """
      #!/bin/sh
      cd "${0%/*}" || exit
      socket=${DOCKER_HOST#unix://}
      case "$1 $2" in
        "build --help") echo --load ;;
        "version --format") cat engine ;;
        "ps --latest") [ -e engine ] || { echo Cannot connect to the Docker daemon >&2; exit 1; } ;;
        "image inspect") echo sha256:unknown ;;
        save*) cat local.tar ;;
        build*)
          echo "$*" >>log
          [ -S "$socket" ] || exit 0
          printf %s "$socket" >socket
          echo "$DOCKER_CONTEXT $BUILDX_BUILDER [$DOCKER_TLS_VERIFY] $(ls -ld "${socket%/*}")" >used
          case $* in *=broken*) exit 1 ;; esac
          curl -s --noproxy '*' --unix-socket "$socket" -X POST "http://engine/build?t=${4#--tag=}"
          case $* in *=late*) exit 1 ;; esac ;;
      esac
      """;

  @TempDir Path directory;
  @AutoClose private VirtualSwarm swarm;
  private final Map<String, String> variables = new HashMap<>();
  private volatile String source = "first";
  private volatile String architecture = SampleImages.ARCHITECTURE;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm("worker", "manager");
    assertThat(Files.writeString(directory.resolve("docker"), DOCKER).toFile().setExecutable(true))
        .isTrue();
    Files.createFile(directory.resolve("log"));
    SampleImages.write(directory.resolve("local.tar"), "built here");
    project("web: {build: ., deploy: {mode: global}}, worker: {build: .}");
    variables.putAll(
        Map.of(
            "HOME", "/nowhere", "PWD", directory.toString(), "PATH", directory + ":/usr/bin:/bin"));
    swarm.registry().onBuild(this::build);
  }

  private void project(String services) throws IOException {
    Files.writeString(
        directory.resolve("compose.yaml"), "{name: shop, services: {%s}}".formatted(services));
  }

  private EngineImages worker() {
    return swarm.engine(2).images().orElseThrow();
  }

  private void build(String tag) {
    try {
      var archive = directory.resolve("built.tar");
      SampleImages.write(tag, architecture, archive, List.of("base", source));
      worker().load(out -> Files.copy(archive, out));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Run skep(String line) {
    return swarm.skep(variables, line);
  }

  private String image(String service) {
    var spec = swarm.client().service(service).taskSpec().containerSpec();
    return PushedImage.idIn(spec.image()).orElseThrow();
  }

  private List<String> builds() throws IOException {
    return Files.readAllLines(directory.resolve("log"));
  }

  private void awaitNoTemporaryTags() {
    swarm.await(
        "the worker has removed the temporary tags",
        () -> {
          try {
            return worker().list().stream().noneMatch(it -> it.id().startsWith("skep.invalid"));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  @Test
  void the_node_builds_and_adopts_the_image_whatever_engine_the_user_has_chosen()
      throws IOException {
    variables.putAll(
        Map.of(
            "DOCKER_HOST", "tcp://elsewhere",
            "DOCKER_CONTEXT", "desktop",
            "BUILDX_BUILDER", "cloud",
            "DOCKER_TLS_VERIFY", "1"));
    project(
        "web: {build: &b {args: [DOCKER_HOST], tags: [extra]}, deploy: {mode: global}}, worker: {build: *b}");
    assertThat(skep("up --dry-run --build-on node2").exits(0).out()).contains(" on node2, and");
    assertThat(builds()).isEmpty();

    var out = skep("up --build-on node2").exits(0).out();

    assertThat(out)
        .contains("building shop-web, shop-worker on node2", "built shop-web:latest, shop-worker")
        .doesNotContain("pushed");
    assertThat(builds()).singleElement().asString().containsOnlyOnce("--tag=skep.invalid/");
    assertThat(builds().getFirst()).containsOnlyOnce("--tag=");
    assertThat(directory.resolve("used")).content().startsWith("default default [] drwx------");
    assertThat(Path.of(Files.readString(directory.resolve("socket"))).getParent()).doesNotExist();
    assertThat(swarm.running("shop_web")).hasSize(3);
    assertThat(image("shop_worker")).isEqualTo(image("shop_web"));
    awaitNoTemporaryTags();
    assertThat(skep("up --build-on node2").exits(0).out()).contains("shop is up to date");
  }

  @Test
  void the_variable_is_the_default_of_every_command_that_builds() throws IOException {
    variables.put("SKEP_BUILD_ON", "node2");
    for (var line : List.of("compose up -d", "compose build", "compose create --build", "up")) {
      source = line;
      var run = skep(line).exits(0);
      assertThat(run.out() + run.err()).as(line).contains("on node2");
    }
    assertThat(skep("up --no-build").exits(0).out()).contains("shop is up to date");

    Files.writeString(directory.resolve("engine"), "linux/" + SampleImages.ARCHITECTURE);
    assertThat(skep("up --build-on=").exits(0).out()).contains("pushed shop-web");
    assertThat(skep("compose build --builder mine").exits(0).err()).contains("pushed shop-web");
  }

  @Test
  void a_later_build_that_fails_changes_no_service_and_no_name() throws IOException {
    skep("up --build-on node2").exits(0);
    var images = skep("image ls --format {{.Name}}={{.ID}}").out();
    var deployed = image("shop_web");
    source = "second";
    project("web: {build: ., deploy: {mode: global}}, worker: {build: {target: broken}}");

    for (var command : List.of("up", "compose build")) {
      assertThat(skep(command + " --build-on node2").exits(1).err())
          .contains("building shop-worker on node2 failed");
    }

    assertThat(skep("image ls --format {{.Name}}={{.ID}}").out()).isEqualTo(images);
    assertThat(image("shop_web")).isEqualTo(deployed);
    awaitNoTemporaryTags();
  }

  @Test
  void a_build_that_fails_with_the_nodes_engine_says_so() throws IOException {
    project("web: {build: {target: late}}");
    swarm.registry().onBuild(_ -> swarm.registry().refuseConnections());

    assertThat(skep("up --build-on node2").exits(1).err())
        .contains("cannot build on node2: its Docker Engine does not answer");
  }

  @Test
  void a_built_base_reaches_the_next_build_under_its_temporary_tag() throws IOException {
    project("a: {build: {dockerfile_inline: FROM base}}, z: {build: ., image: base}");

    skep("up --build-on node2").exits(0);

    var base = builds().getFirst().replaceFirst(".*--tag=(\\S+).*", "$1");
    assertThat(builds().getLast()).contains("--build-context=base=docker-image://" + base + " ");
  }

  @Test
  void what_cannot_work_is_refused_before_the_build() throws IOException {
    assertThat(skep("up --build-on node9").exits(3).err()).contains("cannot build on node9");
    skep("up --build-on node2 --no-build").exits(2);
    skep("up --build-on node2 --images-from staging").exits(2);
    skep("compose build --build-on node2 --builder mine").exits(2);

    swarm.engine(2).fillDisk(true);
    swarm.await("the disk is full", () -> skep("doctor").out().contains("full disk"));
    assertThat(skep("up --build-on node2").exits(1).err())
        .contains("its disk is nearly full", "`sudo docker builder prune -af`");
    assertThat(skep("doctor").out()).contains("docker builder prune -af", "build cache");

    assertThat(builds()).isEmpty();
  }

  @Test
  void an_image_that_comes_out_for_another_platform_is_not_deployed() {
    architecture = "s390x";

    assertThat(skep("up --build-on node2").exits(1).err()).contains("check FROM --platform");
    assertThat(skep("image ls -q").out()).isEmpty();
  }

  @Test
  void a_deployer_is_refused_by_the_command_and_by_the_leader() throws IOException {
    var key = Files.writeString(directory.resolve("ci.pub"), SampleKeys.line(1));
    skep("user add ci --role deploy --stack shop --key " + key).exits(0);
    var ci = swarm.userClient(1, 1);

    for (var line : List.of("up", "up --dry-run", "compose build")) {
      assertThat(swarm.skep(variables, ci, line + " --build-on node2").exits(1).err())
          .contains("only administrators may build on a node", "ci has the role deploy");
    }
    for (var kind : List.of(PushedImages.ENGINE, PushedImages.BUILD)) {
      assertThatThrownBy(
              () -> TransferStream.open(ci, new TransferRequest("node2", kind, Map.of())))
          .hasMessageContaining("needs the role admin");
    }
    assertThat(swarm.skep(variables, ci, "up").exits(1).err())
        .contains("no Engine")
        .doesNotContain("--build-on");
  }

  @Test
  void a_node_adopts_only_the_builds_of_the_transfer() throws IOException {
    build("other:1");
    var request = new TransferRequest("node2", PushedImages.BUILD, Map.of());
    try (var stream = TransferStream.open(swarm.client(), request)) {
      var _ = stream.readText();
      stream.writeText("other:1");

      assertThatThrownBy(stream::readText).hasMessageContaining("belongs to no build");
    }
  }

  @Test
  void the_hints_name_a_drained_node_or_else_a_worker() throws IOException {
    assertThat(skep("up").exits(1).err())
        .contains("no Engine on this machine: Cannot connect", "`--build-on node2`");

    Files.writeString(directory.resolve("engine"), "linux/s390x");
    assertThat(skep("up").exits(0).err())
        .containsOnlyOnce("to emulate linux/" + SampleImages.ARCHITECTURE)
        .contains("`--build-on node2`");
    assertThat(skep("up --build-on node2").exits(0).err()).doesNotContain("emulate");

    skep("node update --availability drain node3").exits(0);
    variables.put("PATH", "/nowhere");
    assertThat(skep("up").exits(1).err()).contains("not installed", "`--build-on node3`");
    assertThat(skep("up --build-on node2").exits(1).err()).contains("needs no Engine");
  }
}
