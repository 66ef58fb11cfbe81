package skep.health.problems;

import io.avaje.jsonb.Json;
import java.time.Instant;
import skep.model.Fields;

/// An element of `GET /skep/stats/incidents?since=&until=`: one problem over consecutive minutes.
/// Minutes without a leader are a problem of the kind `manager`. All phases of a node's outage are
/// one incident.
///
/// @param since start of its first minute in the range
/// @param until end of its last minute in the range
/// @param problem the problem at the start of its worst phase; see [PastProblem#isWorseThan]
@Json
public record Incident(
    @Json.Property("Since") Instant since,
    @Json.Property("Until") Instant until,
    @Json.Property("Problem") PastProblem problem) {
  public static final String PATH = "/skep/stats/incidents";

  public Incident {
    since = Fields.need(since, "Since");
    until = Fields.need(until, "Until");
    problem = Fields.need(problem, "Problem");
  }
}
