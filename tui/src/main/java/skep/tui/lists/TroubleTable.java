package skep.tui.lists;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.health.Problem;
import skep.health.Problem.Subject;
import skep.health.ProblemKind;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.health.Tone;
import skep.tui.cells.Style;
import skep.tui.keys.Action;
import skep.tui.lists.Repairs.Repair;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The swarm's list of problems, each with the key that helps.
public final class TroubleTable {
  private TroubleTable() {}

  /// One thing that is wrong.
  ///
  /// @param count running and desired tasks; empty unless the row is about a service
  /// @param cause in a few words
  /// @param log the last line of a failed task, or a failing route's commonest error; empty if none
  ///   is known
  /// @param help the key that helps most
  /// @param does what the key does
  public record Trouble(
      Ref about,
      Tone tone,
      String name,
      String count,
      String cause,
      String log,
      Action help,
      String does,
      Problem problem,
      Repair repair) {
    public boolean offersSteps() {
      return help == Action.Do.REPAIR && !repair.steps().isEmpty();
    }

    public boolean offersRollback() {
      return help == Action.Do.ROLL_BACK;
    }
  }

  public static Table<Trouble> of(DashRows rows) {
    return Table.of(
        List.of(
            Column.text("NAME", 8, 0, row -> new Cell(row.name(), Style.of(row.tone()))),
            Column.text("COUNT", 5, 0, row -> Cell.of(row.count())),
            Column.text("CAUSE", 20, 0, row -> Cell.of(row.cause())),
            Column.wide("LOG", 10, 1, row -> Cell.dim(row.log()))),
        troubles(rows),
        Trouble::about);
  }

  /// Whether the swarm has no problem.
  public static boolean isEmpty(DashRows rows) {
    return rows.problemList().isEmpty();
  }

  /// Returns the ids of the failed tasks whose last log line the list shows.
  public static List<String> failedTasks(DashRows rows) {
    return rows.services().stream()
        .filter(row -> row.state() == ServiceState.FAILING)
        .filter(row -> rows.rights().toRead(Ref.of(row)).isEmpty())
        .flatMap(row -> row.trouble().stream())
        .map(row -> row.task().id())
        .toList();
  }

  /// Returns the ids of the services whose commonest error line the list shows.
  public static List<String> servicesOfFailingRoutes(DashRows rows) {
    if (rows.time().isPast() || rows.swarm().routes().isEmpty()) {
      return List.of();
    }
    return rows.problemList().stream()
        .flatMap(problem -> servicesOfFailingRoutes(rows, problem))
        .distinct()
        .toList();
  }

  private static Stream<String> servicesOfFailingRoutes(DashRows rows, Problem cause) {
    return Stream.concat(Stream.of(cause), cause.effects().stream())
        .filter(problem -> problem.kind() == ProblemKind.ROUTE_FAILING)
        .flatMap(problem ->
            rows.services().stream().filter(row -> problem.services().contains(row.name())))
        .filter(row -> rows.rights().toRead(Ref.of(row)).isEmpty())
        .map(row -> row.service().id());
  }

  private static List<Trouble> troubles(DashRows rows) {
    return rows.problemList().stream().map(each -> row(rows, each)).toList();
  }

  private static Trouble row(DashRows rows, Problem problem) {
    if (rows.time().isPast()) {
      // Counts, logs and repairs would be those of the present.
      var none = new Repair("", List.of());
      return new Trouble(
          ref(problem),
          problem.tone(),
          problem.name(),
          "",
          problem.cause(),
          "",
          Action.Go.OPEN,
          "",
          problem,
          none);
    }
    var service =
        problem.subject() == Subject.SERVICE
            ? rows.health().service(problem.id())
            : Optional.<ServiceHealth>empty();
    var failing = service.filter(row -> row.state() == ServiceState.FAILING);
    var repair = Repairs.of(rows, problem);
    var hint =
        hint(
            rows,
            problem,
            repair,
            failing.isPresent() || problem.kind() == ProblemKind.ROUTE_FAILING);
    return new Trouble(
        ref(problem),
        problem.tone(),
        problem.name(),
        service.map(ServiceHealth::count).orElse(""),
        Repairs.causeWithFallback(problem),
        failing
            .flatMap(ServiceHealth::trouble)
            .map(task -> rows.lastWords(task.task().id()))
            .or(() -> servicesOfFailingRoutes(rows, problem).map(rows::lastWords).findFirst())
            .orElse(""),
        hint.action(),
        hint.text(),
        problem,
        repair);
  }

  private record Hint(Action action, String text) {}

  /// Returns the most helpful key that the user's role can use.
  private static Hint hint(DashRows rows, Problem problem, Repair repair, boolean isInLogs) {
    var rights = rows.rights();
    if (repair.steps().stream().anyMatch(step -> rights.toTake(step).isEmpty())) {
      return problem.isFixedByRollback()
          ? new Hint(Action.Do.ROLL_BACK, "roll back")
          : new Hint(Action.Do.REPAIR, "repair");
    }
    return isInLogs
            && rows.services().stream()
                .filter(row -> problem.services().contains(row.name()))
                .anyMatch(row -> rights.toRead(Ref.of(row)).isEmpty())
        ? new Hint(Action.Inspect.SERVICE_LOGS, "logs")
        : new Hint(Action.Do.REPAIR, "advice");
  }

  public static Ref ref(Problem problem) {
    return switch (problem.subject()) {
      case SERVICE, DATA -> Ref.service(problem.id());
      case NODE, DISK, RESOURCE, PROXY, NETWORK -> Ref.node(problem.id());
      // The swarm has no page of its own, and no manager has such an id.
      case MANAGER, SWARM -> new Ref(Ref.Kind.MANAGER, problem.id());
      case PORT -> new Ref(Ref.Kind.PORT, problem.id());
      case ROUTE -> new Ref(Ref.Kind.ROUTE, problem.id());
      case CERTIFICATE -> new Ref(Ref.Kind.CERTIFICATE, problem.name());
      case IMAGE -> new Ref(Ref.Kind.IMAGE, problem.id());
      case VOLUME -> Ref.volume(problem.id());
      case BACKUP -> Ref.volume(problem.name());
    };
  }
}
