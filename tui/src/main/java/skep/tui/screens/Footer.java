package skep.tui.screens;

import java.util.ArrayList;
import java.util.List;
import skep.tui.cells.Area;
import skep.tui.cells.ClickTarget;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.keys.Key;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.model.CommandRuns;
import skep.tui.model.DashModel;
import skep.tui.model.DashUpdate;
import skep.tui.model.DemoKeys;
import skep.tui.model.Menus;
import skep.tui.model.Pane;
import skep.tui.model.Panes;
import skep.tui.model.Popup;
import skep.tui.model.RecoveryAdvice;
import skep.tui.model.RepairKeys;
import skep.tui.model.Streams;
import skep.tui.model.View;
import skep.tui.resources.SwarmResource;
import skep.view.DisplayWidth;

/// The last lines: what was done, what is being typed, which keys there are.
final class Footer {
  /// @param keys as pressed
  /// @param isKept whether it stays when not all fit
  private record Hint(String keys, String text, boolean isKept) {
    Hint(String keys, String text) {
      this(keys, text, false);
    }

    int width() {
      return DisplayWidth.of(keys) + 1 + DisplayWidth.of(text) + GAP;
    }
  }

  private static final int GAP = 2;
  private static final List<Hint> DEMO_HINTS =
      List.of(
          new Hint(DemoKeys.KILL.name(), "kill a node"),
          new Hint(DemoKeys.REVIVE.name(), "revive"),
          new Hint(DemoKeys.PROMPT.name(), "prompt"));

  private Footer() {}

  static void draw(Frame frame, Area whole, DashModel model, DashRows sight) {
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
      hints(frame, x, rule, limit, DEMO_HINTS);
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
    hints(frame, 2, bottom - 1, limit, hints(model, sight));
  }

  /// Names the forwards that run, at the right end of the line above the footer.
  private static void forwards(Frame frame, int y, int limit, DashModel model) {
    var ports =
        Streams.forwards(model).stream()
            .map(
                it ->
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

  /// The actions that the last line offers in this view, also those for which it has no room.
  static List<Action> actions(DashModel model) {
    return hints(model.withPopup(Popup.NONE), model.sight()).stream()
        .flatMap(hint -> Key.parse(hint.keys()).flatMap(model.keys()::action).stream())
        .distinct()
        .toList();
  }

  /// Those that fit, and those that are kept: who does not know the keys must find the help.
  private static void hints(Frame frame, int left, int y, int limit, List<Hint> hints) {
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

  private static List<Hint> hints(DashModel model, DashRows sight) {
    return switch (model.popup()) {
      case Popup.Command prompt when prompt.line().text().startsWith("env set ") ->
          List.of(
              new Hint("NAME, Enter", "asks for the value without showing it"),
              new Hint("Esc", "cancel"));
      case Popup.Command _ ->
          List.of(
              new Hint("Enter", "run"),
              new Hint("Tab", "complete"),
              new Hint("Up", "earlier"),
              new Hint("Esc", "cancel"));
      case Popup.None _, Popup.FilterPrompt _, Popup.LogPrompt _
          when model.here().pane() == Pane.LOGS ->
          LogScreen.hints(model).stream()
              .map(it -> new Hint(it.keys(), it.text(), it.isKept()))
              .toList();
      case Popup.FilterPrompt _, Popup.LogPrompt _ ->
          List.of(
              new Hint("Enter", "keep"),
              new Hint("Esc", "all rows"),
              new Hint("!", "not"),
              new Hint("-l", "label=value"));
      case Popup.SearchPrompt _ ->
          List.of(new Hint("Enter", "search the logs of all tasks"), new Hint("Esc", "cancel"));
      case Popup.Menu _ ->
          List.of(new Hint("letter or Enter", "choose (asks first)"), new Hint("Esc", "cancel"));
      case Popup.Ask _ ->
          List.of(
              new Hint("Enter", "go on (asks first)"),
              new Hint("Tab", "complete"),
              new Hint("Esc", "cancel"));
      case Popup.CommandWindow _ when model.openRun().orElseThrow().question().isPresent() ->
          List.of(new Hint("Enter", "answer"), new Hint("Esc", "cancel the command"));
      case Popup.CommandWindow _ when model.openRun().orElseThrow().isRunning() ->
          List.of(
              new Hint("Esc", "let it run in the background"),
              new Hint(model.keys().key(Action.Do.INTERRUPT), "stop it"));
      case Popup.CommandWindow _ -> List.of(new Hint("Enter", "close"));
      case Popup.Repair(var about) ->
          RepairKeys.steps(model, about).stream()
                  .allMatch(step -> !RepairKeys.refusal(model, step).isEmpty())
              ? List.of(new Hint("Esc", "close"))
              : List.of(new Hint("number", "choose (asks first)"), new Hint("Esc", "close"));
      case Popup.SortMenu _ -> List.of(new Hint("Enter", "sort"), new Hint("Esc", "cancel"));
      case Popup.Confirm(var proposal, var _) ->
          proposal.isSevere()
              ? List.of(new Hint("name, Enter", "go on"), new Hint("Esc", "cancel"))
              : proposal.commands().isEmpty()
                  ? List.of(new Hint("any key", "close"))
                  : List.of(new Hint("y", "go on"), new Hint("any other key", "cancel"));
      case Popup.Leave _, Popup.Unlock _ ->
          List.of(new Hint("y", "yes"), new Hint("any other key", "no"));
      case Popup.Help _ -> List.of(new Hint("j k", "scroll"), new Hint("any other key", "close"));
      case Popup.None _ -> model.time().isPast() ? pastKeys(model) : keys(model, sight);
    };
  }

  private static List<Hint> keys(DashModel model, DashRows sight) {
    var hints = new ArrayList<Hint>();
    var here = model.here();
    boolean isText = here.pane() == Pane.TEXT;
    CommandRuns.offer(model).ifPresent(text -> add(hints, model, Action.Do.OUTPUT, text));
    if (here.view() == View.OVERVIEW
        && !RecoveryAdvice.of(sight.swarm(), model.settings()).isEmpty()
        && sight.rights().toAdminister().isEmpty()) {
      hints.add(new Hint("1-3", "ways out (ask first)"));
    }
    if (Menus.adding(model).contains(SwarmResource.bootstrap()) && !isText) {
      add(hints, model, Action.Do.ACTIONS, "make a swarm");
    }
    if (here.view() != View.OVERVIEW) {
      Panes.troubleAt(sight, here)
          .filter(
              row ->
                  row.repair().steps().stream().anyMatch(it -> sight.rights().toTake(it).isEmpty()))
          .ifPresent(_ -> add(hints, model, Action.Do.REPAIR, "repair"));
    }
    var chosen = Panes.chosen(sight, here);
    var project =
        chosen
            .filter(ref -> ref.kind() == Ref.Kind.STACK)
            .or(here::project)
            .filter(ref -> sight.rights().toChange(ref).isEmpty());
    boolean isOnRelease = chosen.filter(ref -> ref.kind() == Ref.Kind.REVISION).isPresent();
    if (!isText && here.view() != View.PLOTS) {
      boolean rollsBack = isOnRelease && project.isPresent() && DashUpdate.isWritable(model);
      add(hints, model, Action.Go.OPEN, rollsBack ? "roll back to this release" : "open");
    }
    if (!model.trail().isTop()) {
      add(hints, model, Action.Go.BACK, "back");
    }
    if (project.isPresent()) {
      add(hints, model, Action.Do.ACTIONS, "actions");
      if (!isOnRelease && !isText) {
        add(hints, model, Action.Do.ROLL_BACK, "roll back");
      }
    }
    if (here.view() == View.STACK) {
      add(hints, model, Action.Move.PANE, here.focus() == 0 ? "releases" : "services");
    }
    if (isText) {
      add(hints, model, Action.ListAct.FILTER, "search");
      add(hints, model, Action.ListAct.SAVE, "save");
    } else if (here.view() == View.PLOTS) {
      add(hints, model, Action.Time.RANGE, "range");
      add(hints, model, Action.Time.PREVIOUS, "past");
    } else {
      add(hints, model, Action.Inspect.DESCRIBE, "describe");
      // Without an object, as for one outside of the stacks.
      var subject = Panes.subject(sight, here).orElse(Ref.stack(""));
      boolean mayChange = sight.rights().toChange(subject).isEmpty();
      if (sight.rights().toRead(subject).isEmpty()) {
        add(hints, model, Action.Inspect.LOGS, "logs");
      }
      if (mayChange) {
        add(hints, model, Action.Inspect.SHELL, "shell");
      }
      add(hints, model, Action.Inspect.WHY, "why");
      if (mayChange && project.isEmpty() && !sight.swarm().objects().isEmpty()) {
        add(hints, model, Action.Do.ACTIONS, "actions");
      }
      if (List.of(View.OVERVIEW, View.STACK, View.SERVICE, View.NODE).contains(here.view())) {
        add(hints, model, Action.Time.PREVIOUS, "past");
        add(hints, model, Action.Time.PLOTS, "plots");
      }
      add(hints, model, Action.ListAct.FILTER, "filter");
    }
    add(hints, model, Action.Do.COMMAND, "command");
    if (!isText
        && Panes.subject(sight, here).filter(it -> it.kind() == Ref.Kind.SERVICE).isPresent()) {
      add(hints, model, Action.Do.COPY_URL, "copy URL");
      if (sight.rights().canChange()) {
        add(hints, model, Action.Do.FORWARD, "forward");
      }
    }
    if (here.view().panes().size() > 1 && here.view() != View.STACK) {
      add(hints, model, Action.Move.PANE, "pane");
    }
    var views = model.keys().key(Action.Go.VIEWS);
    if (!views.isEmpty()) {
      hints.add(new Hint(views, "views", !isText && model.trail().isTop()));
    }
    var help = model.keys().key(Action.Do.HELP);
    if (!help.isEmpty()) {
      hints.add(new Hint(help, "help", true));
    }
    add(hints, model, Action.Do.QUIT, model.isAtStart() ? "quit" : "back");
    return hints;
  }

  private static List<Hint> pastKeys(DashModel model) {
    var hints = new ArrayList<Hint>();
    boolean isAsking = model.runs().isAsking();
    add(hints, model, Action.Time.NOW, isAsking ? "NOW, WHERE A COMMAND ASKS" : "now");
    add(hints, model, Action.Time.PREVIOUS, "previous");
    add(hints, model, Action.Time.NEXT, "next incident");
    add(hints, model, Action.Time.EARLIER, "earlier");
    add(hints, model, Action.Time.LATER, "later");
    add(hints, model, Action.Go.OPEN, "open");
    add(hints, model, Action.Time.PLOTS, "plots");
    add(hints, model, Action.Inspect.LOGS, "logs");
    add(hints, model, Action.Move.PANE, "pane");
    var help = model.keys().key(Action.Do.HELP);
    if (!help.isEmpty()) {
      hints.add(new Hint(help, "help", true));
    }
    return hints;
  }

  private static void add(List<Hint> hints, DashModel model, Action action, String text) {
    var key = model.keys().key(action);
    if (!key.isEmpty()) {
      hints.add(new Hint(key, text));
    }
  }
}
