package skep.project.up;

import java.util.List;
import skep.common.ProjectContext;
import skep.compose.StackSpecs;
import skep.core.deployments.VisitorTerms;
import skep.project.image.ImagePins;
import skep.project.image.ImagePins.Resolve;
import skep.project.stack.StackBasis;
import skep.project.stack.StackBasis.OutdatedPlan;
import skep.project.stack.StackWrite;
import skep.project.stack.SwarmSnapshot;
import skep.protocol.StackDocument.StackChanges;

/// Deploys a stack by Swarm's rules: nothing is built, and no file is sent.
///
/// @param sendsLogins whether the specs get the user's registry logins
/// @param prunes whether to remove what is in no file
/// @param interrupts whether a running one-shot of an earlier deployment is stopped
public record StackUpdate(
    Resolve resolve, boolean sendsLogins, boolean prunes, boolean interrupts, boolean isDry) {

  /// @throws UserError if files were deployed meanwhile, for these have no commit to compare
  public StackChanges deploy(ProjectContext context, StackSpecs specs) {
    if (isDry) {
      return StepExecutor.deploy(context, write(context, specs));
    }
    var basis = new StackBasis(new SwarmSnapshot(context), specs.stack(), List.of());
    while (true) {
      try {
        return StepExecutor.deploy(context, write(context, specs).plannedOn(basis));
      } catch (OutdatedPlan _) {
        basis.retry(_ -> false);
      }
    }
  }

  private StackWrite write(ProjectContext context, StackSpecs specs) {
    var pins = new ImagePins(context, sendsLogins, "--resolve-image never");
    return new StackWrite(pins.pinned(specs, resolve))
        .judgedBy(VisitorTerms.VERDICT_ONLY)
        .pruning(prunes, List.of())
        .interrupting(interrupts)
        .dry(isDry);
  }
}
