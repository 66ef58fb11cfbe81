package skep.shell.compose;

import java.util.Optional;
import skep.client.ApiException;
import skep.common.EngineApi;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.Service;
import skep.model.Task;
import skep.shell.project.OneOffs;
import skep.shell.service.TaskStart;

/// The jobs of `compose run --name` in place. As under Compose, the name is taken for as long as
/// the Engine has the container, although the job stays after a `docker rm`.
final class NamedRuns {
  private static final int NOT_FOUND = 404;

  private NamedRuns() {}

  /// The id of the project's job with this name, if somebody has removed its container.
  ///
  /// @param name empty for a run without one
  /// @throws UserError if that job still has its container
  static Optional<String> removedByHand(ComposeStack stack, String name) {
    if (name.isEmpty()) {
      return Optional.empty();
    }
    var earlier =
        OneOffs.of(stack.context(), stack.name()).stream()
            .filter(job -> job.name().equals(name) && job.rules().keepsContainer())
            .findFirst();
    var tasks = earlier.map(stack::tasks);
    if (tasks.isPresent()
        && (tasks.get().isEmpty() || !tasks.get().stream().allMatch(it -> isGone(stack, it)))) {
      throw new UserError(
          Exit.FAILED,
          "the name %s is in use by the container of an earlier run".formatted(name),
          "remove it with `docker rm -f %s`, and give --rm to runs whose container need not stay"
              .formatted(name));
    }
    return earlier.map(Service::id);
  }

  private static boolean isGone(ComposeStack stack, Task task) {
    if (!TaskStart.hasContainer(task)) {
      return task.state().isTerminal() || task.isRemoved();
    }
    var id = task.status().containerStatus().orElseThrow().containerId();
    try {
      var _ = stack.context().get(EngineApi.container(id));
      return false;
    } catch (ApiException e) {
      return e.status() == NOT_FOUND;
    }
  }
}
