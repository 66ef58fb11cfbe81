package skep.orchestrator;

import java.util.Comparator;
import java.util.Optional;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Service;
import skep.store.ClusterState;
import skep.store.TaskSize;

/// How many tasks the managers can hold. Each manager has the whole state in memory, so the
/// smallest heap counts. Sizes are bytes of JSON: one spec for each service, and the rest for each
/// task.
///
/// @param smallest the manager with the smallest heap; empty before the swarm has one
/// @param tasks that all services request
/// @param used size of these services and tasks
public record Capacity(Optional<Node> smallest, long tasks, long used) {
  /// The heap of earlier versions, which report none.
  private static final long DEFAULT_HEAP_BYTES = 256 << 20;

  /// For everything else: the log since the last snapshot, events, secrets, requests and the agent.
  private static final long RESERVED_HEAP_BYTES = 128 << 20;

  /// A slot has up to six tasks with its history, each as an object and in two snapshots while one
  /// replaces the other.
  private static final int HEAP_PER_BYTE = 16;

  /// What versions without {@link Feature#LARGE_SWARMS} hold, counting a spec for each task.
  private static final long UNSHARED_BYTES_MAX = 8_000_000;

  /// Keeps the arithmetic from overflowing; far more than any heap holds.
  private static final long WANTED_MAX = 100_000_000;

  private static final int WARNING_PERCENT = 80;

  public static Capacity of(ClusterState state) {
    long tasks = 0;
    long used = 0;
    for (var service : state.services().values()) {
      tasks += wanted(state, service);
      used += bytes(state, service);
    }
    return new Capacity(smallest(state), tasks, used);
  }

  private static Optional<Node> smallest(ClusterState state) {
    return state.nodes().values().stream()
        .filter(Node::isManagerOrToBe)
        .min(Comparator.comparingLong(Capacity::heapBytes));
  }

  /// The capacity if `manager` were the smallest.
  public Capacity on(Node manager) {
    return new Capacity(Optional.of(manager), tasks, used);
  }

  private static long heapBytes(Node node) {
    return node.description().heapBytes().orElse(DEFAULT_HEAP_BYTES);
  }

  public long heapBytes() {
    return smallest.map(Capacity::heapBytes).orElse(DEFAULT_HEAP_BYTES);
  }

  private long limit() {
    return Math.max(1, (heapBytes() - RESERVED_HEAP_BYTES) / HEAP_PER_BYTE);
  }

  /// Rounded down; above 100 when a heap is too small.
  public long percent() {
    return 100 * used / limit();
  }

  /// Negative when a heap is too small.
  public long spareBytes() {
    return limit() - used;
  }

  public boolean isExceeded() {
    return used > limit();
  }

  public boolean isNearlyFull() {
    return percent() >= WARNING_PERCENT;
  }

  /// How many tasks fit if further services are like the present ones.
  public long possibleTasks() {
    return tasks == 0 ? Math.max(0, limit() - used) / TaskSize.BARE_BYTES : tasks * limit() / used;
  }

  /// What the operator can do for more capacity.
  public String advice() {
    return "raise SKEP_HEAP (now %dm) in /etc/default/skep on %s and restart its daemon"
        .formatted(heapBytes() >> 20, smallest.map(Node::name).orElse("the managers"));
  }

  /// How many tasks `service` may have, given all other services of `state`.
  public long room(ClusterState state, Service service) {
    long own = state.service(service.id()).map(stored -> bytes(state, stored)).orElse(0L);
    return Math.max(0, (limit() - used + own - specBytes(service)) / TaskSize.BARE_BYTES);
  }

  /// Size of `service` and its tasks.
  public static long bytes(ClusterState state, Service service) {
    return specBytes(service) + wanted(state, service) * TaskSize.BARE_BYTES;
  }

  private static long specBytes(Service service) {
    return TaskSize.bytes(service.spec().taskTemplate());
  }

  /// Number of tasks that `service` requests.
  public static long wanted(ClusterState state, Service service) {
    return service.spec().mode().isReplicated()
        ? Math.min(service.spec().mode().replicas(), WANTED_MAX)
        : state.nodes().size();
  }

  /// Whether the swarm has outgrown the format in which each task has a copy of its spec.
  public static boolean needsLargeSwarms(ClusterState state) {
    return state.level() < Feature.LARGE_SWARMS.level() && unshared(state) > UNSHARED_BYTES_MAX;
  }

  /// The same question for the state with `service` added or replaced; false if it does not grow.
  public static boolean needsLargeSwarms(ClusterState state, Service service) {
    long own = state.service(service.id()).map(stored -> unshared(state, stored)).orElse(0L);
    long growth = unshared(state, service) - own;
    return state.level() < Feature.LARGE_SWARMS.level()
        && growth > 0
        && unshared(state) + growth > UNSHARED_BYTES_MAX;
  }

  private static long unshared(ClusterState state) {
    return state.services().values().stream().mapToLong(each -> unshared(state, each)).sum();
  }

  private static long unshared(ClusterState state, Service service) {
    return (1 + wanted(state, service)) * specBytes(service);
  }

  /// Limits a service's slots, because a log of an earlier version may request more than a manager
  /// can hold. Slots that exist stay, also when a heap limit was lowered.
  static int slots(ClusterState state, long wanted, int existing) {
    if (wanted <= Math.max(existing, UNSHARED_BYTES_MAX / TaskSize.BARE_BYTES)) {
      return (int) wanted;
    }
    long possible = new Capacity(smallest(state), 0, 0).possibleTasks();
    return (int) Math.min(wanted, Math.max(existing, possible));
  }
}
