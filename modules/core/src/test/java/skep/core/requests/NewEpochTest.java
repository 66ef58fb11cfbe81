package skep.core.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.core.SampleGroup;
import skep.core.history.Timeline;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreFsm;
import skep.core.store.StoredObjects;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;

class NewEpochTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final Instant EARLIER = NOW.minusSeconds(600);

  private static List<String> history(ClusterState state) {
    return new Timeline(state).entries().stream().map(it -> it.time() + " " + it.action()).toList();
  }

  private static Node manager(String id) {
    var node = StoredObjects.node(id, NodeRole.MANAGER);
    return node.withDescription(node.description().withLevel(Feature.LEVEL))
        .withStatus(new NodeStatus(NodeState.READY, "", "10.0.0.1"))
        .withManagerStatus(Optional.of(ManagerStatus.of(id + ":2377", id, id + ":7800")));
  }

  private static ClusterState swarm() {
    var draft = new Draft(ClusterState.EMPTY);
    draft.put(StoredObjects.cluster());
    draft.put(manager("m1"));
    draft.put(manager("m2"));
    draft.put(
        StoredObjects.node("w1", NodeRole.WORKER)
            .withStatus(new NodeStatus(NodeState.READY, "", "10.0.0.2")));
    draft.put(
        StoredObjects.node("w2", NodeRole.WORKER)
            .withStatus(new NodeStatus(NodeState.DOWN, "heartbeat failure", "10.0.0.3")));
    return applied(ClusterState.EMPTY, draft.batch());
  }

  private static ClusterState applied(ClusterState before, Batch batch) {
    return switch (StoreFsm.apply(before, batch)) {
      case StoreFsm.Outcome.Applied(var after) -> after;
      case StoreFsm.Outcome.Conflict conflict -> throw new AssertionError(conflict);
    };
  }

  /// A row in a line.
  private static String shown(ClusterState state, String id) {
    var node = state.node(id).orElseThrow();
    return "%s %s%s"
        .formatted(
            node.spec().role().wire(),
            node.status().state().wire(),
            node.managerStatus().map(status -> " " + status.addr()).orElse(""));
  }

  @Test
  void after_a_lost_quorum_the_other_managers_are_workers_that_were_not_seen_yet() {
    var before = swarm();

    var after =
        applied(
            before,
            NewEpoch.afterLostQuorum(before, NewEpoch.remaining(before, "m1"), EARLIER, NOW));

    assertThat(history(after)).containsExactly(EARLIER + " quorum lost", NOW + " recovered");

    assertThat(shown(after, "m1")).isEqualTo("manager ready m1:2377");
    assertThat(shown(after, "m2")).isEqualTo("worker unknown");
    assertThat(shown(after, "w1")).isEqualTo("worker unknown");
    assertThat(shown(after, "w2")).isEqualTo("worker down");
    assertThat(after.node("m2").orElseThrow().status().addr()).isEqualTo("10.0.0.1");
    assertThat(after.node("w2").orElseThrow().status().message()).isEqualTo("heartbeat failure");
    assertThat(after.cluster().flatMap(cluster -> cluster.joinTokens()))
        .isEqualTo(before.cluster().flatMap(cluster -> cluster.joinTokens()));
  }

  @Test
  void from_a_backup_all_nodes_but_the_new_one_are_down() {
    var before = swarm();

    var after = applied(before, NewEpoch.fromBackup(before, manager("n9"), EARLIER, NOW));

    assertThat(history(after)).containsExactly(NOW + " restored");

    assertThat(shown(after, "n9")).isEqualTo("manager ready n9:2377");
    assertThat(shown(after, "m1")).isEqualTo("worker down");
    assertThat(shown(after, "w1")).isEqualTo("worker down");
  }

  @Test
  void a_quorum_that_returns_needs_no_epoch_but_is_in_the_history() {
    var draft = new Draft(swarm());

    new ControlHandler(draft, NOW, () -> "id", SampleGroup.alone())
        .handle(new ControlRequest.RecordQuorumLoss(EARLIER));

    assertThat(history(draft.state()))
        .containsExactly(EARLIER + " quorum lost", NOW + " quorum back");
  }

  @Test
  void a_manager_that_never_learnt_of_itself_cannot_continue_alone() {
    assertThatThrownBy(() -> NewEpoch.remaining(swarm(), "m7"))
        .hasMessageContaining("never caught up");
  }
}
