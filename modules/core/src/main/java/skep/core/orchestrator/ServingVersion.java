package skep.core.orchestrator;

import java.util.Comparator;
import java.util.Optional;
import skep.core.canary.Trials;
import skep.core.store.ClusterState;
import skep.model.ClusterObject.Version;
import skep.model.Constraint;
import skep.model.Network;
import skep.model.Service;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.Secret;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec;
import skep.model.Trial;
import skep.spec.StartTimeout;

/// Chooses the earlier version that a new task gets after the update of a `skep up` service was
/// given up, or while it waits for its canary. An empty result means the service's current
/// template.
record ServingVersion(ClusterState state, Service service, Slot slot) {

  /// For a task that follows the slot's newest.
  Optional<Blueprint> ofSuccessor() {
    if (!keepsOldVersion()) {
      return Optional.empty();
    }
    return slot.newest()
        .flatMap(newest -> isOld(newest) ? Optional.of(newest) : neverReplacedBy(newest))
        .map(Blueprint::of)
        .or(() -> hasLoneCanary() ? ofLoneCanary() : Optional.empty());
  }

  /// For the first task of a free slot. The slot of a node that was drained long ago may have a
  /// version that serves no more, so a running task comes first.
  Optional<Blueprint> ofFreeSlot() {
    if (!keepsOldVersion() || service.rollout().isHeld()) {
      return ofSuccessor();
    }
    if (slot.newest().isPresent() && ofSuccessor().isEmpty()) {
      return Optional.empty();
    }
    return state.tasksOfService(service.id()).values().stream()
        .filter(task -> NodeFitness.isRunning(state, task))
        .filter(task -> isOld(task) && canRunAgain(task.spec()))
        .min(Comparator.comparing(Task::createdAt))
        .map(Blueprint::of)
        .or(this::ofSuccessor)
        .or(this::stored);
  }

  /// Whether the slot's task is a canary whose old task has ended or lost its node.
  boolean hasLoneCanary() {
    return !service.rollout().isHeld()
        && Trials.of(state, service).canary().isPresent()
        && slot.newest().filter(newest -> !isOld(newest)).isPresent()
        && Handover.serving(state, service, slot).isEmpty();
  }

  /// For the task that takes the place of a lone canary. A slot with data that has lost its old
  /// task in an earlier update does not go back.
  Optional<Blueprint> ofLoneCanary() {
    var old =
        slot.tasks().reversed().stream()
            .filter(task -> isOld(task) && task.desiredState() == TaskState.RUNNING)
            .findFirst();
    if (old.isPresent()) {
      return old.filter(task -> canRunAgain(task.spec())).map(Blueprint::of);
    }
    boolean isPlanned = Trials.of(state, service).trial().filter(Trial::previousServes).isPresent();
    return isPlanned || !Trials.hasData(service) ? stored() : Optional.empty();
  }

  /// The version that serves, when no task of it is left to copy.
  private Optional<Blueprint> stored() {
    var earlier = new Version(service.specVersion().index() - 1);
    return Trials.of(state, service)
        .serving()
        .map(spec -> Blueprint.of(state, service.withSpec(spec).withSpecVersion(earlier)))
        .filter(blueprint -> canRunAgain(blueprint.spec()));
  }

  private boolean keepsOldVersion() {
    return slot.keepsOldVersion(state, service) || Trials.of(state, service).canary().isPresent();
  }

  /// The old task that `successor` was to replace, if it ended for another reason.
  private Optional<Task> neverReplacedBy(Task successor) {
    return slot.tasks().stream()
        .filter(_ -> !service.rollout().isHeld())
        .filter(task -> task.desiredState() == TaskState.SHUTDOWN && isOld(task))
        .max(Comparator.comparing(Task::updatedAt).thenComparing(Task::createdAt))
        .filter(old -> hasOutlasted(old, successor) || hasDiedBeside(old, successor))
        .filter(old -> canRunAgain(old.spec()));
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

  /// Whether the networks and files of `spec` still exist, and a global slot's node suits it.
  private boolean canRunAgain(TaskSpec spec) {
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
