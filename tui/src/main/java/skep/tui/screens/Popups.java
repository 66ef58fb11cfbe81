package skep.tui.screens;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import skep.tui.cells.Area;
import skep.tui.cells.Frame;
import skep.tui.cells.Line;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.lists.Fetched;
import skep.tui.model.CommandRuns;
import skep.tui.model.DashCall;
import skep.tui.model.DashModel;
import skep.tui.model.DemoMode;
import skep.tui.model.EditLine;
import skep.tui.model.Overlaps;
import skep.tui.model.Popup;
import skep.tui.resources.ProposedAction;

/// Windows over the view, drawn.
final class Popups {
  private static final int WIDE = 72;
  private static final int CANDIDATES = 8;

  /// Keys that the help omits for a user who may change nothing.
  private static final List<Action> CHANGING =
      List.of(
          Action.Inspect.SHELL,
          Action.Do.ACTIONS,
          Action.Do.ROLL_BACK,
          Action.Do.RESTART,
          Action.Do.FORWARD,
          Action.Do.EDIT);

  private Popups() {}

  static void draw(Frame frame, Area area, DashModel model) {
    switch (model.popup()) {
      case Popup.None _, Popup.FilterPrompt _, Popup.SearchPrompt _, Popup.LogPrompt _ -> {}
      case Popup.Command prompt -> candidates(frame, area, prompt);
      case Popup.CommandWindow window -> TranscriptWindow.draw(frame, area, model, window);
      case Popup.Repair window -> RepairWindow.draw(frame, area, model, window);
      case Popup.Help help -> help(frame, area, model, help);
      case Popup.Menu menu -> menu(frame, area, menu);
      case Popup.Ask ask -> ask(frame, area, ask);
      case Popup.SortMenu menu -> sort(frame, area, menu);
      case Popup.Confirm(var proposal, var typed) -> confirm(frame, area, model, proposal, typed);
      case Popup.Leave(DashCall.Quit _)
          when model.settings().demo().kind() == DemoMode.Kind.FIRST_SCREEN ->
          box(
              frame,
              area,
              "End the demo?",
              List.of(Line.of("It leaves nothing behind."), Line.EMPTY, yesNo("end it", "stay")));
      case Popup.Leave _ ->
          box(
              frame,
              area,
              "Leave the dashboard?",
              model.runs().running().isEmpty()
                  ? List.of(
                      Line.of("The swarm goes on without it."), Line.EMPTY, yesNo("leave", "stay"))
                  : List.of(
                      Line.of("This stops the running commands, as Ctrl-C does.", Style.WARN),
                      Line.of("What they have started on the hosts may go on."),
                      Line.EMPTY,
                      yesNo("leave", "stay")));
      case Popup.Unlock _ ->
          box(
              frame,
              area,
              "Allow changes again?",
              List.of(
                  Line.of("Each change still asks before it is made."),
                  Line.EMPTY,
                  yesNo("allow", "stay read-only")));
    }
  }

  private static void candidates(Frame frame, Area area, Popup.Command prompt) {
    var all = prompt.candidates();
    if (all.isEmpty()) {
      return;
    }
    int first = TablePane.first(Math.max(0, prompt.chosen()), CANDIDATES, all.size());
    int count = Math.min(CANDIDATES, all.size() - first);
    int wide = 12;
    for (var candidate : all) {
      wide = Math.max(wide, candidate.text().length());
    }
    var list =
        new Area(1, area.bottom() - count - 1, Math.min(area.width() - 2, wide + 50), count + 2);
    frame.clear(list);
    frame.box(list);
    for (int i = 0; i < count; i++) {
      var candidate = all.get(first + i);
      int y = list.y() + 1 + i;
      frame.put(list.x() + 2, y, list.right() - 1, candidate.text(), Style.STRONG);
      frame.put(list.x() + 4 + wide, y, list.right() - 1, candidate.about(), Style.DIM);
      if (first + i == prompt.chosen()) {
        frame.choose(new Area(list.x() + 1, y, list.width() - 2, 1));
      }
    }
  }

  private static void menu(Frame frame, Area area, Popup.Menu menu) {
    var lines = new ArrayList<Line>();
    for (var item : menu.items()) {
      boolean isOff = !item.refusal().isEmpty();
      var line =
          Line.of(" " + item.action().letter() + "  ", isOff ? Style.DIM : Style.KEY)
              .plus(item.action().label(), isOff ? Style.DIM : Style.PLAIN);
      lines.add(isOff ? line.plus("  - " + item.refusal(), Style.WARN) : line);
    }
    int rows = Math.min(lines.size(), area.height() - 2);
    int first = TablePane.first(menu.index(), rows, lines.size());
    var more = rows < lines.size() ? " (%d of %d; j scrolls)".formatted(rows, lines.size()) : "";
    var inner = box(frame, area, menu.title() + more, lines.subList(first, first + rows));
    frame.choose(new Area(inner.x(), inner.y() + menu.index() - first, inner.width(), 1));
  }

  private static void ask(Frame frame, Area area, Popup.Ask ask) {
    var complaint = ask.complaint();
    var lines = new ArrayList<Line>();
    lines.add(Line.of(ask.asked().question() + ":", Style.HEADING));
    lines.add(Line.EMPTY);
    var rows = complaint.isEmpty() ? List.of("") : TablePane.wrapped(complaint, area.width() - 6);
    rows.forEach(row -> lines.add(Line.of(row, Style.BAD)));
    var title = ask.action().label().replace(" ...", "");
    var inner = box(frame, area, title, lines);
    Prompts.typed(
        frame, new Area(inner.x(), inner.y() + 1, inner.width(), 1), "> ", ask.field().line());
    candidates(frame, area, ask.field());
  }

  private static void sort(Frame frame, Area area, Popup.SortMenu menu) {
    var lines = menu.columns().stream().map(column -> Line.of(" " + column)).toList();
    var inner = box(frame, area, "Sort by", lines);
    frame.choose(new Area(inner.x(), inner.y() + menu.index(), inner.width(), 1));
  }

  private static void confirm(
      Frame frame, Area area, DashModel model, ProposedAction proposal, EditLine typed) {
    var lines = new ArrayList<Line>();
    int width = Math.min(WIDE, area.width() - 6);
    // Warnings and the preview come first, since the end of a long dialog is cut.
    var line = String.join(" && ", proposal.commands());
    Stream.concat(Overlaps.warnings(model, line).stream(), Overlaps.update(model, line).stream())
        .flatMap(warning -> TablePane.wrapped(warning, width).stream())
        .forEach(text -> lines.add(Line.of(text, Style.WARN)));
    proposal
        .preview()
        .ifPresent(request -> {
          var fetched = model.fetched().to(request);
          if (request instanceof Fetched.Request.Rehearse) {
            lines.addAll(RehearsalBand.wrapped(fetched, width));
            lines.add(Line.EMPTY);
          } else {
            // The table that ends a dry run repeats the changes, task by task.
            fetched.printed().stream()
                .takeWhile(text -> !text.startsWith("WOULD "))
                .flatMap(text -> TablePane.wrapped(text, width).stream())
                .map(Line::of)
                .forEach(lines::add);
          }
        });
    for (var effect : proposal.effects()) {
      for (var text : TablePane.wrapped(effect, width)) {
        lines.add(Line.of(text));
      }
    }
    var commands = new ArrayList<Line>();
    for (var command : proposal.commands()) {
      var mark = "$ ";
      for (var part : TablePane.wrapped(CommandRuns.displayed(command), area.width() - 8)) {
        commands.add(Line.of(mark, Style.DIM).plus(part, Style.ACCENT));
        mark = "  ";
      }
    }
    // The question must stay in sight: the frame, two gaps, the question and its answer.
    int room = area.height() - 6;
    shorten(lines, Math.max(2, room - commands.size()), "lines");
    shorten(
        commands,
        Math.max(2, room - lines.size()),
        "lines, of %d commands in all".formatted(proposal.commands().size()));
    lines.add(Line.EMPTY);
    lines.addAll(commands);
    if (!proposal.commands().isEmpty()) {
      lines.add(Line.EMPTY);
    }
    if (!proposal.isSevere()) {
      lines.add(
          proposal.commands().isEmpty()
              ? Line.of("any key closes this", Style.DIM)
              : yesNo("do it", "cancel (default)"));
      box(frame, area, title(proposal), lines);
      return;
    }
    lines.add(
        Line.of("Type ", Style.PLAIN)
            .plus(proposal.name(), Style.STRONG)
            .plus(" and Enter to do it; anything else cancels."));
    lines.add(Line.EMPTY);
    var inner = box(frame, area, title(proposal), lines);
    Prompts.typed(frame, new Area(inner.x(), inner.bottom() - 1, inner.width(), 1), "> ", typed);
  }

  private static void shorten(List<Line> lines, int room, String what) {
    if (lines.size() > room) {
      int hidden = lines.size() - room + 1;
      lines.subList(room - 1, lines.size()).clear();
      lines.add(Line.of("and %d more %s".formatted(hidden, what), Style.WARN));
    }
  }

  private static String title(ProposedAction proposal) {
    return proposal.commands().isEmpty() ? proposal.title() : proposal.title() + "?";
  }

  private static Line yesNo(String yes, String no) {
    return Line.of("y ", Style.KEY)
        .plus(yes + "    ", Style.PLAIN)
        .plus("any other key ", Style.KEY)
        .plus(no, Style.PLAIN);
  }

  private static void help(Frame frame, Area area, DashModel model, Popup.Help help) {
    var lines = new ArrayList<Line>();
    boolean canChange = model.dashRows().rights().canChange();
    lines.add(Line.EMPTY);
    lines.add(Line.of("In this view", Style.HEADING));
    for (var action : KeyHints.actions(model)) {
      lines.add(help(model.keys().allKeys(action), action.help()));
    }
    model.keys().commands().forEach((key, command) -> lines.add(help(key.name(), command)));
    if (canChange) {
      lines.add(Line.EMPTY);
      lines.add(Line.of("First steps", Style.HEADING));
      lines.addAll(Tour.lines(model.keys(), model.dashRows().services().isEmpty()));
    }
    var group = "";
    for (var action : Action.all()) {
      var title = title(action);
      if (!title.equals(group)) {
        lines.add(Line.EMPTY);
        lines.add(Line.of(title, Style.HEADING));
        group = title;
      }
      if (CHANGING.contains(action) && !canChange) {
        continue;
      }
      lines.add(help(model.keys().allKeys(action), action.help()));
    }
    lines.add(Line.EMPTY);
    lines.add(
        Line.of("  Shift+letter      ", Style.KEY).plus("sort by the column that begins with it"));
    lines.add(Line.of("  :net :vol :jobs   ", Style.KEY).plus("a view by its name; :q leaves"));
    lines.removeFirst();
    var box = area.centred(Math.min(area.width(), WIDE + 4), area.height());
    int rows = box.height() - 2;
    int first = Math.clamp(help.first(), 0, Math.max(0, lines.size() - rows));
    box(frame, box, "Keys", lines.subList(first, Math.min(lines.size(), first + rows)));
  }

  private static Line help(String keys, String text) {
    return Line.of("  %-18s".formatted(keys), Style.KEY).plus(text);
  }

  private static String title(Action action) {
    return switch (action) {
      case Action.Move _ -> "Move";
      case Action.Go _ -> "Go";
      case Action.Inspect _ -> "Look closer";
      case Action.Time _ -> "Plots and the past";
      case Action.ListAct _ -> "Lists and texts";
      case Action.Log _ -> "Logs";
      case Action.Do _ -> "Do";
    };
  }

  /// Draws a box with lines in the middle of an area and returns its inside.
  static Area box(Frame frame, Area area, String title, List<Line> lines) {
    int width = title.length() + 8;
    for (var line : lines) {
      width = Math.max(width, line.width() + 4);
    }
    var box = area.centred(Math.max(width, 40), lines.size() + 2);
    frame.clear(box);
    frame.box(box);
    frame.put(box.x() + 2, box.y(), box.right() - 1, " " + title + " ", Style.TITLE);
    var inner = box.inset(2, 1);
    for (int i = 0; i < Math.min(lines.size(), inner.height()); i++) {
      lines.get(i).draw(frame, inner.x(), inner.y() + i, inner.right());
    }
    return inner;
  }
}
