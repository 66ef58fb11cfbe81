package skep.core.urls;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.TreeMap;
import java.util.TreeSet;

/// Spaces the leader's requests to each task during one release. The URLs of a task take turns,
/// because a rate limit counts the requests for all host names together.
public final class TaskPacer {
  /// A URL that has not asked again for this long has left the queue. It asks at every step.
  private static final Duration STALE = Duration.ofSeconds(1);

  private final TreeMap<String, Instant> askedAt = new TreeMap<>();

  /// By task: the URLs that wait for their turn, with the time at which each last asked for it.
  private final TreeMap<String, LinkedHashMap<String, Instant>> queues = new TreeMap<>();

  private final TreeSet<String> limited = new TreeSet<>();

  /// Whether the URL may send the task a request now, which then counts as sent.
  boolean takeTurn(String taskId, String url, Duration pause, Instant now) {
    var queue = queues.computeIfAbsent(taskId, _ -> new LinkedHashMap<>());
    queue.put(url, now);
    queue.values().removeIf(at -> at.plus(STALE).isBefore(now));
    if (now.isBefore(askedAt.getOrDefault(taskId, Instant.EPOCH).plus(pause))
        || !queue.firstEntry().getKey().equals(url)) {
      return false;
    }
    queue.remove(url);
    askedAt.put(taskId, now);
    return true;
  }

  /// The task has refused a request, as a rate limit does.
  void limit(String taskId) {
    limited.add(taskId);
  }

  boolean isLimited(String taskId) {
    return limited.contains(taskId);
  }
}
