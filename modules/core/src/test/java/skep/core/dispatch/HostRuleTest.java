package skep.core.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import skep.core.dispatch.HostRule.PeerHost;
import skep.core.dispatch.HostRule.Presence;
import skep.core.dispatch.HostRule.Verdict;
import skep.core.store.StoredObjects;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeDescription;

class HostRuleTest {
  private static final List<String> INTERFACES =
      List.of("10.0.0.3/24", "192.168.122.1/24", "2001:db8:0:0:0:0:0:3/64");

  /// A manager behind NAT, which has its own public address and a gateway for outgoing connections.
  private static Node node() {
    var node = StoredObjects.node("n3", NodeRole.MANAGER);
    var labels = new TreeMap<>(Map.of(Node.ADDRESS_LABEL, "198.51.100.9"));
    return node.withSpec(node.spec().withLabels(labels))
        .withDescription(node.description().withHostname("n3").withAddresses(INTERFACES))
        .withStatus(new NodeStatus(NodeState.READY, "", "198.51.100.3"))
        .withManagerStatus(Optional.of(ManagerStatus.of("203.0.113.3:2377", "r3", "")));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case | source | own addresses | presence | verdict
          the last source                      | 198.51.100.3 | same  | ANSWERS   | ACCEPT
          another of its interfaces            | 10.0.0.3     | same  | CONNECTED | ACCEPT
          IPv6 in another spelling             | 2001:db8::3  | none  | CONNECTED | ACCEPT
          a labelled address                   | 198.51.100.9 | none  | CONNECTED | ACCEPT
          the advertised address               | 203.0.113.3  | none  | CONNECTED | ACCEPT
          a former host at the advertised one  | 203.0.113.3  | other | ANSWERS   | COPY
          a neighbour in its subnet            | 10.0.0.4     | other | ANSWERS   | COPY
          before the node is heard again       | 10.0.0.4     | other | CONNECTED | UNDECIDED
          after an election or in a restart    | 10.0.0.4     | other | SILENT    | UNDECIDED
          a host that has moved                | 10.0.0.4     | other | DOWN      | ACCEPT
          a new address of its NAT             | 198.51.100.4 | same  | SILENT    | ACCEPT
          equal interfaces behind another NAT  | 198.51.100.4 | same  | CONNECTED | UNDECIDED
          the same, while the node answers     | 198.51.100.4 | same  | ANSWERS   | COPY
          a second address as its source       | 10.0.0.9     | more  | SILENT    | ACCEPT
          the same, while the node is heard    | 10.0.0.9     | more  | ANSWERS   | COPY
          an unknown source without a session  | 198.51.100.4 | none  | SILENT    | UNDECIDED
          """)
  void the_recorded_host_wins_until_it_is_down(
      String description, String source, String own, Presence presence, Verdict verdict) {
    var addresses =
        switch (own) {
          case "same" -> INTERFACES;
          case "other" -> List.of("10.0.0.4/24", "192.168.122.1/24");
          case "more" -> List.of("10.0.0.9/24", "198.51.100.3/24");
          default -> List.<String>of();
        };

    assertThat(HostRule.verdict(node(), presence, new PeerHost(source, false, addresses)))
        .as(description)
        .isEqualTo(verdict);
  }

  @ParameterizedTest
  @EnumSource
  void a_recorded_copy_stays_refused_unless_the_operator_labels_its_address(Presence presence) {
    var copies = List.of("10.0.0.4", "203.0.113.3", "198.51.100.9");
    var node = node().withStatus(node().status().withCopies(copies));

    assertThat(
            copies.stream().map(each -> HostRule.verdict(node, presence, PeerHost.of(each, false))))
        .containsExactly(Verdict.COPY, Verdict.COPY, Verdict.ACCEPT);
  }

  @Test
  void a_manager_accepts_its_own_host_at_any_address() {
    assertThat(HostRule.verdict(node(), Presence.SILENT, PeerHost.of("10.9.9.9", true)))
        .isEqualTo(Verdict.ACCEPT);
  }

  @Test
  void the_first_session_of_a_node_may_come_from_anywhere() {
    var joining = node().withDescription(NodeDescription.UNKNOWN);

    assertThat(HostRule.verdict(joining, Presence.SILENT, PeerHost.of("10.9.9.9", false)))
        .isEqualTo(Verdict.ACCEPT);
  }

  @Test
  void a_node_is_behind_nat_if_it_lacks_its_source_or_its_advertised_address() {
    var leading = node().withStatus(node().status().withAddr("10.0.0.3"));
    var direct = leading.withManagerStatus(Optional.empty());

    assertThat(HostRule.isBehindNat(node())).isTrue();
    assertThat(HostRule.isBehindNat(leading)).isTrue();
    assertThat(HostRule.isBehindNat(direct)).isFalse();
  }
}
