package skep.cluster.agent;

import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.CheckOutcome;
import skep.cluster.engine.TaskContainer;
import skep.cluster.loop.EventLoop;
import skep.core.orchestrator.AwaitedPorts;
import skep.model.TaskProbe;

/// Makes the calls that [EarlyHealth] asks for. They run beside a task's other engine calls, so
/// that a slow check delays no stop. Owned by the loop.
final class EarlyCheckRunner {
  private final EventLoop loop;
  private final Engine engine;
  private final Consumer<AssignedTask> advance;

  /// Ids of the tasks whose check is planned or runs.
  private final Set<String> checking = new TreeSet<>();

  private final Set<String> probing = new TreeSet<>();

  /// @param advance takes the task's next steps, and calls {@link #check} again
  EarlyCheckRunner(EventLoop loop, Engine engine, Consumer<AssignedTask> advance) {
    this.loop = loop;
    this.engine = engine;
    this.advance = advance;
  }

  /// Plans a check or a probe if the task needs one.
  void check(AssignedTask task) {
    if (task.early().isProbeDue() && probing.add(task.id())) {
      var _ =
          engine
              .probe(task.seen().container().orElseThrow())
              .exceptionally(_ -> TaskProbe.NONE)
              .thenAccept(probe -> loop.execute(() -> probed(task, probe)));
    }
    if (due(task).isPresent() && checking.add(task.id())) {
      var pause = EarlyHealth.pause(task.seen().container().orElseThrow(), loop.now());
      loop.schedule(pause, () -> run(task));
    }
  }

  private static Optional<AwaitedPorts> due(AssignedTask task) {
    return task.isLeaving() ? Optional.empty() : task.early().due(task.orders(), task.seen());
  }

  private void probed(AssignedTask task, TaskProbe probe) {
    probing.remove(task.id());
    task.early().probed(probe);
    advance.accept(task);
  }

  private void run(AssignedTask task) {
    var awaited = due(task);
    if (awaited.isEmpty()) {
      checking.remove(task.id());
      return;
    }
    var container = task.seen().container().orElseThrow();
    var _ =
        engine
            .probe(container)
            .thenCompose(probe ->
                awaited.get().isMetBy(probe.ports())
                    ? engine.runHealthCheck(container.containerId())
                    : CompletableFuture.completedFuture(CheckOutcome.NOT_PASSED))
            .exceptionally(_ -> CheckOutcome.NOT_PASSED)
            .thenAccept(outcome -> loop.execute(() -> ended(task, container, outcome)));
  }

  private void ended(AssignedTask task, TaskContainer container, CheckOutcome outcome) {
    checking.remove(task.id());
    task.early().checked(container, outcome);
    if (outcome == CheckOutcome.PASSED) {
      task.markStale(); // The Engine may have called it unhealthy meanwhile.
    }
    advance.accept(task);
  }
}
