package skep.cluster.node.manager;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import skep.base.ProgressWait;
import skep.client.ReportedProblem;
import skep.cluster.acme.AcmeWorker;
import skep.cluster.api.EventLog;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.ManagerAccess.NodeCalls;
import skep.cluster.api.backups.BackupScheduler;
import skep.cluster.api.http.NodeServer;
import skep.cluster.api.http.PeerRoles;
import skep.cluster.api.http.ReverseCalls;
import skep.cluster.api.images.LoginScheduler;
import skep.cluster.api.ingress.RecordedRequests;
import skep.cluster.api.problems.LeaderReports;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.api.services.BlameRecorder;
import skep.cluster.api.stats.ManagerStats;
import skep.cluster.ca.JoinToken;
import skep.cluster.ca.RandomIds;
import skep.cluster.ca.SwarmTls;
import skep.cluster.dispatcher.Dispatcher;
import skep.cluster.loop.ThreadLoop;
import skep.cluster.manager.LeaderLoop;
import skep.cluster.manager.LeaderLoop.Preview;
import skep.cluster.manager.jobs.CertificateIssuer;
import skep.cluster.manager.jobs.GroupMembership;
import skep.cluster.manager.jobs.Notifier;
import skep.cluster.manager.jobs.QuorumNotifier;
import skep.cluster.manager.jobs.UrlChecker;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.address.TlsManagerDialer;
import skep.cluster.node.state.EpochFile;
import skep.cluster.node.state.NodeSettings;
import skep.cluster.node.state.ReplayedState;
import skep.cluster.node.state.SavedNode;
import skep.cluster.node.state.StateDirectory;
import skep.cluster.probe.TaskClient;
import skep.cluster.raft.GroupStore;
import skep.cluster.raft.JGroupsTransport;
import skep.cluster.raft.JGroupsTransport.JGroupsConfig;
import skep.cluster.raft.RaftGroup;
import skep.cluster.raft.RaftGroupConfig;
import skep.cluster.raft.RaftGroupConfig.RaftPorts;
import skep.cluster.raft.RaftLog;
import skep.cluster.raft.RaftSecurity;
import skep.cluster.seal.KeyFile;
import skep.cluster.stats.StatsStore;
import skep.cluster.transport.WebSocketSessions;
import skep.cluster.webhook.WebhookSender;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.ControlRequest;
import skep.core.requests.LeaveRules;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.ingress.table.IngressFacts;
import skep.model.Cluster.JoinTokens;
import skep.model.HistoryEntry.Author;
import skep.model.Node;
import skep.model.Node.NodeRole;
import skep.model.RootKey;
import skep.protocol.ManagerReport.HeardNodes;
import skep.protocol.NetworkProblem;
import skep.protocol.model.Epoch;

/// A running manager: its part in the raft group, the leader's loops (idle unless it leads), and
/// the swarm port.
public final class ManagerRuntime implements ManagerAccess, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ManagerRuntime.class.getName());
  private static final int STOP_SECONDS = 5;

  /// Longer than the log takes to give up on an entry.
  private static final int RESPONSE_SECONDS = 12;

  private static final Duration WEBHOOK_TIMEOUT = Duration.ofSeconds(10);

  private static final SecureRandom RANDOM = new SecureRandom();

  final ThreadLoop managerLoop;
  private final ThreadLoop raftLoop;
  private final RaftLog log;
  private final GroupStore store;
  private final RaftGroup group;
  private final JGroupsTransport transport;
  private final GroupConnections connections;
  private final LeaderLoop leader;
  private final Dispatcher dispatcher;
  private final ReverseCalls reverseCalls;

  /// One at a time, for each needs a draft's memory. The thread ends when it is idle.
  private final Executor previews =
      new ThreadPoolExecutor(
          0,
          1,
          RESPONSE_SECONDS,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().daemon().name("skep-preview").factory());

  private final EventLog events;
  private final NodeServer server;
  private final QuorumWatch quorum;
  private final SwarmTls tls;
  private final SwarmApi api;
  private final GroupReports reports;
  private final StatsStore stats;
  private final RecordedRequests recorded;
  private final ManagerStats statsJobs;
  private final Epoch epoch;
  private final boolean isReadOnly;
  private volatile boolean isListening;

  /// Use that a manager makes of its log.
  public enum LogUse {
    /// It is a new one.
    BEGIN,
    /// It took part in its group before.
    RESUME,
    /// The log is damaged, or the certificate has expired: the manager takes no part in its group,
    /// and only shows what can be read of the log.
    READ_ONLY
  }

  /// @param keys of this node's disk, unlocked
  /// @param ended called when the manager stopped by itself
  /// @param onTrust receives each change of the swarm's trust; returns the nodes it shut out
  /// @param onPeers receives the raft addresses of all managers, by raft id, when they change
  /// @param epochs newest epoch of the swarm this node has seen
  /// @param onYield receives the newer epoch for which this manager must stop
  /// @param onFailure called when one of the manager's loops has ended; then call `close`
  public record Wiring(
      NodeSettings settings,
      SavedNode saved,
      LogUse logUse,
      KeyFile keys,
      SwarmTls tls,
      SwarmApi api,
      GroupStore.Ended ended,
      Function<RootKey, SortedSet<String>> onTrust,
      Consumer<SortedMap<String, String>> onPeers,
      EpochFile epochs,
      Consumer<Epoch> onYield,
      Consumer<Throwable> onFailure) {}

  /// Starts everything, or nothing.
  ///
  /// @throws OutdatedException when the log is of an earlier epoch than the node has seen
  /// @throws skep.cluster.raft.LogStorage.CorruptLogException when the log is not what this manager
  ///   acknowledged
  /// @throws skep.cluster.raft.LogStorage.NewerLogException when a newer version of skep wrote the
  ///   log
  /// @throws IOException naming the address that cannot be listened on or the file that is damaged
  public ManagerRuntime(Wiring wiring) throws IOException {
    managerLoop = new ThreadLoop("skep-manager", wiring.onFailure());
    raftLoop = new ThreadLoop("skep-raft", wiring.onFailure());
    var opened = new ArrayList<AutoCloseable>(List.of(managerLoop, raftLoop));
    try {
      tls = wiring.tls();
      api = wiring.api();
      var directory = new StateDirectory(wiring.settings().state());
      // Before the log is opened, which may write to it.
      var confirmed = directory.logConfirmed();
      var self = wiring.saved().raftIdOf(wiring.tls().identity().nodeId());
      isReadOnly = wiring.logUse() == LogUse.READ_ONLY;
      var disk = directory.logStorage(wiring.keys());
      log = isReadOnly ? RaftLog.readable(disk) : RaftLog.open(disk);
      opened.add(log);
      if (wiring.logUse() == LogUse.RESUME) {
        log.requireHistory();
      }
      directory.beginConfirmations(confirmed);
      epoch = epochOf(log, wiring.epochs());
      stats = new StatsStore(directory.stats(), InstantSource.system());
      recorded =
          new RecordedRequests(
              stats, Thread.ofPlatform().daemon().name("skep-recorded-requests")::start);
      store = new GroupStore(managerLoop, wiring.ended());
      var security = new RaftSecurity(tls.mutual(Set.of(NodeRole.MANAGER)), store.access(), epoch);
      // A read-only manager does not use its raft id, because the others count on its holder.
      transport =
          JGroupsTransport.open(
              raftAddresses(wiring, isReadOnly ? self + "-read-only" : self, security));
      opened.add(transport);
      var config = RaftGroupConfig.of(self, new TreeSet<>(wiring.saved().founders()));
      var ports =
          new RaftPorts(raftLoop, transport, log, store, store, new Random(RANDOM.nextLong()));
      // Listeners first: the group tells them of its log's state as soon as it starts.
      leader = new LeaderLoop(managerLoop, store, new RandomIds(RANDOM));
      dispatcher = new Dispatcher(managerLoop, store, leader, epoch);
      reverseCalls = new ReverseCalls(dispatcher::call);
      events = new EventLog(store.state(), InstantSource.system());
      store.addListener(events);
      connections =
          new GroupConnections(
              managerLoop,
              transport,
              tls,
              PeerRoles.in(store::state),
              wiring.onPeers(),
              wiring.onTrust(),
              this::hangUp);
      store.addListener(connections);
      group = isReadOnly ? RaftGroup.readOnly(config, ports) : RaftGroup.start(config, ports);
      // Before its log and its transport, or it takes their end for a failure.
      opened.add(() -> stop(group));
      store.startWith(group);
      var logged =
          CompletableFuture.supplyAsync(
              () -> ReplayedState.lazily(store.state(), group.unapplied()), raftLoop);
      quorum =
          new QuorumWatch(
              managerLoop,
              new QuorumWatch.Ports(
                  this::group,
                  this::nameOf,
                  () -> group.status().isLeader() ? leader.isReady() : group.hasCaughtUp(),
                  time -> Thread.startVirtualThread(() -> directory.confirmLog(time)),
                  loss -> {
                    var _ = leader.submit("quorum-" + loss.since(), loss);
                  }),
              () -> answered(logged.copy()).join().get(),
              confirmed);
      quorum.start();
      new GroupMembership(managerLoop, store, leader, store, new TlsManagerDialer(wiring.tls()))
          .start();
      new CertificateIssuer(
              managerLoop,
              store,
              leader,
              dispatcher::certificatesServed,
              dispatcher::ingressServed,
              new AcmeWorker(RANDOM, InstantSource.system()),
              new RandomIds(RANDOM))
          .start();
      var webhook = new WebhookSender(WEBHOOK_TIMEOUT);
      new Notifier(
              managerLoop,
              store,
              leader,
              webhook,
              new RandomIds(RANDOM),
              () -> LeaderReports.read(this, managerLoop.now()))
          .start();
      dispatcher.contacts().start(api::reportOf);
      new BackupScheduler(managerLoop, this, leader::isReady, new RandomIds(RANDOM)).start();
      new LoginScheduler(managerLoop, this, leader::isReady, new RandomIds(RANDOM)).start();
      var tasks = new TaskClient(tls.identity().nodeId());
      new UrlChecker(
              managerLoop,
              store,
              leader,
              tasks,
              new RandomIds(RANDOM),
              dispatcher::ingressServed,
              dispatcher::sideCounts)
          .start();
      BlameRecorder.start(managerLoop, this, leader::isReady);
      new QuorumNotifier(managerLoop, store, webhook).start();
      reports =
          new GroupReports(
              this,
              group,
              wiring.tls(),
              (newer, address) -> {
                dispatcher.yieldTo(newer, address);
                wiring.onYield().accept(newer);
              });
      opened.add(reports);
      statsJobs = new ManagerStats(this, stats, wiring.api().peers(), InstantSource.system());
      server = listen(wiring, dispatcher);
      isListening = true;
      reports.epochs().start();
      statsJobs.start();
    } catch (IOException | RuntimeException e) {
      opened.reversed().forEach(ManagerRuntime::closeQuietly);
      throw e;
    }
  }

  /// A log that is new begins in the epoch this node joined; one that is ahead of what the node has
  /// noted down was made to begin a new epoch just before a crash.
  private static Epoch epochOf(RaftLog log, EpochFile epochs) throws IOException {
    if (!log.isInitialized()) {
      log.begin(epochs.newest());
    } else if (epochs.newest().isNewerThan(log.epoch())) {
      throw new OutdatedException(log.epoch(), epochs.newest());
    }
    epochs.saw(log.epoch());
    return log.epoch();
  }

  private static JGroupsConfig raftAddresses(Wiring wiring, String self, RaftSecurity security) {
    var listen = wiring.saved().listenAddress();
    var advertise = wiring.saved().advertiseAddress();
    return new JGroupsConfig(
        self,
        new InetSocketAddress(listen.host(), Addresses.raftPort(listen.port())),
        Optional.of(new InetSocketAddress(advertise.host(), Addresses.raftPort(advertise.port()))),
        GroupConnections.addresses(wiring.saved().raftPeers()),
        Optional.of(security));
  }

  private NodeServer listen(Wiring wiring, Dispatcher dispatcher) throws IOException {
    var address = wiring.saved().listenAddress();
    return new NodeServer(
        address.host(),
        address.port(),
        wiring.tls().welcoming(Set.of(NodeRole.WORKER, NodeRole.MANAGER)),
        new NodeServer.Routes(
            new SwarmAdmission(this, wiring.tls(), wiring.settings().canEncrypt()),
            wiring.api(),
            reports,
            reverseCalls,
            new WebSocketSessions(managerLoop, dispatcher)::configure,
            PeerRoles.in(this::state)));
  }

  @Override
  public ClusterState state() {
    return store.state();
  }

  @Override
  public ClusterState knownState() {
    return quorum.known(store.state());
  }

  @Override
  public Instant asOf() {
    return quorum.asOf();
  }

  @Override
  public GroupView group() {
    return store.group().withSinceWrite(leader.sinceWrite());
  }

  @Override
  public CertificateValidity certificate() {
    return new CertificateValidity(tls.identity().issuedAt(), tls.identity().expiry());
  }

  private String nameOf(String raftId) {
    // An ordinary start finds a leader sooner, and needs no replay.
    return (group().leaderless().toSeconds() < 1 ? state() : knownState())
        .manager(raftId)
        .map(Node::hostname)
        .filter(name -> !name.isEmpty())
        .orElse(raftId);
  }

  @Override
  public CompletableFuture<String> submit(
      String requestId, ControlRequest request, Optional<Author> author) {
    return answered(leader.submit(requestId, request, author));
  }

  @Override
  public CompletableFuture<Preview> preview(ControlRequest request, Optional<Author> author) {
    return answered(leader.preview(request, author, previews));
  }

  /// Adds a timeout, so that no caller waits forever for a stalled loop.
  private static <T> CompletableFuture<T> answered(CompletableFuture<T> result) {
    return result.orTimeout(RESPONSE_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public CompletableFuture<ClusterState> readBarrier() {
    return store.readBarrier();
  }

  @Override
  public CompletableFuture<IngressFacts> ingress() {
    return answered(
        dispatcher
            .ingress()
            .thenCompose(facts -> recorded.addTo(facts, state(), managerLoop.now())));
  }

  @Override
  public CompletableFuture<List<NetworkProblem>> networkProblems() {
    return answered(dispatcher.networkProblems());
  }

  @Override
  public CompletableFuture<List<ReportedProblem>> reportedProblems() {
    return api.problems(this);
  }

  @Override
  public HeardNodes contacts() {
    return dispatcher.contacts().report();
  }

  @Override
  public NodeCalls nodeCalls() {
    return reverseCalls;
  }

  @Override
  public EventLog events() {
    return events;
  }

  @Override
  public Optional<StatsStore> stats() {
    return Optional.of(stats);
  }

  @Override
  public JoinTokens newJoinTokens() {
    var digest = SwarmAdmission.rootCa(state()).digest();
    return new JoinTokens(
        JoinToken.random(digest, RANDOM).text(), JoinToken.random(digest, RANDOM).text());
  }

  /// Once this node has a new certificate.
  public void reconnect() {
    connections.renew();
  }

  /// This node's roots may have changed.
  public void checkRoots() {
    connections.checkRoots();
  }

  private void hangUp(Predicate<SSLSession> peers) {
    // The log is replayed before the server is there.
    if (isListening) {
      server.disconnect(peers);
    }
  }

  /// Whether it only shows its log, see [LogUse#READ_ONLY].
  public boolean isReadOnly() {
    return isReadOnly;
  }

  @Override
  public Epoch epoch() {
    return epoch;
  }

  @Override
  public List<String> rivals() {
    return reports.epochs().rivals();
  }

  public GroupReports reports() {
    return reports;
  }

  @Override
  public CompletableFuture<Void> transferLeadership(String raftId) {
    return store.transferLeadership(raftId);
  }

  @Override
  public Optional<String> mostAdvancedFollower() {
    return store.mostAdvancedFollower();
  }

  /// Raft ids the group began with.
  List<String> founders() {
    return List.copyOf(group.status().initialMembers());
  }

  /// What this manager's going would mean for the swarm, as a refusal.
  public ControlException leaveRefusal() {
    return LeaveRules.refusal(group(), nameOf(group().self()));
  }

  /// A new manager is one once it has a vote; until then the group does not count on it.
  ///
  /// @param obstacle the leader's last error in dialling this manager; empty: none. It counts only
  ///   at the timeout, since it may be from before this node listened or opened its firewall.
  /// @throws ControlException when that takes longer
  public void awaitVote(ProgressWait wait, Supplier<String> obstacle) throws InterruptedException {
    while (!isVoter()) {
      if (!wait.observe(group().lastIndex()).pause()) {
        throw new ControlException(Kind.NOT_IN_SWARM, withoutVote(obstacle.get()));
      }
    }
  }

  private static String withoutVote(String obstacle) {
    return obstacle.isEmpty()
        ? "Timeout was reached before this manager had caught up with the others. It goes on in"
            + " the background; see \"skep node ls\"."
        : "Timeout was reached before node joined as a manager: %s. It has no vote until this is fixed; see \"skep node ls\"."
            .formatted(obstacle);
  }

  private boolean isVoter() {
    var view = group();
    return view.members().stream()
        .anyMatch(member -> member.id().equals(view.self()) && member.voter());
  }

  /// Whether one of its loops has ended by a bug or stood still.
  public boolean hasFailed() {
    return managerLoop.hasFailed() || raftLoop.hasFailed();
  }

  /// After `close`: whether the manager's threads are gone, so that its log can be opened again.
  public boolean hasEnded() {
    return managerLoop.hasEnded() && raftLoop.hasEnded();
  }

  /// After `close`: whether one of its threads is still computing, which nothing can stop.
  public boolean isComputing() {
    return managerLoop.isComputing() || raftLoop.isComputing();
  }

  @Override
  public void close() {
    statsJobs.close();
    reports.close();
    managerLoop.execute(dispatcher::stopping);
    server.close();
    if (!raftLoop.hasFailed()) {
      stop(group);
    }
    transport.close();
    raftLoop.close();
    managerLoop.close();
    if (raftLoop.hasFailed() && raftLoop.hasEnded()) {
      closeQuietly(log);
    }
    if (managerLoop.hasEnded()) {
      leader.abandon();
    }
  }

  private static void stop(RaftGroup group) {
    try {
      group.close().get(STOP_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      LOG.log(Level.WARNING, "the manager group did not stop in time", e);
    }
  }

  private static void closeQuietly(AutoCloseable part) {
    try {
      part.close();
    } catch (Exception e) { // what AutoCloseable declares; the first failure is the one to tell
      LOG.log(Level.DEBUG, "closing after a failed start", e);
    }
  }

  /// This manager's log belongs to an epoch of the swarm that is over.
  public static final class OutdatedException extends IOException {
    private static final long serialVersionUID = 1;

    private OutdatedException(Epoch own, Epoch newest) {
      super(text(own, newest));
    }

    /// Message for the operator of an outdated manager.
    public static String text(Epoch own, Epoch newest) {
      return "this manager is outdated: its data is of epoch %d, and the swarm was recovered without it in epoch %d. The manager is stopped; its containers and its data are kept. To come back: \"skep bootstrap apply\" where the swarm was set up; or \"skep swarm leave --force\" here (sets its data aside), then \"skep swarm join\" with a token of the swarm"
          .formatted(own.number(), newest.number());
    }
  }
}
