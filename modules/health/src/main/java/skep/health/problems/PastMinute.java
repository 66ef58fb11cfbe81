package skep.health.problems;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.model.Fields;
import skep.protocol.StatsPoint;
import skep.protocol.StatsSeries;
import skep.protocol.model.SeriesKind;

/// Response to `GET /skep/stats/minute?at=`: the swarm in one past minute.
///
/// @param time start of the minute
/// @param hasState whether a manager recorded the swarm's state. If not, problems, nodes and
///   services are unknown, and an empty list does not mean that all was well.
/// @param leader its name; empty: there was none, and nodes and services are as last known
/// @param problems at any check during the minute, errors first
/// @param silentNodes names of the nodes whose numbers are missing
/// @param series each with the minute as its total, and without points; routes are only here
@Json
public record PastMinute(
    @Json.Property("Time") Instant time,
    @Json.Property("HasState") boolean hasState,
    @Json.Property("Leader") String leader,
    @Json.Property("Problems") List<PastProblem> problems,
    @Json.Property("Nodes") List<PastNode> nodes,
    @Json.Property("Services") List<PastService> services,
    @Json.Property("SilentNodes") List<String> silentNodes,
    @Json.Property("Series") List<StatsSeries> series) {
  public static final String PATH = "/skep/stats/minute";

  public PastMinute {
    time = Fields.need(time, "Time");
    leader = Fields.text(leader);
    problems = Fields.list(problems);
    nodes = Fields.list(nodes);
    services = Fields.list(services);
    silentNodes = Fields.list(silentNodes);
    series = Fields.list(series);
  }

  /// Absent if nothing was recorded of the subject in this minute.
  public Optional<StatsPoint> numbers(SeriesKind kind, String name) {
    return series.stream()
        .filter(one -> one.kind() == kind && one.name().equals(name))
        .findFirst()
        .map(StatsSeries::total);
  }

  /// A node at the end of the minute.
  ///
  /// @param role `leader`, `manager` or `worker`
  /// @param state `ready`, `down`, `unknown` or `disconnected`
  /// @param availability `active`, `pause` or `drain`
  /// @param tasks that were running
  @Json
  public record PastNode(
      @Json.Property("ID") String id,
      @Json.Property("Name") String name,
      @Json.Property("Role") String role,
      @Json.Property("State") String state,
      @Json.Property("Availability") String availability,
      @Json.Property("Tasks") int tasks) {
    public PastNode {
      id = Fields.text(id);
      name = Fields.text(name);
      role = Fields.text(role);
      state = Fields.text(state);
      availability = Fields.text(availability);
    }
  }

  /// A service at the end of the minute.
  ///
  /// @param state name of a constant of `ServiceHealth.ServiceState`; the list is open
  /// @param image without its digest
  @Json
  public record PastService(
      @Json.Property("Name") String name,
      @Json.Property("Stack") String stack,
      @Json.Property("State") String state,
      @Json.Property("Running") long running,
      @Json.Property("Wanted") long wanted,
      @Json.Property("Image") String image) {
    public PastService {
      name = Fields.text(name);
      stack = Fields.text(stack);
      state = Fields.text(state);
      image = Fields.text(image);
    }
  }
}
