package skep.shell.project;

import java.util.List;
import skep.client.StackDocument.StackChange;
import skep.client.StackDocument.StackChanges;
import skep.model.ComposeLabels;
import skep.model.Service;
import skep.shell.kit.CommandContext;
import skep.shell.stack.StackDeploy;

/// What `up` is going to change.
///
/// @param deployed the project's services before
record UpPlan(String project, StackChanges changes, List<Service> deployed) {

  /// Whether this is the first `up` of an unchanged project that an earlier version deployed.
  boolean onlyAddsLabels() {
    var changed =
        changes.changes().stream().filter(row -> !row.action().equals(StackChange.KEEP)).toList();
    return !changed.isEmpty() && changed.stream().allMatch(this::onlyAddsLabels);
  }

  private boolean onlyAddsLabels(StackChange change) {
    return change.action().equals(StackChange.UPDATE)
        && deployed.stream()
            .anyMatch(old -> old.id().equals(change.id()) && !ComposeLabels.isMarked(old.labels()))
        && change.details().stream()
            .allMatch(field -> field.startsWith("Labels." + ComposeLabels.MARK));
  }

  /// @param upToDate the line for a plan without changes
  void show(CommandContext context, boolean isDry, String upToDate) {
    if (changes.changes().isEmpty()) {
      context.line(upToDate);
    } else if (onlyAddsLabels()) {
      context.line(
          "%s is unchanged: its services %s the %s labels, which select Docker Compose's rules; no task is replaced"
              .formatted(project, isDry ? "would only get" : "only get", ComposeLabels.MARK));
    } else {
      var shown = changes.changes().stream().map(this::inPlainWords).toList();
      StackDeploy.show(
          context,
          new StackChanges(shown, changes.unchanged(), changes.warnings()),
          isDry ? "WOULD" : "PLAN");
    }
  }

  private StackChange inPlainWords(StackChange change) {
    return onlyAddsLabels(change)
        ? new StackChange(
            change.action(),
            change.kind(),
            change.id(),
            change.name(),
            List.of(
                "only gets the %s labels; its running tasks stay".formatted(ComposeLabels.MARK)))
        : change;
  }
}
