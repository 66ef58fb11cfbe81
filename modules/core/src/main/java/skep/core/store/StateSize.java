package skep.core.store;

import java.util.Objects;
import java.util.Optional;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;
import skep.model.ClusterObject;
import skep.model.ClusterObject.ObjectKind;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.Task;

/// The {@link HeapCost} of a state. It is updated with each object, so nobody has to add it up.
///
/// @param byKind bytes by the name of the kind. Tasks are paid for by their slots, and count here
///   only with what their specs have beyond an ordinary one
/// @param replicated the slots of replicated services
/// @param perNode the slots that global services have on each node
/// @param taskSpecs the specs that tasks share, by {@link #specKey}
/// @param outcomeChars length of the results of recent requests
public record StateSize(
    PSortedMap<String, Long> byKind,
    Slots replicated,
    Slots perNode,
    PSortedMap<String, SharedSpec> taskSpecs,
    long outcomeChars) {

  /// A slot's current task and its default history.
  public static final int TASKS_PER_SLOT = 6;

  /// The tasks of an ordinary slot, each as an object and in two snapshots.
  public static final int SLOT_BYTES = 16_000;

  /// Keeps the arithmetic from overflowing; far more than any heap holds.
  private static final long REPLICAS_MAX = 100_000_000;

  /// An object's entries in the state's maps.
  private static final int INDEX_BYTES = 200;

  /// A service has a spec, a previous spec and a current revision.
  private static final int SPECS_PER_SERVICE = 3;

  /// A service's own fields, with the status of an update, a hold or a schedule.
  private static final int STATUS_BYTES = 2_000;

  /// A task's addresses in one network.
  private static final int ATTACHMENT_BYTES = 400;

  static final StateSize EMPTY =
      new StateSize(TreePMap.empty(), Slots.NONE, Slots.NONE, TreePMap.empty(), 0);

  /// A number of slots, and what their tasks cost.
  public record Slots(long count, long bytes) {
    static final Slots NONE = new Slots(0, 0);

    private Slots plus(long more, long bytesEach) {
      return new Slots(count + more, bytes + more * bytesEach);
    }
  }

  /// A spec that is in memory once for all of its tasks.
  public record SharedSpec(int tasks, long bytes) {}

  public long bytes(ObjectKind<?> kind) {
    return byKind.getOrDefault(kind.name(), 0L);
  }

  /// The slots that all services request in a swarm with this many nodes.
  public Slots slots(int nodes) {
    return new Slots(
        replicated.count + nodes * perNode.count, replicated.bytes + nodes * perNode.bytes);
  }

  /// The replicas of a replicated service.
  public static long replicas(Service service) {
    return Math.clamp(service.spec().mode().replicas(), 0, REPLICAS_MAX);
  }

  /// What one slot of the service costs. Each task has its own ports and addresses.
  public static long slotBytes(Service service) {
    long own =
        HeapCost.of(service.taskEndpoint())
            + (long) ATTACHMENT_BYTES * service.spec().taskTemplate().networks().size();
    return Math.max(SLOT_BYTES, TASKS_PER_SLOT * own);
  }

  /// The size after `before` was replaced by `after`; either may be absent.
  StateSize with(Optional<? extends ClusterObject> before, Optional<ClusterObject> after) {
    // Most writes are the status of a task.
    if (before.orElse(null) instanceof Task old
        && after.orElse(null) instanceof Task task
        && old.serviceId().equals(task.serviceId())
        && old.specVersion().equals(task.specVersion())
        && Objects.equals(old.spec(), task.spec())) {
      return this;
    }
    var without = before.map(old -> changed(old, -1)).orElse(this);
    return after.map(object -> without.changed(object, 1)).orElse(without);
  }

  StateSize plusOutcome(long chars) {
    return new StateSize(byKind, replicated, perNode, taskSpecs, outcomeChars + chars);
  }

  private StateSize changed(ClusterObject object, int sign) {
    return switch (object) {
      case Task task -> changedTask(task, sign);
      case Service service -> changedService(service, sign);
      default ->
          new StateSize(
              plus(object.kind(), sign * (INDEX_BYTES + HeapCost.of(object))),
              replicated,
              perNode,
              taskSpecs,
              outcomeChars);
    };
  }

  private StateSize changedService(Service service, int sign) {
    boolean isReplicated = service.spec().mode().isReplicated();
    long each = slotBytes(service);
    return new StateSize(
        plus(Service.KIND, sign * serviceBytes(service)),
        isReplicated ? replicated.plus(sign * replicas(service), each) : replicated,
        isReplicated ? perNode : perNode.plus(sign, each),
        taskSpecs,
        outcomeChars);
  }

  /// A service pays in advance for the copies of its spec that any update leaves behind. So an
  /// update makes it larger only if the new spec is larger than those that it has.
  private static long serviceBytes(Service service) {
    long largest =
        Math.max(
            specBytes(service.spec()), service.previousSpec().map(StateSize::specBytes).orElse(0L));
    return INDEX_BYTES + Math.max(HeapCost.of(service), SPECS_PER_SERVICE * largest + STATUS_BYTES);
  }

  /// Without the leader's note of what commands have set, which also a removal of a setting adds
  /// to.
  private static long specBytes(ServiceSpec spec) {
    return HeapCost.of(spec) - HeapCost.of(spec.setByCommand());
  }

  private StateSize changedTask(Task task, int sign) {
    var key = specKey(task);
    var known = taskSpecs.get(key);
    long bytes = known == null ? Math.max(0, HeapCost.of(task.spec()) - SLOT_BYTES) : known.bytes;
    int tasks = (known == null ? 0 : known.tasks) + sign;
    return new StateSize(
        known == null || tasks == 0 ? plus(Task.KIND, sign * bytes) : byKind,
        replicated,
        perNode,
        tasks == 0 ? taskSpecs.minus(key) : taskSpecs.plus(key, new SharedSpec(tasks, bytes)),
        outcomeChars);
  }

  private static String specKey(Task task) {
    return task.serviceId() + " " + task.specVersion().index() + " " + TaskSize.bytes(task.spec());
  }

  private PSortedMap<String, Long> plus(ObjectKind<?> kind, long more) {
    long sum = bytes(kind) + more;
    return sum == 0 ? byKind.minus(kind.name()) : byKind.plus(kind.name(), sum);
  }
}
