package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Swarms shrink by `bootstrap rm` and `reset`. Only the first command names `--ssh-config`.
@Tag("slow")
@Timeout(1200)
final class RemoveHostTest {
  private static final String TRACES =
      """
      { nft list tables; iptables -S; ip rule; ip route show table all; ip -o link; ip netns; ls /opt; } |
        grep -E 'skep|sk[xl]?-|0x5ce|23786|198[.]18[.]'
      docker ps -aq --filter label=skep.swarm.id
      docker network ls -q --filter label=skep.network.id
      """;

  @TempDir Path home;

  private Result skep(String... words) {
    return Result.of(Operator.LIMIT, Operator.at(home).command(List.of("SKEP_SSH_CONFIG="), words));
  }

  private static String traces(Host host) {
    return host.exec("sh", "-c", TRACES).ok();
  }

  @Test
  void dead_and_live_hosts_are_removed_and_nothing_is_left() {
    try (var bare = BareHosts.three()) {
      var operator = Operator.at(home);
      var file = operator.write("hosts.yaml", bare.inventory()).toString();
      skep("bootstrap", "apply", "--yes", "-f", file, "--ssh-config=" + operator.sshConfig()).ok();
      skep("network", "create", "app").ok();
      var image = bare.lab().image("nginx");
      skep(
              "service",
              "create",
              "--name=web",
              "--replicas=3",
              "--network=app",
              "-p",
              "8080:80",
              image)
          .ok();
      assertThat(skep("-c", "docker ps").ok()).contains("web.");
      assertThat(traces(bare.host(1))).contains("skep_vxlan", "skx-");
      assertThat(skep("bootstrap", "rm", "m3").exit()).isEqualTo(9);

      removeDeadManager(bare.host(3));
      removeLiveManager(bare);

      assertThat(skep("bootstrap", "rm", "--yes", "m2").stderr()).contains("is the last manager");
      skep("bootstrap", "reset", "--confirm", "lab").ok();
      assertThat(traces(bare.host(2))).isEmpty();
      assertThat(skep("context", "ls", "-q").ok()).isEqualTo("default");
      assertThat(skep("bootstrap", "status", "--cluster", "lab").ok()).contains("docker-node02");
    }
  }

  @Test
  void a_worker_without_ssh_needs_force_and_stays_removed() throws IOException {
    try (var bare = BareHosts.many(2)) {
      var operator = Operator.at(home);
      var worker = bare.host(2);
      var hosts =
          "hosts: [{name: m1, address: h1, role: manager}, {name: n2, address: h2, role: worker}]";
      var file = operator.write("hosts.yaml", hosts).toString();
      skep("bootstrap", "apply", "--yes", "-f", file, "--ssh-config=" + operator.sshConfig()).ok();
      var saved = home.resolve(".config/skep/skep.yaml");
      var inventory = Files.readString(saved);
      var broken =
          "--ssh-config="
              + operator.write(
                  "broken", "Host h2\nPort 1\n" + Files.readString(operator.sshConfig()));

      assertThat(skep("bootstrap", "rm", "--yes", broken, "n2").stderr()).contains("use --force");
      assertThat(skep("bootstrap", "rm", "--yes", "--force", broken, "n2").ok())
          .contains("node docker-node02", "changes nothing on the host");
      assertThat(skep("node", "ls", "-q").ok()).hasLineCount(1);

      // An inventory from before the removal does not bring the host back.
      Files.writeString(saved, inventory);
      var config = "--ssh-config=" + operator.sshConfig();
      var again = skep("bootstrap", "apply", "--yes", config);
      assertThat(again.ok()).contains("0 changes");
      assertThat(again.stderr()).contains("h2 is no longer a host of the swarm");
      skep("bootstrap", "reset", "--confirm=skep", config, "h2").ok();
      assertThat(traces(worker)).isEmpty();
      assertThat(saved).content().doesNotContain("n2");
    }
  }

  private void removeDeadManager(Host dead) {
    dead.kill();
    try {
      skep("node", "wait", "--for", "down", "docker-node03").ok();
      assertThat(skep("bootstrap", "rm", "--yes", "m1").stderr()).contains("would lose the quorum");
      assertThat(skep("node", "ls").ok()).doesNotContain("Drain");
      assertThat(skep("bootstrap", "rm", "--yes", "m3").ok()).contains("managers 3 -> 2");
    } finally {
      dead.start();
    }
    skep("bootstrap", "reset", "root@" + dead.address(), "--cluster=lab", "--confirm=lab").ok();
    assertThat(traces(dead)).isEmpty();
  }

  private void removeLiveManager(BareHosts bare) {
    var host = bare.host(1);
    host.exec("sh", "-ec", "docker volume create kept; nft add table ip skeptic").ok();
    assertThat(skep("bootstrap", "rm", "--yes", "--format=json", "docker-node01").ok())
        .contains("\"Host\":\"m1\"", "\"Removed\":true,\"Uninstalled\":true");
    host.exec("sh", "-ec", "docker volume rm kept; nft delete table ip skeptic").ok();
    assertThat(traces(host)).isEmpty();
    assertThat(skep("node", "ls", "--format", "{{.Hostname}}").ok()).isEqualTo("docker-node02");
    Await.within(
        Duration.ofMinutes(2), "all tasks moved", () -> skep("service", "ls").ok().contains("3/3"));
    assertThat(skep("context", "show").ok()).doesNotContain(host.address(), bare.host(3).address());
    assertThat(skep("bootstrap", "resume").ok()).contains("0 changes", "1 of 1 nodes");
    assertThat(skep("bootstrap", "rm", "--yes", "m1").exit()).isEqualTo(3);
  }
}
