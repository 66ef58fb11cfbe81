package skep.health;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.health.FieldChange.ChangeVerb;
import skep.model.ComposeOrder;
import skep.model.RolloutLabels;

/// Turns the changes of a spec back into the edits of its Compose file. A spec has defaults that
/// the file does not name, and labels that record what the file has left out.
///
/// @param changes all changes of one service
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

  /// Returns the settings of an added or removed section that are not defaults, or the bare section
  /// if all of them are.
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

  /// Shows a changed order as added or removed if the file has begun or ceased to name one. A spec
  /// has stop-first where its file names no order.
  private FieldChange order(FieldChange order) {
    var label = openOrder(order);
    if (label.isEmpty() || !order.hasValues()) {
      return order;
    }
    return label.get().verb() == ChangeVerb.ADDED
        ? new FieldChange(order.path(), ChangeVerb.REMOVED, order.before(), FieldChange.NONE)
        : new FieldChange(order.path(), ChangeVerb.ADDED, FieldChange.NONE, order.after());
  }

  /// Returns the change of the label which records that the file names no order in the section of
  /// `change`.
  private Optional<FieldChange> openOrder(FieldChange change) {
    boolean isUpdate = change.path().startsWith("UpdateConfig");
    var path = LABELS + (isUpdate ? RolloutLabels.UPDATE_ORDER : RolloutLabels.ROLLBACK_ORDER);
    return changes.stream().filter(it -> it.path().equals(path)).findFirst();
  }

  /// Some labels record whether the file has a setting. This method shows a change of such a label
  /// as a change of the setting, unless another change already covers that setting.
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
