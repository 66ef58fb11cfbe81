package skep.shell.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.shell.bootstrap.RemovalRules.Identity;
import skep.shell.bootstrap.SwarmOverSsh.NodeRow;
import skep.view.Quorum;

class RemovalRulesTest {
  private static final List<NodeRow> NODES =
      List.of(
          new NodeRow("a", "m1", "alpha", "192.0.2.1", true, true),
          new NodeRow("b", "db", "beta", "192.0.2.2", false, false),
          new NodeRow("c", "gamma", "gamma", "192.0.2.3", false, false));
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
