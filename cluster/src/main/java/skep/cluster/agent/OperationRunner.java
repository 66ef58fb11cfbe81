package skep.cluster.agent;

import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.loop.EventLoop;
import skep.cluster.overlay.Overlay;
import skep.core.orchestrator.OrdersCodec;
import skep.core.store.TaskReason;
import skep.core.volumes.DataOrder;
import skep.core.volumes.ReportedData;
import skep.model.ComposeLabels;
import skep.model.Task;
import skep.model.TaskCause.CauseKind;

/// Runs the engine operations of a node's tasks, such as a pull, a start or a stop. [TaskRunner]
/// calls [#begin] with the operation that a task needs next. This class makes the call through
/// [EngineCalls], and hands the result back to the task runner.
///
/// - All state belongs to the agent's event loop, and results are handed back on that loop.
/// - Pulls, stops, removals and all other operations have four separate concurrency limits.
///   Operations are never queued. A task that finds no free slot waits, and chooses its operation
///   again when a slot becomes free.
/// - A container is created or started only after four checks have passed, in this order: its
///   volumes are usable, its mounted files are ready, no other tool runs the same service, and any
///   container whose network it shares is running. After a failed check, the task retries with
///   back-off.
/// - Under a [DataOrder], a container is created only when all of its data has a named volume.
/// - A container starts only when its [HostPorts] are free and guarded.
/// - A container's log is saved before the container is removed, unless the node is leaving the
///   swarm.
/// - An operation that cannot reach the engine is retried with back-off. [#handleFailure] has the
///   rules for other errors.
final class OperationRunner {
  private static final System.Logger LOG = System.getLogger(Agent.class.getName());

  /// The minimum time between two progress updates of one image pull.
  private static final Duration PROGRESS_PERIOD = Duration.ofSeconds(2);

  private final EventLoop loop;
  private final Engine engine;
  private final EngineCalls calls;
  private final VolumeTracker volumes;
  private final MountPreparer files;
  private final LogKeeper logs;
  private final HostPorts hostPorts;
  private final ForeignGuard foreignGuard;
  private final Map<String, AssignedTask> tasks;
  private final Consumer<AssignedTask> advance;
  private final ResultHandler resultHandler;
  private final CallLimit pulls = new CallLimit(CallLimit.MAX_PULLS);
  private final CallLimit stops = new CallLimit(CallLimit.MAX_STOPS);
  private final CallLimit removals = new CallLimit(CallLimit.MAX_REMOVALS);
  private final CallLimit otherCalls = new CallLimit(CallLimit.MAX_OTHERS);
  private int startsInProgress;

  /// Applies the result of a finished operation to its task, whether the operation succeeded or
  /// failed.
  interface ResultHandler {
    void handle(AssignedTask task, EngineOperation operation, EngineCalls.Change change);
  }

  /// Creates a runner for the operations of the given tasks.
  ///
  /// @param tasks the task runner's own map of tasks by id, which this class only reads
  /// @param advance makes a task choose and take its next steps
  OperationRunner(
      EventLoop loop,
      Engine engine,
      Overlay overlay,
      VolumeTracker volumes,
      MountPreparer files,
      LogKeeper logs,
      HostPorts hostPorts,
      Map<String, AssignedTask> tasks,
      Consumer<AssignedTask> advance,
      ResultHandler resultHandler) {
    this.loop = loop;
    this.engine = engine;
    this.calls =
        new EngineCalls(engine, overlay, files, task -> NetworkOwner.container(task, tasks));
    this.volumes = volumes;
    this.files = files;
    this.logs = logs;
    this.hostPorts = hostPorts;
    this.foreignGuard = new ForeignGuard(loop, engine);
    this.tasks = tasks;
    this.advance = advance;
    this.resultHandler = resultHandler;
  }

  boolean isStarting() {
    return startsInProgress > 0;
  }

  private CallLimit limitFor(EngineOperation operation) {
    return switch (operation) {
      case EngineOperation.Pull _ -> pulls;
      case EngineOperation.Stop _ -> stops;
      case EngineOperation.Remove _ -> removals;
      case EngineOperation.Create _,
          EngineOperation.Start _,
          EngineOperation.Rename _,
          EngineOperation.Find _,
          EngineOperation.Inspect _ ->
          otherCalls;
    };
  }

  /// Begins an operation, unless the task is waiting to retry or the concurrency limit is reached.
  /// In both cases the task is advanced again later.
  ///
  /// @param isClearing whether the node is leaving the swarm, in which case no logs are saved
  void begin(AssignedTask task, EngineOperation operation, boolean isClearing) {
    var limit = limitFor(operation);
    if (task.isWaitingToRetry() || !limit.enter(task)) {
      return;
    }
    if (operation instanceof EngineOperation.Inspect || operation instanceof EngineOperation.Find) {
      task.markFresh();
    } else if (operation instanceof EngineOperation.Start) {
      startsInProgress++;
    } else if (operation instanceof EngineOperation.Stop
        && task.assigned().filter(AgentReconciler::wantsStop).isPresent()) {
      task.see(task.seen().withStopSentAt(Optional.of(loop.now())));
    }
    task.see(task.seen().withRunning(Optional.of(operation)).withProgress(""));
    var _ =
        call(task, operation, isClearing)
            .exceptionally(
                error -> target -> handleFailure(target, operation, EngineCalls.cause(error)))
            .thenAccept(change -> loop.execute(() -> finish(task, operation, change)));
  }

  /// Runs the checks that an operation requires, and then calls the engine. Volumes are checked
  /// before a create as well as before a start, because the engine would otherwise create a missing
  /// volume as an empty one.
  private CompletableFuture<EngineCalls.Change> call(
      AssignedTask task, EngineOperation operation, boolean isClearing) {
    if (operation instanceof EngineOperation.Remove && !isClearing) {
      return logs.save(task.container().orElseThrow())
          .thenCompose(_ -> calls.call(operation, task, _ -> {}));
    }
    if (!(operation instanceof EngineOperation.Create
        || operation instanceof EngineOperation.Start)) {
      return calls.call(operation, task, progressListener(task, operation));
    }
    return volumes
        .check(task.mounts())
        .thenCompose(problem ->
            problem.isEmpty()
                ? prepareFiles(task, operation)
                : CompletableFuture.completedFuture(problem))
        .thenCompose(problem ->
            problem.isEmpty() && operation instanceof EngineOperation.Create(var created)
                ? findDataWithoutVolume(created)
                : CompletableFuture.completedFuture(problem))
        .thenCompose(problem ->
            problem.isEmpty()
                ? foreignGuard.check(task)
                : CompletableFuture.completedFuture(problem))
        .thenCompose(dataProblem -> {
          var problem = dataProblem.or(() -> NetworkOwner.problem(task, tasks));
          task.see(task.seen().withVolumeProblem(problem.orElse(TaskReason.NONE)));
          return problem.isEmpty() && !task.isLeaving()
              ? callWithHostPorts(task, operation)
              : CompletableFuture.completedFuture(
                  target -> target.retryLater(loop, () -> advance.accept(target)));
        });
  }

  /// Creates a container while the guard of its host ports loads, or starts it after that.
  private CompletableFuture<EngineCalls.Change> callWithHostPorts(
      AssignedTask task, EngineOperation operation) {
    if (operation instanceof EngineOperation.Create) {
      hostPorts.reserve(task, tasks.values());
      return calls.call(operation, task, _ -> {});
    }
    return onLoop(hostPorts.checkStart(task))
        .thenCompose(problem ->
            problem.isEmpty()
                ? calls.call(operation, task, _ -> {})
                : CompletableFuture.completedFuture(
                    target -> holdStart(target, operation, problem.get())));
  }

  private void holdStart(AssignedTask task, EngineOperation start, String problem) {
    if (task.retriesHeldStart()) {
      task.see(task.seen().withVolumeProblem(TaskReason.of(CauseKind.OTHER, problem)));
      task.retryLater(loop, () -> advance.accept(task));
    } else {
      handleFailure(task, start, EngineException.refused(problem));
    }
  }

  private <T> CompletableFuture<T> onLoop(CompletableFuture<T> future) {
    return future.isDone() ? future : future.thenApplyAsync(result -> result, loop);
  }

  /// Prepares the project files that the task mounts. The future completes on the event loop, with
  /// the reason to wait if the files are not ready.
  private CompletableFuture<Optional<TaskReason>> prepareFiles(
      AssignedTask task, EngineOperation operation) {
    var prepared =
        task.assigned()
            .filter(_ -> !task.isLeaving())
            .map(assigned -> files.prepare(assigned, mayStart(assigned, operation)))
            .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
    return onLoop(prepared)
        .thenApply(problem -> problem.map(text -> TaskReason.of(CauseKind.DATA_PENDING, text)));
  }

  /// Carries out the task's [DataOrder]. The future completes on the event loop, with the reason to
  /// wait if the container would write data that has no named volume yet.
  private CompletableFuture<Optional<TaskReason>> findDataWithoutVolume(Task task) {
    var order = OrdersCodec.read(task).data();
    if (order.isEmpty()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    var container = task.spec().containerSpec();
    var paths =
        engine
            .declaredVolumes(container.image())
            .thenCombine(
                files.localDirectories(order.get().binds(container)),
                (declared, directories) -> DataOrder.paths(container, declared, directories));
    return onLoop(paths)
        .thenApply(
            found -> found.isEmpty() ? Optional.empty() : Optional.of(ReportedData.reason(found)));
  }

  /// Returns whether the container may start after this operation. That includes the create
  /// operation of a service deployed by `compose create`, because a user may start its container by
  /// hand.
  private static boolean mayStart(Task task, EngineOperation operation) {
    return operation instanceof EngineOperation.Start
        || ComposeLabels.isCreated(task.serviceLabels());
  }

  /// Returns a listener that records an operation's progress in the task, at most once per
  /// [#PROGRESS_PERIOD].
  private Consumer<String> progressListener(AssignedTask task, EngineOperation operation) {
    var nextNanos = new long[] {loop.nanoTime() + PROGRESS_PERIOD.toNanos()};
    return text ->
        loop.execute(() -> {
          boolean isDue = loop.nanoTime() - nextNanos[0] >= 0;
          if (isDue && task.seen().running().equals(Optional.of(operation))) {
            nextNanos[0] = loop.nanoTime() + PROGRESS_PERIOD.toNanos();
            task.see(task.seen().withProgress(text));
            advance.accept(task);
          }
        });
  }

  /// Releases the operation's slot, hands over the result, and then offers the free slots to
  /// waiting tasks.
  private void finish(AssignedTask task, EngineOperation operation, EngineCalls.Change change) {
    if (operation instanceof EngineOperation.Start) {
      startsInProgress--;
    }
    var limit = limitFor(operation);
    limit.leave();
    task.see(task.seen().withRunning(Optional.empty()).withProgress(""));
    resultHandler.handle(task, operation, change);
    while (limit.hasRoomForWaiting()) {
      advance.accept(limit.nextWaiting());
    }
  }

  /// Records an engine error in the task, or schedules a retry.
  ///
  /// - If the engine is unreachable, the operation is retried.
  /// - A rejected pull, create or start is recorded as a failure of the task. The exception is a
  ///   missing image that an external updater chose, for which the task keeps waiting.
  /// - For any other operation, "not found" means that the container is gone.
  /// - A refused rename leaves the container with its old name. Other refused operations are
  ///   retried.
  private void handleFailure(AssignedTask task, EngineOperation operation, EngineException error) {
    boolean isTaskFailure =
        operation instanceof EngineOperation.Pull
            || operation instanceof EngineOperation.Create
            || operation instanceof EngineOperation.Start;
    switch (error.kind()) {
      case UNREACHABLE -> scheduleRetry(task, operation, error);
      case NOT_FOUND, REFUSED -> {
        var missing = UpdaterImage.missing(task, tasks.values());
        if (missing.isPresent()
            && operation instanceof EngineOperation.Pull
            && error.kind() == EngineException.Kind.NOT_FOUND) {
          task.see(task.seen().withVolumeProblem(missing.get()));
          scheduleRetry(task, operation, error);
        } else if (isTaskFailure) {
          var message = DroppedDigest.explained(operation, String.valueOf(error.getMessage()));
          task.see(
              task.seen().withFailure(Optional.of(new Observation.Failure(operation, message))));
        } else if (error.kind() == EngineException.Kind.NOT_FOUND) {
          task.vanished();
        } else if (operation instanceof EngineOperation.Rename rename) {
          if (task.renamed(Optional.of(rename.name()))) {
            LOG.log(
                Level.INFO,
                "task %s keeps its name: %s".formatted(task.title(), error.getMessage()));
          }
        } else {
          scheduleRetry(task, operation, error);
        }
      }
    }
  }

  private void scheduleRetry(AssignedTask task, EngineOperation operation, EngineException error) {
    LOG.log(
        Level.DEBUG,
        () -> "task %s: %s: %s".formatted(task.title(), operation, error.getMessage()));
    if (task.seen().container().isPresent() || operation instanceof EngineOperation.Find) {
      task.markStale();
    }
    task.retryLater(loop, () -> advance.accept(task));
  }
}
