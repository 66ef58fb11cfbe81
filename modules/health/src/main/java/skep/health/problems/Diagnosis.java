package skep.health.problems;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import skep.health.Advice;
import skep.health.Problem;
import skep.health.ServiceHealth;
import skep.model.Node;
import skep.protocol.RevisionInfo;

/// An incident of a project: its cause, the one command that helps, and the problems that follow
/// from it. `status`, `why` and the dashboard's project page show it before anything else.
///
/// @param cause one sentence
/// @param remedy the [Advice#summary] of the cause, which may be empty
/// @param node the problem of the dead or silent node, if that is the cause
public record Diagnosis(
    String cause,
    String remedy,
    String command,
    List<Problem> consequences,
    Optional<Problem> node) {

  public Diagnosis {
    consequences = List.copyOf(consequences);
  }

  Diagnosis(String cause, Advice advice, List<Problem> consequences, Optional<Problem> node) {
    this(cause, advice.summary(), advice.command(), consequences, node);
  }

  /// Groups the result of [ProblemList] by cause: dead nodes, missing data, a blamed release,
  /// silent nodes, restores, failing dependencies, stopped services.
  ///
  /// @param project the services of one project, or a single service that is in none
  /// @param subjects names of the services that were asked about; their data is recovered first
  /// @param revisions of the project; empty if they could not be read
  public static List<Diagnosis> of(
      List<ServiceHealth> project,
      List<String> subjects,
      List<Problem> problems,
      Collection<Node> nodes,
      SwarmData data,
      List<RevisionInfo> revisions,
      Instant now) {
    return new Diagnoses(project, subjects, problems, nodes, data, revisions, now).all();
  }

  public boolean explains(Problem problem) {
    return consequences.contains(problem) || node.equals(Optional.of(problem));
  }

  public boolean affects(String service) {
    return consequences.stream().anyMatch(problem -> problem.services().contains(service));
  }
}
