package skep.cluster.stats;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import skep.model.Fields;

/// The requests about frames between daemons. Frames are sent as lines of [StatsFrame#text].
public final class StatsCalls {
  /// `GET` gives [StatsReceivers].
  public static final String RECEIVERS = "/skep/stats/receivers";

  /// A node posts one frame of its own.
  public static final String FRAME = "/skep/stats/frame";

  /// `GET` gives [StoredHours]; `GET HOURS/N` the ids of that hour's frames.
  public static final String HOURS = "/skep/stats/hours";

  /// A manager posts frames that the receiver lacks.
  public static final String COPIES = "/skep/stats/copies";

  private StatsCalls() {}

  /// The time over which the nodes spread their frames. Each costs every manager a TLS handshake,
  /// and a hundred at once would hold up the sessions.
  public static Duration spread(int nodes) {
    return Duration.ofMillis(Math.clamp(nodes * 200L, 2_000, 20_000));
  }

  /// @param time by the clock of the manager that answers
  /// @param addresses of the managers
  /// @param nodes of the swarm
  @Json
  public record StatsReceivers(
      @Json.Property("Time") Instant time,
      @Json.Property("Addresses") List<String> addresses,
      @Json.Property("Nodes") int nodes) {
    public StatsReceivers {
      time = Fields.need(time, "Time");
      addresses = Fields.list(addresses);
    }
  }

  /// @param firstWanted see [StatsStore#firstWantedHour]
  @Json
  public record StoredHours(
      @Json.Property("FirstWanted") long firstWanted,
      @Json.Property("Hours") List<StoredHour> hours) {
    public StoredHours {
      hours = Fields.list(hours);
    }
  }

  /// @param digest see [StatsStore#digest]
  @Json
  public record StoredHour(
      @Json.Property("Hour") long hour, @Json.Property("Digest") long digest) {}
}
