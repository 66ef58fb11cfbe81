package skep.shell.service;

import java.util.List;
import java.util.Optional;
import skep.model.Service.UpdateStatus;
import skep.project.kit.Exit;
import skep.project.kit.UserError;
import skep.spec.StartTimeout;
import skep.view.CauseText;
import skep.view.ServiceHealth;
import skep.view.TaskHealth;

/// Ends the wait for a service when one of its tasks exceeds its [StartTimeout]. Used for one wait.
final class OverdueStarts {
  /// Ids of the tasks that had failed before the wait began. Their successors get their own time.
  private Optional<List<String>> earlier = Optional.empty();

  /// @throws UserError if a task is overdue
  void check(ServiceHealth health) {
    var service = health.service();
    var overdue =
        health.tasks().stream()
            .filter(row -> row.awaitsHealth() || row.isFailed())
            .filter(row -> StartTimeout.isExceeded(service, row.task()))
            .toList();
    if (earlier.isEmpty()) {
      earlier =
          Optional.of(
              overdue.stream().filter(TaskHealth::isFailed).map(row -> row.task().id()).toList());
    }
    for (var row : overdue) {
      if (!earlier.get().contains(row.task().id()) && !willRollBack(health, row)) {
        throw new UserError(
            Exit.FAILED,
            row.name() + ": " + (row.isFailed() ? row.error() : CauseText.of(health, row)),
            "see `skep service logs %s`; for more time, set the label %s"
                .formatted(health.name(), StartTimeout.LABEL));
      }
    }
  }

  /// Then the wait goes on until the previous version runs, and fails afterwards.
  private static boolean willRollBack(ServiceHealth health, TaskHealth row) {
    var service = health.service();
    return !StartTimeout.hasData(row.task().spec())
        && service.updateRules().failureAction().equals("rollback")
        && service.updateStatus().filter(UpdateStatus::isActive).isPresent();
  }
}
