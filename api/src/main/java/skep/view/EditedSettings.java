package skep.view;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.model.ComposeOrder;
import skep.model.RolloutLabels;
import skep.view.FieldChange.ChangeVerb;

/// Turns the changes of a spec back into the edits of its Compose file. A spec has defaults that
/// the file does not name, and labels that record what the file has left out.
///
/// @param changes all that one service has
record EditedSettings(List<FieldChange> changes) {
  private static final String LABELS = "Labels.";

  Stream<FieldChange> edits() {
    return changes.stream().flatMap(this::edits);
  }

  private Stream<FieldChange> edits(FieldChange change) {
    return switch (change.path()) {
      case "UpdateConfig", "RollbackConfig" -> withoutDefaults(change);
      case "UpdateConfig.Order", "RollbackConfig.Order" -> Stream.of(order(change));
      case LABELS + RolloutLabels.UPDATE_ORDER -> unlessShown("UpdateConfig.Order", change);
      case LABELS + RolloutLabels.ROLLBACK_ORDER -> unlessShown("RollbackConfig.Order", change);
      case LABELS + ComposeOrder.ONE_SHOT ->
          change.verb() == ChangeVerb.CHANGED
              ? unlessShown("RestartPolicy", change)
              : Stream.of(change);
      default -> Stream.of(change);
    };
  }

  /// The settings of a section that has come or gone, or the section if it has only defaults.
  private Stream<FieldChange> withoutDefaults(FieldChange section) {
    var defaults =
        "Parallelism=1|FailureAction=pause"
            + (openOrder(section).isPresent() ? "|Order=stop-first" : "");
    var given =
        section.fields().stream()
            .filter(it -> !(it.path() + "=" + it.value()).matches("\\w+\\.(" + defaults + ")"))
            .toList();
    return given.isEmpty() ? Stream.of(section.withoutValues()) : given.stream();
  }

  /// A spec says stop-first where its file names no order.
  private FieldChange order(FieldChange order) {
    var label = openOrder(order);
    if (label.isEmpty() || !order.hasValues()) {
      return order;
    }
    return label.get().verb() == ChangeVerb.ADDED
        ? new FieldChange(order.path(), ChangeVerb.REMOVED, order.before(), FieldChange.NONE)
        : new FieldChange(order.path(), ChangeVerb.ADDED, FieldChange.NONE, order.after());
  }

  /// The change of the label which says that the section of `change` names no order.
  private Optional<FieldChange> openOrder(FieldChange change) {
    boolean isUpdate = change.path().startsWith("UpdateConfig");
    var path = LABELS + (isUpdate ? RolloutLabels.UPDATE_ORDER : RolloutLabels.ROLLBACK_ORDER);
    return changes.stream().filter(it -> it.path().equals(path)).findFirst();
  }

  /// Shows a label that records whether the file has a setting as a change of that setting, unless
  /// another line is about the setting.
  private Stream<FieldChange> unlessShown(String setting, FieldChange label) {
    if (changes.stream()
        .anyMatch(it -> setting.startsWith(it.path()) || it.path().startsWith(setting))) {
      return Stream.empty();
    }
    boolean isGone = List.of(RolloutLabels.AUTO, ComposeOrder.ONCE).contains(label.after());
    var verb = isGone ? ChangeVerb.REMOVED : ChangeVerb.ADDED;
    return Stream.of(
        new FieldChange(setting, label.hasValues() ? verb : ChangeVerb.CHANGED, "", ""));
  }
}
