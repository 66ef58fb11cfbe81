package skep.tui.model;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.keys.Key;
import skep.tui.lists.Filter;
import skep.tui.lists.ListState;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Column;
import skep.tui.lists.TroubleTable;
import skep.tui.model.DashUpdate.DashStep;

/// Keys while nothing lies over the view. None of them changes the swarm.
final class Keys {
  private Keys() {}

  static DashStep pressed(DashModel model, Key key) {
    var demo = DemoKeys.pressed(model, key);
    if (demo.isPresent()) {
      return demo.get();
    }
    var way = way(model, key);
    if (way.isPresent()) {
      var forbidden = model.dashRows().rights().toAdminister();
      if (!forbidden.isEmpty() && !way.get().command().isEmpty()) {
        return DashStep.of(model.saying("not possible: " + forbidden, Style.BAD));
      }
      return DashStep.of(model.withPopup(new Popup.Confirm(way.get().proposal(), EditLine.EMPTY)));
    }
    var own = model.keys().commands().get(key);
    if (own != null) {
      return DashStep.of(RowKeys.own(model, own));
    }
    var sorted = sortLetter(model, key);
    if (sorted.isPresent()) {
      return DashStep.of(sorted.get());
    }
    return model.keys().action(key).map(action -> act(model, action)).orElse(DashStep.of(model));
  }

  static DashStep act(DashModel model, Action action) {
    return switch (action) {
      case Action.Move move -> DashStep.of(Movement.moved(model, move));
      case Action.Go.OPEN ->
          Panes.chosen(model.dashRows(), model.here())
              .map(row -> Navigation.open(model, row))
              .orElse(DashStep.of(model));
      case Action.Go go -> DashStep.of(navigate(model, go));
      case Action.Inspect inspect ->
          Navigation.inspect(model, Panes.chosen(model.dashRows(), model.here()), inspect);
      case Action.Time time -> DashStep.of(TimeKeys.act(model, time));
      case Action.ListAct act -> list(model, act);
      case Action.Log _ -> DashStep.of(model.saying("this key is for an open log", Style.DIM));
      case Action.Do act -> perform(model, act);
    };
  }

  private static DashModel navigate(DashModel model, Action.Go action) {
    var trail = model.trail();
    return switch (action) {
      case OPEN -> model; // It can make calls, so `act` handles it.
      case BACK -> back(model);
      case HISTORY_BACK -> model.withTrail(trail.back());
      case HISTORY_FORWARD -> model.withTrail(trail.forward());
      case LAST_VIEW -> model.withTrail(trail.last());
      case VIEW_1 -> model.withTrail(trail.to(View.OVERVIEW));
      case VIEW_2 -> model.withTrail(trail.to(View.NODES));
      case VIEW_3 -> model.withTrail(trail.to(View.SERVICES));
      case VIEW_4 -> model.withTrail(trail.to(View.TASKS));
      case VIEW_5 -> model.withTrail(trail.to(View.INGRESS));
      case VIEW_6 -> model.withTrail(trail.to(View.EVENTS));
      case VIEW_7 -> model.withTrail(trail.to(View.MANAGERS));
      case VIEW_8 -> model.withTrail(trail.to(View.OPERATIONS));
      case VIEW_9 -> model.withTrail(trail.to(View.MAP));
      case VIEWS -> model.withTrail(trail.to(View.VIEWS));
    };
  }

  /// Clears marks, then the filter, then the zoom, then goes up.
  private static DashModel back(DashModel model) {
    var here = model.here();
    var list = here.list();
    if (!list.marks().isEmpty()) {
      return model.with(here.with(list.withMarks(new TreeSet<>())));
    }
    if (!list.filter().isAll()) {
      return model.with(here.with(list.withFilter(Filter.ALL)));
    }
    return here.isZoomed() ? model.with(here.zoomed()) : model.withTrail(model.trail().up());
  }

  private static DashStep list(DashModel model, Action.ListAct action) {
    var here = model.here();
    return switch (action) {
      case FILTER ->
          DashStep.of(
              model.withPopup(
                  new Popup.FilterPrompt(EditLine.of(here.list().filter().text()), "")));
      case TROUBLES -> DashStep.of(troubles(model));
      case SORT -> DashStep.of(sortMenu(model));
      case MARK -> DashStep.of(marked(model));
      case MARK_RANGE -> DashStep.of(markedRange(model));
      case HISTORY -> DashStep.of(model.with(here.all()));
      case ZOOM -> DashStep.of(model.with(here.zoomed()));
      case LOG_PANE -> DashStep.of(model.withHidesLogPane(!model.hidesLogPane()));
      case SPLIT -> DashStep.of(model.with(here.split()));
      case TIME ->
          DashStep.of(
              model.withSettings(model.settings().withIsAbsolute(!model.settings().isAbsolute())));
      case NEXT_MATCH -> DashStep.of(Movement.toMatch(model, 1));
      case PREVIOUS_MATCH -> DashStep.of(Movement.toMatch(model, -1));
      case FOLLOW -> DashStep.of(Movement.moved(model, Action.Move.TOP));
      case WRAP -> DashStep.of(model);
      case SAVE -> Navigation.save(model);
    };
  }

  private static DashStep perform(DashModel model, Action.Do action) {
    var settings = model.settings();
    return switch (action) {
      case ACTIONS -> DashStep.of(Menus.open(model));
      case SEARCH_LOGS -> DashStep.of(model.withPopup(new Popup.SearchPrompt(EditLine.EMPTY, "")));
      case ROLL_BACK -> DashStep.of(RowKeys.rollBack(model));
      case REPAIR -> DashStep.of(RepairKeys.open(model));
      case RESTART -> DashStep.of(RowKeys.restart(model));
      case EDIT -> RowKeys.withOne(model, row -> RowKeys.edit(model, row));
      case COMMAND -> DashStep.of(model.withPopup(Popup.Command.of("")));
      case COPY_COMMAND ->
          model.echo().command().isEmpty()
              ? DashStep.of(model.saying("no command was run yet", Style.DIM))
              : DashStep.of(
                  model.saying("copied " + model.echo().command(), Style.DIM),
                  new DashCall.Copy(model.echo().command()));
      case COPY_NAME -> RowKeys.copyName(model);
      case COPY_URL -> RowKeys.withOne(model, row -> RowKeys.copyUrl(model, row));
      case FORWARD -> RowKeys.withOne(model, row -> DashStep.of(RowKeys.forward(model, row)));
      case OUTPUT -> DashStep.of(CommandWindowKeys.open(model));
      case REFRESH -> DashStep.of(model.saying("reloading", Style.DIM), new DashCall.Refresh());
      case PAUSE -> DashStep.of(model.paused());
      case READ_ONLY ->
          settings.isReadOnly()
              ? DashStep.of(model.withPopup(new Popup.Unlock()))
              : DashStep.of(
                  model
                      .withSettings(settings.withIsReadOnly(true))
                      .saying("read-only", Style.WARN));
      case HELP -> DashStep.of(model.withPopup(new Popup.Help(0)));
      case MOUSE ->
          DashStep.of(
              model
                  .withSettings(settings.withIsMouse(!settings.isMouse()))
                  .saying(settings.isMouse() ? "mouse off" : "mouse on", Style.DIM),
              new DashCall.Mouse(!settings.isMouse()));
      case REDRAW -> DashStep.of(model, new DashCall.Redraw());
      case SUSPEND -> DashStep.of(model, new DashCall.Suspend());
      case QUIT ->
          model.isAtStart()
              ? DashStep.of(model.withPopup(new Popup.Leave(new DashCall.Quit())))
              : DashStep.of(model.withTrail(model.trail().up()));
      case CLOSE -> PopupKeys.quit(model, new DashCall.ToPrompt());
      case INTERRUPT -> DashStep.of(model);
    };
  }

  /// In the overview the list of what is wrong alone; elsewhere only rows with something wrong.
  private static DashModel troubles(DashModel model) {
    var here = model.here();
    if (here.view() != View.OVERVIEW) {
      boolean isOn = here.list().filter().isTroubles();
      return model.with(here.with(here.list().withFilter(isOn ? Filter.ALL : Filter.TROUBLES)));
    }
    if (TroubleTable.isEmpty(model.dashRows())) {
      return model.saying(
          model.time().isPast() ? "no problem is recorded" : "nothing is wrong",
          model.time().isPast() ? Style.DIM : Style.GOOD);
    }
    boolean isOn = here.isZoomed() && here.pane() == Pane.TROUBLES;
    return model.with(isOn || !here.isZoomed() ? here.focused(0).zoomed() : here.focused(0));
  }

  private static DashModel marked(DashModel model) {
    var here = model.here();
    return Panes.chosen(model.dashRows(), here)
        .map(ref -> {
          var marks = new TreeSet<>(here.list().marks());
          if (!marks.remove(ref)) {
            marks.add(ref);
          }
          return Movement.moved(
              model.with(here.with(here.list().withMarks(marks))), Action.Move.DOWN);
        })
        .orElse(model);
  }

  /// From the nearest marked row above, or the top, to the cursor.
  private static DashModel markedRange(DashModel model) {
    var here = model.here();
    var table = Panes.table(model.dashRows(), here);
    int last = table.position(here.list());
    var marks = new TreeSet<>(here.list().marks());
    for (int row = last; row >= 0; row--) {
      if (row < last && here.list().marks().contains(table.refAt(row))) {
        break;
      }
      marks.add(table.refAt(row));
    }
    return model.with(here.with(here.list().withMarks(marks)));
  }

  private static DashModel sortMenu(DashModel model) {
    var columns = titles(Panes.table(model.dashRows(), model.here()));
    return columns.isEmpty() ? model : model.withPopup(new Popup.SortMenu(columns, 0));
  }

  private static List<String> titles(Table<?> table) {
    return table.columns().stream().map(Column::title).toList();
  }

  /// A capital sorts by the column that begins with it: once, the other way, then by the next one.
  static Optional<DashModel> sortLetter(DashModel model, Key key) {
    boolean isCapital = key.name().length() == 1 && Character.isUpperCase(key.name().charAt(0));
    if (!isCapital || model.keys().action(key).isPresent()) {
      return Optional.empty();
    }
    var columns =
        titles(Panes.table(model.dashRows(), model.here())).stream()
            .filter(title -> title.startsWith(key.name()))
            .toList();
    if (columns.isEmpty()) {
      return Optional.empty();
    }
    var here = model.here();
    ListState list = here.list();
    int now = columns.indexOf(list.sort());
    boolean isDone = now >= 0 && list.isReverse();
    var next = columns.get(isDone ? (now + 1) % columns.size() : Math.max(0, now));
    return Optional.of(model.with(here.with(list.sortedBy(next))));
  }

  /// The digits of the screen that says that the quorum is lost.
  private static Optional<RecoveryAdvice.Way> way(DashModel model, Key key) {
    if (model.here().view() != View.OVERVIEW || key.name().length() != 1) {
      return Optional.empty();
    }
    return RecoveryAdvice.of(model.swarm(), model.settings()).stream()
        .filter(way -> key.name().equals(String.valueOf(way.number())))
        .filter(way -> !model.settings().isReadOnly() || way.command().isEmpty())
        .findFirst();
  }
}
