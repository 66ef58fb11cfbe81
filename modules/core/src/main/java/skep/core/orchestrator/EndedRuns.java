package skep.core.orchestrator;

import java.time.Duration;
import java.util.Comparator;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.model.Task;

/// Removes the job of a `compose run --detach --rm` when it has ended. No client is left to do it.
public final class EndedRuns implements Reconciler {
  /// The command that has started a short job needs this time to see that it has run.
  private static final Duration KEPT = Duration.ofSeconds(5);

  @Override
  public Plan reconcile(Inputs inputs) {
    var plan = new PlanBuilder();
    for (var job : inputs.dirtyServices()) {
      var tasks = inputs.state().tasksOfService(job.id()).values();
      if (!isRemovedAtEnd(job)
          || tasks.isEmpty()
          || !tasks.stream().allMatch(task -> task.state().isTerminal())) {
        continue;
      }
      var due =
          tasks.stream()
              .map(Task::updatedAt)
              .max(Comparator.naturalOrder())
              .orElseThrow()
              .plus(KEPT);
      if (due.isAfter(inputs.now())) {
        plan.wakeAt(job.id(), due);
      } else {
        plan.remove(job.name() + " -> removed   it has ended", Service.KIND, job.id());
      }
    }
    return plan.plan();
  }

  private static boolean isRemovedAtEnd(Service job) {
    return job.labels().containsKey(ComposeLabels.AUTO_REMOVE)
        && job.spec().mode().isJob()
        && job.stack().isEmpty();
  }
}
