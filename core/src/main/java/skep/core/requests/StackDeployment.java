package skep.core.requests;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import skep.base.Failures;
import skep.client.StackDocument.StackChange;
import skep.client.StackDocument.StackChanges;
import skep.compose.SpecDifference;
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
import skep.spec.KeptBackups;

/// Compares the objects that a stack is to have with those that it has, and changes the draft by
/// the same requests that users send for single objects. Objects without a difference are not
/// touched. Used for one deployment.
final class StackDeployment {
  private final DeployStack wanted;
  private final Optional<ProjectRequests> project;
  private final Draft draft;
  private final ControlHandler handler;
  private final List<StackChange> changes = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final List<ControlException> refusals = new ArrayList<>();
  private int unchanged;

  /// @param handler of the same draft
  StackDeployment(
      DeployStack wanted, Optional<ProjectRequests> project, Draft draft, ControlHandler handler) {
    this.wanted = wanted;
    this.project = project;
    this.draft = draft;
    this.handler = handler;
  }

  /// The log gets the changes in this order: what services need, all services, and what they need
  /// no more. {@link skep.cluster.manager.PendingBatch} keeps the services in one entry.
  ///
  /// @throws ControlException with everything that is refused
  StackChanges run() {
    var before = draft.state();
    wanted.networks().forEach(this::network);
    wanted.secrets().forEach(spec -> file(Secret.KIND, spec));
    wanted.configs().forEach(spec -> file(Config.KIND, spec));
    refuse();
    missing();
    refuse();
    // A renamed service needs the ports and routes that it had under its old name.
    var names = wanted.services().stream().map(ServiceSpec::name).toList();
    var old = Revisions.servicesOf(before, wanted.stack()).stream().map(Service::spec).toList();
    var kept =
        new KeptBackups(old, Stream.concat(names.stream(), wanted.spared().stream()).toList());
    var specs = wanted.services().stream().map(kept::completed).toList();
    warnings.addAll(kept.warnings(wanted.services()));
    prune(Service.KIND, names);
    // A port or route that moves is free only when its earlier service has been changed.
    var refused = new ArrayList<ServiceSpec>();
    for (var given : specs) {
      var spec = project.map(it -> it.labelled(given)).orElse(given);
      if (!isAccepted(spec)) {
        refused.add(spec);
      }
    }
    refusals.clear();
    refused.forEach(this::service);
    refuse();
    project.ifPresent(it -> it.relabel(specs));
    new DeployOrder(before, draft, handler)
        .deployed(wanted.stack(), new TreeSet<>(ordered(names)), wanted.editsVersions())
        .forEach(this::restarted);
    draft.state().all(Network.KIND).values().stream()
        .filter(network -> !servicesIn(network.name()).isEmpty())
        .forEach(network -> checkAddresses(before, network));
    refuse();
    VolumeGuards.checkServices(
        before,
        draft.state(),
        wanted.services().stream()
            .flatMap(spec -> present(Service.KIND, spec.name()).stream())
            .toList());
    prune(Network.KIND, wanted.networks().stream().map(NetworkSpec::name).toList());
    prune(Secret.KIND, wanted.secrets().stream().map(FileSpec::name).toList());
    prune(Config.KIND, wanted.configs().stream().map(FileSpec::name).toList());
    ProjectRequests.removeIdleSources(draft);
    wanted.services().forEach(spec -> warnings.addAll(RouteRules.warnings(draft.state(), spec)));
    var facts = new VolumeFacts(draft.state());
    wanted.services().stream()
        .flatMap(spec -> VolumeWarnings.of(facts, spec).stream())
        .distinct()
        .forEach(warnings::add);
    changes.replaceAll(change -> UpdatePlan.withOrder(draft.state(), change));
    warnings.addAll(TieWarnings.ofStack(draft.state(), wanted.stack()));
    Revisions.servicesOf(before, wanted.stack()).stream()
        .limit(1)
        .flatMap(any -> BadReleases.newMark(before, draft.state(), any).stream())
        .forEach(warnings::add);
    var result = new StackChanges(changes, unchanged, warnings);
    requireOneEntry(draft, result);
    return result;
  }

  /// A change of variables names only the services that use them, and these must still wait for
  /// their dependencies.
  private List<String> ordered(List<String> names) {
    return names.isEmpty() || !wanted.editsVersions()
        ? names
        : Revisions.servicesOf(draft.state(), wanted.stack()).stream().map(Service::name).toList();
  }

  /// Refuses changes of services that do not fit into one entry of the log, with the response.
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

  private void refuse() {
    if (refusals.isEmpty()) {
      return;
    }
    var first = refusals.getFirst();
    throw new ControlException(
        first.kind(),
        String.join("\n", refusals.stream().map(each -> Failures.message(each)).toList()),
        refusals.stream().flatMap(each -> each.hint().stream()).findFirst().orElse(""));
  }

  /// Carries out the request for one object.
  private void change(
      String action, ObjectKind<?> kind, String name, List<String> details, ControlRequest how) {
    change(action, kind, name, details, () -> handler.handle(how));
  }

  /// @param how returns the object's id
  private void change(
      String action, ObjectKind<?> kind, String name, List<String> details, Supplier<String> how) {
    try {
      changes.add(new StackChange(action, kind.word(), how.get(), name, details));
    } catch (ControlException e) {
      refusals.add(
          new ControlException(
              e.kind(),
              "%s %s: %s".formatted(kind.word(), name, e.getMessage()),
              e.hint().orElse("")));
    }
  }

  private <T extends ClusterObject> Optional<T> present(ObjectKind<T> kind, String name) {
    return Optional.ofNullable(draft.state().ids(kind).get(name))
        .flatMap(id -> draft.state().object(kind, id))
        .filter(object -> !isLeaving(object));
  }

  private static boolean isLeaving(ClusterObject object) {
    return object instanceof Network network && network.isLeaving();
  }

  private boolean isOwn(ClusterObject object) {
    return wanted.stack().equals(object.stack());
  }

  private void network(NetworkSpec spec) {
    var known = present(Network.KIND, spec.name()).filter(this::isOwn);
    if (known.isEmpty()) {
      change(
          StackChange.CREATE,
          Network.KIND,
          spec.name(),
          List.of(),
          () -> handler.createNetwork(spec, servicesIn(spec.name())));
      return;
    }
    unchanged++;
    if (!known.get().spec().isAlike(spec)) {
      boolean isUp = wanted.services().stream().allMatch(it -> it.rules().deploysInOrder());
      warnings.add(
          "network %s keeps its settings, which differ from the file: only `skep %s %s` and a"
                  .formatted(spec.name(), isUp ? "down -p" : "stack rm", wanted.stack())
              + " new deployment change them");
    }
  }

  private List<ServiceSpec> servicesIn(String network) {
    return wanted.services().stream()
        .filter(spec -> spec.taskTemplate().networkIds().contains(network))
        .toList();
  }

  /// Refuses to overfill a network. One that is overfull already does not block other changes.
  private void checkAddresses(ClusterState before, Network network) {
    long capacity = NetworkAddresses.capacity(network);
    var demand = NetworkDemand.of(draft.state(), network);
    if (demand.usual() <= capacity) {
      return;
    }
    var has =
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
                  .formatted(has, demand.least()),
              fix + "; nothing was changed"));
    } else {
      warnings.add("%s and may need %d during updates: %s".formatted(has, demand.usual(), fix));
    }
  }

  private void file(ObjectKind<? extends StoredFile> kind, FileSpec spec) {
    var known = present(kind, spec.name());
    if (known.isEmpty()) {
      change(
          StackChange.CREATE,
          kind,
          spec.name(),
          List.of(),
          new ControlRequest.CreateFile(kind, spec));
    } else if (known.get().spec().equals(spec)) {
      unchanged++;
    } else {
      var old = known.get();
      change(
          StackChange.UPDATE,
          kind,
          spec.name(),
          List.of(old.spec().data().equals(spec.data()) ? "labels" : "data"),
          new ControlRequest.UpdateFile(kind, old.id(), old.version().index(), spec, false));
    }
  }

  /// Refuses networks, secrets and configs that services name and nobody has created.
  private void missing() {
    var missing = new TreeMap<String, String>();
    for (var service : wanted.services()) {
      for (var network : service.taskTemplate().networks()) {
        if (network.isOfSwarm() && present(Network.KIND, network.target()).isEmpty()) {
          missing.put(
              "network " + network.target(),
              "skep network create --driver overlay " + network.target());
        }
      }
      var container = service.taskTemplate().containerSpec();
      missing(Secret.KIND, container.secrets(), missing);
      missing(Config.KIND, container.configs(), missing);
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

  private void missing(
      ObjectKind<? extends StoredFile> kind,
      List<? extends FileReference> files,
      SortedMap<String, String> missing) {
    for (var file : files) {
      if (present(kind, file.name()).isEmpty()) {
        missing.put(
            kind.word() + " " + file.name(),
            "skep %s create %s FILE".formatted(kind.word(), file.name()));
      }
    }
  }

  private boolean isAccepted(ServiceSpec spec) {
    int refused = refusals.size();
    int warned = warnings.size();
    service(spec);
    if (refusals.size() > refused) {
      warnings.subList(warned, warnings.size()).clear();
    }
    return refusals.size() == refused;
  }

  private void service(ServiceSpec spec) {
    var known = present(Service.KIND, spec.name()).filter(this::isOwn);
    if (known.isEmpty()) {
      draft.state().socketAccess().warning(spec).ifPresent(warnings::add);
      change(
          StackChange.CREATE,
          Service.KIND,
          spec.name(),
          List.of(),
          new ControlRequest.CreateService(spec));
      return;
    }
    var old = known.get();
    var template = spec.taskTemplate();
    // `skep up` restarts services by a higher count, in order with the rest of the deployment.
    long restarts = spec.rules().deploysInOrder() ? template.forceUpdate() : 0;
    var next =
        spec.withTaskTemplate(
            template.withForceUpdate(Math.max(restarts, old.spec().taskTemplate().forceUpdate())));
    // Adding the label of a cluster restarts nothing.
    boolean takesAddress =
        !wanted.editsVersions()
            && ServiceCluster.isMember(old)
            && MemberAddresses.needsNewTask(
                draft.state(), old.withSpec(next.withTaskTemplate(old.spec().taskTemplate())));
    if (takesAddress) {
      next = ReplacedImages.restarted(old, next);
    }
    List<String> details;
    var returns = Optional.<String>empty();
    try {
      if (!wanted.editsVersions() && !old.replacedImages().isEmpty()) {
        returns = ReplacedImages.warning(old, handler.services().replacing(old, next));
        next = returns.isPresent() ? ReplacedImages.restarted(old, next) : next;
      }
      details =
          SpecDifference.of(old.spec(), handler.services().replacing(old, next), this::networkName);
    } catch (ControlException _) {
      // The update is refused for the same reason.
      details = List.of("");
    }
    int refused = refusals.size();
    boolean isRetry =
        spec.rules().triesNewVersions() && UpdatePlan.isUnfinished(draft.state(), old);
    if (details.isEmpty() && !spec.setByCommand().containsAll(old.spec().setByCommand())) {
      // The files now say what a command had set, so it goes when its line does.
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
          new ControlRequest.UpdateService(
              old.id(), old.version().index(), next, false, wanted.terms().blamedAt()));
    }
    if (returns.isPresent() && refusals.size() == refused) {
      warnings.add(returns.get());
      ReplacedImages.end(draft, old.id());
    }
    if (isRetry) {
      handler.services().retryUpdate(old.id());
    }
    if (takesAddress) {
      warnings.add(
          "%s restarts once, so that its container has the address of its name"
              .formatted(old.name()));
    }
    reserveAddresses(draft.state().service(old.id()).orElseThrow());
  }

  private void reserveAddresses(Service service) {
    var reserved = MemberAddresses.reserved(draft.state(), service);
    if (!wanted.editsVersions()
        && !reserved.equals(service)
        && !MemberAddresses.needsNewTask(draft.state(), service)) {
      draft.put(reserved);
    }
  }

  /// Adds the restart to the service's other changes, if it has any.
  private void restarted(StackChange restart) {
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

  /// Removes the stack's objects that are in no file, if that is asked for. Those that other
  /// services use are kept, and named.
  private void prune(ObjectKind<?> kind, List<String> names) {
    if (!wanted.prunes()) {
      return;
    }
    var kept = new TreeSet<>(names);
    var spared = new TreeSet<String>();
    for (var name : wanted.spared()) {
      present(Service.KIND, name)
          .ifPresent(
              service -> {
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
      var obstacle = remove(kind, object);
      var action = obstacle.isEmpty() ? StackChange.REMOVE : StackChange.KEEP;
      changes.add(new StackChange(action, kind.word(), object.id(), object.name(), obstacle));
    }
  }

  /// Returns why the object stays: one reason, or none. The next deployment of a removed stack
  /// needs what stands in for its lost files.
  private List<String> remove(ObjectKind<?> kind, ClusterObject object) {
    if (wanted.services().isEmpty() && object.labels().containsKey(ComposeLabels.RESTORED)) {
      return List.of(
          "it stands in for a lost file; `skep %s rm %s` deletes it"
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
