package skep.health.problems;

import io.avaje.jsonb.Json;
import java.util.Arrays;
import java.util.List;
import skep.health.Advice;
import skep.health.NodeHealth;
import skep.health.Problem;
import skep.health.Problem.Subject;
import skep.health.ProblemKind;
import skep.health.Remedy;
import skep.health.Tone;
import skep.model.Fields;
import skep.model.Node.NodeState;

/// A recorded [Problem]. It has no fix, which would be out of date.
///
/// @param kind as [Subject#word]; the list is open
/// @param services names of the services that it affected
@Json
public record PastProblem(
    @Json.Property("Kind") String kind,
    @Json.Property("Name") String name,
    @Json.Property("Error") boolean isError,
    @Json.Property("Cause") String cause,
    @Json.Property("Services") List<String> services) {

  public PastProblem {
    kind = Fields.text(kind);
    name = Fields.text(name);
    cause = Fields.text(cause);
    services = Fields.list(services);
  }

  public static PastProblem of(Problem problem) {
    return new PastProblem(
        problem.subject().word(),
        problem.name(),
        problem.isError(),
        problem.cause(),
        problem.services());
  }

  /// Whether the problem can be a phase of a node's outage. A manager's error counts, because the
  /// other managers may find that manager unreachable before its node is disconnected.
  public boolean isOutage() {
    return kind.equals(Subject.NODE.word()) || (isError && kind.equals(Subject.MANAGER.word()));
  }

  /// Whether this phase of an incident is worse than `other`. An error is worse than a warning, and
  /// the worst phase of an outage is the one in which the node is down.
  public boolean isWorseThan(PastProblem other) {
    return (isError && !other.isError) || (isDown() && !other.isDown());
  }

  private boolean isDown() {
    return isOutage() && cause.startsWith(NodeHealth.stateWord(NodeState.DOWN.wire()));
  }

  /// For what shows current problems. The id is the name; an unknown kind counts as a service.
  public Problem toProblem() {
    var subject = Arrays.stream(Subject.values()).filter(one -> one.word().equals(kind)).findAny();
    return new Problem(
        subject.orElse(Subject.SERVICE),
        name,
        name,
        isError ? Tone.BAD : Tone.WARNING,
        cause,
        name + ": " + cause,
        "",
        services,
        ProblemKind.UNKNOWN,
        List.of(),
        List.of(),
        Advice.of(Remedy.byHand("", "")));
  }
}
