package skep.tui.model;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.Optional;
import skep.client.RouteInfo;
import skep.text.ShellWords;
import skep.tui.lists.DashRows;
import skep.tui.lists.Fetched.Request.Printout;
import skep.tui.lists.Ref;
import skep.tui.model.ProposedActions.ProposedAction;
import skep.view.ServiceHealth;

/// The commands that act on a whole project. Each names the project, so it works in any directory.
record ProjectActions(DashRows sight, String name) {

  /// The dialog shows the command's dry run, which has its changes and its warnings.
  ///
  /// @param release its number; empty: the last good one
  ProposedAction rollBack(String release) {
    var command = release.isEmpty() ? "rollback" : "rollback --to " + release;
    return watched(
            "roll back " + name + (release.isEmpty() ? "" : " to release " + release),
            List.of(),
            line(command))
        .previewing(Printout.of(name, command + " --dry-run"));
  }

  ProposedAction restart() {
    var names = restartable();
    return watched(
        "restart " + name,
        List.of("New tasks replace those of %s.".formatted(String.join(", ", names))),
        "restart " + String.join(" ", names));
  }

  ProposedAction maintenanceOn() {
    return watched(
        "put " + name + " into maintenance",
        List.of("Visitors of its routes get a maintenance page (503). Its services keep running."),
        line("maintenance on"));
  }

  ProposedAction maintenanceOff() {
    return watched(
        "end the maintenance of " + name,
        List.of("Visitors reach its services again."),
        maintenances().stream()
            .map(it -> "maintenance off " + ShellWords.quoted(it))
            .collect(joining(" && ")));
  }

  ProposedAction backUp() {
    return watched(
        "back up " + name,
        List.of("Each volume that has a backup plan is saved to its repository now."),
        line("backup"));
  }

  /// The command, with the flag that names the project.
  String line(String command) {
    return command + " -p " + ShellWords.quoted(name);
  }

  /// Jobs and stopped services have no tasks to replace.
  List<String> restartable() {
    return sight.servicesOfStack(name).stream()
        .filter(row -> !row.service().spec().mode().isJob() && row.desired() > 0)
        .map(ServiceHealth::name)
        .toList();
  }

  List<RouteInfo> routes() {
    var ids = sight.servicesOfStack(name).stream().map(row -> row.service().id()).toList();
    return sight.swarm().routes().stream()
        .filter(route -> ids.contains(route.serviceId()))
        .toList();
  }

  /// The names of the project, or of its hosts, that are in maintenance.
  List<String> maintenances() {
    return routes().stream()
        .filter(RouteInfo::isInMaintenance)
        .map(RouteInfo::maintenance)
        .distinct()
        .toList();
  }

  /// Opens the list of the project's releases on the whole screen.
  static DashModel releases(DashModel model, Ref project) {
    var page = Place.of(View.STACK, project).focused(1).zoomed();
    boolean isOpen = model.here().view() == View.STACK;
    return isOpen ? model.with(page) : model.withTrail(model.trail().down(page));
  }

  /// The project of a service, if it has one.
  static Optional<Ref> of(DashRows sight, Ref service) {
    return sight
        .health()
        .service(service.id())
        .map(row -> row.service().stack())
        .filter(stack -> !stack.isEmpty())
        .map(Ref::stack);
  }

  private static ProposedAction watched(String title, List<String> effects, String command) {
    return new ProposedAction(title, effects, List.of(command), "", Optional.empty(), true);
  }
}
