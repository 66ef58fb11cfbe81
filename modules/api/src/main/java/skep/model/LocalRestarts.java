package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// How often a task's node has started its exited container again while it had no leader.
///
/// @param times of the latest exits by the node's clock, newest first; at most [#TIMES_MAX]
/// @param failures number of consecutive failures in the slot, up to the last exit
/// @param lastExit the error with which the task would have ended; empty after exit code 0
/// @param isStarting whether the container has yet to run again, or its health check to answer
@Json
public record LocalRestarts(
    @Json.Property("Count") int count,
    @Json.Property("Times") List<Instant> times,
    @Json.Property("Failures") int failures,
    @Json.Property("LastExit") String lastExit,
    @Json.Property("Starting") boolean isStarting) {

  public static final LocalRestarts NONE = new LocalRestarts(0, List.of(), 0, "", false);
  private static final int TIMES_MAX = 20;

  public LocalRestarts {
    times = Fields.list(times).stream().limit(TIMES_MAX).toList();
    lastExit = Fields.text(lastExit);
  }

  public Optional<Instant> lastExitAt() {
    return times.stream().findFirst();
  }

  /// One time for each restart. Those that are no longer listed get the oldest known time.
  public Stream<Instant> allTimes() {
    return times.isEmpty()
        ? Stream.empty()
        : Stream.concat(times.stream(), Stream.generate(times::getLast)).limit(Math.max(0, count));
  }

  /// With one more restart, which is about to begin.
  public LocalRestarts plus(Instant exitAt, int failuresNow, String exit) {
    var all = Stream.concat(Stream.of(exitAt), times.stream()).toList();
    return new LocalRestarts(count + 1, all, failuresNow, exit, true);
  }

  public LocalRestarts started() {
    return new LocalRestarts(count, times, failures, lastExit, false);
  }

  public LocalRestarts withLastExit(String exit) {
    return new LocalRestarts(count, times, failures, exit, isStarting);
  }
}
