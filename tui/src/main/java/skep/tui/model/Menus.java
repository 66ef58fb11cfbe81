package skep.tui.model;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import skep.tui.cells.Style;
import skep.tui.lists.Ref;
import skep.tui.resources.MenuAction;
import skep.tui.resources.Resource;
import skep.tui.resources.Selection;
import skep.tui.resources.SwarmResource;

/// Opens the menu of actions, and leads from a chosen entry to its confirmation.
public final class Menus {
  private Menus() {}

  /// Returns what an action on these targets may depend on.
  public static Selection selection(DashModel model, List<Ref> targets) {
    return new Selection(
        model.dashRows(),
        targets,
        () -> Panes.chosen(model.dashRows(), model.here()),
        model.projects(),
        model.history(),
        model.settings().isReadOnly(),
        model.settings().demo().isOn(),
        "");
  }

  /// Returns the actions that add rows to the list with the focus.
  public static List<MenuAction> adding(DashModel model) {
    var here = model.here();
    if (model.swarm().objects().isEmpty()) {
      return model.isWelcome() ? List.of(SwarmResource.bootstrap()) : List.of();
    }
    var hosts = SwarmResource.addHosts();
    var deploy = List.of(SwarmResource.deploy());
    var apps =
        model.swarm().objects().services().isEmpty()
            ? Stream.concat(deploy.stream(), hosts.stream()).toList()
            : deploy;
    return switch (here.view()) {
      case NODES, MAP, MANAGERS -> hosts;
      case OVERVIEW ->
          here.pane() == Pane.BRIEF_NODES ? hosts : here.pane() == Pane.APPS ? apps : List.of();
      case SERVICES, STACKS -> deploy;
      case TASKS, VOLUMES -> Panes.chosen(model.dashRows(), here).isEmpty() ? deploy : List.of();
      case INGRESS, ROUTES ->
          Panes.chosen(model.dashRows(), here).isEmpty() ? SwarmResource.publish() : List.of();
      default -> List.of();
    };
  }

  /// Opens the menu for the marked rows, or else for the row under the cursor. A task stands for
  /// its service.
  static DashModel open(DashModel model) {
    var dashRows = model.dashRows();
    var targets =
        Panes.targets(dashRows, model.here()).stream()
            .filter(ref -> ref.kind() != Ref.Kind.REVISION)
            .toList();
    var able =
        RowKeys.subjects(
            dashRows, targets.isEmpty() ? model.here().project().stream().toList() : targets);

    if (able.stream().anyMatch(ref -> ref.kind() != able.getFirst().kind())) {
      return model.saying("mark things of one kind, such as only services", Style.WARN);
    }
    return open(model, able);
  }

  static DashModel open(DashModel model, List<Ref> targets) {
    var chosen = selection(model, targets);
    var items = new ArrayList<Popup.Menu.Item>();
    for (var action :
        targets.isEmpty() ? List.<MenuAction>of() : Resource.of(targets.getFirst()).menu()) {
      if (action.isOffered().test(chosen)) {
        items.add(new Popup.Menu.Item(action, targets, action.refusal().apply(chosen)));
      }
    }
    var swarm = chosen.with(List.of(Ref.SWARM));
    for (var action : adding(model)) {
      // Without a row, even an action that does not apply is listed, with the reason.
      if (targets.isEmpty() || action.isOffered().test(swarm)) {
        items.add(new Popup.Menu.Item(action, swarm.targets(), action.refusal().apply(swarm)));
      }
    }
    var title = targets.isEmpty() ? "the swarm" : chosen.list();
    return items.isEmpty()
        ? model.saying("nothing here to act on", Style.DIM)
        : model.withPopup(new Popup.Menu(title, items, 0));
  }

  /// Opens the action's field if that is still to be filled in, and else takes the action's step.
  static DashModel start(DashModel model, MenuAction action, Selection chosen) {
    var refusal = action.refusal().apply(chosen);
    if (!refusal.isEmpty()) {
      return refused(model, refusal);
    }
    if (action.field().isEmpty() || !chosen.typed().isEmpty()) {
      return Navigation.take(model, action.step().apply(chosen));
    }
    var preset = Popup.Command.of(action.field().get().preset().apply(chosen));
    return model.withPopup(new Popup.Ask(action, chosen.targets(), preset, ""));
  }

  /// Opens the question for the text of a field, or says in the field what is wrong with the text.
  static DashModel answered(DashModel model, Popup.Ask ask) {
    var chosen = selection(model, ask.targets()).with(ask.field().line().text().strip());
    try {
      return Navigation.take(model, ask.action().step().apply(chosen));
    } catch (IllegalArgumentException e) {
      var complaint = String.valueOf(e.getMessage());
      return model.withPopup(new Popup.Ask(ask.action(), ask.targets(), ask.field(), complaint));
    }
  }

  static DashModel refused(DashModel model, String reason) {
    return model.saying("not possible: " + reason, Style.BAD);
  }
}
