package skep.cluster.stats;

import static skep.cluster.stats.Quantity.DISK_FREE;
import static skep.cluster.stats.Quantity.DISK_SIZE;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import skep.ingress.table.IngressFacts.RouteCounters;

/// The numbers of one subject, and how they add up over nodes and over time. Mutable, because a
/// query adds millions of them; not thread-safe.
@SuppressWarnings("EnumOrdinal") // the order is part of the format
public final class Measures {
  static final long ABSENT = -1;

  private static final Quantity[] ALL = Quantity.values();
  private static final long[] NONE = {};

  /// By the ordinal of the [Quantity].
  final long[] values = new long[ALL.length];

  /// Responses in each group of [RouteCounters#LIMITS_MILLIS].
  long[] latencies = NONE;

  public Measures() {
    Arrays.fill(values, ABSENT);
  }

  public Optional<Long> get(Quantity quantity) {
    return has(quantity) ? Optional.of(values[quantity.ordinal()]) : Optional.empty();
  }

  public boolean has(Quantity quantity) {
    return values[quantity.ordinal()] != ABSENT;
  }

  /// Replaces a value; a negative one counts as 0.
  public Measures set(Quantity quantity, long value) {
    values[quantity.ordinal()] = Math.max(0, value);
    return this;
  }

  /// Adds to a value, which is present afterwards.
  public Measures count(Quantity quantity, long more) {
    return set(quantity, Math.max(0, values[quantity.ordinal()]) + more);
  }

  /// Adds responses by the groups of [RouteCounters#LIMITS_MILLIS].
  public Measures countLatencies(List<Long> counts) {
    addLatencies(counts.stream().mapToLong(count -> Math.max(0, count)).toArray());
    return this;
  }

  public Measures countLatencies(Measures other) {
    addLatencies(other.latencies);
    return this;
  }

  /// A copy with these values only, and without latencies.
  public Measures only(Quantity... kept) {
    var copy = new Measures();
    for (var quantity : kept) {
      copy.values[quantity.ordinal()] = values[quantity.ordinal()];
    }
    return copy;
  }

  /// Adds another part of the same minute: another node's, or another task's.
  public Measures addPart(Measures part) {
    return add(part, false);
  }

  /// Adds another minute of the same subject. CPU is summed, to be divided later.
  void addMinute(Measures minute) {
    add(minute, true);
  }

  private Measures add(Measures other, boolean isOverTime) {
    int free = DISK_FREE.ordinal();
    if (other.has(DISK_FREE) && (!has(DISK_FREE) || other.values[free] < values[free])) {
      values[free] = other.values[free];
      values[DISK_SIZE.ordinal()] = other.values[DISK_SIZE.ordinal()];
    }
    for (int i = 0; i < ALL.length; i++) {
      if (other.values[i] != ABSENT) {
        values[i] =
            values[i] == ABSENT
                ? other.values[i]
                : combined(ALL[i], values[i], other.values[i], isOverTime);
      }
    }
    addLatencies(other.latencies);
    return this;
  }

  private static long combined(Quantity quantity, long own, long other, boolean isOverTime) {
    return switch (quantity) {
      case CPU, CPU_CAPACITY, RESTARTS, MEMORY_KILLS, REQUESTS, ERRORS -> own + other;
      case MEMORY, WANTED -> isOverTime ? Math.max(own, other) : own + other;
      case MEMORY_LIMIT ->
          own == 0 || other == 0 ? 0 : isOverTime ? Math.max(own, other) : own + other;
      case RUNNING -> isOverTime ? Math.min(own, other) : own + other;
      case DISK_FREE, DISK_SIZE, PARTIAL, EXPECTED -> own;
    };
  }

  private void addLatencies(long[] more) {
    if (latencies.length < more.length) {
      latencies = Arrays.copyOf(latencies, more.length);
    }
    for (int i = 0; i < more.length; i++) {
      latencies[i] += more[i];
    }
  }

  /// The upper limit of the group that has this percentile; at most the highest limit.
  Optional<Long> latencyMillis(int percentile) {
    var limits = RouteCounters.LIMITS_MILLIS;
    long all = Arrays.stream(latencies).sum();
    long seen = 0;
    for (int i = 0; i < latencies.length && all > 0; i++) {
      seen += latencies[i];
      if (seen * 100 >= all * percentile) {
        return Optional.of((long) limits.get(Math.min(i, limits.size() - 1)));
      }
    }
    return Optional.empty();
  }
}
