package skep.cluster.delivery;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import skep.cluster.engine.TaskContainer;
import skep.text.Failures;

/// The stopped containers of ended tasks. An engine keeps their images until they are removed.
/// Methods block.
///
/// @param listing as the agent knows them
/// @param removal saves a container's log, and then removes the container
public record EndedContainers(
    Supplier<CompletableFuture<List<TaskContainer>>> listing,
    Function<TaskContainer, CompletableFuture<Void>> removal) {
  private static final int TIMEOUT_SECONDS = 60;

  List<String> ids() throws IOException {
    return await(listing.get()).stream().map(TaskContainer::containerId).toList();
  }

  /// Leaves those of `ids` that are not containers of ended tasks.
  void remove(List<String> ids) throws IOException {
    for (var container : await(listing.get())) {
      if (ids.contains(container.containerId())) {
        var _ = await(removal.apply(container));
      }
    }
  }

  private static <T> T await(CompletableFuture<T> result) throws IOException {
    try {
      return result.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw new IOException(Failures.message(Optional.ofNullable(e.getCause()).orElse(e)), e);
    } catch (TimeoutException e) {
      throw new IOException("the node did not respond within %d s".formatted(TIMEOUT_SECONDS), e);
    } catch (InterruptedException e) {
      throw Failures.interrupted("the node's daemon is stopping");
    }
  }
}
