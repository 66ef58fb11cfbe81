package skep.tui.screens;

import java.util.ArrayList;
import java.util.List;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.DaemonConnection.LossKind;
import skep.tui.cells.Area;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.model.DashModel;

/// The screens without data: the welcome, the wait for the first response, and an outage.
final class StartScreen {
  /// A skep is a beehive of straw.
  private static final List<String> HIVE =
      List.of("    ▃▅▆▆▅▃", "  ▄▆▆▆▆▆▆▆▆▄", " ▆▆▆▆▆▆▆▆▆▆▆▆", " ▆▆▆▆▆  ▆▆▆▆▆", "");

  private StartScreen() {}

  static void draw(Frame frame, Area area, DashModel model) {
    var lines = new ArrayList<Line>();
    var context = model.settings().context();
    var name = context.isEmpty() ? "this host's daemon" : context;
    switch (model.swarm().connection()) {
      case DaemonConnection.Lost lost when model.isWelcome() -> welcome(lines, area, model, lost);
      case DaemonConnection.Lost lost when lost.kind() == LossKind.TOO_OLD -> {
        add(lines, area, "The swarm needs an upgrade", Style.STRONG);
        add(lines, area, lost.why(), Style.BAD);
      }
      case DaemonConnection.Lost lost -> {
        boolean isRefused = lost.kind() == LossKind.REFUSED;
        var hint = model.setup().expectsSwarm() ? model.settings().hint() : "start `skep daemon`";
        add(lines, area, (isRefused ? "Refused by " : "Cannot reach ") + name, Style.STRONG);
        add(lines, area, lost.why(), Style.BAD);
        add(lines, area, "Next: " + (isRefused ? "`skep doctor` there" : hint), Style.ACCENT);
        lines.add(Line.of("This screen keeps trying.", Style.DIM));
      }
      case DaemonConnection.Live live when !live.withheld().isEmpty() -> {
        add(lines, area, "This node may not show the swarm", Style.STRONG);
        add(lines, area, live.withheld(), Style.BAD);
      }
      default -> add(lines, area, "connecting to " + name + " ...", Style.DIM);
    }
    if (lines.size() > area.height()) {
      lines.removeIf(Line.EMPTY::equals);
    }
    int width = lines.stream().mapToInt(Line::width).max().orElse(0);
    var block = area.inset(2, 0).centred(width, lines.size());
    for (int i = 0; i < block.height(); i++) {
      lines.get(i).draw(frame, block.x(), block.y() + i, block.right());
    }
  }

  private static void welcome(
      List<Line> lines, Area area, DashModel model, DaemonConnection.Lost lost) {
    var known = String.join(" or ", model.setup().contexts());
    var none = known.isEmpty() ? "There is no swarm here yet." : "No swarm is selected.";
    var prompt = model.keys().key(Action.Do.COMMAND);
    var connect = known.isEmpty() ? "context create NAME --host ssh://USER@HOST" : "contexts";
    lines.add(Line.of("Welcome to skep", Style.TITLE));
    add(lines, area, lost.kind() == LossKind.REFUSED ? lost.why() : none, Style.DIM);
    offer(lines, "Make a swarm of your hosts", "press", model.keys().key(Action.Do.ACTIONS));
    offer(lines, "Try a simulated swarm, without Docker", "leave, and run", "skep demo");
    offer(lines, "Connect to " + (known.isEmpty() ? "a swarm" : known), "type", prompt + connect);
    if (known.isEmpty()) {
      lines.set(lines.size() - 1, step("then", prompt + "context use NAME"));
    }
    if (lines.size() + HIVE.size() < area.height()) {
      lines.addAll(0, HIVE.stream().map(row -> Line.of(row, Style.YELLOW)).toList());
    }
  }

  private static void offer(List<Line> lines, String title, String verb, String keys) {
    lines.addAll(List.of(Line.of(title), step(verb, keys), Line.EMPTY));
  }

  private static Line step(String verb, String keys) {
    return Line.of("  " + verb + " ", Style.DIM).plus(keys, Style.KEY);
  }

  /// Adds a paragraph. A long one is cut, so that the next step stays on the screen.
  private static void add(List<Line> lines, Area area, String text, Style style) {
    var rows = TablePane.wrapped(text, area.width() - 8).stream().limit(area.height() / 2);
    rows.forEach(row -> lines.add(Line.of(row, style)));
    lines.add(Line.EMPTY);
  }
}
