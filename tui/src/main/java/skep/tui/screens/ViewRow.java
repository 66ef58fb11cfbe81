package skep.tui.screens;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import skep.tui.cells.Area;
import skep.tui.cells.ClickTarget;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.model.DashModel;
import skep.tui.model.RecoveryAdvice;
import skep.tui.model.View;

/// The views and their keys, in the bottom line of the frame, where they take no row from a list.
final class ViewRow {
  private static final String WORDS =
      "overview nodes services tasks ingress events managers ops map volumes contexts views";

  /// The order in which views leave a row that is too long. The current view stays.
  private static final String DROPPED = "ops managers events ingress tasks contexts volumes map";

  private ViewRow() {}

  static void draw(Frame frame, DashModel model) {
    var words = model.swarm().objects().isEmpty() ? "overview contexts" : WORDS;
    var tabs = new LinkedHashMap<String, Line>();
    List.of(words.split(" ")).forEach(word -> tabs.put(word, tab(model, word)));
    var opened =
        model.trail().crumbs().reversed().stream().flatMap(it -> it.view().words().stream());
    var current = opened.filter(tabs::containsKey).findFirst().orElse("views");
    int limit = frame.size().width() - 1;
    for (var word : DROPPED.split(" ", -1)) {
      if (!word.equals(current) && tabs.values().stream().mapToInt(Line::width).sum() >= limit) {
        tabs.remove(word);
      }
    }
    int x = 1;
    for (var tab : tabs.entrySet()) {
      var area = new Area(x, frame.size().height() - 1, tab.getValue().width(), 1);
      x = tab.getValue().draw(frame, x, area.y(), limit);
      frame.click(area, new ClickTarget.ViewName(tab.getKey()));
      if (tab.getKey().equals(current)) {
        frame.choose(area);
      }
    }
  }

  /// A view without a key, or whose digit chooses a way out of a lost quorum, shows its command.
  private static Line tab(DashModel model, String word) {
    var action = word.equals("ops") ? Optional.<Action>of(Action.Go.VIEW_8) : Action.named(word);
    var key = action.map(model.keys()::key).orElse("");
    boolean isTaken =
        model.here().view() == View.OVERVIEW
            && RecoveryAdvice.of(model.swarm(), model.settings()).stream()
                .anyMatch(way -> key.equals(String.valueOf(way.number())));
    return key.isEmpty() || isTaken
        ? Line.of(" " + model.keys().key(Action.Do.COMMAND), Style.KEY).plus(word + " ")
        : Line.of(" " + key, Style.KEY).plus(word.equals("views") ? " more " : " " + word + " ");
  }
}
