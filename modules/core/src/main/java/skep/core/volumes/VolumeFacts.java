package skep.core.volumes;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.members.ServiceCluster;
import skep.core.store.ClusterState;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeVolumes;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.RunState;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Volume;
import skep.model.Volume.Home;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.Volume.SetAside;
import skep.model.Volume.Storage;
import skep.model.VolumeRound;
import skep.spec.DataMounts;
import skep.spec.DataMounts.Scope;
import skep.spec.DataMounts.VolumeUse;

/// Queries about the volumes of one state. The index of users is built on first use, so a pass that
/// only follows stored homes does not read all services. Not thread-safe.
public final class VolumeFacts {
  private static final int SLOT_DIGITS_MAX = 5;

  private final ClusterState state;

  private final OfServices shared;

  /// By service id; computed when it is needed.
  private Optional<SortedMap<String, TiedGroup>> groups = Optional.empty();

  /// What follows from the services and their slots; each part is computed when it is needed.
  private static final class OfServices {
    /// By volume name.
    private Optional<SortedMap<String, List<VolumeUser>>> users = Optional.empty();

    private Optional<List<ServiceTie>> ties = Optional.empty();
    private Optional<List<Service>> scaledToZero = Optional.empty();
  }

  public VolumeFacts(ClusterState state) {
    this(state, new OfServices());
  }

  private VolumeFacts(ClusterState state, OfServices shared) {
    this.state = state;
    this.shared = shared;
  }

  /// The facts of a later state that has the same services and slots. Shares the indexes.
  public VolumeFacts at(ClusterState later) {
    return new VolumeFacts(later, shared);
  }

  List<ServiceTie> ties() {
    if (shared.ties.isEmpty()) {
      shared.ties = Optional.of(ServiceTie.all(state));
    }
    return shared.ties.get();
  }

  private List<Service> scaledToZero() {
    if (shared.scaledToZero.isEmpty()) {
      var services = state.services().values().stream();
      shared.scaledToZero =
          Optional.of(services.filter(service -> RunState.of(service).isScaledToZero()).toList());
    }
    return shared.scaledToZero.get();
  }

  SortedMap<String, TiedGroup> tiedGroups() {
    if (groups.isEmpty()) {
      groups = Optional.of(TiedGroup.byService(this));
    }
    return groups.get();
  }

  public ClusterState state() {
    return state;
  }

  public NewerCopies newer() {
    return new NewerCopies(this);
  }

  public Optional<Volume> volume(String name) {
    return state.object(Volume.KIND, name);
  }

  public List<Home> homes(String name) {
    return volume(name).map(Volume::homes).orElse(List.of());
  }

  /// The stored home whose data `user` has.
  public Optional<Home> homeOf(VolumeUser user) {
    return volume(user.volume()).flatMap(volume -> volume.homeOf(user.service().name()));
  }

  /// Names of all volumes that are stored, mounted by a service, reported by a node or contained in
  /// [UnnamedCopies].
  public SortedSet<String> names() {
    var names = new TreeSet<>(state.all(Volume.KIND).keySet());
    index().keySet().stream().filter(name -> !name.contains("{{")).forEach(names::add);
    state.all(NodeVolumes.KIND).values().forEach(list -> names.addAll(list.copies().keySet()));
    var unnamed = new UnnamedCopies(new CopyFacts(this));
    newer()
        .rounds()
        .map(VolumeRound::volume)
        .filter(name -> !names.contains(name) && unnamed.of(name).findAny().isPresent())
        .forEach(names::add);
    return names;
  }

  public List<Service> users(String name) {
    return usersOf(name).stream().map(VolumeUser::service).distinct().toList();
  }

  /// Also the stopped services, which have no slots, that would mount the volume in some slot.
  public List<Service> usersIncludingStopped(String name) {
    var slots = numbersIn(name);
    var stopped =
        scaledToZero().stream()
            .filter(service ->
                slots.stream()
                    .flatMap(slot -> mounts(service, slot).stream())
                    .anyMatch(user -> user.volume().equals(name)));
    return Stream.concat(users(name).stream(), stopped).distinct().toList();
  }

  /// The cluster of which one member has its data in this volume.
  public Optional<ServiceCluster> clusterOf(String name) {
    return usersIncludingStopped(name).stream()
        .flatMap(service -> ServiceCluster.of(state, service).stream())
        .filter(cluster -> cluster.memberWith(name).isPresent())
        .findFirst();
  }

  /// The volumes of the service's tasks that mount this one, also while it is stopped; empty if it
  /// does not mount it.
  public List<VolumeUser> mountedWith(Service service, String name) {
    var slots = new TreeSet<>(numbersIn(name));
    slots.add(1);
    for (int slot : slots) {
      var all = mounts(service, slot);
      var own = all.stream().filter(user -> user.volume().equals(name)).findFirst();
      if (own.isPresent()) {
        return own.get().use().scope() == Scope.SLOT
            ? all
            : Stream.concat(all.stream(), mounts(service).stream()).toList();
      }
    }
    return List.of();
  }

  /// The slots that a name may contain: 1, 2 and 12 in `db12`.
  static SortedSet<Integer> numbersIn(String name) {
    var numbers = new TreeSet<Integer>();
    for (int start = 0; start < name.length(); start++) {
      int limit = Math.min(name.length(), start + SLOT_DIGITS_MAX);
      for (int end = start; end < limit && Character.isDigit(name.charAt(end)); end++) {
        numbers.add(Integer.parseInt(name.substring(start, end + 1)));
      }
    }
    return numbers.tailSet(1);
  }

  public List<VolumeUser> usersOf(String name) {
    return index().getOrDefault(name, List.of());
  }

  private SortedMap<String, List<VolumeUser>> index() {
    if (shared.users.isEmpty()) {
      var users = new TreeMap<String, List<VolumeUser>>();
      for (var id : state.serviceIds().values()) {
        for (var user : state.service(id).map(this::mounts).orElse(List.of())) {
          users.computeIfAbsent(user.volume(), _ -> new ArrayList<>()).add(user);
        }
      }
      shared.users = Optional.of(users);
    }
    return shared.users.get();
  }

  /// The named volumes of all slots of a service.
  public List<VolumeUser> mounts(Service service) {
    var all = new ArrayList<>(mounts(service, 1));
    if (all.removeIf(user -> user.use().scope() == Scope.SLOT)) {
      for (int slot : slots(service)) {
        mounts(service, slot).stream()
            .filter(user -> user.use().scope() == Scope.SLOT)
            .forEach(all::add);
      }
    }
    return all;
  }

  /// The named volumes of one slot.
  public List<VolumeUser> mounts(Service service, int slot) {
    return users(service, slot, DataMounts.volumes(service, slot));
  }

  /// The named volumes of a task, which may have an earlier template than its service.
  public List<VolumeUser> mounts(Task task) {
    var service = state.service(task.serviceId());
    return service
        .map(known -> users(known, task.slot(), DataMounts.volumes(task, service)))
        .orElse(List.of());
  }

  private List<VolumeUser> users(Service service, int slot, List<VolumeUse> uses) {
    return uses.stream()
        .map(use ->
            ReplicaVolumes.isOne(this, service, use)
                ? new VolumeUse(use.name(), Scope.SERVICE, use.storage(), use.isWritable())
                : use)
        .map(use -> new VolumeUser(service, use.scope() == Scope.SLOT ? slot : 1, use))
        .toList();
  }

  /// The slots that have a task, and the free ones that the orchestrator will fill.
  private SortedSet<Integer> slots(Service service) {
    var slots = new TreeSet<Integer>();
    state.tasksOfService(service.id()).values().stream()
        .filter(task -> task.desiredState() != TaskState.REMOVE)
        .forEach(task -> slots.add(task.slot()));
    for (int slot = 1;
        slots.size() < Math.min(service.spec().mode().replicas(), Short.MAX_VALUE);
        slot++) {
      slots.add(slot);
    }
    return slots;
  }

  /// The volumes that bind a task to their home.
  public List<VolumeUser> needs(Task task) {
    return DataMounts.hasVolumes(task.spec())
        ? mounts(task).stream().filter(this::needsHome).toList()
        : List.of();
  }

  /// Whether `user` may only run at the volume's home.
  public boolean needsHome(VolumeUser user) {
    return user.use().scope() != Scope.NODE && storage(user) == Storage.LOCAL;
  }

  /// Whether `user` has a local volume of this name on each of its nodes.
  public boolean isPerNode(VolumeUser user) {
    return user.use().scope() == Scope.NODE && storage(user) == Storage.LOCAL;
  }

  /// Whether a service that is not a job needs the data at this home.
  public boolean hasLastingUser(String name, Home home) {
    return usersOf(name).stream()
        .filter(this::needsHome)
        .map(VolumeUser::service)
        .anyMatch(
            service -> !service.spec().mode().isJob() && home.services().contains(service.name()));
  }

  /// {@link DataMounts#isSingleWriter}, unless the volumes were marked as scratch.
  public boolean isSingleWriter(Service service) {
    return DataMounts.isSingleWriter(service)
        && mounts(service, 1).stream()
            .anyMatch(user -> user.use().isWritable() && storage(user) != Storage.SCRATCH);
  }

  /// An Engine ignores a mount's options when the volume exists, so options for shared storage do
  /// not release a task from a home.
  public Storage storage(VolumeUser user) {
    return switch (user.use().storage()) {
      case SCRATCH -> Storage.SCRATCH;
      case SHARED ->
          homes(user.volume()).stream().allMatch(home -> isUnused(user.volume(), home))
              ? Storage.SHARED
              : Storage.LOCAL;
      case LOCAL -> ownStorage(user.volume());
    };
  }

  /// The volume's storage; local if it is so for any service.
  public Storage storage(String name) {
    return usersOf(name).stream()
        .map(this::storage)
        .min(Comparator.naturalOrder())
        .orElseGet(() -> ownStorage(name));
  }

  /// The storage by the volume's own settings and by what Engines report. An Engine's scratch label
  /// does not count: it cannot be taken off again.
  public Storage ownStorage(String name) {
    var set = volume(name).map(volume -> volume.spec().storage()).orElse(Storage.LOCAL);
    if (set != Storage.LOCAL) {
      return set;
    }
    if (!homes(name).stream().allMatch(home -> isSharedOn(home.nodeId(), name))) {
      return Storage.LOCAL;
    }
    // All copies count, with a home or without: else it would be dropped and adopted in turn.
    var copies = copies(name).values();
    return !copies.isEmpty() && copies.stream().allMatch(copy -> copy.storage() == Storage.SHARED)
        ? Storage.SHARED
        : Storage.LOCAL;
  }

  /// Whether the node's volume is on shared storage, so that deleting it may affect all nodes.
  public boolean isSharedOn(String nodeId, String name) {
    return copy(nodeId, name).filter(copy -> copy.storage() == Storage.SHARED).isPresent();
  }

  /// By node id, as last reported; includes nodes that are Down.
  public SortedMap<String, VolumeCopy> copies(String name) {
    var copies = new TreeMap<String, VolumeCopy>();
    for (var nodeId : state.nodes().keySet()) {
      copy(nodeId, name).ifPresent(copy -> copies.put(nodeId, copy));
    }
    volume(name).ifPresent(volume -> copies.keySet().removeIf(id -> isEarlierIdOfHome(id, volume)));
    return copies;
  }

  public Optional<VolumeCopy> copy(String nodeId, String name) {
    return state.object(NodeVolumes.KIND, nodeId).map(list -> list.copies().get(name));
  }

  public Optional<Marker> marker(String nodeId, String name) {
    return copy(nodeId, name).flatMap(VolumeCopy::marker);
  }

  /// A generation above all that are known for this name.
  public long nextGeneration(String name) {
    return 1
        + Stream.of(
                homes(name).stream().map(Home::marker),
                copies(name).values().stream().flatMap(copy -> copy.marker().stream()),
                newer().roundsOf(name).map(VolumeRound::marker))
            .flatMap(markers -> markers)
            .mapToLong(Marker::generation)
            .max()
            .orElse(0);
  }

  /// Whether the node's list of volumes is known.
  public boolean hasReported(Node node) {
    return state.object(NodeVolumes.KIND, node.id()).filter(list -> !list.isOutdated()).isPresent();
  }

  /// Nodes whose list of volumes has to be waited for: connected ones, whose list is on its way,
  /// and those that have not reported since the log went back.
  public List<Node> awaitedNodes() {
    return state.nodes().values().stream()
        .filter(node -> !hasReported(node))
        .filter(node -> isReady(node) || (isOutdated(node) && !hasRejoined(node)))
        .toList();
  }

  /// Whether the node's host has reported under a new id, as it must after most restores.
  boolean hasRejoined(Node old) {
    return !isReady(old)
        && state.nodes().values().stream()
            .anyMatch(node ->
                hasReported(node)
                    && node.createdAt().isAfter(old.createdAt())
                    && node.hostname().equals(old.hostname())
                    && node.status().addr().equals(old.status().addr()));
  }

  /// Whether the log went back since the node's last report.
  boolean isOutdated(Node node) {
    return state.object(NodeVolumes.KIND, node.id()).filter(NodeVolumes::isOutdated).isPresent();
  }

  public static boolean isReady(Node node) {
    return node.status().state() == NodeState.READY;
  }

  /// Tasks on the node that mount the volume, including ended ones.
  public Stream<Task> tasksOn(String nodeId, String name) {
    return state.tasksThatMayMount(nodeId, name).stream().filter(task -> isMountedBy(task, name));
  }

  boolean isMountedBy(Task task, String name) {
    return DataMounts.hasVolumes(task.spec())
        && DataMounts.volumes(task, state.service(task.serviceId())).stream()
            .anyMatch(use -> use.name().equals(name));
  }

  /// Whether a task on the node mounts the volume and has not ended.
  public boolean isInUseOn(String nodeId, String name) {
    return tasksOn(nodeId, name)
        .anyMatch(
            task -> task.state().compareTo(TaskState.ASSIGNED) >= 0 && !task.state().isTerminal());
  }

  /// Whether the home cannot have data yet, as after a failed image pull. It binds nobody.
  public boolean isUnused(String name, Home home) {
    return home.state() == HomeState.NEW
        && !home.isFixed()
        && copy(home.nodeId(), name).isEmpty()
        && !isInUseOn(home.nodeId(), name);
  }

  /// Ids of nodes with a copy that is not a home, not set aside and not a replica's own set.
  public List<String> otherCopies(String name) {
    var installing =
        new CopyFacts(this)
            .runningMove(name)
            .filter(move -> move.phase().isInstalling())
            .map(move -> move.target().nodeId());
    return volume(name).filter(volume -> !volume.homes().isEmpty()).stream()
        .flatMap(volume ->
            copies(name).keySet().stream()
                .filter(id -> volume.homeOn(id).isEmpty() && !volume.isSetAsideOn(id))
                .filter(id -> !isReplicaSet(id, name) && !installing.equals(Optional.of(id))))
        .toList();
  }

  /// A host that joined again leaves a Down node behind, whose last list shows the home's own data.
  private boolean isEarlierIdOfHome(String nodeId, Volume volume) {
    return state.node(nodeId).filter(VolumeFacts::isReady).isEmpty()
        && volume.homeOn(nodeId).isEmpty()
        && !volume.isSetAsideOn(nodeId)
        && volume.homes().stream()
            .filter(home -> home.nodeName().equals(nodeName(nodeId)))
            .anyMatch(home ->
                marker(nodeId, volume.name())
                    .filter(found -> found.id().equals(home.marker().id()))
                    .isPresent());
  }

  /// Whether the node's copy belongs to a service that has one on each of its nodes.
  public boolean isReplicaSet(String nodeId, String name) {
    return usersOf(name).stream()
        .filter(user -> user.use().scope() == Scope.NODE)
        .anyMatch(user -> state.node(nodeId).filter(user::allows).isPresent());
  }

  /// Set-aside copies that no task uses. None while the log may be behind the nodes: a copy may
  /// have become the home again. None either unless each home is known to have its data.
  public List<SetAside> prunable(String name) {
    return volume(name)
        .filter(_ -> new CopyFacts(this).runningMove(name).isEmpty())
        .filter(volume ->
            volume.homes().stream().allMatch(home -> !home.isInDoubt() && hasData(name, home)))
        .stream()
        .flatMap(volume -> volume.setAside().stream())
        .filter(copy -> !isInUseOn(copy.nodeId(), name) && !isSharedOn(copy.nodeId(), name))
        .toList();
  }

  private boolean hasData(String name, Home home) {
    return switch (home.state()) {
      case NEW -> true;
      case EXISTING -> copy(home.nodeId(), name).isPresent();
      case MARKED -> new CopyFacts(this).hasCurrentData(name, home);
    };
  }

  /// Volumes whose home is this node.
  public List<Volume> homedOn(String nodeId) {
    return state.all(Volume.KIND).values().stream()
        .filter(volume ->
            volume.homeOn(nodeId).filter(home -> !isUnused(volume.name(), home)).isPresent())
        .toList();
  }

  /// Live tasks that cannot leave the node because their data is there.
  public List<Task> heldOn(String nodeId) {
    return state.tasksOfNode(nodeId).values().stream()
        .filter(task -> task.isLive() && !needs(task).isEmpty())
        .toList();
  }

  /// The node's name, or its id if it was removed.
  public String nodeName(String nodeId) {
    return state.node(nodeId).map(Node::name).orElse(nodeId);
  }

  /// Whether a volume of the task has its home on another node than the task's.
  public boolean hasLostHome(Task task) {
    return needs(task).stream()
        .flatMap(user -> homeOf(user).stream())
        .anyMatch(home -> !task.nodeId().equals(Optional.of(home.nodeId())));
  }
}
