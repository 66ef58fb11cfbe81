package skep.cluster.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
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
import skep.model.SkepVersion;
import skep.protocol.model.Epoch;

/// The agent of a worker that is too old asks a dispatcher for a session.
class OldWorkerTest {
  private static final String ADDRESS = "10.0.0.3";
  private static final int OLD_LEVEL = 48;
  private static final String REASON =
      "refused because it runs skep 0.9.0, and the leader's skep %s needs %s or later; `skep bootstrap apply` upgrades it"
          .formatted(SkepVersion.CURRENT, SkepVersion.OLDEST);

  private final SimScheduler world = new SimScheduler(1);
  private final SimLoop loop = world.process("m1");
  private final FakeStore store = new FakeStore(loop);

  private Dispatcher lead(Epoch epoch, NodeState stored) {
    var dispatcher = new Dispatcher(loop, store, new LeaderLoop(loop, store, () -> "id"), epoch);
    var draft = new Draft(store.state());
    draft.put(StoredObjects.cluster());
    draft.put(
        StoredObjects.node("n1", NodeRole.WORKER).withStatus(new NodeStatus(stored, "", ADDRESS)));
    store.write(draft.batch());
    store.lead(false);
    store.lead(true);
    world.runFor(Duration.ofMillis(100));
    return dispatcher;
  }

  private FakeLink hello(Dispatcher dispatcher, int level, String address) {
    var link = new FakeLink("n1", loop, dispatcher);
    link.remoteAddress = Optional.of(address);
    link.say(new AgentMessage.Hello(node().description().withLevel(level)));
    world.runFor(Duration.ofSeconds(1));
    return link;
  }

  /// The agent retries each second, and gets nothing but the refusal.
  private void retry(Dispatcher dispatcher, int seconds) {
    for (int i = 0; i < seconds; i++) {
      var link = hello(dispatcher, OLD_LEVEL, ADDRESS);
      assertThat(link.received())
          .filteredOn(message -> !(message instanceof AgentMessage.ManagerEpoch))
          .containsExactly(new HostRefused(REASON, /* isCopy= */ false));
      assertThat(link.isClosed()).isTrue();
    }
  }

  private Node node() {
    return store.state().node("n1").orElseThrow();
  }

  @ParameterizedTest
  @EnumSource(NodeState.class)
  void it_is_down_with_the_reason_writes_no_more_and_is_ready_once_upgraded(NodeState stored) {
    var dispatcher = lead(Epoch.FIRST, stored);

    retry(dispatcher, 100);
    long revision = store.state().revision();
    retry(dispatcher, 100);

    assertThat(store.state().revision()).isEqualTo(revision);
    assertThat(node().status()).isEqualTo(new NodeStatus(NodeState.DOWN, REASON, ADDRESS));
    assertThat(node().description().level()).isEqualTo(OLD_LEVEL);

    assertThat(hello(dispatcher, Feature.OLDEST_LEVEL, ADDRESS).isClosed()).isFalse();
    assertThat(node().status()).isEqualTo(new NodeStatus(NodeState.READY, "", ADDRESS));
  }

  @Test
  void it_is_refused_after_a_recovery_although_it_confirms_no_epoch() {
    retry(lead(Epoch.FIRST.next("second"), NodeState.DOWN), 1);

    assertThat(node().status().message()).isEqualTo(REASON);
  }

  @Test
  void a_downgrade_ends_the_session_and_has_the_usual_timeout() {
    var dispatcher = lead(Epoch.FIRST, NodeState.READY);
    var session = hello(dispatcher, Feature.LEVEL, ADDRESS);

    retry(dispatcher, 5);
    assertThat(session.isClosed()).isTrue();
    assertThat(node().status()).isEqualTo(new NodeStatus(NodeState.DISCONNECTED, REASON, ADDRESS));

    retry(dispatcher, 15);
    assertThat(node().status()).isEqualTo(new NodeStatus(NodeState.DOWN, REASON, ADDRESS));
  }

  @Test
  void an_old_copy_of_a_host_does_not_disturb_its_node() {
    var dispatcher = lead(Epoch.FIRST, NodeState.READY);
    var session = hello(dispatcher, Feature.LEVEL, ADDRESS);

    assertThat(hello(dispatcher, OLD_LEVEL, "10.0.0.4").isClosed()).isTrue();

    assertThat(session.isClosed()).isFalse();
    assertThat(node().status().state()).isEqualTo(NodeState.READY);
  }

  @Test
  void a_refused_host_that_falls_silent_counts_as_dead() {
    retry(lead(Epoch.FIRST, NodeState.DOWN), 1);

    world.runFor(Duration.ofSeconds(35));

    assertThat(node().status().message()).isEqualTo("heartbeat failure");
  }
}
