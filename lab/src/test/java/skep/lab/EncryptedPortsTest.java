package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// With `--encrypt-ports`, requests to published ports cannot be read between two real hosts, and
/// none is lost when it is switched. Where the kernel lacks WireGuard, `wireguard-go` stands in.
@Tag("lab")
@Tag("slow")
final class EncryptedPortsTest {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final String UPDATE = "swarm update --encrypt-ports";

  /// `ip` of a host whose kernel has WireGuard.
  static final String WITH_WIREGUARD =
      """
      cat >/usr/local/sbin/ip <<'END'
      #!/bin/sh
      case "$*" in "link add "*" type wireguard") exec wireguard-go "$3" ;; esac
      exec /sbin/ip "$@"
      END
      chmod 755 /usr/local/sbin/ip
      """;

  @Test
  void what_goes_from_node_to_node_cannot_be_read_and_no_connection_is_lost() {
    var skep = Skep.onFreshHosts();
    var programs = skep.shell(1, "command -v wg && command -v wireguard-go && command -v tcpdump");
    assumeTrue(programs.exit() == 0, "no wireguard-tools, wireguard-go or tcpdump");
    boolean isInKernel = skep.shell(1, "ip link add probe type wireguard").exit() == 0;
    skep.shell(1, "ip link del probe");
    try {
      skep.form("worker");
      // Its rules are on every node, where the tunnel is too.
      skep.ok(1, "network", "create", "--attachable", "app");
      var create =
          "service create -d --name web --network app -p 8080:80 --constraint node.role==worker ";
      skep.typed(1, create + skep.image("nginx")).ok();
      awaitPage(skep, 1);
      assertThat(sent(skep)).contains("this is");

      if (!isInKernel) {
        assertThat(skep.typed(1, UPDATE).stderr())
            .contains("docker-node01 has no WireGuard in its kernel");
        for (int host = 1; host <= 2; host++) {
          skep.shell(host, WITH_WIREGUARD).ok();
          skep.killDaemon(host);
          skep.startDaemon(host);
        }
        awaitPage(skep, 1);
        Await.within(
            SOON,
            "all nodes report their kernel",
            () ->
                skep.ok(1, "node", "inspect", "self", "docker-node02")
                        .split("\"TunnelInKernel\": true", -1)
                        .length
                    == 3);
      }

      var request = "curl -sSm 3 localhost:8080; sleep 0.02";
      try (var client = ShellLoop.start(skep.host(1), request)) {
        skep.typed(1, UPDATE).ok();
        assertThat(sent(skep)).doesNotContain("this is");
        assertThat(openThroughTunnels(skep, 22)).as("sshd of other nodes").isEmpty();
        skep.typed(1, UPDATE + "=false").ok();
        assertThat(sent(skep)).contains("this is");
        skep.typed(1, UPDATE).ok();
        assertThat(client.stop())
            .hasSizeGreaterThan(20)
            .allMatch(line -> line.startsWith("this is"));
      }
      assertThat(skep.run(1, "doctor").stdout())
          .contains("published ports are encrypted between all nodes");

      for (int host = 1; host <= 2; host++) {
        skep.killDaemon(host);
        skep.startDaemon(host);
        awaitPage(skep, 1);
      }
      assertThat(sent(skep)).doesNotContain("this is");
    } finally {
      for (int host = 1; host <= 2; host++) {
        skep.shell(host, "rm -f /usr/local/sbin/ip");
      }
    }
  }

  /// Numbers of the nodes whose port host 1 reaches by their addresses in the tunnel.
  private static String openThroughTunnels(Skep skep, int port) {
    return skep.shell(
            1,
            "for n in 1 2; do timeout 2 bash -c \"</dev/tcp/198.18.0.$n/%d\" 2>/dev/null && echo $n &"
                    .formatted(port)
                + " done; wait")
        .ok();
  }

  private static void awaitPage(Skep skep, int host) {
    Await.within(
        SOON,
        "h" + host + " answers",
        () -> skep.shell(host, "curl -sm 3 localhost:8080").stdout().startsWith("this is"));
  }

  /// What can be read of the packets that reach the task's host while host 1 answers a client.
  private static String sent(Skep skep) {
    return PacketCapture.text(
        skep.host(2), "not port 2377 and not port 7800", () -> awaitPage(skep, 1));
  }
}
