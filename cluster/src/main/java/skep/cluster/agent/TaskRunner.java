package skep.cluster.agent;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskContainer;
import skep.cluster.loop.EventLoop;
import skep.cluster.overlay.Overlay;
import skep.core.store.TaskReason;
import skep.ingress.table.TaskSocket;
import skep.model.NodeDescription;
import skep.model.NodeDescription.EngineOutage;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.model.Task.TaskStatus;
import skep.model.TaskProbe;

/// Drives the containers of one node towards the tasks that the leader has assigned to the node.
///
/// [Agent] calls [#assign] with each assignment from the leader. For each task, [#advance] asks
/// [AssignedTask#next] for the next step, which [AgentReconciler] chooses in the ordinary case. A
/// step either reports a new status or needs an engine operation, such as pulling an image or
/// starting a container. Statuses go back to the agent through [Outcome], and operations go to
/// [OperationRunner]. When an operation finishes, the task is advanced again.
///
/// - All state belongs to the agent's event loop, and every method must be called on that loop.
///   Callbacks from the engine are passed to the loop before they touch any state.
/// - A step depends on the task's current state, not on the event that woke the task. Assignments,
///   engine events and timers only update that state and call [#advance], so an extra call is
///   harmless.
/// - A task has at most one engine operation in progress. Its hooks and probes run alongside that
///   operation.
/// - No operation begins until the engine's containers have been listed once, so a restarted agent
///   adopts its containers instead of creating duplicates.
/// - No container is removed until the first assignment has arrived. From then on, a container
///   whose task is not assigned is stopped and removed.
/// - The reported state of a task never moves backwards. The only exception is [#leaderLost], which
///   may withdraw an exit that no leader has acted on.
final class TaskRunner {
  private static final System.Logger LOG = System.getLogger(Agent.class.getName());

  /// How often all containers are listed, in case an event from the engine was lost.
  private static final Duration LIST_PERIOD = Duration.ofSeconds(20);

  /// How often a container is inspected until it first becomes healthy. Polling is needed because
  /// the engine sends no event for a single failed health check.
  private static final Duration HEALTH_POLL_PERIOD = Duration.ofSeconds(3);

  private static final Duration LIST_RETRY = Duration.ofSeconds(1);

  /// The limit on the steps that one task may take in a single call of [#advance]. Reaching the
  /// limit means that a bug keeps the task reporting statuses in a loop.
  private static final int MAX_STEPS = 10;

  private final EventLoop loop;
  private final Engine engine;
  private final OperationRunner operations;
  private final ProbeRunner probes;
  private final EarlyCheckRunner earlyChecks;
  private final HookRunner hooks;
  private final UnhealthyWatch unhealthyWatch;
  private final ForeignGuard foreignGuard;
  private final HostPorts hostPorts;
  private final RandomGenerator random;
  private final Outcome outcome;

  /// The node's tasks by id, including unassigned tasks that still have a container.
  private final TreeMap<String, AssignedTask> tasks = new TreeMap<>();

  private final TaskTally tally = new TaskTally();

  /// Whether the engine's containers have been listed at least once.
  private boolean hasListed;

  private boolean isListing;
  private boolean isEngineReachable = true;
  private Optional<EngineOutage> outage = Optional.empty();

  /// Whether at least one assignment has arrived since the agent started.
  private boolean hasAssignment;

  /// Whether the node is leaving the swarm and is still removing its containers.
  private boolean isClearing;

  /// Whether all containers must stay stopped until the next assignment.
  private boolean isHalted;

  /// The volumes whose tasks must stay stopped; see [VolumeFence].
  private List<String> fenced = List.of();

  private boolean isStopped;
  private boolean isHealthPollScheduled;
  private Optional<EventLoop.Timer> listTimer = Optional.empty();
  private Optional<AutoCloseable> watch = Optional.empty();

  /// Receives the task statuses and other changes that the runner observes. All methods are called
  /// on the event loop.
  interface Outcome {
    /// Receives a new status of a task, which is to be reported to the leader.
    void observed(String taskId, TaskStatus status);

    /// Receives the task sockets that must not see their subnet's gateway as the client address
    /// (see [MaskedSockets]). The runner calls this method even if the sockets have not changed.
    void maskedSockets(List<TaskSocket> sockets);

    /// Receives the corrections that the leader's ingress table needs for this node's own tasks.
    /// The runner calls this method even if the corrections have not changed.
    void ownBackends(OwnBackends backends);

    /// Signals that the engine is reachable again.
    void engineReturned();

    /// Signals that the result of [TaskRunner#outage] has changed.
    void outageChanged();

    /// Signals that [TaskRunner#assignNothing] has removed the last of the swarm's containers.
    void cleared();
  }

  TaskRunner(
      EventLoop loop,
      Engine engine,
      Overlay overlay,
      VolumeTracker volumes,
      MountPreparer files,
      LogKeeper logs,
      HostPorts hostPorts,
      RandomGenerator random,
      Outcome outcome) {
    this.loop = loop;
    this.engine = engine;
    this.operations =
        new OperationRunner(
            loop,
            engine,
            overlay,
            volumes,
            files,
            logs,
            hostPorts,
            tasks,
            this::advance,
            this::onOperationFinished);
    this.probes = new ProbeRunner(loop, engine, this::onProbeResult);
    this.earlyChecks = new EarlyCheckRunner(loop, engine, this::advance);
    this.hooks = new HookRunner(loop, engine, this::onContainerChanged);
    this.unhealthyWatch = new UnhealthyWatch(loop, engine, this::advance);
    this.foreignGuard = new ForeignGuard(loop, engine);
    this.hostPorts = hostPorts;
    this.random = random;
    this.outcome = outcome;
  }

  /// Subscribes to the engine's events, and lists the containers that already exist.
  void start() {
    watch =
        Optional.of(
            engine.watch(
                new Engine.EngineListener() {
                  @Override
                  public void changed(String taskId) {
                    loop.execute(() -> onContainerChanged(taskId));
                  }

                  @Override
                  public void oomKilled(String taskId) {
                    loop.execute(() -> onOomKill(taskId));
                  }

                  @Override
                  public void reachable(boolean reachable) {
                    loop.execute(() -> updateReachability(reachable, Optional.empty()));
                  }

                  @Override
                  public void outage(EngineOutage cause) {
                    loop.execute(() -> updateReachability(false, Optional.of(cause)));
                  }
                }));
    listContainers();
  }

  /// Stops the runner and leaves the containers running.
  void stop() {
    isStopped = true;
    listTimer.ifPresent(EventLoop.Timer::cancel);
    tasks.values().forEach(AssignedTask::retryNow);
    watch.ifPresent(TaskRunner::close);
  }

  static void close(AutoCloseable watch) {
    try {
      watch.close();
    } catch (Exception e) { // AutoCloseable declares Exception. A failed close can only be logged.
      LOG.log(Level.WARNING, "engine watch did not close", e);
    }
  }

  /// Returns the latest known status of a task, or empty if the task is unknown on this node.
  Optional<TaskStatus> status(String taskId) {
    return Optional.ofNullable(tasks.get(taskId)).map(task -> task.seen().status());
  }

  /// Applies an assignment from the leader, and advances the tasks that the assignment affects.
  ///
  /// @param isFullSet whether `assigned` lists all of the node's tasks, so that every other task
  ///   becomes unassigned
  /// @param assigned the tasks that are new or have changed
  /// @param removed the ids of the tasks that are no longer assigned
  /// @param fileData the contents of the secrets and configs that new tasks need, by version id
  /// @param node this node's description, which is used to expand templates in the tasks' mounts
  void assign(
      boolean isFullSet,
      List<Task> assigned,
      List<String> removed,
      SortedMap<String, FileSpec> fileData,
      NodeDescription node) {
    hasAssignment = true;
    isHalted = false;
    var gone = new TreeSet<>(removed);
    if (isFullSet) {
      gone.addAll(tasks.keySet());
      assigned.forEach(task -> gone.remove(task.id()));
    }
    var changed = new ArrayList<AssignedTask>();
    for (var task : assigned) {
      var entry = tasks.computeIfAbsent(task.id(), id -> new AssignedTask(id, random));
      entry.assign(task, fileData, node);
      changed.add(entry);
    }
    for (var id : gone) {
      var entry = tasks.get(id);
      if (entry != null) {
        entry.unassign();
        changed.add(entry);
      }
    }
    notifyIngress();
    changed.forEach(this::advance);
    advanceBlockedTasks();
  }

  /// Stops all containers. No container is started or removed until the next assignment arrives.
  void halt() {
    isHalted = true;
    advanceAll();
  }

  /// Keeps the tasks of exactly these volumes stopped. All containers are inspected again, because
  /// a listing does not show the mounts of a task that is known only by its container.
  void fence(List<String> volumes) {
    fenced = volumes;
    tasks.values().forEach(AssignedTask::markStale);
    advanceAll();
  }

  boolean hasStoppedFencedTasks() {
    return hasListed && tasks.values().stream().noneMatch(task -> task.mayRunOn(fenced));
  }

  boolean isEngineReachable() {
    return isEngineReachable;
  }

  /// Stops and removes all of the swarm's containers on this node, and then calls
  /// [Outcome#cleared].
  void assignNothing() {
    isClearing = true;
    assign(true, List.of(), List.of(), new TreeMap<>(), NodeDescription.UNKNOWN);
    notifyIfCleared();
  }

  private void listContainers() {
    if (isListing || isStopped) {
      return;
    }
    isListing = true;
    listTimer.ifPresent(EventLoop.Timer::cancel);
    var _ =
        engine
            .containers()
            .thenAccept(found -> loop.execute(() -> onListed(found)))
            .exceptionally(error -> {
              loop.execute(() -> onListFailed(EngineCalls.cause(error)));
              return null;
            });
  }

  private void onListFailed(EngineException error) {
    isListing = false;
    if (!isStopped) {
      LOG.log(Level.DEBUG, () -> "containers not listed: " + error.getMessage());
      listTimer = Optional.of(loop.schedule(LIST_RETRY, this::listContainers));
    }
  }

  /// Compares a listing of the engine's containers with the known tasks, and advances all tasks. A
  /// known container that is missing from the listing is inspected again.
  private void onListed(List<TaskContainer> found) {
    isListing = false;
    if (isStopped) {
      return;
    }
    listTimer = Optional.of(loop.schedule(LIST_PERIOD, this::listContainers));
    if (!isEngineReachable && outage.isEmpty()) {
      updateReachability(true, outage);
    }
    hasListed = true;
    var present = new HashSet<String>();
    for (var container : found) {
      present.add(container.containerId());
      var task = tasks.computeIfAbsent(container.taskId(), id -> new AssignedTask(id, random));
      adopt(task, container);
    }
    for (var task : tasks.values()) {
      task.retryName();
      foreignGuard.watch(task, () -> advance(task));
      if (task.seen().container().filter(c -> !present.contains(c.containerId())).isPresent()) {
        task.markStale();
      }
    }
    notifyIngress();
    advanceAll();
  }

  /// Passes the current ports and addresses of the tasks to the agent, for the node's proxy and
  /// firewall.
  private void notifyIngress() {
    if (!hasListed) {
      // Before the first listing, the ports of existing containers would be missing.
      return;
    }
    hostPorts.guard(tasks.values());
    outcome.ownBackends(OwnBackends.of(tasks.values()));
    if (hasAssignment) {
      outcome.maskedSockets(MaskedSockets.of(tasks.values()));
    }
  }

  /// Records a listed container for a task that has no container yet. A listing never overwrites a
  /// known container, because the listing may be older than the last inspection. If the two differ,
  /// the container is inspected again.
  private void adopt(AssignedTask task, TaskContainer container) {
    var known = task.seen().container();
    if (known.isPresent() && !known.get().equals(container)) {
      task.markStale();
    } else if (known.isEmpty() && task.seen().running().isEmpty()) {
      task.see(task.seen().withContainer(container));
      if (!fenced.isEmpty()) {
        task.markStale();
      }
    }
  }

  /// Marks the task's container as possibly changed, so that the task's next step is to inspect it.
  private void onContainerChanged(String taskId) {
    var task = tasks.get(taskId);
    if (task != null && !isStopped) {
      task.markStale();
      advance(task);
    }
  }

  /// Counts an out-of-memory kill. [OomRules] delays the report of a kill, so the task is advanced
  /// again when each of those delays ends.
  private void onOomKill(String taskId) {
    var task = tasks.get(taskId);
    if (task != null && !isStopped) {
      task.see(task.seen().withOomKill(loop.now()));
      onContainerChanged(taskId);
      var _ = loop.schedule(OomRules.SETTLE, () -> advance(task));
      var _ = loop.schedule(OomRules.REPORT_PERIOD, () -> advance(task));
    }
  }

  /// Tells all tasks that the node has lost its leader, so that the node may restart crashed
  /// containers itself. If a container has exited and the leader has not reacted yet, its task may
  /// go back to the running state, so that the node can restart that container too.
  void leaderLost() {
    for (var task : tasks.values()) {
      task.leaderLost().ifPresent(status -> outcome.observed(task.id(), status));
    }
    notifyIngress();
    advanceAll();
  }

  /// Returns the current tasks, with the restarts and out-of-memory kills since the previous call.
  TaskTally.TallyReading takeTally() {
    return tally.take(tasks.values());
  }

  List<TaskContainer> containers() {
    return tasks.values().stream().flatMap(task -> task.container().stream()).toList();
  }

  /// Returns the stopped containers of tasks that have ended. These containers are kept only for
  /// their logs.
  List<TaskContainer> endedContainers() {
    return tasks.values().stream()
        .filter(task -> task.seen().status().state().isTerminal() && !task.mayBeRunning())
        .flatMap(task -> task.container().stream())
        .toList();
  }

  /// Returns whether the engine is currently starting a container.
  boolean isStarting() {
    return operations.isStarting();
  }

  /// Returns whether the engine's containers can be running. An engine that hangs counts as up,
  /// because its containers keep running.
  boolean isEngineUp() {
    return isEngineReachable || outage.equals(Optional.of(EngineOutage.SILENT));
  }

  /// Returns why the engine does not respond, or empty if it responds or the cause is unknown.
  Optional<EngineOutage> outage() {
    return outage;
  }

  /// Records whether the engine responds. When the engine comes back, all containers are inspected
  /// again, because events may have been missed.
  private void updateReachability(boolean reachable, Optional<EngineOutage> cause) {
    if (!outage.equals(cause)) {
      outage = cause;
      outcome.outageChanged();
    }
    if (isStopped || isEngineReachable == reachable) {
      return;
    }
    isEngineReachable = reachable;
    LOG.log(
        Level.INFO,
        "engine is " + (reachable ? "back" : cause.map(EngineOutage::wire).orElse("unreachable")));
    if (reachable) {
      for (var task : tasks.values()) {
        task.retryNow();
        task.engineReturned();
      }
      outcome.engineReturned();
      listContainers();
      advanceAll();
    }
  }

  private void advanceAll() {
    List.copyOf(tasks.values()).forEach(this::advance);
  }

  /// Advances the tasks that wait for another container to release a mount or a host port.
  private void advanceBlockedTasks() {
    tasks.values().stream()
        .filter(task -> task.seen().busyMount().isPresent() || task.seen().busyPort().isPresent())
        .toList()
        .forEach(this::advance);
  }

  /// Advances the tasks that wait to share the network namespace of `owner`, if the container of
  /// `owner` is now running.
  private void advanceNetworkUsers(AssignedTask owner) {
    for (var task : List.copyOf(tasks.values())) {
      if (NetworkOwner.isAwaited(owner, task, tasks)) {
        task.retryNow();
        advance(task);
      }
    }
  }

  /// Takes every step that the task can take now. Reports new statuses until the task needs an
  /// engine operation or has to wait. Then begins that operation, and any hooks, probes and health
  /// checks that are due.
  private void advance(AssignedTask task) {
    if (isStopped || !task.equals(tasks.get(task.id()))) {
      return;
    }
    task.see(task.seen().withIsEngineReachable(isEngineReachable && hasListed));
    if (task.applyFence(fenced) || isHalted) {
      task.halt().ifPresent(operation -> operations.begin(task, operation, isClearing));
      return;
    }
    for (int taken = 0; taken < MAX_STEPS; taken++) {
      task.see(
          task.seen()
              .withBusyMount(
                  task.isAboutToStart()
                      ? OneWriter.busyMount(task, tasks.values())
                      : Optional.empty())
              .withBusyPort(
                  task.isAboutToStart() ? task.busyPort(tasks.values()) : Optional.empty()));
      var step =
          task.hooks()
              .instead(
                  task.next(loop.now(), hasAssignment, tasks.values()), task.seen(), loop.now());
      if (step.report().isPresent()) {
        report(task, task.described(step.report().get()));
      } else {
        step.operation().ifPresent(operation -> operations.begin(task, operation, isClearing));
        scheduleHealthPoll(task);
        task.awaitRestart(loop, () -> advance(task));
        hooks.check(task);
        probes.check(task);
        earlyChecks.check(task);
        unhealthyWatch.check(task);
        forgetIfGone(task);
        return;
      }
    }
    throw new IllegalStateException("task " + task.title() + " does not settle: " + task.seen());
  }

  private void scheduleHealthPoll(AssignedTask task) {
    if (!isHealthPollScheduled && task.awaitsFirstHealth()) {
      isHealthPollScheduled = true;
      var _ = loop.schedule(HEALTH_POLL_PERIOD, this::pollHealth);
    }
  }

  private void pollHealth() {
    isHealthPollScheduled = false;
    tasks.values().stream()
        .filter(AssignedTask::awaitsFirstHealth)
        .toList()
        .forEach(task -> onContainerChanged(task.id()));
  }

  /// Records a task's new status and passes the status to the agent.
  private void report(AssignedTask task, TaskStatus status) {
    var from = task.seen().status().state();
    if (status.state().compareTo(from) < 0) {
      throw new IllegalStateException(
          "task %s would move back: %s -> %s".formatted(task.title(), from, status.state()));
    }
    if (status.state() != from) {
      LOG.log(
          status.err().isEmpty() ? Level.DEBUG : Level.INFO,
          () -> "task %s %s -> %s %s".formatted(task.title(), from, status.state(), status.err()));
    }
    // A container that a user started by hand has missed the setup that `Engine.start` performs.
    if (status.manual().since().isAfter(task.seen().status().manual().since())) {
      task.seen()
          .container()
          .filter(container -> container.phase() == TaskContainer.Phase.RUNNING)
          .ifPresent(container -> engine.restoreRules(container.containerId()));
    }
    task.assigned().ifPresent(assigned -> tally.reported(assigned, task.seen().status(), status));
    task.see(task.seen().withStatus(status).withReportedAt(loop.now()));
    outcome.observed(task.id(), status);
    if (status.restarts().count() > 0) {
      notifyIngress();
    }
  }

  private void onProbeResult(AssignedTask task, TaskProbe probe) {
    task.see(task.seen().withListening(probe.ports()));
    ProbeRunner.report(task.orders(), task.seen(), probe, loop.now())
        .filter(_ -> !isStopped)
        .ifPresent(status -> report(task, status));
    advance(task);
  }

  /// Drops a task that is no longer assigned and has neither a container nor an operation in
  /// progress.
  private void forgetIfGone(AssignedTask task) {
    if (task.isForgettable() && hasListed) {
      task.retryNow();
      tasks.remove(task.id());
      hostPorts.guard(tasks.values());
      notifyIfCleared();
    }
  }

  private void notifyIfCleared() {
    if (isClearing && tasks.isEmpty() && hasListed) {
      isClearing = false;
      outcome.cleared();
    }
  }

  /// Returns whether any container that writes to one of the named volumes may be running.
  boolean mayWrite(Collection<String> names) {
    return tasks.values().stream()
        .anyMatch(task -> task.mayBeRunning() && names.stream().anyMatch(task::writes));
  }

  /// Retries the tasks that mount one of the named volumes and failed their last check before
  /// starting, without waiting for their back-off.
  void retryWaitingFor(List<String> names) {
    for (var task : List.copyOf(tasks.values())) {
      if (!task.seen().volumeProblem().equals(TaskReason.NONE)
          && !Collections.disjoint(names, task.mounts().volumes().keySet())) {
        task.retryNow();
        advance(task);
      }
    }
  }

  /// Applies the result of an engine operation and advances its task. Then advances the other tasks
  /// that the result may have unblocked, such as those that wait for a container name, a mount, a
  /// port or a network namespace.
  private void onOperationFinished(
      AssignedTask task, EngineOperation operation, EngineCalls.Change change) {
    boolean wasNamed = task.isNamed();
    change.apply(task);
    notifyIngress();
    advance(task);
    if (operation instanceof EngineOperation.Rename rename) {
      rename.holder().ifPresent(holder -> onContainerChanged(holder.taskId()));
    } else if (wasNamed && !task.mayBeRunning()) {
      tasks.values().stream().filter(AssignedTask::retryName).toList().forEach(this::advance);
    }
    advanceBlockedTasks();
    advanceNetworkUsers(task);
    tasks.values().stream().filter(EndedSteps::isLeft).toList().forEach(this::advance);
  }
}
