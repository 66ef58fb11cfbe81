package skep.core.orchestrator;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.core.store.StateSize;
import skep.core.store.TaskSize;
import skep.model.ClusterObject.ObjectKind;
import skep.model.Deployment;
import skep.model.HistoryEntry;
import skep.model.Node;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.model.Task;
import skep.model.Trial;

/// How much the managers can hold. Each manager has the whole state in memory, so the smallest heap
/// counts. Sizes are bytes of heap, from the state's {@link StateSize}.
///
/// @param smallest the manager with the smallest heap; empty before the swarm has one
/// @param tasks that all services request
/// @param taskBytes what these tasks cost, with their history
/// @param serviceBytes what the services themselves cost
/// @param otherBytes all other objects that requests create
/// @param pastBytes what the leader keeps of the past, and trims by itself
public record Capacity(
    Optional<Node> smallest,
    long tasks,
    long taskBytes,
    long serviceBytes,
    long otherBytes,
    long pastBytes) {
  /// The heap of a manager whose stored description names none.
  private static final long DEFAULT_HEAP_BYTES = 256 << 20;

  /// For the daemon itself, the log since the last snapshot, events, requests and the agent.
  private static final long RESERVED_HEAP_BYTES = 128 << 20;

  /// The part of the reserved heap for the nodes, networks, secrets and so on of an ordinary swarm.
  private static final long RESERVED_OTHER_BYTES = 8 << 20;

  /// The part of the reserved heap for revisions and history, which have limits of their own.
  private static final long RESERVED_PAST_BYTES = 40 << 20;

  private static final List<ObjectKind<?>> PAST =
      List.of(ServiceRevision.KIND, Deployment.KIND, Trial.KIND, HistoryEntry.KIND, Task.KIND);

  /// A service gets this many slots whatever the heap is, because every release could hold them.
  private static final long UNCHECKED_SLOTS = 8_000_000 / TaskSize.BARE_BYTES;

  private static final int WARNING_PERCENT = 80;

  public static Capacity of(ClusterState state) {
    var size = state.size();
    var slots = size.slots(state.nodes().size());
    long all = size.byKind().values().stream().mapToLong(Long::longValue).sum();
    long services = size.bytes(Service.KIND);
    long past = PAST.stream().mapToLong(size::bytes).sum();
    long unpaidTasks = Math.max(0, state.tasks().size() - StateSize.TASKS_PER_SLOT * slots.count());
    return new Capacity(
        smallest(state),
        slots.count(),
        slots.bytes(),
        services,
        all - services - past,
        past + unpaidTasks * StateSize.SLOT_BYTES / StateSize.TASKS_PER_SLOT);
  }

  /// What takes the most memory, for people: `tasks`, `volume objects`.
  public static String largestPart(ClusterState state) {
    var size = state.size();
    var kind = Collections.max(ObjectKind.all(), Comparator.comparingLong(size::bytes));
    return size.slots(state.nodes().size()).bytes() > size.bytes(kind)
        ? "tasks"
        : kind.word().replace('_', ' ') + " objects";
  }

  private static Optional<Node> smallest(ClusterState state) {
    return state.nodes().values().stream()
        .filter(Node::isManagerOrToBe)
        .min(Comparator.comparingLong(Capacity::heapBytes));
  }

  /// The capacity if `manager` were the smallest.
  public Capacity on(Node manager) {
    return new Capacity(
        Optional.of(manager), tasks, taskBytes, serviceBytes, otherBytes, pastBytes);
  }

  private static long heapBytes(Node node) {
    return node.description().heapBytes().orElse(DEFAULT_HEAP_BYTES);
  }

  public long heapBytes() {
    return smallest.map(Capacity::heapBytes).orElse(DEFAULT_HEAP_BYTES);
  }

  private long limit() {
    return Math.max(1, heapBytes() - RESERVED_HEAP_BYTES);
  }

  /// What requests have asked for. The past is left out, because every change adds to it.
  public long requested() {
    return taskBytes + serviceBytes + otherBytes;
  }

  private long used() {
    return taskBytes + serviceBytes + beyondReserve();
  }

  private long beyondReserve() {
    return Math.max(0, otherBytes - RESERVED_OTHER_BYTES)
        + Math.max(0, pastBytes - RESERVED_PAST_BYTES);
  }

  /// Rounded down; above 100 when a heap is too small.
  public long percent() {
    return 100 * used() / limit();
  }

  /// Negative when a heap is too small.
  public long spareBytes() {
    return limit() - used();
  }

  public boolean isExceeded() {
    return used() > limit();
  }

  public boolean isExceededByTasks() {
    return taskBytes > limit();
  }

  public boolean isNearlyFull() {
    return percent() >= WARNING_PERCENT;
  }

  /// How many tasks fit if further services are like the present ones.
  public long possibleTasks() {
    return tasks == 0
        ? Math.max(0, spareBytes()) / StateSize.SLOT_BYTES
        : (long)
            ((double) tasks * Math.max(0, limit() - beyondReserve()) / (taskBytes + serviceBytes));
  }

  /// What the operator can do for more capacity.
  public String advice() {
    return "raise SKEP_HEAP (now %dm) in /etc/default/skep on %s and restart its daemon"
        .formatted(heapBytes() >> 20, smallest.map(Node::name).orElse("the managers"));
  }

  /// Number of tasks that `service` requests.
  public static long wanted(ClusterState state, Service service) {
    return service.spec().mode().isReplicated()
        ? StateSize.replicas(service)
        : state.nodes().size();
  }

  /// Limits a service's slots, because a log of an earlier version may request more than a manager
  /// can hold. Slots that exist stay, also when a heap limit was lowered.
  static int slots(ClusterState state, long wanted, int existing) {
    if (wanted <= Math.max(existing, UNCHECKED_SLOTS)) {
      return (int) wanted;
    }
    long possible = new Capacity(smallest(state), 0, 0, 0, 0, 0).possibleTasks();
    return (int) Math.min(wanted, Math.max(existing, possible));
  }
}
