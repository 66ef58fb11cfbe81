package skep.health;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.pcollections.TreePMap;
import skep.model.Certificate;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ModelJson;
import skep.model.Network;
import skep.model.Node;
import skep.model.Service;
import skep.model.StoredFile;
import skep.model.Task;
import skep.model.User;
import skep.model.Volume;

/// The last known objects of a swarm, by kind and id.
///
/// @param revision of the newest change in them; 0 before anything was read
/// @param byKind by the constant of their kind
public record SwarmObjects(
    long revision, TreePMap<String, TreePMap<String, ClusterObject>> byKind) {

  public static final SwarmObjects NONE = new SwarmObjects(0, TreePMap.empty());

  /// One object that was written or removed.
  ///
  /// @param revision of the state that has it
  /// @param time when it was written, by the leader's clock
  /// @param object as it is now, or as it last was
  /// @param cause for people; empty: not known
  public record ObjectChange(
      long revision, Instant time, boolean isRemoval, ClusterObject object, String cause) {

    /// An event of the API; empty for a kind that only a newer daemon knows.
    ///
    /// @param kind as the API writes it
    public static Optional<ObjectChange> of(
        long revision, Instant time, boolean isRemoval, String kind, String json, String cause) {
      return ObjectKind.named(kind.toUpperCase(Locale.ROOT))
          .map(known ->
              new ObjectChange(
                  revision, time, isRemoval, ModelJson.read(known.type(), json), cause));
    }
  }

  /// The objects as they were read, all at least as new as `revision`.
  public static SwarmObjects of(long revision, Collection<? extends ClusterObject> objects) {
    var byKind = TreePMap.<String, TreePMap<String, ClusterObject>>empty();
    for (var object : objects) {
      var kind = object.kind().constant();
      var others = byKind.getOrDefault(kind, TreePMap.empty());
      byKind = byKind.plus(kind, others.plus(object.id(), object));
    }
    var all = new SwarmObjects(revision, byKind);
    var tasks = all.of(Task.KIND.constant());
    for (var task : all.tasks().values()) {
      tasks = tasks.plus(task.id(), all.sharing(task));
    }
    return new SwarmObjects(revision, byKind.plus(Task.KIND.constant(), tasks));
  }

  /// A task with what its service and its node have too in place of its own copy: thousands of
  /// copies take most of the memory, and comparing them most of the time. Any other object as it
  /// is.
  public ClusterObject sharing(ClusterObject object) {
    return object instanceof Task task ? sharing(task) : object;
  }

  private Task sharing(Task task) {
    return task.with(shared -> {
      task.nodeId().flatMap(this::node).ifPresent(node -> shared.nodeId(Optional.of(node.id())));
      service(task.serviceId())
          .ifPresent(service -> {
            shared.serviceId(service.id());
            if (service.spec().taskTemplate().equals(task.spec())) {
              shared.spec(service.spec().taskTemplate());
            }
          });
    });
  }

  public boolean isEmpty() {
    return revision == 0;
  }

  /// The objects after `change`, unless a newer version of its object is known. Counts that only
  /// the API fills in are not part of a change.
  public SwarmObjects with(ObjectChange change) {
    var object = sharing(change.object());
    var known = of(object.kind().constant());
    if (known.containsKey(object.id())
        && known.get(object.id()).version().index() > change.revision()) {
      return this;
    }
    return new SwarmObjects(
        Math.max(revision, change.revision()),
        byKind.plus(
            object.kind().constant(),
            change.isRemoval() ? known.minus(object.id()) : known.plus(object.id(), object)));
  }

  /// The changes from these objects to `now`, which was read later.
  public List<ObjectChange> changesTo(SwarmObjects now) {
    var changes = new ArrayList<ObjectChange>();
    for (var kind : ObjectKind.all()) {
      var before = of(kind.constant());
      var after = now.of(kind.constant());
      for (var object : after.values()) {
        var known = Optional.ofNullable(before.get(object.id()));
        if (known.filter(old -> old.version().equals(object.version())).isEmpty()) {
          changes.add(new ObjectChange(now.revision, object.updatedAt(), false, object, ""));
        }
      }
      // Some kinds arrive only as events, so a reading that lacks them says nothing about them.
      boolean isRead = kind.isReadable() || kind.equals(Volume.KIND);
      for (var object : before.values()) {
        if (isRead && !after.containsKey(object.id())) {
          changes.add(new ObjectChange(now.revision, object.updatedAt(), true, object, ""));
        }
      }
    }
    return changes;
  }

  public TreePMap<String, Node> nodes() {
    return typed(Node.KIND);
  }

  public TreePMap<String, Network> networks() {
    return typed(Network.KIND);
  }

  public TreePMap<String, Certificate> certificates() {
    return typed(Certificate.KIND);
  }

  public TreePMap<String, StoredFile.Secret> secrets() {
    return typed(StoredFile.Secret.KIND);
  }

  public TreePMap<String, StoredFile.Config> configs() {
    return typed(StoredFile.Config.KIND);
  }

  public TreePMap<String, Volume> volumes() {
    return typed(Volume.KIND);
  }

  /// Only a manager's own copy has them all.
  public TreePMap<String, User> users() {
    return typed(User.KIND);
  }

  public TreePMap<String, Service> services() {
    return typed(Service.KIND);
  }

  public TreePMap<String, Task> tasks() {
    return typed(Task.KIND);
  }

  public Optional<Node> node(String id) {
    return Optional.ofNullable(nodes().get(id));
  }

  public Optional<Service> service(String id) {
    return Optional.ofNullable(services().get(id));
  }

  public Optional<Task> task(String id) {
    return Optional.ofNullable(tasks().get(id));
  }

  /// @param kind the constant of the kind
  public Optional<ClusterObject> object(String kind, String id) {
    return Optional.ofNullable(of(kind).get(id));
  }

  /// The swarm's own name; empty until it is read.
  public String clusterName() {
    return typed(Cluster.KIND).values().stream().map(Cluster::name).findFirst().orElse("");
  }

  /// A node's name for people, or its id while the node is not known.
  public String nodeName(String id) {
    return node(id).map(Node::name).orElse(id);
  }

  /// A task's name for people: `web.3`, or `log.node2` of a global service.
  public String taskName(Task task) {
    return task.serviceName()
        + "."
        + (task.number() > 0
            ? String.valueOf(task.number())
            : task.nodeId().map(this::nodeName).orElse("?"));
  }

  private TreePMap<String, ClusterObject> of(String kind) {
    return byKind.getOrDefault(kind, TreePMap.empty());
  }

  /// The cast is safe, because every object is stored under its own kind.
  @SuppressWarnings("unchecked")
  private <T extends ClusterObject> TreePMap<String, T> typed(ObjectKind<T> kind) {
    return (TreePMap<String, T>) (TreePMap<String, ?>) of(kind.constant());
  }
}
