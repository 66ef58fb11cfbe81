package skep.base;

import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.Predicate;

/// Removed tasks to which the kernel may still forward TCP connections. These continue, so that the
/// task can drain. When it no longer answers, their clients would not notice. After the caller has
/// deleted them from conntrack, a client's next packet gets a reset. Not thread-safe.
///
/// @param <T> a task's address
public final class DepartedTasks<T> {
  public static final Duration PROBE_TIMEOUT = Duration.ofMillis(300);

  /// How long connections wait for an unresponsive task if no other task could take their clients.
  /// The task's host may have lost its network only briefly.
  public static final Duration OUTAGE = Duration.ofMinutes(1);

  private static final Duration LONGEST_DRAIN = Duration.ofMinutes(15);

  /// With the time of their removal.
  private final Map<T, Long> departed = new LinkedHashMap<>();

  /// Notes the tasks of `before` that `now` lacks.
  public void note(Collection<T> before, Collection<T> now) {
    before.forEach(task -> departed.putIfAbsent(task, System.nanoTime()));
    now.forEach(departed::remove);
  }

  public boolean isEmpty() {
    return departed.isEmpty();
  }

  /// Whether `task` departed less than [#OUTAGE] ago. This is also true for a task that is not
  /// listed as departed.
  public boolean isRecent(T task) {
    return System.nanoTime() - departed.getOrDefault(task, System.nanoTime()) < OUTAGE.toNanos();
  }

  /// Removes and returns the tasks that do not answer.
  public List<T> takeDead(Predicate<T> answers) {
    var dead = silent(departed.keySet(), answers);
    dead.forEach(departed::remove);
    departed.values().removeIf(since -> System.nanoTime() - since > LONGEST_DRAIN.toNanos());
    return dead;
  }

  /// Returns the tasks that do not respond. All tasks are probed concurrently, because a dead host
  /// may have had many.
  public static <T> List<T> silent(Collection<T> tasks, Predicate<T> answers) {
    var probes = new LinkedHashMap<T, CompletableFuture<Boolean>>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var task : tasks) {
        probes.put(task, CompletableFuture.supplyAsync(() -> answers.test(task), threads));
      }
    }
    return probes.entrySet().stream()
        .filter(probe -> !probe.getValue().join())
        .map(Map.Entry::getKey)
        .toList();
  }
}
