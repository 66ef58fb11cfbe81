package skep.heap;

import skep.base.Internal;

/// Limit of the heap's growth. The JVM looks for long-lived garbage only when the heap has reached
/// its maximum, so a process that runs all day would always take that. Not thread-safe.
///
/// @deprecated a full collection pauses the whole process; run it with G1 and
///   `-XX:G1PeriodicGCInterval` instead, as skep does
@Deprecated
@Internal
public final class HeapGrowth {
  private final long allowed;
  private long least = Runtime.getRuntime().totalMemory();

  /// @param allowed bytes that the heap may grow between two collections. A large heap may grow by
  ///   an eighth, because its collections take longer
  public HeapGrowth(long allowed) {
    this.allowed = allowed;
  }

  /// Collects everything when the heap has grown.
  public void limit() {
    long size = Runtime.getRuntime().totalMemory();
    least = Math.min(least, size);
    if (size > least + Math.max(allowed, least / 8)) {
      System.gc();
      least = Runtime.getRuntime().totalMemory();
    }
  }
}
