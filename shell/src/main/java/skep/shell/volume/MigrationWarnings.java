package skep.shell.volume;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.model.ComposeOrder;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.shell.command.CommandContext;

/// Tells that data comes back from before the last run of a migration.
final class MigrationWarnings {
  /// Also ends a circle of dependencies.
  private static final int DEPTH_MAX = 5;

  private MigrationWarnings() {}

  /// A migration is a one-shot that has the data itself, or depends on a service that has it.
  ///
  /// @param users names of the services that mount the volumes
  /// @param dataTime when the data was copied
  static void print(CommandContext context, Collection<String> users, Instant dataTime) {
    if (users.isEmpty()) {
      return;
    }
    var services = context.get(ServicesApi.list());
    for (var service : services) {
      if (ComposeOrder.of(service.spec()).isOneShot()
          && reaches(service, users, services, DEPTH_MAX)
          && lastRun(context, service).filter(dataTime::isBefore).isPresent()) {
        context.warn(
            "warning: %1$s has run since this data was copied, so the data may lack its changes; repeat it afterwards: skep restart %1$s"
                .formatted(service.name()));
      }
    }
  }

  private static boolean reaches(
      Service service, Collection<String> users, List<Service> all, int depth) {
    var dependencies = ComposeOrder.of(service.spec()).dependencies().keySet();
    return users.contains(service.name())
        || (depth > 0
            && all.stream()
                .filter(other -> dependencies.contains(other.name()))
                .anyMatch(other -> reaches(other, users, all, depth - 1)));
  }

  private static Optional<Instant> lastRun(CommandContext context, Service service) {
    return context.get(TasksApi.ofService(service.id())).stream()
        .filter(task -> task.state() == TaskState.COMPLETE)
        .map(Task::updatedAt)
        .max(Instant::compareTo);
  }
}
