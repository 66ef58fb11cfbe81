package skep.tui.lists;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.client.IngressPort;
import skep.client.RouteInfo;
import skep.health.ServiceHealth;
import skep.health.TaskHealth;
import skep.health.problems.SwarmUsage.TaskLoad;
import skep.protocol.NodeUsage;
import skep.protocol.StatsPoint;
import skep.protocol.model.SeriesKind;

/// The metrics of the swarm or of one project, service, route or node at the time shown, for tables
/// and plot headings. The present uses live values, because the last recorded minute is old and may
/// lack nodes.
///
/// @param services the current services that the metrics cover
public record Figures(DashRows rows, SeriesKind kind, String name, List<ServiceHealth> services) {

  public static Figures of(DashRows rows, SeriesKind kind, String name) {
    List<ServiceHealth> services =
        switch (kind) {
          case SWARM, ROUTE -> rows.services();
          case STACK -> rows.servicesOfStack(name);
          case SERVICE -> rows.services().stream().filter(it -> it.name().equals(name)).toList();
          case NODE -> List.of();
        };
    return new Figures(rows, kind, name, services);
  }

  /// Requests to routes, per second. A node has no live rate.
  public Optional<Double> requests() {
    return sum(StatsPoint::requestsPerSecond, routes().map(RouteInfo::requestsPerSecond));
  }

  /// New connections to published ports, per second. They are not recorded.
  public Optional<Double> connections() {
    var ports =
        services.stream()
            .filter(_ -> kind != SeriesKind.ROUTE)
            .flatMap(service -> ServiceFacts.published(rows, service).stream());
    return sum(_ -> Optional.empty(), ports.map(IngressPort::connectionsPerSecond));
  }

  /// The sum of [#requests] and [#connections].
  public Optional<Double> traffic() {
    return Stream.concat(requests().stream(), connections().stream()).reduce(Double::sum);
  }

  /// Returns the higher of two error rates: the live rate, which shows a burst at once, and the
  /// rate of the last recorded minute, which does not fall to zero between two failures.
  public Optional<Double> errorPercent() {
    var minute = recorded().flatMap(StatsPoint::errorPercent);
    double errors = routes().mapToDouble(RouteInfo::errorsPerSecond).sum();
    double all = Math.max(errors, routes().mapToDouble(RouteInfo::requestsPerSecond).sum());
    return all == 0 ? minute : Optional.of(Math.max(minute.orElse(0.0), 100 * errors / all));
  }

  /// The latency of the slowest route, or without recent requests that of the recorded minute.
  public Optional<Double> p95Millis() {
    return routes()
        .map(route -> (double) route.p95Millis())
        .filter(millis -> millis > 0)
        .max(Double::compare)
        .or(() -> recorded().flatMap(StatsPoint::p95Millis).map(Long::doubleValue));
  }

  /// Returns the CPU usage. For a node or the swarm, 100 means all cores; for a project or service,
  /// it means one core.
  public Optional<Double> cpuPercent() {
    long hosts = hosts().count();
    return sum(
        StatsPoint::cpuPercent,
        isHost()
            ? hosts().map(host -> host.cpuPercent() / hosts)
            : loads().map(TaskLoad::cpuPercent));
  }

  public Optional<Double> memoryBytes() {
    return sum(
        StatsPoint::memoryBytes,
        isHost() ? hosts().map(NodeUsage::memoryBytes) : loads().map(TaskLoad::memoryBytes));
  }

  /// The memory of the hosts, or the sum of the tasks' limits if each task has one.
  public Optional<Double> memoryLimitBytes() {
    var limits =
        isHost()
            ? hosts().map(NodeUsage::memoryTotalBytes).toList()
            : tasks().map(row -> row.task().spec().resources().limits().memoryBytes()).toList();
    return sum(StatsPoint::memoryLimitBytes, limits.contains(0L) ? Stream.of() : limits.stream());
  }

  /// The numbers of the past minute, or in the present those of the last recorded minute.
  public Optional<StatsPoint> recorded() {
    return rows.time().numbers(kind, name);
  }

  public boolean isHost() {
    return kind == SeriesKind.NODE || kind == SeriesKind.SWARM;
  }

  private Optional<Double> sum(
      Function<StatsPoint, Optional<? extends Number>> past, Stream<? extends Number> live) {
    return rows.time().isPast()
        ? recorded().flatMap(past).map(Number::doubleValue)
        : live.map(Number::doubleValue).reduce(Double::sum);
  }

  private Stream<RouteInfo> routes() {
    return services.stream()
        .filter(_ -> !rows.time().isPast())
        .flatMap(service -> ServiceFacts.routes(rows, service).stream())
        .filter(route -> kind != SeriesKind.ROUTE || route.route().equals(name));
  }

  private Stream<NodeUsage> hosts() {
    return rows.swarm().usage().nodes().values().stream()
        .filter(host -> kind == SeriesKind.SWARM || host.node().equals(name));
  }

  private Stream<TaskHealth> tasks() {
    return services.stream()
        .flatMap(service -> service.tasks().stream())
        .filter(TaskHealth::hasRunningContainer);
  }

  private Stream<TaskLoad> loads() {
    return tasks().flatMap(row -> rows.swarm().usage().task(row.task().id()).stream());
  }
}
