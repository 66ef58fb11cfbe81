package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import skep.base.testing.Obeys;

/// Requests to published ports cannot be read between two real hosts unless the user turns
/// encryption off, and none is lost when it is switched. Where the kernel lacks WireGuard,
/// `wireguard-go` runs.
@Tag("lab")
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class EncryptionTest {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static Skep skep;

  @BeforeAll
  static void deploy() {
    skep = Skep.onFreshHosts();
    skep.form("worker");
    // Its rules are on every node, where the tunnel is too.
    skep.ok(1, "network", "create", "--attachable", "app");
    var create =
        "service create -d --name web --network app -p 8080:80 --constraint node.role==worker ";
    skep.typed(1, create + skep.image("nginx")).ok();
    awaitPage(skep, 1);
  }

  @Test
  @Order(1)
  void a_new_swarm_is_encrypted() {
    assertThat(sent(skep)).doesNotContain("this is");
    assertThat(openThroughTunnels(skep, 22)).as("sshd of other nodes").isEmpty();
    assertThat(skep.run(1, "doctor").stdout())
        .contains("encrypted between the nodes: all networks, ports and routes");
    skep.typed(1, "status").ok();
  }

  @Test
  @Order(2)
  void no_request_is_lost_when_the_setting_changes() {
    try (var client = ShellLoop.start(skep.host(1), "curl -sSm 10 localhost:8080; sleep 0.05")) {
      skep.typed(1, "swarm update --encrypt=false").ok();
      assertThat(sent(skep)).contains("this is");
      assertThat(skep.typed(1, "swarm update --encrypt-ports").ok()).contains("ports, routes, and");
      assertThat(sent(skep)).doesNotContain("this is");
      assertThat(skep.typed(1, "swarm update --encrypt").ok()).contains("all networks");
      assertThat(skep.typed(1, "swarm update --encrypt-ports=false").ok()).contains("all networks");
      assertThat(sent(skep)).doesNotContain("this is");
      assertThat(client.stop()).hasSizeGreaterThan(20).allMatch(line -> line.startsWith("this is"));
    }
  }

  @Obeys("encryption-pending")
  @Test
  @Order(3)
  void a_blocked_tunnel_keeps_the_swarm_from_switching_and_is_named() {
    skep.typed(1, "swarm update --encrypt=false").ok();
    skep.shell(2, "iptables -w -I INPUT -p udp --dport 51871 -j DROP").ok();

    var refused = skep.typed(1, "swarm update --encrypt");

    assertThat(refused.exit()).isEqualTo(5);
    assertThat(refused.stderr()).contains("not encrypted yet", "allow 51871/udp between the nodes");
    assertThat(sent(skep)).contains("this is");
    skep.shell(2, "iptables -w -D INPUT -p udp --dport 51871 -j DROP").ok();
    Await.within(
        SOON, "the swarm switches", () -> skep.ok(1, "info").contains("Encrypted Networks: true"));
    assertThat(sent(skep)).doesNotContain("this is");
  }

  @Test
  @Order(4)
  void a_rebooted_node_reaches_its_peer_without_a_leader() {
    var create = "service create --name home -p 8081:80 --constraint node.role==manager ";
    skep.typed(1, create + skep.image("nginx")).ok();
    var ask = "curl -sm 3 localhost:8081";
    Await.within(SOON, "h2 answers", () -> skep.shell(2, ask).stdout().startsWith("this is"));
    skep.killDaemon(1);
    skep.host(2).sync();
    skep.shell(2, "sync -f /var/lib/skep").ok();
    skep.host(2).kill();

    skep.host(2).start();
    skep.shell(2, "setsid skep daemon >>/var/log/skep.log 2>&1 </dev/null &").ok();

    Await.within(SOON, "h2 answers", () -> skep.shell(2, ask).stdout().startsWith("this is"));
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
