package skep.core.rehearse;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.Dirty;
import skep.core.orchestrator.StopOrder;
import skep.core.reconcile.Pass;
import skep.core.routing.IngressRouter;
import skep.core.scheduler.Scheduler;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.volumes.VolumeFacts;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;

/// One copy of the state on its way through passes, with agents that do what they are told. Time
/// stands still. Not thread-safe.
final class Aftermath {
  /// Each round releases one level of `depends_on`. A rolling update would take longer, but changes
  /// no count.
  private static final int ROUNDS_MAX = 20;

  private static final int REASONS_MAX = 3;

  private final Instant now;
  private final Set<String> failingSlots;
  private final SurvivingImages images;
  private final List<String> lostIds;
  private ClusterState state;
  private long idCount;

  /// @param failingSlots task names of the slots whose new tasks never run
  /// @param lostIds nodes whose images are gone
  Aftermath(
      ClusterState state,
      Instant now,
      Set<String> failingSlots,
      SurvivingImages images,
      List<String> lostIds) {
    this.state = state;
    this.now = now;
    this.failingSlots = failingSlots;
    this.images = images;
    this.lostIds = lostIds;
  }

  ClusterState state() {
    return state;
  }

  /// Makes the decisions that the leader has not made yet.
  void catchUp() {
    var draft = new Draft(state);
    Pass.dryRun(draft, Dirty.everything(state), now, () -> "pending-" + ++idCount);
    state = draft.state();
  }

  /// Stores the nodes, and decides nothing.
  Dirty change(List<Node> nodes) {
    var draft = new Draft(state);
    nodes.forEach(draft::put);
    return commit(draft);
  }

  /// Runs passes until every new task has a node, or the agents can do nothing more for it.
  void settle(Dirty changed) {
    var waitedBefore = state.waiting().keySet();
    var touched = new TreeSet<String>();
    var dirty = changed;
    for (int round = 0; round < ROUNDS_MAX && !dirty.isEmpty(); round++) {
      touched.addAll(dirty.services());
      var draft = new Draft(state);
      Pass.dryRun(draft, dirty, now, () -> "rehearsed-" + ++idCount);
      state = draft.state();
      if (StopOrder.waiting(state).isEmpty()
          && state.waiting().values().stream()
              .allMatch(task -> waitedBefore.contains(task.id()) || isRefused(task))) {
        return;
      }
      dirty = agentsAct(touched);
    }
  }

  /// Only live tasks take room, so no report of an agent can make any.
  private static boolean isRefused(Task task) {
    var kind = task.status().cause().kind();
    return kind == CauseKind.NO_NODE || kind == CauseKind.CONSTRAINTS;
  }

  private Dirty agentsAct(Set<String> serviceIds) {
    var draft = new Draft(state);
    for (var id : serviceIds) {
      for (var task : state.tasksOfService(id).values()) {
        if (node(task).isEmpty() || task.state().isTerminal()) {
          continue;
        }
        if (!task.isLive()) {
          draft.put(task.withStatus(TaskStatus.of(now, TaskState.SHUTDOWN, "")));
        } else if (task.desiredState() == TaskState.RUNNING
            && task.state() != TaskState.RUNNING
            && runs(task)) {
          draft.put(task.withStatus(TaskStatus.of(now, TaskState.RUNNING, "")));
        }
      }
    }
    return commit(draft);
  }

  private Dirty commit(Draft draft) {
    var before = state;
    state = draft.state();
    return Dirty.of(before, state, draft.batch());
  }

  /// The node that has the task, unless it is Down.
  private Optional<Node> node(Task task) {
    return task.state().compareTo(TaskState.ASSIGNED) < 0
        ? Optional.empty()
        : task.nodeId()
            .flatMap(state::node)
            .filter(node -> node.status().state() != NodeState.DOWN);
  }

  private boolean runsBehindLink(Task task) {
    return task.state() == TaskState.RUNNING && IngressRouter.isKept(state, task);
  }

  /// Whether the task runs, or will.
  private boolean runs(Task task) {
    return task.isLive()
        && node(task)
            .filter(node ->
                task.state() == TaskState.RUNNING
                    || (!failingSlots.contains(task.name())
                        && images.missing(task, node, lostIds).isEmpty()))
            .isPresent();
  }

  /// One task for each slot that runs or will, by task name.
  SortedMap<String, Task> served(Service service) {
    var slots = new TreeMap<String, Task>();
    for (var task : state.tasksOfService(service.id()).values()) {
      // The other members of a cluster may not reach one that is behind a broken link.
      if (runs(task) || (runsBehindLink(task) && !ServiceCluster.isMember(service))) {
        slots.put(task.name(), task);
      }
    }
    return slots;
  }

  /// Whether a task of the service does not run, and some node lacks the resources or ports for it.
  boolean lacksRoom(Service service) {
    return state.tasksOfService(service.id()).values().stream()
        .filter(task -> task.isLive() && node(task).isEmpty())
        .collect(
            Collectors.toMap(
                task -> task.specVersion().index(), task -> task, (one, _) -> one, TreeMap::new))
        .values()
        .stream()
        .anyMatch(task -> Scheduler.lacksRoom(state, task));
  }

  /// Why slots of the service do not run.
  ///
  /// @param slots task names
  String reason(Service service, Set<String> slots) {
    var reasons = new ArrayList<String>();
    var facts = new VolumeFacts(state);
    var refusals = new TreeMap<Long, String>();
    for (var task : state.tasksOfService(service.id()).values()) {
      if (task.isLive() && slots.contains(task.name()) && !state.hasSuccessor(task)) {
        reasons.add(reason(facts, task, refusals));
      }
    }
    var distinct = reasons.stream().distinct().sorted().toList();
    if (distinct.isEmpty()) {
      return slots.stream().anyMatch(failingSlots::contains)
          ? "its tasks keep failing"
          : "its restart policy replaces no task";
    }
    return distinct.size() > REASONS_MAX
        ? String.join("; ", distinct.subList(0, REASONS_MAX))
            + "; and %d more".formatted(distinct.size() - REASONS_MAX)
        : String.join("; ", distinct);
  }

  /// @param refusals of the scheduler so far, by spec version
  private String reason(VolumeFacts facts, Task task, SortedMap<Long, String> refusals) {
    var node = node(task);
    if (node.isPresent()) {
      return images.missing(task, node.get(), lostIds).orElse("its tasks keep failing");
    }
    for (var user : facts.needs(task)) {
      var home = facts.homeOf(user).map(each -> each.nodeId()).or(task::nodeId);
      if (home.flatMap(state::node).filter(Aftermath::isClosed).isPresent()) {
        return "volume %s is on %s".formatted(user.volume(), facts.nodeName(home.get()));
      }
    }
    // A task that no other node could take stays RUNNING on its Down node.
    return task.slot() > 0 && (task.state() == TaskState.RUNNING || isRefused(task))
        ? refusals.computeIfAbsent(task.specVersion().index(), _ -> Scheduler.refusal(state, task))
        : task.reason();
  }

  private static boolean isClosed(Node node) {
    return node.status().state() == NodeState.DOWN
        || node.spec().availability() == Node.Availability.DRAIN;
  }
}
