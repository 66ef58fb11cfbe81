package skep.core.orchestrator;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.store.ClusterState;
import skep.model.ComposeOrder;
import skep.model.Node.Availability;
import skep.model.RemovedService;
import skep.model.RunState;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Stops tasks in the reverse order of `depends_on`. A task *leaves* when its service is removed or
/// has no replicas, or when its node is drained. It is told to stop only after the leaving tasks of
/// its dependents in the stack have ended or are overdue. Until then its desired state stays
/// RUNNING, so it keeps its names and its place in all tables.
///
/// An instance serves one state. Not thread-safe.
public final class StopOrder {
  /// How long the removal of a single service waits for those of its dependents. Docker's client
  /// removes a stack service by service, in the order of their names.
  static final Duration GATHER_TIME = Duration.ofSeconds(2);

  private final ClusterState state;
  private final Instant now;

  /// These two are filled on demand, by stack and by service id.
  private final SortedMap<String, List<Member>> stacks = new TreeMap<>();

  private final SortedMap<String, Optional<Instant>> deadlines = new TreeMap<>();

  /// A service of a stack, which may be removed.
  private record Member(String id, String name, String stack, Collection<String> dependencies) {
    static Member of(Service service) {
      var dependencies = ComposeOrder.of(service.spec()).dependencies().keySet();
      return new Member(service.id(), service.name(), service.stack(), dependencies);
    }

    static Member of(RemovedService removed) {
      return new Member(removed.id(), removed.name(), removed.stack(), removed.dependencies());
    }
  }

  StopOrder(ClusterState state, Instant now) {
    this.state = state;
    this.now = now;
  }

  /// What to store when `service` is removed; empty if it has no place in an order.
  ///
  /// @param isSingle see [RemovedService#isSingle]
  public static Optional<RemovedService> remainder(
      ClusterState state, Service service, boolean isSingle, Instant now) {
    boolean isOrdered =
        ComposeOrder.hasDependencies(service.spec())
            || !new StopOrder(state, now).dependents(Member.of(service)).isEmpty();
    return isOrdered ? Optional.of(RemovedService.of(service, isSingle, now)) : Optional.empty();
  }

  /// Ids of the services with a task that leaves and has not been told to stop.
  public static NavigableSet<String> waiting(ClusterState state) {
    var ofServices =
        Stream.concat(
                state.all(RemovedService.KIND).keySet().stream(),
                state.services().values().stream().filter(StopOrder::isStopped).map(Service::id))
            .flatMap(id -> state.tasksOfService(id).values().stream());
    var ofNodes =
        state.nodes().values().stream()
            .filter(node -> node.spec().availability() != Availability.ACTIVE)
            .flatMap(node -> state.tasksOfNode(node.id()).values().stream())
            .filter(task -> isDrained(state, task));
    var ids = new TreeSet<String>();
    Stream.concat(ofServices, ofNodes)
        .filter(task -> task.isLive() && runs(state, task))
        .forEach(task -> ids.add(task.serviceId()));
    return ids;
  }

  /// Whether the service is removed or has no replicas.
  public static boolean isLeaving(ClusterState state, String serviceId) {
    return state.service(serviceId).map(StopOrder::isStopped).orElse(true);
  }

  /// Whether the task's node is told that its service leaves, see [TaskOrders#isLeaving].
  public static boolean isMarked(ClusterState state, Task task) {
    return task.isLive() && isLeaving(state, task.serviceId());
  }

  /// Whether `task` leaves and has to keep running for now; if so, schedules a check.
  boolean holds(Task task, PlanBuilder plan) {
    if (!task.isLive() || !runs(state, task) || !leaves(task)) {
      return false;
    }
    var deadline = deadlines.computeIfAbsent(task.serviceId(), this::deadline);
    deadline.ifPresent(at -> plan.wakeAt(task.serviceId(), at));
    return deadline.isPresent();
  }

  /// Whether the record is still of use; if only for a time, schedules a check. It is kept for the
  /// whole stack, because a finished one-shot links other services. A new service takes over its
  /// name, which must not lead to both.
  boolean needs(RemovedService removed, PlanBuilder plan) {
    if (state.serviceIds().containsKey(removed.name())) {
      return false;
    }
    var gathered = gatherEnd(removed.stack());
    gathered.ifPresent(at -> plan.wakeAt(removed.id(), at));
    return gathered.isPresent()
        || removedOf(removed.stack()).anyMatch(each -> running(each.id()).findAny().isPresent());
  }

  /// When the service stops waiting at the latest; empty if it waits for nothing.
  private Optional<Instant> deadline(String serviceId) {
    var removed = state.object(RemovedService.KIND, serviceId);
    if (removed.filter(it -> state.serviceIds().containsKey(it.name())).isPresent()) {
      return Optional.empty();
    }
    var gathered = removed.flatMap(it -> gatherEnd(it.stack()));
    return state.service(serviceId).map(Member::of).or(() -> removed.map(Member::of)).stream()
        .flatMap(own -> dependents(own).stream())
        .flatMap(this::running)
        .flatMap(task -> (leaves(task) ? overdueAt(task) : gathered).stream())
        .max(Instant::compareTo);
  }

  /// Empty if it is overdue. The time of a task that waits itself has not begun.
  private Optional<Instant> overdueAt(Task task) {
    var limit = task.stopLimit().plus(SlotKeeper.STOP_MARGIN);
    return endOf(task.isLive() ? now : task.updatedAt(), limit);
  }

  private Optional<Instant> gatherEnd(String stack) {
    return removedOf(stack)
        .filter(RemovedService::isSingle)
        .flatMap(removed -> endOf(removed.updatedAt(), GATHER_TIME).stream())
        .max(Instant::compareTo);
  }

  /// Empty if the time is over. A start far ahead was written with a wrong clock.
  private Optional<Instant> endOf(Instant start, Duration time) {
    var end = start.plus(time);
    return end.isAfter(now) && start.isBefore(now.plus(time)) ? Optional.of(end) : Optional.empty();
  }

  /// Ids of the services that depend on this one, also through others. Those in a cycle with it are
  /// left out, so they stop together.
  private NavigableSet<String> dependents(Member own) {
    var members = stacks.computeIfAbsent(own.stack(), this::withDependencies);
    var found =
        reached(
            own,
            to -> members.stream().filter(it -> it.dependencies().contains(to.name())).toList());
    found.removeAll(
        reached(
            own,
            from ->
                members.stream().filter(it -> from.dependencies().contains(it.name())).toList()));
    return found;
  }

  private static NavigableSet<String> reached(Member first, Function<Member, List<Member>> next) {
    var ids = new TreeSet<String>();
    var open = new ArrayDeque<>(List.of(first));
    while (!open.isEmpty()) {
      var member = open.remove();
      if (ids.add(member.id())) {
        open.addAll(next.apply(member));
      }
    }
    return ids;
  }

  private List<Member> withDependencies(String stack) {
    var services =
        state.services().values().stream()
            .filter(service -> ComposeOrder.hasDependencies(service.spec()))
            .filter(service -> service.stack().equals(stack));
    return Stream.concat(services.map(Member::of), removedOf(stack).map(Member::of)).toList();
  }

  private Stream<RemovedService> removedOf(String stack) {
    return state.all(RemovedService.KIND).values().stream()
        .filter(removed -> removed.stack().equals(stack));
  }

  private Stream<Task> running(String serviceId) {
    return state.tasksOfService(serviceId).values().stream().filter(task -> runs(state, task));
  }

  private boolean leaves(Task task) {
    return isLeaving(state, task.serviceId()) || isDrained(state, task);
  }

  private static boolean runs(ClusterState state, Task task) {
    return task.state().compareTo(TaskState.STARTING) >= 0 && NodeFitness.mayBeRunning(state, task);
  }

  private static boolean isStopped(Service service) {
    return !service.spec().mode().isJob() && RunState.of(service).isScaledToZero();
  }

  private static boolean isDrained(ClusterState state, Task task) {
    return task.nodeId()
        .flatMap(state::node)
        .filter(node -> NodeFitness.isDrainedOf(state, task, node))
        .isPresent();
  }
}
