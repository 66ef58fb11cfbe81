package skep.project.stack;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import skep.common.Exit;
import skep.common.ProjectContext;
import skep.common.ServicesApi;
import skep.common.UserError;
import skep.core.deployments.Deployments;
import skep.health.SafeText;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.RevisionSource;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.protocol.StackRead;
import skep.protocol.StackState;

/// The state of a stack on which a command plans. The leader refuses a write that was planned on
/// another. A caller without a right to the stack gets no state. Used for one run.
public final class StackBasis {
  private static final int ATTEMPTS = 5;

  private final SwarmSnapshot snapshot;
  private final String stack;
  private final Collection<StackRead> reads;
  private Optional<StackState> state;
  private int attempt = 1;

  /// The stack or its variables have changed since they were read. Nothing was written.
  public static final class OutdatedPlan extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public OutdatedPlan() {
      super("the plan is outdated", null, false, false);
    }
  }

  /// @param reads those that fill the snapshot each time
  public StackBasis(SwarmSnapshot snapshot, String stack, Collection<StackRead> reads) {
    this.snapshot = snapshot;
    this.stack = stack;
    this.reads = reads;
    this.state = snapshot.load(stack, reads);
  }

  public Optional<String> token() {
    return state.map(StackState::basis);
  }

  /// Renews the snapshot after a long step.
  ///
  /// @throws OutdatedPlan if the stack has changed
  public void requireCurrent() {
    if (state.isEmpty()) {
      snapshot.forget();
    } else if (!snapshot.load(stack, reads).map(StackState::basis).equals(token())) {
      throw new OutdatedPlan();
    }
  }

  /// Takes the stack as it is now, if it has exactly these services. That allows for the command's
  /// own removals.
  ///
  /// @throws OutdatedPlan if anything else has changed
  public void requireServices(ProjectContext context, List<Service> staying) {
    snapshot.forget();
    var now = state.flatMap(_ -> snapshot.load(stack, reads));
    if (!versions(context.get(ServicesApi.ofStack(stack))).equals(versions(staying))
        || (now.isPresent() && rival(state.get(), now.get(), _ -> false).isPresent())) {
      throw new OutdatedPlan();
    }
    state = now;
  }

  private static Map<String, ServiceSpec> versions(List<Service> services) {
    return services.stream().collect(Collectors.toMap(Service::id, Service::spec));
  }

  /// Takes the stack as it is now, for a new plan.
  ///
  /// @param isIncluded whether the command's own code is known to contain that of a source
  /// @throws UserError if other code was deployed meanwhile
  public void renew(Predicate<RevisionSource> isIncluded) {
    var before = state;
    state = snapshot.load(stack, reads);
    if (before.isPresent() && state.isPresent()) {
      rival(before.get(), state.get(), isIncluded)
          .ifPresent(other -> {
            throw new UserError(
                Exit.CONFLICT,
                "%s was %s while this command ran (%s); nothing was changed"
                    .formatted(
                        stack,
                        other.cause() == DeploymentCause.ROLLBACK ? "rolled back" : "deployed",
                        describe(other)),
                "see `skep releases -p %s`; to replace it with your version, run this command again"
                    .formatted(stack));
          });
    }
  }

  /// The same after an [OutdatedPlan].
  ///
  /// @throws UserError also if that has happened too often
  public void retry(Predicate<RevisionSource> isIncluded) {
    renew(isIncluded);
    if (++attempt > ATTEMPTS) {
      throw new UserError(
          Exit.CONFLICT,
          "%s has changed during each of %d attempts; nothing was changed"
              .formatted(stack, ATTEMPTS),
          "`skep changes` shows who changes it; then run this command again");
    }
  }

  /// The newest deployment since `before` whose code a write would undo.
  static Optional<Deployment> rival(
      StackState before, StackState now, Predicate<RevisionSource> isIncluded) {
    var known = before.deployments().stream().map(Deployment::id).toList();
    var added =
        now.deployments().reversed().stream().filter(each -> !known.contains(each.id())).toList();
    var rival =
        added.stream()
            .filter(each -> each.changesServices() && each.cause() != DeploymentCause.EDIT)
            .filter(each -> !isIncluded.test(each.source()))
            .findFirst();
    // If all that are kept are new, a rival may be among those that were dropped.
    return rival.isEmpty() && added.size() >= Deployments.COUNT_MAX
        ? Optional.of(added.getFirst())
        : rival;
  }

  /// Returns the last deployment that changed the services' code and was not rolled back
  /// automatically.
  public Optional<Deployment> runningCode() {
    return state.stream()
        .flatMap(it -> it.deployments().reversed().stream())
        .filter(each -> each.changesServices() && each.cause() != DeploymentCause.EDIT)
        // The rollback of one service leaves the code of the others.
        .filter(each -> !each.source().equals(RevisionSource.NONE.withRollback(true)))
        .filter(each -> each.verdict() != Deployment.DeploymentVerdict.ROLLED_BACK)
        .findFirst();
  }

  /// `release 7, commit 1a2b3c4 of Ann, by ci`
  public static String describe(Deployment deployment) {
    var parts = new ArrayList<>(List.of("release " + deployment.revision()));
    var source = deployment.source();
    if (!source.commit().isEmpty()) {
      parts.add(
          "commit "
              + source.shortCommit()
              + (source.author().isEmpty() ? "" : " of " + source.author()));
    }
    deployment.author().ifPresent(author -> parts.add("by " + author.text()));
    return SafeText.line(String.join(", ", parts));
  }
}
