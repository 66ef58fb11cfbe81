package skep.cluster.engine.docker;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// When the kernel's count of kills for lack of memory rose, as far as occasional readings tell. It
/// counts for the whole host, so it does not say which process was killed. Thread-safe.
///
/// It is needed on cgroup v2, where the Engine can miss a kill because systemd removes the emptied
/// cgroup first.
final class KernelOomKills {
  private static final String FIELD = "oom_kill ";

  /// A parent such as a shell exits within this time after its child was killed.
  private static final Duration EXIT_WINDOW = Duration.ofSeconds(5);

  /// The agent inspects its containers every 20 s. Readings further apart say too little.
  private static final Duration GAP_MAX = Duration.ofSeconds(30);

  private static final Duration KEPT = Duration.ofMinutes(2);

  private record KillCount(Instant at, long count) {}

  private record KillPeriod(Instant from, Instant to) {}

  private final Path vmstat;
  private final List<KillPeriod> rises = new ArrayList<>();
  private Optional<KillCount> last = Optional.empty();

  KernelOomKills(Path vmstat) {
    this.vmstat = vmstat;
  }

  synchronized void read(Instant now) {
    var reading = count().map(count -> new KillCount(now, count));
    if (reading.isPresent()
        && last.isPresent()
        && reading.get().count() > last.get().count()
        && !last.get().at().plus(GAP_MAX).isBefore(now)) {
      rises.add(new KillPeriod(last.get().at(), now));
    }
    rises.removeIf(rise -> rise.to().plus(KEPT).isBefore(now));
    last = reading;
  }

  /// Whether the readings allow that a process was killed at `exit`, or shortly before.
  synchronized boolean roseAround(Instant exit) {
    return rises.stream()
        .anyMatch(
            rise -> !exit.isBefore(rise.from()) && !exit.isAfter(rise.to().plus(EXIT_WINDOW)));
  }

  /// Empty where the kernel has no such count.
  private Optional<Long> count() {
    try {
      return Files.readAllLines(vmstat).stream()
          .filter(line -> line.startsWith(FIELD))
          .findFirst()
          .map(line -> Long.parseLong(line.substring(FIELD.length())));
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}
