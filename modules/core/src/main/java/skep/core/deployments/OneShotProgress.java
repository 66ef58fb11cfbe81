package skep.core.deployments;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.model.ComposeOrder;
import skep.model.ComposeOrder.OrderRole;
import skep.model.Node;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.RestartCondition;

/// How far the current version of an awaited one-shot is. That it runs is never enough.
///
/// @param failed its latest task that has failed
/// @param hasGivenUp whether it will not complete
public record OneShotProgress(boolean isComplete, Optional<TaskHealth> failed, boolean hasGivenUp) {

  /// @param health with all tasks of the service
  static OneShotProgress of(ServiceHealth health, Function<String, Optional<Node>> nodes) {
    var service = health.service();
    var slots =
        health.slots().stream()
            .filter(slot -> slot.getFirst().task().desiredState() != TaskState.REMOVE)
            .filter(slot -> !service.isOutdated(slot.getFirst().task(), nodes))
            .map(OneShotProgress::newestVersion)
            .toList();
    var open =
        slots.stream()
            .filter(
                slot -> slot.stream().noneMatch(row -> row.task().state() == TaskState.COMPLETE))
            .toList();
    var mode = service.spec().mode();
    long wanted = mode.isReplicated() ? mode.replicas() : Math.max(1, slots.size());
    var failed =
        open.stream()
            .filter(slot -> !ServiceHealth.isTryingAnotherNode(slot))
            .flatMap(List::stream)
            .filter(TaskHealth::isFailed)
            .findFirst();
    // Stored tasks may include a restart of such a one-shot by an earlier version of skep.
    boolean isOnce = ComposeOrder.of(service.spec()).role() == OrderRole.ONCE;
    boolean hasEnded =
        open.stream()
            .map(List::getFirst)
            .anyMatch(row ->
                row.task().desiredState() == TaskState.SHUTDOWN
                    && (row.isFailed() || !mayRestart(row)));
    return new OneShotProgress(
        slots.size() - open.size() >= wanted, failed, hasEnded || (isOnce && failed.isPresent()));
  }

  private static boolean mayRestart(TaskHealth row) {
    return row.task().spec().restartPolicy().condition() != RestartCondition.NONE;
  }

  private static List<TaskHealth> newestVersion(List<TaskHealth> slot) {
    var version = slot.getFirst().task().specVersion();
    return slot.stream().filter(row -> row.task().specVersion().equals(version)).toList();
  }
}
