package skep.cluster.sim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToDoubleFunction;
import skep.cluster.agent.Ingress;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.CanaryRoute;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.model.CanaryCounts;

/// One simulated node's ingress: takes up a table after a while. It is gone with its daemon.
final class SimIngress implements Ingress {
  private final SimScheduler world;
  private final Random random;
  private final ToDoubleFunction<String> failureRate;
  private final TreeMap<String, CanaryReport> canaries = new TreeMap<>();
  private IngressTable table = IngressTable.EMPTY;

  /// @param failureRate of a task's requests, by its id
  SimIngress(SimScheduler world, String host, ToDoubleFunction<String> failureRate) {
    this.failureRate = failureRate;
    this.world = world;
    this.random = world.random("ingress " + host + " " + world.eventCount());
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
          done.complete(List.of());
        });
    return done;
  }

  /// Each route with a canary has had some more requests since the last call.
  @Override
  public List<CanaryReport> canaries() {
    var reports = new ArrayList<CanaryReport>();
    for (var route : table.httpRoutes()) {
      route
          .canary()
          .ifPresent(
              canary ->
                  reports.add(
                      canaries.compute(
                          route.match() + " " + canary.specVersion().index(),
                          (_, last) ->
                              counted(
                                  route,
                                  canary,
                                  last == null ? CanaryCounts.NONE : last.counts()))));
    }
    return reports;
  }

  private CanaryReport counted(HttpRoute route, CanaryRoute canary, CanaryCounts before) {
    var counts = before;
    for (int i = 0; i < 20; i++) {
      boolean isCanary = random.nextInt(100) < canary.percent();
      var tasks = isCanary ? canary.backends() : route.backends();
      var task = tasks.get(random.nextInt(tasks.size())).taskId();
      int failed = random.nextDouble() < failureRate.applyAsDouble(task) ? 1 : 0;
      counts =
          counts.plus(
              isCanary ? new CanaryCounts(1, failed, 0, 0) : new CanaryCounts(0, 0, 1, failed));
    }
    return new CanaryReport(route.serviceId(), canary.specVersion(), counts);
  }

  @Override
  public List<PortCounters> traffic() {
    return List.of();
  }
}
