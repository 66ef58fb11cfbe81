package skep.tui.lists;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.health.Problem;
import skep.health.ProblemStep.StepKind;
import skep.health.Remedy;
import skep.health.Remedy.Consent;

/// Converts the advice of a [Problem] for the dashboard. Each remedy that the dashboard can run
/// becomes a step.
public final class Repairs {
  /// Limits the other steps, so that the two steps that replace or remove a host still get a digit.
  private static final int STEPS_BEFORE_HOST = 7;

  private Repairs() {}

  /// @param advice what the user does by hand before any step; may be empty if there are steps
  /// @param steps in the order in which to try them
  public record Repair(String advice, List<RepairStep> steps) {}

  public static Repair of(DashRows rows, Problem problem) {
    var steps = new ArrayList<RepairStep>();
    for (var remedy : problem.advice().remedies()) {
      var step = RepairStep.of(remedy, changed(rows, remedy));
      boolean hasRoom =
          steps.size() < STEPS_BEFORE_HOST || remedy.target(StepKind.REPLACE_NODE).isPresent();
      if (remedy.consent() != Consent.BY_HAND && hasRoom && !steps.contains(step)) {
        steps.add(step);
      }
    }
    var byHand =
        problem
            .advice()
            .next()
            .filter(remedy -> remedy.consent() == Consent.BY_HAND)
            .map(it -> it.action().isEmpty() ? it.command() : it.action());
    return new Repair(byHand.orElse(""), List.copyOf(steps));
  }

  /// Returns the problem's cause. If the recommended remedy follows harmless steps, as the rescue
  /// of data does, it is appended as the fallback.
  static String causeWithFallback(Problem problem) {
    return problem.advice().remedies().stream()
        .skip(1)
        .filter(it -> it.consent() != Consent.BY_HAND && it.rank() == Remedy.Rank.NEXT)
        .findFirst()
        .map(it -> problem.cause() + "; fallback: " + it.action())
        .orElse(problem.cause());
  }

  /// Returns the service or project that the remedy changes, which decides who may run it.
  private static Optional<Ref> changed(DashRows rows, Remedy remedy) {
    return Stream.of(
            StepKind.ROLL_BACK,
            StepKind.RAISE_MEMORY,
            StepKind.MEET_CONSTRAINTS,
            StepKind.CHANGE_IMAGE,
            StepKind.START_AGAIN)
        .flatMap(kind -> remedy.target(kind).stream())
        .flatMap(name -> rows.services().stream().filter(row -> row.name().equals(name)))
        .map(row ->
            remedy.consent() == Consent.ROLL_BACK
                    && !remedy.command().equals(Problem.rollbackOf(row.name()))
                ? Ref.stack(row.service().stack())
                : Ref.of(row))
        .findFirst();
  }
}
