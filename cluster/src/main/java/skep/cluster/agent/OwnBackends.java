package skep.cluster.agent;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.cluster.engine.TaskContainer.Phase;
import skep.ingress.table.CanaryRoute;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.AuthService;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.VersionTasks;
import skep.model.PortConfig.IngressAddress;
import skep.model.Task.PortStatus;

/// Corrects the last leader's ingress table for this node's own tasks. A restarted container may
/// get other host ports, or the address that another exited container has left. Pure.
///
/// @param byTask where each task that needs a correction is reached; empty if it does not serve
record OwnBackends(SortedMap<String, Optional<IngressAddress>> byTask) {

  static final OwnBackends NONE = new OwnBackends(new TreeMap<>());

  static OwnBackends of(Collection<AssignedTask> tasks) {
    var byTask = new TreeMap<String, Optional<IngressAddress>>();
    for (var task : tasks) {
      var status = task.seen().status();
      boolean isDown =
          task.seen().container().filter(it -> it.phase() == Phase.RUNNING).isEmpty()
              || status.restarts().isStarting();
      if (status.restarts().count() > 0) {
        boolean serves = !isDown && !(task.isAlone() && status.unhealthy().isPresent());
        byTask.put(
            task.id(),
            serves ? status.portStatus().flatMap(PortStatus::ingress) : Optional.empty());
      } else if (task.isAlone() && isDown) {
        byTask.put(task.id(), Optional.empty());
      }
    }
    return new OwnBackends(byTask);
  }

  IngressTable applied(IngressTable table) {
    return byTask.isEmpty()
        ? table
        : new IngressTable(
            table.version(),
            table.routes().stream().map(this::applied).toList(),
            table.httpPorts(),
            table.httpRoutes().stream().map(this::applied).toList(),
            table.pages());
  }

  private PortRoute applied(PortRoute route) {
    return route.withBackends(applied(route.backends(), route.published().protocol()));
  }

  /// As in the leader's tables, a canary and a comparison need tasks of both versions.
  private HttpRoute applied(HttpRoute route) {
    var backends = applied(route.backends(), "tcp");
    return route
        .with()
        .backends(backends)
        .authServices(
            route.authServices().stream()
                .map(it ->
                    new AuthService(it.address(), it.serviceId(), applied(it.backends(), "tcp")))
                .toList())
        .canary(
            route
                .canary()
                .map(it ->
                    new CanaryRoute(it.specVersion(), it.percent(), applied(it.backends(), "tcp")))
                .filter(it -> !backends.isEmpty() && !it.backends().isEmpty()))
        .compared(backends.size() == route.backends().size() ? route.compared() : Optional.empty())
        .versions(
            route.versions().stream()
                .map(it -> new VersionTasks(applied(it.backends(), "tcp")))
                .toList())
        .build();
  }

  private List<Backend> applied(List<Backend> backends, String protocol) {
    return backends.stream().flatMap(backend -> applied(backend, protocol).stream()).toList();
  }

  private Optional<Backend> applied(Backend old, String protocol) {
    var own = byTask.get(old.taskId());
    if (own == null) {
      return Optional.of(old);
    }
    return own.flatMap(at ->
        at.ports().stream()
            .filter(it -> it.targetPort() == old.localPort() && it.protocol().equals(protocol))
            .findFirst()
            .map(port -> old.with().port(port.publishedPort()).localAddress(at.address()).build()));
  }
}
