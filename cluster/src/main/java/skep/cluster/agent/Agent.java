package skep.cluster.agent;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import skep.cluster.agent.AgentSession.SessionState;
import skep.cluster.engine.Engine;
import skep.cluster.engine.TaskContainer;
import skep.cluster.loop.EventLoop;
import skep.cluster.overlay.Overlay;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.AgentMessage.Observed;
import skep.cluster.session.AgentMessage.Report;
import skep.cluster.session.SessionLink.SessionConnector;
import skep.core.overlay.table.OverlayChange;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.TaskSocket;
import skep.model.CopyJob;
import skep.model.Epoch;
import skep.model.Feature;
import skep.model.NodeDescription;
import skep.model.NodeDescription.TlsInfo;
import skep.model.StoredFile.FileSpec;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.VolumeClaim;

/// The agent of one node: runs the tasks that a manager assigns and reports their states. Without a
/// manager it keeps its tasks running; after a restart it finds its containers again.
///
/// The event loop owns all state; any thread may call the methods.
public final class Agent {
  private static final System.Logger LOG = System.getLogger(Agent.class.getName());

  /// How often the node's description is checked for changes.
  private static final Duration DESCRIBE_PERIOD = Duration.ofSeconds(20);

  /// Statuses observed within this time are sent in one report.
  private static final Duration REPORT_PERIOD = Duration.ofMillis(100);

  /// The same for statuses that nobody waits for. Each report is an entry in the managers' log.
  private static final Duration STEP_PERIOD = Duration.ofMillis(500);

  /// How long a report may stay unconfirmed before it is sent again.
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(5);

  /// How long a removed node tries to remove its containers before it gives up.
  private static final Duration CLEAR_TIMEOUT = Duration.ofSeconds(30);

  /// How long a node whose leader has yielded keeps its containers running without a new leader.
  private static final Duration YIELD_TIMEOUT = Duration.ofSeconds(15);

  private final EventLoop loop;
  private final Engine engine;
  private final AgentConfig config;
  private final AgentListener listener;
  private final BiConsumer<String, AgentMessage.Call> calls;
  private final AgentSession session;
  private final TaskRunner runner;
  private final IngressSubscriber ingress;
  private final OverlaySubscriber overlay;
  private final VolumeTracker volumes;
  private final CopyRunner copies;
  private final Reports reports = new Reports();

  /// Data of secrets and configs for the next assignments, by id.
  private final TreeMap<String, FileSpec> fileData = new TreeMap<>();

  private NodeDescription description;
  private boolean isManagerOutdated;
  private Optional<TlsInfo> tlsInfo;
  private Optional<EventLoop.Timer> describeTimer = Optional.empty();
  private Optional<EventLoop.Timer> reportTimer = Optional.empty();
  private Optional<EventLoop.Timer> repeatTimer = Optional.empty();
  private Optional<Runnable> whenCleared = Optional.empty();
  private long reportedNanos;
  private long reportDueNanos;
  private boolean isSearching;
  private boolean isStarted;
  private boolean isStopped;
  private boolean isCleared;
  private volatile Optional<LastManager> lastManager = Optional.empty();
  private volatile Optional<AgentMessage.HostRefused> refusal = Optional.empty();
  private long sessionNumber;

  /// The manager of the latest session.
  ///
  /// @param level its feature level
  public record LastManager(String address, int level) {}

  /// The agent's ports to the engine, the managers, the ingress and the overlay networks.
  ///
  /// @param calls takes what a manager asks this node, with the manager's address, where the
  ///   response is to go; not to be answered on the agent's loop
  public record Ports(
      Engine engine,
      SessionConnector connector,
      Ingress ingress,
      Overlay overlay,
      BiConsumer<String, AgentMessage.Call> calls,
      MountPreparer files,
      CopyWorker copies,
      LogKeeper logs) {}

  /// @param random for back-off delays and the choice of the first manager
  public Agent(
      EventLoop loop,
      Ports ports,
      AgentConfig config,
      RandomGenerator random,
      AgentListener listener) {
    this.loop = loop;
    this.engine = ports.engine();
    this.config = config;
    this.listener = listener;
    this.calls = ports.calls();
    this.session =
        new AgentSession(
            loop,
            ports.connector(),
            random,
            config.managers(),
            config.epoch(),
            new FromSession(),
            listener);
    this.ingress = new IngressSubscriber(loop, ports.ingress(), session::send);
    this.overlay = new OverlaySubscriber(loop, ports.overlay(), session::send);
    this.volumes = new VolumeTracker(loop, engine.volumes(), ports.copies(), session::send);
    this.runner =
        new TaskRunner(
            loop,
            engine,
            ports.overlay(),
            volumes,
            ports.files(),
            ports.logs(),
            random,
            new FromRunner());
    this.copies = new CopyRunner(loop, ports.copies(), volumes, runner::mayWrite, session::send);
    this.description = withoutEngine(config);
    this.tlsInfo = config.tlsInfo();
    this.reportedNanos = loop.nanoTime() - REPORT_PERIOD.toNanos();
  }

  /// Finds existing containers, then connects to a manager. Call once.
  public void start() {
    loop.execute(
        () -> {
          runner.start();
          volumes.start();
          ingress.start();
          overlay.onDataPath(this::describeAgain);
          describe();
        });
  }

  /// Reports that the swarm has begun a later epoch without this node's manager.
  public void managerOutdated() {
    loop.execute(
        () -> {
          isManagerOutdated = true;
          describeAgain();
        });
  }

  /// A manager says that it has removed this node.
  ///
  /// @param epoch of that manager; empty below feature level 48
  /// @param leave runs on the loop, if this node obeys that manager
  public void removedIn(Optional<Epoch> epoch, Runnable leave) {
    loop.execute(
        () -> {
          if (epoch.map(session::follows).orElse(true)) {
            leave.run();
          }
        });
  }

  /// Reports the node's new certificate.
  public void certified(TlsInfo info) {
    loop.execute(
        () -> {
          tlsInfo = Optional.of(info);
          describeAgain();
        });
  }

  /// Lists the engine's volumes now; completes when any change was sent to the leader.
  public CompletableFuture<?> reportVolumes() {
    loop.execute(volumes::readCopyStore);
    return CompletableFuture.completedFuture(volumes).thenComposeAsync(VolumeTracker::scan, loop);
  }

  /// The node's tasks, and what has happened to them since the last call.
  public CompletableFuture<TaskTally.TallyReading> takeTally() {
    return CompletableFuture.supplyAsync(runner::takeTally, loop);
  }

  /// Counts the sessions. Call it on the agent's loop.
  public long sessionNumber() {
    return sessionNumber;
  }

  /// Empty before the first session.
  public Optional<LastManager> lastManager() {
    return lastManager;
  }

  /// Present from the leader's refusal of this host until a session.
  public Optional<AgentMessage.HostRefused> refusal() {
    return refusal;
  }

  /// The swarm's containers on this node, as last inspected.
  public CompletableFuture<List<TaskContainer>> containers() {
    return CompletableFuture.supplyAsync(runner::containers, loop);
  }

  /// Those of [#containers] that have stopped, and whose tasks have ended.
  public CompletableFuture<List<TaskContainer>> endedContainers() {
    return CompletableFuture.supplyAsync(runner::endedContainers, loop);
  }

  /// What the node itself adds to the engine's description has changed.
  private void describeAgain() {
    var before = description;
    description = withOwnParts(description);
    if (isStarted && !isStopped && !description.equals(before)) {
      session.send(new AgentMessage.Described(description));
    }
  }

  /// Stops the agent and leaves the containers running, as for a restart of the daemon. An agent
  /// cannot be started again.
  public void stop() {
    loop.execute(this::stopNow);
  }

  /// Before {@link #stop}, when the host ends, too: the node is Down at once.
  public void sayGoodbye() {
    loop.execute(() -> session.send(new AgentMessage.Goodbye()));
  }

  /// Stops and removes all of the swarm's containers on this node, then stops the agent. For a node
  /// that leaves the swarm.
  ///
  /// @param whenDone called on the loop when the containers are gone, or after 30 s
  public void leave(Runnable whenDone) {
    loop.execute(() -> clear(whenDone));
  }

  private void stopNow() {
    isStopped = true;
    session.stop();
    runner.stop();
    volumes.stop();
    copies.stop();
    ingress.stop();
    List.of(describeTimer, reportTimer, repeatTimer)
        .forEach(timer -> timer.ifPresent(EventLoop.Timer::cancel));
  }

  private void clear(Runnable whenDone) {
    if (isCleared) {
      whenDone.run();
      return;
    }
    if (isStopped) {
      return;
    }
    if (whenCleared.isPresent()) {
      // The operator leaves while the swarm removes this node.
      var first = whenCleared.get();
      whenCleared =
          Optional.of(
              () -> {
                first.run();
                whenDone.run();
              });
      return;
    }
    whenCleared = Optional.of(whenDone);
    session.send(new AgentMessage.Goodbye());
    session.stop();
    ingress.clear();
    loop.schedule(CLEAR_TIMEOUT, this::cleared);
    runner.assignNothing();
  }

  private void cleared() {
    var whenDone = whenCleared;
    whenCleared = Optional.empty();
    if (whenDone.isPresent() && !isStopped) {
      stopNow();
      isCleared = true;
      whenDone.get().run();
    }
  }

  private static NodeDescription withoutEngine(AgentConfig config) {
    return NodeDescription.ofLevel(Feature.LEVEL)
        .withHostname(config.hostname())
        .withHeapBytes(config.heapBytes())
        .withSkepVersion(config.skepVersion())
        .withBootId(config.bootId())
        .withTlsInfo(config.tlsInfo());
  }

  private void describe() {
    describeTimer.ifPresent(EventLoop.Timer::cancel);
    describeTimer = Optional.of(loop.schedule(DESCRIBE_PERIOD, this::describe));
    var _ =
        engine
            .describe()
            .thenApply(Optional::of)
            .exceptionally(_ -> Optional.empty())
            .thenAccept(result -> loop.execute(() -> described(result)));
  }

  private void described(Optional<NodeDescription> result) {
    if (isStopped) {
      return;
    }
    var before = description;
    description = result.map(this::withOwnParts).orElse(description);
    if (!isStarted) {
      isStarted = true;
      session.start();
    } else if (!description.equals(before)) {
      session.send(new AgentMessage.Described(description));
    }
  }

  /// An outage lasts until the Engine has described itself once. Until then the node has no
  /// platform and no Engine labels, and would seem to violate the constraints of its tasks.
  private NodeDescription withOwnParts(NodeDescription given) {
    boolean isDescribed = !given.engine().engineVersion().isEmpty();
    return given
        .withHostname(given.hostname().isEmpty() ? config.hostname() : given.hostname())
        .withDataPath(overlay.dataPath().map(path -> path.at(config.dataPath())))
        .withTlsInfo(tlsInfo)
        .withOutdatedManager(Optional.of(isManagerOutdated))
        .withEngineOutage(isDescribed ? runner.outage() : runner.outage().or(given::engineOutage))
        .withHeapBytes(config.heapBytes())
        .withSkepVersion(config.skepVersion())
        .withBootId(config.bootId())
        .withHealthCheckSeconds(ingress.healthCheckSeconds())
        .withLevel(Feature.LEVEL);
  }

  /// Sends a report now, or as soon as the period of its statuses has passed since the last one.
  private void reportSoon() {
    if (!session.isEstablished() || !reports.hasUnsent()) {
      return;
    }
    var period = reports.isAwaited(runner.isStarting()) ? REPORT_PERIOD : STEP_PERIOD;
    long due = reportedNanos + period.toNanos();
    if (reportTimer.isPresent() && reportDueNanos - due <= 0) {
      return;
    }
    reportTimer.ifPresent(EventLoop.Timer::cancel);
    reportDueNanos = due;
    var delay = Duration.ofNanos(Math.max(0, due - loop.nanoTime()));
    reportTimer = Optional.of(loop.schedule(delay, this::reportNow));
  }

  private void reportNow() {
    reportTimer = Optional.empty();
    if (!session.isEstablished()) {
      return;
    }
    reportedNanos = loop.nanoTime();
    reports
        .flush(lastManager.map(LastManager::level).orElse(0), session::send)
        .ifPresent(this::repeatUnlessTaken);
  }

  private void repeatUnlessTaken(long number) {
    if (repeatTimer.isEmpty()) {
      repeatTimer = Optional.of(loop.schedule(REPORT_TIMEOUT, () -> repeatIfWaiting(number)));
    }
  }

  private void repeatIfWaiting(long number) {
    repeatTimer = Optional.empty();
    if (reports.isWaitingFor(number)) {
      reports.repeatAll();
      reportSoon();
    } else if (reports.isWaitingFor(reports.lastNumber())) {
      repeatUnlessTaken(reports.lastNumber());
    }
  }

  /// Handles events of the session.
  private final class FromSession implements AgentSession.Owner {
    @Override
    public NodeDescription description() {
      return description;
    }

    @Override
    public boolean isEngineUp() {
      return runner.isEngineUp();
    }

    @Override
    public void connected(String address, String managerId, int level) {
      isSearching = false;
      refusal = Optional.empty();
      sessionNumber++;
      lastManager = Optional.of(new LastManager(address, level));
      fileData.clear();
      reports.restart();
      ingress.connected();
      overlay.connected();
      volumes.connected(level);
      reportSoon();
      listener.session(new SessionState.Connected(address, managerId, loop.now()));
    }

    @Override
    public void searching(String reason) {
      if (!isSearching) {
        isSearching = true;
        runner.leaderLost();
        overlay.leaderLost();
        listener.session(new SessionState.Searching(reason, loop.now()));
      }
    }

    @Override
    public void fileData(AgentMessage.FileData file) {
      fileData.put(file.id(), file.spec());
    }

    @Override
    public void assigned(AgentMessage.Assignments assignments) {
      assignments.removed().forEach(reports::drop);
      volumes.assigned();
      runner.assign(
          assignments.whole(), assignments.tasks(), assignments.removed(), fileData, description);
      fileData.clear();
      if (assignments.whole()) {
        reportWhatTheManagerDoesNotKnow(assignments);
      }
    }

    private void reportWhatTheManagerDoesNotKnow(AgentMessage.Assignments assignments) {
      var assigned = new HashSet<String>();
      for (var task : assignments.tasks()) {
        assigned.add(task.id());
        runner
            .status(task.id())
            .filter(status -> status.state().compareTo(task.state()) > 0)
            .ifPresent(status -> reports.add(task.id(), status));
      }
      reports.retain(assigned);
      reportSoon();
    }

    @Override
    public boolean ingress(AgentMessage.IngressRoutes routes) {
      return ingress.received(routes);
    }

    @Override
    public boolean overlay(OverlayChange change) {
      return overlay.received(change);
    }

    @Override
    public void nodeAddresses(List<String> addresses) {
      ingress.nodes(new TreeSet<>(addresses));
    }

    @Override
    public void certificates(AgentMessage.Certificates certificates) {
      ingress.certificates(certificates);
    }

    @Override
    public void volumeHomes(List<VolumeClaim> claims) {
      volumes.claimed(claims);
      runner.retryWaitingFor(claims.stream().map(VolumeClaim::name).toList());
    }

    @Override
    public void copyJobs(List<CopyJob> jobs) {
      copies.listed(jobs);
    }

    @Override
    public void reportTaken(long number) {
      reports.taken(number);
    }

    @Override
    public void called(String address, AgentMessage.Call call) {
      calls.accept(address, call);
    }

    @Override
    public void refused(AgentMessage.HostRefused next) {
      if (refusal.filter(next::equals).isEmpty()) {
        LOG.log(next.isCopy() ? Level.ERROR : Level.WARNING, next.reason());
      }
      refusal = Optional.of(next);
      if (next.isCopy()) {
        copies.listed(List.of());
        runner.halt();
      }
    }

    @Override
    public void leaderYielded() {
      long last = sessionNumber;
      loop.schedule(
          YIELD_TIMEOUT,
          () -> {
            if (sessionNumber == last && !isStopped && whenCleared.isEmpty()) {
              copies.listed(List.of());
              runner.halt();
            }
          });
    }

    @Override
    public void nodeRemoved() {
      clear(listener::removedFromSwarm);
    }
  }

  /// Handles results of the task runner.
  private final class FromRunner implements TaskRunner.Outcome {
    @Override
    public void observed(String taskId, TaskStatus status) {
      reports.add(taskId, status);
      reportSoon();
    }

    @Override
    public void taskPorts(SortedSet<PublishedPort> ports) {
      ingress.taskPorts(ports);
    }

    @Override
    public void maskedSockets(List<TaskSocket> sockets) {
      ingress.maskedSockets(sockets);
    }

    @Override
    public void ownBackends(OwnBackends backends) {
      ingress.ownBackends(backends);
    }

    @Override
    public void engineReturned() {
      describe();
    }

    @Override
    public void outageChanged() {
      describeAgain();
      if (!isStarted && runner.outage().isPresent()) {
        described(Optional.empty()); // The session does not wait for a silent engine.
      }
    }

    @Override
    public void cleared() {
      overlay.clear(Agent.this::cleared);
    }
  }

  /// Identity of the agent, and the managers it starts with.
  ///
  /// @param nodeId of this node, as in its certificate
  /// @param hostname reported until the engine has answered
  /// @param managers `host:port` of known managers, at least one
  /// @param epoch newest epoch that this node has seen
  /// @param tlsInfo the node's certificate issuer and trusted roots, for its description
  /// @param heapBytes heap limit of this process
  /// @param bootId of the host's kernel; empty on other systems than Linux
  public record AgentConfig(
      String nodeId,
      String hostname,
      List<String> managers,
      Epoch epoch,
      Optional<TlsInfo> tlsInfo,
      String dataPath,
      Optional<Long> heapBytes,
      Optional<String> skepVersion,
      Optional<String> bootId) {

    public AgentConfig {
      managers = List.copyOf(managers);
      if (managers.isEmpty()) {
        throw new IllegalArgumentException("agent of node " + nodeId + " knows no manager");
      }
    }
  }

  /// Outbox of task statuses. A status stays here until a manager confirms it, so a lost
  /// connection, leader or message causes a repetition but never a lost status.
  static final class Reports {
    /// Keeps one report well below the size limit of a log entry.
    static final int MAX_STATUSES = 500;

    private static final long UNSENT = 0;

    private final TreeMap<String, Entry> entries = new TreeMap<>();
    private long number;

    /// @param sentIn number of the report that contains it; {@link #UNSENT}: none yet
    private record Entry(TaskStatus status, long sentIn) {}

    void add(String taskId, TaskStatus status) {
      entries.put(taskId, new Entry(status, UNSENT));
    }

    /// Forgets the status of a task that no longer exists.
    void drop(String taskId) {
      entries.remove(taskId);
    }

    /// Drops all but these tasks.
    void retain(Set<String> taskIds) {
      entries.keySet().retainAll(taskIds);
    }

    boolean hasUnsent() {
      return entries.values().stream().anyMatch(entry -> entry.sentIn == UNSENT);
    }

    /// Whether anything unsent says more than which step of its start a task has reached.
    ///
    /// @param areMoreStarting then running tasks wait for them, so that the tables of all nodes
    ///   change once for many tasks
    boolean isAwaited(boolean areMoreStarting) {
      return entries.values().stream()
          .filter(entry -> entry.sentIn == UNSENT)
          .map(entry -> entry.status.state())
          .filter(state -> state != TaskState.RUNNING || !areMoreStarting)
          .anyMatch(state -> state != TaskState.PREPARING && state != TaskState.STARTING);
    }

    /// Begins a new session: report numbers start at 1 again, and nothing counts as sent.
    void restart() {
      number = 0;
      repeatAll();
    }

    /// Marks everything as unsent, because reports may be lost.
    void repeatAll() {
      entries.replaceAll((_, entry) -> new Entry(entry.status, UNSENT));
    }

    /// Sends everything that is unsent.
    ///
    /// @param level the manager's feature level
    /// @return the number of the last report sent; empty if there was nothing to send
    Optional<Long> flush(int level, Consumer<Report> sender) {
      boolean isAny = false;
      List<Observed> batch = new ArrayList<>();
      for (var entry : entries.entrySet()) {
        if (entry.getValue().sentIn == UNSENT) {
          if (batch.isEmpty()) {
            number++;
          }
          var status = entry.getValue().status;
          var feature = status.cause().feature();
          boolean isUnknown = !feature.equals(Feature.TASK_CAUSES) && level < feature.level();
          batch.add(new Observed(entry.getKey(), isUnknown ? status.withoutCause() : status));
          entry.setValue(new Entry(entry.getValue().status, number));
        }
        if (batch.size() == MAX_STATUSES) {
          sender.accept(new Report(number, batch));
          batch.clear();
          isAny = true;
        }
      }
      if (!batch.isEmpty()) {
        sender.accept(new Report(number, batch));
        isAny = true;
      }
      return isAny ? Optional.of(number) : Optional.empty();
    }

    /// Number of the last report in this session; 0: none.
    long lastNumber() {
      return number;
    }

    /// Removes the statuses of a report that is now in the log.
    void taken(long takenNumber) {
      entries.values().removeIf(entry -> entry.sentIn == takenNumber);
    }

    /// Whether anything sent in report `sentNumber` or earlier is unconfirmed.
    boolean isWaitingFor(long sentNumber) {
      return entries.values().stream()
          .anyMatch(entry -> entry.sentIn != UNSENT && entry.sentIn <= sentNumber);
    }
  }
}
