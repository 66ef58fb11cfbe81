package skep.tui.resources;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.base.text.ShellWords;
import skep.client.RouteInfo;
import skep.health.problems.ProblemList;
import skep.model.Certificate;
import skep.tui.cells.Style;
import skep.tui.keys.Action.Inspect;
import skep.tui.lists.DashRows;
import skep.tui.lists.Ref;
import skep.tui.lists.Table;
import skep.tui.lists.Table.Cell;
import skep.tui.lists.Table.Column;

/// The HTTP routes: who answers a host name, by which certificate, and how well. A route's menu is
/// that of its service.
public final class RouteResource implements Resource {

  @Override
  public Optional<Ref> subject(DashRows dashRows, Ref ref) {
    return dashRows.swarm().routes().stream()
        .filter(route -> route.route().equals(ref.id()))
        .map(route -> Ref.service(route.serviceId()))
        .findFirst();
  }

  /// Only administrators may read requests. Others get the route's service.
  @Override
  public Optional<NextStep> open(DashRows dashRows, Ref ref) {
    var requests = "route logs -f --tail 50 " + ShellWords.quoted(ref.id());
    return !ref.id().isEmpty() && dashRows.rights().toAdminister().isEmpty()
        ? Optional.of(new NextStep.OpenStream(requests))
        : subject(dashRows, ref).flatMap(service -> Resource.of(service).open(dashRows, service));
  }

  @Override
  public List<Inspect> keys() {
    return List.of(Inspect.WHY);
  }

  @Override
  public List<String> whyCommand(DashRows dashRows, Ref ref) {
    return List.of("route", "inspect", "--pretty", ref.id());
  }

  public static Table<RouteInfo> routes(DashRows dashRows) {
    return Table.<RouteInfo>of(
            List.of(
                Column.text("ROUTE", 12, 0, route -> Cell.of(place(route))),
                Column.text("SERVICE", 8, 0, route -> Cell.of(route.service())),
                Column.number("TASKS", 5, 2, RouteResource::tasks, route -> route.tasks().size()),
                Column.text("CERTIFICATE", 11, 0, route -> certificate(route, dashRows)),
                Column.amount("REQ/S", 6, 0, RouteInfo::requestsPerSecond, PortResource::rate),
                Column.number("ERR/S", 5, 0, RouteResource::errors, RouteInfo::errorsPerSecond),
                Column.number(
                    "P95",
                    7,
                    1,
                    route -> Cell.of(route.p95Millis() == 0 ? "" : "<" + route.p95Millis() + "ms"),
                    route -> (double) route.p95Millis()),
                Column.wide("NOTE", 10, 1, route -> note(route))),
            dashRows.swarm().routes(),
            route -> new Ref(Ref.Kind.ROUTE, route.route()))
        .whenEmpty(dashRows.whenLeaderHasNone(dashRows.whenEmpty()));
  }

  private static String place(RouteInfo route) {
    return route.route().isEmpty() ? "-" : route.route();
  }

  private static boolean isServing(RouteInfo route) {
    return route.state().equals(RouteInfo.SERVING);
  }

  /// A route that only redirects has no target and needs no task.
  private static Cell tasks(RouteInfo route) {
    boolean isOpen =
        route.isProxied()
            || List.of(RouteInfo.ORDERING, RouteInfo.NO_CERTIFICATE).contains(route.state());
    boolean isMissing = isOpen && route.tasks().isEmpty() && route.targetPort() != 0;
    return new Cell(String.valueOf(route.tasks().size()), isMissing ? Style.BAD : Style.PLAIN);
  }

  private static Cell errors(RouteInfo route) {
    return new Cell(
        PortResource.rate(route.errorsPerSecond()).text(),
        route.errorsPerSecond() > 0 ? Style.BAD : Style.PLAIN);
  }

  /// `61 days`, or what is wrong; nothing for plain HTTP.
  private static Cell certificate(RouteInfo route, DashRows dashRows) {
    if (route.tls().isEmpty()) {
      return Cell.dim("http only");
    }
    var found = certificateOf(route, dashRows);
    if (found.isEmpty()) {
      return route.state().equals(RouteInfo.NO_CERTIFICATE)
          ? new Cell("missing", Style.BAD)
          : new Cell("none yet", Style.WARN);
    }
    var left = Duration.between(dashRows.now(), found.get().notAfter().orElse(dashRows.now()));
    if (!left.isPositive()) {
      return found.get().isOrdering()
          ? new Cell("ordering", Style.WARN)
          : new Cell(found.get().notAfter().isPresent() ? "expired" : "missing", Style.BAD);
    }
    boolean isInTrouble =
        left.compareTo(ProblemList.EXPIRES_SOON) < 0 || !found.get().problem().isEmpty();
    return new Cell(validity(left), isInTrouble ? Style.WARN : Style.PLAIN);
  }

  private static String validity(Duration left) {
    long days = left.toDays();
    return days == 0 ? left.toHours() + " hours" : days + (days == 1 ? " day" : " days");
  }

  /// The one that clients get; else the one that is to be had.
  private static Optional<Certificate> certificateOf(RouteInfo route, DashRows dashRows) {
    var all = dashRows.swarm().objects().certificates().values();
    return route
        .certificate(dashRows.swarm().routes(), all, dashRows.now())
        .or(() -> all.stream().filter(each -> each.name().equals(route.host())).findFirst());
  }

  private static Cell note(RouteInfo route) {
    var notes = new ArrayList<>(route.notes());
    for (var node : route.nodes()) {
      if (!node.text().isEmpty()) {
        notes.add(node.node() + ": " + node.text());
      }
    }
    if (!isServing(route)) {
      notes.addFirst(route.stateText());
    }
    boolean isBad = route.refusesClients() || route.state().equals(RouteInfo.FAILING);
    return notes.isEmpty()
        ? Cell.dim(String.join(",", route.options()))
        : new Cell(String.join("; ", notes), isBad ? Style.BAD : Style.WARN);
  }
}
