package skep.tui.screens;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.health.DisplayWidth;
import skep.tui.cells.Area;
import skep.tui.cells.ClickTarget;
import skep.tui.cells.Frame;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.keys.Key;
import skep.tui.lists.Ref;
import skep.tui.model.CommandRuns;
import skep.tui.model.DashModel;
import skep.tui.model.Pane;
import skep.tui.model.Panes;
import skep.tui.model.Popup;
import skep.tui.model.RecoveryAdvice;
import skep.tui.model.RepairKeys;
import skep.tui.model.View;
import skep.tui.model.WorkingKeys;

/// The row of keys in the last line. It offers only keys that work there, the most useful first.
final class KeyHints {
  /// @param keys as pressed
  /// @param isKept whether it stays when not all fit
  record Hint(String keys, String text, boolean isKept) {
    Hint(String keys, String text) {
      this(keys, text, false);
    }

    int width() {
      return DisplayWidth.of(keys) + 1 + DisplayWidth.of(text) + GAP;
    }
  }

  private static final int GAP = 2;

  private final DashModel model;
  private final WorkingKeys working;
  private final List<Hint> hints = new ArrayList<>();

  private KeyHints(DashModel model) {
    this.model = model;
    // The screen of a lost quorum has no cursor.
    var row =
        DashView.showsWaysOut(model)
            ? Optional.<Ref>empty()
            : Panes.chosen(model.dashRows(), model.here());
    this.working = new WorkingKeys(model, row);
  }

  static List<Hint> of(DashModel model) {
    return switch (model.popup()) {
      case Popup.Command prompt when prompt.line().text().startsWith("env set ") ->
          fixed("NAME, Enter: asks for the value without showing it", "Esc: cancel");
      case Popup.Command _ -> fixed("Enter: run", "Tab: complete", "Up: earlier", "Esc: cancel");
      case Popup.None _, Popup.FilterPrompt _, Popup.LogPrompt _
          when model.here().pane() == Pane.LOGS ->
          LogScreen.hints(model);
      case Popup.FilterPrompt _, Popup.LogPrompt _ ->
          fixed("Enter: keep", "Esc: all rows", "!: not", "-l: label=value");
      case Popup.SearchPrompt _ -> fixed("Enter: search the logs of all tasks", "Esc: cancel");
      case Popup.Menu _ -> fixed("letter or Enter: choose (asks first)", "Esc: cancel");
      case Popup.Ask _ -> fixed("Enter: go on (asks first)", "Tab: complete", "Esc: cancel");
      case Popup.CommandWindow _ when model.openRun().orElseThrow().question().isPresent() ->
          fixed("Enter: answer", "Esc: cancel the command");
      case Popup.CommandWindow _ when model.openRun().orElseThrow().isRunning() ->
          List.of(
              new Hint("Esc", "let it run in the background"),
              new Hint(model.keys().key(Action.Do.INTERRUPT), "stop it"));
      case Popup.CommandWindow _ -> fixed("Enter: close");
      case Popup.Repair(var about, _) ->
          RepairKeys.steps(model, about).stream()
                  .allMatch(step -> !RepairKeys.refusal(model, step).isEmpty())
              ? fixed("Esc: close")
              : fixed("number: choose (asks first)", "Esc: close");
      case Popup.SortMenu _ -> fixed("Enter: sort", "Esc: cancel");
      case Popup.Confirm(var proposal, var _) ->
          proposal.isSevere()
              ? fixed("name, Enter: go on", "Esc: cancel")
              : proposal.commands().isEmpty()
                  ? fixed("any key: close")
                  : fixed("y: go on", "any other key: cancel");
      case Popup.Leave _, Popup.Unlock _ -> fixed("y: yes", "any other key: no");
      case Popup.Help _ -> fixed("j k: scroll", "any other key: close");
      case Popup.None _ when model.time().isPast() -> new KeyHints(model).inThePast();
      case Popup.None _ -> new KeyHints(model).now();
    };
  }

  /// The actions that the last line offers in this view, also those for which it has no room.
  static List<Action> actions(DashModel model) {
    return of(model.withPopup(Popup.NONE)).stream()
        .flatMap(hint -> Key.parse(hint.keys()).flatMap(model.keys()::action).stream())
        .distinct()
        .toList();
  }

  /// Draws as many hints as fit. Room is reserved for the kept ones, so that the key for help is
  /// always visible.
  static void draw(Frame frame, int left, int y, int limit, List<Hint> hints) {
    int room = limit + GAP - left;
    for (var hint : hints) {
      room -= hint.isKept() ? hint.width() : 0;
    }
    int x = left;
    boolean isFull = false;
    for (var hint : hints) {
      isFull |= !hint.isKept() && hint.width() > room;
      if (hint.isKept() || !isFull) {
        room -= hint.isKept() ? 0 : hint.width();
        int from = x;
        x = frame.put(x, y, limit, hint.keys(), Style.KEY);
        x = frame.put(x + 1, y, limit, hint.text(), Style.DIM) + GAP;
        frame.click(new Area(from, y, x - from - GAP, 1), new ClickTarget.KeyHint(hint.keys()));
      }
    }
  }

  /// Makes the hints of a popup from texts such as `Esc: cancel`.
  private static List<Hint> fixed(String... texts) {
    return Stream.of(texts).map(it -> it.split(": ", 2)).map(it -> new Hint(it[0], it[1])).toList();
  }

  private List<Hint> now() {
    var here = model.here();
    boolean isText = here.pane() == Pane.TEXT;
    CommandRuns.offer(model).ifPresent(text -> add(Action.Do.OUTPUT, text));
    if (here.view() != View.OVERVIEW) {
      add(Action.Do.REPAIR, "repair");
    } else if (working.canRecover()) {
      int ways = RecoveryAdvice.of(model.swarm(), model.settings()).size();
      hints.add(new Hint(ways == 1 ? "1" : "1-" + ways, "ways out (ask first)"));
    }
    if (model.swarm().objects().isEmpty() && !isText) {
      add(Action.Do.ACTIONS, "make a swarm");
    }
    boolean isOnRelease = working.row().filter(it -> it.kind() == Ref.Kind.REVISION).isPresent();
    boolean rollsBack = working.has(Action.Do.ROLL_BACK);
    add(Action.Go.OPEN, isOnRelease && rollsBack ? "roll back to this release" : "open");
    add(Action.Go.BACK, "back");
    if (rollsBack) {
      add(Action.Do.ACTIONS, "actions");
    }
    if (!isOnRelease && !isText) {
      add(Action.Do.ROLL_BACK, "roll back");
    }
    if (here.view() == View.STACK) {
      add(Action.Move.PANE, here.focus() == 0 ? "releases" : "services");
    }
    if (isText) {
      add(Action.ListAct.FILTER, "search");
      add(Action.ListAct.SAVE, "save");
    } else if (here.view() == View.PLOTS) {
      add(Action.Time.RANGE, "range");
      add(Action.Time.PREVIOUS, "past");
    } else {
      add(Action.Inspect.DESCRIBE, "describe");
      add(Action.Inspect.LOGS, "logs");
      add(Action.Inspect.SHELL, "shell");
      add(Action.Inspect.WHY, "why");
      add(Action.Do.ACTIONS, "actions");
      if (List.of(View.OVERVIEW, View.STACK, View.SERVICE, View.NODE).contains(here.view())) {
        add(Action.Time.PREVIOUS, "past");
        add(Action.Time.PLOTS, "plots");
      }
      add(Action.ListAct.FILTER, "filter");
    }
    add(Action.Do.COMMAND, "command");
    add(Action.Do.COPY_URL, "copy URL");
    add(Action.Do.FORWARD, "forward");
    add(Action.Move.PANE, "pane");
    add(Action.Do.HELP, "help");
    add(Action.Do.QUIT, model.isAtStart() ? "quit" : "back");
    return hints;
  }

  private List<Hint> inThePast() {
    boolean isAsking = model.runs().isAsking();
    add(Action.Time.NOW, isAsking ? "NOW, WHERE A COMMAND ASKS" : "now");
    add(Action.Time.PREVIOUS, "previous");
    add(Action.Time.NEXT, "next incident");
    add(Action.Time.EARLIER, "earlier");
    add(Action.Time.LATER, "later");
    add(Action.Go.OPEN, "open");
    add(Action.Time.PLOTS, "plots");
    add(Action.Inspect.LOGS, "logs");
    add(Action.Move.PANE, "pane");
    add(Action.Do.HELP, "help");
    return hints;
  }

  /// Adds the action's key if the key works here and is not in the row yet.
  private void add(Action action, String text) {
    var key = model.keys().key(action);
    boolean isNew = hints.stream().noneMatch(it -> it.keys().equals(key));
    if (!key.isEmpty() && isNew && working.has(action)) {
      hints.add(new Hint(key, text, action == Action.Do.HELP));
    }
  }
}
