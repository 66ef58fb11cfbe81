package skep.core.scheduler;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import skep.core.store.TaskReason;
import skep.core.volumes.CopyFacts;
import skep.core.volumes.HomeSearch;
import skep.core.volumes.HomeSearch.Undecided;
import skep.core.volumes.NetworkOwners;
import skep.core.volumes.TiedGroup;
import skep.core.volumes.VolumeFacts;
import skep.core.volumes.VolumeGroup;
import skep.model.ServiceSpec.DependencyCondition;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.spec.SharedNetwork;

/// What the services that a task is tied to mean for its placement.
///
/// @param obstacle why the task has to wait
/// @param filter the nodes that are left to it
record TieRules(Optional<TaskReason> obstacle, Optional<NodeFilter> filter) {
  private static final TieRules NONE = new TieRules(Optional.empty(), Optional.empty());

  static TieRules of(VolumeFacts facts, SchedulerNodes table, Task task) {
    return SharedNetwork.owner(task.spec().containerSpec())
        .map(owner -> ofNetwork(facts, task, owner))
        .or(() -> TiedGroup.of(facts, task).map(group -> ofGroup(facts, table, task, group)))
        .orElse(NONE);
  }

  private static TieRules waiting(TaskReason reason) {
    return new TieRules(Optional.of(reason), Optional.empty());
  }

  private static TieRules among(Set<String> nodeIds, String services) {
    return new TieRules(Optional.empty(), Optional.of(new NodeFilter.Beside(nodeIds, services)));
  }

  /// The owner may need this task to become healthy, so its health counts only if that is asked
  /// for.
  private static TieRules ofNetwork(VolumeFacts facts, Task task, String name) {
    boolean needsHealth =
        facts
            .state()
            .service(task.serviceId())
            .map(service -> service.spec().dependsOn().get(name))
            .equals(Optional.of(DependencyCondition.SERVICE_HEALTHY));
    var owner =
        NetworkOwners.current(facts.state(), task)
            .filter(found -> !needsHealth || found.state() == TaskState.RUNNING);
    if (owner.isEmpty()) {
      return waiting(
          TaskReason.of(
              CauseKind.DEPENDENCY,
              "waits for %s to %s".formatted(name, needsHealth ? "be healthy" : "start"),
              name));
    }
    return among(new TreeSet<>(owner.get().nodeId().stream().toList()), name);
  }

  private static TieRules ofGroup(
      VolumeFacts facts, SchedulerNodes table, Task task, TiedGroup group) {
    if (!group.isPossible()) {
      return NONE;
    }
    var others = group.others(task.serviceId());
    var node = group.nodeFor(facts.state(), task);
    if (node.isPresent() && isBetterApart(facts, table, task, group, node.get())) {
      return NONE;
    }
    return new VolumeGroup(group.located(facts), List.of(), undecided(facts, group))
        .obstacle(facts)
        .map(why ->
            waiting(
                new TaskReason(
                    why.cause(), "%s; it must run with %s".formatted(why.text(), others))))
        .orElseGet(() ->
            among(
                node.<Set<String>>map(id -> new TreeSet<>(List.of(id))).orElse(group.allowed()),
                others));
  }

  /// Data that nodes are about to report decides for all.
  private static Optional<TaskReason> undecided(VolumeFacts facts, TiedGroup group) {
    return group.members().stream()
        .flatMap(member -> facts.mounts(member).stream())
        .filter(facts::needsHome)
        .map(user -> HomeSearch.find(facts, user))
        .flatMap(location ->
            (location instanceof Undecided(var why)
                    ? Optional.of(why)
                    : Optional.<TaskReason>empty())
                .stream())
        .filter(why -> why.cause().kind() == CauseKind.DATA_PENDING)
        .findFirst();
  }

  /// A slot that has been running apart from its group does not wait for the group's node.
  private static boolean isBetterApart(
      VolumeFacts facts, SchedulerNodes table, Task task, TiedGroup group, String nodeId) {
    var state = facts.state();
    var copies = new CopyFacts(facts);
    boolean ranApart =
        state.tasksOfService(task.serviceId()).values().stream()
            .filter(old -> old.slot() == task.slot() && HomeSearch.hasStarted(old))
            .max(Comparator.comparing(Task::createdAt))
            .flatMap(Task::nodeId)
            .filter(id -> !id.equals(nodeId))
            .flatMap(table::load)
            .filter(NodeLoad::isOpen)
            .isPresent();
    return ranApart
        && group.located(facts).stream().allMatch(found -> copies.hold(found.user()).isEmpty())
        && table
            .load(nodeId)
            .filter(load -> NodeFilter.of(state, task).stream().allMatch(each -> each.check(load)))
            .isEmpty();
  }
}
