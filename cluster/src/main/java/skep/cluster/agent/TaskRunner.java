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
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import skep.base.Failures;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.loop.EventLoop;
import skep.cluster.overlay.Overlay;
import skep.core.store.TaskReason;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.TaskSocket;
import skep.model.ComposeLabels;
import skep.model.NodeDescription;
import skep.model.NodeDescription.EngineOutage;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;
import skep.model.TaskProbe;

/// Carries out the steps that {@link AgentReconciler} chooses, with one engine call per task at a
/// time and a limit for all tasks. Everything except the engine's callbacks runs on the loop.
final class TaskRunner {
  private static final System.Logger LOG = System.getLogger(Agent.class.getName());

  /// How often all containers are listed, in case an event was lost.
  private static final Duration LIST_PERIOD = Duration.ofSeconds(20);

  /// How often tasks that await their first health are inspected: a failed check is no event.
  private static final Duration HEALTH_PERIOD = Duration.ofSeconds(3);

  private static final Duration LIST_RETRY = Duration.ofSeconds(1);
  private static final Duration PROGRESS_PERIOD = Duration.ofSeconds(2);

  /// Steps without an engine call that a task may take in a row; more would be a bug.
  private static final int MAX_STEPS = 10;

  private final EventLoop loop;
  private final EngineCalls calls;
  private final Engine engine;
  private final VolumeTracker volumes;
  private final MountPreparer files;
  private final LogKeeper logs;
  private final ProbeRunner probes;
  private final EarlyCheckRunner earlyChecks;
  private final HookRunner hooks;
  private final UnhealthyWatch unhealthy;
  private final ForeignGuard foreign;
  private final RandomGenerator random;
  private final Outcome outcome;
  private final TreeMap<String, AssignedTask> tasks = new TreeMap<>();
  private final CallLimit pulls = new CallLimit(CallLimit.MAX_PULLS);
  private final CallLimit stops = new CallLimit(CallLimit.MAX_STOPS);
  private final CallLimit removals = new CallLimit(CallLimit.MAX_REMOVALS);
  private final CallLimit others = new CallLimit(CallLimit.MAX_OTHERS);
  private final TaskTally tally = new TaskTally();
  private int starts;
  private boolean isListed;
  private boolean isListing;
  private boolean isEngineReachable = true;
  private Optional<EngineOutage> outage = Optional.empty();
  private boolean isAssigned;
  private boolean isClearing;
  private boolean isHalted;
  private boolean isStopped;
  private boolean isHealthCheckPlanned;
  private Optional<EventLoop.Timer> listTimer = Optional.empty();
  private Optional<AutoCloseable> watch = Optional.empty();

  /// Receives the results of running tasks.
  interface Outcome {
    void observed(String taskId, TaskStatus status);

    /// Host ports that lead to this node's tasks, except ports published in host mode. Called after
    /// containers were inspected, whether or not the ports changed.
    void taskPorts(SortedSet<PublishedPort> ports);

    /// See {@link MaskedSockets}. Called whether or not they changed.
    void maskedSockets(List<TaskSocket> sockets);

    /// Called whether or not they changed.
    void ownBackends(OwnBackends backends);

    void engineReturned();

    /// The result of [TaskRunner#outage] has changed.
    void outageChanged();

    /// No container of this swarm is left; called only after {@link #assignNothing}.
    void cleared();
  }

  TaskRunner(
      EventLoop loop,
      Engine engine,
      Overlay overlay,
      VolumeTracker volumes,
      MountPreparer files,
      LogKeeper logs,
      RandomGenerator random,
      Outcome outcome) {
    this.loop = loop;
    this.engine = engine;
    this.calls =
        new EngineCalls(engine, overlay, files, task -> NetworkOwner.container(task, tasks));
    this.files = files;
    this.logs = logs;
    this.volumes = volumes;
    this.probes = new ProbeRunner(loop, engine, this::probed);
    this.earlyChecks = new EarlyCheckRunner(loop, engine, this::advance);
    this.hooks = new HookRunner(loop, engine, this::changedInEngine);
    this.unhealthy = new UnhealthyWatch(loop, engine, this::advance);
    this.foreign = new ForeignGuard(loop, engine);
    this.random = random;
    this.outcome = outcome;
  }

  void start() {
    watch =
        Optional.of(
            engine.watch(
                new Engine.EngineListener() {
                  @Override
                  public void changed(String taskId) {
                    loop.execute(() -> changedInEngine(taskId));
                  }

                  @Override
                  public void oomKilled(String taskId) {
                    loop.execute(() -> countOomKill(taskId));
                  }

                  @Override
                  public void reachable(boolean reachable) {
                    loop.execute(() -> engineReachable(reachable, Optional.empty()));
                  }

                  @Override
                  public void outage(EngineOutage cause) {
                    loop.execute(() -> engineReachable(false, Optional.of(cause)));
                  }
                }));
    list();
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
    } catch (Exception e) { // what AutoCloseable declares; there is nothing left to do about it
      LOG.log(Level.WARNING, "engine watch did not close", e);
    }
  }

  /// The most advanced known status of a task; empty if the task is unknown.
  Optional<TaskStatus> status(String taskId) {
    return Optional.ofNullable(tasks.get(taskId)).map(task -> task.seen().status());
  }

  /// @param isWhole whether tasks that are not in `assigned` are no longer assigned
  /// @param fileData data of secrets and configs that new tasks need, by version id
  /// @param node for the templates of mounts
  void assign(
      boolean isWhole,
      List<Task> assigned,
      List<String> removed,
      SortedMap<String, FileSpec> fileData,
      NodeDescription node) {
    isAssigned = true;
    isHalted = false;
    var gone = new TreeSet<>(removed);
    if (isWhole) {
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
    tellPorts();
    changed.forEach(this::advance);
    advanceWaitingWriters();
  }

  /// Stops all containers, and neither starts nor removes one until the next assignment.
  void halt() {
    isHalted = true;
    advanceAll();
  }

  /// Stops and removes everything of this swarm, then calls {@link Outcome#cleared}.
  void assignNothing() {
    isClearing = true;
    assign(true, List.of(), List.of(), new TreeMap<>(), NodeDescription.UNKNOWN);
    tellIfCleared();
  }

  private void list() {
    if (isListing || isStopped) {
      return;
    }
    isListing = true;
    listTimer.ifPresent(EventLoop.Timer::cancel);
    var _ =
        engine
            .containers()
            .thenAccept(found -> loop.execute(() -> listed(found)))
            .exceptionally(
                error -> {
                  loop.execute(() -> notListed(EngineCalls.cause(error)));
                  return null;
                });
  }

  private void notListed(EngineException error) {
    isListing = false;
    if (!isStopped) {
      LOG.log(Level.DEBUG, () -> "containers not listed: " + error.getMessage());
      listTimer = Optional.of(loop.schedule(LIST_RETRY, this::list));
    }
  }

  private void listed(List<TaskContainer> found) {
    isListing = false;
    if (isStopped) {
      return;
    }
    listTimer = Optional.of(loop.schedule(LIST_PERIOD, this::list));
    if (!isEngineReachable && outage.isEmpty()) {
      engineReachable(true, outage);
    }
    isListed = true;
    var present = new HashSet<String>();
    for (var container : found) {
      present.add(container.containerId());
      var task = tasks.computeIfAbsent(container.taskId(), id -> new AssignedTask(id, random));
      adopt(task, container);
    }
    for (var task : tasks.values()) {
      task.retryName();
      foreign.watch(task, () -> advance(task));
      if (task.seen().container().filter(c -> !present.contains(c.containerId())).isPresent()) {
        task.markStale();
      }
    }
    tellPorts();
    advanceAll();
  }

  private void tellPorts() {
    if (!isListed) {
      return; // Containers that are not known yet may have ports.
    }
    var ports = new TreeSet<PublishedPort>();
    for (var task : tasks.values()) {
      task.seen().container().stream()
          .flatMap(container -> container.ports().stream())
          .filter(port -> !port.isHostMode() && port.publishedPort() > 0)
          .forEach(port -> ports.add(new PublishedPort(port.publishedPort(), port.protocol())));
    }
    outcome.taskPorts(ports);
    outcome.ownBackends(OwnBackends.of(tasks.values()));
    if (isAssigned) {
      outcome.maskedSockets(MaskedSockets.of(tasks.values()));
    }
  }

  /// A listing may be older than the last inspection, so it never replaces one.
  private void adopt(AssignedTask task, TaskContainer container) {
    var known = task.seen().container();
    if (known.isPresent() && !known.get().equals(container)) {
      task.markStale();
    } else if (known.isEmpty() && task.seen().running().isEmpty()) {
      task.see(task.seen().withContainer(container));
    }
  }

  private void changedInEngine(String taskId) {
    var task = tasks.get(taskId);
    if (task != null && !isStopped) {
      task.markStale();
      advance(task);
    }
  }

  private void countOomKill(String taskId) {
    var task = tasks.get(taskId);
    if (task != null && !isStopped) {
      task.see(task.seen().withOomKill(loop.now()));
      changedInEngine(taskId);
      var _ = loop.schedule(OomRules.SETTLE, () -> advance(task));
      var _ = loop.schedule(OomRules.REPORT_PERIOD, () -> advance(task));
    }
  }

  void leaderLost() {
    for (var task : tasks.values()) {
      task.leaderLost().ifPresent(status -> outcome.observed(task.id(), status));
    }
    tellPorts();
    advanceAll();
  }

  TaskTally.TallyReading takeTally() {
    return tally.take(tasks.values());
  }

  List<TaskContainer> containers() {
    return tasks.values().stream().flatMap(task -> task.container().stream()).toList();
  }

  /// The stopped containers of tasks that have ended, which stay only for their logs.
  List<TaskContainer> endedContainers() {
    return tasks.values().stream()
        .filter(task -> task.seen().status().state().isTerminal() && !task.mayBeRunning())
        .flatMap(task -> task.container().stream())
        .toList();
  }

  /// Whether the engine is starting a container now.
  boolean isStarting() {
    return starts > 0;
  }

  /// Whether the engine's containers can be running. Those of a silent engine are.
  boolean isEngineUp() {
    return isEngineReachable || outage.equals(Optional.of(EngineOutage.SILENT));
  }

  Optional<EngineOutage> outage() {
    return outage;
  }

  private void engineReachable(boolean reachable, Optional<EngineOutage> cause) {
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
      list();
      advanceAll();
    }
  }

  private void advanceAll() {
    List.copyOf(tasks.values()).forEach(this::advance);
  }

  private void advanceWaitingWriters() {
    tasks.values().stream()
        .filter(task -> task.seen().busyMount().isPresent() || task.seen().busyPort().isPresent())
        .toList()
        .forEach(this::advance);
  }

  private void advanceNetworkUsers(AssignedTask owner) {
    for (var task : List.copyOf(tasks.values())) {
      if (NetworkOwner.isAwaited(owner, task, tasks)) {
        task.retryNow();
        advance(task);
      }
    }
  }

  /// Takes all steps that are possible now.
  private void advance(AssignedTask task) {
    if (isStopped || !task.equals(tasks.get(task.id()))) {
      return;
    }
    task.see(task.seen().withIsEngineReachable(isEngineReachable && isListed));
    if (isHalted) {
      task.halt().ifPresent(operation -> begin(task, operation));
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
              .instead(task.next(loop.now(), isAssigned, tasks.values()), task.seen(), loop.now());
      if (step.report().isPresent()) {
        report(task, task.described(step.report().get()));
      } else {
        step.operation().ifPresent(operation -> begin(task, operation));
        planHealthCheck(task);
        task.awaitRestart(loop, () -> advance(task));
        hooks.check(task);
        probes.check(task);
        earlyChecks.check(task);
        unhealthy.check(task);
        forget(task);
        return;
      }
    }
    throw new IllegalStateException("task " + task.title() + " does not settle: " + task.seen());
  }

  private void planHealthCheck(AssignedTask task) {
    if (!isHealthCheckPlanned && task.awaitsFirstHealth()) {
      isHealthCheckPlanned = true;
      var _ = loop.schedule(HEALTH_PERIOD, this::checkHealth);
    }
  }

  private void checkHealth() {
    isHealthCheckPlanned = false;
    tasks.values().stream()
        .filter(AssignedTask::awaitsFirstHealth)
        .toList()
        .forEach(task -> changedInEngine(task.id()));
  }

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
      tellPorts();
    }
  }

  private void probed(AssignedTask task, TaskProbe probe) {
    task.see(task.seen().withListening(probe.ports()));
    ProbeRunner.report(task.orders(), task.seen(), probe, loop.now())
        .filter(_ -> !isStopped)
        .ifPresent(status -> report(task, status));
    advance(task);
  }

  private void forget(AssignedTask task) {
    if (task.isForgettable() && isListed) {
      task.retryNow();
      tasks.remove(task.id());
      tellIfCleared();
    }
  }

  private void tellIfCleared() {
    if (isClearing && tasks.isEmpty() && isListed) {
      isClearing = false;
      outcome.cleared();
    }
  }

  private CallLimit laneOf(EngineOperation operation) {
    return switch (operation) {
      case EngineOperation.Pull _ -> pulls;
      case EngineOperation.Stop _ -> stops;
      case EngineOperation.Remove _ -> removals;
      case EngineOperation.Create _,
          EngineOperation.Start _,
          EngineOperation.Rename _,
          EngineOperation.Find _,
          EngineOperation.Inspect _ ->
          others;
    };
  }

  private void begin(AssignedTask task, EngineOperation operation) {
    var lane = laneOf(operation);
    if (task.isWaitingToRetry() || !lane.enter(task)) {
      return;
    }
    if (operation instanceof EngineOperation.Inspect || operation instanceof EngineOperation.Find) {
      task.markFresh();
    } else if (operation instanceof EngineOperation.Start) {
      starts++;
    } else if (operation instanceof EngineOperation.Stop
        && task.assigned().filter(AgentReconciler::wantsStop).isPresent()) {
      task.see(task.seen().withStopSentAt(Optional.of(loop.now())));
    }
    task.see(task.seen().withRunning(Optional.of(operation)).withProgress(""));
    var _ =
        call(task, operation)
            .exceptionally(error -> known -> failed(known, operation, EngineCalls.cause(error)))
            .thenAccept(change -> loop.execute(() -> ended(task, operation, change)));
  }

  /// Volumes are checked before a create too, because the engine would create a missing one, empty.
  private CompletableFuture<EngineCalls.Change> call(AssignedTask task, EngineOperation operation) {
    if (operation instanceof EngineOperation.Remove && !isClearing) {
      return logs.save(task.container().orElseThrow())
          .thenCompose(_ -> calls.call(operation, Collections.emptySortedMap(), _ -> {}));
    }
    if (!(operation instanceof EngineOperation.Create
        || operation instanceof EngineOperation.Start)) {
      return calls.call(operation, task.fileData(), progressOf(task, operation));
    }
    return volumes
        .check(task.mounts())
        .thenCompose(
            problem ->
                problem.isEmpty()
                    ? prepareFiles(task, operation)
                    : CompletableFuture.completedFuture(problem))
        .thenCompose(
            problem ->
                problem.isEmpty()
                    ? foreign.check(task)
                    : CompletableFuture.completedFuture(problem))
        .thenCompose(
            ofData -> {
              var problem = ofData.or(() -> NetworkOwner.problem(task, tasks));
              task.see(task.seen().withVolumeProblem(problem.orElse(TaskReason.NONE)));
              return problem.isEmpty() && !task.isLeaving()
                  ? calls.call(operation, task.fileData(), _ -> {})
                  : CompletableFuture.completedFuture(
                      known -> known.retryLater(loop, () -> advance(known)));
            });
  }

  /// Completes on the loop.
  private CompletableFuture<Optional<TaskReason>> prepareFiles(
      AssignedTask task, EngineOperation operation) {
    var prepared =
        task.assigned()
            .filter(_ -> !task.isLeaving())
            .map(assigned -> files.prepare(assigned, mayStart(assigned, operation)))
            .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
    var onLoop = prepared.isDone() ? prepared : prepared.thenApplyAsync(problem -> problem, loop);
    return onLoop.thenApply(
        problem -> problem.map(text -> TaskReason.of(CauseKind.DATA_PENDING, text)));
  }

  /// Somebody may start the container of a created service by hand.
  private static boolean mayStart(Task task, EngineOperation operation) {
    return operation instanceof EngineOperation.Start
        || ComposeLabels.isCreated(task.serviceLabels());
  }

  /// Whether a container may be running that writes one of these volumes.
  boolean mayWrite(Collection<String> names) {
    return tasks.values().stream()
        .anyMatch(task -> task.mayBeRunning() && names.stream().anyMatch(task::writes));
  }

  /// Checks again the tasks that wait for one of these volumes.
  void retryWaitingFor(List<String> names) {
    for (var task : List.copyOf(tasks.values())) {
      if (!task.seen().volumeProblem().equals(TaskReason.NONE)
          && !Collections.disjoint(names, task.mounts().volumes().keySet())) {
        task.retryNow();
        advance(task);
      }
    }
  }

  private Consumer<String> progressOf(AssignedTask task, EngineOperation operation) {
    var nextNanos = new long[] {loop.nanoTime() + PROGRESS_PERIOD.toNanos()};
    return text ->
        loop.execute(
            () -> {
              boolean isDue = loop.nanoTime() - nextNanos[0] >= 0;
              if (isDue && task.seen().running().equals(Optional.of(operation))) {
                nextNanos[0] = loop.nanoTime() + PROGRESS_PERIOD.toNanos();
                task.see(task.seen().withProgress(text));
                advance(task);
              }
            });
  }

  private void ended(AssignedTask task, EngineOperation operation, EngineCalls.Change change) {
    if (operation instanceof EngineOperation.Start) {
      starts--;
    }
    var lane = laneOf(operation);
    lane.leave();
    task.see(task.seen().withRunning(Optional.empty()).withProgress(""));
    boolean wasNamed = task.isNamed();
    change.apply(task);
    tellPorts();
    advance(task);
    if (operation instanceof EngineOperation.Rename rename) {
      rename.holder().ifPresent(holder -> changedInEngine(holder.taskId()));
    } else if (wasNamed && !task.mayBeRunning()) {
      tasks.values().stream().filter(AssignedTask::retryName).toList().forEach(this::advance);
    }
    advanceWaitingWriters();
    advanceNetworkUsers(task);
    tasks.values().stream().filter(EndedSteps::isLeft).toList().forEach(this::advance);
    while (lane.hasRoomForWaiting()) {
      advance(lane.nextWaiting());
    }
  }

  private void failed(AssignedTask task, EngineOperation operation, EngineException error) {
    boolean isOnce =
        operation instanceof EngineOperation.Pull
            || operation instanceof EngineOperation.Create
            || operation instanceof EngineOperation.Start;
    switch (error.kind()) {
      case UNREACHABLE -> retry(task, operation, error);
      case NOT_FOUND, REFUSED -> {
        var missing = UpdaterImage.missing(task, tasks.values());
        if (missing.isPresent()
            && operation instanceof EngineOperation.Pull
            && error.kind() == EngineException.Kind.NOT_FOUND) {
          task.see(task.seen().withVolumeProblem(missing.get()));
          retry(task, operation, error);
        } else if (isOnce) {
          var words = DroppedDigest.explained(operation, String.valueOf(error.getMessage()));
          task.see(task.seen().withFailure(Optional.of(new Observation.Failure(operation, words))));
        } else if (error.kind() == EngineException.Kind.NOT_FOUND) {
          task.vanished();
        } else if (operation instanceof EngineOperation.Rename rename) {
          if (task.renamed(Optional.of(rename.name()))) {
            LOG.log(
                Level.INFO,
                "task %s keeps its name: %s".formatted(task.title(), error.getMessage()));
          }
        } else {
          retry(task, operation, error);
        }
      }
    }
  }

  private void retry(AssignedTask task, EngineOperation operation, EngineException error) {
    LOG.log(
        Level.DEBUG,
        () -> "task %s: %s: %s".formatted(task.title(), operation, error.getMessage()));
    if (task.seen().container().isPresent() || operation instanceof EngineOperation.Find) {
      task.markStale();
    }
    task.retryLater(loop, () -> advance(task));
  }

  /// Makes the engine call for each {@link EngineOperation} and records its result.
  static final class EngineCalls {
    private final Engine engine;
    private final Overlay overlay;
    private final MountPreparer files;
    private final Function<Task, Optional<String>> networkOwner;

    EngineCalls(
        Engine engine,
        Overlay overlay,
        MountPreparer files,
        Function<Task, Optional<String>> networkOwner) {
      this.networkOwner = networkOwner;
      this.files = files;
      this.engine = engine;
      this.overlay = overlay;
    }

    /// The result of an engine call, to be applied to the observation on the loop.
    interface Change {
      void apply(AssignedTask task);
    }

    /// @param fileData data of the task's secrets and configs, by version id
    CompletableFuture<Change> call(
        EngineOperation operation,
        SortedMap<String, FileSpec> fileData,
        Consumer<String> progress) {
      return success(operation, fileData, progress)
          .thenApply(
              change ->
                  task -> {
                    task.succeeded();
                    change.apply(task);
                  });
    }

    private CompletableFuture<Change> success(
        EngineOperation operation,
        SortedMap<String, FileSpec> fileData,
        Consumer<String> progress) {
      return switch (operation) {
        case EngineOperation.Pull(var task) ->
            engine
                .pull(task, progress)
                .thenCompose(_ -> files.prefetch(task, progress))
                .thenApply(_ -> known -> known.see(known.seen().withIsImagePresent(true)));
        case EngineOperation.Create(var task) ->
            networkOwner
                .apply(task)
                .map(owner -> CompletableFuture.completedFuture(TaskNetworks.of(owner)))
                .orElseGet(() -> overlay.join(task))
                .thenCompose(networks -> engine.create(files.localized(task), networks, fileData))
                .thenApply(made -> known -> known.see(known.seen().withContainer(made)));
        case EngineOperation.Start(var id) ->
            engine.start(id).thenApply(_ -> AssignedTask::started);
        case EngineOperation.Rename(var id, var name, var holder) ->
            holder
                // If the holder keeps the name, the second call fails and says so.
                .map(
                    old ->
                        engine.rename(old.containerId(), Optional.empty()).exceptionally(_ -> null))
                .orElseGet(() -> CompletableFuture.completedFuture(null))
                .thenCompose(_ -> engine.rename(id, Optional.of(name)))
                .thenApply(
                    _ ->
                        known -> {
                          known.renamed(Optional.empty());
                          var own =
                              known.seen().container().map(it -> it.withName(Optional.of(name)));
                          known.see(known.seen().withContainer(own));
                        });
        case EngineOperation.Stop(var id, var grace) ->
            engine.stop(id, grace).thenApply(_ -> AssignedTask::markStale);
        case EngineOperation.Remove(var id) ->
            engine
                .remove(id)
                .thenApply(_ -> known -> known.see(known.seen().withContainer(Optional.empty())));
        case EngineOperation.Find(var id) ->
            engine.containerOf(id).thenApply(found -> known -> found.ifPresent(known::inspected));
        case EngineOperation.Inspect(var id) ->
            engine.inspect(id).thenApply(found -> known -> known.inspected(found));
      };
    }

    /// The engine's own exception. Any other failure counts as a refusal, so a bug in an adapter
    /// costs one task and not the agent.
    static EngineException cause(Throwable error) {
      var cause = Failures.unwrap(error);
      return cause instanceof EngineException known
          ? known
          : EngineException.refused(Failures.message(cause));
    }
  }
}
