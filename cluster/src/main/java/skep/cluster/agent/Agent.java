package skep.cluster.agent;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;
import skep.cluster.agent.AgentSession.SessionState;
import skep.cluster.engine.Engine;
import skep.cluster.engine.TaskContainer;
import skep.cluster.loop.EventLoop;
import skep.cluster.overlay.Overlay;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.SessionLink.SessionConnector;
import skep.core.overlay.table.OverlayChange;
import skep.ingress.table.TaskSocket;
import skep.model.Feature;
import skep.model.NodeDescription;
import skep.model.NodeDescription.TlsInfo;
import skep.model.StoredFile.FileSpec;
import skep.model.Task.TaskStatus;
import skep.protocol.model.CopyJob;
import skep.protocol.model.Epoch;
import skep.protocol.model.VolumeClaim;

/// Runs the tasks that the leader assigns to one node, and reports their states back.
///
/// The daemon's `AgentRuntime` creates and starts the agent. The agent receives the leader's
/// messages from [AgentSession] and passes each message to the part that handles it: [TaskRunner],
/// [IngressSubscriber], [OverlaySubscriber], [VolumeTracker] or [CopyRunner]. Task statuses return
/// to the leader through [StatusReporter]. The agent itself maintains the node's description.
///
/// - All state belongs to one event loop, which the agent shares with its parts. Any thread may
///   call the public methods, except [#sessionNumber].
/// - The session starts only after the engine has described itself, has failed to do so, or is
///   known to have an outage.
/// - Containers keep running when the agent loses its leader or is stopped, and a restarted agent
///   finds them again.
/// - All containers are stopped, but kept, if the leader says that this host is a clone of the
///   node's real host. The same happens if the leader yields to a newer epoch and no new session
///   begins within [#YIELD_TIMEOUT].
/// - An operator who replaces this node as a home stops its tasks with a [VolumeFence].
/// - All containers are removed when the node leaves the swarm or is removed from it.
public final class Agent {
  private static final System.Logger LOG = System.getLogger(Agent.class.getName());

  /// How often the node's description is checked for changes.
  private static final Duration DESCRIBE_PERIOD = Duration.ofSeconds(20);

  /// How long a removed node tries to remove its containers before it gives up.
  private static final Duration CLEAR_TIMEOUT = Duration.ofSeconds(30);

  /// How long containers keep running without a new session after the leader has yielded to a newer
  /// epoch of the swarm.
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
  private final StatusReporter reports;
  private final VolumeFence fence;

  /// The contents of secrets and configs by id, which arrive ahead of the assignment that needs
  /// them.
  private final TreeMap<String, FileSpec> fileData = new TreeMap<>();

  private NodeDescription description;
  private boolean isManagerOutdated;
  private Optional<TlsInfo> tlsInfo;
  private Optional<EventLoop.Timer> describeTimer = Optional.empty();
  private Optional<Runnable> whenCleared = Optional.empty();
  private boolean isSearching;
  private boolean isStarted;
  private boolean isStopped;
  private boolean isCleared;
  private volatile Optional<String> lastManager = Optional.empty();
  private volatile Optional<AgentMessage.HostRefused> refusal = Optional.empty();
  private long sessionNumber;

  /// The interfaces through which the agent reaches the engine, the managers and the rest of the
  /// node.
  ///
  /// @param calls receives each request that a manager sends to this node, with the address for the
  ///   response. The request must not be processed on the agent's loop
  public record Ports(
      Engine engine,
      SessionConnector connector,
      Ingress ingress,
      Overlay overlay,
      BiConsumer<String, AgentMessage.Call> calls,
      MountPreparer files,
      CopyWorker copies,
      LogKeeper logs) {}

  /// Creates an agent, which does nothing until [#start] is called.
  ///
  /// @param random chooses the back-off delays and the first manager to try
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
            new HostPorts(ports.ingress(), ingress, random),
            random,
            new FromRunner());
    this.copies = new CopyRunner(loop, ports.copies(), volumes, runner::mayWrite, session::send);
    this.description = initialDescription(config);
    this.tlsInfo = config.tlsInfo();
    this.reports = new StatusReporter(loop, session, runner::isStarting);
    this.fence = new VolumeFence(loop, session, runner);
  }

  public VolumeFence fence() {
    return fence;
  }

  /// Begins to look for existing containers and to connect to a manager. Call this method only
  /// once.
  public void start() {
    loop.execute(() -> {
      runner.start();
      volumes.start();
      ingress.start();
      overlay.onDataPath(this::refreshDescription);
      describe();
    });
  }

  /// Tells the leader that this node's manager is outdated, because the swarm has begun a later
  /// epoch without that manager.
  public void managerOutdated() {
    loop.execute(() -> {
      isManagerOutdated = true;
      refreshDescription();
    });
  }

  /// Handles a manager's claim that this node was removed from the swarm.
  ///
  /// @param epoch the manager's epoch
  /// @param leave runs on the loop, unless this node does not follow managers of that epoch
  public void removedIn(Epoch epoch, Runnable leave) {
    loop.execute(() -> {
      if (session.follows(epoch)) {
        leave.run();
      }
    });
  }

  /// Adds the node's new certificate to the description that the leader receives.
  public void certified(TlsInfo info) {
    loop.execute(() -> {
      tlsInfo = Optional.of(info);
      refreshDescription();
    });
  }

  /// Lists the engine's volumes now. The future completes once any change has been sent to the
  /// leader.
  public CompletableFuture<?> reportVolumes() {
    loop.execute(volumes::readCopyStore);
    return CompletableFuture.completedFuture(volumes).thenComposeAsync(VolumeTracker::scan, loop);
  }

  /// Returns the node's tasks, with their restarts and out-of-memory kills since the previous call.
  public CompletableFuture<TaskTally.TallyReading> takeTally() {
    return CompletableFuture.supplyAsync(runner::takeTally, loop);
  }

  /// Returns how many sessions the agent has established. Must be called on the agent's loop.
  public long sessionNumber() {
    return sessionNumber;
  }

  /// Returns the address of the latest session's manager, or empty before the first session.
  public Optional<String> lastManager() {
    return lastManager;
  }

  /// Returns why the leader refused this host, or this host the leader, if there has been no
  /// session since that refusal.
  public Optional<AgentMessage.HostRefused> refusal() {
    return refusal;
  }

  /// Returns the swarm's containers on this node, as they were last inspected.
  public CompletableFuture<List<TaskContainer>> containers() {
    return CompletableFuture.supplyAsync(runner::containers, loop);
  }

  /// Returns the stopped containers of tasks that have ended.
  public CompletableFuture<List<TaskContainer>> endedContainers() {
    return CompletableFuture.supplyAsync(runner::endedContainers, loop);
  }

  /// Updates the fields that the agent adds to the engine's description of the node, and sends the
  /// description to the leader if it has changed.
  private void refreshDescription() {
    var before = description;
    description = withAgentFields(description);
    if (isStarted && !isStopped && !description.equals(before)) {
      session.send(new AgentMessage.Described(description));
    }
  }

  /// Stops the agent and leaves the containers running, as for a restart of the daemon. An agent
  /// cannot be started again.
  public void stop() {
    loop.execute(this::stopNow);
  }

  /// Tells the leader to mark this node as Down at once. Call this method before [#stop] when the
  /// host is shutting down.
  public void sayGoodbye() {
    loop.execute(() -> session.send(new AgentMessage.Goodbye()));
  }

  /// Takes this node out of the swarm: stops and removes all of the swarm's containers, and then
  /// stops the agent.
  ///
  /// @param whenDone runs on the loop when the containers are gone, or after [#CLEAR_TIMEOUT]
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
    describeTimer.ifPresent(EventLoop.Timer::cancel);
    reports.stop();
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
      // An operator's request to leave can overlap with the node's removal. Notify both callers.
      var first = whenCleared.get();
      whenCleared =
          Optional.of(() -> {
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
    fence.end();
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

  private static NodeDescription initialDescription(AgentConfig config) {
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
            .thenAccept(result -> loop.execute(() -> onDescribed(result)));
  }

  private void onDescribed(Optional<NodeDescription> result) {
    if (isStopped) {
      return;
    }
    var before = description;
    description = result.map(this::withAgentFields).orElse(description);
    if (!isStarted) {
      isStarted = true;
      session.start();
    } else if (!description.equals(before)) {
      session.send(new AgentMessage.Described(description));
    }
  }

  /// Adds the fields that only the agent knows to a description of the node.
  ///
  /// An engine outage stays in the description until the engine has described itself once. Before
  /// that, the node has no platform and no engine labels, and would seem to violate the placement
  /// constraints of its tasks.
  private NodeDescription withAgentFields(NodeDescription given) {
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
    public void connected(String address, String managerId) {
      isSearching = false;
      refusal = Optional.empty();
      sessionNumber++;
      lastManager = Optional.of(address);
      fileData.clear();
      reports.connected();
      ingress.connected();
      overlay.connected();
      volumes.connected();
      reports.reportSoon();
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
        fence.end();
        reportNewerStatuses(assignments);
      }
    }

    private void reportNewerStatuses(AgentMessage.Assignments assignments) {
      var assigned = new HashSet<String>();
      for (var task : assignments.tasks()) {
        assigned.add(task.id());
        runner
            .status(task.id())
            .filter(status -> status.state().compareTo(task.state()) > 0)
            .ifPresent(status -> reports.add(task.id(), status));
      }
      reports.retain(assigned);
      reports.reportSoon();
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
      reports.confirmed(number);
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
      reports.reportSoon();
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
      refreshDescription();
      if (!isStarted && runner.outage().isPresent()) {
        // Start the session without waiting for an engine that does not respond.
        onDescribed(Optional.empty());
      }
    }

    @Override
    public void cleared() {
      overlay.clear(Agent.this::cleared);
    }
  }

  /// The identity of the agent, and the managers that it tries first.
  ///
  /// @param nodeId the id of this node, as in its certificate
  /// @param hostname the name that is reported until the engine has responded
  /// @param managers the `host:port` of each known manager; must not be empty
  /// @param epoch the newest epoch that this node has seen
  /// @param tlsInfo the node's certificate issuer and trusted roots, for its description
  /// @param heapBytes the heap limit of this process
  /// @param bootId the boot id of the host's kernel; empty on systems other than Linux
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
}
