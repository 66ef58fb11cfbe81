package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A release bootstraps a swarm, and this build upgrades it with the same command, inventory and
/// context.
@Tag("lab")
@DeletesHosts
final class UpgradeTest {
  private static final String STACK =
      """
      services:
        app:
          image: IMAGE
          deploy: {mode: global}
          secrets: [token]
        store:
          image: IMAGE
          volumes: ["data:/data"]
      secrets:
        token: {file: token}
      volumes:
        data:
      """;

  @TempDir Path home;

  static List<Release> earlierReleases() {
    return Release.chosen().stream().filter(release -> !release.equals(Release.last())).toList();
  }

  @Test
  void a_swarm_of_the_last_release_keeps_its_containers() {
    upgradeFrom(Release.last());
  }

  @Tag("slow")
  @ParameterizedTest
  @MethodSource("earlierReleases")
  void a_swarm_of_an_earlier_release_keeps_its_containers(Release release) {
    upgradeFrom(release);
  }

  private void upgradeFrom(Release release) {
    var lab = Lab.recreate(3, "--systemd");
    try {
      var hosts = new BareHosts(lab);
      var now = Operator.at(home);
      var old = now.with(release);
      var inventory = old.write("hosts.yaml", hosts.inventory()).toString();
      old.skep("bootstrap", "apply", "--yes", "-f", inventory).ok();
      old.skep(
              "service",
              "create",
              "--name",
              "web",
              "--replicas",
              "3",
              "-p",
              "8080:80",
              lab.image("nginx"))
          .ok();
      boolean hasStacks = release.level() > 0;
      old.write("token", "kept");
      var stack = old.write("stack.yml", STACK.replace("IMAGE", lab.image("nginx"))).toString();
      if (hasStacks) {
        old.skep("stack", "deploy", "-c", stack, "shop").ok();
      }
      var containers = hosts.containers();
      var jars = hosts.jars();
      assertThat(containers).hasSize(hasStacks ? 7 : 3);

      assertThat(now.skep("bootstrap", "apply", "--yes", "-f", inventory).ok())
          .contains("quorum 3/3, tolerates 1, 3 of 3 nodes ready");

      assertThat(hosts.jars()).doesNotContainAnyElementsOf(jars).doesNotContain("");
      assertThat(hosts.containers()).isEqualTo(containers);
      now.skep("stack", "deploy", "-c", stack, "shop").ok();
      lab.hosts().forEach(UpgradeTest::assertPortsNamesAndSecretsWork);
      assertThat(hosts.containers()).hasSize(7).containsAll(containers);
      for (var host : lab.hosts()) {
        assertThat(host.exec("ss", "-Htlnp", "sport = :8080").ok())
            .as("neither systemd nor the daemon has kept the socket")
            .containsOnlyOnce("pid=")
            .contains("pid=" + LongConnections.proxies(host).getFirst() + ",");
      }
    } finally {
      Skep.scrap(lab);
    }
  }

  private static void assertPortsNamesAndSecretsWork(Host host) {
    var request = List.of("curl", "-fsS", "-m", "5", "--noproxy", "*", host.address() + ":8080");
    assertThat(Result.of(Duration.ofMinutes(1), request).ok()).contains("index page");
    var app = host.exec("docker", "ps", "-q", "--filter", "name=shop_app").ok();
    assertThat(
            host.exec("docker", "exec", app, "sh", "-c", "cat /run/secrets/token; wget -qO- store")
                .ok())
        .contains("kept", "index page");
  }
}
