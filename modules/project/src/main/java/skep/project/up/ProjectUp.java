package skep.project.up;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.ComposeFaults.ComposeException;
import skep.model.Service;
import skep.project.restore.ProjectRestore;
import skep.project.restore.ProjectRestore.RestoreOptions;
import skep.project.stack.FileFaults;
import skep.project.stack.StackBasis.OutdatedPlan;
import skep.project.up.PlanningContext.OpenQuestion;
import skep.text.Failures;

/// Deploys a Compose project by alternating between planning and executing.
///
/// The shell's `UpRun` calls [#run]. In each round, [UpPlanner] makes a plan and [StepExecutor]
/// performs the plan's steps. The loop ends when a step has deployed the stack.
///
/// Another plan is needed in three cases:
///
/// - The planner needs an answer, for example from the user. This class gets the answer and keeps
///   it for all later plans.
/// - The plan ended at a step whose result the remaining steps depend on: a build, a pull, a
///   restore or a removal.
/// - Somebody else changed the stack after it was read ([OutdatedPlan]). This class reads the swarm
///   again and retries, up to a limit. It gives up at once if the other change deployed code that
///   this run would overwrite.
///
/// A dry run ends after the first plan. An instance serves one run and is not thread-safe.
public final class ProjectUp {
  private final UpTarget target;
  private final UpOptions options;
  private final PlanningContext planContext;
  private final UpFacts facts;
  private final StepExecutor executor;

  /// The planner for the current snapshot of the swarm. It is empty before the first plan and after
  /// the swarm has been read again, so that a new planner repeats all checks.
  private Optional<UpPlanner> planner = Optional.empty();

  /// The restore that `--restore` asks for, until that restore has been performed.
  private Optional<RestoreOptions> restore = Optional.empty();

  /// Prepares a run without changing anything.
  ///
  /// @param removal removes the containers of the given services, for [UpStep.RemoveContainers]
  public ProjectUp(UpTarget target, UpOptions options, Consumer<List<Service>> removal) {
    this.target = target;
    this.options = options;
    this.planContext = new PlanningContext(target.context());
    this.facts = UpFacts.of(planContext, target, options);
    this.executor = new StepExecutor(new StepExecutor.UpParts(target, facts.images(), removal));
  }

  /// Plans and performs steps until the leader has accepted the deployment. Does not wait for the
  /// rollout.
  ///
  /// @param announce receives each plan before any of the plan's steps run
  /// @param show receives the same plan after its [UpStep.RemoveContainers] steps and before its
  ///   other steps
  /// @return the accepted deployment, or empty for a dry run
  /// @throws UserError if the deployment is refused, or if somebody has deployed other code
  ///   meanwhile
  public Optional<UpResult> run(Consumer<UpPlan> announce, Consumer<UpPlan> show) {
    try {
      if (options.restore().isPresent()) {
        restore =
            Optional.of(
                ProjectRestore.variables(
                    target.context(),
                    executor::storeForRestore,
                    options.restore().get(),
                    target.given(),
                    target.variables()));
      }
      return deploy(announce, show);
    } catch (ComposeException e) {
      throw withEarlierChanges(FileFaults.refused(target.context(), e));
    } catch (UserError e) {
      throw withEarlierChanges(e);
    } catch (ApiException e) {
      if (!hasChangedSwarm()) {
        throw e;
      }
      throw new ApiException(
          e.status(),
          corrected(Failures.message(e)),
          e.kind().orElse(""),
          corrected(e.hint().orElse("")));
    }
  }

  private Optional<UpResult> deploy(Consumer<UpPlan> announce, Consumer<UpPlan> show)
      throws ComposeException {
    while (true) {
      Optional<PlannedStack> shownStack = Optional.empty();
      try {
        var plan = plan();
        announce.accept(plan);
        // Remove containers first, because Compose's progress lines about the removal must appear
        // before the plan. In a dry run this step only prints those lines.
        var _ = executor.perform(plan.steps(UpStep.RemoveContainers.class::isInstance));
        show.accept(plan);
        shownStack = plan.stack();
        if (options.isDry()) {
          // The plan does not say what a restore would do. Run the restore step, which in a dry run
          // only prints what it would restore.
          var restores = plan.steps(UpStep.RestoreData.class::isInstance);
          var _ = executor.perform(restores);
          if (!restores.isEmpty()) {
            target
                .context()
                .warn(
                    "note: `up` would then plan and deploy the services; `skep up --dry-run`"
                        + " without --restore shows them");
          }
          return Optional.empty();
        }
        var changes = executor.perform(plan.steps(it -> !(it instanceof UpStep.RemoveContainers)));
        if (changes.isPresent()) {
          changes.get().warnings().forEach(it -> target.context().warn("warning: " + it));
          var stack = plan.stack().orElseThrow();
          return Optional.of(new UpResult(stack, stack.specs(), changes.get()));
        }
        prepareNextPlan(plan);
      } catch (OutdatedPlan _) {
        planner = Optional.empty();
        target.retry();
        shownStack.ifPresent(stack ->
            planContext
                .ui()
                .warn(
                    "note: %s has changed meanwhile; planning again"
                        .formatted(stack.specs().stack())));
      }
    }
  }

  /// Returns the next plan. Whenever the planner stops with a question, gets the answer and plans
  /// again.
  private UpPlan plan() throws ComposeException {
    while (true) {
      try {
        if (planner.isEmpty()) {
          planner = Optional.of(new UpPlanner(facts, options));
        }
        return planner.get().plan(restore);
      } catch (OpenQuestion open) {
        planContext.settle(open.question);
        target.beforeNextPlan();
      }
    }
  }

  /// Prepares the next round after a plan that did not deploy the stack.
  ///
  /// A plan with a [UpStep.PlanAgain] step has changed the swarm, so the swarm is read again for a
  /// new planner. Any other plan has only built or pulled images. The current planner's checks then
  /// still hold, unless somebody else has changed the stack.
  ///
  /// @throws OutdatedPlan if the stack has changed during the build or pull
  private void prepareNextPlan(UpPlan performed) {
    for (var step : performed.steps()) {
      if (step instanceof UpStep.PlanAgain(var keptImages)) {
        facts.images().keep(keptImages);
        restore = Optional.empty();
        planner = Optional.empty();
        target.readAgain();
        return;
      }
    }
    target.requireCurrent();
  }

  /// Corrects the error's text, and adds which services this run has already removed.
  private UserError withEarlierChanges(UserError e) {
    if (!hasChangedSwarm()) {
      return e;
    }
    var message = corrected(String.valueOf(e.getMessage()));
    if (!executor.removed().isEmpty()
        && e.exit() != Exit.TIMED_OUT
        && e.exit() != Exit.INTERRUPTED) {
      message =
          "%s was removed, and its data is kept. Then the next step failed: %s"
              .formatted(String.join(", ", executor.removed()), message);
    }
    return new UserError(e.exit(), message, corrected(e.hint()));
  }

  /// Most refusals say "nothing was changed", which is false after a removal or a restore.
  private String corrected(String text) {
    var truth = executor.hasBegunRestore() ? "nothing was deployed" : "nothing else was changed";
    return text.replace("nothing was changed", truth);
  }

  private boolean hasChangedSwarm() {
    return executor.hasBegunRestore() || !executor.removed().isEmpty();
  }
}
