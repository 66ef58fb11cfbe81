package skep.cluster.stats;

/// A number that a row may have. The order is the file format: add constants only at the end.
public enum Quantity {
  /// Mean, in ten-thousandths of a core.
  CPU,
  /// Of a node, in the same unit.
  CPU_CAPACITY,
  /// Peak, in bytes.
  MEMORY,
  /// 0: some task has none.
  MEMORY_LIMIT,
  RESTARTS,
  MEMORY_KILLS,
  REQUESTS,
  ERRORS,
  DISK_FREE,
  DISK_SIZE,
  /// Replicas of a service; 1 or 0 for whether a node is ready.
  RUNNING,
  WANTED,
  /// Present in a node's own row if it did not measure the whole minute.
  PARTIAL,
  /// Present in the swarm's row of a node that was not down all minute, and so owes a frame.
  EXPECTED;

  /// [#CPU] of one busy core.
  public static final long CORE = 10_000;
}
