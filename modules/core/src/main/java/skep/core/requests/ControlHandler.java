package skep.core.requests;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;
import skep.core.deployments.Deployments;
import skep.core.deployments.Deployments.DeploymentRequest;
import skep.core.deployments.VisitorTerms;
import skep.core.history.AccessRecorder;
import skep.core.history.QuorumHistory;
import skep.core.orchestrator.EarlierRuns;
import skep.core.orchestrator.StopOrder;
import skep.core.requests.ControlException.Kind;
import skep.core.revisions.RevisionHistory;
import skep.core.revisions.Revisions;
import skep.core.store.Draft;
import skep.health.GroupView;
import skep.model.Certificate;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.DataRotation;
import skep.model.Deployment.DeploymentCause;
import skep.model.HostList;
import skep.model.Limits;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Network.NetworkSpec;
import skep.model.Node;
import skep.model.NodeDescription.AttachedContainer;
import skep.model.PushedImage;
import skep.model.RevisionSource;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.StackOrigin;
import skep.model.StoredFile;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.protocol.ProjectChange;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.StackDocument.StackChanges;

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
      // CheckedRequests stores the timeout, once the request is allowed.
      case ControlRequest.WithStopTimeout(var inner, _) -> handle(inner);
      case ControlRequest.InitCluster init -> clusterRequests().init(init);
      case ControlRequest.UpdateCluster update -> clusterRequests().updateCluster(update);
      case ControlRequest.CreateService(var spec) -> services().createService(spec);
      case ControlRequest.UpdateService update ->
          released(
              update.isRollback(), update.urlTimeout(), () -> services().updateService(update));
      case ControlRequest.OrderContainers order -> services().orderContainers(order);
      case ControlRequest.RestartTask(var id) -> services().restartTask(id);
      case ControlRequest.IgnoreCluster ignore -> services().ignoreCluster(ignore);
      case ControlRequest.CreateNetwork(var spec) -> createNetwork(spec, List.of());
      case ControlRequest.CreateFile(var kind, var spec) -> createFile(kind, spec);
      case ControlRequest.UpdateFile update ->
          released(false, update.rollTimeout().orElse(Duration.ZERO), () -> updateFile(update));
      case ControlRequest.PutCertificate(var certificate) -> putCertificate(certificate);
      case ControlRequest.PutMiddlewares(var all) -> middlewares().put(all);
      case ControlRequest.RemoveMiddleware(var name) -> middlewares().remove(name);
      case ControlRequest.StartMaintenance start -> startMaintenance(start);
      case ControlRequest.EndMaintenance(var name) -> new MaintenanceRequests(draft, now).end(name);
      case ControlRequest.StoreResult(var objects) -> storeResult(objects);
      case ControlRequest.DeployStack stack -> deploy(stack, List.of());
      case ControlRequest.RollBack rollback -> rollBack(rollback);
      case ControlRequest.PutLogin(var login) -> logins().put(login);
      case ControlRequest.RemoveLogin(var registry) -> logins().remove(registry);
      case ControlRequest.PutHosts(var hosts) -> putHosts(hosts);
      case ControlRequest.PutUser(var user) -> users().put(user);
      case ControlRequest.RemoveUser(var name) -> new UserRules(draft, now).remove(name);
      case ControlRequest.RecordAccess(var entry) -> AccessRecorder.record(draft, entry);
      case ControlRequest.RecordQuorumLoss(var since) -> {
        QuorumHistory.back(draft, since, now);
        yield "";
      }
      case ControlRequest.CreateVolume create -> volumes().create(create);
      case ControlRequest.UpdateVolume update -> volumes().update(update);
      case ControlRequest.SetVolumeHome home -> volumes().setHome(home, 0);
      case ControlRequest.KeepHomes keep -> KeptHomes.keep(draft, keep.otherSide(), now, ids);
      case ControlRequest.MoveVolume move -> moves().move(move);
      case ControlRequest.PromoteVolume promote -> moves().promote(promote);
      case ControlRequest.InstallVolumes install -> moves().install(install);
      case ControlRequest.CancelMove(var name) -> moves().cancel(name);
      case ControlRequest.PruneCopy(var id, var mayBeDiverged) -> moves().prune(id, mayBeDiverged);
      case ControlRequest.RemoveVolume(var name) -> volumes().remove(name);
      case ControlRequest.ChangeBackup(var name, var change) -> backups().handle(name, change);
      case ControlRequest.PushImage(var image, _, var movesName) -> pushImage(image, movesName);
      case ControlRequest.UntagImage(var name, var stack, var force) ->
          new ImageRules(draft, now).untag(name, stack, force);
      case ControlRequest.ReportImages(var node, var held) ->
          new ImageRules(draft, now).report(node, held);
      case ControlRequest.ForgetImages(var stack, var services) ->
          new KeptImageRules(draft, now).forget(stack, services);
      case ControlRequest.Remove(var kind, var name) -> remove(kind, name);
      case ControlRequest.AddNode(var node) -> clusterRequests().addNode(node);
      case ControlRequest.AppointManager(var id, var manager) -> roles().appoint(id, manager, now);
      case ControlRequest.MoveManager(var id, var manager) -> roles().move(id, manager, now);
      case ControlRequest.DismissManager(var id, var raftId) -> roles().dismiss(id, raftId, now);
      case ControlRequest.RetireManager(var id, var raftId) -> roles().retire(id, raftId, now);
      case ControlRequest.ForgetManager(var id, var raftId) -> roles().forget(id, raftId, now);
      case ControlRequest.UpdateNode(var name, var version, var spec, var force) ->
          clusterRequests().updateNode(name, version, spec, force);
      case ControlRequest.AwaitNode(var name, var timeout) ->
          clusterRequests().awaitNode(name, timeout);
      case ControlRequest.NoteWrites(var held) -> clusterRequests().noteWrites(held);
      case ControlRequest.ForgetWrites(var node) -> clusterRequests().forgetWrites(node);
      case ControlRequest.RemoveNode(var name, var force) ->
          clusterRequests().removeNode(name, force);
    };
  }

  /// Carries out a change that may give services a new version, and has that version judged.
  private String released(boolean isRollback, Duration urlTimeout, Supplier<String> change) {
    var before = draft.state();
    var id = change.get();
    if (!isInDeployment) {
      var _ = new CommandReleases(before, draft, now).begin(isRollback, urlTimeout);
    }
    return id;
  }

  private String pushImage(PushedImage image, boolean movesName) {
    cluster();
    var rules = new ImageRules(draft, now);
    return movesName ? rules.push(image) : rules.hold(image);
  }

  /// @param services that are about to join the network
  String createNetwork(NetworkSpec asked, List<ServiceSpec> services) {
    cluster();
    var spec = asked.withLabelApplied();
    ServiceSpecCheck.size("network", spec, Limits.SPEC_BYTES_MAX);
    var network = new NetworkRules(draft.state()).created(ids.get(), now, spec, services);
    draft.put(network);
    return network.id();
  }

  private String createFile(ObjectKind<? extends StoredFile> kind, FileSpec spec) {
    cluster();
    var file = new FileRules(draft.state(), kind).created(ids.get(), now, spec);
    draft.put(file);
    return file.id();
  }

  /// Updates a secret or config but none of its services, and returns its id.
  String storeFile(StoredFile before, FileSpec spec, Optional<DataRotation> rotation) {
    new FileRules(draft.state(), before.kind())
        .updated(before, now, spec, rotation, ids)
        .forEach(draft::add);
    return before.id();
  }

  private String updateFile(ControlRequest.UpdateFile update) {
    var before = Lookup.find(draft.state(), update.kind(), update.name());
    inSequence(update.version(), before.version());
    storeFile(before, update.spec(), Rotations.afterCommand(draft.state(), before, update.spec()));
    if (update.rollTimeout().isPresent()) {
      for (var service : draft.state().services().values()) {
        var spec =
            FileRules.referenced(
                draft.state(),
                service.spec(),
                (use, file) -> file.id().equals(before.id()) ? FileReference.NEWEST : use.dataId());
        if (!spec.equals(service.spec())) {
          var unchanged = draft.state();
          services().changeService(service, spec, false);
          new DeployOrder(unchanged, draft, this).followChanges(service.stack(), true);
        }
      }
    }
    return before.id();
  }

  private String putCertificate(Certificate given) {
    cluster();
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
  ///
  /// @param closed the services that the caller may not change, which keep their stored source
  String deploy(ControlRequest.DeployStack stack, List<Service> closed) {
    cluster();
    var basis = stack.terms().basis();
    if (basis.isPresent() && !basis.get().equals(Deployments.basis(draft.state(), stack.stack()))) {
      throw new ControlException(
          Kind.OUT_OF_SEQUENCE,
          "stack %s has changed while this command ran".formatted(stack.stack()),
          "run it again; nothing was changed");
    }
    InPlaceRules.checkSource(draft.state(), stack);
    var own = new Draft(draft.state());
    var project = stack.project().map(it -> new ProjectRequests(stack.stack(), it, own, now));
    project.ifPresent(it -> it.store(ids, closed));
    var changes =
        new StackDeployment(stack, project, own, new ControlHandler(own, now, ids, group, true))
            .run();
    stack.terms().images().forEach(image -> new ImageRules(own, now).name(stack.stack(), image));
    StackOrigins.deployed(draft.state(), own, stack, now);
    var names = stack.services().stream().map(ServiceSpec::name).toList();
    if (stack.terms().interrupts()) {
      Revisions.servicesOf(own.state(), stack.stack()).stream()
          .filter(service -> names.contains(service.name()))
          .forEach(service -> EarlierRuns.interrupt(own, service, now));
    }
    boolean isOfVariables = stack.project().filter(ProjectChange::changesVariables).isPresent();
    var request =
        new DeploymentRequest(
            stack.stack(),
            isOfVariables ? DeploymentCause.EDIT : DeploymentCause.FILES,
            stack.origin().flatMap(StackOrigin::source).orElse(RevisionSource.NONE),
            stack.terms().visitors(),
            isOfVariables);
    var withCanaries =
        new CanaryRequests(draft.state(), own, stack.terms().canary(), !stack.editsVersions(), now)
            .begin(changes);
    if (!stack.terms().edits()) {
      new TrialRequests(own, now)
          .deployed(draft.state(), stack.stack(), request.visitors(), stack.editsVersions());
    }
    var result = begin(own, request, names, withCanaries);
    if (stack.terms().ignoresClusters()) {
      result = ignoreClusters(own, names, result);
    }
    own.batch().actions().forEach(draft::add);
    return ModelJson.write(result);
  }

  private String rollBack(ControlRequest.RollBack request) {
    var own = new Draft(draft.state());
    var changes = Rollbacks.run(request, own, new ControlHandler(own, now, ids, group, true));
    if (request.isStack()) {
      var source = RevisionHistory.ofStack(draft.state(), request.name()).source(request.number());
      var rollback =
          new DeploymentRequest(
              request.name(),
              DeploymentCause.ROLLBACK,
              source.withRollback(true),
              new VisitorTerms(request.urlTimeout(), false),
              true);
      changes = begin(own, rollback, List.of(), changes);
    } else {
      var ids = new CommandReleases(draft.state(), own, now).begin(true, request.urlTimeout());
      changes = ids.isEmpty() ? changes : changes.withDeployment(ids.firstEntry().getValue());
    }
    if (request.ignoresClusters()) {
      changes =
          ignoreClusters(own, changes.changes().stream().map(StackChange::name).toList(), changes);
    }
    own.batch().actions().forEach(draft::add);
    return ModelJson.write(changes);
  }

  /// Applies `--ignore-clusters` to the services. This must be the last change of `own`, because
  /// the flag is set only on members that are due to stop, and resuming a paused update makes them
  /// due.
  private StackChanges ignoreClusters(Draft own, List<String> services, StackChanges changes) {
    new ControlHandler(own, now, ids, group, true).services().ignoreClusters(services);
    return changes.ignoringClusters();
  }

  /// Stores the request's deployment in `own`, and tells the client what to wait for.
  private StackChanges begin(
      Draft own, DeploymentRequest request, List<String> named, StackChanges changes) {
    var changed =
        changes.changes().stream()
            .filter(change -> change.kind().equals(Service.KIND.word()))
            .filter(change -> !change.action().equals(StackChange.KEEP))
            .map(StackChange::id)
            .toList();
    return Deployments.begin(
            draft.state(), own, request, new TreeSet<>(named), new TreeSet<>(changed), now)
        .map(changes::withDeployment)
        .orElseGet(changes::settled);
  }

  Instant now() {
    return now;
  }

  private BackupRequests backups() {
    cluster();
    return new BackupRequests(draft, now, ids);
  }

  private String putHosts(HostList list) {
    cluster();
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
    return new UserRules(draft, now);
  }

  private LoginRequests logins() {
    cluster();
    return new LoginRequests(draft, now);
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
    if (object instanceof Service service) {
      // First, because a large batch is written in pieces.
      StopOrder.remainder(draft.state(), service, !isInDeployment, now).ifPresent(draft::put);
    }
    if (isLeaving && object instanceof Network network) {
      draft.put(network.withIsLeaving(true).withUpdatedAt(now));
    } else {
      draft.remove(kind, object.id());
    }
    if (object instanceof Service service) {
      new KeptImageRules(draft, now).removed(service);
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

  private MiddlewareRequests middlewares() {
    cluster();
    return new MiddlewareRequests(draft, now);
  }

  private String startMaintenance(ControlRequest.StartMaintenance request) {
    cluster();
    return new MaintenanceRequests(draft, now).start(request);
  }

  private MoveRequests moves() {
    cluster();
    return new MoveRequests(draft, now, ids);
  }

  private VolumeRequests volumes() {
    cluster();
    return new VolumeRequests(draft, now, ids);
  }

  ServiceRequests services() {
    return new ServiceRequests(draft, now, ids, this, isInDeployment);
  }

  private ClusterRequests clusterRequests() {
    return new ClusterRequests(draft, now, ids, this);
  }

  RoleRules roles() {
    return new RoleRules(draft, group);
  }

  Cluster cluster() {
    return draft
        .state()
        .cluster()
        .orElseThrow(() -> new ControlException(Kind.NOT_IN_SWARM, "this swarm is being formed"));
  }

  static void inSequence(long seen, Version stored) {
    if (seen != stored.index()) {
      throw ControlException.rpc(Kind.OUT_OF_SEQUENCE, "update out of sequence");
    }
  }
}
