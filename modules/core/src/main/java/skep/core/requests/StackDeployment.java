package skep.core.requests;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.core.allocator.MemberAddresses;
import skep.core.allocator.NetworkAddresses;
import skep.core.images.ReplacedImages;
import skep.core.members.ServiceCluster;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest.DeployStack;
import skep.core.revisions.BadReleases;
import skep.core.revisions.Revisions;
import skep.core.routing.PageConfigs;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.core.upgrade.OpenedPorts;
import skep.core.volumes.TieWarnings;
import skep.core.volumes.VolumeFacts;
import skep.core.volumes.VolumeWarnings;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ComposeLabels;
import skep.model.Limits;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Network.NetworkSpec;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.StoredFile;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.Secret;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.StackDocument.StackChanges;
import skep.spec.KeptBackups;
import skep.spec.SpecDifference;
import skep.text.Failures;

/// Applies one deployment request to a draft of the swarm's state. It compares the networks,
/// secrets, configs and services in the request with those that the stack has, and creates, updates
/// or removes the objects that differ.
///
/// [ControlHandler] calls [#run] on the leader, both for a real deployment and for a dry run.
/// Afterwards the handler records the deployment whose rollout will be judged. This class creates
/// no tasks; the leader loop runs `Pass` over the same draft for that.
///
/// Rules:
///
/// - Objects are created, updated and removed through the handlers that also serve requests for
///   single objects, so the same validation applies.
/// - An object that does not differ is not updated. Objects that the request omits are removed only
///   if the request asks for pruning.
/// - A deployment is all or nothing. After a refusal the draft is partly changed, and the caller
///   must discard it.
/// - Refusals are collected within each stage, so that the user sees several errors at once.
/// - The order of the changes matters, because a large batch is split into several Raft log
///   entries. Networks, secrets and configs come first, then all services, and last the removal of
///   what the services no longer use. `PendingBatch` keeps the services in one entry.
/// - An instance serves one request. It does no I/O and is not thread-safe.
final class StackDeployment {
  private final DeployStack request;
  private final Optional<ProjectRequests> project;
  private final Draft draft;
  private final ControlHandler handler;
  private final List<StackChange> changes = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final List<ControlException> refusals = new ArrayList<>();

  /// The number of objects in the request that need no change.
  private int unchanged;

  /// Prepares the deployment without changing the draft.
  ///
  /// @param project stores the project's variables and Compose files, if the request has any
  /// @param handler must write to the same `draft`
  StackDeployment(
      DeployStack request, Optional<ProjectRequests> project, Draft draft, ControlHandler handler) {
    this.request = request;
    this.project = project;
    this.draft = draft;
    this.handler = handler;
  }

  /// Applies the request to the draft, and returns the changes and warnings for the client.
  ///
  /// @throws ControlException with all refusals of the first stage that has any
  StackChanges run() {
    var before = draft.state();
    request.networks().forEach(this::applyNetwork);
    request.secrets().forEach(spec -> applyFile(Secret.KIND, spec));
    request.configs().forEach(spec -> applyFile(Config.KIND, spec));
    throwIfRefused();
    checkReferences();
    throwIfRefused();
    var names = request.services().stream().map(ServiceSpec::name).toList();
    var old = Revisions.servicesOf(before, request.stack()).stream().map(Service::spec).toList();
    var kept =
        new KeptBackups(old, Stream.concat(names.stream(), request.spared().stream()).toList());
    var specs = request.services().stream().map(kept::completed).toList();
    warnings.addAll(kept.warnings(request.services()));
    // Remove old services first, because a renamed service needs the ports and routes that it had
    // under its old name.
    prune(Service.KIND, names);
    // A port or route that moves between two services is free only after its old service has been
    // updated. So each refused service gets a second attempt after all others, and only the
    // refusals of that attempt count.
    var refused = new ArrayList<ServiceSpec>();
    for (var completed : specs) {
      var spec = project.map(it -> it.labelled(completed)).orElse(completed);
      if (!tryApplyService(spec)) {
        refused.add(spec);
      }
    }
    refusals.clear();
    refused.forEach(this::applyService);
    throwIfRefused();
    project.ifPresent(it -> it.relabel(specs));
    new DeployOrder(before, draft, handler)
        .deployed(request.stack(), new TreeSet<>(servicesToOrder(names)), request.editsVersions())
        .forEach(this::recordRestart);
    draft.state().all(Network.KIND).values().stream()
        .filter(network -> !servicesIn(network.name()).isEmpty())
        .forEach(network -> checkAddresses(before, network));
    throwIfRefused();
    VolumeGuards.checkServices(
        before,
        draft.state(),
        request.services().stream()
            .flatMap(spec -> find(Service.KIND, spec.name()).stream())
            .toList());
    prune(Network.KIND, request.networks().stream().map(NetworkSpec::name).toList());
    prune(Secret.KIND, request.secrets().stream().map(FileSpec::name).toList());
    prune(Config.KIND, request.configs().stream().map(FileSpec::name).toList());
    ProjectRequests.removeIdleSources(draft);
    request.services().forEach(spec -> warnings.addAll(RouteRules.warnings(draft.state(), spec)));
    request.services().stream()
        .flatMap(spec -> find(Service.KIND, spec.name()).stream())
        .forEach(service -> warnings.addAll(OpenedPorts.warnings(before, service)));
    var facts = new VolumeFacts(draft.state());
    request.services().stream()
        .flatMap(spec -> VolumeWarnings.of(facts, spec).stream())
        .distinct()
        .forEach(warnings::add);
    changes.replaceAll(change -> UpdatePlan.withOrder(draft.state(), change));
    warnings.addAll(TieWarnings.ofStack(draft.state(), request.stack()));
    if (changes.stream().anyMatch(it -> it.kind().equals(Service.KIND.word()))) {
      BadReleases.leaving(before, Revisions.servicesOf(before, request.stack()))
          .ifPresent(warnings::add);
    }
    var result = StackChanges.of(changes, unchanged, warnings);
    requireOneEntry(draft, result);
    return result;
  }

  /// Returns the services to which [DeployOrder] applies `depends_on`. These are normally the
  /// services in the request. A request that only edits deployed services, such as a change of
  /// variables, lists only the affected services. Those must still wait for their dependencies, so
  /// all services of the stack are returned.
  private List<String> servicesToOrder(List<String> names) {
    return names.isEmpty() || !request.editsVersions()
        ? names
        : Revisions.servicesOf(draft.state(), request.stack()).stream().map(Service::name).toList();
  }

  /// Refuses the change if the changed services and the response together are too large for one
  /// Raft log entry.
  static void requireOneEntry(Draft draft, StackChanges result) {
    long bytes = ModelJson.bytes(result).length;
    for (var action : draft.batch().actions()) {
      if (action instanceof StoreAction.Put(Service service)) {
        bytes += ModelJson.bytes(service).length;
      }
    }
    if (bytes > Limits.STACK_SERVICES_BYTES_MAX) {
      throw new ControlException(
          Kind.INVALID,
          "the changed services have %d kB with their previous specs; at most %d kB change at once"
              .formatted(bytes >> 10, Limits.STACK_SERVICES_BYTES_MAX >> 10),
          "change fewer services at a time, or move long values into configs; nothing was changed");
    }
  }

  /// Throws all refusals collected so far as one exception, if there are any.
  private void throwIfRefused() {
    if (refusals.isEmpty()) {
      return;
    }
    var first = refusals.getFirst();
    throw new ControlException(
        first.kind(),
        String.join("\n", refusals.stream().map(each -> Failures.message(each)).toList()),
        refusals.stream().flatMap(each -> each.hint().stream()).findFirst().orElse(""));
  }

  /// Carries out the request for one object, and records either the change or the refusal.
  private void change(
      String verb, ObjectKind<?> kind, String name, List<String> details, ControlRequest write) {
    change(verb, kind, name, details, () -> handler.handle(write));
  }

  /// Runs `write`, and records either the change or the refusal.
  ///
  /// @param write changes the draft and returns the id of the changed object
  private void change(
      String verb, ObjectKind<?> kind, String name, List<String> details, Supplier<String> write) {
    try {
      changes.add(new StackChange(verb, kind.word(), write.get(), name, details));
    } catch (ControlException e) {
      refusals.add(
          new ControlException(
              e.kind(),
              "%s %s: %s".formatted(kind.word(), name, e.getMessage()),
              e.hint().orElse("")));
    }
  }

  /// Finds an object in the draft by its name. A network that is being removed counts as absent.
  private <T extends ClusterObject> Optional<T> find(ObjectKind<T> kind, String name) {
    return Optional.ofNullable(draft.state().ids(kind).get(name))
        .flatMap(id -> draft.state().object(kind, id))
        .filter(object -> !isLeaving(object));
  }

  private static boolean isLeaving(ClusterObject object) {
    return object instanceof Network network && network.isLeaving();
  }

  private boolean isOwn(ClusterObject object) {
    return request.stack().equals(object.stack());
  }

  /// Creates the network if the stack lacks it. An existing network cannot change, so different
  /// settings only cause a warning, unless they were to protect its traffic. The planner of `up`
  /// refuses that already before a build.
  private void applyNetwork(NetworkSpec spec) {
    var existing = find(Network.KIND, spec.name()).filter(this::isOwn);
    if (existing.isEmpty()) {
      change(
          StackChange.CREATE,
          Network.KIND,
          spec.name(),
          List.of(),
          () -> handler.createNetwork(spec, servicesIn(spec.name())));
      return;
    }
    var network = existing.get();
    if (spec.driver().options().containsKey(Network.ENCRYPTED) && !network.isEncrypted()) {
      network = keepEncrypted(network, spec);
    } else {
      unchanged++;
    }
    if (!network.spec().isAlike(spec)) {
      boolean isUp = request.services().stream().allMatch(it -> it.rules().deploysInOrder());
      if (spec.isInternal() && !network.spec().isInternal()) {
        throw new ControlException(
            ControlException.Kind.PRECONDITION,
            "the file makes network %s internal, but a deployed network cannot change"
                .formatted(spec.name()),
            "run `skep stack rm %s`, and deploy again; nothing was changed"
                .formatted(request.stack()));
      }
      warnings.add(
          "network %s keeps its settings, which differ from the file: only `skep %s %s` and a"
                  .formatted(spec.name(), isUp ? "down -p" : "stack rm", request.stack())
              + " new deployment change them");
    }
  }

  /// Records that a network which the swarm's setting encrypts stays encrypted without that
  /// setting.
  private Network keepEncrypted(Network network, NetworkSpec wanted) {
    if (!draft.state().encrypts(network)) {
      throw new ControlException(
          ControlException.Kind.PRECONDITION,
          "the file makes network %s encrypted, but the swarm's tunnel does not carry it yet"
              .formatted(network.name()),
          "run `skep swarm update --encrypt`, and deploy again; nothing was changed");
    }
    var kept = network.encrypted(wanted.driver().options().getOrDefault(Network.ENCRYPTED, ""));
    change(
        StackChange.UPDATE,
        Network.KIND,
        network.name(),
        List.of("encrypted"),
        () -> {
          draft.put(kept);
          return kept.id();
        });
    return kept;
  }

  private List<ServiceSpec> servicesIn(String network) {
    return request.services().stream()
        .filter(spec -> spec.taskTemplate().networkIds().contains(network))
        .toList();
  }

  /// Refuses the deployment if the network has too few addresses for its services, and warns if
  /// addresses may run out during an update. A network that was already too small causes a refusal
  /// only if this deployment raises the demand, so that it does not block other changes.
  private void checkAddresses(ClusterState before, Network network) {
    long capacity = NetworkAddresses.capacity(network);
    var demand = NetworkDemand.of(draft.state(), network);
    if (demand.usual() <= capacity) {
      return;
    }
    var size =
        "network %s (%s) has %d addresses"
            .formatted(network.name(), network.ipam().configs().getFirst().subnet(), capacity);
    var fix =
        "move services to another network, or create it again with a /%d subnet"
            .formatted(demand.prefixLength(network.spec().isAttachable()));
    if (demand.least() > capacity && demand.least() > NetworkDemand.of(before, network).least()) {
      refusals.add(
          new ControlException(
              Kind.PRECONDITION,
              "%s, but its services, tasks and nodes need at least %d"
                  .formatted(size, demand.least()),
              fix + "; nothing was changed"));
    } else {
      warnings.add("%s and may need %d during updates: %s".formatted(size, demand.usual(), fix));
    }
  }

  /// Creates or updates a secret or config. Data that a command has set stays, and is reported as
  /// kept, so that the client can ask for consent. The other settings always follow the request.
  private void applyFile(ObjectKind<? extends StoredFile> kind, FileSpec spec) {
    var existing = find(kind, spec.name());
    if (existing.isEmpty()) {
      change(
          StackChange.CREATE,
          kind,
          spec.name(),
          List.of(),
          new ControlRequest.CreateFile(kind, spec));
      return;
    }
    var old = existing.get();
    var objection = Rotations.objection(old, spec).filter(_ -> !overrulesCommands(spec.name()));
    objection.ifPresent(reason -> recordKeptData(old, reason));
    var next = objection.isPresent() ? spec.withData(old.spec().data()) : spec;
    var rotation = objection.isPresent() ? old.rotation() : Rotations.afterDeployment(old, spec);
    if (!next.equals(old.spec())) {
      change(
          StackChange.UPDATE,
          kind,
          spec.name(),
          List.of(old.spec().data().equals(next.data()) ? "labels" : "data"),
          () -> handler.storeFile(old, next, rotation));
      return;
    }
    unchanged++;
    if (!rotation.equals(old.rotation())) {
      draft.put(old.withRotation(rotation));
    }
  }

  /// Whether the request's data for this secret or config wins over data that a command has set.
  /// That needs the user's consent, except in `stack deploy`, which keeps no change by command.
  private boolean overrulesCommands(String name) {
    boolean isStackDeploy =
        request.project().isEmpty()
            && !request.services().isEmpty()
            && request.services().stream().noneMatch(it -> it.rules().usesProjectFiles());
    return isStackDeploy || request.terms().usedFiles().contains(name);
  }

  private void recordKeptData(StoredFile file, String reason) {
    var kind = file.kind().word();
    changes.add(new StackChange(StackChange.KEEP, kind, file.id(), file.name(), List.of(reason)));
  }

  /// Records a refusal if a service refers to a network, secret or config that does not exist.
  private void checkReferences() {
    var missing = new TreeMap<String, String>();
    for (var service : request.services()) {
      for (var network : service.taskTemplate().networks()) {
        if (network.isOfSwarm() && find(Network.KIND, network.target()).isEmpty()) {
          missing.put(
              "network " + network.target(),
              "skep network create --driver overlay " + network.target());
        }
      }
      var container = service.taskTemplate().containerSpec();
      collectMissing(Secret.KIND, container.secrets(), missing);
      collectMissing(Config.KIND, container.configs(), missing);
    }
    if (!missing.isEmpty()) {
      refusals.add(
          new ControlException(
              Kind.NOT_FOUND,
              "declared as external, but not found: " + String.join(", ", missing.keySet()),
              "create first, then deploy again: `%s`; nothing was changed"
                  .formatted(String.join("`, `", missing.values()))));
    }
  }

  private void collectMissing(
      ObjectKind<? extends StoredFile> kind,
      List<? extends FileReference> files,
      SortedMap<String, String> missing) {
    for (var file : files) {
      if (find(kind, file.name()).isEmpty()) {
        missing.put(
            kind.word() + " " + file.name(),
            "skep %s create %s FILE".formatted(kind.word(), file.name()));
      }
    }
  }

  /// Creates or updates the service, and returns whether that succeeded. The warnings of a refused
  /// attempt are dropped, because the second attempt would repeat them.
  private boolean tryApplyService(ServiceSpec spec) {
    int refused = refusals.size();
    int warned = warnings.size();
    applyService(spec);
    if (refusals.size() > refused) {
      warnings.subList(warned, warnings.size()).clear();
    }
    return refusals.size() == refused;
  }

  /// Creates the service, or updates it if its spec differs. A service whose last update failed and
  /// can be tried again is retried even if its spec is the same.
  private void applyService(ServiceSpec spec) {
    var existing = find(Service.KIND, spec.name()).filter(this::isOwn);
    if (existing.isEmpty()) {
      draft.state().socketAccess().warning(spec).ifPresent(warnings::add);
      change(
          StackChange.CREATE,
          Service.KIND,
          spec.name(),
          List.of(),
          new ControlRequest.CreateService(spec));
      return;
    }
    var old = existing.get();
    var template = spec.taskTemplate();
    // `skep up` requests a restart by raising the `ForceUpdate` counter, so that the restart
    // follows the same dependency order as the rest of the deployment. The counter never goes down.
    long restarts = spec.rules().deploysInOrder() ? template.forceUpdate() : 0;
    var next =
        spec.withTaskTemplate(
            template.withForceUpdate(Math.max(restarts, old.spec().taskTemplate().forceUpdate())));
    // A member of a database cluster needs a new task if its container lacks the member's fixed
    // address. Membership is read from the old spec, so that merely adding the cluster label
    // restarts nothing.
    boolean needsAddress =
        !request.editsVersions()
            && ServiceCluster.isMember(old)
            && MemberAddresses.needsNewTask(
                draft.state(), old.withSpec(next.withTaskTemplate(old.spec().taskTemplate())));
    if (needsAddress) {
      next = ReplacedImages.restarted(old, next);
    }
    List<String> details;
    var imageWarning = Optional.<String>empty();
    try {
      // An updater such as Watchtower may have given the container another image. Returning to the
      // image in the spec then needs a restart, and the user gets a warning.
      if (!request.editsVersions() && !old.replacedImages().isEmpty()) {
        imageWarning = ReplacedImages.warning(old, handler.services().replacing(old, next));
        next = imageWarning.isPresent() ? ReplacedImages.restarted(old, next) : next;
      }
      details =
          SpecDifference.of(old.spec(), handler.services().replacing(old, next), this::networkName);
    } catch (ControlException _) {
      // The new spec is invalid. This placeholder makes the code below attempt the update, which
      // fails for the same reason and records the refusal.
      details = List.of("");
    }
    int refused = refusals.size();
    boolean isRetry =
        spec.rules().triesNewVersions() && UpdatePlan.isUnfinished(draft.state(), old);
    if (details.isEmpty() && !spec.setByCommand().containsAll(old.spec().setByCommand())) {
      // The Compose file now has a value that a command had set earlier. Stop tracking the value as
      // set by command, so that deleting its line from the file later removes the setting.
      var names = old.spec().setByCommand().stream().filter(spec.setByCommand()::contains).toList();
      draft.put(old.withSpec(old.spec().withSetByCommand(names)));
    }
    if (details.isEmpty() && isRetry) {
      changes.add(
          new StackChange(
              StackChange.UPDATE,
              Service.KIND.word(),
              old.id(),
              spec.name(),
              List.of("its failed update is tried again")));
    } else if (details.isEmpty()) {
      unchanged++;
    } else {
      change(
          StackChange.UPDATE,
          Service.KIND,
          spec.name(),
          details,
          new ControlRequest.UpdateService(old.id(), old.version().index(), next));
    }
    if (imageWarning.isPresent() && refusals.size() == refused) {
      warnings.add(imageWarning.get());
      ReplacedImages.end(draft, old.id());
    }
    if (isRetry) {
      handler.services().retryUpdate(old.id());
    }
    if (needsAddress) {
      warnings.add(
          "%s restarts once, so that its container has the address of its name"
              .formatted(old.name()));
    }
    reserveAddresses(draft.state().service(old.id()).orElseThrow());
  }

  /// Reserves the fixed addresses of a database cluster's member for the member's next task. Does
  /// nothing for other services.
  private void reserveAddresses(Service service) {
    var reserved = MemberAddresses.reserved(service);
    if (!request.editsVersions()
        && !reserved.equals(service)
        && !MemberAddresses.needsNewTask(draft.state(), service)) {
      draft.put(reserved);
    }
  }

  /// Adds a restart to the list of changes. If the service already has an entry in the list, the
  /// two entries are merged.
  private void recordRestart(StackChange restart) {
    var details = new ArrayList<String>();
    changes.stream()
        .filter(other -> other.id().equals(restart.id()))
        .forEach(other -> details.addAll(other.details()));
    details.addAll(restart.details());
    if (!changes.removeIf(other -> other.id().equals(restart.id()))) {
      unchanged--;
    }
    changes.add(
        new StackChange(restart.action(), restart.kind(), restart.id(), restart.name(), details));
  }

  private String networkName(String target) {
    return draft.state().object(Network.KIND, target).map(Network::name).orElse(target);
  }

  /// Removes the stack's objects of one kind that are not in `names`, if the request asks for
  /// pruning. The services that the request exempts stay, and so does everything that they use. An
  /// object that cannot be removed, for example because another service uses it, is reported as
  /// kept.
  private void prune(ObjectKind<?> kind, List<String> names) {
    if (!request.prunes()) {
      return;
    }
    var kept = new TreeSet<>(names);
    var spared = new TreeSet<String>();
    for (var name : request.spared()) {
      find(Service.KIND, name)
          .ifPresent(service -> {
            spared.add(service.id());
            spared.addAll(service.uses());
            PageConfigs.ofService(draft.state(), service).forEach(it -> spared.add(it.id()));
          });
    }
    for (var object : List.copyOf(draft.state().all(kind).values())) {
      if (!isOwn(object)
          || isLeaving(object)
          || kept.contains(object.name())
          || spared.contains(object.id())) {
        continue;
      }
      var obstacle = tryRemove(kind, object);
      var action = obstacle.isEmpty() ? StackChange.REMOVE : StackChange.KEEP;
      changes.add(new StackChange(action, kind.word(), object.id(), object.name(), obstacle));
    }
  }

  /// Tries to remove the object. Returns an empty list on success, and otherwise the one reason why
  /// the object stays.
  ///
  /// When the whole stack is removed, a secret or config that was restored from a backup stays. It
  /// replaces a lost file, so the next deployment will need it. The same holds for data that a
  /// command has set and that no file has.
  private List<String> tryRemove(ObjectKind<?> kind, ClusterObject object) {
    if (request.services().isEmpty() && object.labels().containsKey(ComposeLabels.RESTORED)) {
      return List.of(
          "it stands in for a lost file; `skep %s rm %s` deletes it"
              .formatted(kind.word(), object.name()));
    }
    if (request.services().isEmpty() && object instanceof StoredFile it && Rotations.isAhead(it)) {
      return List.of(
          "a command has set its data; `skep %s rm %s` deletes it"
              .formatted(kind.word(), object.name()));
    }
    try {
      handler.handle(new ControlRequest.Remove(kind, object.id()));
      return List.of();
    } catch (ControlException inUse) {
      return List.of(String.valueOf(inUse.getMessage()));
    }
  }
}
