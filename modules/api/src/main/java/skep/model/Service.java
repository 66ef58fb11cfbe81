package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.StoredFile.FileReference;
import skep.model.TaskSpec.RestartCondition;
import skep.model.TaskSpec.RestartPolicy;

/// A service: a spec, and tasks that the orchestrator creates to match it.
///
/// @param specVersion revision that last changed the task template (skep's field, as in swarmkit)
/// @param endpoint ports chosen by the allocator; absent until it has run
/// @param updateStatus progress of the last change of the template
/// @param isReleased whether the services that it depends on were ready since its stack last stood
///   still (skep's field)
/// @param jobStatus only in responses of the API, see {@link JobStatus}
/// @param scheduleStatus the runs of a job that has a schedule (skep's field)
/// @param hold present while its template waits for its dependencies (skep's field)
/// @param addressesSince tasks of an earlier `specVersion` keep `ClientAddress.GATEWAY` as their
///   default; absent: all do (skep's field)
/// @param confinedAuthServers addresses of forward auth, as `host:port`, that a deployer has
///   written: they mean a service of this stack, or nothing (skep's field)
/// @param replacedImages by a deployed image, the id of the image that another tool has put in its
///   place on the host (skep's field)
/// @param openedDatabasePorts the exposed container ports of databases that an earlier version of
///   skep has deployed, and that therefore stay open in firewalls; if absent, all exposed ports are
///   opened (skep's field)
/// @param confinement absent: ports and routers are as open as the spec asks (skep's field)
/// @param keptData present if the service was created with at most one replica, and not by `skep
///   up` or an earlier version of skep; see [#keepsData] (skep's field)
@Json
@RecordBuilder
public record Service(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("CreatedAt") Instant createdAt,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Spec") ServiceSpec spec,
    @Json.Property("PreviousSpec") Optional<ServiceSpec> previousSpec,
    @Json.Property("SpecVersion") Version specVersion,
    @Json.Property("ServiceStatus") Optional<ServiceStatus> serviceStatus,
    @Json.Property("Endpoint") Optional<Endpoint> endpoint,
    @Json.Property("UpdateStatus") Optional<UpdateStatus> updateStatus,
    @Json.Property("SkepReleased") boolean isReleased,
    @Json.Property("JobStatus") Optional<JobStatus> jobStatus,
    @Json.Property("SkepSchedule") Optional<ScheduleStatus> scheduleStatus,
    @Json.Property("SkepHold") Optional<DeployHold> hold,
    @Json.Property("SkepAddressesSince") Optional<Version> addressesSince,
    @Json.Property("SkepConfinedAuthServers") List<String> confinedAuthServers,
    @Json.Property("SkepReplacedImages") SortedMap<String, String> replacedImages,
    @Json.Property("SkepOpenedDatabasePorts") Optional<List<String>> openedDatabasePorts,
    @Json.Property("SkepConfinement") Optional<Confinement> confinement,
    @Json.Property("SkepKeptData") Optional<ImplicitVolumes> keptData)
    implements ClusterObject, ServiceBuilder.With {
  public static final ObjectKind<Service> KIND =
      new ObjectKind<>("Service", "SERVICE", Service.class, Access.FULL)
          .filteredBy(
              "mode",
              service -> service.spec.mode().word().replace(' ', '-'),
              "replicated",
              "global",
              "replicated-job",
              "global-job")
          .filteredBy("runtime", _ -> "container");

  public Service {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    createdAt = Fields.or(createdAt, Instant.EPOCH);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    spec = Fields.need(spec, "Spec");
    previousSpec = Fields.option(previousSpec);
    specVersion = Fields.or(specVersion, Version.NONE);
    serviceStatus = Fields.option(serviceStatus);
    endpoint = Fields.option(endpoint);
    updateStatus = Fields.option(updateStatus);
    jobStatus = Fields.option(jobStatus);
    scheduleStatus = Fields.option(scheduleStatus);
    hold = Fields.option(hold);
    addressesSince = Fields.option(addressesSince);
    confinedAuthServers = Fields.list(confinedAuthServers);
    replacedImages = Fields.map(replacedImages);
    openedDatabasePorts = Fields.option(openedDatabasePorts).map(List::copyOf);
    confinement = Fields.option(confinement);
    keptData = Fields.option(keptData);
  }

  /// A new service, before any reconciler has seen it.
  public static Service created(String id, Instant now, ServiceSpec spec, Version specVersion) {
    return ServiceBuilder.builder()
        .id(id)
        .createdAt(now)
        .updatedAt(now)
        .spec(spec)
        .specVersion(specVersion)
        .build();
  }

  /// The rules for replacing tasks now; a rollback has its own.
  public UpdateConfig updateRules() {
    var config = rollout().isRollback() ? spec.rollbackConfig() : spec.updateConfig();
    return config.orElse(UpdateConfig.DEFAULT);
  }

  /// When this job runs; empty for other services, and for a job that runs when it is changed.
  public Optional<JobSchedule> schedule() {
    return spec.mode().isJob() ? JobSchedule.of(spec.labels()) : Optional.empty();
  }

  /// The `SpecVersion` of its current tasks. Each run of a scheduled job has its own.
  public Version runVersion() {
    return scheduleStatus.isPresent() && schedule().isPresent()
        ? scheduleStatus.get().run()
        : specVersion;
  }

  /// The spec of new tasks. A completed task of a job or a one-shot service is never restarted,
  /// except that a one-shot service that runs in place keeps its restart policy, as under Docker
  /// Compose. A scheduled job retries only with a limit of attempts: endless retries would block
  /// its later runs.
  public TaskSpec taskSpec() {
    var template =
        keptData.isEmpty() ? spec.taskTemplate() : mountedData().appliedTo(spec.taskTemplate());
    var policy = template.restartPolicy();
    if (schedule().isPresent() && policy.maxAttempts() <= 0) {
      return template.withRestartPolicy(
          new RestartPolicy(RestartCondition.NONE, policy.delay(), 0, policy.window()));
    }
    return policy.condition() == RestartCondition.ANY
            && (spec.rules().keepsContainer() ? spec.mode().isJob() : spec.runsToEnd())
        ? template.withRestartPolicy(
            new RestartPolicy(
                RestartCondition.ON_FAILURE, policy.delay(), policy.maxAttempts(), policy.window()))
        : template;
  }

  /// Whether skep gives a volume to the data for which the spec names none, as `skep up` does.
  public boolean keepsData() {
    return keptData.isPresent()
        && !rules().usesProjectFiles()
        && !"true".equalsIgnoreCase(labels().get(Volume.SCRATCH_LABEL));
  }

  /// A service that gets the label `skep.scratch` later has its bind mounts back. It still mounts
  /// the other volumes, because it would otherwise start without their data.
  private ImplicitVolumes mountedData() {
    var kept = keptData.filter(_ -> !rules().usesProjectFiles()).orElse(ImplicitVolumes.NONE);
    return keepsData() ? kept : kept.withoutDirectories();
  }

  /// Whether `port`, as the spec asks for it, listens on the loopback address instead.
  public boolean confines(PortConfig port) {
    return confinement.filter(it -> it.confines(spec, port)).isPresent();
  }

  /// Returns the requested `port` with the addresses on which it listens.
  public PortConfig effective(PortConfig port) {
    return confines(port) ? port.onLoopback() : port;
  }

  /// Whether `port` is a private port that skep does not open in the nodes' firewalls.
  public boolean leavesClosed(PortConfig port) {
    return confines(port)
        || (PrivatePorts.isDatabase(spec, port)
            && openedDatabasePorts.filter(opened -> !opened.contains(port.target())).isPresent());
  }

  /// The [RouteLabels#privateEntryPoints] whose routers serve everybody, because an earlier version
  /// of skep has deployed them.
  public List<String> openedEntryPoints() {
    return RouteLabels.privateEntryPoints(reachedSpec().labels()).stream()
        .filter(label -> confinement.map(it -> it.keptOpen().contains(label)).orElse(true))
        .toList();
  }

  /// The labels from which its routes are read.
  public SortedMap<String, String> routeLabels() {
    return RouteLabels.withPublicEntryPoints(reachedSpec().labels(), openedEntryPoints());
  }

  @Override
  public Feature feature() {
    if (confinement.isPresent()) {
      return Feature.CONFINEMENT;
    }
    return keptData.isPresent() ? Feature.KEPT_DATA : Feature.NONE;
  }

  /// The id of the image that new containers of `template` get in place of the deployed one.
  public Optional<String> replacedImage(TaskSpec template) {
    return Optional.ofNullable(replacedImages.get(template.containerSpec().image()));
  }

  /// The short id of the image of one of its tasks, if that is not the deployed image.
  public Optional<String> replacedImageOf(Task task) {
    var id = task.image().filter(_ -> task.serviceId().equals(id())).map(TaskImage::id);
    return id.filter(it -> replacedImages.containsValue(it)).map(TaskImage::shortId);
  }

  /// Where its rollout stands, as far as the service alone tells.
  public RolloutState rollout() {
    return new RolloutState.Forms(this, Optional.empty()).state();
  }

  /// The spec whose ports, routes and networks apply. That is the serving one while the held one
  /// has other container ports or networks, or no routes any more.
  public ServiceSpec reachedSpec() {
    return rollout()
        .keptByHold()
        .filter(old ->
            !containerPorts(withSpec(old).taskEndpoint()).equals(containerPorts(taskEndpoint()))
                || (RouteLabels.areIn(old.labels()) && !RouteLabels.areIn(spec.labels()))
                || !old.taskTemplate().networkIds().equals(spec.taskTemplate().networkIds()))
        .orElse(spec);
  }

  /// The [#requestedPorts] with the addresses on which they listen.
  public List<PortConfig> ports() {
    return confinement.isEmpty()
        ? requestedPorts()
        : requestedPorts().stream().map(this::effective).toList();
  }

  /// The ports that the allocator chose, or those of the spec until it has run.
  public List<PortConfig> requestedPorts() {
    return endpoint.map(Endpoint::ports).orElse(spec.endpointSpec().ports());
  }

  /// The numbered ports that it asks for and does not have: it was stopped on purpose, or another
  /// service took them while it was.
  public List<PortConfig> freedPorts() {
    return endpoint.stream()
        .flatMap(known -> known.spec().ports().stream())
        .filter(port -> port.publishedPort() != 0 && !requestedPorts().contains(port))
        .toList();
  }

  /// The ports of new tasks: those of the spec, and those to which only HTTP routes lead. The
  /// latter have no published number.
  public EndpointSpec taskEndpoint() {
    var ports = new ArrayList<>(spec.endpointSpec().ports());
    ports.replaceAll(port -> port.isHostMode() ? effective(port) : port);
    for (var route : RouteLabels.read(spec.labels(), Fields.map(null)).routes()) {
      var wanted = PortConfig.of("tcp", route.targetPort(), 0, "ingress");
      boolean isThere =
          ports.stream()
              .anyMatch(port -> !port.isHostMode() && port.target().equals(wanted.target()));
      if (!isThere && route.targetPort() != 0) {
        ports.add(wanted);
      }
    }
    return new EndpointSpec(spec.endpointSpec().mode(), ports);
  }

  /// Whether `task` has to be replaced to be what this service asks for now. Not when only the
  /// placement changed and its node satisfies the new one, nor when only the registry's credentials
  /// or the ingress's part of a port changed, nor when its tag got the digest that it runs. After
  /// any change of its template, a job runs again.
  ///
  /// @param nodes finds a node by its id
  public boolean isOutdated(Task task, Function<String, Optional<Node>> nodes) {
    if (task.specVersion().equals(runVersion())) {
      return false;
    }
    if (spec.mode().isJob()) {
      return true;
    }
    // A volume that was added for a later task does not make this one outdated.
    var template =
        (keptData.isEmpty() ? this : withKeptData(keptData.map(kept -> kept.usedBy(task))))
            .taskSpec();
    if (!comparable(asRun(task), template).isEquivalent(comparable(template, template))
        || !containerPorts(task.endpoint()).equals(containerPorts(taskEndpoint()))) {
      return true;
    }
    return !task.spec().placement().equals(template.placement())
        && task.nodeId()
            .flatMap(nodes)
            .filter(node -> Constraint.allMet(template.placement().constraints(), node))
            .isEmpty();
  }

  /// The task's spec, with this service's digest if the task's tag meant that image.
  private TaskSpec asRun(Task task) {
    var wanted = spec.taskTemplate().containerSpec().image();
    var tagged = task.spec().containerSpec().image();
    return task.image().filter(image -> image.isPinnedBy(wanted, tagged)).isPresent()
        ? task.spec().withImage(wanted)
        : task.spec();
  }

  /// The [#taskEndpoint] as far as a change of it replaces tasks.
  public List<String> containerPorts() {
    return containerPorts(taskEndpoint());
  }

  /// What a container has to do with of its service's ports. Under which number the ingress answers
  /// for it, and how, changes without a new container.
  private static List<String> containerPorts(EndpointSpec endpoint) {
    return endpoint.ports().stream()
        .map(port ->
            port.isHostMode()
                ? port.hostIps() + port.published() + ":" + port.target()
                : port.target())
        .sorted()
        .distinct()
        .toList();
  }

  private static TaskSpec comparable(TaskSpec spec, TaskSpec template) {
    return spec.withContainerSpec(spec.containerSpec().withPullOptions(Optional.empty()))
        .withPlacement(template.placement());
  }

  @Override
  public Service withVersion(Version version) {
    return ServiceBuilder.With.super.withVersion(version);
  }

  @Override
  public ObjectKind<Service> kind() {
    return KIND;
  }

  /// Ids of its networks, secrets and configs.
  @Override
  public List<String> uses() {
    return rollout()
        .keptByHold()
        .map(old -> Stream.concat(uses(spec).stream(), uses(old).stream()).distinct().toList())
        .orElseGet(() -> uses(spec));
  }

  private static List<String> uses(ServiceSpec spec) {
    var template = spec.taskTemplate();
    var files = template.containerSpec().files();
    return files.isEmpty()
        ? template.networkIds()
        : Stream.concat(template.networkIds().stream(), files.stream().map(FileReference::id))
            .toList();
  }

  /// The addresses that its only task has as its own, see [VirtualIp#isOfTask].
  public List<VirtualIp> taskAddresses() {
    return endpoint.stream()
        .flatMap(known -> known.virtualIps().stream())
        .filter(VirtualIp::isOfTask)
        .toList();
  }

  @Override
  public String name() {
    return spec.name();
  }

  @Override
  public SortedMap<String, String> labels() {
    return spec.labels();
  }

  public ServiceRules rules() {
    return spec.rules();
  }

  /// Without registry credentials.
  @Override
  public Service redacted() {
    return withSpec(spec.redacted())
        .withPreviousSpec(previousSpec.map(ServiceSpec::redacted))
        .withHold(hold.map(DeployHold::redacted));
  }

  /// Task counts. The API fills them in on request (`status=true`); they are never stored.
  ///
  /// @param state skep's field, the service's state in one word: `failing`; empty: not known
  @Json
  public record ServiceStatus(
      @Json.Property("RunningTasks") long runningTasks,
      @Json.Property("DesiredTasks") long desiredTasks,
      @Json.Property("CompletedTasks") long completedTasks,
      @Json.Property("SkepState") String state) {

    public ServiceStatus {
      state = Fields.text(state);
    }
  }

  /// The current run of a job. The API derives it from the service and its tasks; it is never
  /// stored.
  ///
  /// @param iteration number of the run: the revision that last changed the template
  /// @param lastExecution when the run began
  @Json
  public record JobStatus(
      @Json.Property("JobIteration") Version iteration,
      @Json.Property("LastExecution") Optional<Instant> lastExecution) {

    public JobStatus {
      iteration = Fields.or(iteration, Version.NONE);
      lastExecution = Fields.option(lastExecution);
    }
  }

  /// Progress of the last update of a service's template. Absent if the template never changed, or
  /// if the change needed no new tasks.
  ///
  /// @param state one of the constants here, as in Swarm
  /// @param message for people
  /// @param slots to replace when the update began, without those that had no node; the failure
  ///   ratio is relative to them
  /// @param revision of the state in which the progress last changed; 0: not recorded
  @Json
  @RecordBuilder
  public record UpdateStatus(
      @Json.Property("State") String state,
      @Json.Property("StartedAt") Optional<Instant> startedAt,
      @Json.Property("CompletedAt") Optional<Instant> completedAt,
      @Json.Property("Message") String message,
      @Json.Property("Slots") long slots,
      @Json.Property("Revision") long revision)
      implements UpdateStatusBuilder.With {

    public static final String UPDATING = "updating";
    public static final String PAUSED = "paused";
    public static final String COMPLETED = "completed";
    public static final String ROLLING_BACK = "rollback_started";
    public static final String ROLLBACK_PAUSED = "rollback_paused";
    public static final String ROLLED_BACK = "rollback_completed";

    public UpdateStatus {
      state = Fields.text(state);
      startedAt = Fields.option(startedAt);
      completedAt = Fields.option(completedAt);
      message = Fields.text(message);
    }

    public static UpdateStatus updating(Instant now, long slots) {
      return new UpdateStatus(
          UPDATING, Optional.of(now), Optional.empty(), "update in progress", slots, 0);
    }

    /// The status at the start of a rollback.
    ///
    /// @param why for people
    public static UpdateStatus rollingBack(Instant now, String why) {
      return new UpdateStatus(ROLLING_BACK, Optional.of(now), Optional.empty(), why, 0, 0);
    }

    /// Whether this is a rollback, in any state.
    public boolean isRollback() {
      return switch (state) {
        case ROLLING_BACK, ROLLBACK_PAUSED, ROLLED_BACK -> true;
        default -> false;
      };
    }

    /// Whether tasks are being replaced.
    public boolean isActive() {
      return state.equals(UPDATING) || state.equals(ROLLING_BACK);
    }

    /// Whether the update is paused until the user updates the service again.
    public boolean isPaused() {
      return state.equals(PAUSED) || state.equals(ROLLBACK_PAUSED);
    }

    public UpdateStatus paused(String why) {
      return withState(isRollback() ? ROLLBACK_PAUSED : PAUSED).withMessage(why);
    }

    public UpdateStatus completed(Instant now) {
      return withState(isRollback() ? ROLLED_BACK : COMPLETED)
          .withCompletedAt(Optional.of(now))
          .withMessage(isRollback() ? "rollback completed" : "update completed");
    }
  }

  /// The requested and the allocated ports of a service.
  ///
  /// @param spec the ports were allocated for this spec
  /// @param ports as in the spec, with all published ports of ingress mode filled in
  /// @param virtualIps that lead to the service's tasks, one for each network
  @Json
  public record Endpoint(
      @Json.Property("Spec") EndpointSpec spec,
      @Json.Property("Ports") List<PortConfig> ports,
      @Json.Property("VirtualIPs") List<VirtualIp> virtualIps) {

    @Json.Creator
    public Endpoint {
      spec = Fields.or(spec, EndpointSpec.NONE);
      ports = Fields.list(ports);
      virtualIps = Fields.list(virtualIps);
    }

    /// Without virtual addresses.
    public Endpoint(EndpointSpec spec, List<PortConfig> ports) {
      this(spec, ports, List.of());
    }
  }

  /// An address that leads to the tasks of a service.
  ///
  /// @param address with the length of its subnet: `10.0.1.2/24`
  @Json
  public record VirtualIp(
      @Json.Property("NetworkID") String networkId,
      @Json.Property("Addr") String address,
      @Json.Property("SkepOfTask") Optional<Boolean> ofTask) {

    /// Whether the service's only task has this address as its own, so that no node balances it.
    public boolean isOfTask() {
      return ofTask.orElse(false);
    }

    /// Whether `task` is in this address's network with another address.
    public boolean isLackedBy(Task task) {
      return task.networks().stream()
          .anyMatch(
              own -> own.network().id().equals(networkId) && !own.addresses().contains(address));
    }

    public VirtualIp {
      ofTask = Fields.option(ofTask);
      networkId = Fields.need(networkId, "NetworkID");
      address = Fields.text(address);
    }
  }
}
