package skep.tui.model;

import java.util.List;
import java.util.Optional;
import skep.base.text.ShellWords;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.model.DashUpdate.DashStep;
import skep.tui.resources.NextStep;
import skep.tui.resources.ProposedAction;
import skep.tui.resources.Resource;
import skep.tui.resources.ResourcePage;

/// The keys that open and inspect objects. The row's [Resource] says where they lead.
final class Navigation {
  private Navigation() {}

  /// Handles Enter on a row.
  static DashStep open(DashModel model, Ref row) {
    var project = model.here().project();
    if (row.kind() == Ref.Kind.REVISION
        && project.isPresent()
        && new WorkingKeys(model, project).has(Action.Do.ROLL_BACK)) {
      return DashStep.of(RowKeys.rollBack(model, project.get(), row.id()));
    }
    var next = Resource.of(row).open(model.dashRows(), row).map(step -> take(model, step));
    return switch (row.kind()) {
      case CONTEXT -> CommandRuns.run(model, List.of("use " + ShellWords.quoted(row.id())));
      case VIEW -> DashStep.of(down(model, Place.of(View.valueOf(row.id()))));
      default -> DashStep.of(TimeKeys.open(model, row).or(() -> next).orElse(model));
    };
  }

  /// Takes the step that a resource has named for a row or an action.
  static DashModel take(DashModel model, NextStep step) {
    return switch (step) {
      case ProposedAction proposal -> model.withPopup(new Popup.Confirm(proposal, EditLine.EMPTY));
      case NextStep.OpenMenu(var about) -> Menus.open(model, List.of(about));
      case NextStep.OpenPrompt(var text) -> model.withPopup(Popup.Command.of(text));
      case NextStep.OpenStream(var line) -> Streams.start(model, line);
      case NextStep.OpenPage(var page, var about) when page == ResourcePage.RELEASES -> {
        var releases = Place.of(View.STACK, about).focused(1).zoomed();
        yield model.here().view() == View.STACK ? model.with(releases) : down(model, releases);
      }
      case NextStep.OpenPage(var page, var about) ->
          down(model, Place.of(View.valueOf(page.name()), about));
    };
  }

  static DashStep inspect(DashModel model, Optional<Ref> cursor, Action.Inspect action) {
    var dashRows = model.dashRows();
    var chosen = cursor.or(() -> model.here().about());
    var logsThen = chosen.flatMap(row -> LogUpdate.openedAt(model, row, action));
    if (logsThen.isPresent()) {
      return DashStep.of(logsThen.get());
    }
    if (chosen.filter(row -> row.kind() == Ref.Kind.MOMENT).isPresent()) {
      chosen = model.here().about();
    }
    if (chosen.isEmpty()) {
      return DashStep.of(model);
    }
    var current = dashRows.time().isPast() ? dashRows.current(chosen.get()) : chosen.get();
    var ref = Resource.of(current).inspected(dashRows, current);
    return switch (action) {
      case DESCRIBE -> DashStep.of(down(model, Place.of(View.DESCRIBE, ref)));
      case YAML -> DashStep.of(down(model, Place.of(View.YAML, ref)));
      case WHY -> why(model, dashRows, ref);
      case EVENTS_OF -> DashStep.of(down(model, Place.of(View.EVENTS_OF, ref)));
      case LOGS -> DashStep.of(logs(model, dashRows, ref, false));
      case SERVICE_LOGS -> DashStep.of(logs(model, dashRows, ref, true));
      case SHELL ->
          model.here().list().marks().isEmpty()
              ? shell(model, dashRows, ref)
              : RowKeys.withOne(model, row -> shell(model, dashRows, row));
    };
  }

  /// Opens the object's explanation, which is the output of a command if its resource names one.
  private static DashStep why(DashModel model, DashRows dashRows, Ref ref) {
    var place = down(model, Place.of(View.WHY, ref));
    var command = Resource.of(ref).whyCommand(dashRows, ref);
    return command.isEmpty()
        ? DashStep.of(place)
        : DashStep.of(place, new DashCall.Explain(ref, command));
  }

  /// @param isWhole whether a task's row opens the log of its whole service
  private static DashModel logs(DashModel model, DashRows dashRows, Ref ref, boolean isWhole) {
    if ((ref.kind() == Ref.Kind.CHANGE || ref.kind() == Ref.Kind.REVISION)
        && model.here().about().filter(it -> !it.equals(ref)).isPresent()) {
      return logs(model, dashRows, model.here().about().orElseThrow(), true);
    }
    var about =
        ref.kind() == Ref.Kind.TASK && !isWhole
            ? ref
            : Resource.subjectOf(dashRows, ref).orElse(ref);
    return List.of(Ref.Kind.TASK, Ref.Kind.SERVICE, Ref.Kind.STACK).contains(about.kind())
        ? down(model, Place.of(View.LOGS, about))
        : model.saying("logs are of projects, services and tasks", Style.DIM);
  }

  /// Hands the terminal to a shell in the task, or in one of the service's tasks. This does not
  /// change the swarm's state.
  private static DashStep shell(DashModel model, DashRows dashRows, Ref ref) {
    if (model.settings().isReadOnly()) {
      return DashStep.of(model.saying("read-only: no shell", Style.BAD));
    }
    var forbidden = dashRows.rights().toChange(ref);
    if (!forbidden.isEmpty()) {
      return DashStep.of(model.saying("no shell: " + forbidden, Style.BAD));
    }
    var resource = Resource.of(ref);
    var name = resource.title(dashRows, ref);
    return resource.keys().contains(Action.Inspect.SHELL) && name.isPresent()
        ? DashStep.of(model, new DashCall.Lend("service exec -it " + name.get() + RowKeys.SHELL))
        : DashStep.of(model.saying("a shell is opened in a task or a service", Style.DIM));
  }

  /// Saves what a text view shows.
  static DashStep save(DashModel model) {
    if (model.here().pane() != Pane.TEXT) {
      return DashStep.of(model);
    }
    var lines = Texts.lines(model);
    return DashStep.of(model, new DashCall.Save(Texts.fileName(model), lines));
  }

  private static DashModel down(DashModel model, Place place) {
    return model.withTrail(model.trail().down(place));
  }
}
