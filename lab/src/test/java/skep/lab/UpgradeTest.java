package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A release bootstraps a swarm with systemd, and this build upgrades it with the same command,
/// inventory and context. The hosts restart one at a time, and all containers stay.
@Tag("lab")
final class UpgradeTest {
  private static final String STACK =
      """
      services:
        app:
          image: IMAGE
          deploy: {mode: global}
          ports: ["8080:80"]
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

  @Test
  void a_swarm_of_the_last_release_keeps_its_containers() {
    upgrade(Release.last(), 3);
  }

  /// That release has no proxy process, and leaves its sockets with systemd during a restart.
  @Test
  @Tag("slow")
  void the_proxy_takes_over_the_ports_of_level_1() {
    upgrade(new Release(1), 1);
  }

  private void upgrade(Release release, int count) {
    try (var hosts = BareHosts.withSystemd(count)) {
      var now = Operator.at(home);
      var old = now.with(release);
      var apply = "bootstrap apply --yes -f " + old.write("hosts.yaml", hosts.inventory());
      old.write("token", "kept");
      var stack = old.write("stack.yml", STACK.replace("IMAGE", hosts.lab().image("nginx")));
      var deploy = "stack deploy -c " + stack + " shop";
      old.type(apply).ok();
      old.type(deploy).ok();
      var containers = hosts.containers();
      var jars = hosts.jars();
      int leader = new Skep(hosts.lab()).leader();
      assertThat(containers).hasSize(count + 1);

      var upgraded = now.type(apply + " --verbose");

      assertThat(upgraded.ok()).contains("quorum %1$d/%1$d".formatted(count));
      assertThat(upgraded.stderr().lines().filter(line -> line.contains("version.roll ok")))
          .as("the leader restarts last:%n%s", upgraded.stderr())
          .hasSize(count)
          .last()
          .asString()
          .contains("docker-node0" + leader);
      assertThat(hosts.jars()).doesNotContainAnyElementsOf(jars).doesNotContain("");
      assertThat(now.type(apply).ok()).contains("0 changes");
      now.type(deploy).ok();
      assertThat(hosts.containers()).isEqualTo(containers);
      hosts.lab().hosts().forEach(UpgradeTest::assertPortsNamesAndSecretsWork);
    }
  }

  private static void assertPortsNamesAndSecretsWork(Host host) {
    var request = List.of("curl", "-fsS", "-m", "5", "--noproxy", "*", host.address() + ":8080");
    assertThat(Result.of(Skep.SOON, request).ok()).contains("index page");
    assertThat(host.exec("ss", "-Htlnp", "sport = :8080").ok())
        .as("neither systemd nor the daemon has kept the socket")
        .containsOnlyOnce("pid=")
        .contains("pid=" + host.exec("pgrep", "-nf", "skep.Main __proxy").ok() + ",");
    var app = host.exec("docker", "ps", "-q", "--filter", "name=shop_app").ok();
    var script = "cat /run/secrets/token; wget -qO- store";
    assertThat(host.exec("docker", "exec", app, "sh", "-c", script).ok())
        .contains("kept", "index page");
  }
}
