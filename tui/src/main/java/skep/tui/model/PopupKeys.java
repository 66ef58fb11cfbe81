package skep.tui.model;

import java.util.ArrayList;
import java.util.List;
import skep.client.LogPattern;
import skep.tui.cells.Style;
import skep.tui.keys.Key;
import skep.tui.lists.Filter;
import skep.tui.lists.Ref;
import skep.tui.model.DashUpdate.DashStep;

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
      case "Enter" -> chosen(model, menu, menu.items().get(menu.index()));
      case "Esc", "q" -> model.withPopup(Popup.NONE);
      default ->
          menu.items().stream()
              .filter(item -> key.name().equals(String.valueOf(item.verb().letter())))
              .findFirst()
              .map(item -> chosen(model, menu, item))
              .orElse(model);
    };
  }

  static DashStep ask(DashModel model, Popup.Ask ask, Key key) {
    var line = ask.field().line();
    return switch (key.name()) {
      case "Esc" -> DashStep.of(model.withPopup(Popup.NONE));
      case "Tab" -> CommandPrompt.tab(model, 1);
      case "Shift-Tab" -> CommandPrompt.tab(model, -1);
      case "Enter" -> {
        var typed = line.text().strip();
        var complaint = ask.verb().complaint(typed);
        yield DashStep.of(
            complaint.isEmpty()
                ? proposed(model, ask.verb(), ask.targets(), typed)
                : model.withPopup(
                    new Popup.Ask(ask.verb(), ask.targets(), ask.field(), complaint)));
      }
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

  private static DashStep started(DashModel model, ProposedActions.ProposedAction proposal) {
    var step = CommandRuns.run(model, proposal.commands());
    return proposal.isWatched() && !step.calls().isEmpty()
        ? new DashStep(step.model().withPopup(Popup.CommandWindow.OPEN), step.calls())
        : step;
  }

  static DashStep leave(DashModel model, Key key) {
    return key.isYes()
        ? DashStep.of(model.withPopup(Popup.NONE), new DashCall.Quit())
        : DashStep.of(model.withPopup(Popup.NONE));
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
    return new Popup.Menu(menu.title(), menu.targets(), menu.items(), index);
  }

  private static DashModel chosen(DashModel model, Popup.Menu menu, Popup.Menu.Item item) {
    if (!item.refusal().isEmpty()) {
      return model.withPopup(Popup.NONE).saying("not possible: " + item.refusal(), Style.BAD);
    }
    var target = menu.targets().getFirst();
    var closed = model.withPopup(Popup.NONE);
    var project = new ProjectActions(model.sight(), target.id());
    return switch (item.verb()) {
      case PROJECT ->
          ProjectActions.of(model.sight(), target)
              .map(it -> Keys.menu(model, List.of(it)))
              .orElse(closed);
      case RELEASES -> ProjectActions.releases(closed, target);
      case VARIABLES -> closed.withTrail(model.trail().down(Place.of(View.VARIABLES, target)));
      case SET_VARIABLE -> model.withPopup(Popup.Command.of(project.line("env set") + " "));
      case REMOVE_VARIABLE -> model.withPopup(Popup.Command.of(project.line("env rm") + " "));
      default ->
          asked(model, item.verb(), item.verb().isForSwarm() ? List.of(Ref.SWARM) : menu.targets());
    };
  }

  /// Opens the verb's field if it has one, else its question.
  static DashModel asked(DashModel model, Verb verb, List<Ref> targets) {
    return verb.question().isEmpty()
        ? proposed(model, verb, targets, "")
        : model.withPopup(
            new Popup.Ask(
                verb, targets, Popup.Command.of(initial(model, targets.getFirst(), verb)), ""));
  }

  /// What it is now, to be changed.
  private static String initial(DashModel model, Ref target, Verb verb) {
    var id = target.id();
    var ports = new PortActions(model.sight(), Texts.nameOf(model, target));
    var spec = model.swarm().objects().service(id).map(service -> service.spec());
    return switch (verb) {
      case SCALE -> spec.map(known -> String.valueOf(known.mode().replicas())).orElse("");
      case IMAGE -> spec.map(known -> known.taskTemplate().containerSpec().image()).orElse("");

      case WITHDRAW ->
          ports.published(Panes.chosen(model.sight(), model.here())).stream()
              .findFirst()
              .orElse("");
      case FORWARD -> ports.targets().stream().findFirst().orElse("");
      case DIFF_STACK, DEPLOY_STACK -> files(model.history(), id);
      default -> "";
    };
  }

  /// The files that the stack was last deployed from or compared with, as far as it was typed here.
  private static String files(List<String> history, String stack) {
    for (var line : history.reversed()) {
      var words = List.of(line.split(" +"));
      if (words.contains("stack") && words.contains(stack)) {
        var files = new ArrayList<String>();
        for (int i = 1; i < words.size(); i++) {
          if (words.get(i - 1).equals("-c") || words.get(i - 1).equals("--compose-file")) {
            files.add(words.get(i));
          }
        }
        if (!files.isEmpty()) {
          return String.join(" ", files);
        }
      }
    }
    return "";
  }

  private static DashModel proposed(DashModel model, Verb verb, List<Ref> targets, String typed) {
    var proposal = new ProposedActions(model).proposal(verb, targets, typed);
    return model.withPopup(new Popup.Confirm(proposal, EditLine.EMPTY));
  }

  private static DashModel cancelled(DashModel model) {
    return model.withPopup(Popup.NONE).saying("cancelled, nothing was changed", Style.DIM);
  }

  private static DashModel filtered(DashModel model, Filter filter) {
    var here = model.here();
    return model.with(here.with(here.list().withFilter(filter)));
  }
}
