package skep.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.cluster.manager.FakeStore;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.AgentMessage.HostRefused;
import skep.cluster.sim.SimLoop;
import skep.cluster.sim.SimScheduler;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.protocol.model.Epoch;

/// Two hosts ask a dispatcher for the session of one node.
class HostWatchTest {
  private static final String RECORDED = "10.0.0.3";
  private static final String OTHER = "10.0.0.4";

  private final SimScheduler world = new SimScheduler(1);
  private final SimLoop loop = world.process("m1");
  private final FakeStore store = new FakeStore(loop);
  private final Dispatcher dispatcher =
      new Dispatcher(loop, store, new LeaderLoop(loop, store, () -> "id"), Epoch.FIRST);

  HostWatchTest() {
    var draft = new Draft(store.state());
    draft.put(StoredObjects.cluster());
    draft.put(
        StoredObjects.node("n1", NodeRole.WORKER)
            .withStatus(new NodeStatus(NodeState.READY, "", RECORDED)));
    store.write(draft.batch());
    store.lead(false);
    store.lead(true);
    world.runFor(Duration.ofMillis(100));
  }

  private FakeLink hello(String source, String own) {
    var link = new FakeLink("n1", loop, dispatcher);
    link.remoteAddress = Optional.of(source);
    var description = node().description().withLevel(Feature.LEVEL);
    link.say(new AgentMessage.Hello(description.withAddresses(List.of(own + "/24"))));
    world.runFor(Duration.ofMillis(100));
    return link;
  }

  private void beat(FakeLink link, boolean isEngineUp, int seconds) {
    for (int i = 0; i < seconds; i++) {
      link.say(new AgentMessage.Heartbeat(isEngineUp));
      world.runFor(Duration.ofSeconds(1));
    }
  }

  private Node node() {
    return store.state().node("n1").orElseThrow();
  }

  /// Checks that the peer got nothing but the refusal.
  private static HostRefused refusal(FakeLink link) {
    var received = link.received();
    assertThat(received).singleElement().isInstanceOf(HostRefused.class);
    assertThat(link.isClosed()).isTrue();
    return (HostRefused) received.getFirst();
  }

  @Test
  void a_peer_is_called_a_copy_only_after_the_node_has_been_heard_beside_it() {
    var original = hello(RECORDED, RECORDED);

    assertThat(refusal(hello(OTHER, OTHER)).isCopy()).isFalse();
    beat(original, true, 2);
    var refusal = refusal(hello(OTHER, OTHER));

    assertThat(refusal.isCopy()).isTrue();
    assertThat(refusal.reason()).contains(RECORDED, "skep swarm leave --force");
    assertThat(original.isClosed()).isFalse();
    assertThat(node().status().addr()).isEqualTo(RECORDED);
  }

  @Test
  void a_copy_is_recorded() {
    var original = hello(RECORDED, RECORDED);
    hello(OTHER, OTHER);
    beat(original, true, 2);

    assertThat(refusal(hello(OTHER, OTHER)).isCopy()).isTrue();
    assertThat(node().status().copies()).hasSize(1);
  }

  @Test
  void a_host_that_has_moved_keeps_its_containers_and_returns_once_the_node_is_down() {
    beat(hello(RECORDED, RECORDED), true, 1);

    while (node().status().state() != NodeState.DOWN) {
      assertThat(refusal(hello(OTHER, OTHER)).isCopy()).isFalse();
      world.runFor(Duration.ofMillis(500));
    }

    assertThat(hello(OTHER, OTHER).isClosed()).isFalse();
    assertThat(node().status()).isEqualTo(new NodeStatus(NodeState.READY, "", OTHER));
  }

  @Test
  void a_node_that_is_down_for_its_engine_still_has_its_host() {
    var original = hello(RECORDED, RECORDED);
    beat(original, false, 8);
    assertThat(node().status().state()).isEqualTo(NodeState.DOWN);

    refusal(hello(OTHER, OTHER));

    assertThat(original.isClosed()).isFalse();
  }

  @Test
  void a_host_whose_nat_has_another_address_returns_before_it_is_down() {
    beat(hello(RECORDED, "192.168.0.3"), true, 1);
    world.runFor(Duration.ofSeconds(2));

    assertThat(hello(OTHER, "192.168.0.3").isClosed()).isFalse();
    assertThat(node().status()).isEqualTo(new NodeStatus(NodeState.READY, "", OTHER));
  }
}
