package skep.core.orchestrator;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.model.ContainerSpec.HealthConfig;
import skep.model.Network;
import skep.model.Service;
import skep.model.SocketAccess;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskProbe;
import skep.spec.DataMounts;
import skep.spec.DataMounts.Scope;
import skep.spec.DataMounts.VolumeUse;
import skep.spec.DiscoveryRole;

/// Decides which starting tasks of `skep up` have their health check run by their node, before the
/// Engine's first check is due.
public final class EarlyChecks {
  /// In a node's list of running containers: the Engine calls this one starting or unhealthy.
  public static final String NOT_HEALTHY = "not-healthy";

  private EarlyChecks() {}

  /// The ports on one of which `task` must listen for an early pass to count. Empty if the task
  /// keeps the timing of its file.
  public static Optional<AwaitedPorts> of(ClusterState state, Service service, Task task) {
    if (!Handover.appliesTo(service)
        || !task.isLive()
        || task.containerState() == TaskState.RUNNING
        || hasStartInterval(task)
        || UpdateOrder.isInHostNetwork(task.spec())) {
      return Optional.empty();
    }
    var old = predecessor(state, service, task);
    if (old.isEmpty()
        || UpdateOrder.sharesNetwork(state, service, old.get().spec())
        || mayBeWatched(state, service, task)) {
      return Optional.empty();
    }
    return Optional.of(AwaitedPorts.learnedFrom(state, service, old.get(), task));
  }

  private static boolean hasStartInterval(Task task) {
    var check = task.spec().containerSpec().healthcheck();
    return check.flatMap(HealthConfig::startInterval).filter(time -> !time.isZero()).isPresent();
  }

  /// Whether the task has been RUNNING, and its ports were read then.
  static boolean hasKnownPorts(Task task) {
    return task.probe().filter(TaskProbe::hasKnownPorts).isPresent();
  }

  /// A container that is started again in place is its own predecessor. Replicas that were created
  /// together do not count for each other.
  private static Optional<Task> predecessor(ClusterState state, Service service, Task task) {
    return state.tasksOfService(service.id()).values().stream()
        .filter(old -> hasKnownPorts(old) && !UpdateOrder.isInHostNetwork(old.spec()))
        .filter(old -> old.id().equals(task.id()) || old.createdAt().isBefore(task.createdAt()))
        .filter(old -> hadDataOf(service, old, task))
        .max(
            Comparator.comparing((Task old) -> old.spec().equals(task.spec()))
                .thenComparing(old -> old.name().equals(task.name()))
                .thenComparing(Task::createdAt));
  }

  /// Whether `old` has run on all data that `task` writes. New data may have to be initialized.
  private static boolean hadDataOf(Service service, Task old, Task task) {
    boolean isSameNode = old.nodeId().equals(task.nodeId());
    var volumes =
        DataMounts.volumes(old, Optional.of(service)).stream().map(VolumeUse::name).toList();
    var binds =
        isSameNode ? DataMounts.writableBinds(old.spec().containerSpec()) : List.<String>of();
    return binds.containsAll(DataMounts.writableBinds(task.spec().containerSpec()))
        && DataMounts.volumes(task, Optional.of(service)).stream()
            .filter(VolumeUse::isWritable)
            .allMatch(
                use -> volumes.contains(use.name()) && (isSameNode || use.scope() != Scope.NODE));
  }

  /// Whether a program may read the task's health from the Engine. Traefik, for one, would drop the
  /// new container until the Engine's first check, when the old one has long stopped.
  private static boolean mayBeWatched(ClusterState state, Service service, Task task) {
    var watchers =
        state.services().values().stream()
            .filter(other -> SocketAccess.isAskedBy(other.spec()))
            .filter(other -> !other.id().equals(service.id()) && !has(other, DiscoveryRole.OFF))
            .toList();
    if (has(service, DiscoveryRole.TARGET)) {
      return !watchers.isEmpty() || admitsPlainContainers(state, service, task);
    }
    return !has(service, DiscoveryRole.OFF)
        && watchers.stream().anyMatch(other -> other.stack().equals(service.stack()));
  }

  /// A watcher that is no service is unknown to the swarm.
  private static boolean admitsPlainContainers(ClusterState state, Service service, Task task) {
    return service.rules().usesEngineNetworks()
        || task.spec().networkIds().stream()
            .flatMap(id -> state.object(Network.KIND, id).stream())
            .anyMatch(network -> network.spec().isOnAllNodes());
  }

  private static boolean has(Service service, DiscoveryRole role) {
    return DiscoveryRole.of(service.labels()).equals(Optional.of(role));
  }
}
