package skep.client;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import skep.model.Fields;
import skep.model.ModelJson;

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

  /// Asks a daemon for the newest 1,000 incidents of a range, oldest first.
  ///
  /// @throws ApiException with status 404 from a version that records no numbers
  public static List<Incident> read(ApiClient client, Instant since, Instant until) {
    var path =
        ApiPath.of("skep", "stats", "incidents")
            .with("since", "" + Math.max(0, since.getEpochSecond()))
            .with("until", "" + Math.max(0, until.getEpochSecond()));
    return ModelJson.readList(Incident.class, client.get(path.toString()).bytes());
  }
}
