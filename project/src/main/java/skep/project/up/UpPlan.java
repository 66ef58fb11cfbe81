package skep.project.up;

import skep.compose.StackSpecs;
import skep.project.files.ProjectFiles;

/// What `up` is going to do. Nothing has been written for it, except images.
///
/// @param specs of the services to deploy
/// @param prepared the same with the withheld services
/// @param changes as the leader foresees them
/// @param files to send
/// @param hasAllServices false if profiles or the choice of services leave some out
public record UpPlan(
    StackSpecs specs,
    StackSpecs prepared,
    PlannedChanges changes,
    KeptChanges kept,
    ProjectFiles files,
    UpRestarts restarts,
    boolean hasAllServices) {

  /// Whether no service is withheld.
  public boolean isWhole() {
    return specs.services().size() == prepared.services().size();
  }
}
