package skep.project.up;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.ComposeFaults.ComposeException;
import skep.model.Service;
import skep.project.restore.ProjectRestore;
import skep.project.restore.ProjectRestore.RestoreOptions;
import skep.project.stack.FileFaults;
import skep.project.stack.StackBasis.OutdatedPlan;
import skep.project.up.PlanningContext.OpenQuestion;

/// Deploys a Compose project: it has [UpPlanner] plan, asks the user the open questions, and has
/// [StepExecutor] perform the steps, until a plan has deployed. Used for one run.
public final class ProjectUp {
  private final UpTarget target;
  private final UpOptions options;
  private final PlanningContext planning;
  private final UpFacts facts;
  private final StepExecutor executor;

  /// Empty when the swarm was read again.
  private Optional<UpPlanner> planner = Optional.empty();

  private Optional<RestoreOptions> restore = Optional.empty();

  /// @param removal removes the containers of services, for [UpStep.RemoveContainers]
  public ProjectUp(UpTarget target, UpOptions options, Consumer<List<Service>> removal) {
    this.target = target;
    this.options = options;
    this.planning = new PlanningContext(target.context());
    this.facts = UpFacts.of(planning, target, options);
    this.executor = new StepExecutor(new StepExecutor.UpParts(target, facts.images(), removal));
  }

  /// @param announce gets each plan before its steps are performed
  /// @param show gets it next, once the containers that it replaces are removed
  /// @return empty for a dry run
  /// @throws UserError for a refusal, or if other code was deployed meanwhile
  public Optional<UpResult> run(Consumer<UpPlan> announce, Consumer<UpPlan> show) {
    try {
      if (options.restore().isPresent()) {
        var context = target.context();
        restore =
            Optional.of(
                ProjectRestore.variables(
                    context,
                    write -> StepExecutor.deploy(context, write),
                    options.restore().get(),
                    target.given(),
                    target.variables()));
      }
      return deploy(announce, show);
    } catch (ComposeException e) {
      throw notingRemoval(FileFaults.refused(target.context(), e));
    } catch (UserError e) {
      throw notingRemoval(e);
    }
  }

  private Optional<UpResult> deploy(Consumer<UpPlan> announce, Consumer<UpPlan> show)
      throws ComposeException {
    while (true) {
      Optional<PlannedStack> shown = Optional.empty();
      try {
        var plan = plan();
        announce.accept(plan);
        // Compose's progress lines come before the plan. A dry run prints them too.
        var _ = executor.perform(plan.steps(UpStep.RemoveContainers.class::isInstance));
        show.accept(plan);
        shown = plan.stack();
        if (options.isDry()) {
          // Only a restore knows what it would do.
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
          return Optional.of(
              new UpResult(stack, stack.specs(), changes.get(), executor.restarted()));
        }
        prepareNext(plan);
      } catch (OutdatedPlan _) {
        planner = Optional.empty();
        target.retry();
        shown.ifPresent(
            stack ->
                planning
                    .ui()
                    .warn(
                        "note: %s has changed meanwhile; planning again"
                            .formatted(stack.specs().stack())));
      }
    }
  }

  private UpPlan plan() throws ComposeException {
    while (true) {
      try {
        if (planner.isEmpty()) {
          planner = Optional.of(new UpPlanner(facts, options));
        }
        return planner.get().plan(restore);
      } catch (OpenQuestion open) {
        planning.settle(open.question);
        target.beforeNextPlan();
      }
    }
  }

  /// After a build the guards still hold, unless the stack has changed.
  private void prepareNext(UpPlan done) {
    for (var step : done.steps()) {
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

  /// Refusals say that nothing was changed, which after a removal is not the whole truth.
  private UserError notingRemoval(UserError e) {
    if (executor.removed().isEmpty()
        || e.exit() == Exit.TIMED_OUT
        || e.exit() == Exit.INTERRUPTED) {
      return e;
    }
    return new UserError(
        e.exit(),
        "%s was removed, and its data is kept. Then the next step failed: %s"
            .formatted(String.join(", ", executor.removed()), e.getMessage()),
        e.hint().replace("nothing was changed", "nothing else was changed"));
  }
}
