package skep.cluster.agent;

import java.util.LinkedHashSet;

/// Limit of concurrent engine calls of one kind. Each kind has its own limit, so slow pulls and
/// stops do not keep other tasks from starting.
final class CallLimit {
  /// The engine limits downloads itself, and queues the other pulls.
  static final int MAX_PULLS = 64;

  /// A stop mostly waits for its grace period.
  static final int MAX_STOPS = 32;

  /// A removal waits until its container's log is saved.
  static final int MAX_REMOVALS = 8;

  static final int MAX_OTHERS = 8;

  private final int max;
  private int used;
  private final LinkedHashSet<AssignedTask> waiting = new LinkedHashSet<>();

  CallLimit(int max) {
    this.max = max;
  }

  /// Takes a slot. False: none is free; `task` waits and gets the next one.
  boolean enter(AssignedTask task) {
    if (used == max) {
      waiting.add(task);
      return false;
    }
    used++;
    return true;
  }

  void leave() {
    used--;
  }

  boolean hasRoomForWaiting() {
    return used < max && !waiting.isEmpty();
  }

  AssignedTask nextWaiting() {
    return waiting.removeFirst();
  }
}
