package skep.cluster.agent;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.cluster.engine.Engine.CheckOutcome;
import skep.cluster.engine.TaskContainer.Health;
import skep.core.orchestrator.AwaitedPorts;
import skep.core.orchestrator.HealthOrder;
import skep.core.orchestrator.OrdersCodec;
import skep.core.orchestrator.TaskOrders;
import skep.model.ComposeLabels;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskProbe;
import skep.protocol.model.Epoch;

/// The agent runs the health check of a successor before the Engine does, in virtual time.
class EarlyHealthTest extends AgentFixture {
  private static final String ID = "checked1";
  private static final List<String> PORT = List.of("80/tcp");

  private List<String> listening = PORT;
  private CompletableFuture<CheckOutcome> outcome = completedFuture(CheckOutcome.NOT_PASSED);
  private int checks;

  @BeforeEach
  @SuppressWarnings("FutureReturnValueIgnored") // The gate returns the futures to its caller.
  void start() {
    rules.put("probe", _ -> completedFuture(new TaskProbe("", listening, 1, 1)));
    rules.put(
        "runHealthCheck",
        _ -> {
          checks++;
          return outcome;
        });
    engine.recordCheck(ID, Health.STARTING, "");
    startAgent();
  }

  private void startAgent() {
    newAgent(Epoch.FIRST).start();
    assertThat(world.runUntil(() -> managers.session.isPresent(), ofMinutes(1))).isTrue();
  }

  private static Task first() {
    var labels = new TreeMap<>(Map.of(ComposeLabels.MARK, "true"));
    return OrdersCodec.write(
        Tasks.assigned(ID, "web").withServiceLabels(labels),
        TaskOrders.NONE.withHealth(Optional.of(HealthOrder.REPORT)));
  }

  private static Task successor() {
    var early = Optional.of(new AwaitedPorts(PORT));
    return OrdersCodec.write(first(), OrdersCodec.read(first()).withEarlyCheckPorts(early));
  }

  private TaskStatus after(int seconds) {
    world.runFor(ofSeconds(seconds));
    return Optional.ofNullable(managers.statuses.get(ID)).orElseThrow();
  }

  @Test
  void a_first_start_waits_for_the_engine_and_reports_its_ports() {
    outcome = completedFuture(CheckOutcome.PASSED);
    managers.assign(first());
    assertThat(after(20).state()).isEqualTo(TaskState.STARTING);

    health(ID, Health.HEALTHY);

    assertThat(after(1).probe()).contains(new TaskProbe("", PORT, 0, 0));
    assertThat(checks).isZero();
  }

  @Test
  void checks_begin_when_it_listens_and_failures_do_not_count() {
    listening = List.of("9090/tcp");
    managers.assign(successor());
    assertThat(after(2).state()).isEqualTo(TaskState.STARTING);
    assertThat(checks).isZero();

    listening = PORT;
    assertThat(after(60).err()).isEmpty();
    assertThat(checks).isBetween(25, 45);

    outcome = completedFuture(CheckOutcome.PASSED);
    assertThat(after(4).state()).isEqualTo(TaskState.RUNNING);
  }

  @Test
  void after_a_pass_a_new_agent_leaves_it_running_until_the_engine_calls_it_unhealthy() {
    outcome = completedFuture(CheckOutcome.PASSED);
    managers.assign(successor());
    managers.assign(first().withStatus(after(1)));
    killAgent();
    startAgent();
    assertThat(after(20).state()).isEqualTo(TaskState.RUNNING);
    assertThat(checks).isOne();

    health(ID, Health.UNHEALTHY);

    assertThat(after(1).unhealthy()).isPresent();
  }

  @Test
  void a_check_that_hangs_stays_alone_and_delays_no_stop() {
    outcome = new CompletableFuture<>();
    managers.assign(successor());
    assertThat(after(20).state()).isEqualTo(TaskState.STARTING);

    managers.assign(successor().withDesiredState(TaskState.SHUTDOWN));

    assertThat(after(3).state()).isEqualTo(TaskState.SHUTDOWN);
    assertThat(checks).isOne();
  }

  @Test
  void a_pass_does_not_count_if_the_engine_has_called_it_unhealthy_meanwhile() {
    outcome = new CompletableFuture<>();
    managers.assign(successor());
    world.runFor(ofSeconds(1));

    engine.recordCheck(ID, Health.UNHEALTHY, "no response");
    outcome.complete(CheckOutcome.PASSED);

    assertThat(after(20).state()).isEqualTo(TaskState.STARTING);
  }

  @Test
  void a_start_interval_of_the_image_ends_the_checks() {
    outcome = completedFuture(CheckOutcome.LEFT_TO_ENGINE);
    managers.assign(successor());

    assertThat(after(20).state()).isEqualTo(TaskState.STARTING);
    assertThat(checks).isOne();
  }
}
