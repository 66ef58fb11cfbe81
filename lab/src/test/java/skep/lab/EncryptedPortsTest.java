package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Connections to published ports that go through the tunnels of three real hosts, whose kernels
/// may lack WireGuard: then the program `wireguard-go` answers for the kernel.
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
      skep.form("manager", "worker");
      // Its rules are on every node, where the tunnel is too.
      skep.ok(1, "network", "create", "--attachable", "app");
      skep.ok(
          1,
          "service",
          "create",
          "--name=web",
          "--network=app",
          "--publish=8080:80",
          "--constraint=node.hostname==docker-node02",
          skep.image("nginx"));
      awaitPage(skep, 1);
      assertThat(sent(skep, "clear")).contains("this is");

      if (!isInKernel) {
        assertThat(skep.typed(1, UPDATE).stderr())
            .contains("docker-node01 has no WireGuard in its kernel");
        for (int host = 1; host <= 3; host++) {
          skep.shell(host, WITH_WIREGUARD).ok();
          skep.killDaemon(host);
          skep.startDaemon(host);
        }
        awaitPage(skep, 1);
        Await.within(
            SOON,
            "all nodes report their kernel",
            () ->
                skep.ok(1, "node", "inspect", "self", "docker-node02", "docker-node03")
                        .split("\"TunnelInKernel\": true", -1)
                        .length
                    == 4);
      }

      skep.shell(
              1,
              "rm -f /tmp/lost /tmp/asked; touch /tmp/ask; (while [ -e /tmp/ask ]; do"
                  + " curl -sm 3 -o /dev/null localhost:8080 || echo lost >>/tmp/lost;"
                  + " echo asked >>/tmp/asked; done) >/dev/null 2>&1 &")
          .ok();
      skep.ok(1, UPDATE.split(" "));
      assertThat(sent(skep, "secret")).doesNotContain("this is").isNotEmpty();
      assertThat(openThroughTunnels(skep, 22)).as("sshd of other nodes").isEmpty();
      skep.ok(1, (UPDATE + "=false").split(" "));
      assertThat(sent(skep, "clear")).contains("this is");
      skep.ok(1, UPDATE.split(" "));
      skep.shell(1, "rm /tmp/ask").ok();
      assertThat(skep.shell(1, "cat /tmp/lost").stdout()).isEmpty();
      assertThat(skep.shell(1, "cat /tmp/asked").ok().lines()).hasSizeGreaterThan(20);
      assertThat(skep.run(1, "doctor").stdout())
          .contains("published ports are encrypted between all nodes");

      for (int host = 1; host <= 2; host++) {
        skep.killDaemon(host);
        skep.startDaemon(host);
        awaitPage(skep, 1);
        awaitPage(skep, 3);
      }
      assertThat(sent(skep, "secret")).doesNotContain("this is").isNotEmpty();
    } finally {
      for (int host = 1; host <= 3; host++) {
        skep.shell(host, "rm -f /usr/local/sbin/ip /tmp/ask");
      }
    }
  }

  /// Numbers of the nodes whose port host 1 reaches by their addresses in the tunnel.
  private static String openThroughTunnels(Skep skep, int port) {
    return skep.shell(
            1,
            "for n in 1 2 3; do timeout 2 bash -c \"</dev/tcp/198.18.0.$n/%d\" 2>/dev/null && echo $n;"
                    .formatted(port)
                + " done; true")
        .ok();
  }

  private static void awaitPage(Skep skep, int host) {
    Await.within(
        SOON,
        "h" + host + " answers",
        () -> skep.shell(host, "curl -sm 3 localhost:8080").stdout().startsWith("this is"));
  }

  /// What can be read of the packets that reach the task's host while host 1 answers a client.
  private static String sent(Skep skep, String name) {
    var file = "/tmp/sent-" + name;
    skep.shell(
            2,
            "rm -f %1$s; timeout 60 tcpdump -Uni eth0 -w %1$s not port 2377 and not port 7800"
                    .formatted(file)
                + " >/tmp/tcpdump 2>&1 &")
        .ok();
    Await.within(SOON, "it listens", () -> skep.shell(2, "test -e " + file).exit() == 0);
    for (int i = 0; i < 5; i++) {
      awaitPage(skep, 1);
    }
    Await.within(
        SOON,
        "packets are seen",
        () -> skep.shell(2, "test $(stat -c %s " + file + ") -gt 3000").exit() == 0);
    skep.shell(2, "kill $(pgrep -f '[s]ent-" + name + "')");
    return skep.shell(2, "strings " + file).ok();
  }
}
