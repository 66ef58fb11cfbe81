package skep.health;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.health.SwarmObjects.ObjectChange;
import skep.model.Service;
import skep.model.Task;
import skep.model.Volume;

/// Health of everything in a swarm, each list sorted by name.
public record SwarmHealth(
    List<TaskHealth> tasks, List<ServiceHealth> services, List<NodeHealth> nodes) {

  public static final SwarmHealth NONE = new SwarmHealth(List.of(), List.of(), List.of());

  /// The order of the services' groups of tasks.
  private static final Comparator<List<TaskHealth>> BY_SERVICE =
      Comparator.comparing(
              (List<TaskHealth> group) -> group.getFirst().task().serviceName(), NaturalOrder.ORDER)
          .thenComparing(group -> group.getFirst().task().serviceId());

  public SwarmHealth {
    tasks = List.copyOf(tasks);
    services = List.copyOf(services);
    nodes = List.copyOf(nodes);
  }

  /// @param leader raft id of the leader; empty: taken from the nodes' own status
  public static SwarmHealth of(SwarmObjects swarm, String leader, Instant now) {
    var nodes =
        swarm.nodes().values().stream()
            .map(node -> NodeHealth.of(node, leader, 0, 0))
            .sorted(NodeHealth.BY_NAME)
            .toList();
    var tasks = new TreeMap<String, List<Task>>();
    swarm.services().keySet().forEach(id -> tasks.put(id, new ArrayList<>()));
    for (var task : swarm.tasks().values()) {
      tasks.computeIfAbsent(task.serviceId(), _ -> new ArrayList<>()).add(task);
    }
    return new SwarmHealth(List.of(), List.of(), nodes)
        .after(swarm, new LinkedHashMap<>(), tasks, leader, now);
  }

  /// The health after changes. It costs as much as the services that they are about, not as the
  /// whole swarm.
  ///
  /// @param swarm the objects with the changes
  public SwarmHealth after(
      SwarmObjects swarm, List<ObjectChange> changes, String leader, Instant now) {
    var ids = new TreeMap<String, SortedSet<String>>();
    for (var change : changes) {
      switch (change.object()) {
        case Task task -> idsOf(task.serviceId(), ids).add(task.id());
        case Service service -> idsOf(service.id(), ids);
        case Volume _ -> {}
        default -> {
          // A node may concern every service.
          return of(swarm, leader, now);
        }
      }
    }
    // A crash loop is over when enough time has passed.
    services.stream()
        .filter(ServiceHealth::isCrashLoop)
        .forEach(row -> idsOf(row.service().id(), ids));
    var groups = byService();
    var tasks = new TreeMap<String, List<Task>>();
    ids.forEach((service, changed) -> {
      var its = new ArrayList<Task>();
      for (var row : groups.getOrDefault(service, List.of())) {
        if (!changed.contains(row.task().id())) {
          its.add(row.task());
        }
      }
      changed.forEach(id -> swarm.task(id).ifPresent(its::add));
      tasks.put(service, its);
    });
    return after(swarm, groups, tasks, leader, now);
  }

  private static SortedSet<String> idsOf(String service, SortedMap<String, SortedSet<String>> ids) {
    return ids.computeIfAbsent(service, _ -> new TreeSet<>());
  }

  /// @param groups the tasks before, by service. Like the lists, it stays in its order, so that
  ///   sorting compares few names
  /// @param changed all tasks of each changed service
  private SwarmHealth after(
      SwarmObjects swarm,
      LinkedHashMap<String, List<TaskHealth>> groups,
      SortedMap<String, List<Task>> changed,
      String leader,
      Instant now) {
    var rows = new LinkedHashMap<String, ServiceHealth>();
    services.forEach(row -> rows.put(row.service().id(), row));
    // Names never change, so only what is new can be out of order.
    boolean isSorted =
        rows.keySet().containsAll(changed.keySet())
            && groups.keySet().containsAll(changed.keySet());
    var running = new TreeMap<String, Integer>();
    var others = new TreeMap<String, Integer>();
    changed.forEach((id, its) -> {
      var group = TaskHealth.of(its, swarm::node);
      count(groups.getOrDefault(id, List.of()), -1, running, others);
      count(group, 1, running, others);
      groups.put(id, group);
      swarm
          .service(id)
          .ifPresentOrElse(
              service -> rows.put(id, ServiceHealth.of(service, group, swarm::node, now)),
              () -> rows.remove(id));
    });
    var sortedGroups = new ArrayList<>(groups.values());
    sortedGroups.removeIf(List::isEmpty);
    var sortedRows = new ArrayList<>(rows.values());
    if (!isSorted) {
      sortedGroups.sort(BY_SERVICE);
      sortedRows.sort(ServiceHealth.BY_NAME);
    }
    var allTasks = new ArrayList<TaskHealth>(tasks.size());
    sortedGroups.forEach(allTasks::addAll);
    return new SwarmHealth(
        allTasks,
        sortedRows,
        nodes.stream()
            .map(row ->
                NodeHealth.of(
                    row.node(),
                    leader,
                    row.running() + running.getOrDefault(row.node().id(), 0),
                    row.others() + others.getOrDefault(row.node().id(), 0)))
            .toList());
  }

  /// The tasks of each service, in their order.
  private LinkedHashMap<String, List<TaskHealth>> byService() {
    var known = new LinkedHashMap<String, List<TaskHealth>>();
    services.forEach(row -> known.put(row.service().id(), row.tasks()));
    var groups = new LinkedHashMap<String, List<TaskHealth>>();
    for (int from = 0; from < tasks.size(); ) {
      var id = tasks.get(from).task().serviceId();
      // Checking each of thousands of tasks would take most of the time.
      int to = from + Math.max(1, known.getOrDefault(id, List.of()).size());
      while (to < tasks.size() && tasks.get(to).task().serviceId().equals(id)) {
        to++;
      }
      groups.put(id, tasks.subList(from, to));
      from = to;
    }
    return groups;
  }

  /// Adds `sign` to the counts of a node for each of the tasks that it has.
  private static void count(
      List<TaskHealth> tasks,
      int sign,
      TreeMap<String, Integer> running,
      TreeMap<String, Integer> others) {
    for (var row : tasks) {
      var task = row.task();
      if (row.isCurrent() && task.nodeId().isPresent() && !task.state().isTerminal()) {
        (row.hasRunningContainer() ? running : others)
            .merge(task.nodeId().get(), sign, Integer::sum);
      }
    }
  }

  public Optional<ServiceHealth> service(String id) {
    return services.stream().filter(row -> row.service().id().equals(id)).findFirst();
  }

  public Optional<NodeHealth> node(String id) {
    return nodes.stream().filter(row -> row.node().id().equals(id)).findFirst();
  }

  public Optional<TaskHealth> task(String id) {
    return tasks.stream().filter(row -> row.task().id().equals(id)).findFirst();
  }

  /// Tasks that represent their slots.
  public List<TaskHealth> currentTasks() {
    return tasks.stream().filter(TaskHealth::isCurrent).toList();
  }

  public List<TaskHealth> tasksOfService(String id) {
    return tasks.stream().filter(row -> row.task().serviceId().equals(id)).toList();
  }

  public List<TaskHealth> tasksOnNode(String id) {
    return tasks.stream()
        .filter(row -> row.task().nodeId().filter(id::equals).isPresent())
        .toList();
  }
}
