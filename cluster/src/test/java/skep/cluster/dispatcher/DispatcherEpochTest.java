package skep.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import skep.cluster.manager.FakeStore;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.AgentMessage.AgentEpoch;
import skep.cluster.session.AgentMessage.Hello;
import skep.cluster.session.AgentMessage.ManagerEpoch;
import skep.cluster.session.AgentMessage.Welcome;
import skep.cluster.sim.SimLoop;
import skep.cluster.sim.SimScheduler;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.model.Feature;
import skep.model.Node.NodeRole;
import skep.protocol.model.Epoch;

/// A dispatcher of the swarm's second epoch.
class DispatcherEpochTest {
  private static final Epoch SECOND = new Epoch(2, "x");

  private final SimScheduler world = new SimScheduler(1);
  private final SimLoop loop = world.process("m1");
  private final FakeStore store = new FakeStore(loop);
  private final LeaderLoop leader = new LeaderLoop(loop, store, () -> "id");
  private final Dispatcher dispatcher = new Dispatcher(loop, store, leader, SECOND);

  DispatcherEpochTest() {
    var draft = new Draft(store.state());
    draft.put(StoredObjects.cluster());
    draft.put(StoredObjects.node("n1", NodeRole.WORKER));
    store.write(draft.batch());
    store.lead(true);
    world.runFor(Duration.ofMillis(100));
  }

  private List<AgentMessage> receivedAfter(AgentMessage... messages) {
    var link = new FakeLink("n1", loop, dispatcher);
    for (var message : messages) {
      link.say(message);
    }
    world.runFor(Duration.ofMillis(100));
    var received = link.received();
    return link.isClosed() ? List.of() : received;
  }

  private static Hello hello() {
    return new Hello(
        StoredObjects.node("n1", NodeRole.WORKER).description().withLevel(Feature.LEVEL));
  }

  @Test
  void its_first_message_is_its_epoch() {
    assertThat(receivedAfter(new AgentEpoch(SECOND), hello()))
        .startsWith(new ManagerEpoch(SECOND))
        .anyMatch(Welcome.class::isInstance);
  }

  @Test
  void an_agent_that_may_stay_with_its_side_is_welcome_once_it_names_this_epoch() {
    assertThat(receivedAfter(hello())).isEmpty();
    assertThat(receivedAfter(new AgentEpoch(new Epoch(1, "")), hello())).isEmpty();
    assertThat(receivedAfter(new AgentEpoch(SECOND), hello())).anyMatch(Welcome.class::isInstance);
  }

  @Test
  void an_agent_that_has_seen_a_newer_or_another_epoch_is_let_go() {
    assertThat(receivedAfter(new AgentEpoch(new Epoch(3, "y")), hello())).isEmpty();
    assertThat(receivedAfter(new AgentEpoch(new Epoch(2, "y")), hello())).isEmpty();
  }
}
