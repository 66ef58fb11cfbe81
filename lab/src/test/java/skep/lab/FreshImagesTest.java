package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// No stale or damaged image runs. Host 1 has the containerd store and host 2 the classic one; the
/// Engine of host 3 is the operator's, with BuildKit and the containerd store.
@Tag("slow")
@SuppressWarnings("NullAway.Init") // set before each test needs them
@DeletesHosts
final class FreshImagesTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  /// Logs its calls. With a variable it reports a builder outside the Engine, which the lab lacks.
  private static final String SPY =
      """
      #!/bin/sh
      echo "$*" >>"${0%/*}/calls"
      [ "$* $BUILDX_BUILDER" != "buildx inspect default" ] || exec printf 'Name: default\\nDriver: remote\\n'
      PATH=${PATH#*:} exec docker "$@"
      """;

  @TempDir private Path home;
  private Skep skep;
  private Operator operator;

  @Test
  void images_are_fresh_and_whole() throws IOException {
    skep = Skep.onNewHosts(3, "--containerd-store", "h1,h3");
    try {
      BuildKit.installFor(home);
      skep.form("worker");
      operator = Operator.at(home);
      assertThat(
              Files.writeString(Files.createDirectories(home.resolve("spy")).resolve("docker"), SPY)
                  .toFile()
                  .setExecutable(true))
          .isTrue();
      assertAll(this::basesAndPulls, this::zstdAndDamage, this::interruptedPull);
    } finally {
      Skep.scrap(skep.lab());
    }
  }

  /// The registry has an older image under the base's name.
  private void basesAndPulls() throws IOException {
    var base = skep.image("nginx:1");
    var file =
        operator
            .write(
                "compose.yaml",
                """
        name: shop
        services:
          a: {build: {dockerfile_inline: "FROM %1$s\\nRUN ls /NEW", pull: true}}
          b:
            build: {dockerfile_inline: "FROM x\\nRUN ls /NEW", additional_contexts: {x: "service:z"}, pull: true}
          z: {build: {dockerfile_inline: "FROM %2$s\\nRUN touch /NEW"}, image: "%1$s"}
        """
                    .formatted(base, skep.image("nginx")))
            .toString();
    remote("up", "--no-wait", "-f", file);
    var calls = Files.writeString(home.resolve("spy/calls"), "");
    assertThat(remote("up", "--no-wait", "-f", file)).contains("shop is up to date");
    assertThat(Files.readAllLines(calls)).isNotEmpty().noneMatch(call -> call.startsWith("save"));
    remote(List.of("BUILDX_BUILDER=default"), "up", "--no-wait", "-f", file);
    assertThat(Files.readString(calls)).contains(base + "=oci-layout://", "x=oci-layout://");
    assertThat(skep.shell(3, "docker images").ok()).doesNotContain("skep.invalid");
    var built = imageOf("shop_z");

    operator.write("compose.yaml", "{name: shop, services: {z: {image: '%s'}}}".formatted(base));
    remote("up", "--no-wait", "--remove-orphans", "-f", file);
    assertThat(imageOf("shop_z")).isEqualTo(built);
    remote("up", "--no-wait", "--pull", "always", "-f", file);
    assertThat(imageOf("shop_z")).startsWith(base + "@").isNotEqualTo(built);
    assertThat(remote("up", "--no-wait", "-f", file)).contains("shop is up to date");

    skep.ok(1, "stack", "rm", "shop");
    Await.within(
        LIMIT,
        "the builds are gone",
        () -> {
          skep.typed(1, "image prune");
          return !(skep.shell(1, "docker images").ok() + skep.shell(2, "docker images").ok())
              .contains("skep.local/shop");
        });
  }

  private void zstdAndDamage() throws IOException {
    var context =
        operator
            .write(
                "Dockerfile", "FROM %s\nRUN echo whole >/canary\n".formatted(skep.image("nginx")))
            .resolveSibling(".");
    var archive = home.resolve("zstd.tar").toString();
    var output = "type=oci,compression=zstd,force-compression=true,dest=" + archive;
    Result.of(
            Operator.LIMIT,
            List.of(
                "env",
                "HOME=" + home,
                engine(),
                "docker",
                "build",
                "--output",
                output,
                context.toString()))
        .ok();
    remote("image", "push", "--input", archive, "app:1");
    Await.within(
        LIMIT,
        "two copies",
        () ->
            skep.ok(1, "image", "ls", "--format", "{{.Name}} {{.Nodes}}")
                .matches("(?s).*app:1 \\S+, .*"));
    assertThat(remote("image", "push", "--input", archive, "app:1"))
        .doesNotContain("damaged", "warning");

    emptyFiles("canary");
    var create = "service create -d --name app --mode global --entrypoint sh app:1 -c";
    var words = new ArrayList<>(List.of(create.split(" ")));
    words.add("grep whole /canary && exec sleep 1000");
    skep.ok(1, words.toArray(String[]::new));
    Await.within(
        LIMIT,
        "both tasks fail",
        () ->
            skep.ok(1, "service", "ps", "app")
                    .lines()
                    .filter(line -> line.contains("non-zero exit"))
                    .count()
                >= 2);
    assertThat(remote("image", "push", "--input", archive, "app:1").lines())
        .filteredOn(line -> line.startsWith("replacing the damaged copy of app:1"))
        .hasSize(2);

    for (int host : List.of(1, 2)) {
      Await.within(LIMIT, "app runs", () -> skep.running("app", host) == 1);
      assertThat(
              skep.host(host)
                  .exec("docker", "exec", skep.containers(host, "app").getFirst(), "cat", "/canary")
                  .ok())
          .contains("whole");
    }
  }

  /// Leaves on both nodes what a power cut during a pull would.
  private void interruptedPull() {
    var image = skep.image("cut:1");
    skep.shell(
            3,
            "printf 'FROM %s\\nRUN echo whole >/pulled\\n' | DOCKER_BUILDKIT=0 docker build -q -t %s - && docker push -q %2$s"
                .formatted(skep.image("nginx"), image))
        .ok();
    for (int host : List.of(1, 2)) {
      skep.shell(
              host,
              "docker pull -q %s && mkdir -p /var/lib/skep/images && echo %1$s >/var/lib/skep/images/pulling"
                  .formatted(image))
          .ok();
    }
    emptyFiles("pulled");
    for (int host : List.of(2, 1)) {
      skep.killDaemon(host);
      skep.startDaemon(host);
    }

    Await.within(
        LIMIT,
        "the service is created",
        () ->
            skep.typed(1, "service create -d --name cut --mode global --no-resolve-image " + image)
                    .exit()
                == 0);
    for (int host : List.of(1, 2)) {
      Await.within(LIMIT, "cut runs", () -> skep.running("cut", host) == 1);
      assertThat(
              skep.host(host)
                  .exec("docker", "exec", skep.containers(host, "cut").getFirst(), "cat", "/pulled")
                  .ok())
          .contains("whole");
    }
  }

  private void emptyFiles(String name) {
    for (int host : List.of(1, 2)) {
      assertThat(
              skep.shell(
                      host,
                      "find \"$(docker info -f '{{.DockerRootDir}}')\" /var/lib/containerd -type f -name %s -print -exec truncate -s 0 {} +"
                          .formatted(name))
                  .stdout())
          .contains(name);
    }
  }

  private String imageOf(String service) {
    return skep.ok(
            1, "service", "inspect", "-f", "{{.Spec.TaskTemplate.ContainerSpec.Image}}", service)
        .strip();
  }

  private String engine() {
    return "DOCKER_HOST=unix://" + skep.host(3).root().resolve("run/docker.sock");
  }

  private String remote(String... arguments) {
    return remote(List.of(), arguments);
  }

  private String remote(List<String> variables, String... arguments) {
    var environment = new ArrayList<>(variables);
    environment.add("SKEP_HOST=ssh://root@" + skep.host(1).address());
    environment.add("PATH=" + home.resolve("spy") + ":" + System.getenv("PATH"));
    environment.add(engine());
    var result = Result.of(Operator.LIMIT, operator.command(environment, arguments));
    return result.ok() + result.stderr();
  }
}
