package skep.tui.model;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.base.text.ShellWords;
import skep.tui.cells.Style;
import skep.tui.keys.KeyMap;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.lists.TroubleTable;
import skep.tui.model.DashUpdate.DashStep;
import skep.tui.resources.ProjectResource;
import skep.tui.resources.ProposedAction;
import skep.tui.resources.Resource;
import skep.tui.resources.ServicePorts;
import skep.tui.resources.ServiceResource;
import skep.tui.resources.TaskResource;

/// The keys that act on the chosen rows without a menu, and those of the user's own commands.
final class RowKeys {
  /// What follows the task's name in the command that opens a shell.
  static final String SHELL = " sh -c 'command -v bash >/dev/null && exec bash; exec sh'";

  private RowKeys() {}

  /// Ends the forward of the row's service, or else offers to begin one.
  static DashModel forward(DashModel model, Ref row) {
    var service = Resource.serviceOf(model.dashRows(), row);
    if (service.isEmpty()) {
      return model.saying("only a service's port can be forwarded", Style.DIM);
    }
    var name = Texts.nameOf(model, service.get());
    var running =
        Streams.forwards(model).stream().filter(line -> line.contains(" " + name + " ")).toList();
    if (!running.isEmpty()) {
      return Streams.stop(model, running);
    }
    var chosen = Menus.selection(model, List.of(service.get()));
    var ports = ServicePorts.of(chosen).targets();
    var known = chosen.with(ports.size() == 1 ? ports.getFirst() : "");
    return Menus.start(model, ServiceResource.forwardAction(), known);
  }

  static DashStep copyUrl(DashModel model, Ref row) {
    var services =
        row.kind() == Ref.Kind.STACK
            ? model.dashRows().servicesOfStack(row.id()).stream().map(Ref::of)
            : Resource.serviceOf(model.dashRows(), row).stream();
    return services
        .flatMap(
            it -> new ServicePorts(model.dashRows(), Texts.nameOf(model, it)).url(row).stream())
        // A host name comes before an address.
        .min(Comparator.comparing(url -> url.matches("http://[\\d\\[].*")))
        .map(url -> DashStep.of(model.saying("copied " + url, Style.DIM), new DashCall.Copy(url)))
        .orElse(DashStep.of(model.saying("it publishes no host name and no port", Style.DIM)));
  }

  /// Asks before it runs a command of the keymap file for each chosen row.
  static DashModel own(DashModel model, String template) {
    var names =
        targetsOrPage(model).stream()
            .map(row ->
                row.kind() == Ref.Kind.TASK
                    ? Texts.nameOf(model, row)
                    : Resource.nameOf(model.dashRows(), row))
            .toList();
    boolean needsRow = template.contains(KeyMap.NAME);
    if (needsRow && names.isEmpty()) {
      return model.saying("nothing here to act on", Style.DIM);
    }
    var commands =
        (needsRow ? names : List.of(""))
            .stream()
                .map(name -> template.replace(KeyMap.NAME, ShellWords.quoted(name)))
                .map(model.lines()::expanded)
                .toList();
    if (commands.size() > 1 && model.lines().isEndless(commands.getFirst())) {
      return model.saying("this is for one row; Esc unmarks all", Style.WARN);
    }
    var title = "run your command" + (needsRow ? " for " + String.join(" ", names) : "");
    var effects = List.of("it comes from keys.yaml");
    return Navigation.take(model, ProposedAction.plain(title, effects, commands));
  }

  /// Proposes a rollback of the marked rows. Without marks, it chooses the project under the cursor
  /// or of the page, then a problem that offers a rollback, and then the service under the cursor.
  /// A problem in a project is rolled back with its whole release.
  static DashModel rollBack(DashModel model) {
    var dashRows = model.dashRows();
    var here = model.here();
    var marked = subjects(dashRows, List.copyOf(here.list().marks()));
    if (marked.size() == 1 && marked.getFirst().kind() == Ref.Kind.STACK) {
      return rollBack(model, marked.getFirst(), "");
    }
    if (!here.list().marks().isEmpty()) {
      return areServices(marked)
          ? Menus.start(model, ServiceResource.rollBackAction(), Menus.selection(model, marked))
          : model.saying("mark one project, or only services", Style.WARN);
    }
    var blamed =
        Panes.offering(dashRows, here).stream()
            .filter(TroubleTable.Trouble::offersRollback)
            .flatMap(row -> row.repair().steps().getFirst().service().stream())
            .findFirst()
            .or(() ->
                here.pane() == Pane.TROUBLES
                    ? service(model)
                        .flatMap(it -> dashRows.health().service(it.id()))
                        .map(dashRows::toRollBack)
                    : Optional.empty());
    return Panes.chosen(dashRows, here)
        .filter(ref -> ref.kind() == Ref.Kind.STACK)
        .or(here::project)
        .or(() -> blamed)
        .or(() -> service(model))
        .map(target -> rollBack(model, target, ""))
        .orElse(model.saying("only a project or a service can be rolled back", Style.DIM));
  }

  /// @param release the number of a project's release; empty: its last good one
  static DashModel rollBack(DashModel model, Ref target, String release) {
    var action =
        target.kind() == Ref.Kind.STACK
            ? ProjectResource.rollBackAction()
            : ServiceResource.rollBackAction();
    return Menus.start(model, action, Menus.selection(model, List.of(target)).with(release));
  }

  /// Restarts the tasks that are chosen, or else all tasks of the chosen services.
  static DashModel restart(DashModel model) {
    var dashRows = model.dashRows();
    var rows = targetsOrPage(model);
    var services = subjects(dashRows, rows);
    if (!areServices(services)) {
      return model.saying("only tasks and services are restarted", Style.DIM);
    }
    var tasks = rows.stream().flatMap(ref -> dashRows.health().task(ref.id()).stream()).toList();
    var chosen = Menus.selection(model, services);
    return tasks.size() == rows.size() && chosen.refusal().isEmpty()
        ? Navigation.take(model, TaskResource.restarted(tasks))
        : Menus.start(model, ServiceResource.restartAction(), chosen);
  }

  /// The editor takes the terminal; the command asks before it changes anything.
  static DashStep edit(DashModel model, Ref row) {
    var service = Resource.serviceOf(model.dashRows(), row);
    var forbidden = service.map(model.dashRows().rights()::toChange).orElse("");
    if (!forbidden.isEmpty()) {
      return DashStep.of(Menus.refused(model, forbidden));
    }
    if (!DashUpdate.isWritable(model)) {
      return DashStep.of(model.saying("not now: nothing can be changed from here", Style.BAD));
    }
    return service
        .map(ref -> Resource.nameOf(model.dashRows(), ref))
        .map(name -> lendToEditor(model, "service edit --detach " + name))
        .orElse(DashStep.of(model.saying("only a service can be edited", Style.DIM)));
  }

  /// The command asks for confirmation outside the dashboard, so the warning about an overlapping
  /// command has to come before the editor opens.
  private static DashStep lendToEditor(DashModel model, String line) {
    var warning = "another action is still running on it; press the key again to edit it";
    return Overlaps.warnings(model, line).isEmpty() || model.echo().text().equals(warning)
        ? DashStep.of(model, new DashCall.Lend(line))
        : DashStep.of(model.saying(warning, Style.WARN));
  }

  static DashStep copyName(DashModel model) {
    var targets = Panes.targets(model.dashRows(), model.here());
    var names = Menus.selection(model, targets).list();
    return targets.isEmpty()
        ? DashStep.of(model)
        : DashStep.of(model.saying("copied " + names, Style.DIM), new DashCall.Copy(names));
  }

  /// Runs an action that takes the terminal, and so can be for one row only.
  static DashStep withOne(DashModel model, Function<Ref, DashStep> action) {
    var rows = targetsOrPage(model);
    var refusal =
        rows.isEmpty() ? "nothing here to act on" : "this is for one row; Esc unmarks all";
    return rows.size() == 1
        ? action.apply(rows.getFirst())
        : DashStep.of(model.saying(refusal, Style.WARN));
  }

  static List<Ref> subjects(DashRows dashRows, List<Ref> rows) {
    return rows.stream()
        .flatMap(ref -> Resource.subjectOf(dashRows, ref).stream())
        .distinct()
        .toList();
  }

  /// The service that the cursor is on, or that the view is of.
  private static Optional<Ref> service(DashModel model) {
    var dashRows = model.dashRows();
    return Panes.chosen(dashRows, model.here())
        .or(() -> model.here().about())
        .flatMap(ref -> Resource.serviceOf(dashRows, ref));
  }

  private static boolean areServices(List<Ref> refs) {
    return !refs.isEmpty() && refs.stream().allMatch(ref -> ref.kind() == Ref.Kind.SERVICE);
  }

  /// The rows that an action is for, or else the object of the page.
  private static List<Ref> targetsOrPage(DashModel model) {
    var targets = Panes.targets(model.dashRows(), model.here());
    return targets.isEmpty() ? model.here().about().stream().toList() : targets;
  }
}
