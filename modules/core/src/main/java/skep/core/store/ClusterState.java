package skep.core.store;

import static java.util.Objects.requireNonNull;

import io.avaje.jsonb.Json;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.pcollections.PSortedMap;
import org.pcollections.PVector;
import org.pcollections.TreePMap;
import org.pcollections.TreePVector;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.Feature;
import skep.model.Network;
import skep.model.Node;
import skep.model.NodeDescription;
import skep.model.RootKey;
import skep.model.RouteLabels;
import skep.model.Service;
import skep.model.SocketAccess;
import skep.model.StoredFile;
import skep.model.StoredFile.Config;
import skep.model.StoredFile.FileReference;
import skep.model.StoredFile.FileSpec;
import skep.model.StoredFile.FileVersion;
import skep.model.StoredFile.Secret;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TunnelUse;
import skep.spec.SharedNetwork;

/// The swarm's replicated state at one revision. Immutable and persistent: a changed state shares
/// almost all tree nodes with the previous one, so keeping an old state costs nothing, and any
/// thread may read it. All maps iterate in key order, so all managers see the same order.
///
/// @param revision number of applied batches; written objects carry it as their version
/// @param level highest {@link Feature} level of anything written so far; never falls
/// @param objects by the name of their kind, then by id
/// @param ids of objects with unique names, by the name of their kind, then by their name
/// @param taskIndex tasks in the orders that the reconcilers need
/// @param referrers by id: the services that may name another one, by the labels of a route or as
///   the owner of their network namespace
/// @param outcomes of recent requests, by request id
/// @param outcomeOrder request ids by arrival, to drop the oldest first
/// @param size what all of this costs a manager
public record ClusterState(
    long revision,
    int level,
    PSortedMap<String, PSortedMap<String, ClusterObject>> objects,
    PSortedMap<String, PSortedMap<String, String>> ids,
    TaskIndex taskIndex,
    PSortedMap<String, Service> referrers,
    PSortedMap<String, RequestOutcome> outcomes,
    PVector<String> outcomeOrder,
    StateSize size) {

  /// Number of request results that are kept.
  static final int OUTCOMES_MAX = 1_000;

  /// Limit of these results together. That of a deployment lists all of its changes.
  static final int OUTCOME_CHARS_MAX = 2 << 20;

  public static final ClusterState EMPTY =
      new ClusterState(
          0,
          0,
          TreePMap.empty(),
          TreePMap.empty(),
          TaskIndex.EMPTY,
          TreePMap.empty(),
          TreePMap.empty(),
          TreePVector.empty(),
          StateSize.EMPTY);

  /// A state with these objects, which keep their versions.
  public static ClusterState of(long revision, int level, List<ClusterObject> objects) {
    var state = EMPTY.withRevision(revision).withLevel(level);
    for (var object : objects) {
      state = state.with(new StoreAction.Put(object));
    }
    return state;
  }

  /// All objects of a kind, by id.
  @SuppressWarnings("unchecked") // objects are kept under the kind they say they are of
  public <T extends ClusterObject> PSortedMap<String, T> all(ObjectKind<T> kind) {
    return (PSortedMap<String, T>) objects.getOrDefault(kind.name(), TreePMap.empty());
  }

  public <T extends ClusterObject> Optional<T> object(ObjectKind<T> kind, String id) {
    return Optional.ofNullable(all(kind).get(id));
  }

  /// Ids by name, for a kind with unique names.
  public PSortedMap<String, String> ids(ObjectKind<?> kind) {
    return ids.getOrDefault(kind.name(), TreePMap.empty());
  }

  /// The object that a batch wrote or removed: from this state, or else from `before`.
  public Optional<ClusterObject> subject(StoreAction action, ClusterState before) {
    return object(action.kind(), action.id())
        .<ClusterObject>map(now -> now)
        .or(() -> before.object(action.kind(), action.id()));
  }

  /// The secret or config that a service or task refers to.
  public Optional<StoredFile> file(FileReference use) {
    return object(Secret.KIND, use.id())
        .<StoredFile>map(secret -> secret)
        .or(() -> object(Config.KIND, use.id()));
  }

  /// The data that a service or task refers to, which may be older than that of the secret or
  /// config.
  public Optional<FileSpec> fileData(FileReference use) {
    return file(use)
        .filter(file -> file.versionId().equals(use.dataId()))
        .map(StoredFile::spec)
        .or(() -> object(FileVersion.KIND, use.dataId()).map(FileVersion::spec));
  }

  /// The swarm itself; absent until it is initialised.
  public Optional<Cluster> cluster() {
    return all(Cluster.KIND).values().stream().findFirst();
  }

  /// Access of services that mount `/var/run/docker.sock` and have no label for it.
  public SocketAccess socketAccess() {
    return cluster().map(cluster -> cluster.spec().servicesMay()).orElse(SocketAccess.READ);
  }

  /// Whether the swarm has traffic between hosts. The nodes of a demo share the loopback interface.
  public boolean hasSeveralHosts() {
    return nodes().size() > 1
        && nodes().values().stream()
            .map(Node::address)
            .anyMatch(address -> !address.isEmpty() && !address.startsWith("127."));
  }

  /// Whether the swarm has a tunnel between all its hosts, and that tunnel is used at least for
  /// `use`.
  public boolean usesTunnel(TunnelUse use) {
    return tunnelUse().includes(use) && hasSeveralHosts();
  }

  /// Whether the packets of `network` go through the tunnel when they leave a node.
  public boolean encrypts(Network network) {
    return network.isEncrypted() || tunnelUse() == TunnelUse.ALL;
  }

  /// See [Cluster#tunnelUse].
  public TunnelUse tunnelUse() {
    return cluster().map(Cluster::tunnelUse).orElse(TunnelUse.NONE);
  }

  /// Absent until the swarm is initialised.
  public Optional<RootKey> rootKey() {
    return all(RootKey.KIND).values().stream().findFirst();
  }

  /// Whether the swarm has removed this node, and refuses its certificate.
  public boolean isRemoved(String nodeId) {
    return rootKey().filter(key -> key.removedNodes().containsKey(nodeId)).isPresent();
  }

  public PSortedMap<String, Node> nodes() {
    return all(Node.KIND);
  }

  public PSortedMap<String, Service> services() {
    return all(Service.KIND);
  }

  public PSortedMap<String, Task> tasks() {
    return all(Task.KIND);
  }

  public Optional<Node> node(String id) {
    return object(Node.KIND, id);
  }

  /// The manager with this raft id.
  public Optional<Node> manager(String raftId) {
    return nodes().values().stream()
        .filter(
            node -> node.managerStatus().filter(known -> known.raftId().equals(raftId)).isPresent())
        .findFirst();
  }

  public Optional<Service> service(String id) {
    return object(Service.KIND, id);
  }

  public Optional<Task> task(String id) {
    return object(Task.KIND, id);
  }

  /// Id by service name.
  public PSortedMap<String, String> serviceIds() {
    return ids(Service.KIND);
  }

  /// By service id, then task id.
  public PSortedMap<String, PSortedMap<String, Task>> tasksOfService() {
    return taskIndex.ofService;
  }

  public PSortedMap<String, Task> tasksOfService(String serviceId) {
    return taskIndex.ofService.getOrDefault(serviceId, TreePMap.empty());
  }

  /// By node id, then task id; only tasks that are bound to a node.
  public PSortedMap<String, PSortedMap<String, Task>> tasksOfNode() {
    return taskIndex.ofNode;
  }

  public PSortedMap<String, Task> tasksOfNode(String nodeId) {
    return taskIndex.ofNode.getOrDefault(nodeId, TreePMap.empty());
  }

  /// The node's tasks with a mount of this source, or of a template, in the order of their ids.
  public Collection<Task> tasksThatMayMount(String nodeId, String source) {
    var named = taskIndex.ofMount.getOrDefault(nodeId + "/" + source, TreePMap.empty());
    var templated = taskIndex.ofMount.get(nodeId + "/" + TaskIndex.TEMPLATE);
    return (templated == null ? named : templated.plusAll(named)).values();
  }

  /// Live tasks without a node, by id.
  public PSortedMap<String, Task> waiting() {
    return taskIndex.waiting;
  }

  /// The {@link #waiting} tasks that have no addresses in their networks yet, by id.
  public PSortedMap<String, Task> unattached() {
    return taskIndex.unattached;
  }

  /// By node id; absent without tasks.
  public PSortedMap<String, NodeReservations> usage() {
    return taskIndex.usage;
  }

  /// Ids of the nodes with a task in the network that has not ended.
  public Set<String> nodesOfNetwork(String networkId) {
    return taskIndex.inNetworks.getOrDefault(networkId, TreePMap.empty()).keySet();
  }

  /// Managers whose version of skep does not know `feature`. The leader may write the feature when
  /// there are none. A feature in use stays allowed, because no older manager can join after that.
  /// No manager runs a release below [Feature#OLDEST_LEVEL], whatever its stored description says.
  public List<Node> managersWithout(Feature feature) {
    return feature.level() <= Math.max(level, Feature.OLDEST_LEVEL)
        ? List.of()
        : nodes().values().stream()
            .filter(Node::isManagerOrToBe)
            .filter(node -> node.description().level() < feature.level())
            .toList();
  }

  /// Returns whether the slot of `task` has a newer task that is live.
  public boolean hasSuccessor(Task task) {
    return task.slot() > 0
        && tasksOfService(task.serviceId()).values().stream()
            .filter(other -> other.slot() == task.slot() && other.isLive())
            .anyMatch(other -> other.createdAt().isAfter(task.createdAt()));
  }

  /// Returns `reported` without the fields that some manager does not know yet.
  public NodeDescription storable(NodeDescription reported) {
    return managersWithout(Feature.NODE_RANKING).isEmpty()
        ? reported
        : reported.withFreeMemoryBytes(Optional.empty());
  }

  /// The same objects one revision later.
  ClusterState withRevision(long next) {
    return new ClusterState(
        next, level, objects, ids, taskIndex, referrers, outcomes, outcomeOrder, size);
  }

  /// The same objects, with features up to `needed` in use.
  ClusterState withLevel(int needed) {
    return new ClusterState(
        revision,
        Math.max(level, needed),
        objects,
        ids,
        taskIndex,
        referrers,
        outcomes,
        outcomeOrder,
        size);
  }

  /// The state after `action`, with the same revision: for the state machine, and for drafts.
  ClusterState with(StoreAction action) {
    var kind = action.kind();
    var id = action.id();
    var before = object(kind, id);
    var names = ids;
    var index = taskIndex;
    var referring = kind.equals(Service.KIND) ? referrers.minus(id) : referrers;
    if (before.isPresent()) {
      names = kind.access() == Access.FULL ? minus(names, kind.name(), before.get().name()) : names;
      index = before.get() instanceof Task task ? index.minus(task) : index;
    }
    if (!(action instanceof StoreAction.Put(var object))) {
      var left = minus(objects, kind.name(), id);
      return new ClusterState(
          revision,
          level,
          left,
          names,
          index,
          referring,
          outcomes,
          outcomeOrder,
          size.with(before, Optional.empty()));
    }
    names = kind.access() == Access.FULL ? plus(names, kind.name(), object.name(), id) : names;
    index = object instanceof Task task ? index.plus(task) : index;
    if (object instanceof Service service
        && (RouteLabels.areIn(service.labels())
            || SharedNetwork.owner(service.spec().taskTemplate().containerSpec()).isPresent())) {
      referring = referring.plus(id, service);
    }
    var more = plus(objects, kind.name(), id, object);
    return new ClusterState(
        revision,
        level,
        more,
        names,
        index,
        referring,
        outcomes,
        outcomeOrder,
        size.with(before, Optional.of(object)));
  }

  ClusterState with(RequestOutcome outcome) {
    if (outcomes.containsKey(outcome.requestId())) {
      return this;
    }
    var known = outcomes.plus(outcome.requestId(), outcome);
    var order = outcomeOrder.plus(outcome.requestId());
    var sized = size.plusOutcome(outcome.result().length());
    while (order.size() > OUTCOMES_MAX
        || (order.size() > 1 && sized.outcomeChars() > OUTCOME_CHARS_MAX)) {
      sized = sized.plusOutcome(-requireNonNull(known.get(order.getFirst())).result().length());
      known = known.minus(order.getFirst());
      order = order.minus(0);
    }
    return new ClusterState(
        revision, level, objects, ids, taskIndex, referrers, known, order, sized);
  }

  private static <V> PSortedMap<String, PSortedMap<String, V>> plus(
      PSortedMap<String, PSortedMap<String, V>> index, String key, String id, V value) {
    return index.plus(key, index.getOrDefault(key, TreePMap.empty()).plus(id, value));
  }

  private static <V> PSortedMap<String, PSortedMap<String, V>> minus(
      PSortedMap<String, PSortedMap<String, V>> index, String key, String id) {
    var left = index.getOrDefault(key, TreePMap.empty()).minus(id);
    return left.isEmpty() ? index.minus(key) : index.plus(key, left);
  }

  /// Returns the objects as stored at `revision + 1`; used by the state machine.
  static Version nextVersion(ClusterState before) {
    return new Version(before.revision + 1);
  }

  /// Indexes of tasks: by service, by node, without a node, and the resources they use on each
  /// node.
  ///
  /// @param inNetworks by network id and node id: how many tasks have not ended
  /// @param ofMount by `NODE/SOURCE` of each mount that is not a bind mount
  public record TaskIndex(
      PSortedMap<String, PSortedMap<String, Task>> ofService,
      PSortedMap<String, PSortedMap<String, Task>> ofNode,
      PSortedMap<String, Task> waiting,
      PSortedMap<String, Task> unattached,
      PSortedMap<String, NodeReservations> usage,
      PSortedMap<String, PSortedMap<String, Integer>> inNetworks,
      PSortedMap<String, PSortedMap<String, Task>> ofMount) {
    private static final String TEMPLATE = "{{";

    static final TaskIndex EMPTY =
        new TaskIndex(
            TreePMap.empty(),
            TreePMap.empty(),
            TreePMap.empty(),
            TreePMap.empty(),
            TreePMap.empty(),
            TreePMap.empty(),
            TreePMap.empty());

    TaskIndex plus(Task task) {
      var id = task.id();
      var byService = ClusterState.plus(ofService, task.serviceId(), id, task);
      if (task.nodeId().isEmpty()) {
        var more = task.isLive() ? waiting.plus(id, task) : waiting;
        boolean isUnattached =
            task.isLive() && task.state() == TaskState.NEW && !task.spec().networks().isEmpty();
        var lacking = isUnattached ? unattached.plus(id, task) : unattached;
        return new TaskIndex(byService, ofNode, more, lacking, usage, inNetworks, ofMount);
      }
      var node = task.nodeId().get();
      var used = usage;
      if (task.isLive()) {
        used = used.plus(node, used.getOrDefault(node, NodeReservations.NONE).plus(task));
      }
      var byNode = ClusterState.plus(ofNode, node, id, task);
      var byMount = ofMount;
      for (var key : mountKeys(task, node)) {
        byMount = ClusterState.plus(byMount, key, id, task);
      }
      return new TaskIndex(
          byService, byNode, waiting, unattached, used, inNetworks(task, node, 1), byMount);
    }

    TaskIndex minus(Task task) {
      var id = task.id();
      var byService = ClusterState.minus(ofService, task.serviceId(), id);
      if (task.nodeId().isEmpty()) {
        return new TaskIndex(
            byService, ofNode, waiting.minus(id), unattached.minus(id), usage, inNetworks, ofMount);
      }
      var node = task.nodeId().get();
      var used = usage;
      if (task.isLive()) {
        var left = used.getOrDefault(node, NodeReservations.NONE).minus(task);
        used = left.tasks() == 0 ? used.minus(node) : used.plus(node, left);
      }
      var byNode = ClusterState.minus(ofNode, node, id);
      var byMount = ofMount;
      for (var key : mountKeys(task, node)) {
        byMount = ClusterState.minus(byMount, key, id);
      }
      return new TaskIndex(
          byService, byNode, waiting, unattached, used, inNetworks(task, node, -1), byMount);
    }

    private static List<String> mountKeys(Task task, String node) {
      var mounts = task.spec().containerSpec().mounts();
      return mounts.isEmpty()
          ? List.of()
          : mounts.stream()
              .filter(mount -> !mount.type().equals("bind"))
              .map(mount ->
                  node + "/" + (mount.source().contains(TEMPLATE) ? TEMPLATE : mount.source()))
              .toList();
    }

    private PSortedMap<String, PSortedMap<String, Integer>> inNetworks(
        Task task, String node, int more) {
      var counts = inNetworks;
      if (!task.state().isTerminal()) {
        for (var attachment : task.networks()) {
          var network = attachment.network().id();
          int count = counts.getOrDefault(network, TreePMap.empty()).getOrDefault(node, 0) + more;
          counts =
              count == 0
                  ? ClusterState.minus(counts, network, node)
                  : ClusterState.plus(counts, network, node, count);
        }
      }
      return counts;
    }
  }

  /// The response to a client's request. It is kept for a while, so a request that is repeated
  /// because its response was lost gets the same response and is not carried out twice.
  ///
  /// @param requestId chosen by the client
  /// @param result the response: an id, or JSON
  @Json
  public record RequestOutcome(
      @Json.Property("RequestID") String requestId, @Json.Property("Result") String result) {}
}
