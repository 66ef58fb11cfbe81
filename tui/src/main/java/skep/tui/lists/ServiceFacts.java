package skep.tui.lists;

import java.util.ArrayList;
import java.util.List;
import skep.client.IngressPort;
import skep.client.RouteInfo;
import skep.health.Problem;
import skep.health.ScheduleText;
import skep.health.ServiceHealth;
import skep.health.StandbyText;
import skep.health.VolumeText;
import skep.model.ContainerSpec.Mount;
import skep.model.StoredFile;
import skep.spec.ProjectMount;
import skep.tui.cells.Line;
import skep.tui.cells.Style;

/// What a service's page says above its tasks: problems, addresses, traffic, data and files.
public final class ServiceFacts {
  private static final int LABEL = 9;
  private static final int SAMPLES = 16;

  private final DashRows rows;
  private final ServiceHealth service;
  private final List<Line> lines = new ArrayList<>();

  private ServiceFacts(DashRows rows, ServiceHealth service) {
    this.rows = rows;
    this.service = service;
  }

  /// One line for each fact, the most important first.
  public static List<Line> of(DashRows rows, ServiceHealth service) {
    var facts = new ServiceFacts(rows, service);
    facts.problems();
    routes(rows, service).forEach(facts::route);
    facts.ports();
    facts.data();
    facts.files();
    service
        .service()
        .scheduleStatus()
        .ifPresent(status -> facts.add("Runs", Line.of(ScheduleText.summary(status))));
    return facts.lines;
  }

  /// What is recorded of the service with this name in the past minute.
  public static List<Line> ofPast(DashRows rows, String name) {
    var minute = rows.time().state();
    if (minute.isEmpty()) {
      return List.of(Line.of(rows.time().gap(), Style.WARN));
    }
    var lines = new ArrayList<Line>();
    for (var problem : rows.problemList()) {
      boolean isOwn = problem.name().equals(name);
      if (isOwn || problem.services().contains(name)) {
        lines.add(problem(problem, isOwn));
      }
    }
    return List.copyOf(lines);
  }

  /// The addresses of its routes.
  public static List<String> urls(DashRows rows, ServiceHealth service) {
    return routes(rows, service).stream()
        .filter(route -> !route.state().equals(RouteInfo.UNUSED))
        .map(rows::url)
        .toList();
  }

  /// Whether one of these services has a route in maintenance.
  public static boolean isInMaintenance(DashRows rows, List<ServiceHealth> services) {
    return services.stream()
        .flatMap(service -> routes(rows, service).stream())
        .anyMatch(RouteInfo::isInMaintenance);
  }

  public static List<RouteInfo> routes(DashRows rows, ServiceHealth service) {
    return rows.swarm().routes().stream()
        .filter(
            route -> route.serviceId().equals(service.service().id()) && !route.route().isEmpty())
        .toList();
  }

  static List<IngressPort> published(DashRows rows, ServiceHealth service) {
    return rows.swarm().ports().stream()
        .filter(port -> port.serviceId().equals(service.service().id()))
        .toList();
  }

  private void problems() {
    for (var problem : rows.swarm().problemList(rows.now())) {
      boolean isOwn = problem.id().equals(service.service().id());
      if (isOwn || problem.services().contains(service.name())) {
        lines.add(problem(problem, isOwn));
      }
    }
  }

  private static Line problem(Problem problem, boolean isOwn) {
    return Line.of("Problem", Style.HEADING)
        .to(LABEL)
        .plus((isOwn ? "" : problem.name() + ": ") + problem.cause(), Style.of(problem.tone()));
  }

  private void route(RouteInfo route) {
    var line = Line.of(rows.url(route), Style.STRONG);
    if (!route.state().equals(RouteInfo.SERVING)) {
      boolean isBroken = route.refusesClients() || route.state().equals(RouteInfo.FAILING);
      line = line.plus("  " + route.stateText(), isBroken ? Style.BAD : Style.WARN);
    }
    if (route.isProxied()) {
      line =
          line.plus("  %s req/s".formatted(Amounts.rate(route.requestsPerSecond())))
              .plus(
                  route.errorsPerSecond() > 0
                      ? "  %s err/s".formatted(Amounts.rate(route.errorsPerSecond()))
                      : "",
                  Style.BAD)
              .plus(
                  route.p95Millis() > 0 ? "  p95 <%dms".formatted(route.p95Millis()) : "",
                  Style.DIM);
    }
    add("URL", line);
  }

  private void ports() {
    if (!service.ports().isEmpty()) {
      add("Ports", Line.of(service.ports(), Style.STRONG));
    }
    var ports = published(rows, service);
    if (!ports.isEmpty()) {
      double rate = ports.stream().mapToDouble(IngressPort::connectionsPerSecond).sum();
      long open = ports.stream().mapToLong(IngressPort::active).sum();
      var samples = rows.swarm().usage().history(service.service().id()).connections();
      var last = samples.subList(Math.max(0, samples.size() - SAMPLES), samples.size());
      add(
          "Traffic",
          Line.of("%s connections/s, %d open  ".formatted(Amounts.rate(rate), open))
              .plus(Amounts.spark(last, last.stream().reduce(0.0, Math::max)), Style.HEADING));
    }
  }

  private void data() {
    var mounts = service.service().spec().taskTemplate().containerSpec().mounts();
    for (var volume : rows.swarm().data().volumesOf(service.name())) {
      var mount = mounts.stream().filter(one -> one.source().equals(volume.name())).findFirst();
      var others = VolumeText.homes(volume).isEmpty() ? "" : VolumeText.shownCopies(volume);
      add(
          "Data",
          Line.of(mount.map(this::written).orElse(volume.name()))
              .plus("  " + VolumeText.location(volume))
              .plus(VolumeText.sizeBytes(volume).map(size -> ", " + Amounts.bytes(size)).orElse(""))
              .plus("  " + VolumeText.shownState(volume), Style.of(VolumeText.tone(volume)))
              .plus(others.isEmpty() ? "" : "  also on " + others, Style.DIM));
      var copies = Line.EMPTY;
      if (volume.standby().isPresent()) {
        var standby = SharedCells.standby(volume, rows);
        copies = copies.plus("standby ", Style.DIM).plus(standby.text() + "  ", standby.style());
      }
      if (volume.backup().isPresent()) {
        var backup = SharedCells.backup(volume, rows);
        copies = copies.plus("backup ", Style.DIM).plus(backup.text(), backup.style());
      }
      if (copies.width() > 0) {
        add("", copies);
      }
      StandbyText.runningMove(volume)
          .ifPresent(move -> add("", Line.of(StandbyText.move(move, rows.now()), Style.WARN)));
    }
    for (var mount : mounts) {
      if (ProjectMount.shippedPath(mount).isPresent()) {
        add(
            ProjectMount.isSecret(mount) ? "Secret" : "Files",
            Line.of(written(mount)).plus("  a copy from the project", Style.DIM));
      } else if (mount.type().equals("bind")) {
        add("Bind", Line.of(written(mount)));
      }
    }
  }

  /// `SOURCE:TARGET` as in the Compose file, not with the names that the swarm has made up. Of a
  /// read-only copy the swarm knows the file's name at most.
  private String written(Mount mount) {
    var prefix = service.service().stack() + "_";
    var source = mount.source();
    var own = ProjectMount.of(mount);
    var shipped = ProjectMount.shippedPath(mount);
    if (own.isPresent()) {
      source = own.get().path() + (own.get().subpath().isEmpty() ? "" : "/" + own.get().subpath());
    } else if (shipped.isPresent()) {
      int slash = shipped.get().indexOf('/');
      source = slash < 0 ? "" : shipped.get().substring(slash + 1);
    } else if (!service.service().stack().isEmpty() && source.startsWith(prefix)) {
      source = source.substring(prefix.length());
    }
    return (source.isEmpty() ? "" : source + ":")
        + mount.target()
        + (mount.readOnly() ? ":ro" : "");
  }

  private void files() {
    var container = service.service().spec().taskTemplate().containerSpec();
    names("Secrets", container.secrets());
    names("Configs", container.configs());
  }

  private void names(String label, List<? extends StoredFile.FileReference> files) {
    if (!files.isEmpty()) {
      add(
          label,
          Line.of(
              String.join(
                  ", ", files.stream().map(StoredFile.FileReference::name).distinct().toList())));
    }
  }

  private void add(String label, Line text) {
    lines.add(Line.of(label, Style.HEADING).to(LABEL).plus(text));
  }
}
