package skep.cluster.ingress.nft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.base.Subprocess;
import skep.ingress.table.IngressFacts.BlockedSource;
import skep.ingress.table.IngressTable.PublishedPort;

class TaskPortGuardTest {
  private static final String RULES =
      TaskPortGuard.rules(
          new TreeSet<>(List.of(PublishedPort.tcp(32768), new PublishedPort(32769, "udp"))),
          new TreeSet<>(List.of("192.0.2.1", "192.0.2.2", "fd00:0:0:0:0:0:0:1")));

  @Test
  void every_inbound_packet_to_a_task_port_is_checked() {
    assertThat(RULES)
        .contains(
            "add element inet skep nodes4 { 192.0.2.1, 192.0.2.2 }",
            "add element inet skep nodes6 { fd00:0:0:0:0:0:0:1 }",
            "add element inet skep task_ports { tcp . 32768, udp . 32769 }")
        .containsSubsequence(
            "iif lo accept",
            "ct direction reply accept",
            "fib daddr type != local accept",
            "iifname \"skepports\" ct state new meta l4proto . th dport != @task_ports drop",
            "th dport != @task_ports accept",
            "ip saddr @nodes4 accept",
            "guard drop")
        .doesNotContain("established accept", "!= new accept");
  }

  @Test
  void the_nodes_in_the_kernel_stay_while_the_list_is_unknown() {
    var rules =
        TaskPortGuard.rules(new TreeSet<>(List.of(PublishedPort.tcp(32768))), new TreeSet<>());

    assertThat(rules)
        .contains("tcp . 32768", "guard drop")
        .doesNotContain("flush set inet skep nodes");
    assertThat(RULES)
        .containsSubsequence("flush set inet skep nodes4", "add element inet skep nodes4");
  }

  @Test
  void a_node_without_tasks_is_guarded_where_tunnels_lead_to_it() {
    var none = new TreeSet<PublishedPort>();
    var ports = new TreeSet<>(List.of(PublishedPort.tcp(32768)));

    assertThat(TaskPortGuard.isNeeded(ports, List.of("192.0.2.1"))).isTrue();
    assertThat(TaskPortGuard.isNeeded(none, List.of("192.0.2.1", "198.18.0.1"))).isTrue();
    assertThat(TaskPortGuard.isNeeded(none, List.of("192.0.2.1"))).isFalse();
    assertThat(TaskPortGuard.isNeeded(ports, List.of())).as("no node is known").isTrue();
  }

  @Test
  @Tag("lab")
  void nft_takes_the_rules() {
    assumeTrue(Subprocess.system("nft", "list", "tables").run().isOk(), "needs root and nft");

    var checked = Subprocess.system("nft", "-c", "-f", "-").input(RULES).run();

    assertThat(checked.stdout() + checked.stderr()).isEmpty();
  }

  @Test
  void who_was_turned_away_is_read_from_what_nft_lists() {
    var listed =
        """
        elements = { 192.0.2.9 . tcp . 32768 counter packets 2 bytes 120 expires 59m56s928ms,
                     fd00::9 . udp . 32769 counter packets 1 bytes 60 expires 59m58s944ms }
        """;

    assertThat(TaskPortGuard.blockedSources(listed))
        .containsExactly(
            new BlockedSource("192.0.2.9", PublishedPort.tcp(32768), 2),
            new BlockedSource("fd00::9", new PublishedPort(32769, "udp"), 1));
  }
}
