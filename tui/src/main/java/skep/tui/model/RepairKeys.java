package skep.tui.model;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import skep.tui.cells.Style;
import skep.tui.keys.Key;
import skep.tui.lists.Ref;
import skep.tui.lists.RepairStep;
import skep.tui.lists.TroubleTable;
import skep.tui.lists.TroubleTable.Trouble;
import skep.tui.model.DashUpdate.DashStep;
import skep.tui.resources.ProposedAction;

/// The window that lists what can be done about an object's problems, and starts the chosen step.
public final class RepairKeys {
  /// The number of steps that have a key.
  public static final int DIGITS = 9;

  private RepairKeys() {}

  public static List<Trouble> troubles(DashModel model, Ref about) {
    return TroubleTable.of(model.dashRows()).items().stream()
        .filter(row -> row.about().equals(about))
        .toList();
  }

  public static List<RepairStep> steps(DashModel model, Ref about) {
    return troubles(model, about).stream()
        .flatMap(row -> row.repair().steps().stream())
        .distinct()
        .toList();
  }

  /// Shows the window. Steps that were `offered` keep their digits, and new ones get the next.
  private static DashModel showing(DashModel model, Ref about, List<RepairStep> offered) {
    var byCommand = new LinkedHashMap<String, RepairStep>();
    offered.forEach(step -> byCommand.put(step.command(), step));
    steps(model, about).forEach(step -> byCommand.put(step.command(), step));
    return model.withPopup(new Popup.Repair(about, List.copyOf(byCommand.values())));
  }

  /// Returns why the step cannot be taken now, or an empty text.
  public static String refusal(DashModel model, RepairStep step) {
    if (model.popup() instanceof Popup.Repair(var about, _)
        && !steps(model, about).contains(step)) {
      return "this step no longer applies";
    }
    // A bootstrap command would act on the user's real swarm.
    if (model.settings().demo().isOn() && step.command().startsWith("bootstrap ")) {
      return "not in the demo";
    }
    var forbidden = model.dashRows().rights().toTake(step);
    return forbidden.isEmpty() ? Menus.selection(model, List.of()).refusal() : forbidden;
  }

  static DashModel open(DashModel model) {
    return Panes.toRepair(model.dashRows(), model.here())
        .map(about -> showing(model, about, List.of()))
        .orElse(model.saying("nothing is wrong", Style.GOOD));
  }

  static DashStep pressed(DashModel model, Popup.Repair window, Key key) {
    var closed = model.withPopup(Popup.NONE).withRepairing(Optional.empty());
    if (key.name().equals("Esc") || key.name().equals("q")) {
      return DashStep.of(closed);
    }
    var steps = window.offered();
    return IntStream.range(0, steps.size())
        .filter(index -> key.name().equals(String.valueOf(index + 1)))
        .mapToObj(index -> start(model, window.about(), steps.get(index)))
        .findFirst()
        .orElse(DashStep.of(steps.isEmpty() ? closed : model));
  }

  private static DashStep start(DashModel model, Ref about, RepairStep step) {
    var refusal = refusal(model, step);
    if (!refusal.isEmpty()) {
      return DashStep.of(model.saying("not possible: " + refusal, Style.BAD));
    }
    var started = model.withRepairing(Optional.of(about));
    return switch (step.consent()) {
      case ASKS -> CommandRuns.run(started, List.of(step.command()));
      case PLACEHOLDER, BY_HAND -> DashStep.of(started.withPopup(Popup.Command.of(step.command())));
      case CONFIRM, TYPE_NAME ->
          DashStep.of(
              Navigation.take(started, ProposedAction.of(step, Texts.nameOf(model, about))));
      case ROLL_BACK -> DashStep.of(RowKeys.rollBack(started, step.service().orElseThrow(), ""));
    };
  }

  /// Opens the next window after a step's window has closed. The step's running command comes
  /// first. For a node, whose repair takes several steps, the list of the remaining steps follows.
  static DashModel continued(DashModel before, DashModel model) {
    if (model.popup() instanceof Popup.Repair(var about, var offered)) {
      if (!troubles(model, about).isEmpty()) {
        return showing(model, about, offered);
      }
      // The problem of an unreachable manager becomes that of its node when the node is down.
      var names = troubles(before, about).stream().map(Trouble::name).toList();
      var ended = model.withPopup(Popup.NONE).withRepairing(Optional.empty());
      return TroubleTable.of(model.dashRows()).items().stream()
          .filter(row -> names.contains(row.name()))
          .findFirst()
          .map(row -> showing(ended, row.about(), offered))
          .orElse(ended.saying("the problem has ended", Style.GOOD));
    }
    if (model.repairing().isEmpty() || !(model.popup() instanceof Popup.None)) {
      return model;
    }
    if (model.runs().lastId() != before.runs().lastId()) {
      return model.withPopup(Popup.CommandWindow.of(model.runs().lastId()));
    }
    var about = model.repairing().get();
    boolean goesOn =
        about.kind() == Ref.Kind.NODE
            && before.openRun().filter(Transcript::isRunning).isEmpty()
            && !model.settings().isLeaving()
            && !troubles(model, about).isEmpty();
    return goesOn ? showing(model, about, List.of()) : model.withRepairing(Optional.empty());
  }
}
