package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.ManualState.ManualPhase;
import skep.model.Network.IpamOptions;
import skep.model.Network.NetworkDriver;
import skep.model.Network.NetworkSpec;
import skep.model.PortConfig.IngressAddress;
import skep.model.ServiceSpec.EndpointSpec;

/// One attempt to run one slot of a service. A task that has ended is never restarted: a new task
/// replaces it.
///
/// @param slot from 1, unique among a service's live tasks; 0 for tasks of global services
/// @param nodeId empty until the scheduler chooses a node; never changes afterwards
/// @param specVersion of the service when the task was created
/// @param startAfter earliest time to change the desired state from READY to RUNNING (skep's field:
///   restart delay)
/// @param attempt number of consecutive failures in this slot before this task (skep's field:
///   growing restart delay)
/// @param networks its addresses in overlay networks
/// @param jobIteration only in responses of the API, for tasks of jobs
/// @param serviceLabels labels of its service, for templates (skep's field); only nodes get them,
///   they are not stored
/// @param genericResources what it has of its node's resources
/// @param networkOf id of the task whose network namespace it joins, chosen with its node (skep's
///   field), see `SharedNetwork`
/// @param stopTimeout given by the request that stops it, in place of its spec's grace period
///   (skep's field), see [#stopGrace]
/// @param order that its node has yet to carry out (skep's field)
/// @param ignoresCluster present if the operator lets it be stopped although other members of its
///   cluster are unwell (skep's field)
@Json
@RecordBuilder
public record Task(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("CreatedAt") Instant createdAt,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("ServiceID") String serviceId,
    @Json.Property("ServiceName") String serviceName,
    @Json.Property("Slot") int slot,
    @Json.Property("NodeID") Optional<String> nodeId,
    @Json.Property("Spec") TaskSpec spec,
    @Json.Property("Endpoint") EndpointSpec endpoint,
    @Json.Property("SpecVersion") Version specVersion,
    @Json.Property("Status") TaskStatus status,
    @Json.Property("DesiredState") TaskState desiredState,
    @Json.Property("StartAfter") Optional<Instant> startAfter,
    @Json.Property("Attempt") int attempt,
    @Json.Property("NetworksAttachments") List<NetworkAttachment> networks,
    @Json.Property("JobIteration") Optional<JobIteration> jobIteration,
    @Json.Property("ServiceLabels") SortedMap<String, String> serviceLabels,
    @Json.Property("GenericResources") List<GenericResource> genericResources,
    @Json.Property("SkepNetworkOf") Optional<String> networkOf,
    @Json.Property("SkepStopTimeout") Optional<Duration> stopTimeout,
    @Json.Property("SkepOrder") Optional<ContainerOrder> order,
    @Json.Property("SkepIgnoresCluster") Optional<Boolean> ignoresCluster)
    implements ClusterObject, TaskBuilder.With {
  public static final ObjectKind<Task> KIND =
      new ObjectKind<>("Task", "TASK", Task.class, Access.READ)
          .filteredBy(
              "desired-state",
              task -> task.desiredState.wire(),
              Arrays.stream(TaskState.values()).map(TaskState::wire).toArray(String[]::new))
          .filteredBy("runtime", _ -> "container");

  /// The longest [#stopTimeout].
  public static final Duration STOP_TIMEOUT_MAX = Duration.ofDays(1);

  public Task {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    createdAt = Fields.or(createdAt, Instant.EPOCH);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    serviceId = Fields.text(serviceId);
    serviceName = Fields.text(serviceName);
    nodeId = Fields.option(nodeId);
    spec = Fields.need(spec, "Spec");
    endpoint = Fields.or(endpoint, EndpointSpec.NONE);
    specVersion = Fields.or(specVersion, Version.NONE);
    status = Fields.or(status, TaskStatus.of(Instant.EPOCH, TaskState.NEW, ""));
    desiredState = Fields.or(desiredState, TaskState.RUNNING);
    startAfter = Fields.option(startAfter);
    networks = Fields.list(networks);
    jobIteration = Fields.option(jobIteration);
    serviceLabels = Fields.map(serviceLabels);
    genericResources = Fields.list(genericResources);
    networkOf = Fields.option(networkOf);
    stopTimeout = Fields.option(stopTimeout);
    order = Fields.option(order);
    ignoresCluster = Fields.option(ignoresCluster);
  }

  /// The run of a job that a task belongs to.
  ///
  /// @param index see {@link Service.JobStatus#iteration}
  /// @param slot of the task, from 1 (skep's field): Docker's clients count a job's slots from 0
  @Json
  public record JobIteration(
      @Json.Property("Index") long index, @Json.Property("SkepSlot") int slot) {

    public JobIteration {}
  }

  /// The task as the API shows it, when it belongs to a job.
  public Task ofJob() {
    return withSlot(Math.max(0, slot - 1))
        .withJobIteration(Optional.of(new JobIteration(specVersion.index(), slot)));
  }

  /// A task's place in an overlay network.
  ///
  /// @param addresses with the length of their subnet: `10.0.1.18/24`
  @Json
  public record NetworkAttachment(
      @Json.Property("Network") AttachedNetwork network,
      @Json.Property("Addresses") List<String> addresses) {

    public NetworkAttachment {
      network = Fields.need(network, "Network");
      addresses = Fields.list(addresses);
    }

    public static NetworkAttachment of(String networkId, List<String> addresses) {
      return new NetworkAttachment(AttachedNetwork.of(networkId), addresses);
    }
  }

  /// A network that a task is in. The log has its id only, responses of the API the whole network.
  @Json
  public record AttachedNetwork(
      @Json.Property("ID") String id,
      @Json.Property("Version") Optional<Version> version,
      @Json.Property("CreatedAt") Optional<Instant> createdAt,
      @Json.Property("UpdatedAt") Optional<Instant> updatedAt,
      @Json.Property("Spec") Optional<NetworkSpec> spec,
      @Json.Property("DriverState") Optional<NetworkDriver> driver,
      @Json.Property("IPAMOptions") Optional<IpamOptions> ipam) {

    public AttachedNetwork {
      id = Fields.need(id, "ID");
      version = Fields.option(version);
      createdAt = Fields.option(createdAt);
      updatedAt = Fields.option(updatedAt);
      spec = Fields.option(spec);
      driver = Fields.option(driver);
      ipam = Fields.option(ipam);
    }

    static AttachedNetwork of(String id) {
      return new AttachedNetwork(
          id,
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty());
    }

    public static AttachedNetwork whole(Network network) {
      return new AttachedNetwork(
          network.id(),
          Optional.of(network.version()),
          Optional.of(network.createdAt()),
          Optional.of(network.updatedAt()),
          Optional.of(network.spec()),
          Optional.of(network.driver()),
          Optional.of(network.ipam()));
    }
  }

  public TaskState state() {
    return status.state();
  }

  /// The image of its container, once its node has reported it. Nodes do so for a task that runs in
  /// place, or whose spec has no digest.
  public Optional<TaskImage> image() {
    return status.containerStatus().flatMap(ContainerStatus::image);
  }

  /// What its node measured when a successor was last ready to replace it, or at its first health.
  public Optional<TaskProbe> probe() {
    return status.probe();
  }

  /// Its processes that were killed for lack of memory, whether or not that ended it.
  public Optional<OomKills> oomKills() {
    return status.oomKills();
  }

  /// The result of its health check, if it was healthy and now runs on although it is not. Only
  /// tasks of `skep up` do that.
  public Optional<String> unhealthy() {
    return status.unhealthy();
  }

  /// The slot for people, from 1; 0 for a task that belongs to its node.
  public int number() {
    return jobIteration.map(JobIteration::slot).orElse(slot);
  }

  /// `service.slot`, or `service.node` for a task of a global service.
  @Override
  public String name() {
    return serviceName + "." + (number() > 0 ? String.valueOf(number()) : nodeId.orElse(""));
  }

  /// Whether somebody has started its container while the task waits at READY.
  public boolean isStartedByHand() {
    return state() == TaskState.READY
        && status.containerStatus().filter(container -> container.pid() > 0).isPresent();
  }

  /// Whether its container was stopped on purpose or has exited for good, while the task lives on.
  /// Only tasks that run in place do that.
  public boolean isStopped() {
    return status.isIn(ManualPhase.STOPPED);
  }

  /// Whether it [#isStopped], and somebody has removed its container.
  public boolean isRemoved() {
    return isStopped() && RunState.of(status) instanceof RunState.Removed;
  }

  /// Whether it [#isStopped], and nobody has asked for its start.
  public boolean staysStopped() {
    return isStopped() && !isToStart();
  }

  /// Whether it [#staysStopped] because somebody has stopped or removed its container.
  public boolean isStoppedOnPurpose() {
    return staysStopped() && RunState.of(status).exit().isEmpty();
  }

  /// Whether its node has yet to carry out an order to start or restart its container.
  public boolean isToStart() {
    return order.filter(ContainerOrder::starts).isPresent();
  }

  public boolean isPaused() {
    return status.isIn(ManualPhase.PAUSED);
  }

  /// The state that describes its container now. Unlike [#state] it goes back: to READY while the
  /// task [#isStopped], and to STARTING until the container is healthy again.
  public TaskState containerState() {
    if (isStopped()) {
      return TaskState.READY;
    }
    boolean isRestarting = state() == TaskState.RUNNING && status.restarts().isStarting();
    return isRestarting || status.isIn(ManualPhase.STARTING) ? TaskState.STARTING : state();
  }

  /// The task as views, verdicts and dependencies judge it: COMPLETE or FAILED if it lives on only
  /// so that its exited container can be started again, and nobody has asked for that.
  public Task asEnded() {
    return RunState.of(status).exit().isEmpty() || isToStart()
        ? this
        : withStatus(status.asEnded())
            .withDesiredState(desiredState.isTerminal() ? desiredState : TaskState.SHUTDOWN);
  }

  /// The time between the stop signal and SIGKILL.
  public Duration stopGrace() {
    return stopTimeout.orElse(spec.containerSpec().stopGrace());
  }

  /// How long its node may take to stop it: the `pre_stop` hooks, then the grace period.
  public Duration stopLimit() {
    return spec.containerSpec().preStopLimit().plus(stopGrace());
  }

  /// Returns whether the task has ended because its node could not pull, create or start it.
  public boolean failedToStart() {
    return state() == TaskState.REJECTED
        || (state() == TaskState.FAILED && StatusTexts.isFailedStart(status.err()));
  }

  /// Whether the task should run and has not ended.
  public boolean isLive() {
    return desiredState.compareTo(TaskState.RUNNING) <= 0 && !state().isTerminal();
  }

  @Override
  public Task withVersion(Version version) {
    return TaskBuilder.With.super.withVersion(version);
  }

  @Override
  public ObjectKind<Task> kind() {
    return KIND;
  }

  @Override
  public SortedMap<String, String> labels() {
    return spec.containerSpec().labels();
  }

  /// The rules of its service, for a task as its node gets it. A stored task has no labels of its
  /// service, so ask the service there.
  public ServiceRules rules() {
    return ServiceRules.of(serviceLabels);
  }

  /// Ids of its networks, as long as its container may be in them.
  @Override
  public List<String> uses() {
    return state().isTerminal() ? List.of() : spec.networkIds();
  }

  @Override
  public String reason() {
    return status.err().isEmpty() ? status.message() : status.err();
  }

  /// Without registry credentials.
  @Override
  public Task redacted() {
    return withSpec(spec.redacted());
  }

  /// The last observed state of a task.
  ///
  /// @param timestamp of the observation, by the observer's clock
  /// @param message current activity
  /// @param err why the task failed or waits; empty otherwise
  /// @param storedCause see [#cause] (skep's field). In a status that was stored without it, the
  ///   texts stand in
  @Json
  @RecordBuilder
  public record TaskStatus(
      @Json.Property("Timestamp") Instant timestamp,
      @Json.Property("State") TaskState state,
      @Json.Property("Message") String message,
      @Json.Property("Err") String err,
      @Json.Property("ContainerStatus") Optional<ContainerStatus> containerStatus,
      @Json.Property("PortStatus") Optional<PortStatus> portStatus,
      @Json.Property("SkepCause") Optional<TaskCause> storedCause)
      implements TaskStatusBuilder.With {

    public TaskStatus {
      timestamp = Fields.or(timestamp, Instant.EPOCH);
      state = Fields.or(state, TaskState.NEW);
      message = Fields.text(message);
      err = Fields.text(err);
      containerStatus = Fields.option(containerStatus);
      portStatus = Fields.option(portStatus);
      storedCause = Fields.option(storedCause);
    }

    /// Why the task waits or has failed. Translated from the texts if the status has no cause, or
    /// one that this version does not know.
    public TaskCause cause() {
      return storedCause.filter(TaskCause::isKnown).orElseGet(() -> StatusTexts.causeOf(this));
    }

    public Optional<TaskProbe> probe() {
      return containerStatus.flatMap(ContainerStatus::probe);
    }

    public Optional<OomKills> oomKills() {
      return containerStatus.flatMap(ContainerStatus::oomKills);
    }

    public ManualState manual() {
      return containerStatus.flatMap(ContainerStatus::manual).orElse(ManualState.NONE);
    }

    /// Whether the task has not ended, and its container is in this phase.
    public boolean isIn(ManualPhase phase) {
      return RunState.of(this).phase() == phase && !state.isTerminal();
    }

    /// See [Task#asEnded].
    public TaskStatus asEnded() {
      return RunState.of(this)
          .exit()
          .map(error ->
              error.isEmpty()
                  ? withState(TaskState.COMPLETE).withMessage("finished").withErr("")
                  : withState(TaskState.FAILED).withMessage("started").withErr(error))
          .orElse(this);
    }

    public TaskStatus withManual(ManualState manual) {
      return withContainerStatus(containerStatus.map(its -> its.withManual(Optional.of(manual))));
    }

    public LocalRestarts restarts() {
      return containerStatus.flatMap(ContainerStatus::restarts).orElse(LocalRestarts.NONE);
    }

    public TaskStatus withRestarts(LocalRestarts given) {
      return withContainerStatus(containerStatus.map(its -> its.withRestarts(Optional.of(given))));
    }

    /// See [Task#unhealthy].
    public Optional<String> unhealthy() {
      return state == TaskState.RUNNING
          ? containerStatus.flatMap(ContainerStatus::unhealthy)
          : Optional.empty();
    }

    /// The status with this probe in its container's status.
    public TaskStatus withProbe(TaskProbe probe) {
      var known = containerStatus.orElse(ContainerStatus.of("", 0, 0));
      return withContainerStatus(Optional.of(known.withProbe(Optional.of(probe))));
    }

    /// The status as versions below [Feature#TASK_CAUSES] know it.
    public TaskStatus withoutCause() {
      return withStoredCause(Optional.empty());
    }

    /// Drops the stored cause, which belongs to the old text.
    @Override
    public TaskStatus withMessage(String message) {
      return with().message(message).storedCause(Optional.empty()).build();
    }

    /// Drops the stored cause, which belongs to the old text.
    @Override
    public TaskStatus withErr(String err) {
      return with().err(err).storedCause(Optional.empty()).build();
    }

    public static TaskStatus of(Instant timestamp, TaskState state, String message) {
      return TaskStatusBuilder.builder().timestamp(timestamp).state(state).message(message).build();
    }
  }

  /// The container of a task.
  ///
  /// @param exitCode valid after the task has ended
  /// @param image see [Task#image] (skep's field)
  /// @param probe see [Task#probe] (skep's field)
  /// @param oomKills see [Task#oomKills] (skep's field)
  /// @param unhealthy see [Task#unhealthy] (skep's field)
  /// @param name in the engine, unless that is the task's name with its id (skep's field). It only
  ///   informs, like the next
  /// @param takenName the name that it should have, and that another container has (skep's field)
  /// @param manual absent until somebody stops, starts or pauses the container (skep's field)
  /// @param restarts absent until its node restarts it without a leader (skep's field)
  @Json
  @RecordBuilder
  public record ContainerStatus(
      @Json.Property("ContainerID") String containerId,
      @Json.Property("PID") int pid,
      @Json.Property("ExitCode") int exitCode,
      @Json.Property("SkepImage") Optional<TaskImage> image,
      @Json.Property("SkepProbe") Optional<TaskProbe> probe,
      @Json.Property("SkepOomKills") Optional<OomKills> oomKills,
      @Json.Property("SkepUnhealthy") Optional<String> unhealthy,
      @Json.Property("SkepName") Optional<String> name,
      @Json.Property("SkepTakenName") Optional<String> takenName,
      @Json.Property("SkepManual") Optional<ManualState> manual,
      @Json.Property("SkepRestarts") Optional<LocalRestarts> restarts)
      implements ContainerStatusBuilder.With {

    public ContainerStatus {
      containerId = Fields.text(containerId);
      image = Fields.option(image);
      probe = Fields.option(probe);
      oomKills = Fields.option(oomKills);
      unhealthy = Fields.option(unhealthy);
      name = Fields.option(name);
      takenName = Fields.option(takenName);
      manual = Fields.option(manual);
      restarts = Fields.option(restarts).filter(it -> it.count() > 0);
    }

    public ContainerStatus withNames(Optional<String> own, Optional<String> taken) {
      return with().name(own).takenName(taken).build();
    }

    /// Returns a status with only the fields that Docker has.
    public static ContainerStatus of(String containerId, int pid, int exitCode) {
      return ContainerStatusBuilder.builder()
          .containerId(containerId)
          .pid(pid)
          .exitCode(exitCode)
          .build();
    }
  }

  /// Ports that the task's node assigned.
  ///
  /// @param ports published in host mode, at the node's address
  /// @param ingress address for the ingress (skep's field); absent if there is none
  @Json
  public record PortStatus(
      @Json.Property("Ports") List<PortConfig> ports,
      @Json.Property("SkepIngress") Optional<IngressAddress> ingress) {

    public PortStatus {
      ports = Fields.list(ports);
      ingress = Fields.option(ingress);
    }
  }

  /// States of a task, observed and desired, in order. A task never moves back.
  public enum TaskState {
    /// Created by the orchestrator.
    NEW,
    /// Has its resources and waits for a node.
    PENDING,
    /// Assigned to a node.
    ASSIGNED,
    /// Accepted by the node's agent.
    ACCEPTED,
    /// The image is being pulled or the container created.
    PREPARING,
    /// Can start immediately.
    READY,
    /// Started; the health check has not passed yet.
    STARTING,
    /// Running, and has passed its health check, if it has one. See [Task#unhealthy].
    RUNNING,
    /// Ended by itself with exit code 0.
    COMPLETE,
    /// Stopped on request.
    SHUTDOWN,
    /// Ended with an error, after it began to start.
    FAILED,
    /// Could not be started.
    REJECTED,
    /// Desired state only: stop the task and delete it.
    REMOVE,
    /// Its node was removed.
    ORPHANED;

    /// The name in Docker's JSON.
    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }

    /// Whether this state is final: the task has ended or will never run.
    public boolean isTerminal() {
      return compareTo(RUNNING) > 0;
    }
  }
}
