package skep.core.members;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.health.NodeHealth;
import skep.model.ClusterInfo;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.NodeAbility;
import skep.model.RunState;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause;
import skep.model.TaskCause.CauseKind;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.spec.DataMounts;
import skep.spec.DataMounts.Scope;
import skep.spec.DataMounts.VolumeUse;
import skep.spec.StartTimeout;

/// One slot of a service in a [ServiceCluster]. Its health check alone tells whether it is well.
///
/// @param name that of its tasks
/// @param tasks newest first; none before its first task, and while its service is stopped
public record Member(ClusterState state, Service service, int slot, String name, List<Task> tasks) {

  /// What skep knows of a member's container.
  public enum Condition {
    HEALTHY,
    /// It may run and be healthy, but its node does not say.
    UNREACHABLE,
    /// It is being stopped or started, which ends by itself.
    CHANGING,
    /// It is unhealthy, or does not run.
    BROKEN
  }

  /// Whether the task is to go on, and has a container that was started.
  public static boolean runs(Task task) {
    return task.isLive() && task.state().compareTo(TaskState.STARTING) >= 0;
  }

  public Optional<Task> running() {
    return tasks.reversed().stream().filter(Member::runs).findFirst();
  }

  /// The task that determines the member's version: the oldest that should run, or else the last to
  /// have ended. A successor that only waits beside its old task does not count.
  public Optional<Task> current() {
    return tasks.reversed().stream()
        .filter(task -> task.desiredState().compareTo(TaskState.RUNNING) <= 0)
        .findFirst()
        .or(() -> tasks.stream().filter(this::hasJustEndedWithNode).findFirst())
        .or(() -> tasks.stream().max(Comparator.comparing(Task::updatedAt)));
  }

  /// Such a task takes precedence over the last one to have ended, because the node may report the
  /// end of a withdrawn successor even later.
  private boolean hasJustEndedWithNode(Task task) {
    return task.status().cause().kind() == CauseKind.ENDED_WITH_NODE
        && task.updatedAt().isAfter(tasks.getFirst().createdAt());
  }

  public boolean isOutdated() {
    return current().filter(task -> service.isOutdated(task, state::node)).isPresent();
  }

  public Condition condition() {
    if (running().isPresent()) {
      return conditionOf(running().get());
    }
    return tasks.stream().anyMatch(task -> isStopping(task) || isComing(task))
        ? Condition.CHANGING
        : Condition.BROKEN;
  }

  private Condition conditionOf(Task task) {
    var cause = task.status().cause();
    if (!isReachable(task) || cause.kind() == CauseKind.CONTACT_LOST) {
      return Condition.UNREACHABLE;
    }
    if (task.containerState() == TaskState.RUNNING && task.unhealthy().isEmpty()) {
      return Condition.HEALTHY;
    }
    boolean hasTime =
        task.state() == TaskState.STARTING
            && task.attempt() == 0
            && !service.isOutdated(task, state::node)
            && cause.kind() != CauseKind.START_TIMEOUT
            && !cause.subjects().contains(TaskCause.RETRIES_USED);
    return hasTime ? Condition.CHANGING : Condition.BROKEN;
  }

  private boolean isStopping(Task task) {
    return !task.isLive()
        && !task.state().isTerminal()
        && task.state().compareTo(TaskState.STARTING) >= 0
        && isReachable(task);
  }

  /// A task that follows a failure or waits for something counts only if an update replaces it.
  private boolean isComing(Task task) {
    return task.isLive()
        && (task.nodeId().isEmpty() || isReachable(task))
        && ((task.attempt() == 0 && task.status().err().isEmpty())
            || (service.isOutdated(task, state::node)
                && !service.rollout().isHeld()
                && !service.rollout().isPaused()));
  }

  private boolean isReachable(Task task) {
    return task.nodeId().flatMap(state::node).filter(Member::takesWork).isPresent();
  }

  private static boolean takesWork(Node node) {
    return NodeAbility.of(node).takesWork();
  }

  public boolean isHealthy() {
    return condition() == Condition.HEALTHY;
  }

  /// Whether it runs, and has not become healthy within its [StartTimeout].
  public boolean isOverdue() {
    return running().filter(task -> StartTimeout.isExceeded(service, task)).isPresent();
  }

  /// Whether it is healthy, or may be so on a node that does not answer.
  public boolean mayServe() {
    return isHealthy() || condition() == Condition.UNREACHABLE;
  }

  /// Whether the others can count on it. They cannot once the reboot of its host has begun.
  public boolean isWell() {
    return isHealthy() && node().filter(Node::isRebooting).isEmpty();
  }

  /// Names of the volumes that it writes, except those that each node has for itself.
  public List<String> volumes() {
    return DataMounts.volumes(service, slot).stream()
        .filter(use -> use.isWritable() && use.scope() != Scope.NODE)
        .filter(use -> use.storage() != Volume.Storage.SCRATCH)
        .map(VolumeUse::name)
        .toList();
  }

  public List<Home> homes() {
    return volumes().stream()
        .flatMap(volume -> state.object(Volume.KIND, volume).stream())
        .flatMap(volume -> volume.homes().stream())
        .toList();
  }

  /// Whether one of the member's tasks has left the state NEW, or its volumes have data.
  public boolean hasRun() {
    return tasks.stream().anyMatch(task -> task.state() != TaskState.NEW)
        || homes().stream().anyMatch(home -> home.state() != Volume.HomeState.NEW);
  }

  /// The node that has its data, or else its task.
  public Optional<String> nodeId() {
    return homes().stream()
        .map(Home::nodeId)
        .findFirst()
        .or(() -> running().flatMap(Task::nodeId))
        .or(() -> tasks.stream().flatMap(task -> task.nodeId().stream()).findFirst());
  }

  /// Whether its node is Down or was removed.
  public boolean isOnLostNode() {
    return nodeId().isPresent()
        && node().filter(node -> node.status().state() != NodeState.DOWN).isEmpty();
  }

  /// Whether it is a task of a global service whose node was removed before the task had ended. The
  /// other members still count on it, so it stays until a new node takes its place, or the label is
  /// removed.
  public boolean isOrphaned() {
    return slot == 0
        && !ServiceCluster.isLeaving(service)
        && node().isEmpty()
        && tasks.stream()
            .limit(1)
            .anyMatch(task -> task.state() == TaskState.ORPHANED || !task.state().isTerminal());
  }

  private Optional<Node> node() {
    return nodeId().flatMap(state::node);
  }

  /// Why a member is not well.
  ///
  /// @param text a sentence
  /// @param repair empty if the trouble ends by itself
  public record Trouble(String text, String repair) {
    /// Why the volumes of another member do not move, a semicolon, and the way out.
    public String refusal() {
      return "no member of its cluster is moved, not even with --ignore-clusters, while %s; %s"
          .formatted(text, repair.isEmpty() ? "try again when it is" : repair);
    }
  }

  /// For a member that is not [#isWell].
  public Trouble trouble() {
    if (RunState.of(service).isScaledToZero()) {
      return new Trouble(
          name + " is stopped", "`skep start %s` starts it".formatted(service.name()));
    }
    if (isOrphaned()) {
      return new Trouble(
          "a member of %s was on a node that was removed".formatted(service.name()),
          "a new host takes its place if a majority is healthy: `skep bootstrap add USER@HOST`; otherwise, or to shrink the cluster, deploy once without the label %s"
              .formatted(ClusterInfo.LABEL));
    }
    if (node().isEmpty() && !homes().isEmpty()) {
      return new Trouble(
          "%s has its data on %s, which was removed".formatted(name, homes().getFirst().nodeName()),
          "start it empty on another node: `skep volume home %s NODE --empty`"
              .formatted(volumes().getFirst()));
    }
    return node().flatMap(this::troubleOn).orElseGet(this::ownTrouble);
  }

  private Optional<Trouble> troubleOn(Node node) {
    String what;
    String repair;
    if (node.isRebooting()) {
      what = "is being rebooted";
      repair = "if no reboot is under way, `skep bootstrap reboot --if-required %s` finishes it";
    } else if (node.status().state() == NodeState.DOWN) {
      what = "is down";
      repair = "start %1$s, or replace it: `skep bootstrap replace %1$s USER@HOST`";
    } else if (!takesWork(node)) {
      what = "does not answer";
      repair = "see what %s lacks: `skep doctor`";
    } else if (running().isEmpty() && node.spec().availability() != Availability.ACTIVE) {
      what = "takes no tasks";
      repair = "`skep node activate %s` starts it again";
    } else {
      return Optional.empty();
    }
    var text = "%s is on %s, which %s".formatted(name, node.name(), what);
    return Optional.of(
        new Trouble(text, NodeHealth.linkAdvice(node).orElse(repair.formatted(node.name()))));
  }

  private Trouble ownTrouble() {
    if (condition() != Condition.BROKEN) {
      return new Trouble(name + " is not ready yet", "");
    }
    return new Trouble(
        name + (running().isPresent() ? " is not healthy" : " does not run"),
        "`skep why %s` shows the cause".formatted(service.name()));
  }
}
