package skep.shell.project;

import skep.common.TasksApi;
import skep.model.ComposeLabels;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.project.up.UpResult;
import skep.shell.command.CommandContext;

/// Says which containers did not get the name that Compose would give them.
public final class NameWarnings {
  private NameWarnings() {}

  /// After a deployment. It costs a request, so `skep up` asks only if the files give a name.
  static void print(CommandContext context, UpResult result, boolean isCompose) {
    var specs = result.specs();
    boolean givesNames =
        specs.services().values().stream()
            .anyMatch(spec -> spec.get("Labels").get(ComposeLabels.CONTAINER_NAME).isPresent());
    if (!result.changes().changes().isEmpty() && (isCompose || givesNames)) {
      context.get(TasksApi.ofStack(specs.stack())).forEach(task -> print(context, task));
    }
  }

  public static void print(CommandContext context, Task task) {
    var taken = task.status().containerStatus().flatMap(ContainerStatus::takenName);
    if (taken.isPresent() && task.isLive()) {
      context.warn(
          "warning: the container of %1$s is not called %2$s, because another container on its node is; it gets the name when that is removed or renamed"
              .formatted(task.serviceName(), taken.get()));
    }
  }
}
