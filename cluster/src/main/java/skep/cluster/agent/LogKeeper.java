package skep.cluster.agent;

import java.util.concurrent.CompletableFuture;
import skep.cluster.engine.TaskContainer;

/// Saves a container's log before the agent removes the container.
@FunctionalInterface
public interface LogKeeper {
  /// Does not block. Completes within seconds on any thread, and never fails.
  CompletableFuture<Void> save(TaskContainer container);
}
