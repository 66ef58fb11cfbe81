package skep.cluster.agent;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import skep.cluster.agent.AgentReconciler.TaskStep;
import skep.cluster.engine.Engine.CheckOutcome;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.core.orchestrator.AwaitedPorts;
import skep.core.orchestrator.TaskOrders;
import skep.model.ManualState.ManualPhase;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskProbe;

/// Decides when a task's health check is run before the Engine runs it, and adds the task's ports
/// to the report of its first health, for its successors. Without input or output; owned by the
/// loop. A restarted agent checks a starting task again.
///
/// The check runs as an exec, which cannot be killed, so none starts while another run is open. The
/// Engine's `StartInterval` is no alternative: it needs version 25 and a start period, and cannot
/// wait for a port. A shorter `Interval` would stay for the container's life.
///
/// A pass counts only while the Engine says `starting`, because a task that ran while the Engine
/// says `unhealthy` would fail its update.
final class EarlyHealth {
  private static final Duration PAUSE_MIN = Duration.ofMillis(200);
  private static final Duration PAUSE_MAX = Duration.ofSeconds(3);

  private CheckOutcome outcome = CheckOutcome.NOT_PASSED;

  /// The start of the container's run that has the outcome. In place a container may run again.
  private Instant startedAt = Instant.EPOCH;

  private Optional<TaskProbe> probe = Optional.empty();
  private boolean isProbeDue;

  /// A tenth of the container's age, so that a slow start is not slowed further.
  static Duration pause(TaskContainer container, Instant now) {
    long age = Duration.between(container.changedAt(), now).toMillis();
    return Duration.ofMillis(Math.clamp(age / 10, PAUSE_MIN.toMillis(), PAUSE_MAX.toMillis()));
  }

  /// The ports that a check waits for; empty if no check is due.
  Optional<AwaitedPorts> due(TaskOrders orders, Observation seen) {
    return has(CheckOutcome.NOT_PASSED, seen) ? orders.earlyCheckPorts() : Optional.empty();
  }

  void checked(TaskContainer container, CheckOutcome result) {
    startedAt = container.changedAt();
    outcome = result;
  }

  /// The observation in which an early pass stands in for the Engine's.
  Observation shown(Observation seen) {
    return has(CheckOutcome.PASSED, seen)
        ? seen.withContainer(seen.container().map(found -> found.withHealth(Health.HEALTHY)))
        : seen;
  }

  /// Whether the task and the Engine both wait for a first pass, and early checks had this outcome.
  /// Once the Engine says unhealthy a pass is of no use: the task would be replaced for that.
  private boolean has(CheckOutcome expected, Observation seen) {
    var status = seen.status();
    return (status.state() == TaskState.STARTING || status.isIn(ManualPhase.STARTING))
        && seen.container()
            .filter(found -> found.phase() == Phase.RUNNING && found.health() == Health.STARTING)
            .map(found -> found.changedAt().equals(startedAt) ? outcome : CheckOutcome.NOT_PASSED)
            .equals(Optional.of(expected));
  }

  /// The step to take in place of `planned`: the report of the first health waits for a probe.
  TaskStep instead(TaskStep planned, Task task, Observation seen) {
    var report = planned.report().filter(status -> status.state() == TaskState.RUNNING);
    isProbeDue = false;
    if (report.isEmpty()
        || !FirstHealth.isAwaited(task, seen.status())
        || seen.container().filter(found -> found.health() != Health.NONE).isEmpty()) {
      return planned;
    } else if (probe.isEmpty()) {
      isProbeDue = true;
      return TaskStep.WAIT;
    }
    return probe
        .get()
        .ofFirstHealth()
        .map(report.get()::withProbe)
        .map(TaskStep::report)
        .orElse(planned);
  }

  boolean isProbeDue() {
    return isProbeDue;
  }

  void probed(TaskProbe found) {
    probe = Optional.of(found);
    isProbeDue = false;
  }
}
