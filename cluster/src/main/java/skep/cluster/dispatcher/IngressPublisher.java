package skep.cluster.dispatcher;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import skep.cluster.loop.EventLoop;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.AgentMessage.IngressRoutes;
import skep.cluster.session.AgentMessage.NodeAddresses;
import skep.cluster.session.SessionLink;
import skep.core.routing.IngressRouter;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressFacts.BlockedSource;
import skep.ingress.table.IngressFacts.NodeFacts;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressFacts.RecentRequests;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpChange;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.RouteOutcomes;
import skep.model.Cluster;
import skep.model.Node;
import skep.model.RouteSpec.Match;

/// Publishes the ingress table and the nodes' addresses, and keeps the nodes' reports of traffic.
final class IngressPublisher extends TablePublisher<IngressPublisher.NodeIngress> {
  final IngressFeed feed = new IngressFeed();
  private final EventLoop loop;
  private final TreeMap<Match, RouteOutcomes> outcomes = new TreeMap<>();
  private List<String> addresses = List.of();

  IngressPublisher(EventLoop loop) {
    this.loop = loop;
  }

  @Override
  void reset(ClusterState state) {
    feed.restart(state);
    outcomes.clear();
    addresses = List.copyOf(IngressRouter.nodeAddresses(state));
  }

  @Override
  NodeIngress subscribe(SessionLink link, ClusterState state) {
    var node = new NodeIngress(link, loop.nanoTime());
    node.tell(List.of(new NodeAddresses(addresses)));
    node.tell(TableParts.whole(feed.table()));
    return node;
  }

  @Override
  void applied(ClusterState before, ClusterState after, Batch batch) {
    feed.touch(before, after, batch);
    if (batch.isAbout(Node.KIND) || batch.isAbout(Cluster.KIND)) {
      tellAddresses(after);
    }
  }

  private void tellAddresses(ClusterState state) {
    var now = List.copyOf(IngressRouter.nodeAddresses(state));
    if (!now.equals(addresses)) {
      addresses = now;
      nodes.values().forEach(node -> node.tell(List.of(new NodeAddresses(now))));
    }
  }

  @Override
  void flush(ClusterState state) {
    feed.update(state)
        .map(TableParts::change)
        .ifPresent(parts -> nodes.values().forEach(node -> node.tell(parts)));
  }

  @Override
  long version(ClusterState state) {
    return feed.version();
  }

  @Override
  long served(NodeIngress node) {
    return node.version();
  }

  void traffic(String nodeId, AgentMessage.IngressTraffic report) {
    var node = nodes.get(nodeId);
    if (node != null) {
      boolean hadRoutes = !node.routes.isEmpty();
      node.counted(report, loop.nanoTime());
      if (hadRoutes) {
        node.recent.routes().forEach(this::record);
      }
      for (var route : report.routes()) {
        var before = outcomes.getOrDefault(route.match(), RouteOutcomes.NONE);
        route.spell().ifPresent(it -> outcomes.put(route.match(), before.with(it, loop.now())));
      }
    }
  }

  private void record(RouteCounters counted) {
    var outcome = RouteOutcomes.Outcome.of(loop.now(), counted);
    // Responses that have only begun show that the route has visitors.
    if (outcome.requests() + outcome.abandoned() > 0
        || counted.times().stream().anyMatch(it -> it > 0)) {
      var before = outcomes.getOrDefault(counted.match(), RouteOutcomes.NONE);
      outcomes.put(counted.match(), before.with(outcome));
    }
  }

  /// The current reports of all nodes.
  IngressFacts facts() {
    var facts = new TreeMap<String, IngressFacts.NodeFacts>();
    nodes.forEach((id, node) -> facts.put(id, node.facts(loop.nanoTime())));
    outcomes.values().removeIf(route -> route.isExpired(loop.now()));
    return new IngressFacts(feed.version(), facts, outcomes);
  }

  /// Splits tables and changes into messages of limited size.
  static final class TableParts {
    /// Backends per message, about 200 bytes each; a route counts as one more. A service with more
    /// tasks gets a message of its own.
    static final int WEIGHT_MAX = 1_000;

    private TableParts() {}

    static List<IngressRoutes> whole(IngressTable table) {
      return parts(
          table.version(),
          0,
          table.routes(),
          List.of(),
          new HttpChange(table.httpPorts(), table.httpRoutes(), List.of(), table.pages()));
    }

    static List<IngressRoutes> change(IngressFeed.Change change) {
      return parts(
          change.version(), change.base(), change.routes(), change.removed(), change.http());
    }

    private static List<IngressRoutes> parts(
        long version,
        long base,
        List<PortRoute> routes,
        List<PublishedPort> removed,
        HttpChange http) {
      var ports = portions(routes, PortRoute::backends, removed.size());
      var hosts = portions(http.routes(), HttpRoute::backends, http.removed().size());
      int parts = Math.max(ports.size(), hosts.size());
      var messages = new ArrayList<IngressRoutes>();
      for (int i = 0; i < parts; i++) {
        messages.add(
            new IngressRoutes(
                version,
                base,
                i + 1,
                parts,
                i < ports.size() ? ports.get(i) : List.of(),
                i == 0 ? removed : List.of(),
                new HttpChange(
                    http.ports(),
                    i < hosts.size() ? hosts.get(i) : List.of(),
                    i == 0 ? http.removed() : List.of(),
                    i == 0 ? http.pages() : new TreeMap<>())));
      }
      return messages;
    }

    /// At least one.
    ///
    /// @param weightBefore of what else is in the first message
    private static <R> List<List<R>> portions(
        List<R> routes, Function<R, List<Backend>> backends, int weightBefore) {
      var portions = new ArrayList<List<R>>();
      var portion = new ArrayList<R>();
      int weight = weightBefore;
      for (var route : routes) {
        int own = backends.apply(route).size() + 1;
        if (weight + own > WEIGHT_MAX && weight > 0) {
          portions.add(List.copyOf(portion));
          portion.clear();
          weight = 0;
        }
        portion.add(route);
        weight += own;
      }
      portions.add(List.copyOf(portion));
      return portions;
    }
  }

  /// One node's reports about its ingress in the current session. Runs on the dispatcher's loop.
  static final class NodeIngress {
    /// Nodes with traffic report every 2 s, so after this time the rates are zero.
    private static final Duration FRESH = Duration.ofSeconds(5);

    private final SessionLink link;
    private long version;
    private List<PortFault> faults = List.of();
    private List<String> awaited = List.of();
    private List<PortCounters> counters = List.of();
    private TreeMap<PublishedPort, Double> rates = new TreeMap<>();
    private List<BlockedSource> blockedSources = List.of();
    private List<RouteCounters> routes = List.of();
    private RecentRequests recent = RecentRequests.NONE;
    private long countedNanos;
    private boolean hasCounted;

    NodeIngress(SessionLink link, long nowNanos) {
      this.link = link;
      this.countedNanos = nowNanos;
    }

    void tell(List<? extends AgentMessage.FromManager> parts) {
      parts.forEach(link::send);
    }

    /// Version of the table that the node serves; 0 until it has reported.
    long version() {
      return version;
    }

    void served(AgentMessage.IngressServed report) {
      version = report.version();
      faults = report.faults();
      awaited = report.awaited();
    }

    /// Tasks that are not in that table and still answer the node's requests.
    List<String> awaited() {
      return awaited;
    }

    void counted(AgentMessage.IngressTraffic traffic, long nowNanos) {
      var ports = traffic.ports();
      if (!hasCounted) {
        // The first report of a session counts everything since the proxy started.
        counters = ports;
        routes = traffic.routes();
        hasCounted = true;
      }
      blockedSources = traffic.blockedSources();
      recent = new RecentRequests(seconds(nowNanos), since(routes, traffic.routes()));
      routes = traffic.routes();
      double seconds = seconds(nowNanos);
      var accepted = new TreeMap<PublishedPort, Long>();
      counters.forEach(port -> accepted.put(port.port(), port.accepted()));
      rates = new TreeMap<>();
      for (var port : ports) {
        // A port that was reopened counts from 0.
        long more = port.accepted() - accepted.getOrDefault(port.port(), 0L);
        rates.put(port.port(), Math.max(0, more) / seconds);
      }
      counters = ports;
      countedNanos = nowNanos;
    }

    private double seconds(long nowNanos) {
      return Math.max(1e-3, (nowNanos - countedNanos) / 1e9);
    }

    private static List<RouteCounters> since(List<RouteCounters> before, List<RouteCounters> now) {
      var old = new TreeMap<Match, RouteCounters>();
      before.forEach(route -> old.put(route.match(), route));
      return now.stream()
          .map(route -> route.since(old.getOrDefault(route.match(), RouteCounters.none(route))))
          .toList();
    }

    NodeFacts facts(long nowNanos) {
      boolean isFresh = nowNanos - countedNanos <= FRESH.toNanos();
      return new NodeFacts(
          version,
          faults,
          counters,
          isFresh ? rates : new TreeMap<>(),
          blockedSources,
          routes,
          isFresh ? recent : RecentRequests.NONE);
    }
  }
}
