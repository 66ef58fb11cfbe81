package skep.core.requests;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import skep.base.text.ClosestWord;
import skep.core.members.ServiceCluster;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.volumes.CopyFacts;
import skep.core.volumes.HomeSearch;
import skep.core.volumes.SupersededCopies;
import skep.core.volumes.VolumeFacts;
import skep.model.ComposeLabels;
import skep.model.Limits;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeVolumes;
import skep.model.RetiredCopy;
import skep.model.Service;
import skep.model.StandbyPolicy;
import skep.model.Task.TaskState;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.Volume.SetAside;
import skep.model.Volume.Storage;
import skep.model.Volume.VolumeSpec;

/// Carries out users' requests about volumes. None of them touches data.
final class VolumeRequests {
  /// Docker's rule for local volumes, within the length of a file name.
  static final Pattern NAME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9_.-]{1,254}");

  private final Draft draft;
  private final ClusterState state;
  private final VolumeFacts facts;
  private final Instant now;
  private final Supplier<String> ids;

  VolumeRequests(Draft draft, Instant now, Supplier<String> ids) {
    this.draft = draft;
    this.state = draft.state();
    this.facts = new VolumeFacts(state);
    this.now = now;
    this.ids = ids;
  }

  static void requireName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new ControlException(
          Kind.INVALID,
          "invalid volume name \"%s\": use 2 to 255 letters, digits, '_', '.' or '-', starting with a letter or digit"
              .formatted(Limits.shortened(name)));
    }
  }

  /// As in Docker, creating a volume again with the same settings changes nothing.
  String create(ControlRequest.CreateVolume request) {
    var name = request.name();
    requireName(name);
    var spec = checked(request.spec());
    var node = request.node().map(reference -> Lookup.node(state, reference));
    var stored = facts.volume(name);
    var copies = facts.copies(name).keySet();
    if (stored
        .map(known -> !isSame(known.spec(), spec))
        .orElse(spec.hasDriverConfig() && !copies.isEmpty())) {
      throw new ControlException(
          Kind.EXISTS,
          "volume %s already exists, and its settings cannot be replaced".formatted(name),
          "`skep volume update %s` changes labels; other options need another name"
              .formatted(name));
    }
    var volume = stored.orElseGet(() -> Volume.named(name, now).withSpec(spec));
    if (node.isPresent() && volume.homeOn(node.get().id()).isEmpty()) {
      requireLocal(name, spec.storage());
      if (!volume.homes().isEmpty()
          || copies.stream().anyMatch(id -> !id.equals(node.get().id()))) {
        throw new ControlException(
            Kind.EXISTS,
            "volume %s already exists on another node".formatted(name),
            "`skep volume inspect %1$s` shows where; `skep volume home %1$s %2$s` changes its home"
                .formatted(name, node.get().name()));
      }
      var marker = new Marker(ids.get(), facts.nextGeneration(name));
      volume = volume.plusHome(chosen(name, node.get(), marker, true));
    }
    return put(volume);
  }

  /// The labels in which `skep up` keeps a volume's history are no settings.
  private static boolean isSame(VolumeSpec stored, VolumeSpec other) {
    var labels = new TreeMap<>(stored.labels());
    labels
        .keySet()
        .removeIf(
            key -> key.startsWith(ComposeLabels.MARK + ".") && !other.labels().containsKey(key));
    labels.keySet().removeAll(List.of(Volume.OWNER_LABEL, Volume.CLAIM_LABEL));
    var one = new VolumeSpec(stored.driver(), stored.options(), labels);
    return one.equals(other)
        || (!one.hasDriverConfig()
            && !other.hasDriverConfig()
            && one.labels().equals(other.labels()));
  }

  String update(ControlRequest.UpdateVolume request) {
    var volume = find(request.name());
    var labels = new TreeMap<>(volume.spec().labels());
    request.removeLabels().forEach(labels::remove);
    labels.putAll(request.addLabels());
    var spec = checked(new VolumeSpec(volume.spec().driver(), volume.spec().options(), labels));
    boolean namesScratch =
        request.removeLabels().contains(Volume.SCRATCH_LABEL)
            || request.addLabels().containsKey(Volume.SCRATCH_LABEL);
    for (var user : facts.usersOf(volume.name())) {
      if (namesScratch
          && spec.storage() == Storage.LOCAL
          && user.use().storage() == Storage.SCRATCH) {
        throw new ControlException(
            Kind.PRECONDITION,
            "service %s mounts volume %s as scratch"
                .formatted(user.service().name(), volume.name()),
            "remove the label %s from that mount, or from the volume in its Compose file"
                .formatted(Volume.SCRATCH_LABEL));
      }
    }
    if (spec.storage() != Storage.LOCAL) {
      VolumeGuards.checkNotMoving(state, volume.name());
    }
    var interval =
        request.addLabels().getOrDefault(StandbyPolicy.INTERVAL_LABEL, StandbyPolicy.OFF);
    if (!interval.equals(StandbyPolicy.OFF)) {
      requireOneCopy(volume.withSpec(spec));
    }
    return put(volume.withSpec(spec));
  }

  private void requireOneCopy(Volume volume) {
    var name = volume.name();
    requireLocal(name, new VolumeFacts(VolumeGuards.with(state, volume)).storage(name));
    var users = facts.usersOf(name);
    if (!users.isEmpty() && users.stream().allMatch(facts::isPerNode)) {
      throw new ControlException(
          Kind.INVALID,
          "volume %s has separate data on each node, so it cannot have a standby copy"
              .formatted(name),
          "put {{.Task.Slot}} into its name, which gives the volume of each replica a home");
    }
  }

  private static VolumeSpec checked(VolumeSpec spec) {
    ServiceSpecCheck.size("volume", spec, Limits.SPEC_BYTES_MAX);
    VolumeGuards.checkLabels(spec);
    return spec;
  }

  /// @param otherGeneration a generation that is not in the swarm's state, and that the new home
  ///   must exceed; 0 if there is none
  String setHome(ControlRequest.SetVolumeHome request, long otherGeneration) {
    var before = find(request.name());
    var name = before.name();
    var node = Lookup.connectedNode(state, request.node());
    requireLocal(name, facts.storage(name));
    VolumeGuards.checkNotMoving(state, name);
    VolumeGuards.checkNotCutOff(state, name, facts.homes(name));
    requireCopy(name, node, request.mayBeEmpty());
    var cluster = facts.clusterOf(name);
    cluster.ifPresent(it -> requireNoOtherMember(it, name, node));
    var services = movedServices(before, node, request.service());
    requireOneHome(before, services);
    var replaced =
        before.homes().stream()
            .filter(home ->
                home.nodeId().equals(node.id())
                    || (isLeftBy(name, home, services)
                        && (request.service().isEmpty() || home.services().containsAll(services))))
            .toList();
    var after =
        before.withHomes(
            before.homes().stream()
                .filter(home -> !replaced.contains(home))
                .map(home ->
                    home.withServices(
                        home.services().stream()
                            .filter(service -> !services.contains(service))
                            .toList()))
                .toList());
    long generation = Math.max(facts.nextGeneration(name), otherGeneration + 1);
    var home =
        chosen(name, node, new Marker(markerId(before, replaced), generation), request.mayBeEmpty())
            .plusServices(replaced.stream().flatMap(old -> old.services().stream()).toList())
            .plusServices(services);
    // A working cluster has all writes of the member, so its old data has not diverged.
    boolean isRefilled = cluster.filter(ServiceCluster::hasMajority).isPresent();
    after = withOthersSetAside(after.plusHome(home), replaced, !isRefilled);
    var running =
        state.nodes().values().stream()
            .filter(VolumeFacts::isReady)
            .flatMap(each -> facts.tasksOn(each.id(), name))
            .filter(task -> task.isLive() && task.containerState() == TaskState.RUNNING)
            .toList();
    VolumeGuards.checkRunning(state, VolumeGuards.with(state, after), running);
    if (request.mayBeEmpty()) {
      // The next round would replace the standby copy with the empty volume.
      replaced.forEach(old -> SupersededCopies.setStandbyAside(draft, name, old, now));
    }
    before.homeOn(node.id()).ifPresent(old -> chooseGroup(name, old));
    // The marker keeps its id, so the next backup could not tell that the data has changed.
    if (!isRefilled && (before.homeOn(node.id()).isEmpty() || home.state() == HomeState.NEW)) {
      BackupRequests.holdRetention(draft, name, "has got other data");
    }
    return put(after);
  }

  private static void requireNoOtherMember(ServiceCluster cluster, String volume, Node node) {
    if (cluster.takenNodes(cluster.memberWith(volume).orElseThrow().name()).contains(node.id())) {
      throw new ControlException(
          Kind.PRECONDITION,
          "%s has another member of cluster %s".formatted(node.name(), cluster.name()),
          "choose another node, or add one with `skep bootstrap add USER@HOST`");
    }
  }

  /// Also keeps this node's data of the other volumes that share a newer copy with `name` and went
  /// back in time with it, so that the volumes stay consistent with each other.
  private void chooseGroup(String name, Home home) {
    var others = new TreeSet<String>();
    facts.newer().of(name, home).forEach(copy -> others.addAll(copy.volumes()));
    others.remove(name);
    for (var other : others) {
      for (var old : facts.homes(other)) {
        if (old.nodeId().equals(home.nodeId()) && facts.newer().wentBack(other, old)) {
          VolumeGuards.checkNotMoving(state, other);
          var marker = new Marker(old.marker().id(), facts.nextGeneration(other));
          put(find(other).plusHome(old.withMarker(marker).withState(HomeState.EXISTING)));
        }
      }
    }
  }

  static void requireLocal(String name, Storage storage) {
    if (storage != Storage.LOCAL) {
      throw new ControlException(
          Kind.INVALID,
          "volume %s is %s storage, which has no home".formatted(name, storage.wire()));
    }
  }

  /// The user's word counts for a node that is away and has never reported its volumes, such as a
  /// worker that still runs the first release.
  private void requireCopy(String name, Node node, boolean mayBeEmpty) {
    boolean isUnknown =
        !VolumeFacts.isReady(node) && state.object(NodeVolumes.KIND, node.id()).isEmpty();
    if (!mayBeEmpty && !isUnknown && facts.copy(node.id(), name).isEmpty()) {
      var copies = new CopyFacts(facts);
      var homes = facts.homes(name);
      var withData =
          homes.isEmpty() || homes.stream().anyMatch(home -> copies.isLost(home.nodeId()))
              ? "look for a copy or backup with `skep volume inspect --pretty %s`".formatted(name)
              : "move it with `skep volume mv %s %s`".formatted(name, node.name());
      throw new ControlException(
          Kind.PRECONDITION,
          "node %s has no copy of volume %s, and this command moves no data"
              .formatted(node.name(), name),
          "%s, or start without it: `skep volume home %s %s --empty`"
              .formatted(withData, name, node.name()));
    }
  }

  /// Names of the services that get the new home. Those constrained elsewhere keep their own.
  private List<String> movedServices(Volume volume, Node node, Optional<String> only) {
    var users = facts.usersOf(volume.name());
    if (only.isPresent()) {
      var service = Lookup.service(state, only.get());
      if (!facts.usersIncludingStopped(volume.name()).contains(service)) {
        throw new ControlException(
            Kind.INVALID,
            "service %s does not mount volume %s".formatted(service.name(), volume.name()));
      }
      return List.of(service.name());
    }
    var allowed = users.stream().filter(user -> user.allows(node)).toList();
    if (allowed.isEmpty() && volume.homes().size() > 1 && !users.isEmpty()) {
      throw new ControlException(
          Kind.INVALID,
          "volume %s has several homes, and none of its services may run on %s"
              .formatted(volume.name(), node.name()),
          "say whose data is meant with --service");
    }
    return users.stream()
        .filter(user ->
            user.allows(node)
                || allowed.stream()
                    .noneMatch(moved -> HomeSearch.areApart(state, moved, /* other= */ user)))
        .map(user -> user.service().name())
        .toList();
  }

  /// Services of different homes have different data, and all but one would lose theirs.
  private static void requireOneHome(Volume volume, List<String> moved) {
    var owners = new ArrayList<String>();
    for (var home : volume.homes()) {
      var services = home.services().stream().filter(moved::contains).toList();
      if (!services.isEmpty()) {
        owners.add("for %s on %s".formatted(String.join(", ", services), home.nodeName()));
      }
    }
    if (owners.size() > 1) {
      throw new ControlException(
          Kind.INVALID,
          "volume %s has different data %s".formatted(volume.name(), String.join(" and ", owners)),
          "say whose home changes with --service; nothing was changed");
    }
  }

  /// Whether `services` are all the services that still use the home.
  private boolean isLeftBy(String name, Home home, List<String> services) {
    return facts.users(name).stream()
        .map(Service::name)
        .filter(home.services()::contains)
        .allMatch(services::contains);
  }

  /// The data keeps its id, so that the generations of its copies can be compared.
  private String markerId(Volume volume, List<Home> replaced) {
    var markers =
        volume.homes().isEmpty()
            ? facts.copies(volume.name()).values().stream().flatMap(copy -> copy.marker().stream())
            : replaced.stream().map(Home::marker);
    return markers.max(Comparator.comparingLong(Marker::generation)).map(Marker::id).orElseGet(ids);
  }

  private Home chosen(String name, Node node, Marker marker, boolean mayBeEmpty) {
    var found =
        mayBeEmpty && facts.copy(node.id(), name).isEmpty() ? HomeState.NEW : HomeState.EXISTING;
    return Home.on(node, marker, found, now).withIsFixed(true);
  }

  private Volume withOthersSetAside(Volume volume, List<Home> replaced, boolean mayDiverge) {
    var nodeIds = new TreeSet<>(facts.copies(volume.name()).keySet());
    replaced.forEach(home -> nodeIds.add(home.nodeId()));
    var result = volume;
    for (var id : nodeIds) {
      if (volume.homeOn(id).isEmpty() && !facts.isReplicaSet(id, volume.name())) {
        result =
            result.plusSetAside(
                new SetAside(
                    id, facts.nodeName(id), now, divergedAt(id, replaced).filter(_ -> mayDiverge)));
      }
    }
    return result;
  }

  /// A home that is given up while it is away has the newest data, and may still be writing.
  private Optional<Instant> divergedAt(String nodeId, List<Home> replaced) {
    boolean isDiverged =
        replaced.stream().anyMatch(home -> home.nodeId().equals(nodeId))
            && state.node(nodeId).filter(node -> !VolumeFacts.isReady(node)).isPresent();
    return isDiverged ? Optional.of(now) : Optional.empty();
  }

  /// Forgets a volume. An unknown name is not an error: the caller has just deleted the last copy.
  String remove(String name) {
    VolumeGuards.checkNotMoving(state, name);
    var users = facts.usersIncludingStopped(name).stream().map(Service::name).toList();
    if (!users.isEmpty()) {
      throw new ControlException(
          Kind.PRECONDITION,
          "volume %s is in use by service%s %s"
              .formatted(name, users.size() > 1 ? "s" : "", String.join(", ", users)),
          "remove the service or its mount first");
    }
    for (var node : state.nodes().values()) {
      if (node.status().state() != NodeState.DOWN && facts.isInUseOn(node.id(), name)) {
        throw new ControlException(
            Kind.PRECONDITION,
            "volume %s is in use by a task on %s".formatted(name, node.name()),
            "try again when it has stopped");
      }
    }
    forget(draft, name, now);
    return name;
  }

  /// Writes the removal of a volume to the draft, without checking whether the volume is in use.
  static void forget(Draft draft, String name, Instant now) {
    var facts = new VolumeFacts(draft.state());
    facts.volume(name).ifPresent(volume -> draft.remove(Volume.KIND, volume.id()));
    for (var copy : new CopyFacts(facts).replaced(name)) {
      // Keep a copy that the state does not record, because it may belong to another volume with
      // the same name.
      if (draft.state().object(RetiredCopy.KIND, copy.id()).isPresent()
          && copy.volumes().stream()
              .allMatch(each -> draft.state().object(Volume.KIND, each).isEmpty())) {
        draft.put(RetiredCopy.obsolete(copy.location(), now));
      }
    }
    BackupRequests.volumeRemoved(draft, name);
  }

  /// Finds a volume by its whole name, also if only nodes or services know it.
  Volume find(String name) {
    var names = facts.names();
    if (!names.contains(name)) {
      throw new ControlException(
          Kind.NOT_FOUND,
          "volume %s not found".formatted(name),
          ClosestWord.of(name, List.copyOf(names)).map("did you mean %s?"::formatted).orElse(""));
    }
    return facts.volume(name).orElseGet(() -> Volume.named(name, now));
  }

  private String put(Volume volume) {
    if (!facts.volume(volume.name()).equals(Optional.of(volume))) {
      draft.put(volume.withUpdatedAt(now));
    }
    return volume.name();
  }
}
