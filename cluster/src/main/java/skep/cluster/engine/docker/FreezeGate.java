package skep.cluster.engine.docker;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/// Keeps the start of a command in a container apart from the freezes of standby rounds and
/// backups. The Engine does not know of those freezes, so it accepts a command, and its runtime
/// then fails to enter the container. Thread-safe.
final class FreezeGate {
  /// How long the runtime may need to enter a container.
  private static final Duration ENTRY = Duration.ofSeconds(1);

  /// By container id, the latest end of its freeze and the end of its last command's entry.
  private final Map<String, Instant> thaws = new HashMap<>();

  private final Map<String, Instant> entries = new HashMap<>();

  /// Waits until the container is not frozen, at most until the time limit of the freeze.
  synchronized void enter(String containerId) throws InterruptedException {
    awaitEnd(thaws, containerId);
    entries.put(containerId, Instant.now().plus(ENTRY));
  }

  /// Holds new commands back until `end`, and waits for those that are entering the container. An
  /// end in the past lets the commands go on.
  synchronized void freezeUntil(String containerId, Instant end) throws InterruptedException {
    thaws.put(containerId, end.isAfter(Instant.now()) ? end.plus(ENTRY) : end);
    notifyAll();
    awaitEnd(entries, containerId);
  }

  private void awaitEnd(Map<String, Instant> ends, String containerId) throws InterruptedException {
    while (true) {
      var now = Instant.now();
      ends.values().removeIf(end -> !end.isAfter(now));
      if (!ends.containsKey(containerId)) {
        return;
      }
      wait(Duration.between(now, ends.get(containerId)).toMillis() + 1);
    }
  }
}
