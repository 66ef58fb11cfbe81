package skep.project.up;

import java.util.List;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.StackDocument.StackChanges;

/// What `up` is going to change.
///
/// @param deployed the project's services before
public record PlannedChanges(StackChanges changes, List<Service> deployed) {

  /// Whether this is the first `up` of an unchanged project that an earlier version deployed.
  public boolean onlyAddsLabels() {
    var changed =
        changes.changes().stream().filter(row -> !row.action().equals(StackChange.KEEP)).toList();
    return !changed.isEmpty() && changed.stream().allMatch(this::onlyAddsLabels);
  }

  private boolean onlyAddsLabels(StackChange change) {
    return change.action().equals(StackChange.UPDATE)
        && deployed.stream()
            .anyMatch(old -> old.id().equals(change.id()) && !old.rules().usesProjectFiles())
        && change.details().stream()
            .allMatch(field -> field.startsWith("Labels." + ComposeLabels.MARK));
  }
}
