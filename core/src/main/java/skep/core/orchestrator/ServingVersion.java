package skep.core.orchestrator;

import java.util.Comparator;
import java.util.Optional;
import skep.core.canary.Canaries;
import skep.core.store.ClusterState;
import skep.model.Constraint;
import skep.model.Network;
import skep.model.Service;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.Secret;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.spec.StartTimeout;

/// Chooses the earlier task that a new task copies after the update of a `skep up` service was
/// given up, or while it waits for its canary. An empty result means the service's current
/// template.
record ServingVersion(ClusterState state, Service service, Slot slot) {

  /// For a task that follows the slot's newest.
  Optional<Task> ofSuccessor() {
    if (!keepsOldVersion()) {
      return Optional.empty();
    }
    return slot.newest()
        .flatMap(newest -> isOld(newest) ? Optional.of(newest) : neverReplacedBy(newest));
  }

  /// For the first task of a free slot. The slot of a node that was drained long ago may have a
  /// version that serves no more, so a running task comes first.
  Optional<Task> ofFreeSlot() {
    if (!keepsOldVersion() || service.hold().isPresent()) {
      return ofSuccessor();
    }
    boolean isUpdated = slot.newest().isPresent() && ofSuccessor().isEmpty();
    return state.tasksOfService(service.id()).values().stream()
        .filter(task -> !isUpdated && NodeFitness.isRunning(state, task))
        .filter(task -> isOld(task) && canRunAgain(task))
        .min(Comparator.comparing(Task::createdAt))
        .or(this::ofSuccessor);
  }

  private boolean keepsOldVersion() {
    return Slot.isUpdateGivenUp(service) || Canaries.of(state, service).isPresent();
  }

  /// The old task that `successor` was to replace, if it ended for another reason.
  private Optional<Task> neverReplacedBy(Task successor) {
    return slot.tasks().stream()
        .filter(_ -> service.hold().isEmpty())
        .filter(task -> task.desiredState() == TaskState.SHUTDOWN && isOld(task))
        .max(Comparator.comparing(Task::updatedAt).thenComparing(Task::createdAt))
        .filter(old -> hasOutlasted(old, successor) || hasDiedBeside(old, successor))
        .filter(this::canRunAgain);
  }

  /// A global task that served on after its successor was given up, until its node was drained.
  private boolean hasOutlasted(Task old, Task successor) {
    return slot.nodeId().isPresent()
        && !successor.isLive()
        && old.updatedAt().isAfter(successor.updatedAt());
  }

  /// Not if the successor may have changed data, nor if the old version kept crashing: the new one
  /// may be the fix, and need another attempt.
  private boolean hasDiedBeside(Task old, Task successor) {
    boolean isLost = old.state() == TaskState.RUNNING && !NodeFitness.mayBeRunning(state, old);
    return UpdateProgress.hasFailed(successor)
        && !StartTimeout.hasData(successor.spec())
        && (isLost || UpdateProgress.hasFailed(old))
        && old.updatedAt().isAfter(successor.createdAt())
        && Restarts.failuresBefore(old, old.updatedAt()) == 0;
  }

  /// Whether the networks and files of `old` still exist, and a global slot's node suits it.
  private boolean canRunAgain(Task old) {
    var spec = old.spec();
    return spec.networkIds().stream().allMatch(this::isUsable)
        && spec.containerSpec().files().stream().allMatch(file -> isStored(file.id()))
        && slot.nodeId().flatMap(state::node).stream()
            .allMatch(node -> Constraint.allMet(spec.placement().constraints(), node));
  }

  private boolean isUsable(String networkId) {
    return state.object(Network.KIND, networkId).filter(found -> !found.isLeaving()).isPresent();
  }

  private boolean isStored(String fileId) {
    return state.object(Secret.KIND, fileId).isPresent()
        || state.object(Config.KIND, fileId).isPresent();
  }

  private boolean isOld(Task task) {
    return service.isOutdated(task, state::node);
  }
}
