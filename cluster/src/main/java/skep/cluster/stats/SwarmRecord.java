package skep.cluster.stats;

import io.avaje.jsonb.Json;
import java.util.List;
import skep.health.problems.PastMinute.PastNode;
import skep.health.problems.PastMinute.PastService;
import skep.health.problems.PastProblem;
import skep.model.Fields;

/// The swarm's state in one minute. It has two parts, because a search for incidents reads only the
/// small one.
public record SwarmRecord(RecordedHealth health, RecordedObjects objects) {

  /// @param leader its name; empty: none
  @Json
  public record RecordedHealth(
      @Json.Property("Leader") String leader,
      @Json.Property("Problems") List<RecordedProblem> problems) {
    public RecordedHealth {
      leader = Fields.text(leader);
      problems = Fields.list(problems);
    }
  }

  /// @param stack of the first service that it affects, whose texts the cause may quote
  @Json
  public record RecordedProblem(
      @Json.Property("Problem") PastProblem problem, @Json.Property("Stack") String stack) {
    public RecordedProblem {
      problem = Fields.need(problem, "Problem");
      stack = Fields.text(stack);
    }

    /// The same in all minutes of one incident.
    public String key() {
      return (problem.isOutage() ? "outage" : problem.kind()) + "/" + problem.name();
    }

    /// Of two sightings of one problem, the earlier unless the later is worse.
    public RecordedProblem orWorse(RecordedProblem later) {
      return later.problem.isWorseThan(problem) ? later : this;
    }
  }

  @Json
  public record RecordedObjects(
      @Json.Property("Nodes") List<PastNode> nodes,
      @Json.Property("Services") List<PastService> services) {
    public RecordedObjects {
      nodes = Fields.list(nodes);
      services = Fields.list(services);
    }
  }
}
