package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import skep.cluster.session.AgentMessage.Observed;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.model.Feature;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.NodeDescription;
import skep.model.ResourceUse.ResourceKind;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;

class ObservationsTest {
  private static final Instant NOW = StoredObjects.T.plusSeconds(60);

  private final Draft draft = new Draft(ClusterState.EMPTY);
  private final Observations observations = new Observations(draft, NOW);

  private void given(TaskState state) {
    draft.put(
        StoredObjects.task(
            "t1", "s1", Optional.of("n1"), state, TaskState.RUNNING, EndpointSpec.NONE));
  }

  private TaskState state() {
    return draft.state().task("t1").orElseThrow().state();
  }

  private static Observed observed(TaskState state, String message) {
    return new Observed("t1", TaskStatus.of(NOW, state, message));
  }

  @ParameterizedTest
  @EnumSource(TaskState.class)
  void a_task_moves_only_forward_and_only_once_it_is_assigned(TaskState before) {
    for (var after : TaskState.values()) {
      given(before);

      observations.task("n1", observed(after, ""));

      boolean isTheirs = before.compareTo(TaskState.ASSIGNED) >= 0 && !before.isTerminal();
      boolean moves = isTheirs && after.compareTo(before) > 0;
      assertThat(state()).as(before + " to " + after).isEqualTo(moves ? after : before);
    }
  }

  /// Nobody can reckon with the end of all times, and everybody has to keep the text.
  @Test
  void what_a_node_says_is_cut_to_what_can_be_kept() {
    given(TaskState.ASSIGNED);
    var odd = TaskStatus.of(Instant.MAX, TaskState.FAILED, "m").withErr("e".repeat(1 << 20));

    observations.task("n1", new Observed("t1", odd));

    var status = draft.state().task("t1").orElseThrow().status();
    assertThat(status.timestamp()).isEqualTo(NOW);
    assertThat(status.err()).startsWith("eee").hasSizeLessThan(5_000);
  }

  @Test
  void a_description_is_stored_whole_whatever_level_is_stored_for_a_manager() {
    var reported =
        NodeDescription.ofLevel(Feature.LEVEL)
            .withSkepVersion(Optional.of("0.11.0"))
            .withBootId(Optional.of("b"))
            .withHealthCheckSeconds(Optional.of(15))
            .withFullDisk(Optional.of("/data"))
            .withShortages(List.of(ResourceKind.INODES.use("/data", 9, 9)));
    draft.put(StoredObjects.node("n1", NodeRole.WORKER));
    draft.put(
        StoredObjects.node("m1", NodeRole.MANAGER).withDescription(NodeDescription.ofLevel(0)));

    observations.description("n1", reported);
    assertThat(draft.state().node("n1").orElseThrow().description()).isEqualTo(reported);
  }

  @Test
  void only_the_node_a_task_is_bound_to_is_believed() {
    given(TaskState.ASSIGNED);

    observations.task("n2", observed(TaskState.RUNNING, ""));

    assertThat(state()).isEqualTo(TaskState.ASSIGNED);
  }

  @Test
  void more_about_the_same_state_is_news_and_the_same_again_is_not() {
    given(TaskState.PREPARING);

    observations.task("n1", observed(TaskState.PREPARING, "pulling"));
    var stored = draft.state().task("t1").orElseThrow();
    assertThat(stored.status().message()).isEqualTo("pulling");
    assertThat(stored.updatedAt()).isEqualTo(NOW);

    var before = draft.state();
    observations.task("n1", observed(TaskState.PREPARING, "pulling"));
    assertThat(draft.state()).isSameAs(before);
  }

  @Test
  void what_is_not_there_is_not_made() {
    observations.task("n1", observed(TaskState.RUNNING, ""));
    observations.node("n1", NodeState.READY, "", "");

    assertThat(draft.batch().isEmpty()).isTrue();
  }

  @Test
  void a_node_keeps_its_address_when_none_is_seen() {
    draft.put(StoredObjects.node("n1", NodeRole.WORKER));

    observations.node("n1", NodeState.DISCONNECTED, "broke", "");
    assertThat(draft.state().node("n1").orElseThrow().status().addr()).isEqualTo("10.0.0.1");

    observations.node("n1", NodeState.READY, "", "10.0.0.2");
    var status = draft.state().node("n1").orElseThrow().status();
    assertThat(status.addr()).isEqualTo("10.0.0.2");
    assertThat(status.state()).isEqualTo(NodeState.READY);
  }

  @Test
  void a_description_is_written_when_it_differs() {
    var node = StoredObjects.node("n1", NodeRole.WORKER);
    draft.put(node);
    var before = draft.state();

    observations.description("n1", node.description());
    assertThat(draft.state()).isSameAs(before);

    observations.description("n1", StoredObjects.node("n2", NodeRole.WORKER).description());
    assertThat(draft.state().node("n1").orElseThrow().hostname()).isEqualTo("host-n2");
  }
}
