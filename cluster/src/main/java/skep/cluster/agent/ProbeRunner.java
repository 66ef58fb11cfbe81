package skep.cluster.agent;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import skep.cluster.engine.Engine;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Health;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.loop.EventLoop;
import skep.core.orchestrator.TaskOrders;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskProbe;

/// Probes the containers that their {@link TaskOrders} name: an old task once for each successor,
/// and a new task until it listens. Owned by the loop.
final class ProbeRunner {
  private static final Duration PERIOD = Duration.ofMillis(250);

  /// The longest time that connections are withheld from a task that does not listen on its
  /// declared ports.
  private static final Duration WITHHELD_MAX = Duration.ofMinutes(2);

  private final EventLoop loop;
  private final Engine engine;
  private final BiConsumer<AssignedTask, TaskProbe> outcome;

  /// Ids of the tasks whose probe is planned or runs.
  private final Set<String> busy = new TreeSet<>();

  /// @param outcome takes each probe, on the loop, and calls {@link #check} again
  ProbeRunner(EventLoop loop, Engine engine, BiConsumer<AssignedTask, TaskProbe> outcome) {
    this.loop = loop;
    this.engine = engine;
    this.outcome = outcome;
  }

  /// Plans a probe if the task needs one.
  void check(AssignedTask task) {
    var seen = task.seen();
    var container = seen.container().filter(found -> found.phase() == Phase.RUNNING);
    if (container.isEmpty() || task.isLeaving()) {
      return;
    }
    boolean isAsked = unanswered(task.orders(), seen).isPresent();
    if ((isAsked || isWithheld(seen) || missingPort(task.orders(), seen).isPresent())
        && busy.add(task.id())) {
      loop.schedule(isAsked ? Duration.ZERO : PERIOD, () -> probe(task, container.get()));
    }
  }

  private void probe(AssignedTask task, TaskContainer container) {
    var _ =
        engine
            .probe(container)
            .exceptionally(_ -> TaskProbe.NONE)
            .thenAcceptAsync(
                probe -> {
                  busy.remove(task.id());
                  outcome.accept(task, probe);
                },
                loop);
  }

  /// Returns the status to report after `probe`, or empty if there is nothing new to report.
  /// Connections are withheld from a task until it listens, its ports prove unreadable, or
  /// [#WITHHELD_MAX] has passed.
  static Optional<TaskStatus> report(
      TaskOrders orders, Observation seen, TaskProbe probe, Instant now) {
    var status = seen.status();
    var since = seen.container().map(TaskContainer::changedAt).orElse(Instant.EPOCH);
    if (isWithheld(seen)
        && (orders.connectionPorts().isMetBy(probe.ports())
            || probe.equals(TaskProbe.NONE)
            || Duration.between(since, now).abs().plus(PERIOD).compareTo(WITHHELD_MAX) >= 0)) {
      return Optional.of(status.withMessage("started"));
    }
    return unanswered(orders, seen).map(id -> status.withProbe(probe.forSuccessor(id)));
  }

  private static boolean isWithheld(Observation seen) {
    return seen.status().cause().kind() == CauseKind.NOT_LISTENING;
  }

  /// The successor for which a running task has yet to report a probe.
  private static Optional<String> unanswered(TaskOrders orders, Observation seen) {
    var status = seen.status();
    var answered = status.probe().map(TaskProbe::successorId);
    return orders
        .probeFor()
        .filter(id -> status.state() == TaskState.RUNNING && !answered.equals(Optional.of(id)));
  }

  /// The observation in which an awaited port stands in for a health check.
  static Observation withReadiness(TaskOrders orders, Observation seen) {
    return missingPort(orders, seen)
        .flatMap(why ->
            seen.container().map(own -> own.withHealth(Health.STARTING).withFailedCheck(why)))
        .map(container -> seen.withContainer(Optional.of(container)))
        .orElse(seen);
  }

  /// Whether the failed check of this observation is the one that [#withReadiness] put there.
  static boolean isPortMissing(TaskOrders orders, Observation seen) {
    var why = orders.awaitedPorts().missing(seen.listening());
    return seen.container().filter(container -> container.failedCheck().equals(why)).isPresent();
  }

  /// Why a started task without a health check is not ready; empty if it is.
  private static Optional<String> missingPort(TaskOrders orders, Observation seen) {
    if (seen.status().state() != TaskState.STARTING
        || seen.container()
            .filter(found -> found.phase() == Phase.RUNNING && found.health() == Health.NONE)
            .isEmpty()) {
      return Optional.empty();
    }
    var awaited = orders.awaitedPorts();
    return awaited.isMetBy(seen.listening())
        ? Optional.empty()
        : Optional.of(awaited.missing(seen.listening()));
  }
}
