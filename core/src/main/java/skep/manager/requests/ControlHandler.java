package skep.manager.requests;

import static java.util.stream.Collectors.joining;

import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import skep.client.ProjectChange;
import skep.client.StackDocument;
import skep.data.volumes.FirstHomeDelay;
import skep.data.volumes.VolumeFacts;
import skep.history.AccessRecorder;
import skep.manager.requests.ControlException.Kind;
import skep.manager.requests.FileRules.VersionChoice;
import skep.model.Certificate;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.Feature;
import skep.model.HostList;
import skep.model.Limits;
import skep.model.MetricsAddress;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Network.NetworkSpec;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeSpec;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeDescription.AttachedContainer;
import skep.model.PushedImage;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceSpec;
import skep.model.StoredFile;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Webhook;
import skep.model.Webhook.Notice;
import skep.orchestrator.Capacity;
import skep.routing.IngressRouter;
import skep.routing.SourceAddresses;
import skep.spec.CommandChanges;
import skep.store.Draft;
import skep.text.ImageName;
import skep.view.GroupView;

/// Turns a request into changes of the draft, or refuses it with Docker's message. Depends only on
/// the draft and its arguments; a refused request leaves the draft unchanged.
public final class ControlHandler {
  private final Draft draft;
  private final Instant now;
  private final Supplier<String> ids;
  private final GroupView group;

  /// A deployment checks the volumes of its services together, when all are in the draft.
  private final boolean isInDeployment;

  /// @param group the leader's view of the managers, to refuse changes that lose the quorum
  public ControlHandler(Draft draft, Instant now, Supplier<String> ids, GroupView group) {
    this(draft, now, ids, group, false);
  }

  private ControlHandler(
      Draft draft, Instant now, Supplier<String> ids, GroupView group, boolean isInDeployment) {
    this.isInDeployment = isInDeployment;
    this.draft = draft;
    this.now = now;
    this.ids = ids;
    this.group = group;
  }

  /// The id of the object that the request named.
  ///
  /// @throws ControlException when the request is refused
  public String handle(ControlRequest request) {
    return switch (request) {
      case ControlRequest.InitCluster init -> init(init);
      case ControlRequest.UpdateCluster update -> updateCluster(update);
      case ControlRequest.CreateService(var spec) -> announceVolumes(createService(spec));
      case ControlRequest.UpdateService update -> updateService(update);
      case ControlRequest.RestartTask(var id) -> restartTask(id);
      case ControlRequest.CreateNetwork(var spec) -> createNetwork(spec, List.of());
      case ControlRequest.CreateFile(var kind, var spec) -> createFile(kind, spec);
      case ControlRequest.UpdateFile update -> updateFile(update);
      case ControlRequest.PutCertificate(var certificate) -> putCertificate(certificate);
      case ControlRequest.PutMiddlewares(var all) -> middlewares().put(all);
      case ControlRequest.RemoveMiddleware(var name) -> middlewares().remove(name);
      case ControlRequest.StoreResult(var objects) -> storeResult(objects);
      case ControlRequest.DeployStack stack -> deploy(stack);
      case ControlRequest.RollBack rollback -> rollBack(rollback);
      case ControlRequest.PutLogin(var login) -> logins().put(login);
      case ControlRequest.RemoveLogin(var registry) -> logins().remove(registry);
      case ControlRequest.PutHosts(var hosts) -> putHosts(hosts);
      case ControlRequest.PutUser(var user) -> users().put(user);
      case ControlRequest.RemoveUser(var name) -> new UserRules(draft, now).remove(name);
      case ControlRequest.RecordAccess(var entry) -> AccessRecorder.record(draft, entry);
      case ControlRequest.CreateVolume create -> volumes().create(create);
      case ControlRequest.UpdateVolume update -> volumes().update(update);
      case ControlRequest.SetVolumeHome home -> volumes().setHome(home);
      case ControlRequest.MoveVolume move -> moves().move(move);
      case ControlRequest.PromoteVolume promote -> moves().promote(promote);
      case ControlRequest.InstallVolumes install -> moves().install(install);
      case ControlRequest.CancelMove(var name) -> moves().cancel(name);
      case ControlRequest.PruneCopy(var id, var mayBeDiverged) -> moves().prune(id, mayBeDiverged);
      case ControlRequest.RemoveVolume(var name) -> volumes().remove(name);
      case ControlRequest.ChangeBackup(var name, var change) -> backups().handle(name, change);
      case ControlRequest.PushImage(var image, _) -> pushImage(image);
      case ControlRequest.UntagImage(var name, var force) ->
          new ImageRules(draft, now).untag(name, force);
      case ControlRequest.ReportImages(var node, var held) ->
          new ImageRules(draft, now).report(node, held);
      case ControlRequest.Remove(var kind, var name) -> remove(kind, name);
      case ControlRequest.AddNode(var node) -> addNode(node);
      case ControlRequest.AppointManager(var id, var manager) -> roles().appoint(id, manager, now);
      case ControlRequest.MoveManager(var id, var manager) -> roles().move(id, manager, now);
      case ControlRequest.DismissManager(var id, var raftId) -> roles().dismiss(id, raftId, now);
      case ControlRequest.RetireManager(var id, var raftId) -> roles().retire(id, raftId, now);
      case ControlRequest.ForgetManager(var id, var raftId) -> roles().forget(id, raftId, now);
      case ControlRequest.UpdateNode(var name, var version, var spec) ->
          updateNode(name, version, spec);
      case ControlRequest.AwaitNode(var name, var timeout) -> awaitNode(name, timeout);
      case ControlRequest.RemoveNode(var name, var force) -> removeNode(name, force);
    };
  }

  private String init(ControlRequest.InitCluster init) {
    if (draft.state().cluster().isPresent()) {
      throw new ControlException(Kind.EXISTS, "this swarm is initialised already");
    }
    draft.put(init.cluster());
    draft.put(init.rootKey());
    draft.put(init.firstManager());
    return init.cluster().id();
  }

  private String updateCluster(ControlRequest.UpdateCluster update) {
    var cluster = update.pool().map(cluster()::withPool).orElseGet(this::cluster);
    inSequence(update.version(), cluster.version());
    allManagersKnow(cluster.withSpec(update.spec()).feature());
    ServiceSpecCheck.size("swarm", update.spec(), Limits.SPEC_BYTES_MAX);
    update.spec().metricsAddress().ifPresent(this::checkMetricsAddress);
    if (!update.spec().encryptPorts().equals(cluster.spec().encryptPorts())) {
      update.spec().encryptPorts().ifPresent(this::checkPortTunnels);
    }
    draft.put(new ClusterTrust(draft, now).updated(cluster, update.spec(), update.secrets()));
    update.secrets().webhook().ifPresent(url -> setWebhook(cluster, url));
    return cluster.id();
  }

  /// The first notice shows that notices arrive.
  private void setWebhook(Cluster cluster, String url) {
    if (url.isEmpty()) {
      draft.remove(Webhook.KIND, Webhook.ID);
      return;
    }
    var first =
        new Notice(
            "this address gets the notices of a skep swarm from now on",
            ids.get(),
            now,
            cluster.id(),
            "webhook-set",
            "swarm",
            cluster.id(),
            cluster.name());
    draft.put(Webhook.of(url, now, draft.nextVersion().index()).withMore(List.of(first)));
  }

  /// Connections are not sent into tunnels that are not there yet.
  ///
  /// @param areUsed whether connections go through the tunnels from now on
  private void checkPortTunnels(boolean areUsed) {
    var nodes =
        draft.state().nodes().values().stream()
            .filter(node -> node.status().state() != NodeState.DOWN)
            .toList();
    var unable =
        nodes.stream()
            .filter(node -> !node.description().tunnelObstacle().isEmpty())
            .map(node -> node.name() + " " + node.description().tunnelObstacle())
            .sorted()
            .toList();
    if (!unable.isEmpty()) {
      throw new ControlException(
          Kind.PRECONDITION,
          "published ports cannot be encrypted: " + String.join("; ", unable),
          "run `sudo modprobe wireguard` on these nodes; `skep bootstrap apply` upgrades skep");
    }
    var waiting =
        nodes.stream().filter(node -> !node.description().hasPortTunnel()).map(Node::name).toList();
    if (areUsed && !waiting.isEmpty()) {
      throw new ControlException(
          Kind.PRECONDITION,
          "no tunnel yet on " + String.join(", ", waiting),
          "SkepEncryptPorts=false builds the tunnels, true uses them");
    }
  }

  private void checkMetricsAddress(String text) {
    int port;
    try {
      port = MetricsAddress.parse(text).port();
    } catch (IllegalArgumentException e) {
      throw ControlException.invalid("metrics address " + e.getMessage());
    }
    for (var service : draft.state().services().values()) {
      if (service.ports().stream()
          .anyMatch(own -> own.publishedPort() == port && own.protocol().equals("tcp"))) {
        throw ControlException.invalid(
            "port %d is published by service '%s': take another one for metrics"
                .formatted(port, service.name()));
      }
    }
  }

  /// Its node stops the task, and the orchestrator fills the slot again.
  private String restartTask(String id) {
    var task = Lookup.find(draft.state(), Task.KIND, id);
    boolean isOfJob =
        draft.state().service(task.serviceId()).filter(s -> s.spec().mode().isJob()).isPresent();
    if (!task.isLive() || isOfJob) {
      throw ControlException.rpc(
          Kind.PRECONDITION,
          isOfJob
              ? "tasks of jobs run once and are not restarted"
              : "task %s is stopped already".formatted(task.id()));
    }
    draft.put(task.withDesiredState(TaskState.SHUTDOWN).withUpdatedAt(now));
    return task.id();
  }

  private String pushImage(PushedImage image) {
    cluster();
    allManagersKnow(image.feature());
    return new ImageRules(draft, now).push(image);
  }

  /// @param services that are about to join the network
  String createNetwork(NetworkSpec spec, List<ServiceSpec> services) {
    cluster();
    allManagersKnow(Network.FEATURE);
    ServiceSpecCheck.size("network", spec, Limits.SPEC_BYTES_MAX);
    var network = new NetworkRules(draft.state()).created(ids.get(), now, spec, services);
    draft.put(network);
    return network.id();
  }

  private String createFile(ObjectKind<? extends StoredFile> kind, FileSpec spec) {
    cluster();
    allManagersKnow(StoredFile.FEATURE);
    var file = new FileRules(draft.state(), kind).created(ids.get(), now, spec);
    draft.put(file);
    return file.id();
  }

  private String updateFile(ControlRequest.UpdateFile update) {
    var before = Lookup.find(draft.state(), update.kind(), update.name());
    inSequence(update.version(), before.version());
    new FileRules(draft.state(), update.kind())
        .updated(before, now, update.spec(), ids)
        .forEach(draft::add);
    if (update.isRolled()) {
      for (var service : draft.state().services().values()) {
        var spec =
            FileRules.referenced(
                draft.state(),
                service.spec(),
                (use, file) -> file.id().equals(before.id()) ? FileReference.NEWEST : use.dataId());
        if (!spec.equals(service.spec())) {
          changeService(service, spec, false);
        }
      }
    }
    return before.id();
  }

  private String putCertificate(Certificate given) {
    cluster();
    allManagersKnow(Certificate.FEATURE);
    var known = certificate(given.name());
    var certificate =
        given
            .withId(known.map(Certificate::id).orElseGet(ids))
            .withVersion(Version.NONE)
            .withCreatedAt(known.map(Certificate::createdAt).orElse(now))
            .withUpdatedAt(now)
            .withOrder(Optional.empty())
            .withProblem("")
            .withFailures(0)
            .withNextTry(Optional.empty());
    draft.put(certificate);
    return certificate.id();
  }

  private Optional<Certificate> certificate(String name) {
    return draft.state().all(Certificate.KIND).values().stream()
        .filter(known -> known.name().equals(name))
        .findFirst();
  }

  /// Refuses all of them if one has changed since it was read, unless it is the same key again.
  private String storeResult(List<ClusterObject> objects) {
    cluster();
    for (var object : objects) {
      allManagersKnow(object.feature());
      var stored = draft.state().object(object.kind(), object.id());
      inSequence(object.version().index(), stored.map(ClusterObject::version).orElse(Version.NONE));
      if (object instanceof Certificate given
          && certificate(given.name())
              .filter(known -> !known.id().equals(given.id()))
              .isPresent()) {
        throw ControlException.rpc(
            Kind.EXISTS, "certificate %s already exists".formatted(given.name()));
      }
    }
    objects.forEach(draft::put);
    return objects.isEmpty() ? "" : objects.getLast().id();
  }

  /// Makes all changes on a draft of their own, because a later one may be refused.
  private String deploy(ControlRequest.DeployStack stack) {
    cluster();
    allManagersKnow(StackDocument.FEATURE);
    var own = new Draft(draft.state());
    if (stack.project().filter(ProjectChange::changesVariables).isPresent()) {
      allManagersKnow(Feature.PROJECT_VARIABLES);
    }
    var project = stack.project().map(it -> new ProjectRequests(stack.stack(), it, own, now));
    project.ifPresent(it -> it.store(ids));
    var changes =
        new StackDeployment(stack, project, own, new ControlHandler(own, now, ids, group, true))
            .run();
    StackOrigins.deployed(draft.state(), own, stack.stack(), stack.origin(), now);
    own.batch().actions().forEach(draft::add);
    return ModelJson.write(changes);
  }

  private String rollBack(ControlRequest.RollBack request) {
    allManagersKnow(Feature.REVISIONS);
    var own = new Draft(draft.state());
    var changes = Rollbacks.run(request, own, new ControlHandler(own, now, ids, group, true));
    own.batch().actions().forEach(draft::add);
    return ModelJson.write(changes);
  }

  private BackupRequests backups() {
    cluster();
    allManagersKnow(Feature.VOLUME_BACKUPS);
    return new BackupRequests(draft, now, ids);
  }

  private String putHosts(HostList list) {
    cluster();
    allManagersKnow(Feature.STORED_HOSTS);
    var error = list.error();
    if (error.isPresent()) {
      throw ControlException.invalid(error.get());
    }
    var stored = draft.state().object(HostList.KIND, HostList.ID).orElse(HostList.EMPTY);
    inSequence(list.version().index(), stored.version());
    draft.put(
        new HostList(
            stored.version(), now, list.cidr(), list.raftPort(), list.hosts(), list.removed()));
    return HostList.ID;
  }

  private UserRules users() {
    cluster();
    allManagersKnow(Feature.USERS);
    return new UserRules(draft, now);
  }

  private LoginRequests logins() {
    cluster();
    allManagersKnow(Feature.REGISTRY_LOGINS);
    return new LoginRequests(draft, now);
  }

  private String createService(ServiceSpec asked) {
    cluster();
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
    var service = Service.created(id, now, given, draft.nextVersion());
    PortRules.check(draft.state(), service);
    RouteRules.check(draft.state(), service);
    allManagersKnow(service.feature());
    fits(service);
    checkData(service);
    draft.put(SourceAddresses.created(draft.state(), service));
    new ImageRules(draft, now).deployed(given);
    return id;
  }

  private String updateService(ControlRequest.UpdateService update) {
    var service = Lookup.service(draft.state(), update.service());
    inSequence(update.version(), service.version());
    var given =
        update.isRollback()
            ? replacing(service, update.spec(), VersionChoice.UNCHANGED)
            : recorded(service, replacing(service, update.spec()));
    ServiceSpecCheck.check(given);
    if (!given.name().equals(service.spec().name())) {
      throw ControlException.rpc(Kind.UNIMPLEMENTED, "renaming services is not supported");
    }
    if (!given.mode().word().equals(service.spec().mode().word())) {
      throw ControlException.rpc(Kind.UNIMPLEMENTED, "service mode change is not allowed");
    }
    PortRules.check(draft.state(), service.withSpec(given));
    RouteRules.check(draft.state(), service.withSpec(given));
    allManagersKnow(service.withSpec(given).feature());
    fits(service.withSpec(given));
    checkData(service.withSpec(given));
    var before = draft.state();
    changeService(
        update.isRollback() ? service : ScheduleRules.requested(service, given),
        given,
        update.isRollback());
    if (!isInDeployment && ComposeLabels.isMarked(service.labels())) {
      new DeployOrder(before, draft, this).updated(service.stack());
    }
    return service.id();
  }

  /// The spec with the names of what commands have set, for `skep up`. A deployment brings its own.
  /// An older manager would drop them.
  private ServiceSpec recorded(Service service, ServiceSpec given) {
    var state = draft.state();
    if (service.stack().isEmpty() || !state.managersWithout(Feature.COMMAND_CHANGES).isEmpty()) {
      return given.withSetByCommand(List.of());
    }
    UnaryOperator<String> names =
        id -> state.object(Network.KIND, id).map(Network::name).orElse(id);
    return isInDeployment
        ? CommandChanges.deployed(service.spec(), given, names)
        : CommandChanges.recorded(service.spec(), given, names);
  }

  void changeService(Service service, ServiceSpec given, boolean isRollback) {
    boolean isTemplateChanged =
        !given.taskTemplate().isEquivalent(service.spec().taskTemplate())
            || !service.withSpec(given).taskEndpoint().equals(service.taskEndpoint());
    var surviving =
        UpdatePlan.survivingSpec(draft.state(), service)
            .filter(spec -> !spec.taskTemplate().isEquivalent(given.taskTemplate()));
    var changed =
        begun(service, isRollback)
            .withPreviousSpec(
                service
                    .servingSpec()
                    .or(() -> surviving)
                    .or(() -> Optional.of(rollbackTarget(service, given))))
            .withSpec(given)
            .withHold(service.hold().map(hold -> hold.withAwaited(Optional.empty())))
            .withUpdatedAt(now);
    var next = isTemplateChanged ? changed.withSpecVersion(draft.nextVersion()) : changed;
    draft.put(SourceAddresses.changed(draft.state(), service, next));
    new ImageRules(draft, now).deployed(given);
  }

  /// Begins a paused update again. With a new version, its failed tasks count no more.
  void retryUpdate(String serviceId) {
    var service = begun(Lookup.service(draft.state(), serviceId), false);
    draft.put(service.withSpecVersion(draft.nextVersion()).withUpdatedAt(now));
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

  private void fits(Service service) {
    var state = draft.state();
    CapacityCheck.requireTasks(state, service);
    if (!state.managersWithout(Feature.LARGE_SWARMS).isEmpty()
        && Capacity.needsLargeSwarms(state, service)) {
      allManagersKnow(Feature.LARGE_SWARMS);
    }
  }

  /// A new update replaces any previous one. A job has none: it runs again.
  private Service begun(Service service, boolean isRollback) {
    return isRollback && !service.spec().mode().isJob()
        ? service.withUpdateStatus(
            Optional.of(UpdateStatus.rollingBack(now, "manually requested rollback")))
        : service.withUpdateStatus(Optional.empty());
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

  private String remove(ObjectKind<?> kind, String name) {
    var object = Lookup.find(draft.state(), kind, name);
    if (object instanceof StoredFile file) {
      new FileRules(draft.state(), file.kind()).removed(file, now).forEach(draft::add);
      return file.id();
    }
    boolean isLeaving = false;
    for (var users : draft.state().objects().values()) {
      for (var user : users.values()) {
        if (!user.uses().contains(object.id())) {
          continue;
        }
        // No service wants it any more, so these tasks are to stop.
        isLeaving = object instanceof Network && user instanceof Task;
        if (!isLeaving) {
          throw ControlException.rpc(
              Kind.PRECONDITION,
              "%s %s is in use by %s%s %s"
                  .formatted(
                      kind.word(),
                      object.name(),
                      user instanceof Node node ? containers(node, object.id()) : "",
                      user.kind().word(),
                      user.name()));
        }
      }
    }
    if (isLeaving && object instanceof Network network) {
      draft.put(network.withIsLeaving(true).withUpdatedAt(now));
    } else {
      draft.remove(kind, object.id());
    }
    return object.id();
  }

  private static String containers(Node node, String networkId) {
    var names =
        node.attachedContainers().stream()
            .filter(container -> container.networkId().equals(networkId))
            .map(AttachedContainer::name)
            .toList();
    return "container%s %s on ".formatted(names.size() > 1 ? "s" : "", String.join(", ", names));
  }

  private String addNode(Node node) {
    cluster();
    if (node.isManagerOrToBe()) {
      roles().mayBecomeManager(node);
    }
    draft.put(node);
    return node.id();
  }

  private String updateNode(String name, long version, NodeSpec spec) {
    var node = Lookup.node(draft.state(), name);
    inSequence(version, node.version());
    ServiceSpecCheck.size("node", spec, Limits.SPEC_BYTES_MAX);
    checkAddresses(spec);
    if (node.spec().role() == NodeRole.MANAGER && spec.role() == NodeRole.WORKER) {
      roles().mayDemote(node);
    }
    if (node.spec().role() == NodeRole.WORKER && spec.role() == NodeRole.MANAGER) {
      roles().mayBecomeManager(node);
    }
    allManagersKnow(node.withSpec(spec).feature());
    VolumeGuards.checkNode(draft.state(), node.withSpec(spec));
    draft.put(node.withSpec(spec).withUpdatedAt(now));
    return node.id();
  }

  private static void checkAddresses(NodeSpec spec) {
    var label = spec.labels().getOrDefault(IngressRouter.ADDRESS_LABEL, "");
    for (var address : label.isEmpty() ? List.<String>of() : List.of(label.split(",", -1))) {
      try {
        var _ = InetAddress.ofLiteral(address.strip());
      } catch (IllegalArgumentException notAnAddress) {
        throw new ControlException(
            Kind.INVALID,
            "label %s=%s: '%s' is not an IP address (several: separated by commas)"
                .formatted(IngressRouter.ADDRESS_LABEL, label, address.strip()));
      }
    }
  }

  private String awaitNode(String name, Duration timeout) {
    var node = Lookup.node(draft.state(), name);
    if (timeout.isNegative() || timeout.compareTo(NodeStatus.LONGEST_AWAITED) > 0) {
      throw new ControlException(
          Kind.INVALID,
          "a restart is waited for 0 to %d s".formatted(NodeStatus.LONGEST_AWAITED.toSeconds()));
    }
    // An upgrade allows the node more time than its daemon asks for at shutdown.
    var until = now.plus(timeout);
    var latest =
        node.status()
            .awaitedUntil()
            .filter(known -> node.status().isAwaited(now) && known.isAfter(until))
            .orElse(until);
    draft.put(
        node.withStatus(node.status().withAwaitedUntil(Optional.of(latest))).withUpdatedAt(now));
    return node.id();
  }

  private String removeNode(String name, boolean force) {
    var node = Lookup.nodeToRemove(draft.state(), name);
    roles().mayRemove(node);
    if (node.status().state() != NodeState.DOWN && !force) {
      throw ControlException.rpc(
              Kind.PRECONDITION, "node %s is not down and can't be removed".formatted(node.id()))
          .withHint(
              "run `skep swarm leave` on %1$s first, or `skep node rm --force %1$s`"
                  .formatted(node.name()));
    }
    if (!force) {
      VolumeGuards.checkRemoval(draft.state(), node);
    }
    draft.remove(Node.KIND, node.id());
    new ClusterTrust(draft, now).shutOut(node.id());
    return node.id();
  }

  /// @throws ControlException naming the managers whose version of skep does not know `feature`
  void allManagersKnow(Feature feature) {
    var without = draft.state().managersWithout(feature);
    if (!without.isEmpty()) {
      throw ControlException.rpc(
              Kind.PRECONDITION,
              "%s needs a newer version of skep on %s"
                  .formatted(
                      feature.name(), without.stream().map(Node::name).collect(joining(", "))))
          .withHint("upgrade these managers first; demote one that will not come back");
    }
  }

  private MiddlewareRequests middlewares() {
    cluster();
    allManagersKnow(Feature.ROUTE_GUARDS);
    return new MiddlewareRequests(draft, now);
  }

  private MoveRequests moves() {
    cluster();
    allManagersKnow(Feature.VOLUME_COPIES);
    return new MoveRequests(draft, now, ids);
  }

  private VolumeRequests volumes() {
    cluster();
    allManagersKnow(Feature.VOLUMES);
    return new VolumeRequests(draft, now, ids);
  }

  /// @return `serviceId`
  private String announceVolumes(String serviceId) {
    if (!isInDeployment) {
      var state = draft.state();
      FirstHomeDelay.newVolumes(new VolumeFacts(state), Lookup.service(state, serviceId))
          .forEach(draft::put);
    }
    return serviceId;
  }

  private void checkData(Service service) {
    VolumeGuards.checkLabels(service.spec());
    if (!isInDeployment) {
      VolumeGuards.checkService(draft.state(), service);
    }
  }

  private RoleRules roles() {
    return new RoleRules(draft, group);
  }

  private Cluster cluster() {
    return draft
        .state()
        .cluster()
        .orElseThrow(() -> new ControlException(Kind.NOT_IN_SWARM, "this swarm is being formed"));
  }

  private static void inSequence(long seen, Version stored) {
    if (seen != stored.index()) {
      throw ControlException.rpc(Kind.OUT_OF_SEQUENCE, "update out of sequence");
    }
  }
}
