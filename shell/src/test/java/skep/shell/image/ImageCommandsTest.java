package skep.shell.image;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.model.PushedImage;
import skep.protocol.oci.ArchiveWriter;
import skep.protocol.oci.ImageArchive;
import skep.shell.Run;

/// Pushed images in a virtual swarm, whose workers have no access to the API. A script stands in
/// for `docker`.
final class ImageCommandsTest {
  private static final String DOCKER =
      """
      #!/bin/sh
      here=${0%/*}
      case "$1 $2" in
        "build --help") [ ! -e "$here/builder" ] || echo --load ;;
        "buildx inspect") cat "$here/builder" ;;
        "version --format") cat "$here/engine" ;;
        "info --format") [ ! -e "$here/store" ] || cat "$here/store" ;;
        tag*|rmi*|pull*) echo "$*" >>"$here/log" ;;
        build*) echo "$*" >>"$here/log"; printf %s "$BUILDX_BUILDER" >"$here/used"; echo "$* TOKEN=$TOKEN" >"$here/call"; echo "step 1 says hello"; [ ! -e "$here/broken" ] ;;
        "image inspect") echo sha256:unknown ;;
        save*) cat "$here/built.tar" ;;
      esac
      """;

  @TempDir static Path directory;
  @AutoClose private static VirtualSwarm swarm;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
    assertThat(Files.writeString(directory.resolve("docker"), DOCKER).toFile().setExecutable(true))
        .isTrue();
  }

  private static Run skep(String line) {
    return swarm.skep(
        Map.of("HOME", "/nowhere", "PATH", directory + ":/usr/bin:/bin"),
        line.replace("DIR", directory.toString()));
  }

  private static String push(String name, String... layers) throws IOException {
    SampleImages.write(directory.resolve("image.tar"), layers);
    return skep("image push --input DIR/image.tar " + name).exits(0).out();
  }

  private static String nodesOf(String name) {
    return skep("image ls --format {{.Name}}={{.Nodes}}")
        .exits(0)
        .out()
        .lines()
        .filter(line -> line.startsWith(name + "="))
        .map(line -> line.substring(name.length() + 1))
        .findFirst()
        .orElse("");
  }

  private static String imageOf(String service) {
    return skep("service inspect -f {{.Spec.TaskTemplate.ContainerSpec.Image}} " + service)
        .exits(0)
        .out()
        .strip();
  }

  @Test
  void only_new_layers_are_sent_and_a_second_node_gets_a_copy() throws IOException {
    assertThat(push("layers", "base", "one")).contains("pushed layers:latest", "2 of 2 layers new");
    swarm.await("a second node has it", () -> nodesOf("layers:latest").contains(","));

    assertThat(push("layers", "base", "two")).contains("1 of 2 layers new");
    assertThat(push("alias:1", "base", "two")).contains("0 of 2 layers new");
  }

  @Test
  void services_are_pinned_and_a_rollback_brings_the_old_image_back() throws IOException {
    push("web:1", "web base", "first");
    skep("service create -q --name web --mode global --no-resolve-image web:1").exits(0);
    var first = imageOf("web");
    assertThat(PushedImage.idIn(first)).isPresent();
    swarm.await("all nodes have it", () -> nodesOf("web:1").endsWith("+3"));

    push("web:1", "web base", "second");
    assertThat(imageOf("web")).isEqualTo(first);
    skep("service update -q --update-parallelism 0 --update-monitor 1ms --image web:1 web")
        .exits(0);
    assertThat(imageOf("web")).isNotEqualTo(first).startsWith("web:1@");
    skep("image prune").exits(0);
    assertThat(nodesOf("web:<none>")).endsWith("+3");

    assertThat(skep("image rm web:1").exits(4).err()).contains("in use by service web");
    skep("service rollback -d web").exits(0);
    assertThat(imageOf("web")).isEqualTo(first);
  }

  @Test
  void an_image_without_a_name_leaves_the_nodes_and_cannot_be_used() throws IOException {
    push("gone:1", "gone");
    swarm.await("a second node has it", () -> nodesOf("gone:1").contains(","));
    var digest =
        skep("image ls --format {{.Name}}@{{.Digest}}")
            .out()
            .lines()
            .filter(line -> line.startsWith("gone:1"))
            .findFirst()
            .orElseThrow();
    assertThat(skep("image prune").exits(0).out()).doesNotContain("gone");

    skep("image rm gone:1").exits(0);

    assertThat(skep("service create -d --name gone " + digest).exits(3).err())
        .contains("No such pushed image");
    skep("image prune").exits(0);
    assertThat(push("gone:1", "gone")).contains("1 of 1 layers new");
  }

  @Test
  void bad_input_is_refused_with_its_cause() throws IOException {
    assertThat(skep("image push App").exits(2).err()).contains("invalid image name \"App\"");
    assertThat(skep("image rm nosuch").exits(3).err()).contains("No such pushed image: nosuch");
    assertThat(skep("image push -i DIR/docker bad").exits(1).err()).contains("cannot read");
    SampleImages.writeFor("s390x", directory.resolve("image.tar"), "other");
    assertThat(skep("image push -i DIR/image.tar bad").exits(1).err())
        .contains("bad is for linux/s390x, but the nodes that are Ready run linux/");

    SampleImages.write(directory.resolve("image.tar"), "genuine content");
    var archive = Files.readString(directory.resolve("image.tar"));
    Files.writeString(directory.resolve("image.tar"), archive.replace("genuine", "damaged"));
    assertThat(skep("image push -i DIR/image.tar bad").exits(1).err()).contains("is corrupt");
    assertThat(skep("image ls -q").out()).doesNotContain("bad");
  }

  @Test
  void up_builds_for_the_nodes_and_shows_a_failed_build() throws IOException {
    Files.writeString(
        directory.resolve("compose.yaml"),
        """
        name: shop
        services:
          web:
            image: shop/web
            build: {context: ., dockerfile: web.docker, target: prod, args: {TOKEN: s3cret}}
          worker: {image: shop/web}
        """);
    SampleImages.write(directory.resolve("built.tar"), "built");
    Files.deleteIfExists(directory.resolve("call"));
    var up = "up --no-wait -f DIR/compose.yaml";
    assertThat(skep(up + " --dry-run").exits(0).out()).contains("would build shop/web:latest for");
    assertThat(directory.resolve("call")).doesNotExist();

    Files.createFile(directory.resolve("broken"));
    assertThat(skep(up).exits(1).err()).contains("step 1 says hello", "building shop/web");
    assertThat(skep("stack ls").out()).doesNotContain("shop");

    Files.delete(directory.resolve("broken"));
    assertThat(skep(up).exits(0).out()).doesNotContain("step 1");
    assertThat(Files.readString(directory.resolve("call")).replace(directory.toString(), "DIR"))
        .isEqualTo(
            "build --platform=linux/%s --tag=shop/web --file=DIR/web.docker --target=prod --build-arg=TOKEN --label=skep.built-for=shop -- DIR TOKEN=s3cret\n"
                .formatted(SampleImages.ARCHITECTURE));
    assertThat(PushedImage.idIn(imageOf("shop_web"))).isPresent();
    assertThat(imageOf("shop_worker")).isEqualTo(imageOf("shop_web"));
    assertThat(skep(up).exits(0).out()).contains("0 of 1 layers new", "shop is up to date");
  }

  @Test
  void zstd_layers_and_archives_are_decompressed() throws IOException {
    var skippable = new byte[] {0x50, 0x2a, 0x4d, 0x18, 1, 0, 0, 0, 7};
    SampleImages.write(directory.resolve("image.tar"), "squeezed", "after a skippable frame");
    try (var archive = ImageArchive.open(directory.resolve("image.tar"));
        var out = new ZstdOutputStream(Files.newOutputStream(directory.resolve("image.tar.zst")))) {
      var config = archive.images().getFirst().config();
      var files = new TreeMap<String, Path>();
      for (var layer : config.layers()) {
        var file =
            Files.write(
                directory.resolve("zstd-" + files.size()),
                files.isEmpty() ? new byte[0] : skippable);
        files.put(
            layer,
            Files.write(
                file,
                Zstd.compress(archive.layer(layer).readAllBytes()),
                StandardOpenOption.APPEND));
      }
      ArchiveWriter.write(out, "zstd:1", config, files, Map.of());
    }

    assertThat(skep("image push -i DIR/image.tar.zst zstd:1").exits(0).out())
        .contains("2 of 2 layers new");
  }

  /// The calls of `docker` during an `up`, without paths and platforms.
  private static List<String> dockerCalls(String compose) throws IOException {
    Files.writeString(directory.resolve("log"), "");
    Files.writeString(directory.resolve("order.yaml"), compose);
    SampleImages.write(directory.resolve("built.tar"), "ordered");
    skep("up --no-wait -f DIR/order.yaml").exits(0);
    return Files.readAllLines(directory.resolve("log")).stream()
        .map(line ->
            line.replaceAll(" --(platform|file|label)=\\S+| -- /.*", "")
                .replaceAll("skep.invalid/build:[\\w-]+", "ALIAS"))
        .toList();
  }

  @Test
  void a_base_is_built_first_and_never_pulled() throws IOException {
    var calls =
        dockerCalls(
            """
            name: order
            services:
              a: {build: {dockerfile_inline: "FROM r.test/z\\nCOPY --from=tool:1 / /", pull: true}}
              b: {build: {dockerfile_inline: FROM ctx, additional_contexts: {ctx: "service:z"}}, depends_on: [c]}
              c: {build: {dockerfile_inline: FROM alpine, pull: true}}
              z: {build: {dockerfile_inline: FROM alpine}, image: r.test/z}
            """);

    assertThat(calls)
        .containsExactly(
            "build --tag=r.test/z",
            "pull -- tool:1",
            "build --tag=order-a",
            "build --tag=order-c --pull",
            "tag r.test/z ALIAS",
            "build --tag=order-b --build-context=ctx=docker-image://ALIAS",
            "rmi ALIAS");
  }

  @Test
  void an_image_for_another_platform_does_not_keep_the_local_name() throws IOException {
    Files.writeString(directory.resolve("engine"), "linux/s390x");
    try {
      assertThat(dockerCalls("{name: foreign, services: {web: {build: .}}}"))
          .containsExactly("build --tag=foreign-web", "tag foreign-web ALIAS", "rmi foreign-web");
    } finally {
      Files.delete(directory.resolve("engine"));
    }
  }

  @Test
  void the_containerd_store_builds_for_another_platform_only_with_buildx() throws IOException {
    var compose = "{name: colima, services: {web: {build: .}}}";
    Files.writeString(directory.resolve("store"), "[[driver-type io.containerd.snapshotter.v1]]");
    try {
      Files.writeString(directory.resolve("engine"), "linux/" + SampleImages.ARCHITECTURE);
      assertThat(dockerCalls(compose)).containsExactly("build --tag=colima-web");

      Files.writeString(directory.resolve("engine"), "linux/s390x");
      Files.writeString(directory.resolve("log"), "");
      assertThat(skep("up -f DIR/order.yaml").exits(1).err())
          .contains(
              "cannot build colima-web", "only for linux/s390x", "brew install docker-buildx");
      assertThat(directory.resolve("log")).isEmptyFile();

      Files.writeString(directory.resolve("builder"), "Name: default\nDriver: docker\n");
      assertThat(dockerCalls(compose)).contains("build --load --tag=colima-web");
    } finally {
      for (var file : List.of("store", "engine", "builder")) {
        Files.deleteIfExists(directory.resolve(file));
      }
    }
  }

  @Test
  void without_a_build_the_earlier_one_of_this_machine_is_sent_if_the_swarm_has_none()
      throws IOException {
    Files.writeString(directory.resolve("log"), "");
    Files.writeString(
        directory.resolve("again.yaml"),
        "{name: again, services: {web: {build: .}, api: {build: ., image: r.test/api}}}");
    SampleImages.write(directory.resolve("built.tar"), "built before down");
    var up = "up --no-wait --no-build -f DIR/again.yaml";

    assertThat(skep(up + " --dry-run").exits(0).out()).contains("would send again-web:latest");
    skep(up).exits(0);
    assertThat(PushedImage.idIn(imageOf("again_web"))).isPresent();
    assertThat(PushedImage.idIn(imageOf("again_api"))).isEmpty();
    assertThat(directory.resolve("log")).isEmptyFile();

    SampleImages.write(directory.resolve("built.tar"), "built by hand since");
    assertThat(skep(up).exits(0).out()).contains("again is up to date");
  }

  @Test
  void a_build_uses_the_builder_that_buildx_has_selected() throws IOException {
    Files.writeString(directory.resolve("far.yaml"), "{name: far, services: {web: {build: .}}}");
    SampleImages.write(directory.resolve("built.tar"), "built far away");
    var builder = directory.resolve("builder");
    try {
      Files.writeString(
          builder, "Name:          far\nDriver:        remote\n\nNodes:\nName: far0\n");
      skep("compose -f DIR/far.yaml build").exits(0);
      assertThat(directory.resolve("used")).hasContent("far");

      Files.writeString(builder, "Name:   default\nDriver: docker\n");
      skep("compose -f DIR/far.yaml build --parallel --compress --no-rm web").exits(0);
      assertThat(directory.resolve("used")).isEmptyFile();
    } finally {
      Files.delete(builder);
    }
  }

  @Test
  void the_names_of_builds_go_with_their_last_revision() throws IOException {
    for (var commit : List.of("one", "two")) {
      Files.writeString(
          directory.resolve("ci.yaml"),
          "{name: ci, services: {web: {image: 'ci:%s', build: .}}}".formatted(commit));
      SampleImages.write(directory.resolve("built.tar"), "commit " + commit);
      skep("up --no-wait -f DIR/ci.yaml").exits(0);
    }
    push("ci:kept", "commit two");
    skep("image prune");
    assertThat(skep("image ls -q").out()).contains("ci:one", "ci:two");

    skep("stack rm ci").exits(0);

    swarm.await(
        "only the pushed name is left",
        () -> {
          skep("image prune");
          return skep("image ls -q")
              .out()
              .lines()
              .filter(name -> name.startsWith("ci:"))
              .toList()
              .equals(List.of("ci:kept"));
        });
  }
}
