package skep.cluster.dispatcher;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.core.routing.IngressRouter;
import skep.core.routing.PageConfigs;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpChange;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.Canary;
import skep.model.Maintenance;
import skep.model.Middleware;
import skep.model.Node;
import skep.model.RouteSpec.Match;
import skep.model.Service;
import skep.model.StoredFile.Config;
import skep.model.Task;
import skep.model.Trial;
import skep.model.TunnelUse;

/// The leader's ingress table, updated service by service. It is computed from the state, without
/// the tasks that have finished lingering, and never stored; a new leader computes its own. Runs on
/// the dispatcher's loop.
final class IngressFeed {
  private final TreeMap<String, List<PortRoute>> byService = new TreeMap<>();
  private final TreeSet<String> touched = new TreeSet<>();
  private final TreeMap<PublishedPort, PortRoute> routes = new TreeMap<>();
  private TreeMap<Match, HttpRoute> httpRoutes = new TreeMap<>();
  private SortedMap<String, String> pages = new TreeMap<>();

  /// The ids of the leaving tasks that proxies must not ask for missing files.
  private final TreeSet<String> dismissed = new TreeSet<>();

  private HttpPorts httpPorts = HttpPorts.DEFAULT;
  private long version;

  /// Difference between two versions of the table.
  ///
  /// @param version after the change
  /// @param base version before the change
  record Change(
      long version,
      long base,
      List<PortRoute> routes,
      List<PublishedPort> removed,
      HttpChange http) {
    Change {
      routes = List.copyOf(routes);
      removed = List.copyOf(removed);
    }
  }

  IngressFeed() {
    restart(ClusterState.EMPTY);
  }

  /// Starts over, as a new leader does. Versions continue to rise.
  void restart(ClusterState state) {
    byService.clear();
    routes.clear();
    httpRoutes.clear();
    pages.clear();
    dismissed.clear();
    touched.clear();
    touched.addAll(state.services().keySet());
    version++;
  }

  /// Marks the services that `batch` may have changed.
  void touch(ClusterState before, ClusterState after, Batch batch) {
    if (before.usesTunnel(TunnelUse.PORTS) != after.usesTunnel(TunnelUse.PORTS)) {
      touched.addAll(after.services().keySet());
    }
    for (var action : batch.actions()) {
      switch (after.subject(action, before).orElse(null)) {
        case Task task -> touched.add(task.serviceId());
        case Service service -> touched.add(service.id());
        case Canary canary -> touched.add(canary.id());
        case Trial trial -> touched.add(trial.id());
        case Middleware _, Maintenance _, Config _ -> touched.addAll(after.services().keySet());
        case Node node when !isSame(before.node(node.id()), after.node(node.id())) ->
            after.tasksOfNode(node.id()).values().forEach(task -> touched.add(task.serviceId()));
        case null, default -> {}
      }
    }
  }

  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private static boolean isSame(Optional<Node> before, Optional<Node> after) {
    return before.map(Node::status).equals(after.map(Node::status))
        && before.map(Node::number).equals(after.map(Node::number))
        && before.flatMap(Node::managerStatus).equals(after.flatMap(Node::managerStatus));
  }

  /// Updates the table to match `state`; empty when nothing changed.
  Optional<Change> update(ClusterState state) {
    var changed = new TreeMap<PublishedPort, PortRoute>();
    var removed = new TreeSet<PublishedPort>();
    for (var id : touched) {
      var now = IngressRouter.routes(state, id);
      var before = now.isEmpty() ? byService.remove(id) : byService.put(id, now);
      if (now.equals(before)) {
        continue;
      }
      for (var route : before == null ? List.<PortRoute>of() : before) {
        removed.add(route.published());
      }
      now.forEach(route -> changed.put(route.published(), route));
    }
    var unchanged = new HttpChange(httpPorts, List.of(), List.of());
    var http = updateHttp(state);
    touched.clear();
    // One commit may move a port from one service to another.
    removed.removeAll(changed.keySet());
    changed.values().removeIf(route -> route.equals(routes.get(route.published())));
    if (changed.isEmpty() && removed.isEmpty() && http.equals(unchanged)) {
      return Optional.empty();
    }
    removed.forEach(routes::remove);
    routes.putAll(changed);
    long base = version++;
    return Optional.of(
        new Change(version, base, List.copyOf(changed.values()), List.copyOf(removed), http));
  }

  private HttpChange updateHttp(ClusterState state) {
    var before = httpRoutes;
    httpPorts = IngressRouter.httpPorts(state);
    if (touched.isEmpty()) {
      return new HttpChange(httpPorts, List.of(), List.of());
    }
    httpRoutes = new TreeMap<>();
    var wanted = IngressRouter.httpRoutes(state);
    dismissed.removeIf(id -> state.task(id).filter(it -> !it.state().isTerminal()).isEmpty());
    wanted.forEach(
        route -> httpRoutes.put(route.match(), route.withoutInVersions(dismissed::contains)));
    var sent = pages.keySet();
    pages = PageConfigs.contents(state, wanted);
    var newPages = new TreeMap<>(pages);
    newPages.keySet().removeAll(sent);
    return new HttpChange(
        httpPorts,
        httpRoutes.values().stream()
            .filter(route -> !route.equals(before.get(route.match())))
            .toList(),
        before.keySet().stream().filter(match -> !httpRoutes.containsKey(match)).toList(),
        newPages);
  }

  /// Whether the table lets nodes ask this task for missing files.
  boolean offersFilesOf(String taskId) {
    return httpRoutes.values().stream()
        .flatMap(route -> route.versions().stream())
        .flatMap(tasks -> tasks.backends().stream())
        .anyMatch(backend -> backend.taskId().equals(taskId));
  }

  /// Keeps a leaving task out of all later tables.
  void dismiss(Task task) {
    if (dismissed.add(task.id()) && offersFilesOf(task.id())) {
      touched.add(task.serviceId());
    }
  }

  /// The version after the last [#update].
  long version() {
    return version;
  }

  IngressTable table() {
    return new IngressTable(
        version,
        new ArrayList<>(routes.values()),
        httpPorts,
        new ArrayList<>(httpRoutes.values()),
        pages);
  }
}
