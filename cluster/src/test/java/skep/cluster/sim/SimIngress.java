package skep.cluster.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import skep.cluster.agent.Ingress;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.HttpTimeouts;
import skep.ingress.RequestLog;
import skep.ingress.ServedRoute;
import skep.ingress.jdktls.JdkTls;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.CanaryRoute;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.tls.HostCertificates;
import skep.model.RouteSpec.Match;
import skep.spec.ClientAddress;

/// One simulated node's ingress: takes up a table after a while. It is gone with its daemon.
final class SimIngress implements Ingress {
  private static final DataPathSettings SETTINGS =
      new DataPathSettings(
          "",
          Duration.ZERO,
          Duration.ZERO,
          Duration.ZERO,
          _ -> {},
          new HostCertificates(JdkTls::new),
          new RequestLog(),
          0,
          HttpTimeouts.DEFAULT,
          System::nanoTime);

  private final SimScheduler world;
  private final Random random;
  private final SimVisitors visitors;
  private final TreeMap<Match, ServedRoute> routes = new TreeMap<>();
  private IngressTable table = IngressTable.EMPTY;
  private Optional<Ingress> proxy = Optional.empty();

  SimIngress(SimScheduler world, String host, SimVisitors visitors) {
    this.visitors = visitors;
    this.world = world;
    this.random = world.random("ingress " + host + " " + world.eventCount());
  }

  /// From now on `counting` gets the tables and reports the requests, in place of [SimVisitors].
  void serveWith(Ingress counting) {
    proxy = Optional.of(counting);
  }

  /// What connections go by now.
  IngressTable table() {
    return table;
  }

  boolean reaches(String taskId) {
    return table.routes().stream()
        .flatMap(route -> route.backends().stream())
        .anyMatch(backend -> backend.taskId().equals(taskId));
  }

  @Override
  public CompletableFuture<List<PortFault>> serve(IngressTable next) {
    var done = new CompletableFuture<List<PortFault>>();
    world.schedule(
        Duration.ofMillis(1 + random.nextInt(random.nextInt(20) == 0 ? 2_000 : 20)),
        () -> {
          table = next;
          var _ = proxy.map(it -> it.serve(next));
          done.complete(List.of());
        });
    return done;
  }

  @Override
  public List<String> awaited() {
    return proxy.map(Ingress::awaited).orElse(List.of());
  }

  @Override
  public List<RouteCounters> routes() {
    return proxy.map(Ingress::routes).orElse(List.of());
  }

  @Override
  public List<CanaryReport> canaries() {
    return proxy.map(Ingress::canaries).orElseGet(this::visitTrials);
  }

  /// Each route with a version on trial has had some more requests since the last call. The proxy's
  /// own code divides and counts them.
  private List<CanaryReport> visitTrials() {
    var reports = new ArrayList<CanaryReport>();
    for (var route : table.httpRoutes()) {
      if (route.isOnTrial() && route.spec().targetPort() != 0) {
        var dialled = withAddresses(route);
        var served =
            routes.computeIfAbsent(
                route.match(), _ -> new ServedRoute(dialled, SETTINGS, visitors::nextLong));
        served.update(dialled);
        visitors.visit(served);
        served.canaryReport().ifPresent(reports::add);
      }
    }
    return reports;
  }

  /// Simulated hosts have only names.
  private static HttpRoute withAddresses(HttpRoute route) {
    return new HttpRoute(
        route.spec(),
        route.serviceId(),
        route.serviceName(),
        withAddresses(route.backends()),
        List.of(),
        0,
        route
            .canary()
            .map(it ->
                new CanaryRoute(it.specVersion(), it.percent(), withAddresses(it.backends()))),
        route.maintenance(),
        route.pages(),
        route.compared(),
        List.of());
  }

  private static List<Backend> withAddresses(List<Backend> backends) {
    return backends.stream()
        .map(each ->
            new Backend(
                each.taskId(),
                each.nodeId(),
                "192.0.2.1",
                each.port(),
                "",
                0,
                ClientAddress.GATEWAY))
        .toList();
  }

  @Override
  public List<PortCounters> traffic() {
    return List.of();
  }
}
