package skep.core.scheduler;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import skep.core.store.ClusterState;
import skep.core.upgrade.EarlierReservations;
import skep.core.volumes.HomeSearch;
import skep.core.volumes.VolumeFacts;
import skep.model.ClusterObject;
import skep.model.Constraint;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.model.Volume;
import skep.model.Volume.Home;

/// What the services of each project have on each node, for {@link ProjectNodes}. A project is
/// counted once, and after a placement only the services that it concerns. For states with the same
/// services and slots.
final class ProjectTally {
  private static final Comparator<Task> BY_AGE =
      Comparator.comparing(Task::createdAt).thenComparing(Task::id);

  private final VolumeFacts first;
  private final SortedSet<String> countedStacks = new TreeSet<>();

  /// By service id, for those that stay with their project.
  private final SortedMap<String, List<Share>> shares = new TreeMap<>();

  /// By {@link #key}.
  private final SortedMap<String, Long> sums = new TreeMap<>();

  private final List<ClusterObject> changed = new ArrayList<>();

  /// What a service may have on a node.
  enum Measure {
    HOME,
    /// It runs there. While its next task has no node yet, it ran there.
    POSITION,
    LAST_NODE,
    /// Reserved by waiting tasks that can use no other node.
    BOUND_CPUS,
    BOUND_MEMORY
  }

  record Share(Measure measure, String nodeId, long amount) {}

  ProjectTally(ClusterState state) {
    this.first = new VolumeFacts(state);
  }

  VolumeFacts facts(ClusterState state) {
    return first.at(state);
  }

  /// A task or a volume may differ in the state of the next {@link #update}.
  void changed(ClusterObject object) {
    if (!countedStacks.isEmpty()) {
      changed.add(object);
    }
  }

  /// Makes the sums of a stack those of this state.
  void update(VolumeFacts facts, String stack) {
    var stale = new TreeSet<String>();
    for (var object : changed) {
      var volumes = new ArrayList<String>();
      if (object instanceof Task task) {
        stale.add(task.serviceId());
        facts.mounts(task).forEach(user -> volumes.add(user.volume()));
      } else if (object instanceof Volume volume) {
        volumes.add(volume.name());
      }
      volumes.forEach(name -> facts.usersOf(name).forEach(user -> stale.add(user.service().id())));
    }
    changed.clear();
    if (countedStacks.add(stack)) {
      facts.state().services().values().stream()
          .filter(service -> service.stack().equals(stack))
          .forEach(service -> stale.add(service.id()));
    }
    stale.forEach(id -> facts.state().service(id).ifPresent(service -> count(facts, service)));
  }

  private void count(VolumeFacts facts, Service service) {
    add(service, Optional.ofNullable(shares.remove(service.id())).orElse(List.of()), -1);
    if (ProjectNodes.staysTogether(facts, service)) {
      var own = shares(facts, service);
      shares.put(service.id(), own);
      add(service, own, 1);
    }
  }

  private void add(Service service, List<Share> own, int sign) {
    for (var share : own) {
      sums.merge(key(service, share.measure(), share.nodeId()), sign * share.amount(), Long::sum);
    }
  }

  private static String key(Service service, Measure measure, String nodeId) {
    return measure + " " + nodeId + " " + service.stack();
  }

  /// The sum over the other services that stay with this one's project.
  long ofOthers(Service service, Measure measure, String nodeId) {
    return sums.getOrDefault(key(service, measure, nodeId), 0L)
        - sum(shares.getOrDefault(service.id(), List.of()), measure, nodeId);
  }

  static long sum(List<Share> shares, Measure measure, String nodeId) {
    return shares.stream()
        .filter(share -> share.measure() == measure && share.nodeId().equals(nodeId))
        .mapToLong(Share::amount)
        .sum();
  }

  static List<Share> shares(VolumeFacts facts, Service service) {
    var state = facts.state();
    var own = new ArrayList<Share>();
    var home = home(facts, service);
    home.ifPresent(id -> own.add(new Share(Measure.HOME, id, 1)));
    position(state, service).ifPresent(id -> own.add(new Share(Measure.POSITION, id, 1)));
    lastNode(state, service).ifPresent(id -> own.add(new Share(Measure.LAST_NODE, id, 1)));
    for (var task : state.tasksOfService(service.id()).values()) {
      if (task.isLive() && task.nodeId().isEmpty()) {
        var reserved = EarlierReservations.withoutSoftLimit(state, task);
        home.or(() -> onlyNode(state, task))
            .ifPresent(id -> {
              own.add(new Share(Measure.BOUND_CPUS, id, reserved.nanoCpus()));
              own.add(new Share(Measure.BOUND_MEMORY, id, reserved.memoryBytes()));
            });
      }
    }
    return own;
  }

  private static Optional<String> onlyNode(ClusterState state, Task task) {
    var allowed =
        state.nodes().values().stream()
            .filter(node -> Constraint.allMet(task.spec().placement().constraints(), node))
            .limit(2)
            .map(Node::id)
            .toList();
    return allowed.size() == 1 ? Optional.of(allowed.getFirst()) : Optional.empty();
  }

  private static Optional<String> home(VolumeFacts facts, Service service) {
    return facts.mounts(service, 1).stream()
        .filter(facts::needsHome)
        .flatMap(user ->
            facts.homeOf(user).filter(home -> !facts.isUnused(user.volume(), home)).stream())
        .map(Home::nodeId)
        .findFirst();
  }

  static Optional<String> position(ClusterState state, Service service) {
    return newest(state, service, task -> task.isLive() && task.nodeId().isPresent())
        .flatMap(Task::nodeId)
        .or(() -> newest(state, service, Task::isLive).flatMap(_ -> lastNode(state, service)));
  }

  private static Optional<String> lastNode(ClusterState state, Service service) {
    return newest(state, service, HomeSearch::hasStarted).flatMap(Task::nodeId);
  }

  static Optional<Task> newest(ClusterState state, Service service, Predicate<Task> test) {
    return state.tasksOfService(service.id()).values().stream().filter(test).max(BY_AGE);
  }
}
