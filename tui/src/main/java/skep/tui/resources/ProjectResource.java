package skep.tui.resources;

import static skep.tui.resources.MenuField.require;
import static skep.tui.resources.ProposedAction.plain;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.base.text.ShellWords;
import skep.client.RouteInfo;
import skep.health.ServiceHealth;
import skep.health.StackHealth;
import skep.tui.cells.Style;
import skep.tui.keys.Action.Inspect;
import skep.tui.lists.DashRows;
import skep.tui.lists.Fetched.Request.Printout;
import skep.tui.lists.Ref;
import skep.tui.lists.ServiceFacts;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The projects: their columns, keys and actions. All commands but `up` name their targets, so they
/// work in any directory.
public final class ProjectResource implements Resource {

  @Override
  public Optional<NextStep> open(DashRows dashRows, Ref ref) {
    return Optional.of(ResourcePage.STACK.of(ref));
  }

  @Override
  public List<Inspect> keys() {
    return List.of(Inspect.DESCRIBE, Inspect.WHY);
  }

  @Override
  public List<MenuAction> menu() {
    Predicate<Selection> isOneProject = it -> it.isOne() && hasProject(it);
    var files =
        MenuField.of("compose files")
            .completedAfter("stack deploy -c ")
            .startingWith(it -> files(it.history(), it.first().id()));
    return List.of(
        MenuAction.of('l', "list its releases", it -> ResourcePage.RELEASES.of(it.first()))
            .when(Selection::isOne)
            .refusedOnlyBy(it -> it.dashRows().rights().toRead(it.first())),
        rollBackAction(),
        MenuAction.of('f', "force a restart of its services", ProjectResource::restart)
            .when(it -> it.isOne() && !restartable(it).isEmpty()),
        MenuAction.of('m', "turn maintenance on", ProjectResource::maintenanceOn)
            .when(it -> it.isOne() && !routes(it).isEmpty() && maintenances(it).isEmpty()),
        MenuAction.of('m', "turn maintenance off", ProjectResource::maintenanceOff)
            .when(it -> it.isOne() && !maintenances(it).isEmpty()),
        MenuAction.of('c', "create a backup of its volumes now", ProjectResource::backUp)
            .when(isOneProject),
        MenuAction.of('v', "list its variables", it -> ResourcePage.VARIABLES.of(it.first()))
            .when(isOneProject)
            .refusedOnlyBy(it -> it.dashRows().rights().toChange(it.first())),
        VariableAction.of('s').when(isOneProject),
        MenuAction.of('x', "remove a variable ...", it -> prompt(it, "env rm")).when(isOneProject),
        MenuAction.of('d', "show what a deploy would change ...", ProjectResource::diffStack)
            .when(it -> !hasProject(it))
            .asking(files),
        MenuAction.of('u', "deploy again ...", ProjectResource::deployStack)
            .when(it -> !hasProject(it))
            .asking(files),
        MenuAction.of('d', "show what `up` would change", ProjectResource::previewUp)
            .when(ProjectResource::hasProject)
            .refusedBy(ProjectResource::refusalOfUp),
        MenuAction.of('u', "build and deploy again with `up`", ProjectResource::up)
            .when(ProjectResource::hasProject)
            .refusedBy(ProjectResource::refusalOfUp),
        MenuAction.of('r', "remove", ProjectResource::remove));
  }

  public static MenuAction rollBackAction() {
    return MenuAction.of('b', "roll back to the last good release", ProjectResource::rollBack)
        .when(Selection::isOne);
  }

  public static Table<StackHealth> of(DashRows dashRows) {
    return Table.of(columns(dashRows), dashRows.stacks(), row -> Ref.stack(row.name()));
  }

  private static List<Column<StackHealth>> columns(DashRows dashRows) {
    return List.of(
        Column.text("NAME", 8, 0, row -> Cell.of(row.name())),
        Column.count("SERVICES", 8, 0, row -> row.services().size()),
        Column.number("TASKS", 5, 0, ProjectResource::tasks, row -> row.running()),
        Column.text(
            "STATE", 8, 0, row -> new Cell(row.state().word(), Style.of(row.state().tone()))),
        Column.wide("PORTS/NOTE", 10, 1, row -> note(dashRows, row)));
  }

  private static Cell tasks(StackHealth row) {
    return new Cell(
        row.running() + "/" + row.desired(),
        row.running() == row.desired() ? Style.PLAIN : Style.of(row.state().tone()));
  }

  private static Cell note(DashRows dashRows, StackHealth row) {
    if (ServiceFacts.isInMaintenance(dashRows, row.services())) {
      var reason = row.reason().isEmpty() ? "" : "; " + row.reason();
      return new Cell("maintenance" + reason, Style.WARN);
    }
    return row.reason().isEmpty()
        ? Cell.of(row.ports())
        : new Cell(row.reason(), Style.of(row.state().tone()));
  }

  @Override
  public void describe(DashRows dashRows, Ref ref, Describe text) {
    for (var row : dashRows.servicesOfStack(ref.id())) {
      text.line("%-20s %-6s %-9s %s".formatted(row.name(), row.count(), row.word(), row.image()));
    }
  }

  @Override
  public void why(DashRows dashRows, Ref ref, Describe text) {
    dashRows.servicesOfStack(ref.id()).forEach(row -> text.whyTasks(row.tasks()));
  }

  @Override
  public List<String> whyCommand(DashRows dashRows, Ref ref) {
    // The command would explain a service of the same name instead.
    boolean isAmbiguous = dashRows.services().stream().anyMatch(it -> it.name().equals(ref.id()));
    return isAmbiguous ? List.of() : List.of("service", "why", ref.id());
  }

  @Override
  public List<String> yaml(DashRows dashRows, Ref ref) {
    return dashRows.servicesOfStack(ref.id()).stream()
        .map(row -> new ServiceResource().yaml(dashRows, Ref.of(row)))
        .flatMap(lines -> Stream.concat(Stream.of("---"), lines.stream()))
        .toList();
  }

  private static boolean hasProject(Selection chosen) {
    return chosen.targets().stream().anyMatch(ref -> chosen.dashRows().isProject(ref.id()));
  }

  private static String refusalOfUp(Selection chosen) {
    var known = chosen.projects().upFlags();
    return chosen.targets().stream()
            .allMatch(it -> chosen.dashRows().isProject(it.id()) && known.containsKey(it.id()))
        ? ""
        : "only from its directory";
  }

  private static NextStep prompt(Selection chosen, String command) {
    return new NextStep.OpenPrompt(line(chosen, command) + " ");
  }

  /// The dialog shows the command's dry run, which has its changes and its warnings. The typed text
  /// is the release's number, or empty for the last good release.
  private static ProposedAction rollBack(Selection chosen) {
    var release = chosen.typed();
    var command = release.isEmpty() ? "rollback" : "rollback --to " + release;
    var title = "roll back " + chosen.list() + (release.isEmpty() ? "" : " to release " + release);
    // The footer follows only the releases of projects.
    var proposal =
        hasProject(chosen)
            ? plain(title, List.of(), List.of(line(chosen, command + " --detach")))
            : watched(title, List.of(), line(chosen, command));
    return proposal.previewing(Printout.of(chosen.list(), command + " --dry-run"));
  }

  private static ProposedAction restart(Selection chosen) {
    var names = restartable(chosen);
    return watched(
        "restart " + chosen.list(),
        List.of("New tasks replace those of %s.".formatted(String.join(", ", names))),
        "restart " + String.join(" ", names));
  }

  private static ProposedAction maintenanceOn(Selection chosen) {
    return watched(
        "put " + chosen.list() + " into maintenance",
        List.of("Visitors of its routes get a maintenance page (503). Its services keep running."),
        line(chosen, "maintenance on"));
  }

  private static ProposedAction maintenanceOff(Selection chosen) {
    return watched(
        "end the maintenance of " + chosen.list(),
        List.of("Visitors reach its services again."),
        maintenances(chosen).stream()
            .map(it -> "maintenance off " + ShellWords.quoted(it))
            .collect(Collectors.joining(" && ")));
  }

  private static ProposedAction backUp(Selection chosen) {
    return watched(
        "back up " + chosen.list(),
        List.of("Each volume that has a backup plan is saved to its repository now."),
        line(chosen, "backup"));
  }

  /// The command, with the flag that names the project.
  private static String line(Selection chosen, String command) {
    return command + " -p " + ShellWords.quoted(chosen.list());
  }

  /// Jobs and stopped services have no tasks to replace.
  private static List<String> restartable(Selection chosen) {
    return chosen.dashRows().servicesOfStack(chosen.list()).stream()
        .filter(row -> !row.service().spec().mode().isJob() && row.desired() > 0)
        .map(ServiceHealth::name)
        .toList();
  }

  private static List<RouteInfo> routes(Selection chosen) {
    var services = chosen.dashRows().servicesOfStack(chosen.list());
    return services.stream()
        .flatMap(it -> ServiceFacts.routes(chosen.dashRows(), it).stream())
        .toList();
  }

  /// The names of the project, or of its hosts, that are in maintenance.
  private static List<String> maintenances(Selection chosen) {
    return routes(chosen).stream()
        .filter(RouteInfo::isInMaintenance)
        .map(RouteInfo::maintenance)
        .distinct()
        .toList();
  }

  private static ProposedAction diffStack(Selection chosen) {
    return plain(
        "compare " + chosen.list() + " with " + chosen.typed(),
        List.of("shows what a deploy would change, and changes nothing"),
        stacks("diff", chosen));
  }

  private static ProposedAction deployStack(Selection chosen) {
    return plain(
        "deploy " + chosen.list() + " from " + chosen.typed(),
        List.of(
            "services that differ from the file are updated, one task after the other, as"
                + " their update settings say"),
        stacks("deploy --detach", chosen));
  }

  private static ProposedAction previewUp(Selection chosen) {
    return plain(
        "compare " + chosen.list() + " with its files",
        List.of("shows what `up` would change, and changes nothing"),
        upCommands(chosen, "--dry-run"));
  }

  private static ProposedAction up(Selection chosen) {
    return plain(
        "deploy " + chosen.list() + " again",
        List.of("builds its images, and updates the services that differ from its files"),
        upCommands(chosen, "--no-wait"));
  }

  private static List<String> upCommands(Selection chosen, String mode) {
    return chosen.targets().stream()
        .map(stack -> chosen.projects().upFlags().getOrDefault(stack.id(), List.of()))
        .map(flags -> flags.stream().map(word -> " " + ShellWords.quoted(word)).toList())
        .map(flags -> "up " + mode + String.join("", flags))
        .toList();
  }

  private static ProposedAction remove(Selection chosen) {
    var effects = new ArrayList<String>();
    for (var ref : chosen.targets()) {
      effects.addAll(ServiceEffects.remove(chosen, chosen.dashRows().servicesOfStack(ref.id())));
    }
    effects.add("networks, secrets and configs of the project go too; volumes stay");
    return chosen.removal(effects, List.of("stack rm " + chosen.list()));
  }

  private static List<String> stacks(String verb, Selection chosen) {
    require(!ShellWords.split(chosen.typed()).isEmpty(), "type a file, such as compose.yaml");
    return chosen.each("stack " + verb + " -c " + String.join(" -c ", chosen.typed().split(" +")));
  }

  /// Returns the Compose files of the last `stack` command for this stack in the command history.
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

  private static ProposedAction watched(String title, List<String> effects, String command) {
    return plain(title, effects, List.of(command)).watched();
  }
}
