package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import skep.cluster.session.AgentMessage.Observed;
import skep.cluster.sim.SimLoop;
import skep.cluster.sim.SimScheduler;
import skep.cluster.sim.SimulationFailure;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.model.ClusterObject.Version;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;
import skep.model.NodeDescription;
import skep.model.NodeDescriptionBuilder;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskSpec.RestartCondition;
import skep.model.TaskSpec.RestartPolicy;

class LeaderPassTest {
  private final SimScheduler world = new SimScheduler(1);
  private final SimLoop loop = world.process("m1");
  private final FakeStore store = new FakeStore(loop);
  private int idsMade;
  private final LeaderLoop leader = new LeaderLoop(loop, store, this::newId);

  /// Who asks for more ids than this in a row has a bug.
  private int idsMax = Integer.MAX_VALUE;

  private int idsInARow;

  private String newId() {
    idsMade++;
    if (++idsInARow > idsMax) {
      idsInARow = 0;
      throw new IllegalStateException("no ids are left");
    }
    return "id%04d".formatted(idsMade);
  }

  private static ControlRequest create(String name, long replicas) {
    return new ControlRequest.CreateService(StoredObjects.spec(name, replicas));
  }

  /// A swarm of one ready node, led.
  private void lead() {
    var draft = new Draft(store.state());
    draft.put(StoredObjects.cluster());
    draft.put(StoredObjects.node("n1", NodeRole.WORKER));
    store.write(draft.batch());
    store.lead(true);
    settle();
    store.proposed().clear();
  }

  private void settle() {
    world.runFor(Duration.ofMillis(200));
  }

  private static Kind refusal(CompletableFuture<String> response) {
    assertThat(response).isCompletedExceptionally();
    return ((ControlException) response.exceptionNow()).kind();
  }

  @Test
  void requests_that_wait_go_into_the_log_in_one_entry_with_what_follows_from_them() {
    lead();

    var a = leader.submit("r1", create("a", 1));
    var b = leader.submit("r2", create("b", 2));
    settle();

    assertThat(store.proposed()).hasSize(1);
    assertThat(store.proposed().getFirst().outcomes())
        .extracting(outcome -> outcome.requestId())
        .containsExactly("r1", "r2");
    assertThat(store.state().serviceIds())
        .containsEntry("a", a.join())
        .containsEntry("b", b.join());
    assertThat(store.state().tasks().values())
        .hasSize(3)
        .allSatisfy(task -> assertThat(task.nodeId()).contains("n1"));
  }

  @Test
  void nothing_is_proposed_while_nothing_happens() {
    lead();

    world.runFor(Duration.ofMinutes(10));

    assertThat(store.proposed()).isEmpty();
  }

  @Test
  void a_request_sent_again_gets_the_same_response_and_is_not_carried_out_twice() {
    lead();

    var first = leader.submit("r1", create("web", 0));
    var atOnce = leader.submit("r1", create("web", 0));
    settle();
    var later = leader.submit("r1", create("web", 0));
    settle();

    assertThat(store.state().services()).hasSize(1).containsKey(first.join());
    assertThat(atOnce).isCompletedWithValue(first.join());
    assertThat(later).isCompletedWithValue(first.join());
    assertThat(store.proposed()).hasSize(1);
  }

  @Test
  void a_refused_request_writes_nothing_and_may_be_sent_again() {
    lead();

    var refused = leader.submit("r1", new ControlRequest.Remove(Service.KIND, "web"));
    settle();
    assertThat(refusal(refused)).isEqualTo(Kind.NOT_FOUND);
    assertThat(store.proposed()).isEmpty();

    var _ = leader.submit("r2", create("web", 0));
    settle();
    var again = leader.submit("r1", new ControlRequest.Remove(Service.KIND, "web"));
    settle();
    assertThat(again).isCompleted();
    assertThat(store.state().services()).isEmpty();
  }

  @Test
  void a_refusal_does_not_hold_up_the_others() {
    lead();

    var refused = leader.submit("r1", create("no/name", 1));
    var done = leader.submit("r2", create("web", 1));
    settle();

    assertThat(refusal(refused)).isEqualTo(Kind.INVALID);
    assertThat(done).isCompleted();
  }

  @Test
  void without_leadership_a_request_is_refused_at_once() {
    var before = leader.submit("r1", create("web", 1));
    settle();
    assertThat(refusal(before)).isEqualTo(Kind.NO_LEADER);

    lead();
    store.stick();
    var _ = leader.submit("r2", create("a", 1));
    settle();
    var waiting = leader.submit("r3", create("b", 1));
    store.lead(false);
    settle();

    assertThat(refusal(waiting)).isEqualTo(Kind.NO_LEADER);
    assertThat(leader.isReady()).isFalse();
  }

  @Test
  void a_leader_answers_only_once_it_knows_everything_that_was_acknowledged() {
    var draft = new Draft(store.state());
    draft.put(StoredObjects.cluster());
    store.write(draft.batch());
    store.lead(true);
    var response = leader.submit("r1", create("web", 1));

    world.runFor(Duration.ofMillis(1));
    assertThat(leader.isReady()).isFalse();
    assertThat(store.proposed()).isEmpty();

    settle();
    assertThat(leader.isReady()).isTrue();
    assertThat(response).isCompleted();
  }

  @Test
  void a_proposal_of_unknown_fate_is_reported_as_such_and_not_repeated() {
    lead();
    store.failNext(new StoreException.OutcomeUnknown("no answer"));

    var response = leader.submit("r1", create("web", 1));
    settle();

    assertThat(refusal(response)).isEqualTo(Kind.OUTCOME_UNKNOWN);
    assertThat(store.state().services()).isEmpty();
    var again = leader.submit("r1", create("web", 1));
    settle();
    assertThat(store.state().services()).containsOnlyKeys(again.join());
  }

  @Test
  void a_proposal_that_met_another_leader_is_reported_as_no_leader() {
    lead();
    store.failNext(new StoreException.NotLeader("m2 leads"));

    var response = leader.submit("r1", create("web", 1));
    settle();

    assertThat(refusal(response)).isEqualTo(Kind.NO_LEADER);
  }

  @Test
  void a_large_plan_goes_into_the_log_in_pieces_and_is_answered_once_what_was_asked_is_there() {
    lead();
    var revisions = new ArrayList<Long>();

    var response = leader.submit("r1", create("web", 2_500));
    var _ = response.thenRun(() -> revisions.add(store.state().revision()));
    settle();

    assertThat(response).isCompleted();
    // The service and 2,000 tasks in the first pass, 500 in the second.
    assertThat(store.proposed()).hasSize(9 + 2);
    assertThat(store.proposed())
        .allSatisfy(batch -> assertThat(batch.actions()).hasSizeLessThanOrEqualTo(250));
    assertThat(store.proposed().getFirst().outcomes()).hasSize(1);
    assertThat(store.proposed().get(1).outcomes()).isEmpty();
    assertThat(revisions).containsExactly(store.proposed().getFirst().baseRevision() + 1);
    assertThat(store.state().tasksOfNode("n1")).hasSize(2_500);
  }

  @Test
  void when_a_later_piece_fails_what_was_asked_is_answered_and_the_rest_is_planned_again() {
    lead();

    var response = leader.submit("r1", create("web", 1_500));
    world.runUntil(() -> store.proposed().size() == 1, Duration.ofSeconds(1));
    store.failNext(new StoreException.NotLeader("m2 leads"));
    world.runFor(Duration.ofSeconds(1));

    assertThat(response).isCompleted();
    assertThat(store.state().serviceIds()).containsKey("web");
    assertThat(store.state().tasksOfNode("n1")).hasSize(1_500);
  }

  @Test
  void a_report_is_taken_once_it_is_in_the_log() {
    lead();
    var _ = leader.submit("r1", create("web", 1));
    settle();
    var taken = new ArrayList<TaskState>();

    var report = List.of(observed(TaskState.RUNNING));
    leader.report("n1", report, () -> taken.add(task().state()));
    assertThat(taken).isEmpty();
    settle();
    assertThat(taken).containsExactly(TaskState.RUNNING);

    store.proposed().clear();
    leader.report("n1", report, () -> taken.add(task().state()));
    settle();
    assertThat(taken).as("old news is taken too").hasSize(2);
    assertThat(store.proposed()).isEmpty();
  }

  @Test
  void what_was_observed_survives_a_proposal_that_failed_under_a_leader_that_stays() {
    lead();
    var _ = leader.submit("r1", create("web", 1));
    settle();
    store.failNext(new StoreException.NotLeader("the leadership is being handed over"));
    var taken = new ArrayList<String>();

    leader.report("n1", List.of(observed(TaskState.RUNNING)), () -> taken.add("taken"));
    leader.nodeSeen("n1", NodeState.DISCONNECTED, "the node's session broke", "");
    world.runFor(Duration.ofSeconds(1));

    assertThat(taken).containsExactly("taken");
    assertThat(task().state()).isEqualTo(TaskState.RUNNING);
    assertThat(store.state().node("n1").orElseThrow().status().state())
        .isEqualTo(NodeState.DISCONNECTED);
  }

  @Test
  void a_report_under_way_when_leadership_is_lost_is_not_taken() {
    lead();
    var _ = leader.submit("r1", create("web", 1));
    settle();
    store.failNext(new StoreException.OutcomeUnknown("no answer"));
    var taken = new ArrayList<String>();

    leader.report("n1", List.of(observed(TaskState.RUNNING)), () -> taken.add("taken"));
    world.runFor(Duration.ofMillis(1));
    store.lead(false);
    settle();

    assertThat(taken).isEmpty();
  }

  @Test
  void it_wakes_when_a_restart_delay_has_passed() {
    lead();
    var spec = StoredObjects.spec("web", 1);
    var policy =
        new RestartPolicy(
            RestartCondition.ANY, Optional.of(Duration.ofSeconds(7)), 0, Optional.empty());
    var _ =
        leader.submit(
            "r1",
            new ControlRequest.CreateService(
                spec.withTaskTemplate(spec.taskTemplate().withRestartPolicy(policy))));
    settle();
    leader.report("n1", List.of(observed(TaskState.FAILED)), () -> {});
    settle();
    assertThat(wanted(TaskState.READY)).hasSize(1);

    world.runFor(Duration.ofMillis(6_500));
    assertThat(wanted(TaskState.READY)).hasSize(1);
    world.runFor(Duration.ofSeconds(1));
    assertThat(wanted(TaskState.READY)).isEmpty();
    assertThat(wanted(TaskState.RUNNING)).hasSize(1);
  }

  @Test
  void a_clock_that_is_set_back_does_not_prolong_a_restart_delay() {
    lead();
    loop.skewWallClock(Duration.ofHours(1));
    var _ = leader.submit("r1", create("web", 1));
    settle();
    leader.report("n1", List.of(observed(TaskState.FAILED)), () -> {});
    settle();
    assertThat(wanted(TaskState.READY)).hasSize(1);

    loop.skewWallClock(Duration.ZERO);
    world.runFor(Duration.ofSeconds(16));

    assertThat(wanted(TaskState.RUNNING)).hasSize(1);
  }

  @Test
  void what_liveness_concluded_is_written_once() {
    lead();

    leader.nodeSeen("n1", NodeState.DOWN, "heartbeat failure", "");
    leader.nodeSeen("nobody", NodeState.DOWN, "heartbeat failure", "");
    settle();
    leader.nodeSeen("n1", NodeState.DOWN, "heartbeat failure", "");
    settle();

    var status = store.state().node("n1").orElseThrow().status();
    assertThat(status.state()).isEqualTo(NodeState.DOWN);
    assertThat(status.addr()).as("kept").isEqualTo("10.0.0.1");
    assertThat(store.proposed()).hasSize(1);
  }

  @Test
  void a_request_that_the_log_cannot_hold_is_refused_and_costs_nobody_else() {
    lead();
    var bugs = loop.expectBugs();
    store.poison = "bad";

    var others = new ArrayList<CompletableFuture<String>>();
    for (int i = 0; i < 20; i++) {
      others.add(leader.submit("before" + i, create("a" + i, 1)));
    }
    var poisoned = leader.submit("r1", create("bad", 1));
    for (int i = 0; i < 20; i++) {
      others.add(leader.submit("after" + i, create("b" + i, 1)));
    }
    world.runFor(Duration.ofSeconds(1));

    assertThat(refusal(poisoned)).isEqualTo(Kind.INVALID);
    assertThat(poisoned.exceptionNow())
        .hasMessageContaining("nothing was changed")
        .hasMessageContaining("the log has no form for bad");
    assertThat(others)
        .allMatch(response -> !response.isCompletedExceptionally() && response.isDone());
    assertThat(store.state().services()).hasSize(40);
    assertThat(store.state().tasks()).hasSize(40);
    assertThat(bugs).isNotEmpty();
  }

  @Test
  void a_request_that_a_reconciler_fails_on_is_refused_and_the_next_is_taken() {
    lead();
    loop.expectBugs();
    idsMax = 10;
    idsInARow = 0;

    var poisoned = leader.submit("r1", create("large", 100));
    settle();
    idsMax = Integer.MAX_VALUE;
    var next = leader.submit("r2", create("small", 1));
    settle();

    assertThat(refusal(poisoned)).isEqualTo(Kind.INVALID);
    assertThat(next).isCompleted();
    assertThat(store.state().serviceIds()).containsOnlyKeys("small");
    assertThat(store.state().tasks()).hasSize(1);
  }

  @Test
  void what_a_node_says_and_the_log_cannot_hold_is_dropped_and_the_rest_is_taken() {
    lead();
    loop.expectBugs();
    store.poison = "bad";
    var unknown = NodeDescription.UNKNOWN;

    leader.nodeDescribed(
        "n1",
        NodeDescriptionBuilder.builder()
            .hostname("bad")
            .platform(unknown.platform())
            .resources(unknown.resources())
            .engine(unknown.engine())
            .build());
    leader.nodeSeen("n1", NodeState.DOWN, "heartbeat failure", "");
    var request = leader.submit("r1", create("web", 1));
    settle();

    assertThat(request).isCompleted();
    var node = store.state().node("n1").orElseThrow();
    assertThat(node.hostname()).isEqualTo("host-n1");
    assertThat(node.status().state()).isEqualTo(NodeState.DOWN);
  }

  @Test
  void a_stored_service_that_a_reconciler_fails_on_does_not_stop_the_others() {
    lead();
    var bugs = loop.expectBugs();
    idsMax = 10;
    idsInARow = 0;
    var draft = new Draft(store.state());
    draft.put(Service.created("s1", loop.now(), StoredObjects.spec("large", 100), Version.NONE));
    store.write(draft.batch());
    settle();

    var request = leader.submit("r1", create("small", 1));
    settle();
    assertThat(request).isCompleted();
    assertThat(store.state().tasksOfService("s1")).isEmpty();
    assertThat(bugs).isNotEmpty();

    idsMax = Integer.MAX_VALUE;
    world.runFor(Duration.ofSeconds(70));
    assertThat(store.state().tasksOfService("s1")).hasSize(100);
  }

  @Test
  void a_service_that_a_reconciler_fails_on_does_not_keep_the_others_on_a_dead_node() {
    lead();
    var large = leader.submit("r1", create("large", 100));
    var small = leader.submit("r2", create("small", 1));
    settle();
    var draft = new Draft(store.state());
    draft.put(StoredObjects.node("n2", NodeRole.WORKER));
    store.write(draft.batch());
    settle();
    var bugs = loop.expectBugs();
    idsMax = 10;
    idsInARow = 0;

    leader.nodeSeen("n1", NodeState.DOWN, "heartbeat failure", "");
    settle();
    assertThat(store.state().node("n1").orElseThrow().status().state()).isEqualTo(NodeState.DOWN);
    assertThat(store.state().tasksOfNode("n2").values())
        .extracting(Task::serviceId)
        .containsExactly(small.join());
    assertThat(bugs).hasSize(1);

    idsMax = Integer.MAX_VALUE;
    world.runFor(Duration.ofSeconds(70));
    assertThat(store.state().tasksOfNode("n2").values())
        .filteredOn(task -> task.serviceId().equals(large.join()))
        .hasSize(100);
  }

  @Test
  void a_service_that_a_reconciler_has_failed_on_is_checked_at_once_when_it_is_changed() {
    lead();
    loop.expectBugs();
    idsMax = 10;
    idsInARow = 0;
    for (int replicas : List.of(100, 2)) {
      var draft = new Draft(store.state());
      var spec = StoredObjects.spec("web", replicas);
      draft.put(Service.created("s1", loop.now(), spec, Version.NONE));
      store.write(draft.batch());
      settle();
    }

    assertThat(store.state().tasksOfService("s1")).hasSize(2);
  }

  @Test
  void when_nothing_can_be_decided_the_loop_ends_and_the_manager_restarts() {
    lead();
    loop.expectBugs();
    store.poison = "Put";
    var draft = new Draft(store.state());
    draft.put(StoredObjects.service("s1", "web"));
    store.write(draft.batch());

    assertThatThrownBy(() -> world.runFor(Duration.ofMinutes(1)))
        .isInstanceOf(SimulationFailure.class)
        .hasMessageContaining("the log has no form for Put");
  }

  @Test
  void an_idle_leader_proves_every_5_s_that_writes_work() {
    lead();

    world.runFor(Duration.ofSeconds(60));
    assertThat(store.probes).isBetween(9, 12);
    assertThat(leader.sinceWrite().orElseThrow()).isLessThan(Duration.ofSeconds(7));

    store.probes = 0;
    for (int i = 0; i < 20; i++) {
      var _ = leader.submit("r" + i, create("s" + i, 0));
      world.runFor(Duration.ofSeconds(3));
    }
    assertThat(store.probes).as("while something is written").isZero();

    store.lead(false);
    world.runFor(Duration.ofSeconds(60));
    assertThat(store.probes).as("while another leads").isZero();
    assertThat(leader.sinceWrite()).isEmpty();
  }

  @Test
  void a_leader_that_only_looks_alive_gives_up() {
    lead();
    store.stick();
    var _ = leader.submit("r1", create("web", 1));
    world.runFor(Duration.ofSeconds(15));
    assertThat(leader.sinceWrite().orElseThrow()).isGreaterThan(Duration.ofSeconds(14));

    assertThatThrownBy(() -> world.runFor(Duration.ofSeconds(10)))
        .hasMessageContaining("none of its writes was acknowledged for 20 s");
  }

  private Task task() {
    return store.state().tasks().firstEntry().getValue();
  }

  private Observed observed(TaskState state) {
    return new Observed(task().id(), TaskStatus.of(loop.now(), state, ""));
  }

  private List<Task> wanted(TaskState desired) {
    return store.state().tasks().values().stream()
        .filter(task -> task.desiredState() == desired && !task.state().isTerminal())
        .toList();
  }
}
