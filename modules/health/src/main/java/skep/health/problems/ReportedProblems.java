package skep.health.problems;

import java.util.List;
import skep.client.ReportedProblem;
import skep.client.SwarmStatus;
import skep.health.Problem;
import skep.health.Problem.Subject;
import skep.health.ProblemKind;
import skep.health.Tone;

/// Reads the problems that managers report in a [SwarmStatus].
public final class ReportedProblems {
  private ReportedProblems() {}

  public static Problem toProblem(ReportedProblem reported) {
    var kind = ProblemKind.of(reported.kind());
    return new Problem(
        kind,
        reported.id(),
        reported.name(),
        reported.isError() ? Tone.BAD : Tone.WARNING,
        reported.cause(),
        reported.text(),
        reported.fix(),
        kind.subject() == Subject.SERVICE ? List.of(reported.name()) : reported.services(),
        List.of());
  }

  /// Returns the problems of the kind [ProblemKind#LINK_BROKEN].
  public static List<Problem> brokenLinks(SwarmStatus status) {
    return status.problems().stream()
        .map(ReportedProblems::toProblem)
        .filter(it -> it.kind() == ProblemKind.LINK_BROKEN)
        .toList();
  }
}
