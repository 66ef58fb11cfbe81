package skep.project.up;

import java.util.List;
import skep.compose.StackSpecs;
import skep.project.files.ProjectFiles;
import skep.protocol.StackDocument.StackChange;

/// The stack that a plan leads to.
///
/// @param specs of the services to deploy
/// @param prepared the same with the withheld services
/// @param changes as the leader foresees them
/// @param files to send
/// @param hasAllServices false if profiles or the choice of services leave some out
/// @param built the names of the services that have `build:`
public record PlannedStack(
    StackSpecs specs,
    StackSpecs prepared,
    PlannedChanges changes,
    KeptChanges kept,
    ProjectFiles files,
    UpRestarts restarts,
    boolean hasAllServices,
    List<String> built) {

  /// Whether the change would name an order if it replaced a running task. Jobs have none, and
  /// restarts are added after the plan.
  public boolean hasOrder(StackChange change) {
    return !restarts.services().containsKey(change.name())
        && changes.deployed().stream()
            .anyMatch(old -> old.id().equals(change.id()) && !old.spec().mode().isJob());
  }

  /// Whether no service is withheld.
  public boolean isWhole() {
    return specs.services().size() == prepared.services().size();
  }
}
