package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An image goes from the operator's Docker over SSH to a manager, and from there to a worker and
/// to one that joins later. Until it joins, the Engine of host 3 is the operator's.
@Tag("lab")
@Tag("slow")
@DeletesHosts
final class PushedImagesTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String DOCKER = "docker -H unix:///run/skep/skep.sock ";

  @TempDir private Path home;

  @Test
  void a_built_image_runs_everywhere_without_a_registry() throws IOException {
    run(Skep.onFreshHosts());
  }

  /// Host 2 keeps the classic store, so images also cross between the stores.
  @Test
  @Tag("slow")
  void buildkit_and_the_containerd_store_work_too() throws IOException {
    var skep = Skep.onNewHosts(3, "--containerd-store", "h1,h3");
    try {
      assertThat(skep.lab().hosts())
          .extracting(host -> host.engine().isNew())
          .containsExactly(true, false, true);
      BuildKit.installFor(home);
      run(skep);
      BuildKit.assertHasBuiltOn(skep.host(3));
    } finally {
      Skep.scrap(skep.lab());
    }
  }

  private void run(Skep skep) throws IOException {
    skep.form("worker");
    var operator = Operator.at(home);
    var base = new byte[4 << 20];
    new Random(1).nextBytes(base);
    Files.write(home.resolve("base"), base);
    operator.write(
        "Dockerfile",
        "FROM %s\nCOPY base /base\nARG RELEASE\nRUN echo $RELEASE >/version\n"
            .formatted(skep.image("nginx")));

    assertThat(up(skep, operator, "one")).containsPattern("[23] of 3 layers new");
    assertThat(version(skep, 2)).isEqualTo("one");
    BuildKit.keepImage(skep.host(3), "shop-web");
    assertThat(up(skep, operator, "two")).containsPattern("1 of 3 layers new, \\d+B sent");
    assertThat(version(skep, 2)).isEqualTo("two");

    // Without cached layers, the node that joins makes a holder export the image.
    skep.ok(1, "image", "prune");
    skep.shell(3, "docker rmi -f $(docker images -qa)");
    skep.join(3, "worker");
    Await.within(LIMIT, "the new node runs the image", () -> version(skep, 3).equals("two"));

    skep.ok(1, "service", "rollback", "-d", "shop_web");
    for (int host = 1; host <= 3; host++) {
      int number = host;
      Await.within(LIMIT, "the old image is back", () -> version(skep, number).equals("one"));
    }

    skep.shell(
            1, DOCKER + "service create -d --name theirs --constraint node.role==manager shop-web")
        .ok();
    Await.within(LIMIT, "Docker's service runs", () -> skep.running("theirs", 1) == 1);
    assertThat(versionIn(skep, 1, "theirs")).isEqualTo("two");

    prunesOnlyItsOwn(skep);
  }

  private static void prunesOnlyItsOwn(Skep skep) {
    var foreign = skep.image("nginx:1");
    var pulled = skep.image("crash");
    skep.shell(2, "docker rmi -f %s; docker pull -q %s".formatted(pulled, foreign)).ok();
    var create = "service create -d --mode global --no-resolve-image --name ";
    skep.typed(1, create + "foreign " + foreign).ok();
    skep.typed(1, create + "pulled --entrypoint /bin/serve " + pulled).ok();
    Await.within(
        LIMIT, "both run", () -> skep.running("foreign", 2) + skep.running("pulled", 2) == 2);
    assertThat(skep.ok(1, "image", "prune")).contains("no unused images");

    skep.ok(1, "service", "rm", "foreign", "pulled", "theirs", "shop_web");
    Await.within(
        LIMIT,
        "the pulled image and the builds are gone",
        () -> {
          skep.ok(1, "image", "prune");
          return !images(skep, 2).contains(pulled)
              && List.of(1, 2, 3).stream()
                  .flatMap(host -> images(skep, host).lines())
                  .noneMatch(name -> name.startsWith("skep.local/shop-web:"));
        });
    assertThat(images(skep, 2)).contains(foreign);
  }

  private static String images(Skep skep, int host) {
    return skep.shell(host, "docker images --format '{{.Repository}}:{{.Tag}}'").ok();
  }

  private String up(Skep skep, Operator operator, String version) {
    var file =
        operator.write(
            "compose.yaml",
            """
            name: shop
            services:
              web:
                build: {context: ., args: {RELEASE: %s}}
                deploy:
                  mode: global
                  update_config: {parallelism: 0, monitor: 1ms}
                  rollback_config: {parallelism: 0, monitor: 1ms}
            """
                .formatted(version));
    var environment =
        List.of(
            "SKEP_HOST=ssh://root@" + skep.host(1).address(),
            "DOCKER_HOST=unix://" + skep.host(3).root().resolve("run/docker.sock"));
    return Result.of(Operator.LIMIT, operator.command(environment, "up", "-f", file.toString()))
        .ok();
  }

  private static String version(Skep skep, int host) {
    return versionIn(skep, host, "shop_web");
  }

  private static String versionIn(Skep skep, int host, String service) {
    return skep.containers(host, service).stream()
        .map(id -> skep.host(host).exec("docker", "exec", id, "cat", "/version").stdout().strip())
        .findFirst()
        .orElse("");
  }
}
