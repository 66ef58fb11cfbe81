package skep.core.orchestrator;

import java.time.Instant;
import java.util.Collection;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import skep.core.members.ServiceCluster;
import skep.core.store.ClusterState;
import skep.core.volumes.UpdateRoom;
import skep.core.volumes.VolumeFacts;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.PortConfig;
import skep.model.RolloutLabels;
import skep.model.RouteLabels;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.Task;
import skep.model.TaskProbe;
import skep.model.TaskSpec;
import skep.model.Volume;
import skep.spec.DataMounts;
import skep.spec.SharedNetwork;
import skep.spec.StartTimeout;
import skep.text.ByteSize;

/// Whether a service of `skep up` starts a new task before it stops the old one, and why.
///
/// @param reason for people
public record UpdateOrder(boolean isStartFirst, String reason) {

  /// `start-first: it has a route`.
  public String text() {
    return (isStartFirst ? "start-first: " : "stop-first: ") + reason;
  }

  /// The order for replacing `old`, as far as it is known before the new task has a node.
  public static UpdateOrder planned(ClusterState state, Service service, Task old) {
    return planned(state, service, Optional.of(old));
  }

  /// The order for replacing a task of the service's current version.
  public static UpdateOrder planned(ClusterState state, Service service) {
    return planned(state, service, Optional.empty());
  }

  /// Returns whether the successor of `old` starts before `old` is stopped, under any rules.
  static boolean startsFirst(ClusterState state, Service service, Task old) {
    if (Handover.appliesTo(service)) {
      return !ComposeOrder.of(service.spec()).isOneShot()
          && planned(state, service, old).isStartFirst();
    }
    return service.updateRules().isStartFirst()
        && !new VolumeFacts(state).isSingleWriter(service)
        && !UpdateRoom.isLacking(new VolumeFacts(state), service, old);
  }

  private static UpdateOrder planned(ClusterState state, Service service, Optional<Task> old) {
    var oldSpec = old.map(Task::spec).orElse(service.taskSpec());
    if (sharesNetwork(state, service, oldSpec)) {
      return stopFirst("it shares a network namespace with another service");
    }
    if (service.taskSpec().hasFixedAddress() || oldSpec.hasFixedAddress()) {
      return stopFirst("it has a fixed address");
    }
    if (ServiceCluster.isMember(service)) {
      return stopFirst("it is a member of a cluster");
    }
    var asked = asked(service);
    if (asked.filter(config -> !config.isStartFirst()).isPresent()) {
      return stopFirst("its file says so");
    }
    var facts = new VolumeFacts(state);
    var obstacle =
        asked.isPresent()
            ? Optional.of("it has a writable volume").filter(_ -> facts.isSingleWriter(service))
            : exclusive(service, service.taskSpec())
                .or(() -> exclusive(service, oldSpec))
                .or(() -> Optional.of("it has a host port").filter(_ -> hasHostPort(service)));
    if (obstacle.isPresent()) {
      return stopFirst(obstacle.get());
    }
    if (old.isPresent() && UpdateRoom.isLacking(facts, service, old.get())) {
      return stopFirst("the node with its data has no room for two tasks");
    }
    return asked.isPresent() ? new UpdateOrder(true, "its file says so") : byClients(service);
  }

  /// Whether the service's spec alone makes its tasks stop first, whatever they replace.
  public static boolean alwaysStopsFirst(Service service) {
    return service.taskSpec().hasFixedAddress()
        || asked(service)
            .map(config -> !config.isStartFirst())
            .orElseGet(() ->
                exclusive(service, service.taskSpec()).isPresent()
                    || hasHostPort(service)
                    || !byClients(service).isStartFirst());
  }

  /// Whether the service stops first, and adding `skep.volume-writers=many` would be enough to make
  /// it start first. The result is false if the spec already has that label, with any value.
  ///
  /// @param all the specs of all services of the project
  public static boolean lacksOnlyWritersLabel(ServiceSpec spec, Collection<ServiceSpec> all) {
    var labels = new TreeMap<>(spec.labels());
    labels.putIfAbsent(Volume.WRITERS_LABEL, "many");
    var service = Service.created("service", Instant.EPOCH, spec, Version.NONE);
    return alwaysStopsFirst(service)
        && !alwaysStopsFirst(service.withSpec(spec.withLabels(labels)))
        && Handover.appliesTo(service)
        && !ServiceCluster.isMember(service)
        && SharedNetwork.owner(spec.taskTemplate().containerSpec()).isEmpty()
        && all.stream()
            .flatMap(other -> SharedNetwork.owner(other.taskTemplate().containerSpec()).stream())
            .noneMatch(spec.name()::equals);
  }

  /// Why `successor`, which has a node, cannot start beside `old`; empty if it can.
  static Optional<String> lackOfRoom(
      ClusterState state, Service service, Task old, Task successor) {
    var shared = old.nodeId().filter(_ -> old.nodeId().equals(successor.nodeId()));
    var node = shared.flatMap(state::node);
    if (node.isEmpty()) {
      return Optional.empty();
    }
    var name = node.get().name();
    if (UpdateRoom.isFull(new VolumeFacts(state), service, old, node.get())) {
      return Optional.of(
          "its reservations, host ports or limit of replicas leave no room on " + name);
    }
    return old.probe()
        .filter(probe -> asked(service).isEmpty() && lacksMemory(probe))
        .map(probe ->
            "%s has %s of memory available, and the task uses %s"
                .formatted(
                    name,
                    ByteSize.format(probe.availableBytes()),
                    ByteSize.format(probe.memoryBytes())));
  }

  private static boolean lacksMemory(TaskProbe probe) {
    return probe.availableBytes() > 0 && probe.availableBytes() < neededBytes(probe);
  }

  /// A new task is expected to need what the old one uses, and a quarter more while it starts.
  static long neededBytes(TaskProbe ofOld) {
    return ofOld.memoryBytes() + ofOld.memoryBytes() / 4;
  }

  /// The settings that name an order. A rollback without its own takes that of updates.
  private static Optional<UpdateConfig> asked(Service service) {
    var labels = RolloutLabels.of(service.labels());
    var spec = service.spec();
    return spec.rollbackConfig()
        .filter(_ -> service.rollout().isRollback())
        .filter(config -> config.isStartFirst() || !labels.isRollbackOrderOpen())
        .or(() ->
            spec.updateConfig()
                .filter(config -> config.isStartFirst() || !labels.isUpdateOrderOpen()));
  }

  /// Returns why two tasks of this spec may be unable to run at once. `skep.volume-writers=many`
  /// lifts the reason of a writable volume only for a service with a route, because other services
  /// gain too little from an overlap.
  private static Optional<String> exclusive(Service service, TaskSpec spec) {
    var container = spec.containerSpec();
    if (StartTimeout.hasData(spec)
        && !(DataMounts.allowsManyWriters(service.labels()) && hasRoute(service))) {
      return Optional.of("it has a writable volume");
    }
    if (isInHostNetwork(spec)) {
      return Optional.of("it is in the host's network");
    }
    return Optional.of("it has a device")
        .filter(_ ->
            container.options().get("Devices").isPresent()
                || container.options().get("DeviceRequests").isPresent());
  }

  /// Two tasks in one namespace would need the same ports. A new owner would get requests before
  /// the tasks that serve them have joined it.
  static boolean sharesNetwork(ClusterState state, Service service, TaskSpec ofTask) {
    return Stream.of(service.taskSpec(), ofTask)
            .anyMatch(spec -> SharedNetwork.owner(spec.containerSpec()).isPresent())
        || state.referrers().values().stream()
            .flatMap(
                other -> SharedNetwork.owner(other.spec().taskTemplate().containerSpec()).stream())
            .anyMatch(service.name()::equals);
  }

  static boolean isInHostNetwork(TaskSpec spec) {
    return spec.networks().stream().anyMatch(network -> network.target().equals("host"));
  }

  private static boolean hasRoute(Service service) {
    return !RouteLabels.read(service.labels(), new TreeMap<>()).routes().isEmpty();
  }

  private static boolean hasHostPort(Service service) {
    return service.spec().endpointSpec().ports().stream().anyMatch(PortConfig::isHostMode);
  }

  private static UpdateOrder byClients(Service service) {
    var spec = service.spec();
    boolean isOneInPlace =
        spec.rules().keepsContainer() && spec.mode().isReplicated() && spec.mode().replicas() <= 1;
    if (isOneInPlace && spec.labels().containsKey(ComposeLabels.CONTAINER_NAME)) {
      return stopFirst("it has a container_name");
    }
    if (RouteLabels.areIn(spec.labels())
        && service.taskEndpoint().ports().size() > spec.endpointSpec().ports().size()) {
      return new UpdateOrder(true, "it has a route");
    }
    if (isOneInPlace) {
      return stopFirst("it runs in place");
    }
    if (!spec.endpointSpec().ports().isEmpty()) {
      return new UpdateOrder(true, "it has a published port");
    }
    return spec.mode().isReplicated() && spec.mode().replicas() > 1
        ? new UpdateOrder(true, "it has several replicas")
        : stopFirst("it has no route, published port or second replica");
  }

  private static UpdateOrder stopFirst(String reason) {
    return new UpdateOrder(false, reason);
  }
}
