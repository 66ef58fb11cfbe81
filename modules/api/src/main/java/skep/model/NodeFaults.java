package skep.model;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/// The leader's record of the faults of a node that is nevertheless Ready.
///
/// @param failedStarts the number of tasks that failed to start here and then ran on another node,
///   since a task last started here
/// @param failedAt when the latest of these tasks failed
/// @param error the error of the latest of these tasks
/// @param outages the last few times at which the node went Down unannounced, oldest first
@Json
public record NodeFaults(
    @Json.Property("FailedStarts") int failedStarts,
    @Json.Property("FailedAt") Instant failedAt,
    @Json.Property("Err") String error,
    @Json.Property("Outages") List<Instant> outages) {

  public static final NodeFaults NONE = new NodeFaults(0, Instant.EPOCH, "", List.of());

  /// How long an outage or a single failed start counts against the node.
  public static final Duration RECENT = Duration.ofMinutes(10);

  /// The number of recent outages that make a node unstable.
  public static final int MANY_OUTAGES = 3;

  /// How long repeated failed starts count against the node.
  private static final Duration REPEATED = Duration.ofHours(1);

  public NodeFaults {
    failedAt = Fields.or(failedAt, Instant.EPOCH);
    error = Fields.text(error);
    outages = Fields.list(outages);
  }

  public NodeFaults plusFailedStart(Instant at, String why) {
    return new NodeFaults(failedStarts + 1, at, why, outages);
  }

  public NodeFaults withoutFailedStarts() {
    return new NodeFaults(0, Instant.EPOCH, "", outages);
  }

  public NodeFaults plusOutage(Instant at) {
    var all = Stream.concat(outages.stream(), Stream.of(at));
    var kept = all.skip(Math.max(0, outages.size() + 1 - MANY_OUTAGES)).toList();
    return new NodeFaults(failedStarts, failedAt, error, kept);
  }

  /// Returns whether the failed starts still count against the node.
  public boolean failsStarts(Instant now) {
    return failedStarts > 0 && isWithin(failedStarts > 1 ? REPEATED : RECENT, failedAt, now);
  }

  /// Returns whether the node keeps going Down.
  public boolean isUnstable(Instant now) {
    return outages.stream().filter(at -> isWithin(RECENT, at, now)).count() >= MANY_OUTAGES;
  }

  /// A time far in the future, which a leader with a wrong clock has written, is not recent either.
  private static boolean isWithin(Duration period, Instant time, Instant now) {
    return Duration.between(time, now).abs().compareTo(period) < 0;
  }
}
