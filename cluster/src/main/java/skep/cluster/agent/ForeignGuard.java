package skep.cluster.agent;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.ForeignContainer;
import skep.cluster.loop.EventLoop;
import skep.core.orchestrator.ContainerLabels;
import skep.core.store.TaskReason;
import skep.model.ManualState.ManualPhase;
import skep.model.TaskCause.CauseKind;
import skep.text.Failures;

/// Keeps a task in place from starting while another tool, such as Docker Compose, runs the same
/// service on this node. Both containers would write the same data.
record ForeignGuard(EventLoop loop, Engine engine) {
  static boolean isCause(TaskReason reason) {
    return reason.cause().kind() == CauseKind.FOREIGN_CONTAINER;
  }

  /// Why the task must not start, which includes that the engine cannot tell. Completes on the
  /// loop.
  CompletableFuture<Optional<TaskReason>> check(AssignedTask task) {
    var labels = task.assigned().filter(it -> it.rules().keepsContainer()).map(ContainerLabels::of);
    var project = labels.map(it -> it.get(ContainerLabels.PROJECT));
    var service = labels.map(it -> it.get(ContainerLabels.SERVICE));
    if (project.isEmpty() || service.isEmpty()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    var known = task.seen().volumeProblem();
    return engine
        .foreignContainers(project.get(), service.get())
        .thenApply(found -> reason(found, isCause(known)))
        .exceptionally(error -> Optional.of(isCause(known) ? known : unknown(error)))
        .thenApplyAsync(reason -> reason, loop);
  }

  /// Looks for a task whose container is stopped, so that nobody is advised to start it.
  ///
  /// @param changed is called when the task has a new reason to report
  void watch(AssignedTask task, Runnable changed) {
    if (!isStopped(task)) {
      return;
    }
    var _ =
        check(task)
            .thenAccept(found -> {
              var reason = found.filter(ForeignGuard::isCause).orElse(TaskReason.NONE);
              if (isStopped(task) && (isCause(reason) || isCause(task.seen().volumeProblem()))) {
                task.see(task.seen().withVolumeProblem(reason));
                changed.run();
              }
            });
  }

  private static boolean isStopped(AssignedTask task) {
    return task.seen().status().isIn(ManualPhase.STOPPED);
  }

  /// @param isWaiting whether the task already waits. It then waits for stopped containers too,
  ///   because it would otherwise start in the middle of their restart
  private static Optional<TaskReason> reason(List<ForeignContainer> found, boolean isWaiting) {
    if (found.stream().noneMatch(it -> it.isRunning() || isWaiting)) {
      return Optional.empty();
    }
    var names = found.stream().map(ForeignContainer::name).sorted().toArray(String[]::new);
    var text = "another tool has this service in the container " + String.join(", ", names);
    return Optional.of(TaskReason.of(CauseKind.FOREIGN_CONTAINER, text, names));
  }

  private static TaskReason unknown(Throwable error) {
    return TaskReason.of(
        CauseKind.OTHER,
        "cannot tell whether another tool runs this service: "
            + Failures.message(Failures.unwrap(error)));
  }
}
