package skep.cluster.node;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import skep.base.ProgressWait;
import skep.cluster.agent.AgentSession.SessionState;
import skep.cluster.api.NodeControl.NodeInfo.LocalState;
import skep.cluster.api.SwarmTexts;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.ca.SwarmTls;
import skep.cluster.data.files.NodeFiles;
import skep.cluster.node.NodePlan.Part;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.agent.AgentRuntime;
import skep.cluster.node.manager.ManagerRuntime;
import skep.cluster.node.manager.ManagerRuntime.LogUse;
import skep.cluster.node.manager.ManagerRuntime.OutdatedException;
import skep.cluster.node.manager.SwarmBackups;
import skep.cluster.node.state.EpochFile;
import skep.cluster.node.state.NodeSettings;
import skep.cluster.node.state.RemovedNodes;
import skep.cluster.node.state.ReplayedState;
import skep.cluster.node.state.SavedNode;
import skep.cluster.node.state.StateDirectory;
import skep.cluster.node.state.TrustKeeper;
import skep.cluster.raft.LogStorage.CorruptLogException;
import skep.cluster.raft.RaftLog;
import skep.cluster.seal.KeyFile;
import skep.cluster.session.AgentMessage;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.ingress.pem.CaException;
import skep.model.Node.NodeRole;
import skep.protocol.model.Epoch;

/// Membership of this node in a swarm: its files, its addresses and its running parts. It changes
/// only on the node's own thread ({@link NodeThread}). What managers send arrives in {@link
/// MemberMessages}, and {@link NodeSteps} acts on it.
///
/// A manager is a node with both a manager's certificate and a raft id in its saved notes.
final class Membership {
  private static final System.Logger LOG = System.getLogger(Membership.class.getName());
  private static final Condition OUTSIDE = new Condition(LocalState.INACTIVE, "");
  private static final Duration ACTIVE_TIMEOUT = Duration.ofSeconds(20);

  private final NodeSettings settings;
  private final StateDirectory directory;
  private final NodeThread thread;
  private final Consumer<String> onUnstoppable;
  private final MetricsPort metrics;
  private final NodeSteps steps;

  private @Nullable SwarmApi api;
  private volatile Condition condition = OUTSIDE;
  private volatile Optional<Parts> parts = Optional.empty();
  private volatile @Nullable EpochFile epochs;
  private volatile @Nullable KeyFile keys;
  volatile MemberMessages messages;
  private volatile CountDownLatch connected = new CountDownLatch(1);
  private volatile boolean hasSession;
  private volatile boolean isOutdated;
  private volatile String lostRaftId = "";

  /// This manager's former address, until the swarm lists the new one; empty: none.
  private volatile String formerAddress = "";

  /// Whether this manager must reach itself at its advertised address: that finds a wrong one
  /// before a swarm is founded on it.
  private volatile boolean provesAddress;

  /// State of this node, for its operator.
  ///
  /// @param error empty: none
  record Condition(LocalState local, String error) {}

  /// The running parts of a member.
  ///
  /// @param manager absent on a worker, and on a manager that is stopped
  record Parts(
      SwarmTls tls,
      SavedNode saved,
      Optional<ManagerRuntime> manager,
      AgentRuntime agent,
      Renewal renewal,
      TrustKeeper trust) {

    Parts with(SavedNode changed, Optional<ManagerRuntime> next) {
      return new Parts(tls, changed, next, agent, renewal, trust);
    }

    NodeIdentity identity() {
      return tls.identity();
    }

    /// This manager's id in the group.
    String raftId() {
      return saved.raftIdOf(identity().nodeId());
    }

    boolean hasAgentFailed() {
      return agent.hasFailed() || renewal.hasFailed();
    }

    void closeAgent() {
      renewal.close();
      agent.close();
    }
  }

  /// @param onUnstoppable receives the reason why the process must restart
  Membership(
      NodeSettings settings,
      StateDirectory directory,
      NodeThread thread,
      Consumer<String> onUnstoppable) {
    this.settings = settings;
    this.directory = directory;
    this.thread = thread;
    this.onUnstoppable = onUnstoppable;
    this.metrics = new MetricsPort(thread, request -> api().handle(request));
    this.steps = new NodeSteps(this, directory, thread, onUnstoppable);
    this.messages = new MemberMessages(this, steps, thread);
  }

  /// Once, before anything else.
  ///
  /// @param served by the swarm port, on managers
  void setApi(SwarmApi served) {
    api = served;
  }

  SwarmApi api() {
    return Objects.requireNonNull(api);
  }

  Condition condition() {
    return condition;
  }

  /// Empty outside of a swarm, and on a member that is locked or broken.
  Optional<Parts> parts() {
    return parts;
  }

  void setParts(Parts next) {
    parts = Optional.of(next);
  }

  Optional<ManagerRuntime> manager() {
    return parts.flatMap(Parts::manager);
  }

  /// The role that a manager last sent for this node.
  Optional<AgentMessage.Role> role() {
    return steps.role();
  }

  /// Whether the swarm has begun a later epoch without this manager.
  boolean isOutdated() {
    return isOutdated;
  }

  /// Whether this manager's log is damaged or missing.
  boolean hasLostLog() {
    return !lostRaftId.isEmpty();
  }

  /// The raft id of that log; empty: none.
  String lostRaftId() {
    return lostRaftId;
  }

  /// The keys of this node's disk. Only a member has them.
  KeyFile keys() {
    return Objects.requireNonNull(keys);
  }

  /// Newest epoch of the swarm that this node has seen; of a member only.
  EpochFile epochs() {
    return Objects.requireNonNull(epochs);
  }

  /// @throws ControlException when this node is a member of a swarm
  void requireOutside() {
    if (parts.isPresent() || condition.local() != LocalState.INACTIVE) {
      throw new ControlException(
          Kind.NOT_IN_SWARM,
          "This node is already part of a swarm. Use \"skep swarm leave\" to leave this swarm and"
              + " join another one.");
    }
  }

  void setCondition(LocalState local, String error) {
    condition = new Condition(local, error);
  }

  // Start and end.

  /// Starts the member that the state directory holds, unless it is locked.
  ///
  /// @throws IOException naming what is damaged or taken, and the way out
  void startSaved() throws IOException {
    keys = directory.keys();
    if (keys().isLocked()) {
      setCondition(LocalState.LOCKED, SwarmTexts.LOCKED);
      LOG.log(Level.WARNING, "this manager is locked: run `skep swarm unlock`");
    } else {
      startUnlocked();
    }
  }

  /// Starts a member whose keys are unlocked. With an expired certificate, a worker starts nothing,
  /// and a manager only shows its log, so that root can back up and recover the swarm.
  void startUnlocked() throws IOException {
    NodeIdentity identity;
    try {
      identity = NodeIdentity.load(directory.certificates(), keys());
    } catch (CaException e) {
      throw new IOException(e.getMessage(), e);
    }
    var saved = SavedNode.load(directory.path());
    var clock = InstantSource.system();
    epochs = EpochFile.open(directory.path());
    if (identity.hasExpired(clock)) {
      var reason = new ExpiredCertificate(identity, saved.managersForAgent(), clock).reason();
      setCondition(LocalState.ERROR, reason);
      LOG.log(Level.ERROR, () -> reason + " (certificate valid until " + identity.expiry() + ")");
      if (identity.role() == NodeRole.MANAGER && saved.isManager()) {
        start(identity, saved);
      }
      return;
    }
    if (identity.role() == NodeRole.MANAGER && saved.isManager()) {
      new OlderManagers(identity, saved)
          .checkStart(directory.logStorage(keys()), epochs().newest());
    }
    setCondition(LocalState.ACTIVE, "");
    start(identity, saved);
  }

  /// Makes this host a member; {@link #finish} makes it last.
  ///
  /// @param preparation of the files, before anything runs on them
  void begin(NodeIdentity identity, SavedNode saved, Epoch epoch, NodeThread.FileTask preparation)
      throws IOException {
    try {
      directory.begin();
      epochs = EpochFile.open(directory.path());
      epochs().saw(epoch);
      keys = directory.newKeys();
      identity.save(directory.certificates(), keys());
      saved.save(directory.path());
      preparation.run();
      start(identity, saved, LogUse.BEGIN);
    } catch (IOException | RuntimeException e) {
      forgetSwarm();
      throw e;
    }
  }

  /// @throws ControlException as {@link #awaitActive}
  void finish() throws IOException {
    directory.finish();
    awaitActive();
  }

  /// Waits until the swarm knows this node, so that the next command finds it.
  ///
  /// @throws ControlException when that takes longer; it goes on in the background
  void awaitActive() {
    setCondition(LocalState.ACTIVE, "");
    try {
      var wait = new ProgressWait(ACTIVE_TIMEOUT);
      while (connected.getCount() > 0) {
        if (!wait.pause()) {
          throw new ControlException(
              Kind.NOT_IN_SWARM,
              "Timeout was reached before node joined. The attempt to join the swarm will continue in"
                  + " the background. Use the \"skep info\" command to see the current swarm status"
                  + " of your node.",
              parts.map(now -> now.agent().trouble()).orElse(""));
        }
      }
      if (manager().isPresent()) {
        manager().orElseThrow().awaitVote(wait, this::obstacleToVote);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private String obstacleToVote() {
    return role().map(AgentMessage.Role::message).orElse("");
  }

  /// Starts the parts of a member that has its files, or none of them.
  ///
  /// @throws IOException naming what is in the way
  void start(NodeIdentity identity, SavedNode stored) throws IOException {
    start(identity, stored, LogUse.RESUME);
  }

  private void start(NodeIdentity identity, SavedNode stored, LogUse use) throws IOException {
    var saved = AddressChange.followed(stored, Addresses.ofThisHost().interfaces());
    if (!saved.equals(stored)) {
      save(saved);
    }
    formerAddress = "";
    noteMove(stored, saved);
    provesAddress =
        directory.isUnfinished()
            && saved.founders().equals(List.of(saved.raftId()))
            && saved.listenAddress().isAny();
    messages.end();
    messages = new MemberMessages(this, steps, thread);
    var removedNodes = new RemovedNodes(directory.removedNodes());
    var tls = new SwarmTls(identity, removedNodes, InstantSource.system());
    var trust =
        new TrustKeeper(
            removedNodes,
            directory,
            keys(),
            () ->
                parts.orElseThrow(() -> new IOException("this node is starting")).agent().reseal(),
            () -> tls.identity().role(),
            _ -> onUnstoppable.accept("the keeper of this node's trust has failed"));
    steps.agentPause.end();
    steps.managerPause.end();
    // They open the published ports. Clients have waited for these since the last daemon ended.
    var means = means(identity);
    Optional<ManagerRuntime> manager = Optional.empty();
    try {
      if (identity.role() == NodeRole.MANAGER && saved.isManager()) {
        manager = startManager(saved, tls, trust, use);
      }
      runAgent(tls, means, saved, manager, trust);
    } catch (IOException | RuntimeException e) {
      manager.ifPresent(ManagerRuntime::close);
      trust.close();
      means.close();
      throw e;
    }
  }

  void runAgent(
      SwarmTls tls,
      AgentRuntime.Means means,
      SavedNode saved,
      Optional<ManagerRuntime> manager,
      TrustKeeper trust) {
    connected = new CountDownLatch(1);
    means.overlay().underlayAddresses(saved.underlayAddresses());
    var renewal =
        new Renewal(
            tls,
            directory.certificates(),
            keys(),
            Renewal.managers(
                tls,
                () -> parts.map(Parts::saved).orElse(saved),
                () -> lostRaftId,
                epochs()::newest),
            messages,
            cause -> steps.failed(steps.agentPause, cause));
    var agent =
        new AgentRuntime(
            tls,
            api(),
            settings.state(),
            means,
            new NodeFiles.Settings(
                directory.path().resolve("files"),
                keys(),
                tls.identity().nodeId(),
                () -> tls.identity().role() == NodeRole.MANAGER,
                () -> manager().map(ManagerRuntime::state)),
            () -> SwarmBackups.ofAny(manager()),
            new AgentRuntime.NodeProgram(settings.hostname(), settings.version()),
            saved,
            this::dialled,
            () -> parts.map(Parts::saved).orElse(saved).managersForAgent(),
            epochs().newest(),
            messages,
            cause -> steps.failed(steps.agentPause, cause));
    // The parts are stored first, because messages to the agent are about them.
    setParts(new Parts(tls, saved, manager, agent, renewal, trust));
    if (isOutdated) {
      agent.managerOutdated();
    }
    agent.start();
  }

  /// A manager with a damaged log or an expired certificate only shows what it can read. Empty when
  /// nothing can be read, and when the swarm has begun a later epoch without this manager.
  Optional<ManagerRuntime> startManager(
      SavedNode saved, SwarmTls tls, TrustKeeper trust, LogUse use) throws IOException {
    try {
      boolean hasExpired = tls.identity().hasExpired(InstantSource.system());
      var started = newManager(saved, tls, trust, hasExpired ? LogUse.READ_ONLY : use);
      lostRaftId = "";
      return Optional.of(started);
    } catch (OutdatedException e) {
      retired(String.valueOf(e.getMessage()));
      return Optional.empty();
    } catch (CorruptLogException e) {
      boolean isReadable = isLogReadable();
      var why = SwarmTexts.damagedLog(String.valueOf(e.getMessage()), isReadable);
      LOG.log(Level.ERROR, why);
      lostRaftId = saved.raftIdOf(tls.identity().nodeId());
      setCondition(LocalState.ACTIVE, why);
      return isReadable
          ? Optional.of(newManager(saved, tls, trust, LogUse.READ_ONLY))
          : Optional.empty();
    }
  }

  private ManagerRuntime newManager(SavedNode saved, SwarmTls tls, TrustKeeper trust, LogUse use)
      throws IOException {
    return new ManagerRuntime(
        new ManagerRuntime.Wiring(
            settings,
            saved,
            use,
            keys(),
            tls,
            api(),
            messages,
            trust::follow,
            peers -> thread.later(() -> updateSaved(known -> known.withRaftPeers(peers))),
            epochs(),
            messages::yielded,
            cause -> steps.failed(steps.managerPause, cause)));
  }

  /// Whether there is a swarm in what can be read of a damaged log.
  private boolean isLogReadable() throws IOException {
    var replayed = new ReplayedState();
    try (var log = RaftLog.readable(directory.logStorage(keys()))) {
      log.replay(replayed);
    }
    return replayed.state().cluster().isPresent();
  }

  void retired(String why) {
    LOG.log(Level.ERROR, why);
    isOutdated = true;
    setCondition(LocalState.ERROR, why);
    parts.ifPresent(now -> now.agent().managerOutdated());
  }

  /// Starts a stopped member again from its files, which [Rejoining] has changed.
  void restart() throws IOException {
    isOutdated = false;
    lostRaftId = "";
    steps.reset();
    startUnlocked();
  }

  /// Leaves the containers running, and all files.
  void stop() {
    var now = parts;
    parts = Optional.empty();
    metrics.close();
    now.ifPresent(running -> {
      running.closeAgent();
      running.manager().ifPresent(ManagerRuntime::close);
      running.trust().close();
    });
  }

  /// Stops, and forgets the swarm. The files of a manager that is outdated or whose log is damaged
  /// are moved, not deleted: they may hold what the swarm lost.
  ///
  /// @return where to; empty when nothing was kept
  String forgetSwarm() {
    messages.end();
    stop();
    boolean isKept = isOutdated || hasLostLog();
    isOutdated = false;
    lostRaftId = "";
    steps.reset();
    condition = OUTSIDE;
    settings.onOutside().run();
    try {
      if (isKept) {
        return directory.setAside(InstantSource.system().instant()).toString();
      }
      directory.forget();
    } catch (IOException e) {
      LOG.log(
          Level.ERROR, "some files of the swarm could not be deleted in " + settings.state(), e);
    }
    return "";
  }

  // Messages of this swarm's managers, through {@link MemberMessages}.

  boolean hasSession() {
    return hasSession;
  }

  void session(SessionState state) {
    hasSession = state instanceof SessionState.Connected;
    switch (state) {
      case SessionState.Connected found -> {
        LOG.log(Level.INFO, () -> "connected to manager " + found.address());
        connected.countDown();
      }
      case SessionState.Searching lost -> LOG.log(Level.INFO, lost::reason);
    }
  }

  void managers(List<String> addresses) {
    if (parts.filter(now -> addresses.contains(now.saved().advertise())).isPresent()) {
      formerAddress = "";
    }
    updateSaved(known -> known.withManagers(addresses));
    parts.ifPresent(
        now -> now.agent().overlay().underlayAddresses(now.saved().underlayAddresses()));
  }

  void metricsAddress(String address) {
    metrics.listen(address);
  }

  /// The member could not be started.
  void failed(String why) {
    LOG.log(Level.ERROR, () -> why + "; fix the cause and restart the daemon");
    setCondition(LocalState.ERROR, why);
  }

  /// Changes the notes of a member that runs, here and on disk.
  private void updateSaved(UnaryOperator<SavedNode> change) {
    var now = parts;
    var saved = now.map(Parts::saved).map(change);
    if (saved.isEmpty() || saved.equals(now.map(Parts::saved))) {
      return;
    }
    parts = now.map(running -> running.with(saved.get(), running.manager()));
    save(saved.get());
  }

  private void save(SavedNode saved) {
    try {
      saved.save(directory.path());
    } catch (IOException e) {
      LOG.log(Level.WARNING, "new addresses could not be saved", e);
    }
  }

  /// Saves other addresses and restarts the parts that use them. Containers keep running.
  void readdress(SavedNode next) {
    var before = parts.orElseThrow().saved();
    noteMove(before, next);
    updateSaved(_ -> next);
    boolean hasMoved =
        !next.advertise().equals(before.advertise()) || !next.listen().equals(before.listen());
    if (hasMoved && manager().isPresent()) {
      steps.stopManager(parts.orElseThrow(), next);
      steps.startManager(parts.orElseThrow());
    }
    boolean hasNewManager =
        next.managers().stream()
            .anyMatch(each -> !before.managers().contains(each) && !each.equals(next.advertise()));
    if ((hasNewManager || !next.dataPath().equals(before.dataPath()))
        && steps.agentPause.state() == Part.RUNS) {
      parts.orElseThrow().closeAgent();
      steps.startAgent(parts.orElseThrow());
    }
  }

  private void noteMove(SavedNode before, SavedNode next) {
    if (!next.advertise().equals(before.advertise())) {
      LOG.log(
          Level.INFO,
          () -> "this node moves from %s to %s".formatted(before.advertise(), next.advertise()));
      provesAddress = false;
      wasAt(before.advertise());
    }
  }

  /// The swarm still lists this manager at `address`.
  void wasAt(String address) {
    formerAddress = address;
  }

  /// Where the agent reaches the manager that the swarm lists at `address`.
  private String dialled(String address) {
    return parts
        .map(Parts::saved)
        .filter(saved -> saved.isManager() && !provesAddress)
        .filter(saved -> address.equals(saved.advertise()) || address.equals(formerAddress))
        .map(SavedNode::selfAddress)
        .orElse(address);
  }

  AgentRuntime.Means means(NodeIdentity identity) {
    var ingress = settings.ingress().apply(identity.nodeId());
    ingress.sealWith(keys());
    var engine = settings.engine().apply(identity.clusterId());
    var overlay = settings.overlay().apply(engine, identity.nodeId());
    overlay.sealWith(keys());
    return new AgentRuntime.Means(engine, settings.dialer(), ingress, overlay, settings.copier());
  }
}
