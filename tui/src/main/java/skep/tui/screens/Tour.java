package skep.tui.screens;

import java.util.List;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.keys.KeyMap;

/// First steps for a new user, in six lines.
final class Tour {
  private Tour() {}

  /// @param isEmpty whether the swarm has no services
  static List<Line> lines(KeyMap keys, boolean isEmpty) {
    return List.of(
        line(
            keys.key(Action.Do.COMMAND),
            isEmpty
                ? "service create --name web -p 80:80 nginx"
                : "runs any command of skep, such as status"),
        line(
            keys.key(Action.Go.OPEN),
            "opens what the cursor is on, %s goes back".formatted(keys.key(Action.Go.BACK))),
        line(
            keys.key(Action.Inspect.WHY),
            "says why it does not run, %s shows its log".formatted(keys.key(Action.Inspect.LOGS))),
        line(
            keys.key(Action.Do.ACTIONS),
            isEmpty
                ? "deploys this directory's Compose project"
                : "changes it, and asks before it does"),
        line("0-9", "all views; nodes, services, tasks, ports, map"),
        line(
            keys.key(Action.Do.HELP),
            "lists all keys, and %s leaves".formatted(keys.key(Action.Do.QUIT))));
  }

  private static Line line(String key, String does) {
    return Line.of("  %-6s".formatted(key), Style.KEY).plus(does);
  }
}
