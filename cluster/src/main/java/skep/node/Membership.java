package skep.node;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import skep.agent.AgentSession.SessionState;
import skep.api.NodeControl.NodeInfo.LocalState;
import skep.api.SwarmTexts;
import skep.api.server.SwarmApi;
import skep.base.Directories;
import skep.ca.NodeIdentity;
import skep.ca.SwarmTls;
import skep.data.files.NodeFiles;
import skep.manager.requests.ControlException;
import skep.manager.requests.ControlException.Kind;
import skep.model.Epoch;
import skep.model.Node.NodeRole;
import skep.node.NodePlan.NodeStep;
import skep.node.NodePlan.Part;
import skep.node.Renewal.Issued;
import skep.node.address.Addresses;
import skep.node.agent.AgentRuntime;
import skep.node.manager.ManagerRuntime;
import skep.node.manager.ManagerRuntime.LogUse;
import skep.node.manager.ManagerRuntime.OutdatedException;
import skep.node.manager.SwarmBackups;
import skep.node.state.EpochFile;
import skep.node.state.NodeSettings;
import skep.node.state.RemovedNodes;
import skep.node.state.ReplayedState;
import skep.node.state.SavedNode;
import skep.node.state.StateDirectory;
import skep.node.state.TrustKeeper;
import skep.pem.CaException;
import skep.raft.LogStorage.CorruptLogException;
import skep.raft.RaftLog;
import skep.seal.KeyFile;
import skep.session.AgentMessage;

/// Membership of this node in a swarm: its files, its running parts, and what managers have sent.
/// It changes only on the node's own thread ({@link NodeThread}). Messages arrive on any thread and
/// are stored; then {@link NodePlan} chooses the next step, and {@link #followPlan} carries it out.
///
/// Within each step, the order of the writes is such that a node that crashes at any point starts
/// again and continues. A manager is a node with both a manager's certificate and a raft id in its
/// saved notes.
final class Membership {
  private static final System.Logger LOG = System.getLogger(Membership.class.getName());
  private static final Condition OUTSIDE = new Condition(LocalState.INACTIVE, "");
  private static final Duration RETRY = Duration.ofSeconds(1);
  private static final int ACTIVE_SECONDS = 20;

  private final NodeSettings settings;
  private final StateDirectory directory;
  private final NodeThread thread;
  private final Consumer<String> onUnstoppable;
  private final MetricsPort metrics;
  private final RestartPause agentPause;
  private final RestartPause managerPause;

  private @Nullable SwarmApi api;
  private volatile Condition condition = OUTSIDE;
  private volatile Optional<Parts> parts = Optional.empty();
  private volatile @Nullable EpochFile epochs;
  private volatile @Nullable KeyFile keys;
  private volatile MemberMessages messages;
  private volatile CountDownLatch connected = new CountDownLatch(1);
  private volatile boolean hasSession;
  private volatile boolean isOutdated;
  private volatile String lostRaftId = "";

  /// This manager's former address, until the swarm lists the new one; empty: none.
  private volatile String formerAddress = "";

  /// Whether this manager must reach itself at its advertised address: that finds a wrong one
  /// before a swarm is founded on it.
  private volatile boolean provesAddress;

  /// The role that a manager last sent for this node.
  private volatile Optional<AgentMessage.Role> role = Optional.empty();

  /// That role until this node acts on it, then empty.
  private final AtomicReference<Optional<AgentMessage.Role>> newRole =
      new AtomicReference<>(Optional.empty());

  // On the node's thread only.

  /// Certificate that the leader has issued and this node does not use yet.
  private Optional<Issued> granted = Optional.empty();

  /// Manager that was stopped after a failure; its threads may still run.
  private Optional<ManagerRuntime> lastManager = Optional.empty();

  private boolean isRemoved;
  private boolean isRetryPlanned;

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

    private boolean hasAgentFailed() {
      return agent.hasFailed() || renewal.hasFailed();
    }

    private void closeAgent() {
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
    this.messages = new MemberMessages(this, thread);
    this.agentPause = new RestartPause("this node's agent", thread, this::followPlan);
    this.managerPause = new RestartPause("this node's manager", thread, this::followPlan);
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

  /// Where the parts of the present membership send what managers say.
  MemberMessages messages() {
    return messages;
  }

  Optional<ManagerRuntime> manager() {
    return parts.flatMap(Parts::manager);
  }

  /// The role that a manager last sent for this node.
  Optional<AgentMessage.Role> role() {
    return role;
  }

  /// Whether the swarm has begun a later epoch without this manager.
  boolean isOutdated() {
    return isOutdated;
  }

  /// Whether this manager's log is damaged or missing.
  boolean hasLostLog() {
    return !lostRaftId.isEmpty();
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

  /// Starts a member whose keys are unlocked; not one whose certificate has expired.
  void startUnlocked() throws IOException {
    NodeIdentity identity;
    try {
      identity = NodeIdentity.load(directory.certificates(), keys());
    } catch (CaException e) {
      throw new IOException(e.getMessage(), e);
    }
    var saved = SavedNode.load(directory.path());
    if (identity.expiry().isBefore(InstantSource.system().instant())) {
      setCondition(LocalState.ERROR, SwarmTexts.EXPIRED);
      LOG.log(
          Level.ERROR,
          () -> SwarmTexts.EXPIRED + " The certificate expired at " + identity.expiry());
      return;
    }
    epochs = EpochFile.open(directory.path());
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
      if (!connected.await(ACTIVE_SECONDS, TimeUnit.SECONDS)) {
        throw new ControlException(
            Kind.NOT_IN_SWARM,
            "Timeout was reached before node joined. The attempt to join the swarm will continue in"
                + " the background. Use the \"skep info\" command to see the current swarm status"
                + " of your node.");
      }
      manager().ifPresent(own -> own.awaitVote(ACTIVE_SECONDS, this::obstacleToVote));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// A failed dial-back is not final while this node opens its firewall.
  private String obstacleToVote() {
    return parts.filter(own -> own.agent().mayOpenFirewall()).isPresent()
        ? ""
        : role.map(AgentMessage.Role::message).orElse("");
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
    messages = new MemberMessages(this, thread);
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
    agentPause.end();
    managerPause.end();
    // They open the published ports. Clients have waited for these since the last daemon ended.
    var means = means(identity);
    Optional<ManagerRuntime> manager = Optional.empty();
    try {
      if (identity.role() == NodeRole.MANAGER && saved.isManager()) {
        manager = manager(saved, tls, trust, use);
      }
      run(withAgent(tls, means, saved, manager, trust));
    } catch (IOException | RuntimeException e) {
      manager.ifPresent(ManagerRuntime::close);
      trust.close();
      means.close();
      throw e;
    }
  }

  /// The parts are stored first, because messages to the agent are about them.
  private void run(Parts next) {
    parts = Optional.of(next);
    next.agent().start();
  }

  private Parts withAgent(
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
            Renewal.managers(tls, () -> parts.map(Parts::saved).orElse(saved), () -> lostRaftId),
            messages,
            cause -> failed(agentPause, cause));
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
            settings.hostname(),
            saved,
            this::dialled,
            () -> parts.map(Parts::saved).orElse(saved).managersForAgent(),
            epochs().newest(),
            messages,
            cause -> failed(agentPause, cause));
    return new Parts(tls, saved, manager, agent, renewal, trust);
  }

  /// A manager whose log is damaged only shows what can be read of it. Empty when nothing can be
  /// read, and when the swarm has begun a later epoch without this manager.
  private Optional<ManagerRuntime> manager(
      SavedNode saved, SwarmTls tls, TrustKeeper trust, LogUse use) throws IOException {
    try {
      var started = newManager(saved, tls, trust, use);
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
            cause -> failed(managerPause, cause)));
  }

  /// Whether there is a swarm in what can be read of a damaged log.
  private boolean isLogReadable() throws IOException {
    var replayed = new ReplayedState();
    try (var log = RaftLog.readable(directory.logStorage(keys()))) {
      log.replay(replayed);
    }
    return replayed.state().cluster().isPresent();
  }

  private void retired(String why) {
    LOG.log(Level.ERROR, why);
    isOutdated = true;
    setCondition(LocalState.ERROR, why);
  }

  /// Leaves the containers running, and all files.
  void stop() {
    var now = parts;
    parts = Optional.empty();
    metrics.close();
    now.ifPresent(
        running -> {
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
    role = Optional.empty();
    newRole.set(Optional.empty());
    granted = Optional.empty();
    lastManager = Optional.empty();
    isRemoved = false;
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

  void role(AgentMessage.Role assigned) {
    var message = assigned.message();
    if (!message.isEmpty() && !role.map(AgentMessage.Role::message).orElse("").equals(message)) {
      LOG.log(Level.WARNING, () -> "this manager has no vote: " + message);
    }
    role = Optional.of(assigned);
    newRole.set(role);
    thread.later(this::followPlan);
  }

  void trust(AgentMessage.Trust given) {
    parts.ifPresent(
        now -> {
          now.trust().follow(given);
          now.renewal().adopt(given.rootsPem(), given.issuer());
        });
  }

  void epochSeen(Epoch seen) {
    try {
      epochs().saw(seen);
    } catch (IOException e) {
      throw new UncheckedIOException("the new epoch of the swarm could not be saved", e);
    }
    thread.later(this::followPlan);
  }

  void removedFromSwarm() {
    LOG.log(Level.WARNING, "this node was removed from the swarm");
    isRemoved = true;
    followPlan();
  }

  /// Peers see a new certificate only in new connections, so the manager reconnects.
  void certified(NodeIdentity identity, boolean hasNewKey) {
    parts.ifPresent(
        now -> {
          now.agent().certified(identity.tlsInfo());
          now.manager().filter(_ -> hasNewKey).ifPresent(ManagerRuntime::reconnect);
          now.manager().ifPresent(ManagerRuntime::checkRoots);
        });
  }

  /// The manager's disk failed.
  void failed(String why) {
    LOG.log(Level.ERROR, () -> why + "; fix the cause and restart the daemon");
    setCondition(LocalState.ERROR, why);
  }

  private void failed(RestartPause pause, Throwable cause) {
    thread.later(
        () -> {
          pause.because(cause);
          followPlan();
        });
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
      stopManager(parts.orElseThrow(), next);
      startManager(parts.orElseThrow());
    }
    boolean hasNewManager =
        next.managers().stream()
            .anyMatch(each -> !before.managers().contains(each) && !each.equals(next.advertise()));
    if ((hasNewManager || !next.dataPath().equals(before.dataPath()))
        && agentPause.state() == Part.RUNS) {
      parts.orElseThrow().closeAgent();
      startAgent(parts.orElseThrow());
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

  // Steps of the plan, on the node's thread.

  private void followPlan() {
    while (parts.isPresent()) {
      var step = next(parts.get());
      if (step == NodeStep.REST) {
        return;
      }
      try {
        carryOut(step, parts.get());
      } catch (IOException e) {
        var wanted = role.map(AgentMessage.Role::role).orElse(NodeRole.WORKER).wire();
        LOG.log(
            Level.WARNING,
            () ->
                "this node cannot become a %s yet, and tries again: %s"
                    .formatted(wanted, e.getMessage()));
        step = NodeStep.WAIT;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
      if (step == NodeStep.WAIT) {
        newRole.compareAndSet(Optional.empty(), role);
        retry();
        return;
      }
    }
  }

  private void retry() {
    if (!isRetryPlanned) {
      isRetryPlanned = true;
      thread.later(
          RETRY,
          () -> {
            isRetryPlanned = false;
            followPlan();
          });
    }
  }

  private NodeStep next(Parts now) {
    return NodePlan.next(
        new NodePlan.Saved(now.identity().role(), now.raftId(), lostRaftId),
        new NodePlan.Running(
            agentPause.state() == Part.RUNS && now.hasAgentFailed()
                ? Part.FAILED
                : agentPause.state(),
            managerPart(now),
            now.manager().map(ManagerRuntime::epoch).orElse(Epoch.FIRST)),
        new NodePlan.Wanted(
            epochs().newest(),
            isRemoved,
            newRole.get(),
            granted
                .map(Issued::response)
                .map(a -> new AgentMessage.Role(a.role(), a.raftId(), ""))));
  }

  private Part managerPart(Parts now) {
    if (isOutdated) {
      return Part.OUTDATED;
    }
    if (managerPause.state() != Part.RUNS) {
      return managerPause.state();
    }
    return now.manager()
        .map(own -> own.hasFailed() ? Part.FAILED : own.isReadOnly() ? Part.READ_ONLY : Part.RUNS)
        .orElse(Part.ABSENT);
  }

  private void carryOut(NodeStep step, Parts now) throws IOException, InterruptedException {
    switch (step) {
      case REST -> {}
      case WAIT -> granted = Optional.empty();
      case LEAVE -> forgetSwarm();
      case STOP_FAILED_AGENT -> {
        now.closeAgent();
        agentPause.begin();
      }
      case START_AGENT -> startAgent(now);
      case STOP_FAILED_MANAGER -> {
        // This gives up what is left of the leadership, too: the other managers elect another.
        lastManager = now.manager();
        stopManager(now, now.saved());
        managerPause.begin();
      }
      case START_MANAGER -> startManager(now);
      case RETIRE_MANAGER -> {
        retired(OutdatedException.text(now.manager().orElseThrow().epoch(), epochs().newest()));
        stopManager(now, now.saved());
      }
      case ASK_LEADER -> {
        var asked = newRole.get();
        var issued = now.renewal().issue();
        epochs().saw(issued.response().epoch());
        granted = Optional.of(issued);
        // Unless a manager has assigned another role meanwhile.
        newRole.compareAndSet(asked, Optional.empty());
      }
      case KEEP_CERTIFICATE -> now.renewal().keep(granted().identity());
      case BECOME_MANAGER -> becomeManager(now, granted());
      case BECOME_WORKER -> becomeWorker(now, granted().identity());
    }
  }

  private Issued granted() {
    var taken = granted.orElseThrow();
    granted = Optional.empty();
    return taken;
  }

  private void startAgent(Parts now) {
    try {
      run(withAgent(now.tls(), means(now.identity()), now.saved(), now.manager(), now.trust()));
      agentPause.end();
      LOG.log(Level.INFO, "this node's agent runs again");
    } catch (RuntimeException e) {
      agentPause.again(e);
    }
  }

  private void startManager(Parts now) {
    try {
      if (lastManager.filter(last -> !last.hasEnded()).isPresent()) {
        if (lastManager.get().isComputing()) {
          onUnstoppable.accept("a thread of this node's manager cannot be stopped");
        }
        throw new IOException("a thread of its last run has not ended yet");
      }
      var started = manager(now.saved(), now.tls(), now.trust(), LogUse.RESUME);
      lastManager = Optional.empty();
      managerPause.end();
      parts = Optional.of(now.with(now.saved(), started));
      started.ifPresent(_ -> LOG.log(Level.INFO, "this node's manager runs again"));
    } catch (IOException | RuntimeException e) {
      managerPause.again(e);
    }
  }

  private void becomeManager(Parts now, Issued issued) throws IOException {
    var response = issued.response();
    var saved = now.saved();
    stopManager(now, saved);
    setCondition(LocalState.ACTIVE, "");
    if (!saved.isManager() || !saved.raftId().equals(response.raftId())) {
      dropLog();
      saved = saved.asManager(response);
      saved.save(directory.path());
    }
    // Its peers must see a manager from the first connection on; the certificate is kept once the
    // log it goes with is there.
    now.tls().update(issued.identity());
    var started = manager(saved, now.tls(), now.trust(), LogUse.BEGIN);
    if (started.isPresent()) {
      parts = Optional.of(now.with(saved, started));
      now.renewal().keep(issued.identity());
      LOG.log(Level.INFO, () -> "this node is a manager now, raft id " + response.raftId());
    }
  }

  private void becomeWorker(Parts now, NodeIdentity next) throws IOException {
    var saved = now.saved().asWorker();
    stopManager(now, saved);
    lastManager = Optional.empty();
    managerPause.end();
    setCondition(LocalState.ACTIVE, "");
    saved.save(directory.path());
    dropLog();
    Directories.deleteTreeQuietly(directory.stats());
    now.trust().becameWorker();
    now.renewal().keep(next);
    LOG.log(Level.INFO, "this node is a worker now");
  }

  private void stopManager(Parts now, SavedNode saved) {
    parts = Optional.of(now.with(saved, Optional.empty()));
    now.manager().ifPresent(ManagerRuntime::close);
  }

  private void dropLog() throws IOException {
    if (hasLostLog()) {
      var aside = directory.setLogAside(InstantSource.system().instant());
      LOG.log(Level.WARNING, () -> "the damaged log is kept in " + aside);
    } else {
      directory.forgetLog();
    }
  }

  private AgentRuntime.Means means(NodeIdentity identity) {
    var ingress = settings.ingress().apply(identity.nodeId());
    ingress.sealWith(keys());
    var engine = settings.engine().apply(identity.clusterId());
    return new AgentRuntime.Means(
        engine, ingress, settings.overlay().apply(engine, identity.nodeId()), settings.copier());
  }
}
