package skep.tui.screens;

import java.util.List;
import skep.tui.cells.Area;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.model.DashModel;
import skep.tui.model.DemoKeys;
import skep.tui.model.Popup;
import skep.tui.model.Streams;
import skep.tui.screens.KeyHints.Hint;

/// The last lines: what was done, what is being typed, which keys there are.
final class Footer {

  private static final List<Hint> DEMO_HINTS =
      List.of(
          new Hint(DemoKeys.KILL.name(), "kill a node"),
          new Hint(DemoKeys.REVIVE.name(), "revive"),
          new Hint(DemoKeys.PROMPT.name(), "prompt"));

  private Footer() {}

  static void draw(Frame frame, Area whole, DashModel model) {
    int bottom = whole.bottom() - 1;
    int rule = model.usableHeight() - 4;
    frame.horizontal(0, whole.right() - 1, rule);
    int limit = whole.right() - 2;
    if (model.time().isPast()) {
      Line.of(" THE PAST: nothing can be changed here ", Style.MATCH)
          .plus(
              !model.settings().demo().isOn() ? "" : " made up before the demo's start ",
              Style.WARN)
          .draw(frame, 2, rule, limit);
    } else if (model.settings().demo().isOn()) {
      int x = frame.put(2, rule, " DEMO: containers are simulated  ", Style.WARN);
      frame.put(
          x,
          rule,
          limit,
          " ".repeat(DEMO_HINTS.stream().mapToInt(Hint::width).sum() - 1),
          Style.PLAIN);
      KeyHints.draw(frame, x, rule, limit, DEMO_HINTS);
    }
    forwards(frame, rule, limit, model);
    CommandRows.drawOthers(frame, rule, limit, model);
    switch (model.popup()) {
      case Popup.Command prompt ->
          Prompts.command(frame, new Area(2, bottom - 2, limit - 2, 1), prompt);
      case Popup.FilterPrompt prompt ->
          Prompts.filter(frame, new Area(2, bottom - 2, limit - 2, 1), prompt);
      case Popup.SearchPrompt prompt ->
          Prompts.search(frame, new Area(2, bottom - 2, limit - 2, 1), prompt);
      case Popup.LogPrompt prompt ->
          Prompts.log(frame, new Area(2, bottom - 2, limit - 2, 1), prompt);
      default -> CommandRows.drawLast(frame, rule, limit, model);
    }
    KeyHints.draw(frame, 2, bottom - 1, limit, KeyHints.of(model));
  }

  /// Names the forwards that run, at the right end of the line above the footer.
  private static void forwards(Frame frame, int y, int limit, DashModel model) {
    var ports =
        Streams.forwards(model).stream()
            .map(it ->
                model.streams().getOrDefault(it, List.of()).stream()
                    .findFirst()
                    .orElse(it + " ..."))
            .toList();
    if (!ports.isEmpty()) {
      var line =
          Line.of(" " + String.join(", ", ports) + "  ", Style.ACCENT)
              .plus(model.keys().key(Action.Do.INTERRUPT), Style.KEY)
              .plus(" ends ", Style.DIM);
      line.draw(frame, Math.max(2, limit - line.width()), y, limit);
    }
  }
}
