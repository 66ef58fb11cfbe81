package skep.cluster.agent;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import skep.cluster.loop.EventLoop;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.AgentMessage.IngressRoutes;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.table.IngressTable.PortRoute;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.TaskSocket;
import skep.model.Certificate;
import skep.model.RouteSpec.Match;

/// Applies the ingress tables that the manager sends, and reports the applied version, faults of
/// single ports, and traffic. Runs on the agent's loop.
final class IngressSubscriber {
  private static final System.Logger LOG = System.getLogger(Agent.class.getName());

  /// How often counters are reported and failed ports are retried.
  private static final Duration PERIOD = Duration.ofSeconds(2);

  /// How often counts are reported while a version is on trial. A bad one fails requests meanwhile.
  private static final Duration CANARY_PERIOD = Duration.ofMillis(500);

  /// How often to check whether draining tasks have finished their responses.
  private static final Duration DRAIN_POLL_INTERVAL = Duration.ofMillis(100);

  private static final AgentMessage.IngressTraffic NOTHING =
      new AgentMessage.IngressTraffic(List.of(), List.of(), List.of());

  private final EventLoop loop;
  private final Ingress ingress;
  private final Consumer<AgentMessage.FromAgent> sender;
  private final TableKeeper keeper = new TableKeeper();
  private final RouteErrors errors = new RouteErrors();
  private final TreeMap<String, Certificate> certificates = new TreeMap<>();
  private IngressTable table = IngressTable.EMPTY;
  private OwnBackends own = OwnBackends.NONE;
  private List<PortFault> faults = List.of();
  private AgentMessage.IngressTraffic lastTraffic = NOTHING;
  private Optional<AgentMessage.IngressServed> lastServed = Optional.empty();

  /// Empty until a manager has sent the nodes; meanwhile the previous daemon's list applies.
  private Optional<SortedSet<String>> nodes = Optional.empty();

  private Optional<SortedSet<PublishedPort>> taskPorts = Optional.empty();
  private Optional<List<TaskSocket>> masked = Optional.empty();
  private Optional<EventLoop.Timer> timer = Optional.empty();
  private boolean isServing;
  private boolean isRefreshing;
  private boolean isCountingCanaries;
  private boolean isAnotherWanted;
  private int sessions;
  private int sessionOfTable;

  IngressSubscriber(EventLoop loop, Ingress ingress, Consumer<AgentMessage.FromAgent> sender) {
    this.loop = loop;
    this.ingress = ingress;
    this.sender = sender;
  }

  void start() {
    timer = Optional.of(loop.schedule(PERIOD, this::poll));
  }

  void stop() {
    timer.ifPresent(EventLoop.Timer::cancel);
    timer = Optional.empty();
  }

  Optional<Integer> healthCheckSeconds() {
    return ingress.healthCheckSeconds();
  }

  /// A session has begun; the manager sends a complete table.
  void connected() {
    sessions++;
    lastTraffic = NOTHING;
    keeper.restart();
  }

  /// @return false if the message does not continue the previous one
  boolean received(AgentMessage.IngressRoutes part) {
    if (!keeper.isNext(part)) {
      return false;
    }
    keeper
        .take(part)
        .ifPresent(whole -> {
          table = whole;
          sessionOfTable = sessions;
          serve();
          countCanaries();
        });
    return true;
  }

  /// Takes certificates, and reports when the last message of a change is in effect.
  void certificates(AgentMessage.Certificates change) {
    if (change.isWhole()) {
      certificates.clear();
    }
    change.removed().forEach(certificates::remove);
    change.certificates().forEach(each -> certificates.put(each.id(), each));
    if (change.revision() > 0) {
      int session = sessions;
      var _ =
          ingress
              .certify(change.swarmId(), List.copyOf(certificates.values()))
              .thenRun(() ->
                  loop.execute(() -> {
                    if (session == sessions) {
                      sender.accept(new AgentMessage.CertificatesServed(change.revision()));
                    }
                  }));
    }
  }

  /// Sets the addresses of the swarm's nodes. Empty means that no node has reported its addresses
  /// yet.
  void nodes(SortedSet<String> addresses) {
    if (!addresses.isEmpty()) {
      nodes = Optional.of(addresses);
      var _ = guard();
    }
  }

  /// Sets the host ports that lead to this node's tasks.
  void taskPorts(SortedSet<PublishedPort> ports) {
    if (!Optional.of(ports).equals(taskPorts)) {
      taskPorts = Optional.of(ports);
      var _ = guard();
    }
  }

  /// Serves the table again if these corrections change it.
  void ownBackends(OwnBackends backends) {
    boolean isChange = !backends.equals(own) && !backends.applied(table).equals(own.applied(table));
    own = backends;
    if (isChange) {
      serve();
    }
  }

  /// Until the first call, the rules of the last daemon stay.
  void maskedSockets(List<TaskSocket> sockets) {
    if (!Optional.of(sockets).equals(masked)) {
      masked = Optional.of(sockets);
      ingress.maskGateway(sockets);
    }
  }

  /// Loads the guard; see [Ingress#guard]. The last daemon's rules stay until the ports are known.
  /// Only the nodes' addresses tell whether a host without ports needs rules for its tunnels.
  CompletableFuture<Optional<String>> guard() {
    return taskPorts
        .filter(ports -> !ports.isEmpty() || nodes.isPresent())
        .map(ports -> ingress.guard(new Ingress.Guard(ports, nodes.orElseGet(TreeSet::new))))
        .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
  }

  /// Stops serving all ports: the node has left the swarm. The guard goes with the last container.
  void clear() {
    nodes = Optional.of(new TreeSet<>());
    var _ = guard();
    ingress.leave();
    certificates.clear();
    var _ = ingress.certify("", List.of());
    table = new IngressTable(0, List.of());
    sessionOfTable = -1;
    serve();
  }

  /// Applies one table at a time. Of the tables that arrive meanwhile, only the last is applied.
  private void serve() {
    if (isServing) {
      isAnotherWanted = true;
      return;
    }
    isServing = true;
    var serving = own.applied(table);
    int session = sessionOfTable;
    var _ =
        ingress
            .serve(serving)
            .handle((found, failure) -> {
              loop.execute(() -> served(serving, session, found, failure));
              return "";
            });
  }

  private void served(
      IngressTable served,
      int session,
      @Nullable List<PortFault> found,
      @Nullable Throwable failure) {
    isServing = false;
    if (found == null) {
      // Not acknowledged. Tasks that wait for this node stop when the manager's deadline passes.
      LOG.log(Level.ERROR, "ingress table " + served.version() + " is not served", failure);
    } else {
      tellFaults(found);
      if (session == sessions) {
        tell(new AgentMessage.IngressServed(served.version(), found, ingress.awaited()));
      }
    }
    if (isAnotherWanted) {
      isAnotherWanted = false;
      serve();
    }
  }

  /// Reports a table, and again whenever fewer tasks are awaited.
  private void tell(AgentMessage.IngressServed served) {
    lastServed = Optional.of(served);
    sender.accept(served);
    if (!served.awaited().isEmpty()) {
      int session = sessions;
      loop.schedule(DRAIN_POLL_INTERVAL, () -> pollAwaited(served, session));
    }
  }

  private void pollAwaited(AgentMessage.IngressServed served, int session) {
    if (session != sessions || !lastServed.equals(Optional.of(served))) {
      return;
    }
    var now = ingress.awaited();
    if (now.equals(served.awaited())) {
      loop.schedule(DRAIN_POLL_INTERVAL, () -> pollAwaited(served, session));
    } else {
      tell(new AgentMessage.IngressServed(served.version(), served.faults(), now));
    }
  }

  private void tellFaults(List<PortFault> found) {
    for (var fault : found) {
      if (!faults.contains(fault) && !fault.kind().equals(PortFault.PENDING)) {
        LOG.log(Level.WARNING, () -> "published port " + fault.port() + ": " + fault.text());
      }
    }
    faults = found;
  }

  private void poll() {
    timer = Optional.of(loop.schedule(PERIOD, this::poll));
    if (!isRefreshing) {
      isRefreshing = true;
      var _ = ingress.refresh().thenRun(() -> loop.execute(this::report));
    }
  }

  private void countCanaries() {
    if (isCountingCanaries
        || timer.isEmpty()
        || table.httpRoutes().stream().noneMatch(HttpRoute::isOnTrial)) {
      return;
    }
    isCountingCanaries = true;
    loop.schedule(
        CANARY_PERIOD,
        () -> {
          var _ = ingress.refresh().thenRun(() -> loop.execute(this::reportCanaries));
        });
  }

  private void reportCanaries() {
    isCountingCanaries = false;
    if (timer.isPresent()) {
      sender.accept(new AgentMessage.CanariesCounted(ingress.canaries()));
    }
    countCanaries();
  }

  private void report() {
    isRefreshing = false;
    if (timer.isEmpty()) {
      return;
    }
    var now =
        new AgentMessage.IngressTraffic(
            ingress.traffic(), ingress.blockedSources(), ingress.routes());
    errors.counted(now.routes(), loop.now());
    if (!now.equals(lastTraffic)) {
      var routes = lastTraffic.routes().isEmpty() ? errors.withSpells(loop.now()) : now.routes();
      lastTraffic = now;
      sender.accept(new AgentMessage.IngressTraffic(now.ports(), now.blockedSources(), routes));
    }
    boolean isRetried = faults.stream().anyMatch(fault -> !fault.kind().equals(PortFault.BLOCKED));
    if (!isServing && (isRetried || (!table.isEmpty() && ingress.hasChanged()))) {
      serve();
    }
  }

  /// Assembles the ingress table from a manager's messages. Without a manager, the last complete
  /// table stays. Runs on the agent's loop.
  static final class TableKeeper {
    private final TreeMap<PublishedPort, PortRoute> routes = new TreeMap<>();
    private final TreeMap<Match, HttpRoute> httpRoutes = new TreeMap<>();
    private final TreeMap<String, String> pages = new TreeMap<>();
    private long version;
    private long wantedVersion;
    private int partsTaken;

    /// Begins a new session, whose versions start again.
    void restart() {
      version = 0;
      partsTaken = 0;
    }

    /// Whether `part` continues the previous message. If not, the session must be restarted.
    boolean isNext(IngressRoutes part) {
      if (part.part() != partsTaken + 1) {
        return false;
      }
      // A session begins with the whole table, whose base is 0, and has no other.
      return part.part() == 1 ? part.base() == version : part.version() == wantedVersion;
    }

    /// @return the complete table, after its last part
    Optional<IngressTable> take(IngressRoutes part) {
      if (part.part() == 1 && part.base() == 0) {
        routes.clear();
        httpRoutes.clear();
      }
      wantedVersion = part.version();
      part.removed().forEach(routes::remove);
      part.routes().forEach(route -> routes.put(route.published(), route));
      part.http().removed().forEach(httpRoutes::remove);
      part.http().routes().forEach(route -> httpRoutes.put(route.match(), route));
      pages.putAll(part.http().pages());
      partsTaken = part.part();
      if (partsTaken < part.parts()) {
        return Optional.empty();
      }
      partsTaken = 0;
      version = part.version();
      pages.keySet().retainAll(HttpRoute.pageIds(httpRoutes.values()));
      return Optional.of(
          new IngressTable(
              version,
              new ArrayList<>(routes.values()),
              part.http().ports(),
              new ArrayList<>(httpRoutes.values()),
              pages));
    }
  }
}
