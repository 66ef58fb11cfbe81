package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeDescription;
import skep.model.RootKey;

class AbandonedJoinsTest {
  private static final Optional<String> HOST = Optional.of("host");

  private final World world = new World();

  private static Node silent(String id) {
    return World.node(id)
        .withHostId(HOST)
        .withDescription(NodeDescription.ofLevel(Feature.LEVEL))
        .withStatus(new NodeStatus(NodeState.DOWN, "", "10.0.0.1"));
  }

  private static Node later() {
    return World.node("later").withHostId(HOST).withCreatedAt(Instant.EPOCH.plusSeconds(1));
  }

  @Test
  void nodes_that_never_connected_go_and_their_certificates_are_refused() {
    world.put(RootKey.first(Instant.EPOCH, "", "", ""), silent("a"), silent("b"), later());

    world.settle();

    assertThat(world.state().nodes()).containsOnlyKeys("later");
    assertThat(world.state().rootKey().orElseThrow().removedNodes()).containsOnlyKeys("a", "b");
  }

  @Test
  void a_manager_leaves_the_group_first() {
    var node = silent("a");
    var status = ManagerStatus.of("10.0.0.1:2377", "raft", "10.0.0.1:7800");
    world.put(
        node.withSpec(node.spec().withRole(NodeRole.MANAGER))
            .withManagerStatus(Optional.of(status)),
        later());

    world.settle();
    var demoted = world.state().node("a").orElseThrow();
    assertThat(demoted.spec().role()).isEqualTo(NodeRole.WORKER);

    world.put(demoted.withManagerStatus(Optional.empty()));
    world.settle();
    assertThat(world.state().nodes()).containsOnlyKeys("later");
  }

  @ParameterizedTest
  @CsvSource({"one, two", "one,", ", two", ","})
  void a_slow_node_stays_although_a_later_one_has_its_address(String slowHost, String laterHost) {
    var slow = silent("a").withHostId(Optional.ofNullable(slowHost));
    var manager = slow.withId("b").withSpec(slow.spec().withRole(NodeRole.MANAGER));
    world.put(slow, manager, later().withHostId(Optional.ofNullable(laterHost)));

    world.settle();

    assertThat(world.state().nodes()).containsOnlyKeys("a", "b", "later");
    assertThat(world.state().node("b").orElseThrow().spec().role()).isEqualTo(NodeRole.MANAGER);
  }

  @ParameterizedTest
  @CsvSource({
    "has connected, DOWN,    true,  READY, 10.0.0.1, 1",
    "still joins,   UNKNOWN, false, READY, 10.0.0.1, 1",
    "no successor,  DOWN,    false, DOWN,  10.0.0.1, 1",
    "a clone,       DOWN,    false, READY, 10.0.0.2, 1",
    "an older join, DOWN,    false, READY, 10.0.0.1, -1"
  })
  void other_nodes_stay(
      String why, NodeState own, boolean hasName, NodeState other, String address, int later) {
    world.put(
        (hasName ? World.node("a").withHostId(HOST) : silent("a"))
            .withStatus(new NodeStatus(own, "", "10.0.0.1")),
        World.node("b")
            .withHostId(HOST)
            .withStatus(new NodeStatus(other, "", address))
            .withCreatedAt(Instant.EPOCH.plusSeconds(later)));

    world.settle();

    assertThat(world.state().nodes()).as(why).containsOnlyKeys("a", "b");
  }
}
