package skep.core.orchestrator;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.core.volumes.VolumeFacts;
import skep.model.ComposeOrder;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.spec.DataMounts;
import skep.spec.StartTimeout;

/// A slot of a `skep up` service whose old task serves while its successor gets ready:
///
/// 1. The successor gets a node, its image, files and container, and waits at READY.
/// 2. The node of the old task probes its ports and memory.
/// 3. In stop-first order the old task stops, which ends the handover. In start-first order the
///    successor starts.
/// 4. The old task stops when the successor has been RUNNING for the monitor time.
///
/// A task that [#mayMove] leaves a drained node by the same steps. Such a *move* must end: the old
/// task also stops when its successor finds no node, fails or is overdue. On a rebooting node it
/// outlasts a successor that fails or is overdue, because `bootstrap reboot` cancels the move at
/// its own deadline.
///
/// Nothing of this is stored: each step follows from the two tasks.
public record Handover(ClusterState state, Service service, Task old, Task successor) {

  /// How long a successor may report the same obstacle to its preparation.
  private static final Duration OBSTACLE_TIMEOUT = Duration.ofMinutes(1);

  /// Whether the service's tasks are replaced in this way. Those of a job never are.
  public static boolean appliesTo(Service service) {
    return service.rules().handsOver() && !service.spec().mode().isJob();
  }

  /// All handovers of a service.
  public static List<Handover> of(ClusterState state, Service service) {
    if (!appliesTo(service)) {
      return List.of();
    }
    return slots(state, service).flatMap(slot -> of(state, service, slot).stream()).toList();
  }

  private static Stream<Slot> slots(ClusterState state, Service service) {
    var tasks = state.tasksOfService(service.id()).values();
    var slots =
        service.spec().mode().isReplicated()
            ? Slot.byNumber(tasks).values()
            : Slot.byNode(tasks).values();
    return slots.stream().map(slot -> slot.in(state, service));
  }

  /// Returns the slots of a stop-first update under Swarm's rules whose old task [#awaitsNode]. Of
  /// the steps of a handover, they share only the placement of the successor.
  public static List<Handover> awaitingNode(ClusterState state, Service service) {
    if (appliesTo(service) || service.updateStatus().isEmpty()) {
      return List.of();
    }
    return slots(state, service)
        .flatMap(slot ->
            slot.tasks().stream()
                .skip(1)
                .map(old -> new Handover(state, service, old, slot.tasks().getFirst())))
        .filter(it -> awaitsNode(state, service, it.old, it.successor))
        .filter(it -> !UpdateOrder.startsFirst(state, service, it.old))
        .toList();
  }

  /// Returns whether `old`, of a service under Swarm's rules, keeps running because `successor` has
  /// no node yet.
  static boolean awaitsNode(ClusterState state, Service service, Task old, Task successor) {
    return !appliesTo(service)
        && !service.spec().mode().isJob()
        && successor.isLive()
        && successor.state().compareTo(TaskState.ASSIGNED) < 0
        && staysRunning(state, old);
  }

  static Optional<Handover> of(ClusterState state, Service service, Slot slot) {
    if (slot.tasks().size() < 2) {
      return Optional.empty();
    }
    return slot.newest()
        .flatMap(newest ->
            serving(state, service, slot)
                .filter(old -> !old.id().equals(newest.id()))
                .or(() -> moving(state, service, slot))
                .filter(old -> !old.id().equals(newest.id()))
                .map(old -> new Handover(state, service, old, newest)));
  }

  /// Whether `task` has to leave a node that still runs it, and may serve until its successor on
  /// another node does.
  public static boolean mayMove(ClusterState state, Service service, Task task) {
    return appliesTo(service)
        && task.slot() > 0
        && NodeFitness.isRunning(state, task)
        && NodeFitness.evictionReason(state, task).isPresent()
        && NodeFitness.followedReason(state, task).isEmpty()
        && !StartTimeout.hasData(task.spec())
        && new VolumeFacts(state).needs(task).isEmpty()
        && !ComposeOrder.of(service.spec()).isOneShot()
        && UpdateOrder.planned(state, service, task).isStartFirst();
  }

  /// The slot's oldest task that [#mayMove].
  static Optional<Task> moving(ClusterState state, Service service, Slot slot) {
    return slot.tasks().stream()
        .filter(task -> mayMove(state, service, task))
        .min(Comparator.comparing(Task::createdAt));
  }

  /// Whether two tasks run the same version, so that one does not update the other.
  static boolean isSameVersion(ClusterState state, Service service, Task one, Task other) {
    return one.specVersion().equals(other.specVersion())
        || !(service.isOutdated(one, state::node) || service.isOutdated(other, state::node));
  }

  /// Whether the old task has to leave its node.
  boolean isMove() {
    return NodeFitness.evictionReason(state, old).isPresent();
  }

  /// Until when the old task of a move serves, as far as is known now.
  Instant moveEndsAt(Instant now) {
    if (Slot.lacksNode(successor)) {
      return now;
    }
    // The old task's node may be left because it hangs, and then it never sends its probe.
    if (isWaitingToStart() && !isPrepared()) {
      return afterLastChange(OBSTACLE_TIMEOUT, now);
    }
    if (old.nodeId().flatMap(state::node).filter(Node::isRebooting).isPresent()) {
      return endsAt(now).orElse(now.plus(OBSTACLE_TIMEOUT));
    }
    if (!successor.isLive() || successor.unhealthy().isPresent()) {
      return now;
    }
    if (hasObstacle()) {
      return afterLastChange(OBSTACLE_TIMEOUT, now);
    }
    var timeout = StartTimeout.of(service.labels()).orElse(OBSTACLE_TIMEOUT);
    return endsAt(now).orElseGet(() -> after(successor.createdAt(), timeout, now));
  }

  /// The task of an earlier version that a successor has to leave running: of several the oldest,
  /// because the others have not lasted yet.
  static Optional<Task> serving(ClusterState state, Service service, Slot slot) {
    if (!appliesTo(service)) {
      return Optional.empty();
    }
    return slot.tasks().stream()
        .filter(task -> !task.specVersion().equals(service.specVersion()))
        .filter(task -> staysRunning(state, task))
        .min(Comparator.comparing(Task::createdAt));
  }

  /// Whether the old task has ended or lost its node while the successor finds none. Only the old
  /// version can fill the slot then.
  static boolean isLostBeforePlacement(ClusterState state, Service service, Slot slot) {
    return appliesTo(service)
        && slot.newest().filter(Slot::lacksNode).isPresent()
        && serving(state, service, slot).isEmpty()
        && slot.tasks().stream()
            .filter(task -> !task.specVersion().equals(service.specVersion()))
            .filter(task -> task.desiredState() == TaskState.RUNNING)
            .filter(task -> !isSameVersion(state, service, task, slot.newest().orElseThrow()))
            .anyMatch(task -> Restarts.endedByItself(task) || hasLostNode(state, task));
  }

  /// Not for a task with volumes or after a change of labels: a move of the data or of the label
  /// may be what the successor waits for.
  private static boolean hasLostNode(ClusterState state, Task task) {
    return !DataMounts.hasVolumes(task.spec())
        && NodeFitness.evictionReason(state, task).isPresent()
        && task.nodeId().flatMap(state::node).filter(NodeFitness::isOpen).isEmpty();
  }

  private static boolean staysRunning(ClusterState state, Task task) {
    return NodeFitness.isRunning(state, task) && NodeFitness.evictionReason(state, task).isEmpty();
  }

  /// Whether the old task's node is to probe it, or has done so for this successor.
  public boolean needsProbe() {
    return isWaitingToStart() && old.nodeId().flatMap(state::node).isPresent();
  }

  private boolean isWaitingToStart() {
    return successor.state() == TaskState.READY && successor.desiredState() == TaskState.READY;
  }

  /// Whether the first two steps are done.
  boolean isPrepared() {
    return isWaitingToStart() && isSuccessorConnected() && (!needsProbe() || isProbed());
  }

  private boolean isProbed() {
    return old.probe().filter(probe -> probe.successorId().equals(successor.id())).isPresent();
  }

  /// Returns whether the old task had to stop first, but the successor was allowed to start without
  /// the steps, because the old task's node was silent.
  boolean hasSkippedStop() {
    return successor.isLive()
        && successor.desiredState() == TaskState.RUNNING
        && successor.state().compareTo(TaskState.ASSIGNED) >= 0
        && !isProbed()
        && !isSameVersion(state, service, old, successor)
        && !order().isStartFirst();
  }

  private boolean isSuccessorConnected() {
    return successor.nodeId().flatMap(state::node).filter(VolumeFacts::isReady).isPresent();
  }

  /// The order that the specs call for.
  public UpdateOrder planned() {
    return UpdateOrder.planned(state, service, old);
  }

  /// Why the old task stops first although start-first was planned; empty if it does not.
  ///
  /// @param placed the successor with a node
  public Optional<String> lackOfRoom(Task placed) {
    return planned().isStartFirst()
        ? UpdateOrder.lackOfRoom(state, service, old, placed)
        : Optional.empty();
  }

  /// The order for a successor that is prepared.
  UpdateOrder order() {
    return lackOfRoom(successor).map(why -> new UpdateOrder(false, why)).orElseGet(this::planned);
  }

  /// When the successor will have been RUNNING for `time`; empty while it is not.
  Optional<Instant> lastedAt(Duration time, Instant now) {
    return staysRunning(state, successor)
            && successor.unhealthy().isEmpty()
            && isSuccessorConnected()
        ? Optional.of(afterLastChange(time, now))
        : Optional.empty();
  }

  /// When the old task may stop; empty until the successor runs.
  Optional<Instant> endsAt(Instant now) {
    return successor.state() == TaskState.COMPLETE
            && !hasServerExited()
            && !UpdateProgress.hasFailed(successor)
        ? Optional.of(now)
        : lastedAt(service.updateRules().monitorOrDefault(), now);
  }

  /// Whether the successor of a server has exited with 0, which is no success.
  boolean hasServerExited() {
    return successor.state() == TaskState.COMPLETE
        && !AwaitedPorts.of(state, service, successor).isEmpty();
  }

  /// When the update counts as failed, if the successor's node says why it cannot prepare it. The
  /// node retries without an end, for example when the files are nowhere.
  Optional<Instant> givesUpAt(Instant now) {
    return hasObstacle() && !isSameVersion(state, service, old, successor)
        ? Optional.of(afterLastChange(OBSTACLE_TIMEOUT, now))
        : Optional.empty();
  }

  private boolean hasObstacle() {
    return successor.isLive()
        && successor.state() == TaskState.PREPARING
        && !successor.status().err().isEmpty();
  }

  /// By the leader's clock, unlike the time in a status. A time far ahead was written with a wrong
  /// clock.
  private Instant afterLastChange(Duration time, Instant now) {
    return after(successor.updatedAt(), time, now);
  }

  private static Instant after(Instant start, Duration time, Instant now) {
    return start.isAfter(now.plus(time)) ? now : start.plus(time);
  }
}
