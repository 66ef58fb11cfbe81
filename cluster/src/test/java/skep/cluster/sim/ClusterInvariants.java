package skep.cluster.sim;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.orchestrator.TaskTransitions;
import skep.core.orchestrator.UpdateOrder;
import skep.core.reconcile.CauseChecks;
import skep.core.routing.IngressRouter;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.core.store.StoreAction;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.NodeAbility;
import skep.model.Service;
import skep.model.ServiceRules;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskCause.CauseKind;
import skep.spec.StartTimeout;

/// What must hold after every commit, whatever failed before. Checks only what the commit touched.
final class ClusterInvariants {

  private ClusterInvariants() {}

  static void check(ClusterState before, ClusterState after, Batch batch) {
    var services = new TreeSet<String>();
    for (var action : batch.actions()) {
      if (action instanceof StoreAction.Put(Task task)) {
        services.add(task.serviceId());
        none(TaskTransitions.violations(task));
        CauseChecks.checkProduced(task.status());
        before.task(task.id()).ifPresent(old -> none(TaskTransitions.violations(old, task)));
        before.task(task.id()).ifPresent(old -> noOutageFromDeploy(after, old, task));
        before.task(task.id()).ifPresent(old -> noHealthyTaskIsGivenUp(after, old, task));
      } else if (action instanceof StoreAction.Put(Service service)) {
        noReleaseIsBlamedForOneNode(before, after, service);
      }
    }
    services.forEach(service -> oneWantedTaskPerSlot(before, after, service));
    if (batch.isAbout(Task.KIND)) {
      oneTaskPerAddress(after);
    }
  }

  /// A deploy of `skep up` stops a serving task only when another serves in its slot, or in
  /// stop-first order when its successor has a container.
  private static void noOutageFromDeploy(ClusterState state, Task old, Task task) {
    var service = state.service(task.serviceId()).filter(ClusterInvariants::isOfUp);
    boolean isStopped =
        old.isLive()
            && task.state() == TaskState.RUNNING
            && task.desiredState() == TaskState.SHUTDOWN;
    if (service.isEmpty()
        || !isStopped
        || task.nodeId().flatMap(state::node).filter(ClusterInvariants::keepsTasks).isEmpty()) {
      return;
    }
    boolean isStartFirst = UpdateOrder.planned(state, service.get(), task).isStartFirst();
    var tasks = state.tasksOfService(task.serviceId()).values();
    boolean isCovered =
        tasks.stream()
            .filter(other -> other.name().equals(task.name()))
            .anyMatch(other ->
                IngressRouter.isServing(state, other)
                    || (!isStartFirst && other.isLive() && other.state() == TaskState.READY));
    if (!isCovered) {
      throw new AssertionError(
          "a deploy leaves %s empty%s".formatted(task.name(), ClusterRun.lines(tasks)));
    }
  }

  /// Without a drain or an update, a running task without data is stopped only when another task
  /// runs in its slot. A stop-first update waits at least until the successor has a node, or is
  /// about to get the old task's node.
  private static void noHealthyTaskIsGivenUp(ClusterState state, Task old, Task task) {
    var service = state.service(task.serviceId()).filter(it -> !it.spec().runsToEnd());
    var node = task.nodeId().flatMap(state::node);
    if (service.isEmpty()
        || !old.isLive()
        || task.state() != TaskState.RUNNING
        || task.desiredState() != TaskState.SHUTDOWN
        || task.slot() == 0
        || !task.spec().containerSpec().mounts().isEmpty()
        || node.filter(it -> it.spec().availability() != Availability.DRAIN).isEmpty()
        || StatusTexts.hasNodeLeft(node.get().status().message())) {
      return;
    }
    boolean isUpdate =
        service.get().isOutdated(task, state::node)
            && node.get().status().state() != NodeState.DOWN;
    var tasks = state.tasksOfService(task.serviceId()).values();
    boolean isCovered =
        tasks.stream()
            .filter(other -> other.slot() == task.slot() && other.isLive())
            .anyMatch(other ->
                other.state() == TaskState.RUNNING
                    || (isUpdate
                        && (other.nodeId().isPresent()
                            || node.get().spec().availability() == Availability.ACTIVE)));
    if (!isCovered) {
      throw new AssertionError(
          "the healthy task %s is given up%s".formatted(task.id(), ClusterRun.lines(tasks)));
    }
  }

  /// An update of a service without data does not fail because of the first task that could not
  /// start, while another node takes tasks.
  private static void noReleaseIsBlamedForOneNode(
      ClusterState before, ClusterState after, Service service) {
    var old = before.service(service.id()).filter(it -> it.rollout().isUpdating());
    for (var task : after.tasksOfService(service.id()).values()) {
      boolean isBlamed =
          old.filter(it -> it.rollout().outcomeDueTo(task.id()).isEmpty()).isPresent()
              && service.rollout().outcomeDueTo(task.id()).isPresent()
              && task.failedToStart()
              && task.attempt() == 0
              && task.slot() > 0
              && task.spec().containerSpec().mounts().isEmpty();
      if (isBlamed
          && after.nodes().values().stream()
              .filter(node -> !task.nodeId().orElseThrow().equals(node.id()))
              .anyMatch(node ->
                  NodeAbility.of(node).takesWork()
                      && node.spec().availability() == Availability.ACTIVE)) {
        throw new AssertionError("%s is blamed for its node: %s".formatted(service.name(), task));
      }
    }
  }

  private static boolean isOfUp(Service service) {
    return ServiceRules.of(service.labels()).usesProjectFiles();
  }

  private static boolean keepsTasks(Node node) {
    return node.status().state() != NodeState.DOWN
        && node.spec().availability() != Availability.DRAIN;
  }

  /// Whatever a node does that nobody hears of: its containers keep their addresses.
  private static void oneTaskPerAddress(ClusterState state) {
    var owners = new TreeMap<String, String>();
    for (var service : state.services().values()) {
      service.endpoint().stream()
          .flatMap(endpoint -> endpoint.virtualIps().stream())
          .forEach(ip -> own(owners, ip.networkId() + " " + ip.address(), service.name()));
    }
    for (var task : state.tasks().values()) {
      if (!task.state().isTerminal()) {
        for (var attachment : task.networks()) {
          attachment
              .addresses()
              .forEach(ip -> own(owners, attachment.network().id() + " " + ip, task.id()));
        }
      }
    }
  }

  private static void own(Map<String, String> owners, String address, String owner) {
    var other = owners.put(address, owner);
    if (other != null) {
      throw new AssertionError(
          "address %s belongs to %s and to %s".formatted(address, other, owner));
    }
  }

  /// Only a field's owner moves it, and only forward.
  private static void none(List<String> violations) {
    if (!violations.isEmpty()) {
      throw new AssertionError(String.join("; ", violations));
    }
  }

  /// Two tasks of a slot are never both meant to run, but for updates that are start-first, and for
  /// a task that has outlasted the silence of its node.
  private static void oneWantedTaskPerSlot(
      ClusterState before, ClusterState state, String serviceId) {
    var service = state.service(serviceId);
    if (service.filter(s -> !isOfUp(s) && s.updateRules().isStartFirst()).isPresent()) {
      return;
    }
    var live = new TreeMap<Integer, Task>();
    for (var task : state.tasksOfService(serviceId).values()) {
      boolean wasSilent =
          Stream.concat(before.task(task.id()).stream(), Stream.of(task))
                  .anyMatch(it -> it.status().cause().kind() == CauseKind.CONTACT_LOST)
              && !StartTimeout.hasData(task.spec());
      if (task.slot() > 0
          && task.isLive()
          && task.desiredState() == TaskState.RUNNING
          && !wasSilent) {
        var other = live.put(task.slot(), task);
        if (other != null
            && service
                .filter(s -> isOfUp(s) && UpdateOrder.planned(state, s, other).isStartFirst())
                .isEmpty()) {
          throw new AssertionError(
              "slot "
                  + task.name()
                  + " has two live tasks"
                  + ClusterRun.lines(List.of(other, task)));
        }
      }
    }
  }
}
