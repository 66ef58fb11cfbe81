package skep.cluster.agent;

import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.io.EOFException;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.agent.AgentSession.SessionState;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.Gate;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.session.AgentMessage;
import skep.core.reconcile.CauseChecks;
import skep.core.store.StoredObjects;
import skep.model.ClusterObject;
import skep.model.ComposeLabels;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.NodeDescription.EngineDescription;
import skep.model.OomKills;
import skep.model.StoredFile.FileTarget;
import skep.model.StoredFile.SecretReference;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskSpec;
import skep.protocol.model.Epoch;

/// An agent's sessions, tasks and container names.
class AgentTest extends AgentFixture {
  private static final Duration SOON = Duration.ofSeconds(5);
  private static final Duration LONG = Duration.ofMinutes(2);

  private final List<SessionState> sessions = new ArrayList<>();
  private final List<Epoch> epochs = new ArrayList<>();
  private boolean isRemoved;
  private Agent agent = newAgent(Epoch.FIRST);

  @BeforeEach
  void start() {
    agent.start();
  }

  @Override
  public void session(SessionState state) {
    sessions.add(state);
  }

  @Override
  public void epochSeen(Epoch epoch) {
    epochs.add(epoch);
  }

  @Override
  public void removedFromSwarm() {
    isRemoved = true;
  }

  private void await(BooleanSupplier condition) {
    assertThat(world.runUntil(condition, LONG)).isTrue();
  }

  private boolean isAt(String taskId, TaskState state) {
    return Optional.ofNullable(managers.statuses.get(taskId))
        .filter(status -> status.state() == state)
        .isPresent();
  }

  private TaskStatus status(String taskId) {
    return Optional.ofNullable(managers.statuses.get(taskId)).orElseThrow();
  }

  private void restart() {
    killAgent();
    agent = newAgent(Epoch.FIRST);
    agent.start();
  }

  private void runTask(String id) {
    await(() -> managers.session.isPresent());
    managers.assign(Tasks.assigned(id, "nginx:1"));
    await(() -> isAt(id, TaskState.RUNNING));
  }

  @Test
  void a_leader_that_is_too_old_is_not_obeyed_and_is_seldom_asked_again() {
    runTask("t1");
    managers.level = 48;
    managers.tasks.clear();
    managers.tasks.put("t2", Tasks.assigned("t2", "nginx:1"));
    managers.received.clear();

    restart();
    world.runFor(Duration.ofSeconds(150));

    assertThat(phase("t1")).contains(Phase.RUNNING);
    assertThat(phase("t2")).isEmpty();
    assertThat(agent.refusal().orElseThrow().reason()).contains("m1:1 runs skep 0.9.0");
    assertThat(managers.received)
        .hasOnlyElementsOfType(AgentMessage.Hello.class)
        .hasSizeLessThan(6);

    managers.level = Feature.OLDEST_LEVEL;
    await(() -> isAt("t2", TaskState.RUNNING));
    assertThat(agent.refusal()).isEmpty();
  }

  @Test
  void tasks_that_start_together_share_reports_and_the_last_is_reported_at_once() {
    await(() -> managers.session.isPresent());
    for (int i = 1; i <= 4; i++) {
      startTimes.add(Duration.ofMillis(2000 + 110 * i));
      managers.assign(Tasks.assigned("t" + i, "nginx:1"));
    }
    world.runFor(Duration.ofSeconds(2));
    managers.received.clear();

    world.runFor(Duration.ofMillis(600));

    assertThat(List.of("t1", "t2", "t3", "t4")).allMatch(id -> isAt(id, TaskState.RUNNING));
    assertThat(managers.received).filteredOn(AgentMessage.Report.class::isInstance).hasSize(2);
  }

  @Test
  void a_task_whose_network_cannot_be_had_is_rejected_with_the_reason() {
    await(() -> managers.session.isPresent());
    var place = Task.NetworkAttachment.of("net1", List.of("10.0.1.18/24"));

    managers.assign(Tasks.assigned("t1", "nginx:1").withNetworks(List.of(place)));

    await(() -> isAt("t1", TaskState.REJECTED));
    assertThat(status("t1").err()).isEqualTo("this node has no overlay networks");
  }

  @Test
  void managers_of_an_earlier_epoch_of_the_swarm_are_not_heeded() {
    world.runFor(SOON);
    managers.epoch = new Epoch(2, "x");
    managers.cut();
    await(() -> !epochs.isEmpty());
    assertThat(epochs).containsExactly(new Epoch(2, "x"));
    assertThat(managers.received).noneMatch(AgentMessage.AgentEpoch.class::isInstance);

    managers.epoch = Epoch.FIRST;
    managers.session = Optional.empty();
    managers.received.clear();
    managers.cut();
    managers.dialled.clear();
    agent.stop();
    loop = world.process("n1");
    agent = newAgent(epochs.getLast());
    agent.start();
    world.runFor(SOON);
    assertThat(managers.received).contains(new AgentMessage.AgentEpoch(new Epoch(2, "x")));
    managers.tell(new AgentMessage.NodeRemoved());
    world.runFor(LONG);

    assertThat(isRemoved).isFalse();
    assertThat(sessions.getLast()).isInstanceOf(SessionState.Searching.class);
    managers.epoch = new Epoch(3, "y");
    world.runFor(SOON);
    assertThat(sessions.getLast()).isInstanceOf(SessionState.Connected.class);
    assertThat(epochs).endsWith(new Epoch(3, "y"));
  }

  @Test
  void a_drill_at_a_managers_address_takes_no_node_while_a_leader_is_known() {
    runTask("t1");
    var drill = new Epoch(2, "x");
    managers.strangers.put("m3:1", drill);
    managers.down.add("m1:1");
    managers.cut();
    world.runFor(LONG);
    agent.removedIn(drill, this::removedFromSwarm);
    world.runFor(SOON);

    assertThat(managers.dialled).contains("m3:1");
    assertThat(epochs).isEmpty();
    assertThat(isRemoved).isFalse();

    managers.listedWithoutLeader = Optional.of(FakeManagers.ADDRESSES);
    await(() -> epochs.contains(drill));
  }

  @Test
  void containers_stop_when_the_leader_yields_and_no_new_one_is_reached() {
    runTask("t1");
    managers.tell(new AgentMessage.ManagerEpoch(new Epoch(2, "x")));
    managers.tell(new AgentMessage.NotLeader(Optional.empty(), List.of()));
    world.runFor(LONG);
    assertThat(phase("t1")).contains(Phase.EXITED);

    killAgent();
    newAgent(epochs.getLast()).start();
    world.runFor(LONG);
    assertThat(phase("t1")).contains(Phase.EXITED);
  }

  @Test
  void containers_that_the_new_leader_wants_run_on_when_the_old_one_yields() {
    runTask("t1");
    managers.epoch = new Epoch(2, "x");
    managers.tell(new AgentMessage.ManagerEpoch(managers.epoch));
    managers.tell(new AgentMessage.NotLeader(Optional.of("m1:1"), List.of()));
    world.runFor(LONG);

    assertThat(phase("t1")).contains(Phase.RUNNING);
  }

  static List<Arguments> connectFailures() {
    return List.of(
        arguments(new IOException("connection refused"), "connection refused"),
        arguments(new TimeoutException(), "timed out"),
        arguments(new EOFException("HttpConnectionOverHTTP@51e3fa75"), "the connection was closed"),
        arguments(new ClosedChannelException(), "the connection was closed"),
        arguments(new IOException(), "I/O error"));
  }

  @ParameterizedTest
  @MethodSource("connectFailures")
  void a_failed_connection_has_a_readable_reason(Exception failure, String reason) {
    managers.down.addAll(FakeManagers.ADDRESSES);
    managers.connectFailure = failure;

    await(() -> !sessions.isEmpty());

    assertThat(((SessionState.Searching) sessions.getFirst()).reason())
        .isEqualTo("cannot reach %s: %s", managers.dialled.getFirst(), reason);
  }

  @Test
  void of_two_epochs_begun_at_once_the_first_seen_counts() {
    managers.epoch = new Epoch(2, "x");
    await(() -> !epochs.isEmpty());
    managers.epoch = new Epoch(2, "y");
    managers.cut();
    world.runFor(LONG);

    assertThat(sessions.getLast()).isInstanceOf(SessionState.Searching.class);
    assertThat(epochs).containsExactly(new Epoch(2, "x"));
  }

  @Test
  void a_task_is_run_and_every_state_is_reported_in_order() {
    await(() -> managers.session.isPresent());
    managers.assign(Tasks.assigned("t1", "nginx:1"));
    await(() -> isAt("t1", TaskState.RUNNING));
    exit("t1", 3);
    await(() -> isAt("t1", TaskState.FAILED));

    var states =
        managers.received.stream()
            .filter(AgentMessage.Report.class::isInstance)
            .flatMap(report -> ((AgentMessage.Report) report).statuses().stream())
            .map(observed -> observed.status().state())
            .toList();
    assertThat(states).isSorted().startsWith(TaskState.PREPARING).doesNotHaveDuplicates();
    assertThat(status("t1").err()).isEqualTo("task: non-zero exit (3)");
    assertThat(status("t1").containerStatus().orElseThrow().exitCode()).isEqualTo(3);
  }

  @Test
  void a_task_whose_image_does_not_exist_is_rejected_in_the_registrys_words() {
    await(() -> managers.session.isPresent());
    managers.assign(Tasks.assigned("t1", "nosuch"));
    await(() -> isAt("t1", TaskState.REJECTED));

    assertThat(status("t1").err())
        .isEqualTo("manifest for nosuch not found: manifest unknown: manifest unknown");
  }

  @SuppressWarnings("unchecked") // the second parameter of Engine.pull
  private CompletableFuture<Void> pullForAMinute(Gate.Call pull) {
    var progress = (Consumer<String>) pull.arguments().get(1);
    for (int second = 1; second < 60; second++) {
      var text = second + " of 60 MB";
      world.schedule(Duration.ofSeconds(second), () -> progress.accept(text));
    }
    return after(Duration.ofMinutes(1));
  }

  @Test
  void slow_pulls_show_progress_and_do_not_hold_up_other_tasks() {
    rules.put(
        "pull",
        call ->
            call.argument(0, Task.class).id().equals("t1") ? call.pass() : pullForAMinute(call));
    await(() -> managers.session.isPresent());
    for (int number = 0; number < 20; number++) {
      managers.assign(Tasks.assigned("slow" + number, "slow"));
    }
    managers.assign(Tasks.assigned("t1", "nginx:1"));
    assertThat(world.runUntil(() -> isAt("t1", TaskState.RUNNING), Duration.ofSeconds(1))).isTrue();
    world.runFor(SOON);

    assertThat(status("slow7").message()).isEqualTo("preparing: 4 of 60 MB");
  }

  @Test
  void engine_calls_at_once_are_bounded() {
    await(() -> managers.session.isPresent());
    for (int number = 0; number < 300; number++) {
      managers.assign(Tasks.assigned("t" + number, "nginx:1"));
    }
    await(() -> isAt("t299", TaskState.RUNNING) && isAt("t0", TaskState.RUNNING));
    world.runFor(SOON);

    assertThat(managers.statuses.values().stream().map(TaskStatus::state))
        .hasSize(300)
        .containsOnly(TaskState.RUNNING);
    assertThat(maxOpenCalls)
        .isLessThan(CallLimit.MAX_PULLS + CallLimit.MAX_STOPS + CallLimit.MAX_OTHERS);
  }

  @Test
  void a_task_desired_shutdown_is_stopped_and_kept_and_one_unassigned_is_removed() {
    runTask("t1");
    managers.assign(Tasks.assigned("t1", "nginx:1").withDesiredState(TaskState.SHUTDOWN));
    await(() -> isAt("t1", TaskState.SHUTDOWN));
    assertThat(phase("t1")).contains(Phase.EXITED);

    managers.unassign("t1");
    await(() -> phase("t1").isEmpty());
  }

  @Test
  void a_restarted_agent_adopts_its_containers_and_removes_those_without_a_task() {
    runTask("t1");
    engine
        .start(
            engine
                .create(Tasks.assigned("stray", "nginx:1"), TaskNetworks.NONE)
                .join()
                .containerId())
        .join();
    managers.down.addAll(FakeManagers.ADDRESSES);
    restart();
    world.runFor(LONG);
    assertThat(phase("stray")).contains(Phase.RUNNING);

    managers.down.clear();
    await(() -> phase("stray").isEmpty());
    assertThat(phase("t1")).contains(Phase.RUNNING);
    exit("t1", 0);
    await(() -> isAt("t1", TaskState.COMPLETE));
  }

  @Test
  void tasks_keep_running_without_a_manager_and_their_end_is_reported_to_the_next() {
    runTask("t1");
    runTask("t2");
    managers.down.addAll(FakeManagers.ADDRESSES);
    managers.cut();
    world.runFor(LONG);
    exit("t2", 1);
    world.runFor(LONG);
    assertThat(phase("t1")).contains(Phase.RUNNING);

    managers.down.remove("m2:1");
    managers.leader = "m2:1";
    await(() -> isAt("t2", TaskState.FAILED));
    assertThat(sessions.getLast())
        .isInstanceOfSatisfying(
            SessionState.Connected.class, to -> assertThat(to.managerId()).isEqualTo("id-m2:1"));
  }

  @Test
  void a_report_is_repeated_until_it_is_taken() {
    runTask("t1");
    managers.takesReports = false;
    exit("t1", 0);
    world.runFor(LONG);
    assertThat(isAt("t1", TaskState.COMPLETE)).isFalse();

    managers.takesReports = true;
    await(() -> isAt("t1", TaskState.COMPLETE));
  }

  @Test
  void a_follower_s_hint_is_followed_at_once() {
    managers.leader = "m3:1";
    await(() -> managers.session.isPresent());

    assertThat(managers.dialled).hasSizeLessThanOrEqualTo(2).endsWith("m3:1");
  }

  /// After `swarm recover`, the only manager replays a log whose earlier managers are all dead.
  @Test
  void a_manager_that_is_behind_does_not_make_the_agent_forget_the_others() {
    var dead = List.of("old1:1", "old2:1", "old3:1");
    managers.down.addAll(dead);
    managers.leader = "";
    managers.listedWithoutLeader = Optional.of(dead);
    world.runFor(LONG);

    managers.leader = "m1:1";

    await(() -> managers.session.isPresent());
  }

  @Test
  void managers_that_only_a_follower_has_listed_are_tried_also_after_its_death() {
    managers.leader = "";
    managers.listedWithoutLeader = Optional.of(List.of("m1:1", "new1:1", "new2:1"));
    world.runFor(SOON);

    managers.down.addAll(FakeManagers.ADDRESSES);
    managers.leader = "new2:1";

    await(() -> managers.session.isPresent());
  }

  @Test
  void a_gap_in_the_assignments_starts_a_new_session() {
    runTask("t1");
    managers.loseADiff();
    managers.assign(Tasks.assigned("t2", "nginx:1"));
    await(() -> isAt("t2", TaskState.RUNNING));

    assertThat(managers.dialled.size()).isGreaterThan(1);
    assertThat(phase("t1")).contains(Phase.RUNNING);
  }

  @Test
  void a_manager_that_falls_silent_is_left() {
    runTask("t1");
    world.runFor(SOON.multipliedBy(2));
    managers.isMute = true;
    int before = managers.dialled.size();
    world.runFor(FakeManagers.HEARTBEAT.multipliedBy(6));

    assertThat(managers.dialled.size()).isGreaterThan(before);
    // A host without power uses up the whole timeout, so the others are tried first.
    assertThat(managers.dialled.get(before)).isNotEqualTo(managers.leader);
  }

  @Test
  @SuppressWarnings("FutureReturnValueIgnored") // The gate returns the future to its caller.
  void an_engine_restart_fails_only_what_died_with_it() {
    runTask("t1");
    runTask("t2");
    setEngineUp(false);
    managers.assign(Tasks.assigned("t3", "nginx:1"));
    world.runFor(LONG);
    assertThat(isAt("t1", TaskState.RUNNING)).isTrue();

    exit("t2", 255);
    var upgraded = new EngineDescription("29.0", new TreeMap<>(), List.of());
    rules.put("describe", _ -> engine.describe().thenApply(node -> node.withEngine(upgraded)));
    managers.received.clear();
    setEngineUp(true);
    await(() -> isAt("t2", TaskState.FAILED) && isAt("t3", TaskState.RUNNING));
    assertThat(isAt("t1", TaskState.RUNNING)).isTrue();
    assertThat(managers.received).anyMatch(AgentMessage.Described.class::isInstance);
  }

  @Test
  void a_removed_node_clears_up_and_says_so() {
    runTask("t1");
    managers.tell(new AgentMessage.NodeRemoved());
    await(() -> isRemoved);

    assertThat(phase("t1")).isEmpty();
    assertThat(managers.session).isEmpty();
  }

  @Test
  void an_agent_that_leaves_says_goodbye_and_clears_up() {
    runTask("t1");
    agent.leave(() -> isRemoved = true);
    await(() -> isRemoved);

    assertThat(managers.received).contains(new AgentMessage.Goodbye());
    assertThat(phase("t1")).isEmpty();
  }

  @Test
  void an_agent_that_leaves_while_it_is_removed_says_both() {
    runTask("t1");
    managers.tell(new AgentMessage.NodeRemoved());
    await(() -> managers.session.isEmpty());
    var left = new AtomicInteger();
    agent.leave(left::incrementAndGet);
    await(() -> isRemoved && left.get() == 1);

    agent.leave(left::incrementAndGet);
    await(() -> left.get() == 2);
    assertThat(phase("t1")).isEmpty();
  }

  @Test
  void a_stopped_agent_leaves_its_tasks_running() {
    runTask("t1");
    agent.stop();
    world.runFor(LONG);

    assertThat(phase("t1")).contains(Phase.RUNNING);
    assertThat(managers.session).isEmpty();
  }

  @Test
  void a_container_gets_the_data_of_its_own_secrets() {
    var files = new ArrayList<Object>();
    rules.put(
        "create",
        call -> {
          files.add(call.arguments().getLast());
          return call.pass();
        });
    await(() -> managers.session.isPresent());
    var task = Tasks.assigned("t1", "nginx:1");
    var place = new FileTarget("pw", "0", "0", 0444);
    var container =
        task.spec()
            .containerSpec()
            .withSecrets(List.of(new SecretReference(place, "pw1", "pw", "v2")));

    managers.tell(new AgentMessage.FileData("v2", StoredObjects.file("pw", "aGk=")));
    managers.tell(new AgentMessage.FileData("other", StoredObjects.file("other", "eA==")));
    managers.assign(task.withSpec(task.spec().withContainerSpec(container)));
    await(() -> isAt("t1", TaskState.RUNNING));

    assertThat(files).hasToString("[{v2=FileSpec[name=pw, data=***]}]");
  }

  @Test
  void a_kill_for_memory_is_named_with_the_limit_and_never_as_survived() {
    await(() -> managers.session.isPresent());
    var task = Tasks.assigned("t1", "nginx:1");
    var limit =
        ModelJson.read(
            TaskSpec.class,
            "{\"ContainerSpec\":{\"Image\":\"nginx:1\"},\"Resources\":{\"Limits\":{\"MemoryBytes\":16777216}}}");
    managers.assign(task.withSpec(limit));
    await(() -> isAt("t1", TaskState.RUNNING));

    oom("t1");
    world.runFor(Duration.ofSeconds(1));
    assertThat(status("t1").oomKills()).isEmpty();
    exit("t1", 137);
    await(() -> isAt("t1", TaskState.FAILED));

    assertThat(status("t1").err())
        .isEqualTo("task: non-zero exit (137): out of memory (limit 16MiB)");
    assertThat(OomKills.count(status("t1").oomKills())).isOne();
    CauseChecks.checkProduced(status("t1"));
  }

  @Test
  void a_kill_is_reported_with_its_cause() {
    var task = Tasks.assigned("t1", "nginx:1").withStopTimeout(Optional.of(Duration.ofSeconds(1)));
    managers.assign(task);
    await(() -> isAt("t1", TaskState.RUNNING));

    managers.assign(task.withDesiredState(TaskState.SHUTDOWN));
    await(() -> isAt("t1", TaskState.SHUTDOWN));

    assertThat(status("t1").message()).isEqualTo("killed: it did not stop within 1s");
    assertThat(status("t1").storedCause()).isPresent();
  }

  @Test
  void kills_of_children_are_counted_in_few_reports_and_across_a_restart() {
    runTask("t1");
    var started = status("t1").timestamp();
    managers.received.clear();

    for (int i = 0; i < 200; i++) {
      oom("t1");
      world.runFor(Duration.ofMillis(100));
    }
    world.runFor(Duration.ofSeconds(11));

    assertThat(OomKills.count(status("t1").oomKills())).isEqualTo(200);
    assertThat(status("t1").state()).isEqualTo(TaskState.RUNNING);
    assertThat(status("t1").timestamp()).isEqualTo(started);
    assertThat(managers.received)
        .filteredOn(AgentMessage.Report.class::isInstance)
        .hasSizeLessThan(5);

    managers.assign(Tasks.assigned("t1", "nginx:1").withStatus(status("t1")));
    restart();
    world.runFor(Duration.ofSeconds(30));
    oom("t1");
    await(() -> OomKills.count(status("t1").oomKills()) == 201);
  }

  @Test
  void a_log_is_saved_before_its_container_goes_and_no_start_waits_for_that() {
    var saving = new CompletableFuture<Void>();
    keeper = _ -> saving;
    for (int i = 0; i < 10; i++) {
      runTask("old" + i);
      managers.unassign("old" + i);
    }
    world.runFor(Duration.ofSeconds(5));

    runTask("new");
    assertThat(phase("old0")).contains(Phase.EXITED);
    saving.complete(null);

    await(() -> phase("old0").isEmpty() && phase("old9").isEmpty());
  }

  private static final String DB = "shop-db-1";

  /// A task of a project's service, with the name that the leader has added.
  private static Task named(String id, String stack, String... moreLabels) {
    var labels = new TreeMap<String, String>();
    labels.put(ComposeLabels.MARK, "true");
    labels.put(ClusterObject.STACK_LABEL, stack);
    labels.put("skep.wanted-name", DB);
    List.of(moreLabels).forEach(label -> labels.put(label, "true"));
    return Tasks.assigned(id, "postgres").withServiceLabels(labels);
  }

  private void reach(Task task, TaskState state) {
    await(() -> managers.session.isPresent());
    managers.assign(task);
    await(() -> isAt(task.id(), state));
  }

  private ContainerStatus container(String taskId) {
    return status(taskId).containerStatus().orElseThrow();
  }

  @Test
  void a_successor_has_the_name_of_its_predecessor_before_it_starts() {
    var old = named("t1", "shop");
    var next = named("t2", "shop");
    reach(old, TaskState.RUNNING);
    reach(next.withDesiredState(TaskState.READY), TaskState.READY);
    reach(old.withDesiredState(TaskState.SHUTDOWN), TaskState.SHUTDOWN);
    assertThat(name("t1")).contains(DB);

    managers.assign(next);
    await(() -> phase("t2").equals(Optional.of(Phase.RUNNING)));

    assertThat(name("t2")).contains(DB);
    assertThat(name("t1")).isEmpty();
    await(() -> isAt("t2", TaskState.RUNNING));
    assertThat(container("t2").name()).contains(DB);
  }

  @Test
  void a_crash_between_the_two_renames_is_harmless() {
    var old = named("t1", "shop");
    reach(old, TaskState.RUNNING);
    reach(old.withDesiredState(TaskState.SHUTDOWN), TaskState.SHUTDOWN);
    managers.assign(named("t2", "shop"));
    await(() -> name("t1").isEmpty());

    restart();

    await(() -> isAt("t2", TaskState.RUNNING));
    assertThat(name("t2")).contains(DB);
  }

  @Test
  void a_running_container_gets_its_name_without_a_restart() {
    runTask("t1");

    managers.assign(named("t1", "shop"));

    await(() -> container("t1").name().isPresent());
    assertThat(name("t1")).contains(DB);
    assertThat(status("t1").state()).isEqualTo(TaskState.RUNNING);
  }

  @Test
  @SuppressWarnings("FutureReturnValueIgnored") // The gate returns the future to its caller.
  void a_task_runs_without_a_name_that_a_foreign_container_has_and_takes_it_later() {
    rules.put("rename", _ -> failedFuture(EngineException.refused("the name is in use")));
    reach(named("t1", "shop"), TaskState.RUNNING);
    assertThat(container("t1").takenName()).contains(DB);
    assertThat(container("t1").name()).isEmpty();

    rules.remove("rename");

    await(() -> container("t1").name().isPresent());
    assertThat(container("t1").takenName()).isEmpty();
  }

  @Test
  void the_ended_container_of_another_stack_keeps_its_name() {
    var theirs = named("t1", "shop");
    reach(theirs, TaskState.RUNNING);
    reach(theirs.withDesiredState(TaskState.SHUTDOWN), TaskState.SHUTDOWN);

    reach(named("t2", "blog"), TaskState.RUNNING);
    world.runFor(LONG);

    assertThat(name("t1")).contains(DB);
    assertThat(container("t2").takenName()).contains(DB);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_created_container_that_was_started_by_hand_becomes_the_task(boolean isStoppedAgain) {
    reach(
        named("t1", "shop", ComposeLabels.CREATED).withDesiredState(TaskState.READY),
        TaskState.READY);
    assertThat(name("t1")).contains(DB);
    engine.start(containerId("t1")).join();
    world.runFor(LONG);
    assertThat(phase("t1")).contains(Phase.RUNNING);
    assertThat(status("t1").state()).isEqualTo(TaskState.READY);
    if (isStoppedAgain) {
      exit("t1", 0);
      world.runFor(SOON);
    }

    reach(named("t1", "shop"), TaskState.RUNNING);

    assertThat(phase("t1")).contains(Phase.RUNNING);
    exit("t1", 0);
    await(() -> isAt("t1", TaskState.COMPLETE));
  }

  @Test
  void a_task_of_a_removed_project_ends_only_when_its_container_is_gone() {
    var task = named("t1", "shop");
    reach(task, TaskState.RUNNING);
    keeper = _ -> after(Duration.ofSeconds(2));

    reach(
        task.withDesiredState(TaskState.REMOVE).withServiceLabels(new TreeMap<>()),
        TaskState.SHUTDOWN);

    assertThat(phase("t1")).isEmpty();
  }
}
