package skep.cluster.containers.saved;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import skep.cluster.engine.LogOwner;

/// Decides which saved logs a node keeps. Pure.
final class LogRetention {
  static final Duration AGE_MAX = Duration.ofDays(14);
  static final long BYTES_MAX = 256L << 20;

  /// A smaller log counts as this much, which limits the number of files and the index.
  private static final long BYTES_MIN = 32L << 10;

  /// A failure that follows another of its service within this time continues their series.
  private static final Duration SERIES_GAP = Duration.ofHours(1);

  private LogRetention() {}

  static long cost(SavedLog log) {
    return Math.max(BYTES_MIN, log.bytes());
  }

  static boolean isFirstFailure(LogOwner owner, Instant ended, Collection<SavedLog> saved) {
    return owner.hasFailed()
        && saved.stream()
            .filter(log -> log.owner().hasFailed() && !log.owner().equals(owner))
            .filter(log -> log.owner().serviceId().equals(owner.serviceId()))
            .noneMatch(
                log -> log.last().isBefore(ended) && log.last().plus(SERIES_GAP).isAfter(ended));
  }

  /// The logs to delete so that the rest fit into `budget`. First failures stay as far as they fit
  /// into `floor`, even beyond the budget.
  static List<SavedLog> evicted(Collection<SavedLog> saved, long budget, long floor) {
    var kept = new LinkedHashSet<>(saved.stream().filter(SavedLog::isFirstFailure).toList());
    evicted(kept, floor).forEach(kept::remove);
    return evicted(
        saved.stream().filter(log -> !kept.contains(log)).toList(),
        budget - kept.stream().mapToLong(LogRetention::cost).sum());
  }

  /// Each log is taken from the service that uses most, so one service cannot displace the others.
  private static List<SavedLog> evicted(Collection<SavedLog> saved, long budget) {
    long used = saved.stream().mapToLong(LogRetention::cost).sum();
    if (used <= budget) {
      return List.of();
    }
    var logs = new TreeMap<String, List<SavedLog>>();
    var costs = new TreeMap<String, Long>();
    for (var log : saved.stream().sorted(Comparator.comparing(SavedLog::last)).toList()) {
      logs.computeIfAbsent(log.owner().service(), _ -> new ArrayList<>()).add(log);
      costs.merge(log.owner().service(), cost(log), Long::sum);
    }
    var evicted = new ArrayList<SavedLog>();
    while (used > budget && !logs.isEmpty()) {
      var largest =
          logs.entrySet().stream()
              .max(
                  Comparator.comparing((Map.Entry<String, List<SavedLog>> its) ->
                          costs.getOrDefault(its.getKey(), 0L))
                      .thenComparing(
                          its -> its.getValue().getFirst().last(), Comparator.reverseOrder()))
              .orElseThrow();
      var log = largest.getValue().remove(leastUseful(largest.getValue()));
      if (largest.getValue().isEmpty()) {
        logs.remove(log.owner().service());
      }
      costs.merge(log.owner().service(), -cost(log), Long::sum);
      used -= cost(log);
      evicted.add(log);
    }
    return List.copyOf(evicted);
  }

  /// The oldest log that is neither a first failure nor the newest, which continues the series.
  ///
  /// @param logs of one service, oldest first
  private static int leastUseful(List<SavedLog> logs) {
    for (int i = 0; i < logs.size() - 1; i++) {
      if (!logs.get(i).isFirstFailure()) {
        return i;
      }
    }
    return logs.size() == 2 && !logs.getLast().isFirstFailure() ? 1 : 0;
  }
}
