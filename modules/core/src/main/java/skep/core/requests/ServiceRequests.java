package skep.core.requests;

import static skep.core.requests.ControlHandler.inSequence;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import skep.core.canary.Trials;
import skep.core.images.HostPins;
import skep.core.images.ReplacedImages;
import skep.core.members.Member;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.ContainerOrders;
import skep.core.orchestrator.EarlierRuns;
import skep.core.orchestrator.MemberStops;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.FileRules.VersionChoice;
import skep.core.revisions.ReturnedSpecs;
import skep.core.revisions.Revisions;
import skep.core.store.Draft;
import skep.core.upgrade.ClientAddressUpgrade;
import skep.core.upgrade.OpenedPorts;
import skep.core.volumes.FirstHomeDelay;
import skep.core.volumes.VolumeFacts;
import skep.model.ComposeLabels;
import skep.model.ComposeOrder;
import skep.model.ContainerOrder.ContainerAction;
import skep.model.Feature;
import skep.model.ImplicitVolumes;
import skep.model.Network;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.spec.CommandChanges;
import skep.spec.KeptBackups;
import skep.text.ImageName;

/// Carries out requests that create and change services or restart their tasks.
final class ServiceRequests {
  private final Draft draft;
  private final Instant now;
  private final Supplier<String> ids;
  private final ControlHandler handler;

  /// A deployment checks the volumes of its services together, when all are in the draft.
  private final boolean isInDeployment;

  /// @param handler of the same draft
  ServiceRequests(
      Draft draft,
      Instant now,
      Supplier<String> ids,
      ControlHandler handler,
      boolean isInDeployment) {
    this.draft = draft;
    this.now = now;
    this.ids = ids;
    this.handler = handler;
    this.isInDeployment = isInDeployment;
  }

  String createService(ServiceSpec asked) {
    handler.cluster();
    var given =
        withReferences(ImageRules.pinned(draft.state(), asked), VersionChoice.CREATED)
            .withSetByCommand(List.of());
    ServiceSpecCheck.check(given);
    if (draft.state().serviceIds().containsKey(given.name())) {
      throw ControlException.rpc(
          Kind.EXISTS,
          "name conflicts with an existing object: service %s already exists"
              .formatted(given.name()));
    }
    var id = ids.get();
    var service =
        Service.created(id, now, given, draft.nextVersion()).withKeptData(keptData(given));
    PortRules.check(draft.state(), service);
    InPlaceNetworkRules.check(draft.state(), service);
    RouteRules.check(draft.state(), service);
    CapacityCheck.requireTasks(draft.state(), service);
    checkData(service);
    draft.put(OpenedPorts.created(draft.state(), ClientAddressUpgrade.created(service)));
    new ImageRules(draft, now).deployed(given);
    announceVolumes(id);
    return id;
  }

  /// A new service with at most one replica gets the data rules of `skep up`, whose own services
  /// have the volumes in their specs. A manager of the previous release would drop the field.
  private Optional<ImplicitVolumes> keptData(ServiceSpec spec) {
    boolean isKept =
        spec.mode().isReplicated()
            && !spec.mode().isJob()
            && spec.mode().replicas() <= 1
            && !spec.rules().usesProjectFiles()
            && draft.state().managersWithout(Feature.KEPT_DATA).isEmpty();
    return isKept ? Optional.of(ImplicitVolumes.NONE) : Optional.empty();
  }

  String updateService(ControlRequest.UpdateService update) {
    var service = Lookup.service(draft.state(), update.service());
    inSequence(update.version(), service.version());
    var returned = ReturnedSpecs.rolledBack(draft.state(), update.spec(), service.spec());
    var completed = KeptBackups.of(service.spec()).completed(update.spec());
    var given =
        update.isRollback()
            ? replacing(service, returned, VersionChoice.UNCHANGED)
            : recorded(service, replacing(service, completed));
    ServiceSpecCheck.check(given);
    if (!given.name().equals(service.spec().name())) {
      throw ControlException.rpc(Kind.UNIMPLEMENTED, "renaming services is not supported");
    }
    if (!given.mode().word().equals(service.spec().mode().word())) {
      throw ControlException.rpc(Kind.UNIMPLEMENTED, "service mode change is not allowed");
    }
    PortRules.check(draft.state(), service.withSpec(given));
    InPlaceNetworkRules.check(draft.state(), service.withSpec(given));
    RouteRules.check(draft.state(), service.withSpec(given));
    CapacityCheck.requireTasks(draft.state(), service.withSpec(given));
    checkData(service.withSpec(given));
    var before = draft.state();
    var image = service.spec().taskTemplate().containerSpec().image();
    boolean restoresImage =
        service.replacedImage(given.taskTemplate()).isPresent()
            && (update.isRollback() || !given.taskTemplate().containerSpec().image().equals(image));
    changeService(
        update.isRollback() ? service : ScheduleRules.requested(service, given),
        restoresImage ? ReplacedImages.restarted(service, given) : given,
        update.isRollback());
    if (restoresImage) {
      ReplacedImages.end(draft, service.id());
    }

    if (!isInDeployment && service.rules().deploysInOrder()) {
      new DeployOrder(before, draft, handler).updated(service.stack());
      boolean isRestart =
          given.taskTemplate().forceUpdate() > service.spec().taskTemplate().forceUpdate();
      if (isRestart && !update.isRollback()) {
        EarlierRuns.interrupt(draft, Lookup.service(draft.state(), service.id()), now);
      }
    }
    return service.id();
  }

  /// The spec with the names of what commands have set, for `skep up`. A deployment brings its own.
  private ServiceSpec recorded(Service service, ServiceSpec given) {
    var state = draft.state();
    if (service.stack().isEmpty()) {
      return given.withSetByCommand(List.of());
    }
    UnaryOperator<String> names =
        id -> state.object(Network.KIND, id).map(Network::name).orElse(id);
    return isInDeployment
        ? CommandChanges.deployed(service.spec(), given, names)
        : CommandChanges.recorded(service.spec(), given, names);
  }

  void changeService(Service service, ServiceSpec given, boolean isRollback) {
    var confined = OpenedPorts.changed(draft.state(), service, service.withSpec(given));
    boolean isTemplateChanged =
        !given.taskTemplate().isEquivalent(service.spec().taskTemplate())
            || !confined.taskEndpoint().equals(service.taskEndpoint())
            || (confined.keepsData() != service.keepsData()
                && !confined.taskSpec().isEquivalent(service.taskSpec()));
    var before = draft.state();
    var previous =
        TrialRequests.previousSpec(before, service, given)
            .orElseGet(() -> rollbackTarget(service, given));
    // New replicas of a paused update get the version that serves.
    boolean staysPaused =
        !isTemplateChanged
            && !isRollback
            && service.rollout().isPaused()
            && !given.mode().equals(service.spec().mode())
            && Revisions.isSame(service.spec(), given)
            && Trials.of(before, service).serving().isPresent();
    // A command that replaces no task leaves a rollout or a trial as it is.
    boolean leavesRollout =
        !isInDeployment
            && !isRollback
            && service.rules().triesNewVersions()
            && given.taskTemplate().isEquivalent(service.spec().taskTemplate())
            && Revisions.hasSameTasks(service.spec(), given)
            && confined.containerPorts().equals(service.containerPorts())
            && (service.rollout().isUpdating()
                || service.rollout().isPaused()
                || TrialRequests.isJudged(before, service));
    var changed =
        (staysPaused || leavesRollout ? service : begun(service, isRollback))
            .withPreviousSpec(Optional.of(ComposeLabels.withoutCreated(previous)))
            .withSpec(ServiceCluster.following(service, given))
            .withHold(service.rollout().hold().map(hold -> hold.withAwaited(Optional.empty())))
            .withUpdatedAt(now);
    var next =
        OpenedPorts.changed(
            before,
            service,
            isTemplateChanged ? changed.withSpecVersion(draft.nextVersion()) : changed);
    draft.put(ClientAddressUpgrade.changed(before, service, next));
    new TrialRequests(draft, now).changed(before, service, next, isRollback);
    new ImageRules(draft, now).deployed(given);
  }

  /// Begins a paused update again. With a new version, its failed tasks count no more.
  void retryUpdate(String serviceId) {
    var before = draft.state();
    var service = Lookup.service(before, serviceId);
    var next = begun(service, false).withSpecVersion(draft.nextVersion()).withUpdatedAt(now);
    draft.put(next);
    new TrialRequests(draft, now).changed(before, service, next, false);
  }

  /// The service's spec. When `given` pins its tag, the tag may have moved, so a rollback needs the
  /// digest that the tasks run.
  private ServiceSpec rollbackTarget(Service service, ServiceSpec given) {
    var template = service.spec().taskTemplate();
    var tagged = template.containerSpec().image();
    if (!ImageName.isPinned(given.taskTemplate().containerSpec().image(), tagged)) {
      return service.spec();
    }
    return draft.state().tasksOfService(service.id()).values().stream()
        .filter(task -> task.isLive() && task.spec().containerSpec().image().equals(tagged))
        .flatMap(task -> task.image().stream())
        .flatMap(image -> image.digests().stream())
        .findFirst()
        .map(digest -> service.spec().withTaskTemplate(template.withImage(tagged + "@" + digest)))
        .orElse(service.spec());
  }

  /// The spec as it is to be stored in place of the service's own.
  ServiceSpec replacing(Service service, ServiceSpec asked) {
    return replacing(
        service, ImageRules.pinned(draft.state(), asked), VersionChoice.updated(service.spec()));
  }

  private ServiceSpec replacing(Service service, ServiceSpec asked, VersionChoice choice) {
    var given = withKnownCredentials(asked, service.spec());
    return withReferences(pinnedLike(service.spec(), given), choice);
  }

  /// `spec` with the digest that `known` has for the same tag. A registry that does not answer now
  /// is not a reason to replace tasks.
  private static ServiceSpec pinnedLike(ServiceSpec known, ServiceSpec spec) {
    var image = known.taskTemplate().containerSpec().image();
    var template = spec.taskTemplate();
    return ImageName.isPinned(image, template.containerSpec().image())
            && (!HostPins.isOne(image) || spec.rules().usesHostImages())
        ? spec.withTaskTemplate(
            template
                .withContainerSpec(template.containerSpec().withImage(image))
                .withPlacement(
                    template
                        .placement()
                        .withPlatforms(known.taskTemplate().placement().platforms())))
        : spec;
  }

  /// The spec with the ids of its networks, and the ids and versions of its secrets and configs.
  private ServiceSpec withReferences(ServiceSpec asked, VersionChoice choice) {
    var state = draft.state();
    return FileRules.referenced(state, new NetworkRules(state).attached(asked), choice);
  }

  /// A new update replaces any previous one. A job has none: it runs again.
  private Service begun(Service service, boolean isRollback) {
    boolean isJob = service.spec().mode().isJob();
    if (!isRollback || (isJob && !ComposeOrder.of(service.spec()).isOneShot())) {
      return service.withUpdateStatus(Optional.empty());
    }
    // A job has no update. The status of an awaited one only tells that its run is a rollback's.
    var status = UpdateStatus.rollingBack(now, "manually requested rollback");
    return service.withUpdateStatus(Optional.of(isJob ? status.completed(now) : status));
  }

  /// Registry credentials are never shown, so a spec that was read and sent back has none. Then the
  /// stored credentials are kept.
  private static ServiceSpec withKnownCredentials(ServiceSpec asked, ServiceSpec before) {
    var container = asked.taskTemplate().containerSpec();
    var known = before.taskTemplate().containerSpec().pullOptions();
    return container.pullOptions().isPresent() || known.isEmpty()
        ? asked
        : asked.withTaskTemplate(
            asked
                .taskTemplate()
                .withContainerSpec(container.withPullOptions(Optional.of(known.get()))));
  }

  /// Its node stops the task, and the orchestrator fills the slot again.
  String restartTask(String id) {
    return restart(Lookup.find(draft.state(), Task.KIND, id));
  }

  String ignoreCluster(ControlRequest.IgnoreCluster request) {
    var task = Lookup.find(draft.state(), Task.KIND, request.task());
    if (request.restarts()) {
      return restart(task.withIgnoresCluster(Optional.of(true)));
    }
    ignoreClusterIfDue(task);
    return task.id();
  }

  /// Lets the update of these services stop their members although other members are unwell.
  void ignoreClusters(List<String> names) {
    var state = draft.state();
    state.services().values().stream()
        .filter(service -> names.contains(service.name()) && ServiceCluster.isMember(service))
        .flatMap(service -> state.tasksOfService(service.id()).values().stream())
        .forEach(this::ignoreClusterIfDue);
  }

  private void ignoreClusterIfDue(Task task) {
    if (MemberStops.isDue(draft.state(), task)) {
      draft.put(task.withIgnoresCluster(Optional.of(true)));
    }
  }

  private String restart(Task task) {
    boolean isOfJob =
        draft.state().service(task.serviceId()).filter(s -> s.spec().mode().isJob()).isPresent();
    if (!task.isLive() || isOfJob) {
      throw ControlException.rpc(
          Kind.PRECONDITION,
          isOfJob
              ? "tasks of jobs run once and are not restarted"
              : "task %s is stopped already".formatted(task.id()));
    }
    var awaited = MemberStops.obstacle(draft.state(), task).map(Member::trouble);
    if (awaited.isPresent()) {
      throw new ControlException(
          Kind.PRECONDITION,
          "%s keeps running, because %s".formatted(task.name(), awaited.get().text()),
          awaited.get().repair().isEmpty()
              ? "try again when it is"
              : awaited.get().repair()
                  + "; --ignore-clusters restarts it anyway, but the cluster may then lose its majority");
    }
    draft.put(task.withDesiredState(TaskState.SHUTDOWN).withUpdatedAt(now));
    return task.id();
  }

  String orderContainers(ControlRequest.OrderContainers order) {
    var state = draft.state();
    var service = Lookup.service(state, order.service());
    var tasks = state.tasksOfService(service.id()).values();
    if (!ContainerOrders.appliesTo(service)) {
      throw new ControlException(
          Kind.PRECONDITION,
          "the containers of %s do not outlive a stop: it is a job, or does not run in place"
              .formatted(service.name()),
          "use `skep stop`, `start` or `restart`");
    }
    if (order.action() != ContainerAction.STOP) {
      PortRules.checkStart(state, service);
    }
    var meant = tasks.stream().filter(ContainerOrders::takesOrders).toList();
    ContainerOrders.give(draft, meant, order.action(), order.timeout(), false, now);
    return service.id();
  }

  private void announceVolumes(String serviceId) {
    if (!isInDeployment) {
      var state = draft.state();
      FirstHomeDelay.newVolumes(new VolumeFacts(state), Lookup.service(state, serviceId))
          .forEach(draft::put);
    }
  }

  private void checkData(Service service) {
    VolumeGuards.checkLabels(service.spec());
    if (!isInDeployment) {
      VolumeGuards.checkService(draft.state(), service);
    }
  }
}
