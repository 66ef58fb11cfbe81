package skep.cluster.agent;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.cluster.engine.ContainerUse;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.session.AgentMessage;
import skep.core.orchestrator.AwaitedPorts;
import skep.core.orchestrator.HealthOrder;
import skep.core.orchestrator.OrdersCodec;
import skep.core.orchestrator.TaskOrders;
import skep.core.reconcile.CauseChecks;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec.Mount;
import skep.model.ModelJson;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskProbe;
import skep.model.TaskSpec;
import skep.protocol.model.Epoch;
import skep.spec.StartTimeout;

/// A task of `skep up` whose health check fails, from the start or later, in virtual time.
class FirstHealthTest extends AgentFixture {
  private static final String ID = "checked1";

  @BeforeEach
  void start() {
    engine.recordCheck(ID, Health.STARTING, "");
    startAgent();
  }

  private void startAgent() {
    newAgent(Epoch.FIRST).start();
    assertThat(world.runUntil(() -> managers.session.isPresent(), ofMinutes(1))).isTrue();
  }

  private void restartAgent() {
    killAgent();
    world.runFor(ofSeconds(1));
    startAgent();
  }

  /// As in Docker, a failed check alone causes no event.
  private void failCheck(String output) {
    engine.recordCheck(ID, Health.UNHEALTHY, output);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The gate returns the future to its caller.
  private void openCommand() {
    var use = new ContainerUse(Optional.of(Duration.ZERO), Optional.empty());
    rules.put("use", _ -> CompletableFuture.completedFuture(use));
  }

  private void closeCommand() {
    rules.remove("use");
  }

  private static Task task(String... timeout) {
    var labels = new TreeMap<String, String>();
    labels.put(ComposeLabels.MARK, "true");
    List.of(timeout).forEach(value -> labels.put(StartTimeout.LABEL, value));
    return Tasks.assigned(ID, "postgres:17").withServiceLabels(labels);
  }

  private static Task withData(Task task) {
    var mount =
        ModelJson.read(
            Mount.class, "{\"Type\":\"bind\",\"Source\":\"/srv/db\",\"Target\":\"/db\"}");
    return task.withSpec(TaskSpec.of(task.spec().containerSpec().withMounts(List.of(mount))));
  }

  private void startFailing(Task task) {
    managers.assign(task);
    world.runFor(ofSeconds(1));
    failCheck("no response");
    world.runFor(ofSeconds(5));
  }

  private TaskStatus status() {
    var status = Optional.ofNullable(managers.statuses.get(ID)).orElseThrow();
    CauseChecks.checkProduced(status);
    return status;
  }

  private void assertStatus(TaskState state, String error) {
    assertThat(status().state() + " " + status().err()).isEqualTo(state + " " + error);
  }

  private static Task awaitingPort() {
    return OrdersCodec.write(
        task("1m"), TaskOrders.NONE.withAwaitedPorts(new AwaitedPorts(List.of("80/tcp"))));
  }

  @Test
  void without_a_health_check_it_is_not_ready() {
    managers.assign(awaitingPort());
    world.runFor(ofSeconds(1));
    health(ID, Health.NONE);
    world.runFor(ofSeconds(20));
    assertStatus(TaskState.STARTING, "not ready yet: not listening on 80/tcp");

    world.runFor(ofMinutes(2));
    assertStatus(TaskState.FAILED, "not ready within 1m0s: not listening on 80/tcp");
  }

  /// Starts a replica that has no health check, and gets no connections until it listens on port
  /// 80.
  private void startWithheld(TaskProbe probe) {
    measure(probe);
    var ports = new AwaitedPorts(List.of("80/tcp"));
    managers.assign(OrdersCodec.write(task(), TaskOrders.NONE.withConnectionPorts(ports)));
    world.runFor(ofSeconds(1));
    health(ID, Health.NONE);
    world.runFor(ofSeconds(20));
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The gate returns the future to its caller.
  private void measure(TaskProbe probe) {
    rules.put("probe", _ -> CompletableFuture.completedFuture(probe));
  }

  private static TaskProbe listening(String... ports) {
    return new TaskProbe("", List.of(ports), 1 << 20, 1 << 30);
  }

  private void assertRunning(CauseKind cause) {
    assertStatus(TaskState.RUNNING, "");
    assertThat(status().cause().kind()).isEqualTo(cause);
  }

  @Test
  void a_replica_runs_at_once_and_says_when_it_listens_on_its_port() {
    startWithheld(listening("9100/tcp"));
    assertRunning(CauseKind.NOT_LISTENING);

    measure(listening("80/tcp", "9100/tcp"));
    world.runFor(ofSeconds(3));
    assertRunning(CauseKind.NONE);
    assertThat(status().message()).isEqualTo("started");
  }

  @Test
  void a_replica_that_never_listens_is_withheld_for_two_minutes_across_a_restart_of_its_agent() {
    startWithheld(listening());
    restartAgent();
    var ports = new AwaitedPorts(List.of("80/tcp"));
    var known = task().withStatus(status());
    managers.assign(OrdersCodec.write(known, TaskOrders.NONE.withConnectionPorts(ports)));

    world.runFor(ofSeconds(80));
    assertRunning(CauseKind.NOT_LISTENING);
    world.runFor(ofSeconds(20));
    assertRunning(CauseKind.NONE);
  }

  @Test
  void a_replica_whose_ports_cannot_be_read_is_not_withheld() {
    startWithheld(TaskProbe.NONE);

    assertRunning(CauseKind.NONE);
  }

  @Test
  void it_is_left_alone_and_shows_the_output_until_it_is_healthy() {
    startFailing(task());
    assertStatus(TaskState.STARTING, "not healthy yet: no response (unhealthy)");
    world.runFor(ofMinutes(14));
    assertThat(phase(ID)).contains(Phase.RUNNING);

    health(ID, Health.HEALTHY);
    world.runFor(ofMinutes(5));
    assertStatus(TaskState.RUNNING, "");

    exit(ID, 0);
    world.runFor(ofSeconds(5));
    assertStatus(TaskState.COMPLETE, "");
  }

  @Test
  void once_it_was_healthy_a_failing_check_stops_it() {
    startFailing(task());
    health(ID, Health.HEALTHY);
    world.runFor(ofSeconds(5));
    health(ID, Health.UNHEALTHY);
    world.runFor(ofSeconds(5));

    assertThat(status().cause().kind()).isEqualTo(CauseKind.UNHEALTHY);
  }

  private static Task ordered(HealthOrder order, Task task) {
    return OrdersCodec.write(task, TaskOrders.NONE.withHealth(Optional.of(order)));
  }

  /// As the leader does, which knows the task's status.
  private void order(HealthOrder order) {
    managers.assign(ordered(order, task().withStatus(status())));
    world.runFor(ofSeconds(5));
  }

  private void turnUnhealthy(HealthOrder order) {
    startFailing(ordered(order, task()));
    check(Health.HEALTHY);
    check(Health.UNHEALTHY);
    assertThat(status().unhealthy()).contains("health check failed");
  }

  private void check(Health result) {
    health(ID, result);
    world.runFor(ofSeconds(2));
  }

  /// The default check needs three minutes to fail three times by its timeout.
  private void assertReplacedAfterTimeToRecover() {
    world.runFor(ofSeconds(160));
    assertThat(phase(ID)).contains(Phase.RUNNING);
    world.runFor(ofSeconds(40));
    assertThat(status().cause().kind()).isEqualTo(CauseKind.UNHEALTHY);
  }

  @Test
  void an_unhealthy_task_waits_for_the_leader_and_then_fails_as_in_swarm() {
    turnUnhealthy(HealthOrder.REPORT);
    world.runFor(ofMinutes(30));
    assertStatus(TaskState.RUNNING, "");

    order(HealthOrder.REPLACE);
    assertStatus(TaskState.FAILED, "task: non-zero exit (137): dockerexec: unhealthy container");
  }

  @Test
  void a_kept_task_comes_back_and_its_own_exit_counts() {
    turnUnhealthy(HealthOrder.KEEP);
    var started = status().timestamp();
    check(Health.HEALTHY);
    assertThat(status().unhealthy()).isEmpty();
    assertThat(status().timestamp()).isEqualTo(started);

    check(Health.UNHEALTHY);
    exit(ID, 0);
    world.runFor(ofSeconds(5));
    assertStatus(TaskState.COMPLETE, "");
  }

  @Test
  void it_gets_time_to_recover_when_its_dependency_is_back() {
    turnUnhealthy(HealthOrder.KEEP);
    world.runFor(ofMinutes(30));
    order(HealthOrder.REPLACE);
    assertReplacedAfterTimeToRecover();
  }

  @Test
  void it_stays_while_a_command_is_open_and_gets_time_to_recover() {
    openCommand();
    turnUnhealthy(HealthOrder.REPORT);
    order(HealthOrder.REPLACE);
    world.runFor(ofMinutes(30));
    closeCommand();
    assertReplacedAfterTimeToRecover();
  }

  @Test
  void a_restarted_agent_gives_it_time_to_recover() {
    openCommand();
    turnUnhealthy(HealthOrder.REPORT);
    order(HealthOrder.REPLACE);
    world.runFor(ofMinutes(30));
    closeCommand();
    restartAgent();
    assertReplacedAfterTimeToRecover();
  }

  @Test
  void an_order_to_replace_it_ends_with_the_session() {
    openCommand();
    turnUnhealthy(HealthOrder.REPORT);
    order(HealthOrder.REPLACE);
    managers.down.addAll(FakeManagers.ADDRESSES);
    managers.cut();
    closeCommand();
    world.runFor(ofMinutes(30));
    assertThat(phase(ID)).contains(Phase.RUNNING);
  }

  @Test
  void a_check_that_flaps_causes_few_reports() {
    turnUnhealthy(HealthOrder.KEEP);
    int changes = 0;
    for (int i = 0; i < 900; i++) {
      var before = status();
      check(i % 2 == 0 ? Health.HEALTHY : Health.UNHEALTHY);
      changes += status().equals(before) ? 0 : 1;
    }
    assertThat(changes).as("in half an hour").isBetween(10, 50);

    check(Health.HEALTHY);
    world.runFor(ofMinutes(2));
    assertThat(status().unhealthy()).isEmpty();
  }

  @Test
  void a_digest_that_the_registry_has_dropped_names_the_way_out() {
    var pinned = Tasks.assigned(ID, "db:17@sha256:" + "a".repeat(64));
    var ofUp = new EngineOperation.Pull(pinned.withServiceLabels(task().serviceLabels()));

    assertThat(DroppedDigest.explained(ofUp, "manifest unknown")).contains("`skep compose pull`");
    assertThat(DroppedDigest.explained(ofUp, "disk full")).isEqualTo("disk full");
    assertThat(DroppedDigest.explained(new EngineOperation.Pull(pinned), "manifest unknown"))
        .isEqualTo("manifest unknown");
  }

  @Test
  void a_one_shot_completes_although_its_check_never_passed() {
    startFailing(task());
    exit(ID, 0);
    world.runFor(ofSeconds(5));

    assertStatus(TaskState.COMPLETE, "");
  }

  @Test
  void without_data_it_fails_after_15_minutes_however_often_the_agent_restarts() {
    startFailing(task());
    for (int i = 0; i < 2; i++) {
      world.runFor(ofMinutes(7));
      restartAgent();
    }
    assertStatus(TaskState.STARTING, "not healthy yet: no response (unhealthy)");
    world.runFor(ofSeconds(65));

    assertStatus(TaskState.FAILED, "not healthy within 15m0s: no response");
    assertThat(phase(ID)).contains(Phase.EXITED);
  }

  @Test
  void with_data_it_is_left_running_and_may_become_healthy_later() {
    startFailing(withData(task("1m")));
    world.runFor(ofMinutes(1));
    assertStatus(TaskState.STARTING, "not healthy within 1m0s: no response");
    restartAgent();
    world.runFor(Duration.ofHours(2));
    assertStatus(TaskState.STARTING, "not healthy within 1m0s: no response");

    health(ID, Health.HEALTHY);
    world.runFor(ofSeconds(5));
    assertStatus(TaskState.RUNNING, "");
  }

  @Test
  void a_longer_timeout_applies_to_the_running_container() {
    startFailing(withData(task("2s")));
    assertStatus(TaskState.STARTING, "not healthy within 2s: no response");

    managers.assign(withData(task("1h")));
    world.runFor(ofSeconds(5));
    assertStatus(TaskState.STARTING, "not healthy yet: no response (unhealthy)");
  }

  @Test
  void the_output_replaces_the_leaders_note_about_lost_contact() {
    startFailing(withData(task()));
    managers.statuses.put(
        ID, status().withMessage("contact with its node was lost").withErr("n1 is down"));
    managers.cut();
    world.runFor(ofSeconds(30));

    assertStatus(TaskState.STARTING, "not healthy yet: no response (unhealthy)");
    assertThat(status().message()).isEqualTo("starting");
  }

  @Test
  void output_that_changes_each_second_is_reported_seldom() {
    startFailing(task());
    var since = status().timestamp();
    managers.received.clear();
    for (int second = 0; second < 840; second++) {
      failCheck("row " + second);
      world.runFor(ofSeconds(1));
    }

    assertThat(managers.received)
        .filteredOn(AgentMessage.Report.class::isInstance)
        .hasSizeBetween(10, 20);
    assertThat(status().err()).matches("not healthy yet: row [678]\\d\\d \\(unhealthy\\)");
    assertThat(status().timestamp()).isEqualTo(since);
  }

  @Test
  void a_task_of_a_stack_is_stopped_as_in_swarm() {
    startFailing(withData(Tasks.assigned(ID, "postgres:17")));
    world.runFor(ofSeconds(30));

    assertThat(status().cause().kind()).isEqualTo(CauseKind.UNHEALTHY);
  }
}
