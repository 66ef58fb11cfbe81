package skep.tui.model;

import skep.tui.cells.Style;
import skep.tui.keys.Key;
import skep.tui.model.DashUpdate.DashStep;

/// Opens the output of a command, and handles the keys of its window.
final class CommandWindowKeys {
  private static final int PAGE = 10;

  private CommandWindowKeys() {}

  /// Shows the most urgent command. If it is the only one and has ended, its output opens as a
  /// view, which can be searched.
  static DashModel open(DashModel model) {
    var all = model.runs().byUrgency();
    if (all.isEmpty()) {
      return model.saying("no command was run yet", Style.DIM);
    }
    var first = all.getFirst();
    if (first.isRunning() || all.size() > 1) {
      return model.withPopup(Popup.CommandWindow.of(first.id()));
    }
    return first.lines().isEmpty()
        ? read(model, first).saying("the last command has printed nothing", Style.DIM)
        : asView(model, first);
  }

  static DashModel asView(DashModel model, Transcript run) {
    var text = new Place.Text(run.title(model), run.lines());
    return read(model, run).withTrail(model.trail().down(Place.of(View.OUTPUT, text)));
  }

  private static DashModel read(DashModel model, Transcript run) {
    return model.withRun(run.id(), it -> it.withIsUnread(false).withIsWatched(false));
  }

  /// The window stays after an answer, so that a password that is typed early reaches no view.
  static DashStep pressed(DashModel model, Popup.CommandWindow window, Key key) {
    var run = model.openRun().orElseThrow();
    int rows =
        switch (key.name()) {
          case "Up" -> 1;
          case "Down" -> -1;
          case "PageUp" -> PAGE;
          case "PageDown" -> -PAGE;
          default -> 0;
        };
    if (rows != 0) {
      int back = Math.clamp((long) window.back() + rows, 0, run.lines().size());
      return DashStep.of(model.withPopup(new Popup.CommandWindow(run.id(), window.line(), back)));
    }
    var all = model.runs().all();
    if (key.name().equals("Tab") && all.size() > 1) {
      var next = all.get((all.indexOf(run) + 1) % all.size());
      return DashStep.of(read(model, run).withPopup(Popup.CommandWindow.of(next.id())));
    }
    boolean isEscape = key.name().equals("Esc");
    if (run.question().isEmpty()) {
      boolean closes = isEscape || (key.equals(Key.ENTER) && !run.isRunning());
      return DashStep.of(closes ? read(model, run).withPopup(Popup.NONE) : model);
    }
    if (isEscape) {
      return stop(model, run);
    }
    if (!key.equals(Key.ENTER)) {
      return DashStep.of(
          model.withPopup(new Popup.CommandWindow(run.id(), window.line().typed(key), 0)));
    }
    if (CommandRuns.isRefused(model, run.command())) {
      return DashStep.of(model.saying("read-only: Esc stops this command", Style.BAD));
    }
    var answer = window.line().text();
    return DashStep.of(
        model
            .withRun(run.id(), it -> it.answered(answer))
            .withPopup(Popup.CommandWindow.of(run.id())),
        new DashCall.Answer(run.id(), answer));
  }

  static DashStep stop(DashModel model, Transcript run) {
    return DashStep.of(
        model.withRun(run.id(), Transcript::stopping).withPopup(Popup.NONE),
        new DashCall.Stop(run.id()));
  }
}
