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

/// Assigns pending tasks to nodes. If no node is suitable, the task stays PENDING and its status
/// says why.
///
/// Each pass of the leader calls [#reconcile] after the tasks have been created and have got their
/// ports and addresses. Once the assignments are committed, the dispatcher sends the tasks to their
/// agents.
///
/// - A pass considers the waiting tasks of the services that have changed. If any node has changed,
///   the pass considers all waiting tasks.
/// - Tasks that were created for a particular node, as for a global service, are confirmed first.
///   [DataPlacement] then places the tasks whose data or project determines their node. All other
///   tasks follow.
/// - A node must pass every [NodeFilter]. Among such nodes, the scheduler prefers the lowest
///   penalty ([NodePenalties]), then the service's spread preferences, then the fewest tasks of the
///   service, and then the smallest claimed share of the node's memory.
/// - Tasks of one service and spec version are interchangeable, so the nodes are filtered and
///   ranked once for the whole group. Slots that keep failing form their own groups ([Retry]).
/// - The scheduler never moves or stops a task that is already assigned.
/// - The scheduler is pure and deterministic: the same inputs give the same plan.
public final class Scheduler implements Reconciler {
  static final String ASSIGNED = "scheduler assigned task to node";
  static final String CONFIRMED = "scheduler confirmed task can run on preassigned node";

  @Override
  public Plan reconcile(Inputs inputs) {
    return place(inputs, new ProjectTally(inputs.state()));
  }

  static Plan place(Inputs inputs, ProjectTally tally) {
    var plan = new PlanBuilder();
    var confirmed = confirmPreassigned(inputs, plan);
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
      // A task that shares the network of another task needs that task's node, so it is placed in a
      // second round.
      for (boolean sharesNetwork : List.of(false, true)) {
        Predicate<Task> isInRound = task -> DataPlacement.joinsNetwork(task) == sharesNetwork;
        data.place(withMounts.stream().filter(isInRound).toList());
        data.placeWithProject(pending.stream().filter(isInRound).toList());
      }
      groups.forEach((service, byVersion) -> {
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

  /// Returns whether the node of `old` would accept `waiting` once `old` is stopped. Rolling
  /// updates call this method through [skep.core.orchestrator.Room].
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

  /// Returns why `node` could not take all of `tasks`, which are now on other nodes; empty if it
  /// could take them all.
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

  /// Explains why no node accepts a task like `task`. Nodes that are Down are left out.
  public static String refusal(ClusterState state, Task task) {
    return checkLiveNodes(state, task).reason().text();
  }

  /// Returns whether some node that is not Down refuses a task like `task` for lack of resources or
  /// of free host ports.
  public static boolean lacksRoom(ClusterState state, Task task) {
    return checkLiveNodes(state, task).refusals().stream()
        .map(Explanation.Refusal::filter)
        .anyMatch(
            by -> by instanceof NodeFilter.Reservations || by instanceof NodeFilter.HostPorts);
  }

  private static Explanation checkLiveNodes(ClusterState state, Task task) {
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

  /// Returns the tasks that wait for a node and that this pass must consider. The tasks of each
  /// service are in id order.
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

  /// Returns the PENDING tasks to place, grouped by service id and then by spec version. Each group
  /// is sorted by slot.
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
    var penalties = new NodePenalties(table, history, sample, inputs.now());
    Retry.divide(group, history)
        .forEach((retry, tasks) ->
            placeInterchangeable(inputs, table, tasks, penalties.of(retry), retry.turn(), plan));
  }

  /// Assigns each task of `group` to the best remaining node, and writes the reason into the status
  /// of the tasks that find no node.
  ///
  /// @param faults a penalty for each node, by node index
  /// @param turn the number of the attempt if the nodes are tried in rotation; see [Retry]
  private static void placeInterchangeable(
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

  /// Returns the nodes that pass the filters, arranged so that the best node comes first.
  static SpreadTree candidates(
      SchedulerNodes table, Task sample, List<NodeFilter> filters, int[] faults, OptionalInt turn) {
    // `turn` is present when a slot has failed more often than the task history records. The
    // preferred nodes may then all be broken, so ignore the preferences and try every node in turn.
    var preferences =
        turn.isPresent() ? List.<PlacementPreference>of() : sample.spec().placement().preferences();
    long claim = table.claim(sample);
    var tree =
        new SpreadTree(preferences, () -> new Candidates(table, filters, faults, turn, claim));
    for (int index = 0; index < table.size(); index++) {
      tree.add(index, table.load(index));
    }
    tree.order();
    return tree;
  }

  /// Returns the reason why no node passes the filters, for the status of a waiting task.
  static TaskReason explanation(SchedulerNodes table, List<NodeFilter> filters) {
    var explanation = new Explanation(filters);
    for (int index = 0; index < table.size(); index++) {
      explanation.ask(table.load(index));
    }
    return explanation.reason();
  }

  /// Assigns the tasks that were created for a particular node, such as those of global services.
  /// Such a task needs no choice of node, but its node must still pass the filters.
  ///
  /// @return the tasks that were assigned, by task id
  private static SortedMap<String, Task> confirmPreassigned(Inputs inputs, PlanBuilder plan) {
    var preassigned = new TreeMap<String, Task>();
    for (var service : inputs.dirty().services()) {
      addPreassigned(inputs.state().tasksOfService(service).values(), preassigned);
    }
    for (var node : inputs.dirty().nodes()) {
      addPreassigned(inputs.state().tasksOfNode(node).values(), preassigned);
    }
    var confirmed = new TreeMap<String, Task>();
    for (var task : preassigned.values()) {
      var node = task.nodeId().flatMap(inputs.state()::node);
      if (node.isPresent() && !plan.isFull(task.serviceId(), inputs.now())) {
        var load = new NodeLoad(node.get(), reservedByOthers(task, confirmed, inputs));
        confirm(task, load, inputs, plan).ifPresent(each -> confirmed.put(each.id(), each));
      }
    }
    return confirmed;
  }

  private static void addPreassigned(Iterable<Task> tasks, SortedMap<String, Task> preassigned) {
    for (var task : tasks) {
      if (task.state() == TaskState.PENDING && task.isLive() && task.nodeId().isPresent()) {
        preassigned.put(task.id(), task);
      }
    }
  }

  /// Returns what the assigned tasks reserve on the node of `task`, including the tasks that this
  /// pass has confirmed. The node's stored total cannot be used, because it also includes `task`
  /// itself and the other tasks that still wait for this node.
  private static NodeReservations reservedByOthers(
      Task task, SortedMap<String, Task> confirmed, Inputs inputs) {
    var others = NodeReservations.NONE;
    boolean reservesNothing =
        task.endpoint().ports().isEmpty()
            && task.spec().resources().reservations().equals(ResourceLimits.NONE);
    if (reservesNothing || task.nodeId().isEmpty()) {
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

  /// Writes into the status of a pending task why it has no node, unless the status already says
  /// so.
  static void explain(Task task, TaskReason reason, Inputs inputs, PlanBuilder plan) {
    if (!task.status().err().equals(reason.text())) {
      var pending = TaskStatus.of(inputs.now(), TaskState.PENDING, task.status().message());
      plan.put(
          task.name() + " -> waits   " + reason.text(),
          task.withStatus(reason.in(pending)).withUpdatedAt(inputs.now()));
    }
  }

  /// Explains why no node is suitable, in Docker Swarm's wording. Each node is counted under the
  /// first filter that refuses it, and the most frequent reason is listed first.
  static final class Explanation {
    private final List<NodeFilter> filters;
    private final int[] refused;

    Explanation(List<NodeFilter> filters) {
      this.filters = filters;
      this.refused = new int[filters.size()];
    }

    /// Applies the filters to one node and counts a refusal. Returns whether the node passes.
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

  /// Spreads a service's tasks over the values of node labels, such as zones or racks, as its
  /// placement preferences ask.
  ///
  /// Each preference is one level of the tree, with a branch for each value of its label and a
  /// branch for the nodes without the label. A task goes to the branch with the fewest tasks of the
  /// service, among the branches that have a suitable node. A branch whose nodes all have recent
  /// failures is used last.
  static final class SpreadTree {
    private final List<PlacementPreference> preferences;
    private final Supplier<Candidates> newLeaf;
    private final SortedMap<String, SpreadTree> branches = new TreeMap<>();
    private final Candidates leaf;
    private int serviceTasks;

    /// Creates an empty tree with one level of branches for each of `preferences`.
    SpreadTree(List<PlacementPreference> preferences, Supplier<Candidates> newLeaf) {
      this.preferences = preferences;
      this.newLeaf = newLeaf;
      this.leaf = newLeaf.get();
    }

    /// Adds a node to its branch. The service's tasks on that node count for the branch even if the
    /// node cannot take another task.
    void add(int index, NodeLoad load) {
      serviceTasks += load.stayingTasks();
      if (preferences.isEmpty()) {
        leaf.add(index);
        return;
      }
      branches
          .computeIfAbsent(
              preferences.getFirst().labelValue(load.node()),
              absent -> new SpreadTree(preferences.subList(1, preferences.size()), newLeaf))
          .add(index, load);
    }

    /// Ranks the nodes. Call this once, after the last node has been added.
    void order() {
      leaf.order();
      branches.values().forEach(SpreadTree::order);
    }

    boolean isEmpty() {
      return leaf.isEmpty() && branches.values().stream().allMatch(SpreadTree::isEmpty);
    }

    /// Returns the index of the node that should get the next task. The tree must not be empty.
    int best() {
      return preferences.isEmpty() ? leaf.best() : bestBranch().best();
    }

    /// Updates the counts and the ranking after the node returned by [#best] has got a task.
    void bestWasUsed() {
      serviceTasks++;
      if (preferences.isEmpty()) {
        leaf.bestWasUsed();
      } else {
        // The branches' counts have not changed since best(), so this finds the same branch.
        bestBranch().bestWasUsed();
      }
    }

    /// Returns the penalty of the node that [#best] would return.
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
  }
}
