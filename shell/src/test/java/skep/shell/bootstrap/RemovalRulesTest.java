package skep.shell.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import skep.health.Quorum;
import skep.model.Node.NodeState;
import skep.shell.bootstrap.RemovalRules.Claim;
import skep.shell.bootstrap.RemovalRules.Identity;
import skep.shell.bootstrap.SwarmOverSsh.NodeRow;

class RemovalRulesTest {
  private static final List<NodeRow> NODES =
      List.of(
          new NodeRow("a", "m1", "alpha", "192.0.2.1", true, NodeState.READY, List.of()),
          new NodeRow("b", "db", "beta", "192.0.2.2", false, NodeState.DOWN, List.of()),
          new NodeRow("c", "gamma", "gamma", "192.0.2.3", false, NodeState.DOWN, List.of()));
  private static final List<Identity> OTHERS =
      List.of(
          new Identity("m1", "m1", "a", Set.of()), new Identity("n3", "n3", "", Set.of("gamma")));

  private static Optional<NodeRow> nodeOf(String id, String alias, String given) {
    return RemovalRules.nodeOf(new Identity("n2", "n2", id, Set.of(alias)), OTHERS, NODES, given);
  }

  @ParameterizedTest
  @CsvSource({
    "b, gamma, '', b",
    "removed, beta, '', ''",
    "'', 192.0.2.2, '', b",
    "'', beta, '', b",
    "'', public, beta, b",
    "'', public, b, b",
    "'', public, none, ''"
  })
  void finds_the_node_of_a_host(String id, String alias, String given, String expected) {
    assertThat(nodeOf(id, alias, given).map(NodeRow::id).orElse("")).isEqualTo(expected);
  }

  @Test
  void a_host_that_has_left_does_not_take_a_ready_node_with_it() {
    assertThat(RemovalRules.removesNode("m1", true, NODES.getFirst())).isFalse();
    assertThat(RemovalRules.removesNode("m1", false, NODES.getFirst())).isTrue();
    assertThat(RemovalRules.removesNode("db", true, NODES.get(1))).isTrue();
  }

  /// A node whose daemon restarts on another host is disconnected for a while.
  @ParameterizedTest
  @EnumSource(NodeState.class)
  void a_host_that_has_left_takes_only_a_node_with_it_that_is_down(NodeState state) {
    var node = new NodeRow("b", "db", "beta", "192.0.2.2", false, state, List.of());

    assertThat(RemovalRules.removesNode("db", true, node)).isEqualTo(state == NodeState.DOWN);
  }

  @Test
  void a_host_is_not_removed_while_another_has_its_identity() {
    var node =
        new NodeRow("b", "db", "beta", "192.0.2.9", false, NodeState.READY, List.of("192.0.2.2"));

    assertThatThrownBy(() -> RemovalRules.removesNode("db", false, node))
        .hasMessageContaining("192.0.2.9 serves, and 192.0.2.2 is refused");
  }

  @ParameterizedTest
  @CsvSource({
    "'', public, '', whether n2 is the node beta (b);",
    "'', alpha, '', whether n2 is the node beta (b);",
    "'', public, alpha, --node alpha does not identify",
    "b, beta, c, --node c does not identify",
    "b, beta, none, --node none does not identify"
  })
  void never_takes_the_node_of_another_host(String id, String alias, String given, String error) {
    assertThatThrownBy(() -> nodeOf(id, alias, given)).hasMessageContaining(error);
  }

  @Test
  void a_dead_host_behind_nat_is_found_by_its_inventory_name() {
    assertThat(
            RemovalRules.nodeOf(new Identity("db", "db", "", Set.of("public")), OTHERS, NODES, ""))
        .contains(NODES.get(1));
  }

  @Test
  void a_dead_host_whose_node_was_removed_has_none() {
    var rest = List.of(NODES.getFirst(), NODES.getLast());
    assertThat(RemovalRules.nodeOf(new Identity("n2", "n2", "", Set.of("beta")), OTHERS, rest, ""))
        .isEmpty();
  }

  /// Another host is the node `a`. The node `new` has the name and the address of `b`.
  @ParameterizedTest
  @CsvSource({
    "JOINS,    n2, b,   public,    down,    b",
    "JOINS,    db, '',  public,    down,    b",
    "JOINS,    n2, '',  192.0.2.2, down,    b",
    "JOINS,    n2, '',  beta,      down,    ''",
    "JOINS,    m1, '',  192.0.2.1, down,    ''",
    "JOINS,    db, b,   public,    ready,   calls that node ready",
    "JOINS,    db, '',  public,    unknown, calls that node unknown",
    "MEMBER,   db, new, public,    down,    b",
    "MEMBER,   n2, new, 192.0.2.2, down,    b",
    "MEMBER,   db, new, 192.0.2.2, ready,   ''",
    "MEMBER,   db, b,   192.0.2.2, down,    ''",
    "MEMBER,   db, far, 192.0.2.2, down,    ''",
    "REPLACED, n2, b,   public,    unknown, b",
    "REPLACED, n2, old, public,    down,    ''",
    "REPLACED, n2, '',  public,    down,    b",
    "REPLACED, n2, '',  public,    ready,   calls that node ready"
  })
  void finds_the_former_nodes_of_a_host_and_never_one_that_may_be_alive(
      Claim claim, String name, String id, String alias, String state, String expected) {
    var old = NodeState.valueOf(state.toUpperCase(Locale.ROOT));
    var nodes = new ArrayList<>(List.of(NODES.getFirst()));
    nodes.add(new NodeRow("b", "db", "beta", "192.0.2.2", true, old, List.of()));
    nodes.add(new NodeRow("unfinished", "", "", "192.0.2.2", false, NodeState.UNKNOWN, List.of()));
    if (id.equals("new")) {
      nodes.add(new NodeRow("new", "db", "beta", "192.0.2.2", true, NodeState.READY, List.of()));
    }
    var host = new Identity(name, name, id, Set.of(alias));

    if (expected.startsWith("calls")) {
      assertThatThrownBy(() -> RemovalRules.formerNodes(host, claim, OTHERS, nodes))
          .hasMessageContaining(expected);
    } else {
      var found = RemovalRules.formerNodes(host, claim, OTHERS, nodes);
      assertThat(String.join(" ", found.stream().map(NodeRow::id).toList())).isEqualTo(expected);
    }
  }

  @Test
  void a_replacement_does_not_guess_between_nodes_or_take_that_of_another_host() {
    var host = new Identity("n2", "n2", "", Set.of("public"));
    for (var nodes : List.of(NODES, List.of(NODES.getFirst(), NODES.getLast()))) {
      assertThatThrownBy(() -> RemovalRules.formerNodes(host, Claim.REPLACED, OTHERS, nodes))
          .hasMessageContaining("it is not clear");
    }
  }

  @Test
  void the_note_on_an_even_number_counts_the_managers_of_the_swarm() {
    var second = new NodeRow("d", "m2", "delta", "192.0.2.4", true, NodeState.READY, List.of());

    assertThat(RemovalRules.evenManagers(NODES)).isEmpty();
    assertThat(RemovalRules.evenManagers(List.of(NODES.getFirst(), second)).orElseThrow())
        .contains("2 managers remain");
  }

  @ParameterizedTest
  @CsvSource({"3,3,true", "3,2,false", "3,3,false", "2,2,true", "5,4,true", "5,3,false"})
  void a_manager_may_go_if_a_majority_remains(int voters, int reachable, boolean isUp) {
    assertThat(RemovalRules.demotion("m1", new Quorum(voters, reachable), isUp).after().voters())
        .isEqualTo(voters - 1);
  }

  @ParameterizedTest
  @CsvSource({"3,2", "5,3"})
  void a_manager_that_the_quorum_needs_stays(int voters, int reachable) {
    assertThatThrownBy(() -> RemovalRules.demotion("m1", new Quorum(voters, reachable), true))
        .hasMessageContaining("would lose the quorum");
  }
}
