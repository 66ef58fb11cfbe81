package skep.core.rehearse;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.core.devices.DeviceNeeds;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.Handover;
import skep.core.orchestrator.UpdateOrder;
import skep.core.store.ClusterState;
import skep.model.Cluster;
import skep.model.ClusterInfo;
import skep.model.ClusterObject;
import skep.model.ClusterSpec;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec;
import skep.model.ContainerSpec.Mount;
import skep.model.JobSchedule;
import skep.model.Network;
import skep.model.NodeVolumes;
import skep.model.PushedImage;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.SlotNodes;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskSpec;
import skep.model.TaskSpec.NetworkTarget;
import skep.model.Volume;
import skep.model.Volume.VolumeSpec;
import skep.spec.DataMounts;
import skep.spec.DevicePaths;
import skep.spec.DiscoveryRole;
import skep.spec.ProjectMount;
import skep.spec.SharedNetwork;
import skep.spec.SoftMemoryLimit;
import skep.text.Value;

/// Reduces a state to what decides where tasks run. Kinds and container settings are listed by what
/// is kept, so that new ones stay on the managers. Passwords are common in environments, arguments,
/// labels, health checks, driver options and tasks' errors.
final class PlacementFacts {
  private static final ContainerSpec BLANK = ContainerSpec.ofImage("");
  private static final Task.ContainerStatus UNHEALTHY =
      Task.ContainerStatus.of("", 0, 0).withUnhealthy(Optional.of("unhealthy"));
  private static final List<String> SERVICE_LABELS =
      List.of(
          ClusterObject.STACK_LABEL,
          ComposeLabels.MARK,
          ClusterInfo.LABEL,
          ComposeLabels.LEAVES_CLUSTER,
          DiscoveryRole.LABEL,
          DevicePaths.LACKING_LABEL,
          SoftMemoryLimit.LABEL,
          Volume.WRITERS_LABEL,
          Volume.SCRATCH_LABEL,
          JobSchedule.LABEL,
          JobSchedule.ZONE_LABEL);
  private static final List<String> VOLUME_LABELS =
      List.of(Volume.SCRATCH_LABEL, ProjectMount.PATH_LABEL);

  private PlacementFacts() {}

  static Stream<ClusterObject> of(ClusterState state) {
    return Stream.<Stream<? extends ClusterObject>>of(
            state.cluster().stream().map(PlacementFacts::cluster),
            state.nodes().values().stream(),
            state.all(Network.KIND).values().stream(),
            state.all(Volume.KIND).values().stream().map(PlacementFacts::volume),
            state.all(NodeVolumes.KIND).values().stream(),
            state.all(SlotNodes.KIND).values().stream(),
            state.all(PushedImage.KIND).values().stream(),
            state.services().values().stream().map(service -> service(state, service)))
        .<Stream<ClusterObject>>map(objects -> objects.map(Function.<ClusterObject>identity()))
        .reduce(tasks(state), (rest, objects) -> Stream.concat(objects, rest));
  }

  private static Cluster cluster(Cluster cluster) {
    return cluster
        .redacted()
        .withSpec(ClusterSpec.defaults().withOrchestration(cluster.spec().orchestration()))
        .withTunnelUse(cluster.tunnelUse());
  }

  private static Volume volume(Volume volume) {
    return Volume.named(volume.name(), volume.createdAt())
        .withSpec(volumeSpec(volume.spec()))
        .withHomes(volume.homes())
        .withSetAside(volume.setAside());
  }

  private static VolumeSpec volumeSpec(VolumeSpec spec) {
    var options = new TreeMap<>(spec.options());
    options.replaceAll((key, value) -> key.equals("type") ? value : "***");
    return new VolumeSpec(spec.driver(), options, only(spec.labels(), VOLUME_LABELS::contains));
  }

  /// The order of updates depends on labels that are left out, so it is decided here.
  private static ServiceSpec withOrder(ClusterState state, Service service) {
    if (!Handover.appliesTo(service)) {
      return service.spec();
    }
    var order = UpdateOrder.planned(state, service).isStartFirst() ? "start-first" : "stop-first";
    var known = service.updateRules();
    var rules =
        Optional.of(
            new UpdateConfig(
                known.parallelism(),
                known.delay(),
                known.failureAction(),
                known.monitor(),
                known.maxFailureRatio(),
                order));
    return service.spec().withUpdateConfig(rules).withRollbackConfig(rules);
  }

  private static Service service(ClusterState state, Service service) {
    var spec = withOrder(state, service);
    var templates =
        spec.taskTemplate().containerSpec().mounts().stream()
            .map(Mount::source)
            .filter(source -> source.contains(".Service.Labels"))
            .toList();
    Predicate<String> isNeeded =
        key ->
            SERVICE_LABELS.contains(key)
                || (key.equals(ServiceMode.STOPPED_LABEL) && ServiceCluster.isMember(service))
                || templates.stream().anyMatch(source -> source.contains(key));
    return service
        .withSpec(
            spec.withLabels(only(spec.labels(), isNeeded))
                .withTaskTemplate(taskSpec(spec.taskTemplate()))
                .withForm(List.of()))
        .withPreviousSpec(Optional.empty())
        .withUpdateStatus(service.updateStatus().map(status -> status.withMessage("")));
  }

  /// Without the tasks that were replaced in good order: they are most of a long history, and every
  /// pass would read them.
  private static Stream<ClusterObject> tasks(ClusterState state) {
    var liveSlots = new TreeSet<String>();
    state.tasks().values().stream().filter(Task::isLive).map(Task::name).forEach(liveSlots::add);
    return state.tasks().values().stream()
        .filter(task -> task.state() != TaskState.SHUTDOWN || !liveSlots.contains(task.name()))
        .map(task -> task(state, task));
  }

  /// Specs that differed may be equal once reduced, so whether the task is outdated is decided
  /// here.
  private static Task task(ClusterState state, Task task) {
    var status = task.status();
    boolean isMember = state.service(task.serviceId()).filter(ServiceCluster::isMember).isPresent();
    boolean isSchedulers = task.state().compareTo(TaskState.ASSIGNED) < 0;
    var reduced =
        task.withSpec(taskSpec(task.spec()))
            .withStatus(
                TaskStatus.of(status.timestamp(), status.state(), status.message())
                    .withContainerStatus(task.unhealthy().filter(_ -> isMember).map(_ -> UNHEALTHY))
                    .withErr(isSchedulers ? status.err() : "")
                    .withStoredCause(status.storedCause()));
    return state
        .service(task.serviceId())
        .map(service ->
            service.isOutdated(task, state::node)
                ? reduced.withSpec(reduced.spec().withForceUpdate(1))
                : reduced.withSpecVersion(service.runVersion()))
        .orElse(reduced);
  }

  private static TaskSpec taskSpec(TaskSpec spec) {
    var container = spec.containerSpec();
    return TaskSpec.of(
            BLANK
                .withImage(container.image())
                .withLabels(only(container.labels(), SharedNetwork.LABEL::equals))
                .withOptions(deviceOptions(container.options()))
                .withMounts(container.mounts().stream().map(PlacementFacts::mount).toList())
                .withStopGracePeriod(container.stopGracePeriod())
                .withSecrets(container.secrets())
                .withConfigs(container.configs()))
        .withResources(spec.resources())
        .withRestartPolicy(spec.restartPolicy())
        .withPlacement(spec.placement())
        .withNetworks(
            spec.networks().stream()
                .map(each ->
                    new NetworkTarget(
                        each.target(),
                        List.of(),
                        new TreeMap<>(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()))
                .toList());
  }

  private static Value deviceOptions(Value options) {
    var kept = new TreeMap<>(options.fields());
    kept.keySet().retainAll(DeviceNeeds.OPTIONS);
    kept.computeIfPresent(
        "DeviceRequests",
        (_, requests) ->
            Value.list(
                requests.items(),
                each -> Value.noFields().with("Driver", each.get("Driver").text())));
    return new Value.Fields(kept);
  }

  private static Mount mount(Mount mount) {
    var options = Value.nothing();
    if (mount.volumeOptions().isPresent()) {
      var spec = volumeSpec(DataMounts.spec(mount));
      var driver =
          Value.noFields().with("Name", spec.driver()).with("Options", fields(spec.options()));
      options = Value.noFields().with("DriverConfig", driver).with("Labels", fields(spec.labels()));
    }
    return mount
        .with()
        .volumeOptions(options)
        .bindOptions(Value.nothing())
        .imageOptions(Value.nothing())
        .build();
  }

  private static Value fields(Map<String, String> texts) {
    var fields = new TreeMap<String, Value>();
    texts.forEach((key, text) -> fields.put(key, Value.of(text)));
    return new Value.Fields(fields);
  }

  private static SortedMap<String, String> only(
      SortedMap<String, String> labels, Predicate<String> isKept) {
    var kept = new TreeMap<>(labels);
    kept.keySet().removeIf(isKept.negate());
    return kept;
  }
}
