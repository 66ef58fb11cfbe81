package skep.core.scheduler;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import skep.core.orchestrator.Plan;
import skep.core.orchestrator.Plan.PlanBuilder;
import skep.core.orchestrator.Reconciler;
import skep.core.orchestrator.Reconciler.Inputs;
import skep.core.store.ClusterState;
import skep.core.store.NodeReservations;
import skep.core.store.TaskReason;
import skep.model.Node;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskSpec.PlacementPreference;
import skep.model.TaskSpec.ResourceLimits;

/// Assigns pending tasks to nodes, or writes into their status why no node is suitable. Tasks of
/// one service and spec version are equal, except in slots that keep failing, so each node is
/// filtered once for all of them.
///
/// Handles the waiting tasks of dirty services; if any node is dirty, all waiting tasks.
public final class Scheduler implements Reconciler {
  static final String ASSIGNED = "scheduler assigned task to node";
  static final String CONFIRMED = "scheduler confirmed task can run on preassigned node";

  @Override
  public Plan reconcile(Inputs inputs) {
    return place(inputs, new ProjectTally(inputs.state()));
  }

  static Plan place(Inputs inputs, ProjectTally tally) {
    var plan = new PlanBuilder();
    var confirmed = confirmBound(inputs, plan);
    var groups = waitingGroups(inputs);
    var withMounts = DataPlacement.candidates(inputs);
    if (!groups.isEmpty() || !withMounts.isEmpty()) {
      var table = new SchedulerNodes(inputs.state());
      confirmed.values().forEach(table::reserve);
      var data = new DataPlacement(inputs, table, plan, tally);
      var pending =
          groups.values().stream()
              .flatMap(byVersion -> byVersion.values().stream())
              .flatMap(List::stream)
              .toList();
      for (boolean isFollower : List.of(false, true)) {
        Predicate<Task> isDue = task -> DataPlacement.joinsNetwork(task) == isFollower;
        data.place(withMounts.stream().filter(isDue).toList());
        data.placeWithProject(pending.stream().filter(isDue).toList());
      }
      groups.forEach(
          (service, byVersion) -> {
            table.count(data.tasksOf(service));
            for (var group : byVersion.values()) {
              group.removeIf(data::isHandled);
              if (!group.isEmpty()) {
                placeGroup(inputs, table, group, plan);
              }
            }
          });
    }
    return plan.plan();
  }

  /// See {@link skep.core.orchestrator.Room}.
  public static boolean fitsInPlaceOf(ClusterState state, Task waiting, Task old) {
    var node = old.nodeId().flatMap(state::node);
    if (node.isEmpty()) {
      return false;
    }
    var others = NodeReservations.NONE;
    for (var task : state.tasksOfNode(node.get().id()).values()) {
      boolean isAssigned = task.state().compareTo(TaskState.ASSIGNED) >= 0;
      if (task.isLive() && isAssigned && !task.id().equals(old.id())) {
        others = others.plus(task);
      }
    }
    var load = new NodeLoad(node.get(), others);
    for (int i = others.tasksOf(old.serviceId()); i > 0; i--) {
      load.addServiceTask();
    }
    return NodeFilter.of(state, waiting).stream().allMatch(filter -> filter.check(load));
  }

  /// Why `node` would not take all of these tasks, which are on other nodes now.
  public static Optional<String> refusal(ClusterState state, List<Task> tasks, Node node) {
    var table = new SchedulerNodes(state);
    var load = table.load(node.id()).orElseThrow();
    for (var task : tasks) {
      table.count(state.tasksOfService(task.serviceId()).values());
      for (var filter : NodeFilter.of(state, task)) {
        if (!filter.check(load)) {
          return Optional.of(
              "%s cannot take %s (%s)".formatted(node.name(), task.name(), filter.explain(1)));
        }
      }
      load.place(task);
    }
    return Optional.empty();
  }

  /// Why none of the nodes that are not Down takes a task like this one.
  public static String refusal(ClusterState state, Task task) {
    return askLiveNodes(state, task).reason().text();
  }

  /// Whether a node that is not Down refuses a task like this one for its resources or ports.
  public static boolean lacksRoom(ClusterState state, Task task) {
    return askLiveNodes(state, task).refusals().stream()
        .map(Explanation.Refusal::filter)
        .anyMatch(
            by -> by instanceof NodeFilter.Reservations || by instanceof NodeFilter.HostPorts);
  }

  private static Explanation askLiveNodes(ClusterState state, Task task) {
    var table = new SchedulerNodes(state);
    table.count(state.tasksOfService(task.serviceId()).values());
    var explanation = new Explanation(NodeFilter.of(state, task));
    for (int index = 0; index < table.size(); index++) {
      if (table.load(index).node().status().state() != Node.NodeState.DOWN) {
        explanation.ask(table.load(index));
      }
    }
    return explanation;
  }

  /// The live tasks without a node that this pass has to consider; those of a service by id.
  static Collection<Task> dueTasks(Inputs inputs) {
    var waiting = inputs.state().waiting();
    if (waiting.isEmpty() || !inputs.dirty().nodes().isEmpty()) {
      return waiting.values();
    }
    return inputs.dirty().services().stream()
        .flatMap(id -> inputs.state().tasksOfService(id).values().stream())
        .filter(task -> task.nodeId().isEmpty() && task.isLive())
        .toList();
  }

  /// Pending tasks by service, then spec version, in slot order.
  private static SortedMap<String, SortedMap<Long, List<Task>>> waitingGroups(Inputs inputs) {
    var groups = new TreeMap<String, SortedMap<Long, List<Task>>>();
    for (var task : dueTasks(inputs)) {
      if (task.state() == TaskState.PENDING) {
        groups
            .computeIfAbsent(task.serviceId(), absent -> new TreeMap<>())
            .computeIfAbsent(task.specVersion().index(), absent -> new ArrayList<>())
            .add(task);
      }
    }
    for (var byVersion : groups.values()) {
      byVersion.values().forEach(group -> group.sort(Comparator.comparingInt(Task::slot)));
    }
    return groups;
  }

  private static void placeGroup(
      Inputs inputs, SchedulerNodes table, List<Task> group, PlanBuilder plan) {
    var sample = group.getFirst();
    var history = inputs.state().tasksOfService(sample.serviceId()).values();
    var recent = table.recentFaults(history, sample, inputs.now());
    Retry.divide(group, history)
        .forEach(
            (retry, equal) -> {
              var faults = table.penalties(recent, retry.failedNodes());
              placeEqual(inputs, table, equal, faults, retry.turn(), plan);
            });
  }

  /// @param faults by node index
  private static void placeEqual(
      Inputs inputs,
      SchedulerNodes table,
      List<Task> group,
      int[] faults,
      OptionalInt turn,
      PlanBuilder plan) {
    var sample = group.getFirst();
    var filters = NodeFilter.of(inputs.state(), sample);
    var tree = candidates(table, sample, filters, faults, turn);
    int next = 0;
    while (next < group.size() && !tree.isEmpty()) {
      if (plan.isFull(sample.serviceId(), inputs.now())) {
        return;
      }
      var load = table.load(tree.best());
      var task = load.place(group.get(next++));
      tree.bestWasUsed();
      plan.put(
          task.name() + " -> " + load.node().name(), assigned(task, load.node(), inputs.now()));
    }
    if (next < group.size()) {
      var reason = explanation(table, filters);
      for (var task : group.subList(next, group.size())) {
        if (!plan.isFull(task.serviceId(), inputs.now())) {
          explain(task, reason, inputs, plan);
        }
      }
    }
  }

  /// The nodes that pass the filters, best first.
  static SpreadTree candidates(
      SchedulerNodes table, Task sample, List<NodeFilter> filters, int[] faults, OptionalInt turn) {
    // A preferred branch may have more broken nodes than the history keeps, so all nodes take
    // turns.
    var preferences =
        turn.isPresent() ? List.<PlacementPreference>of() : sample.spec().placement().preferences();
    var tree = new SpreadTree(preferences, () -> new Candidates(table, filters, faults, turn));
    for (int index = 0; index < table.size(); index++) {
      tree.add(index, table.load(index));
    }
    tree.order();
    return tree;
  }

  /// Why no node passes the filters.
  static TaskReason explanation(SchedulerNodes table, List<NodeFilter> filters) {
    var explanation = new Explanation(filters);
    for (int index = 0; index < table.size(); index++) {
      explanation.ask(table.load(index));
    }
    return explanation.reason();
  }

  /// Tasks that were created for a node (global services) only have to pass its filters.
  ///
  /// @return those that did, by id
  private static SortedMap<String, Task> confirmBound(Inputs inputs, PlanBuilder plan) {
    var bound = new TreeMap<String, Task>();
    for (var service : inputs.dirty().services()) {
      addBound(inputs.state().tasksOfService(service).values(), bound);
    }
    for (var node : inputs.dirty().nodes()) {
      addBound(inputs.state().tasksOfNode(node).values(), bound);
    }
    var confirmed = new TreeMap<String, Task>();
    for (var task : bound.values()) {
      var node = task.nodeId().flatMap(inputs.state()::node);
      if (node.isPresent() && !plan.isFull(task.serviceId(), inputs.now())) {
        var load = new NodeLoad(node.get(), others(task, confirmed, inputs));
        confirm(task, load, inputs, plan).ifPresent(each -> confirmed.put(each.id(), each));
      }
    }
    return confirmed;
  }

  private static void addBound(Iterable<Task> tasks, SortedMap<String, Task> bound) {
    for (var task : tasks) {
      if (task.state() == TaskState.PENDING && task.isLive() && task.nodeId().isPresent()) {
        bound.put(task.id(), task);
      }
    }
  }

  /// Resources that the confirmed tasks use on the node of `task`. The stored usage includes every
  /// task bound to the node, also `task` and others that still wait.
  private static NodeReservations others(
      Task task, SortedMap<String, Task> confirmed, Inputs inputs) {
    var others = NodeReservations.NONE;
    boolean isModest =
        task.endpoint().ports().isEmpty()
            && task.spec().resources().reservations().equals(ResourceLimits.NONE);
    if (isModest || task.nodeId().isEmpty()) {
      return others;
    }
    for (var stored : inputs.state().tasksOfNode(task.nodeId().get()).values()) {
      var other = confirmed.getOrDefault(stored.id(), stored);
      boolean isAssigned = other.state().compareTo(TaskState.ASSIGNED) >= 0;
      if (other.isLive() && isAssigned) {
        others = others.plus(other);
      }
    }
    return others;
  }

  private static Optional<Task> confirm(Task task, NodeLoad load, Inputs inputs, PlanBuilder plan) {
    var explanation = new Explanation(NodeFilter.of(inputs.state(), task));
    if (!explanation.ask(load)) {
      explain(task, explanation.reason(), inputs, plan);
      return Optional.empty();
    }
    var confirmed =
        load.place(task)
            .withStatus(TaskStatus.of(inputs.now(), TaskState.ASSIGNED, CONFIRMED))
            .withUpdatedAt(inputs.now());
    plan.put(task.name() + " -> " + load.node().name() + "   its own node", confirmed);
    return Optional.of(confirmed);
  }

  static Task assigned(Task task, Node node, Instant now) {
    return task.withNodeId(Optional.of(node.id()))
        .withStatus(TaskStatus.of(now, TaskState.ASSIGNED, ASSIGNED))
        .withUpdatedAt(now);
  }

  static void explain(Task task, TaskReason reason, Inputs inputs, PlanBuilder plan) {
    if (!task.status().err().equals(reason.text())) {
      var pending = TaskStatus.of(inputs.now(), TaskState.PENDING, task.status().message());
      plan.put(
          task.name() + " -> waits   " + reason.text(),
          task.withStatus(reason.in(pending)).withUpdatedAt(inputs.now()));
    }
  }

  /// Explains why no node is suitable, in Swarm's words. Each node counts for the first filter that
  /// refused it; the most frequent reason comes first.
  static final class Explanation {
    private final List<NodeFilter> filters;
    private final int[] refused;

    Explanation(List<NodeFilter> filters) {
      this.filters = filters;
      this.refused = new int[filters.size()];
    }

    /// Applies the filters to one node.
    ///
    /// @return whether the node passes
    boolean ask(NodeLoad load) {
      for (int i = 0; i < refused.length; i++) {
        if (!filters.get(i).check(load)) {
          refused[i]++;
          return false;
        }
      }
      return true;
    }

    record Refusal(NodeFilter filter, int nodes) {}

    List<Refusal> refusals() {
      return IntStream.range(0, refused.length)
          .filter(i -> refused[i] > 0)
          .mapToObj(i -> new Refusal(filters.get(i), refused[i]))
          .sorted(Comparator.comparingInt(Refusal::nodes).reversed())
          .toList();
    }

    TaskReason reason() {
      var all = refusals();
      if (all.isEmpty()) {
        return TaskReason.of(CauseKind.NO_NODE, "no suitable node");
      }
      var texts = all.stream().map(each -> each.filter().explain(each.nodes())).toList();
      return TaskReason.of(
          all.getFirst().filter() instanceof NodeFilter.Constraints
              ? CauseKind.CONSTRAINTS
              : CauseKind.NO_NODE,
          "no suitable node (" + String.join("; ", texts) + ")");
    }
  }

  /// Tree of nodes by the values of the preferred labels, with one level for each preference. Each
  /// task goes to the branch that has the fewest tasks of the service and a free node. A branch
  /// whose nodes all have faults is used last; nodes without the label form a branch of their own.
  static final class SpreadTree {
    private static final String NODE_LABEL = "node.labels.";
    private static final String ENGINE_LABEL = "engine.labels.";

    private final List<PlacementPreference> preferences;
    private final Supplier<Candidates> newLeaf;
    private final SortedMap<String, SpreadTree> branches = new TreeMap<>();
    private final Candidates leaf;
    private int serviceTasks;

    /// @param preferences one for each level below this one
    SpreadTree(List<PlacementPreference> preferences, Supplier<Candidates> newLeaf) {
      this.preferences = preferences;
      this.newLeaf = newLeaf;
      this.leaf = newLeaf.get();
    }

    /// Adds the node to its branch. Its tasks count there even if it is full.
    void add(int index, NodeLoad load) {
      serviceTasks += load.serviceTasks();
      if (preferences.isEmpty()) {
        leaf.add(index);
        return;
      }
      var label = preferences.getFirst().spread().spreadDescriptor();
      branches
          .computeIfAbsent(
              labelValue(label, load.node()),
              absent -> new SpreadTree(preferences.subList(1, preferences.size()), newLeaf))
          .add(index, load);
    }

    /// Call after the last node was added.
    void order() {
      leaf.order();
      branches.values().forEach(SpreadTree::order);
    }

    boolean isEmpty() {
      return leaf.isEmpty() && branches.values().stream().allMatch(SpreadTree::isEmpty);
    }

    /// Index of the node for the next task. Must not be empty.
    int best() {
      return preferences.isEmpty() ? leaf.best() : bestBranch().best();
    }

    /// The best node got a task.
    void bestWasUsed() {
      serviceTasks++;
      if (preferences.isEmpty()) {
        leaf.bestWasUsed();
      } else {
        // The counts are unchanged since best(), so this is the same branch.
        bestBranch().bestWasUsed();
      }
    }

    /// Faults of the best node.
    private int bestFaults() {
      return preferences.isEmpty() ? leaf.bestFaults() : bestBranch().bestFaults();
    }

    private SpreadTree bestBranch() {
      SpreadTree best = this;
      int bestFaults = Integer.MAX_VALUE;
      for (var branch : branches.values()) {
        if (branch.isEmpty()) {
          continue;
        }
        int faults = branch.bestFaults();
        if (faults < bestFaults
            || (faults == bestFaults && branch.serviceTasks < best.serviceTasks)) {
          best = branch;
          bestFaults = faults;
        }
      }
      return best;
    }

    private static String labelValue(String descriptor, Node node) {
      if (descriptor.startsWith(NODE_LABEL)) {
        return node.spec().labels().getOrDefault(descriptor.substring(NODE_LABEL.length()), "");
      }
      if (descriptor.startsWith(ENGINE_LABEL)) {
        return node.description()
            .engine()
            .labels()
            .getOrDefault(descriptor.substring(ENGINE_LABEL.length()), "");
      }
      return "";
    }
  }
}
