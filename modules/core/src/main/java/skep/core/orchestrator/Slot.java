package skep.core.orchestrator;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import skep.core.store.ClusterState;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;

/// A slot of a service, with all tasks that were ever in it. The newest task that is not being
/// removed represents the slot: either it should run, or it has ended for good and keeps the slot
/// occupied (restart policy). Without such a task the slot is free.
///
/// After a rollback, the newer tasks are kept, because their errors and logs explain the failure.
///
/// @param number from 1; 0 for a global service
/// @param nodeId the slot's node; only for a global service
/// @param tasks newest first, including those being removed; see {@link #in} for the exception
record Slot(int number, Optional<String> nodeId, List<Task> tasks) {
  private static final Comparator<Task> NEWEST_FIRST =
      Comparator.comparing(Task::createdAt).thenComparing(Task::id).reversed();

  Slot {
    tasks = List.copyOf(tasks);
  }

  /// Slots by number of a replicated service's tasks.
  static SortedMap<Integer, Slot> byNumber(Collection<Task> tasks) {
    var slots = new TreeMap<Integer, Slot>();
    grouped(tasks, Task::slot)
        .forEach((number, group) -> slots.put(number, new Slot(number, Optional.empty(), group)));
    return slots;
  }

  /// Slots by node id of a global service's tasks.
  static SortedMap<String, Slot> byNode(Collection<Task> tasks) {
    var slots = new TreeMap<String, Slot>();
    grouped(tasks, task -> task.nodeId().orElse(""))
        .forEach((node, group) -> slots.put(node, new Slot(0, Optional.of(node), group)));
    return slots;
  }

  private static <K extends Comparable<K>> SortedMap<K, List<Task>> grouped(
      Collection<Task> tasks, Function<Task, K> key) {
    var groups = new TreeMap<K, List<Task>>();
    for (var task : tasks) {
      groups.computeIfAbsent(key.apply(task), absent -> new ArrayList<>(2)).add(task);
    }
    groups.values().forEach(group -> group.sort(NEWEST_FIRST));
    return groups;
  }

  /// The slot with an older task in front, if that has outlasted the tasks that were to replace it:
  /// after a rollback or a further update, or when they were given up.
  Slot in(ClusterState state, Service service) {
    if (tasks.size() < 2) {
      return this;
    }
    var sorted = new ArrayList<>(tasks);
    sorted.sort(NEWEST_FIRST);
    var byAge = new Slot(number, nodeId, sorted);
    var survivor = byAge.newest().flatMap(newest -> byAge.survivor(state, service, newest));
    if (survivor.isEmpty()) {
      return byAge;
    }
    sorted.remove(survivor.get());
    sorted.addFirst(survivor.get());
    return new Slot(number, nodeId, sorted);
  }

  private Optional<Task> survivor(ClusterState state, Service service, Task newest) {
    boolean isGivenUp =
        keepsOldVersion(state, service)
            || (newest.desiredState().compareTo(TaskState.RUNNING) > 0
                && !(Restarts.endedByItself(newest)
                    && newest.specVersion().equals(service.specVersion())));
    return tasks.reversed().stream()
        .filter(task -> task.desiredState() == TaskState.RUNNING && !task.id().equals(newest.id()))
        .filter(task ->
            (!service.spec().mode().isJob() && Handover.isSameVersion(state, service, task, newest))
                ? isMoveCancelled(state, task, newest)
                : isGivenUp
                    || (service.isOutdated(newest, state::node) && canStay(state, service, task)))
        .findFirst()
        .or(() -> endedWithNode(newest).filter(_ -> keepsOldVersion(state, service)));
  }

  /// Whether `old` keeps the slot although `successor` was to take over on another node, as when a
  /// drained node is activated again or a silent node returns. A successor that has a node stays
  /// until the returned node has had the time to report on `old`.
  private static boolean isMoveCancelled(ClusterState state, Task old, Task successor) {
    return successor.desiredState().compareTo(TaskState.RUNNING) > 0
        || (NodeFitness.isHealthy(state, old)
            && NodeFitness.evictionReason(state, old).isEmpty()
            && (!LostContact.isNoted(old) || successor.nodeId().isEmpty()));
  }

  /// Whether `old` keeps the slot when its successor has become outdated. Under `skep up` it does
  /// so even if it is outdated too: the successor has not passed its trial, and a former canary
  /// would get a full share of the requests until the rollout reaches this slot.
  private static boolean canStay(ClusterState state, Service service, Task old) {
    return service.isOutdated(old, state::node)
        ? Handover.appliesTo(service) && NodeFitness.isHealthy(state, old)
        : NodeFitness.isRunning(state, old);
  }

  /// An old task that outlasted `newest` until its host went down. Its own report has shut it down.
  private Optional<Task> endedWithNode(Task newest) {
    if (newest.desiredState() != TaskState.SHUTDOWN) {
      return Optional.empty();
    }
    return tasks.stream()
        .filter(task -> task.desiredState() == TaskState.SHUTDOWN)
        .filter(LostContact::hasEndedWithNode)
        .filter(task -> task.updatedAt().isAfter(newest.createdAt()))
        .findFirst();
  }

  /// Whether slots that still have their old task stay at its version. A paused update of a `skep
  /// up` service is not tried again: each attempt could take requests, or the old task's place. A
  /// hold ends the update before it in the same way.
  static boolean isUpdateGivenUp(Service service) {
    return Handover.appliesTo(service)
        && (service.rollout().isHeld() || service.rollout().isPaused());
  }

  /// Whether the slot stays at the version of its old task, because the update was given up, or
  /// because its [ClusterRelease] waits for another member.
  boolean keepsOldVersion(ClusterState state, Service service) {
    return isUpdateGivenUp(service)
        || (!tasks.isEmpty()
            && new ClusterRelease(state, service).awaitedBy(tasks.getFirst().name()).isPresent());
  }

  /// The task that represents the slot; empty when the slot is free.
  Optional<Task> newest() {
    for (var task : tasks) {
      if (task.desiredState() != TaskState.REMOVE) {
        return Optional.of(task);
      }
    }
    return Optional.empty();
  }

  boolean isRunning() {
    return newest().filter(task -> task.isLive() && task.state() == TaskState.RUNNING).isPresent();
  }

  /// Whether the scheduler has looked for a node for `task` and found none.
  static boolean lacksNode(Task task) {
    return task.isLive() && task.state() == TaskState.PENDING && !task.status().err().isEmpty();
  }

  /// Whether the slot's task has no node, and no older task runs in its place.
  boolean isUnplaced() {
    return newest().filter(Slot::lacksNode).isPresent()
        && tasks.stream().noneMatch(task -> task.isLive() && task.state() == TaskState.RUNNING);
  }
}
