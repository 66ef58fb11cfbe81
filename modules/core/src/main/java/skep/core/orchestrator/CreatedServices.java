package skep.core.orchestrator;

import skep.model.ComposeLabels;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Services that `compose create` has made. Their tasks get a node and a container whatever their
/// dependencies do, and stay at desired state READY until [ComposeLabels#CREATED] is removed.
final class CreatedServices {
  private CreatedServices() {}

  /// Whether the task must not be started yet. Other tasks wait for their dependencies before they
  /// get a node; these have one already.
  static boolean holds(Service service, Task task) {
    return ComposeLabels.isCreated(service.labels())
        || (task.state() != TaskState.NEW
            && service.rollout().hold().filter(hold -> hold.released().index() == 0).isPresent());
  }
}
