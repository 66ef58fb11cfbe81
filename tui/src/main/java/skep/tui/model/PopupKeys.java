package skep.tui.model;

import java.util.List;
import java.util.stream.Stream;
import skep.protocol.LogPattern;
import skep.tui.cells.Style;
import skep.tui.keys.Key;
import skep.tui.lists.Filter;
import skep.tui.lists.Ref;
import skep.tui.model.DashUpdate.DashStep;
import skep.tui.resources.ProposedAction;

/// Keys while something lies over the view.
final class PopupKeys {
  private PopupKeys() {}

  /// The list is filtered while one types; Esc takes it back.
  static DashStep filter(DashModel model, Popup.FilterPrompt prompt, Key key) {
    return switch (key.name()) {
      case "Enter" ->
          prompt.complaint().isEmpty()
              ? DashStep.of(LogKeys.searched(model.withPopup(Popup.NONE)))
              : DashStep.of(model);
      case "Esc" -> DashStep.of(filtered(model, Filter.ALL).withPopup(Popup.NONE));
      default -> {
        var line = prompt.line().typed(key);
        var filter = new Filter(line.text());
        var complaint = filter.complaint().orElse("");
        var shown = complaint.isEmpty() ? filtered(model, filter) : model;
        yield DashStep.of(shown.withPopup(new Popup.FilterPrompt(line, complaint)));
      }
    };
  }

  /// Opens the lines of all logs that match.
  static DashModel search(DashModel model, Popup.SearchPrompt prompt, Key key) {
    var typed = prompt.line().text();
    return switch (key.name()) {
      case "Esc" -> model.withPopup(Popup.NONE);
      case "Enter" -> {
        try {
          if (typed.isBlank()) {
            throw new IllegalArgumentException("type what to look for");
          }
          LogPattern.of(typed);
          var place = Place.of(View.LOGS, Ref.search(typed));
          var marked = place.with(place.list().withFilter(new Filter(typed)));
          yield model.withPopup(Popup.NONE).withTrail(model.trail().down(marked));
        } catch (IllegalArgumentException e) {
          yield model.withPopup(
              new Popup.SearchPrompt(prompt.line(), String.valueOf(e.getMessage())));
        }
      }
      default -> model.withPopup(new Popup.SearchPrompt(prompt.line().typed(key), ""));
    };
  }

  static DashModel help(DashModel model, Popup.Help help, Key key) {
    return switch (key.name()) {
      case "Down", "j" -> model.withPopup(new Popup.Help(help.first() + 1));
      case "Up", "k" -> model.withPopup(new Popup.Help(Math.max(0, help.first() - 1)));
      case "PageDown", "Space" -> model.withPopup(new Popup.Help(help.first() + 10));
      case "PageUp" -> model.withPopup(new Popup.Help(Math.max(0, help.first() - 10)));
      default -> model.withPopup(Popup.NONE);
    };
  }

  static DashModel menu(DashModel model, Popup.Menu menu, Key key) {
    int count = menu.items().size();
    return switch (key.name()) {
      case "Down", "j", "Tab" ->
          model.withPopup(moved(menu, Math.floorMod(menu.index() + 1, count)));
      case "Up", "k", "Shift-Tab" ->
          model.withPopup(moved(menu, Math.floorMod(menu.index() - 1, count)));
      case "Enter" -> chosen(model, menu.items().get(menu.index()));
      case "Esc", "q" -> model.withPopup(Popup.NONE);
      default ->
          menu.items().stream()
              .filter(item -> key.name().equals(String.valueOf(item.action().letter())))
              .findFirst()
              .map(item -> chosen(model, item))
              .orElse(model);
    };
  }

  static DashStep ask(DashModel model, Popup.Ask ask, Key key) {
    var line = ask.field().line();
    return switch (key.name()) {
      case "Esc" -> DashStep.of(model.withPopup(Popup.NONE));
      case "Tab" -> CommandPrompt.tab(model, 1);
      case "Shift-Tab" -> CommandPrompt.tab(model, -1);
      case "Enter" -> DashStep.of(Menus.answered(model, ask));
      default ->
          DashStep.of(
              model.withPopup(ask.with(new Popup.Command(line.typed(key), List.of(), -1, -1))));
    };
  }

  static DashModel sort(DashModel model, Popup.SortMenu menu, Key key) {
    int count = menu.columns().size();
    return switch (key.name()) {
      case "Down", "j" ->
          model.withPopup(
              new Popup.SortMenu(menu.columns(), Math.floorMod(menu.index() + 1, count)));
      case "Up", "k" ->
          model.withPopup(
              new Popup.SortMenu(menu.columns(), Math.floorMod(menu.index() - 1, count)));
      case "Enter" -> {
        var list = model.here().list().sortedBy(menu.columns().get(menu.index()));
        yield model.with(model.here().with(list)).withPopup(Popup.NONE);
      }
      default -> model.withPopup(Popup.NONE);
    };
  }

  /// Enter alone is a No, unless the name was typed.
  static DashStep confirm(DashModel model, Popup.Confirm confirm, Key key) {
    var proposal = confirm.proposal();
    if (key.isYes() && proposal.isUnexplained(model.fetched())) {
      return DashStep.of(model.saying("answer when the changes are shown", Style.WARN));
    }
    if (!proposal.isSevere()) {
      return key.isYes() && !proposal.commands().isEmpty()
          ? started(model, proposal)
          : DashStep.of(cancelled(model));
    }
    return switch (key.name()) {
      case "Esc" -> DashStep.of(cancelled(model));
      case "Enter" ->
          confirm.line().text().equals(proposal.name())
              ? started(model, proposal)
              : DashStep.of(cancelled(model));
      default ->
          DashStep.of(model.withPopup(new Popup.Confirm(proposal, confirm.line().typed(key))));
    };
  }

  private static DashStep started(DashModel model, ProposedAction proposal) {
    var step = CommandRuns.run(model, proposal.commands());
    return proposal.isWatched() && !step.calls().isEmpty()
        ? new DashStep(
            step.model().withPopup(Popup.CommandWindow.of(step.model().runs().lastId())),
            step.calls())
        : step;
  }

  /// Stops the running commands, whose questions and results nobody would see any more.
  static DashStep leave(DashModel model, DashCall departure, Key key) {
    var stops = model.runs().running().stream().<DashCall>map(run -> new DashCall.Stop(run.id()));
    var calls = Stream.concat(stops, Stream.of(departure)).toList();
    return new DashStep(model.withPopup(Popup.NONE), key.isYes() ? calls : List.of());
  }

  /// Leaves the dashboard, after a question if commands run.
  static DashStep quit(DashModel model, DashCall departure) {
    return model.runs().running().isEmpty()
        ? DashStep.of(model, departure)
        : DashStep.of(model.withPopup(new Popup.Leave(departure)));
  }

  static DashModel unlock(DashModel model, Key key) {
    var closed = model.withPopup(Popup.NONE);
    return key.isYes()
        ? closed
            .withSettings(model.settings().withIsReadOnly(false))
            .saying("changes are possible", Style.WARN)
        : closed;
  }

  private static Popup moved(Popup.Menu menu, int index) {
    return new Popup.Menu(menu.title(), menu.items(), index);
  }

  private static DashModel chosen(DashModel model, Popup.Menu.Item item) {
    return Menus.start(
        model.withPopup(Popup.NONE), item.action(), Menus.selection(model, item.targets()));
  }

  private static DashModel cancelled(DashModel model) {
    return model.withPopup(Popup.NONE).saying("cancelled, nothing was changed", Style.DIM);
  }

  private static DashModel filtered(DashModel model, Filter filter) {
    var here = model.here();
    return model.with(here.with(here.list().withFilter(filter)));
  }
}
