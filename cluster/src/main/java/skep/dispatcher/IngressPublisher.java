package skep.dispatcher;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;
import skep.dispatcher.IngressPublisher.ConnectionDrain.Versions;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressFacts.NodeFacts;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressFacts.RecentRequests;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressFacts.Stranger;
import skep.ingress.table.IngressRouter;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpChange;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.loop.EventLoop;
import skep.manager.Store;
import skep.model.Cluster;
import skep.model.ClusterSpec;
import skep.model.ClusterSpec.IngressConfig;
import skep.model.Feature;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.RouteSpec.Match;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.session.AgentMessage;
import skep.session.AgentMessage.IngressRoutes;
import skep.session.AgentMessage.NodeAddresses;
import skep.session.SessionLink;
import skep.store.Batch;
import skep.store.ClusterState;

/// The leader's side of the ingress: sends the table to all nodes, tracks the version that each
/// node serves, and lets a task stop when no node sends it connections any more. Runs on the
/// dispatcher's loop.
final class IngressPublisher {
  private final EventLoop loop;
  private final Store store;
  private final BiConsumer<String, String> onReleased;
  private final OverlayPublisher overlay = new OverlayPublisher();
  private final CertificatePublisher certificates = new CertificatePublisher();
  private final IngressFeed feed = new IngressFeed();
  private final ConnectionDrain gate = new ConnectionDrain();

  /// By node id, for nodes with a session.
  private final TreeMap<String, NodeIngress> nodes = new TreeMap<>();

  private Optional<EventLoop.Timer> look = Optional.empty();
  private boolean isReleasePlanned;
  private List<String> addresses = List.of();

  /// @param onReleased told node and task when the node is to hear that the task is to stop
  IngressPublisher(EventLoop loop, Store store, BiConsumer<String, String> onReleased) {
    this.loop = loop;
    this.store = store;
    this.onReleased = onReleased;
  }

  /// This manager has become the leader, or is no longer the leader.
  void restart() {
    nodes.clear();
    gate.clear();
    feed.restart(store.state());
    overlay.restart(store.state());
    certificates.restart();
    addresses = List.copyOf(IngressRouter.nodeAddresses(store.state()));
    look.ifPresent(EventLoop.Timer::cancel);
    look = Optional.empty();
  }

  /// A node's session begins.
  ///
  /// @param level of the node, see {@link skep.model.Feature}
  void opened(SessionLink link, int level) {
    flush();
    gate.returned(link.peerNodeId());
    var node = new NodeIngress(link, level, loop.nanoTime());
    nodes.put(link.peerNodeId(), node);
    if (node.knowsAddresses()) {
      node.tell(List.of(new NodeAddresses(addresses)));
    }
    overlay.opened(link, level);
    certificates.opened(link, level, store.state());
    node.tellRoutes(TableParts.whole(feed.table()));
  }

  /// A node's session has ended. Tasks no longer wait for it, unless the log says that it is ready.
  void closed(String nodeId) {
    nodes.remove(nodeId);
    overlay.closed(nodeId);
    certificates.closed(nodeId);
    release();
  }

  void applied(ClusterState before, ClusterState after, Batch batch) {
    feed.touch(before, after, batch);
    overlay.applied(before, after, batch);
    certificates.applied(batch);
    for (var action : batch.actions()) {
      if (action.kind().equals(Task.KIND)
          && after.task(action.id()).filter(t -> !t.state().isTerminal()).isEmpty()) {
        gate.forget(action.id());
      } else if (action.kind().equals(Node.KIND)) {
        // Tasks do not wait for nodes that are not ready.
        planRelease();
        tellAddresses(after);
      } else if (action.kind().equals(Cluster.KIND)) {
        tellAddresses(after);
      }
    }
  }

  private void tellAddresses(ClusterState state) {
    var now = List.copyOf(IngressRouter.nodeAddresses(state));
    if (!now.equals(addresses)) {
      addresses = now;
      nodes.values().stream()
          .filter(NodeIngress::knowsAddresses)
          .forEach(node -> node.tell(List.of(new NodeAddresses(now))));
    }
  }

  /// Sends the changes since the last call to the nodes.
  void flush() {
    overlay.update(store.state());
    certificates.flush(store.state());
    feed.update(store.state())
        .map(TableParts::change)
        .ifPresent(parts -> nodes.values().forEach(node -> node.tellRoutes(parts)));
  }

  /// `task` as its node should see it now.
  Task shown(Task task) {
    var shown = gate.shown(task, new Versions(feed.version(), overlay.version()), loop.nanoTime());
    if (shown.desiredState() != task.desiredState()) {
      // All nodes may already have confirmed the table before this task was marked, so no further
      // report would come.
      planRelease();
    }
    return shown;
  }

  private void planRelease() {
    if (!isReleasePlanned) {
      isReleasePlanned = true;
      loop.execute(this::release);
    }
  }

  void served(String nodeId, AgentMessage.IngressServed said) {
    var node = nodes.get(nodeId);
    if (node != null) {
      node.served(said);
      release();
    }
  }

  void overlay(String nodeId, AgentMessage.OverlayServed said) {
    overlay.served(nodeId, said);
    release();
  }

  void certificates(String nodeId, AgentMessage.CertificatesServed said) {
    certificates.served(nodeId, said.revision());
  }

  long certificatesServed() {
    return certificates.servedEverywhere(store.state());
  }

  void traffic(String nodeId, AgentMessage.IngressTraffic said) {
    var node = nodes.get(nodeId);
    if (node != null) {
      node.counted(said, loop.nanoTime());
    }
  }

  /// The current reports of all nodes.
  IngressFacts facts() {
    var facts = new TreeMap<String, IngressFacts.NodeFacts>();
    nodes.forEach((id, node) -> facts.put(id, node.facts(loop.nanoTime())));
    return new IngressFacts(feed.version(), facts);
  }

  SortedMap<String, SortedMap<String, String>> networkProblems() {
    return overlay.problems();
  }

  private void release() {
    isReleasePlanned = false;
    var awaited = new TreeSet<String>();
    nodes.values().forEach(node -> awaited.addAll(node.awaited()));
    var released = gate.release(servedEverywhere(), awaited, patience(), loop.nanoTime());
    released.forEach(task -> onReleased.accept(task.nodeId(), task.taskId()));
    planLook();
  }

  /// A node that is ready but has no session, as all have just after a change of leader, may serve
  /// anything.
  private Versions servedEverywhere() {
    long least = feed.version();
    long leastOverlay = overlay.version();
    for (var node : store.state().nodes().values()) {
      var said = nodes.get(node.id());
      if (said != null) {
        least = Math.min(least, said.version());
        leastOverlay = Math.min(leastOverlay, overlay.servedBy(node.id()));
      } else if (node.status().state() == NodeState.READY) {
        return new Versions(0, 0);
      }
    }
    return new Versions(least, leastOverlay);
  }

  private void planLook() {
    look.ifPresent(EventLoop.Timer::cancel);
    look =
        gate.nextLook(patience(), loop.nanoTime()).map(wait -> loop.schedule(wait, this::release));
  }

  private ConnectionDrain.Patience patience() {
    var config =
        store
            .state()
            .cluster()
            .map(Cluster::spec)
            .flatMap(ClusterSpec::ingress)
            .orElse(IngressConfig.DEFAULTS);
    return new ConnectionDrain.Patience(config.deadline(), config.grace());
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
          new HttpChange(table.httpPorts(), table.httpRoutes(), List.of()));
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
                    i == 0 ? http.removed() : List.of())));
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
    private final int level;
    private long version;
    private List<PortFault> faults = List.of();
    private List<String> awaited = List.of();
    private List<PortCounters> counters = List.of();
    private TreeMap<PublishedPort, Double> rates = new TreeMap<>();
    private List<Stranger> strangers = List.of();
    private List<RouteCounters> routes = List.of();
    private RecentRequests recent = RecentRequests.NONE;
    private long countedNanos;

    NodeIngress(SessionLink link, int level, long nowNanos) {
      this.link = link;
      this.level = level;
      this.countedNanos = nowNanos;
    }

    /// Versions of level 0 end a session when they hear of them.
    boolean knowsAddresses() {
      return level > 0;
    }

    void tell(List<? extends AgentMessage.FromManager> parts) {
      for (var part : parts) {
        boolean isOld = level < Feature.HOST_IPS.level();
        link.send(isOld && part instanceof IngressRoutes routes ? withoutHostIps(routes) : part);
      }
    }

    /// An earlier version would open such a port on all addresses, so it is told to close it.
    static IngressRoutes withoutHostIps(IngressRoutes part) {
      var known = new ArrayList<PortRoute>();
      var removed = new ArrayList<>(part.removed());
      for (var route : part.routes()) {
        if (route.options().hostIps().isEmpty()) {
          known.add(route);
        } else {
          removed.add(route.published());
        }
      }
      return new IngressRoutes(
          part.version(), part.base(), part.part(), part.parts(), known, removed, part.http());
    }

    /// A node that would ignore the guards of a route gets the route closed.
    void tellRoutes(List<IngressRoutes> parts) {
      for (var part : parts) {
        tell(List.of(
            new IngressRoutes(
                part.version(),
                part.base(),
                part.part(),
                part.parts(),
                part.routes(),
                part.removed(),
                part.http().forLevel(level))));
      }
    }

    /// Version of the table that the node serves; 0 until it has reported.
    long version() {
      return version;
    }

    void served(AgentMessage.IngressServed said) {
      version = said.version();
      faults = said.faults();
      awaited = said.awaited();
    }

    /// Tasks that are not in that table and still answer the node's requests.
    List<String> awaited() {
      return awaited;
    }

    void counted(AgentMessage.IngressTraffic traffic, long nowNanos) {
      var said = traffic.ports();
      strangers = traffic.strangers();
      recent = new RecentRequests(seconds(nowNanos), since(routes, traffic.routes()));
      routes = traffic.routes();
      double seconds = seconds(nowNanos);
      var accepted = new TreeMap<PublishedPort, Long>();
      counters.forEach(port -> accepted.put(port.port(), port.accepted()));
      rates = new TreeMap<>();
      for (var port : said) {
        // A port that was reopened counts from 0.
        long more = port.accepted() - accepted.getOrDefault(port.port(), 0L);
        rates.put(port.port(), Math.max(0, more) / seconds);
      }
      counters = said;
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
          strangers,
          routes,
          isFresh ? recent : RecentRequests.NONE);
    }
  }

  /// Delays a task's stop until no node routes new connections to it: until every reachable node
  /// serves a table without the task, or the deadline passes, and then for the grace period of open
  /// connections and until all HTTP requests are answered. Until then, the task's node is told to
  /// keep it running.
  ///
  /// Soft state: the log records that a task should stop, but not how far the nodes are. A new
  /// leader asks all nodes again and restarts the deadline. Runs on the dispatcher's loop.
  static final class ConnectionDrain {
    /// Longest wait for the answers to HTTP requests.
    static final Duration ANSWERS = Duration.ofSeconds(30);

    private final TreeMap<String, Hold> holds = new TreeMap<>();

    /// @param versions of the first tables without the task
    /// @param sinceNanos when its stop was first seen
    /// @param removedNanos when no node sent it anything any more, or the deadline passed
    private record Hold(
        String nodeId,
        Versions versions,
        long sinceNanos,
        Optional<Long> removedNanos,
        boolean isReleased) {}

    /// Versions of the two tables that lead to tasks.
    record Versions(long ingress, long overlay) {
      boolean reach(Versions wanted) {
        return ingress >= wanted.ingress && overlay >= wanted.overlay;
      }
    }

    /// Limits for waiting.
    record Patience(Duration deadline, Duration grace) {}

    /// A task that its node may now stop.
    record Released(String nodeId, String taskId) {}

    void clear() {
      holds.clear();
    }

    /// `task` as its node should see it now.
    ///
    /// @param versions of the tables that are served or on their way; the task is not in them if it
    ///   is to stop
    Task shown(Task task, Versions versions, long nowNanos) {
      boolean isReached =
          IngressRouter.isReached(task)
              || (task.state() == TaskState.RUNNING && !task.networks().isEmpty());
      if (task.desiredState().compareTo(TaskState.RUNNING) <= 0 || !isReached) {
        return task;
      }
      var hold =
          holds.computeIfAbsent(
              task.id(),
              _ -> new Hold(task.nodeId().orElse(""), versions, nowNanos, Optional.empty(), false));
      return hold.isReleased() ? task : task.withDesiredState(TaskState.RUNNING);
    }

    /// A node's session begins. Its own connections to its tasks were not waited for while it was
    /// away, so their stops wait from the beginning.
    void returned(String nodeId) {
      holds.values().removeIf(hold -> hold.nodeId().equals(nodeId));
    }

    /// The task has ended or was deleted.
    void forget(String taskId) {
      holds.remove(taskId);
    }

    /// The tasks that may stop now.
    ///
    /// @param served the versions that every node that answers serves at least
    /// @param awaited ids of tasks that still answer HTTP requests
    List<Released> release(Versions served, Set<String> awaited, Patience patience, long nowNanos) {
      var released = new ArrayList<Released>();
      holds.replaceAll(
          (id, hold) -> {
            if (hold.isReleased()) {
              return hold;
            }
            boolean isRemoved =
                served.reach(hold.versions())
                    || nowNanos - hold.sinceNanos() >= patience.deadline().toNanos();
            // A node that was Down and is back has not reported its version: start from the
            // beginning.
            Optional<Long> removed =
                isRemoved ? hold.removedNanos().or(() -> Optional.of(nowNanos)) : Optional.empty();
            var wait = awaited.contains(id) ? ANSWERS : patience.grace();
            boolean isOver = removed.filter(at -> nowNanos - at >= wait.toNanos()).isPresent();
            if (isOver) {
              released.add(new Released(hold.nodeId(), id));
            }
            return new Hold(hold.nodeId(), hold.versions(), hold.sinceNanos(), removed, isOver);
          });
      return released;
    }

    /// When to call [#release] again if no report arrives; empty if no task waits.
    Optional<Duration> nextLook(Patience patience, long nowNanos) {
      return holds.values().stream()
          .filter(hold -> !hold.isReleased())
          .map(
              hold ->
                  hold.removedNanos()
                      .map(
                          at -> {
                            long grace = at + patience.grace().toNanos();
                            // Afterwards it waits for answers, whose end is reported.
                            return nowNanos - grace < 0 ? grace : at + ANSWERS.toNanos();
                          })
                      .orElse(hold.sinceNanos() + patience.deadline().toNanos()))
          .min((one, other) -> Long.compare(one - nowNanos, other - nowNanos))
          .map(at -> Duration.ofNanos(Math.max(0, at - nowNanos)));
    }
  }
}
