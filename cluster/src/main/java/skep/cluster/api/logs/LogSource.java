package skep.cluster.api.logs;

import java.util.Optional;
import skep.model.Node;
import skep.model.Task;
import skep.model.Task.TaskState;

/// A log that one node has: of a task, or of the requests that the node answered.
///
/// @param id of the task or node
/// @param nodeId empty: no node has it yet
record LogSource(String id, String nodeId, Optional<Task> task) {
  static LogSource of(Task task) {
    return new LogSource(task.id(), task.nodeId().orElse(""), Optional.of(task));
  }

  static LogSource of(Node node) {
    return new LogSource(node.id(), node.id(), Optional.empty());
  }

  boolean hasBegun() {
    return !nodeId.isEmpty()
        && task.stream().allMatch(task -> task.state().compareTo(TaskState.STARTING) >= 0);
  }

  /// Whether nothing will be added to it.
  boolean isComplete() {
    return task.filter(task -> task.state().isTerminal()).isPresent();
  }
}
