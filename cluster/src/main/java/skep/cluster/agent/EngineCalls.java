package skep.cluster.agent;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import skep.cluster.engine.Engine;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.overlay.Overlay;
import skep.model.Task;
import skep.text.Failures;

/// Translates each [EngineOperation] into calls of the [Engine]. [OperationRunner] calls this class
/// once an operation is allowed to begin. Before a container is created, this class also gets the
/// container's networks from the [Overlay].
///
/// - A call never modifies a task, because the engine may complete the call on any thread. The
///   result is a [Change], which the caller applies on the agent's event loop.
/// - A failed call completes its future exceptionally. The caller decides whether to retry.
final class EngineCalls {
  private final Engine engine;
  private final Overlay overlay;
  private final MountPreparer files;

  /// Finds the id of the container whose network namespace a task shares, if the task shares one.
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

  /// The result of an engine call, as an update of the task that must be applied on the event loop.
  interface Change {
    void apply(AssignedTask task);
  }

  /// Makes the engine calls for an operation. The returned change records the result and resets the
  /// task's retry back-off.
  ///
  /// @param subject the operation's task, which is read before this method returns
  /// @param progress receives progress messages during a pull, on any thread
  CompletableFuture<Change> call(
      EngineOperation operation, AssignedTask subject, Consumer<String> progress) {
    return callEngine(operation, subject, progress)
        .thenApply(change ->
            task -> {
              task.succeeded();
              change.apply(task);
            });
  }

  private CompletableFuture<Change> callEngine(
      EngineOperation operation, AssignedTask subject, Consumer<String> progress) {
    var fileData = subject.fileData();
    var hostPorts = subject.hostPorts();
    return switch (operation) {
      case EngineOperation.Pull(var task) ->
          engine
              .pull(task, progress)
              .thenCompose(_ -> files.prefetch(task, progress))
              .thenApply(_ -> target -> target.see(target.seen().withIsImagePresent(true)));
      case EngineOperation.Create(var task) ->
          networkOwner
              .apply(task)
              .map(owner -> CompletableFuture.completedFuture(TaskNetworks.of(owner)))
              .orElseGet(() -> overlay.join(task))
              .thenApply(networks -> networks.withHostPorts(hostPorts))
              .thenCompose(networks -> engine.create(files.localized(task), networks, fileData))
              .thenApply(created -> target -> target.see(target.seen().withContainer(created)));
      case EngineOperation.Start(var id) -> engine.start(id).thenApply(_ -> AssignedTask::started);
      case EngineOperation.Rename(var id, var name, var holder) ->
          holder
              // First take the name from the container that holds it. A failure here is ignored,
              // because the second rename then fails and reports the name conflict.
              .map(old ->
                  engine.rename(old.containerId(), Optional.empty()).exceptionally(_ -> null))
              .orElseGet(() -> CompletableFuture.completedFuture(null))
              .thenCompose(_ -> engine.rename(id, Optional.of(name)))
              .thenApply(_ ->
                  target -> {
                    target.renamed(Optional.empty());
                    var own = target.seen().container().map(it -> it.withName(Optional.of(name)));
                    target.see(target.seen().withContainer(own));
                  });
      case EngineOperation.Stop(var id, var grace) ->
          engine.stop(id, grace).thenApply(_ -> AssignedTask::markStale);
      case EngineOperation.Remove(var id) ->
          engine
              .remove(id)
              .thenApply(_ -> target -> target.see(target.seen().withContainer(Optional.empty())));
      case EngineOperation.Find(var id) ->
          engine.containerOf(id).thenApply(found -> target -> found.ifPresent(target::inspected));
      case EngineOperation.Inspect(var id) ->
          engine.inspect(id).thenApply(found -> target -> target.inspected(found));
    };
  }

  /// Converts the failure of a future into an [EngineException]. Any other exception is treated as
  /// a refusal by the engine, so that a bug in an engine adapter fails one task instead of the
  /// whole agent.
  static EngineException cause(Throwable error) {
    var cause = Failures.unwrap(error);
    return cause instanceof EngineException known
        ? known
        : EngineException.refused(Failures.message(cause));
  }
}
