package skep.core.scheduler;

import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;

/// Heap of the nodes that passed all filters for a group of equal tasks, best first: fewest faults,
/// then fewest tasks of the service, then the smallest share of memory, then lowest id. A node's
/// rank is packed into a long: the order is the preference, and the low bits are the node's index.
final class Candidates {
  private static final int INDEX_BITS = 16;
  private static final int MEMORY_BITS = 24;
  private static final int SERVICE_TASK_BITS = 18;
  private static final int FAULT_BITS = 5;

  private final SchedulerNodes table;
  private final List<NodeFilter> filters;
  private final int[] faults;
  private final OptionalInt turn;
  private final long claim;
  private long[] heap = new long[16];
  private int size;

  /// @param faults by node index
  /// @param turn present when nodes with equal faults take turns, regardless of their tasks
  /// @param claim the memory of each task of the group
  Candidates(
      SchedulerNodes table, List<NodeFilter> filters, int[] faults, OptionalInt turn, long claim) {
    this.claim = claim;
    this.table = table;
    this.filters = filters;
    this.faults = faults;
    this.turn = turn;
  }

  /// Adds the node if it passes the filters. Call {@link #order} after the last.
  void add(int index) {
    if (!passes(index)) {
      return;
    }
    if (size == heap.length) {
      heap = Arrays.copyOf(heap, size * 2);
    }
    heap[size++] = rank(index);
  }

  void order() {
    for (int at = size / 2 - 1; at >= 0; at--) {
      siftDown(at);
    }
  }

  boolean isEmpty() {
    return size == 0;
  }

  /// Index of the best node. Must not be empty.
  int best() {
    return (int) (heap[0] & ((1L << INDEX_BITS) - 1));
  }

  /// Faults of the best node. Must not be empty.
  int bestFaults() {
    return (int) (heap[0] >>> (SERVICE_TASK_BITS + MEMORY_BITS + INDEX_BITS));
  }

  /// The best node got a task: updates its rank, or removes it if it is full.
  void bestWasUsed() {
    int index = best();
    heap[0] = passes(index) ? rank(index) : heap[--size];
    siftDown(0);
  }

  private boolean passes(int index) {
    var load = table.load(index);
    for (int i = 0; i < filters.size(); i++) {
      if (!filters.get(i).check(load)) {
        return false;
      }
    }
    return true;
  }

  private long rank(int index) {
    var load = table.load(index);
    long rank = capped(faults[index], FAULT_BITS);
    if (turn.isPresent()) {
      int position = Math.floorMod(index - turn.getAsInt(), table.size());
      rank = rank << (SERVICE_TASK_BITS + MEMORY_BITS) | position;
    } else {
      rank = rank << SERVICE_TASK_BITS | capped(load.stayingTasks(), SERVICE_TASK_BITS);
      rank = rank << MEMORY_BITS | capped(load.memoryShare(claim), MEMORY_BITS);
    }
    return rank << INDEX_BITS | index;
  }

  private static long capped(long value, int bits) {
    return Math.min(value, (1 << bits) - 1);
  }

  private void siftDown(int from) {
    int at = from;
    while (2 * at + 1 < size) {
      int child = 2 * at + 1;
      if (child + 1 < size && heap[child + 1] < heap[child]) {
        child++;
      }
      if (heap[at] <= heap[child]) {
        return;
      }
      long moved = heap[at];
      heap[at] = heap[child];
      heap[child] = moved;
      at = child;
    }
  }
}
