package skep.cluster.agent;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import skep.cluster.agent.AgentReconciler.TaskStep;
import skep.cluster.agent.AgentSession.RetryDelays;
import skep.cluster.agent.ComposeSteps.NameFacts;
import skep.cluster.engine.LogOwner;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.engine.TaskMounts;
import skep.cluster.loop.EventLoop;
import skep.core.orchestrator.OrdersCodec;
import skep.core.orchestrator.TaskOrders;
import skep.core.store.TaskReason;
import skep.core.volumes.InPlaceVolumes;
import skep.model.ClusterObject;
import skep.model.ContainerSpec;
import skep.model.ManualState;
import skep.model.ManualState.ManualPhase;
import skep.model.NodeDescription;
import skep.model.OomKills;
import skep.model.PortConfig;
import skep.model.StoredFile.FileSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskCause.CauseKind;
import skep.spec.DataMounts;

/// A task on this node: assigned by a manager, or known only by its container. Owned by the loop.
final class AssignedTask {
  private static final Duration FIRST_RETRY = Duration.ofMillis(200);
  private static final Duration MAX_RETRY = Duration.ofSeconds(10);

  /// The longest stop grace period under a [VolumeFence], for which an operator is waiting.
  private static final Duration FENCE_GRACE = Duration.ofMinutes(1);

  /// With the back-off, these attempts take about six seconds.
  private static final int MAX_HELD_STARTS = 6;

  private final String id;
  private final RetryDelays backoff;
  private final LaterHealth health = new LaterHealth();
  private final EarlyHealth early = new EarlyHealth();
  private final HookSteps hooks = new HookSteps();
  private Optional<Task> task = Optional.empty();

  /// The orders in `task`, which are decoded once for each assignment.
  private TaskOrders orders = TaskOrders.NONE;

  private Observation seen = Observation.of(TaskStatus.of(Instant.EPOCH, TaskState.NEW, ""));
  private Duration grace = ContainerSpec.DEFAULT_STOP_GRACE;

  /// Data of its secrets and configs until it has a container, by version id.
  private SortedMap<String, FileSpec> fileData = Collections.emptySortedMap();

  // These outlast the assignment, and are empty for a task that is known only by its container.
  private String name = "";
  private String serviceName = "";
  private Optional<String> stack = Optional.empty();
  private TaskMounts mounts = TaskMounts.NONE;

  private boolean goesWithService;

  /// The host ports for the proxies: its container's, or else those that it had or will have.
  private List<PortConfig> hostPorts = List.of();

  /// How often [HostPorts#checkStart] has held its container back.
  private int heldStarts;

  /// The name that the engine has last refused its container.
  private Optional<String> refusedName = Optional.empty();

  private boolean isRenameDue;

  /// Whether its container has exited before the task was to start: somebody ran it by hand.
  private boolean isStartDue;

  /// Whether the engine was away since the container was last inspected.
  private boolean hasMissedEvents;

  /// Whether somebody has removed its container while the agent was watching.
  private boolean wasRemoved;

  /// Whether the node has lost its leader since the task was last assigned.
  private boolean isAlone;

  /// Whether a [VolumeFence] has covered the task since its container last started.
  private boolean wasFenced;

  /// The last status in which the task was running.
  private Optional<TaskStatus> lastRunning = Optional.empty();

  /// Whether this agent has seen the container run. If not, it may have ended with the host.
  private boolean hasSeenRunning;

  /// When the restart that [#next] waits for is due.
  private Optional<Instant> restartAt = Optional.empty();

  private Optional<EventLoop.Timer> restartTimer = Optional.empty();

  private boolean isStale;
  private Optional<EventLoop.Timer> retry = Optional.empty();

  AssignedTask(String id, RandomGenerator random) {
    this.id = id;
    this.backoff = new RetryDelays(FIRST_RETRY, MAX_RETRY, random);
  }

  String id() {
    return id;
  }

  Optional<Task> assigned() {
    return task;
  }

  TaskOrders orders() {
    return orders;
  }

  Observation seen() {
    return seen;
  }

  LaterHealth health() {
    return health;
  }

  EarlyHealth early() {
    return early;
  }

  HookSteps hooks() {
    return hooks;
  }

  void see(Observation seen) {
    this.seen = seen;
    if (seen.status().state() == TaskState.RUNNING) {
      lastRunning = Optional.of(seen.status());
    }
    hostPorts = seen.container().map(TaskContainer::ingressPorts).orElse(hostPorts);
    hasSeenRunning |= isIn(Phase.RUNNING);
    isStartDue = isIn(Phase.EXITED) && (isStartDue || seen.status().state() == TaskState.READY);
    if (seen.container().isPresent() || seen.status().state().isTerminal()) {
      fileData = Collections.emptySortedMap();
    }
  }

  List<PortConfig> hostPorts() {
    return hostPorts;
  }

  void reserve(List<PortConfig> ports) {
    hostPorts = List.copyOf(ports);
  }

  /// Counts a start that its host ports have held back, and returns whether to try again. A
  /// container that has run waits without a limit, because a replacement would lose its files.
  boolean retriesHeldStart() {
    return isIn(Phase.EXITED) || ++heldStarts < MAX_HELD_STARTS;
  }

  SortedMap<String, FileSpec> fileData() {
    return fileData;
  }

  String name() {
    return name;
  }

  String serviceName() {
    return serviceName;
  }

  TaskMounts mounts() {
    return mounts;
  }

  /// Its container, with what only the agent knows about the owner of its log. The stack of the
  /// service counts: a container's label may name another.
  Optional<TaskContainer> container() {
    boolean hasFailed =
        seen.status().state() == TaskState.FAILED
            && seen.status().cause().kind() != CauseKind.INTERRUPTED;
    return seen.container()
        .map(found -> {
          var its = found.owner();
          return found.withOwner(
              new LogOwner(
                  id,
                  its.task(),
                  its.serviceId(),
                  its.service(),
                  stack.orElse(its.stack()),
                  hasFailed));
        });
  }

  /// @param source name of a volume, or host path
  boolean writes(String source) {
    return mounts.written().contains(source)
        || seen.container().filter(found -> found.written().contains(source)).isPresent();
  }

  /// Returns whether a fence of these volumes covers the task, and remembers that for its restart.
  boolean applyFence(List<String> volumes) {
    boolean isCovered = volumes.stream().anyMatch(this::uses);
    wasFenced |= isCovered;
    return isCovered;
  }

  /// Returns whether the container may be running with one of the volumes. The mounts of a task
  /// that was never assigned are unknown until its container has been inspected.
  boolean mayRunOn(List<String> volumes) {
    boolean isChanging = seen.container().isPresent() && (isStale || seen.running().isPresent());
    return volumes.stream().anyMatch(this::uses)
        ? isChanging || isIn(Phase.RUNNING)
        : isChanging && name.isEmpty();
  }

  /// A volume that stands for a host directory is used through bind mounts.
  private boolean uses(String volume) {
    var source = InPlaceVolumes.hostDirectory(volume).orElse(volume);
    var inspected = seen.container().stream().flatMap(found -> found.written().stream());
    return mounts.volumes().containsKey(volume)
        || Stream.concat(mounts.written().stream(), inspected)
            .anyMatch(it -> it.equals(volume) || DataMounts.isWithin(it, source));
  }

  /// A host port of this task that the container of one of `all` still has. The scheduler counts a
  /// port as free once its task is told to stop.
  Optional<String> busyPort(Collection<AssignedTask> all) {
    return task.stream()
        .flatMap(known -> known.endpoint().ports().stream())
        .filter(port -> port.isHostMode() && port.publishedPort() != 0)
        .filter(port -> all.stream().anyMatch(other -> other != this && other.hasHostPort(port)))
        .map(PortConfig::published)
        .findFirst();
  }

  /// The engine reports only the numbers of a container's ports; its task has their addresses.
  private boolean hasHostPort(PortConfig wanted) {
    return isIn(Phase.RUNNING)
        && task.stream().allMatch(it -> it.endpoint().ports().stream().anyMatch(wanted::overlaps))
        && seen.container().orElseThrow().ports().stream()
            .anyMatch(port -> port.isHostMode() && port.overlaps(wanted));
  }

  boolean allowsManyWriters() {
    return task.filter(known -> DataMounts.allowsManyWriters(known.serviceLabels())).isPresent();
  }

  /// Whether its container has stopped or is to stop.
  boolean isLeaving() {
    return task.map(AgentReconciler::wantsStop).orElse(true)
        || orders.isLeaving()
        || seen.status().state().isTerminal();
  }

  /// Includes a container that was not inspected since it was told to start.
  boolean mayBeRunning() {
    boolean mayBeStarted =
        isIn(Phase.CREATED) || seen.status().isIn(ManualPhase.STOPPED) || isRestarting();
    return isIn(Phase.RUNNING)
        || (mayBeStarted
            && seen.container().isPresent()
            && (isStale || seen.running().isPresent()));
  }

  boolean isAboutToStart() {
    return (seen.status().state() == TaskState.STARTING && (isIn(Phase.CREATED) || isStartDue))
        || (seen.status().isIn(ManualPhase.STOPPED) && task.filter(Task::isToStart).isPresent())
        || isRestarting();
  }

  private boolean isRestarting() {
    var status = seen.status();
    return isIn(Phase.EXITED)
        && status.state() == TaskState.RUNNING
        && status.restarts().isStarting();
  }

  boolean isAlone() {
    return isAlone;
  }

  /// Takes back an exit to which no leader has reacted, so that the container can be restarted. If
  /// a leader has stored that end after all, its next assignment brings it back.
  ///
  /// @return the status that replaces the end
  Optional<TaskStatus> leaderLost() {
    health.leaderLost();
    isAlone = true;
    boolean isUnanswered =
        seen.status().state().isTerminal()
            && isIn(Phase.EXITED)
            && hasSeenRunning
            && orders.restart().isPresent()
            && task.filter(Task::isLive).isPresent();
    var restored = isUnanswered ? lastRunning : Optional.<TaskStatus>empty();
    restored.ifPresent(status -> see(seen.withStatus(status)));
    return restored;
  }

  /// Whether its health check's output or its start timeout may need a report soon.
  boolean awaitsFirstHealth() {
    return task.filter(known -> FirstHealth.isAwaited(known, seen.status())).isPresent()
        && seen.container().filter(TaskContainer::awaitsHealth).isPresent()
        && seen.status().cause().kind() != CauseKind.START_TIMEOUT;
  }

  private boolean isIn(Phase phase) {
    return seen.container().filter(found -> found.phase() == phase).isPresent();
  }

  /// Name for the log: `7f3a... web.2`.
  String title() {
    return id + task.map(known -> " " + known.name()).orElse("");
  }

  /// Accepts the manager's version of the task. The more advanced of the two statuses is kept.
  ///
  /// @param data of secrets and configs that came with it, by version id
  void assign(Task sent, SortedMap<String, FileSpec> data, NodeDescription node) {
    var assigned = task.map(known -> OrdersCodec.withEarlierLabels(sent, known)).orElse(sent);
    orders = OrdersCodec.read(assigned);
    isAlone = false;
    name = assigned.name();
    serviceName = assigned.serviceName();
    // A removed service has no labels, and its tasks may be sent again before they are to stop.
    boolean hasLostLabels = stack.isPresent() && assigned.serviceLabels().isEmpty();
    if (assigned.desiredState() != TaskState.REMOVE && !hasLostLabels) {
      stack = Optional.of(stackOf(assigned));
    }
    goesWithService |= assigned.rules().acceptsDeletedVolumes();
    var sentMounts = TaskMounts.of(assigned, node);
    if (!sentMounts.equals(mounts)) {
      // The leader has added the volumes for which the task waits.
      retryNow();
    }
    mounts = sentMounts;
    health.assigned(assigned, orders);
    hooks.assigned(assigned);
    // An order may follow a plain `docker` command sooner than the engine's event.
    isStale |= assigned.order().isPresent() && !assigned.order().equals(task.flatMap(Task::order));
    task = Optional.of(furtherOf(assigned));
    grace = assigned.stopGrace();
    // The leader's note has replaced what the health check said, which must be reported again.
    boolean isNoted =
        assigned.state() == seen.status().state()
            && FirstHealth.isReportedIn(seen.status())
            && !FirstHealth.isGivenUp(assigned, seen.status())
            && assigned.status().cause().kind() == CauseKind.CONTACT_LOST;
    if (isNoted || assigned.state().compareTo(seen.status().state()) > 0) {
      seen = seen.withStatus(assigned.status());
      // After a restart of the daemon, the task still waits for a container that it has named.
      var reported = new TaskReason(assigned.status().cause(), assigned.status().err());
      seen = ForeignGuard.isCause(reported) ? seen.withVolumeProblem(reported) : seen;
    }
    if (OomKills.count(assigned.oomKills()) > OomKills.count(seen.oomKills())) {
      seen = seen.withOomKills(assigned.oomKills());
    }
    var files = assigned.spec().containerSpec().files();
    if (!files.isEmpty() && !data.isEmpty() && seen.container().isEmpty()) {
      var own = new TreeMap<>(fileData);
      for (var file : files) {
        data.entrySet().stream()
            .filter(each -> each.getKey().equals(file.dataId()))
            .forEach(each -> own.put(each.getKey(), each.getValue()));
      }
      fileData = Collections.unmodifiableSortedMap(own);
    }
  }

  /// The job of `skep run` is in no stack, and belongs to that of its container.
  private static String stackOf(Task task) {
    var ofRun = ContainerSpec.isAttached(task.labels()) ? task.stack() : "";
    return task.serviceLabels().getOrDefault(ClusterObject.STACK_LABEL, ofRun);
  }

  /// The desired state never moves back. A new leader may not know that its predecessor stopped the
  /// task, and may still want it to run.
  private Task furtherOf(Task assigned) {
    return task.filter(known -> known.desiredState().compareTo(assigned.desiredState()) > 0)
        .map(known -> assigned.withDesiredState(known.desiredState()))
        .orElse(assigned);
  }

  void unassign() {
    orders = TaskOrders.NONE;
    isAlone = false;
    task = Optional.empty();
  }

  /// Whether the task and its container are gone.
  boolean isForgettable() {
    return task.isEmpty() && seen.container().isEmpty() && seen.running().isEmpty();
  }

  /// Marks the container as possibly changed since the last inspection.
  void markStale() {
    isStale = true;
  }

  void engineReturned() {
    hasMissedEvents = true;
    isStale = true;
  }

  void inspected(TaskContainer container) {
    hasMissedEvents = false;
    see(seen.withContainer(container));
  }

  /// The engine no longer has its container.
  void vanished() {
    wasRemoved = !hasMissedEvents;
    isStale |= mayHaveCopy();
    see(seen.withContainer(Optional.empty()));
  }

  void markFresh() {
    isStale = false;
  }

  /// @param mayClear whether containers of unassigned tasks are removed
  /// @param all tasks of the node
  TaskStep next(Instant now, boolean mayClear, Collection<AssignedTask> all) {
    restartAt = Optional.empty();
    var inspection = inspection();
    if (inspection.isPresent()) {
      return inspection.get();
    }
    if (task.isPresent()) {
      var own = UpdaterImage.applied(this, all);
      var current =
          isStartDue
              ? seen.withContainer(seen.container().map(found -> found.withPhase(Phase.CREATED)))
              : early.shown(seen);
      var facts = new NameFacts(nameHolder(all), refusedName, isRenameDue);
      var shown = health.shown(ProbeRunner.withReadiness(orders, current));
      var manual = new ManualSteps(own, orders, current, now);
      var restarts = new RestartSteps(own, orders, current, now);
      var resumed = wasFenced ? restarts.afterFence() : Optional.<TaskStep>empty();
      if (resumed.isPresent()) {
        return resumed.get();
      }
      wasFenced = false;
      var planned =
          manual
              .next(wasRemoved)
              .or(restarts::runsAgain)
              .or(() -> health.report(current, now).map(TaskStep::report))
              .or(() -> ComposeSteps.next(own, orders, current, facts, goesWithService))
              .or(() -> EndedSteps.next(this, all))
              .orElseGet(() ->
                  manual.outlivingExit(
                      early.instead(AgentReconciler.next(own, orders, shown, now), own, current)));
      if (isAlone && hasSeenRunning && !NetworkOwner.isShared(this, all)) {
        restartAt = restarts.dueAt(planned);
      }
      return restartAt
          .map(at -> at.isAfter(now) ? TaskStep.WAIT : restarts.restart(planned))
          .orElse(planned);
    }
    return mayClear ? AgentReconciler.clear(seen, grace) : TaskStep.WAIT;
  }

  /// The next call that stops its container, and keeps it.
  Optional<EngineOperation> halt() {
    var limit = wasFenced && grace.compareTo(FENCE_GRACE) > 0 ? FENCE_GRACE : grace;
    return inspection()
        .orElseGet(() -> AgentReconciler.clear(seen, limit))
        .operation()
        .filter(operation -> !(operation instanceof EngineOperation.Remove));
  }

  /// Present if the container may have changed since it was last seen.
  private Optional<TaskStep> inspection() {
    if (!isStale || seen.running().isPresent()) {
      return Optional.empty();
    }
    return seen.container()
        .<EngineOperation>map(found -> new EngineOperation.Inspect(found.containerId()))
        .or(() -> mayHaveCopy() ? Optional.of(new EngineOperation.Find(id)) : Optional.empty())
        .map(call -> seen.isEngineReachable() ? TaskStep.run(call) : TaskStep.WAIT);
  }

  /// Whether an updater may have replaced the task's container by one with the same labels.
  private boolean mayHaveCopy() {
    var state = seen.status().state();
    return orders.outlivesStop() && (state == TaskState.STARTING || state == TaskState.RUNNING);
  }

  /// `status` with what only the agent knows about the container.
  TaskStatus described(TaskStatus given) {
    var manual = seen.status().manual();
    var status =
        given.manual().equals(ManualState.NONE) && !manual.equals(ManualState.NONE)
            ? given.withManual(manual)
            : given;
    if (status.restarts().count() == 0) {
      status = status.withRestarts(seen.status().restarts());
    }
    return task.isPresent() && seen.container().isPresent()
        ? ComposeSteps.described(status, task.get(), orders, seen.container().get(), refusedName)
        : status;
  }

  /// The name that its container should have and has not.
  private Optional<String> missingName() {
    return task.flatMap(own -> ComposeSteps.wantedName(own, orders))
        .filter(wanted -> !hasName(wanted) && !seen.status().state().isTerminal());
  }

  private boolean hasName(String wanted) {
    return seen.container().flatMap(TaskContainer::name).equals(Optional.of(wanted));
  }

  /// The container that would give this task's container its name. One of another stack never does.
  private Optional<TaskContainer> nameHolder(Collection<AssignedTask> all) {
    return missingName()
        .flatMap(wanted -> all.stream().filter(other -> other.hasName(wanted)).findFirst())
        .filter(other -> other.isLeaving() && !other.mayBeRunning())
        .flatMap(AssignedTask::container)
        .filter(found -> stack.equals(Optional.of(found.owner().stack())));
  }

  /// Takes the engine's answer to a rename.
  ///
  /// @param refused the name, if the container did not get it
  /// @return whether the refusal is new
  boolean renamed(Optional<String> refused) {
    boolean isNew = refused.isPresent() && !refused.equals(refusedName);
    refusedName = refused;
    isRenameDue = false;
    return isNew;
  }

  /// Has a refused name tried again.
  ///
  /// @return whether there is one
  boolean retryName() {
    isRenameDue = refusedName.isPresent() && refusedName.equals(missingName());
    return isRenameDue;
  }

  /// Whether its container was renamed.
  boolean isNamed() {
    return seen.container().flatMap(TaskContainer::name).isPresent();
  }

  void started() {
    wasFenced = false;
    isStartDue = false;
    isStale = true;
    seen = seen.withIsUnhealthy(false);
  }

  /// Runs `advance` when the delay of a restart is over.
  void awaitRestart(EventLoop loop, Runnable advance) {
    restartTimer.ifPresent(EventLoop.Timer::cancel);
    var now = loop.now();
    restartTimer =
        restartAt
            .filter(now::isBefore)
            .map(at -> loop.schedule(Duration.between(now, at), advance));
  }

  boolean isWaitingToRetry() {
    return retry.isPresent();
  }

  void retryLater(EventLoop loop, Runnable advance) {
    retryNow();
    retry =
        Optional.of(
            loop.schedule(
                backoff.next(),
                () -> {
                  retry = Optional.empty();
                  advance.run();
                }));
  }

  /// Retries now instead of waiting.
  void retryNow() {
    retry.ifPresent(EventLoop.Timer::cancel);
    retry = Optional.empty();
  }

  void succeeded() {
    backoff.reset();
  }
}
