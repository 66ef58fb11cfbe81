package skep.agent;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.agent.Agent.AgentConfig;
import skep.agent.AgentSession.SessionState;
import skep.engine.TaskContainer.Health;
import skep.engine.TaskContainer.Phase;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec.Mount;
import skep.model.Epoch;
import skep.model.ModelJson;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskSpec;
import skep.orchestrator.AwaitedPorts;
import skep.overlay.Overlay;
import skep.reconcile.CauseChecks;
import skep.session.AgentMessage;
import skep.session.HandoverOrders;
import skep.sim.SimLoop;
import skep.sim.SimScheduler;
import skep.spec.StartTimeout;

/// A task of `skep up` whose health check fails from the start, in virtual time.
class FirstHealthTest implements AgentListener {
  private static final String ID = "checked1";

  private final SimScheduler world = new SimScheduler(1);
  private final FakeEngine engine = new FakeEngine(world);
  private final FakeManagers managers = new FakeManagers(world);
  private SimLoop loop = world.process("n1");

  @Override
  public void session(SessionState state) {}

  @Override
  public void epochSeen(Epoch epoch) {}

  @Override
  public void removedFromSwarm() {}

  @BeforeEach
  void startAgent() {
    var config =
        new AgentConfig(
            "n1",
            "host1",
            FakeManagers.ADDRESSES,
            Epoch.FIRST,
            Optional.empty(),
            "",
            Optional.empty());
    var ports =
        new Agent.Ports(
            engine,
            managers,
            Ingress.NONE,
            Overlay.NONE,
            (_, _) -> {},
            MountPreparer.NONE,
            CopyWorker.NONE,
            LogKeeper.NONE);
    new Agent(loop, ports, config, world.random("agent"), this).start();
    assertThat(world.runUntil(() -> managers.session.isPresent(), ofMinutes(1))).isTrue();
  }

  private void restartAgent() {
    world.crash(loop);
    managers.cut();
    world.runFor(ofSeconds(1));
    loop = world.process("n1");
    startAgent();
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
    engine.failCheck(ID, "no response");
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
    return new HandoverOrders(Optional.empty(), new AwaitedPorts(List.of("80/tcp"))).in(task("1m"));
  }

  @Test
  void without_a_health_check_it_is_not_ready() {
    managers.assign(awaitingPort());
    world.runFor(ofSeconds(1));
    engine.health(ID, Health.NONE);
    world.runFor(ofSeconds(20));
    assertStatus(TaskState.STARTING, "not ready yet: not listening on 80/tcp");

    world.runFor(ofMinutes(2));
    assertStatus(TaskState.FAILED, "not ready within 1m0s: not listening on 80/tcp");
  }

  @Test
  void it_is_left_alone_and_shows_the_output_until_it_is_healthy() {
    startFailing(task());
    assertStatus(TaskState.STARTING, "not healthy yet: no response (unhealthy)");
    world.runFor(ofMinutes(14));
    assertThat(engine.phase(ID)).contains(Phase.RUNNING);

    engine.health(ID, Health.HEALTHY);
    world.runFor(ofMinutes(5));
    assertStatus(TaskState.RUNNING, "");

    engine.exit(ID, 0);
    world.runFor(ofSeconds(5));
    assertStatus(TaskState.COMPLETE, "");
  }

  @Test
  void once_it_was_healthy_a_failing_check_stops_it() {
    startFailing(task());
    engine.health(ID, Health.HEALTHY);
    world.runFor(ofSeconds(5));
    engine.health(ID, Health.UNHEALTHY);
    world.runFor(ofSeconds(5));

    assertThat(status().cause().kind()).isEqualTo(CauseKind.UNHEALTHY);
  }

  @Test
  void a_one_shot_completes_although_its_check_never_passed() {
    startFailing(task());
    engine.exit(ID, 0);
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
    assertThat(engine.phase(ID)).contains(Phase.EXITED);
  }

  @Test
  void with_data_it_is_left_running_and_may_become_healthy_later() {
    startFailing(withData(task("1m")));
    world.runFor(ofMinutes(1));
    assertStatus(TaskState.STARTING, "not healthy within 1m0s: no response");
    restartAgent();
    world.runFor(Duration.ofHours(2));
    assertStatus(TaskState.STARTING, "not healthy within 1m0s: no response");

    engine.health(ID, Health.HEALTHY);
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
      engine.failCheck(ID, "row " + second);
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
