package skep.shell.service;

import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.ServicesApi;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.model.ComposeLabels;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.TaskTransfers;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.shell.command.CommandContext;
import skep.shell.command.Failure;
import skep.shell.output.TaskRows.TaskNames;

/// The task that a command works in.
///
/// @param nodeId empty if it has no node yet
/// @param isUp whether it is starting or running
record TaskTarget(String id, String nodeId, boolean isUp) {
  /// A task by id or name, or the first running one of a service, or else a stopped one.
  static TaskTarget find(CommandContext context, String name) {
    var task = task(context, name);
    return new TaskTarget(task.id(), task.nodeId().orElse(""), TaskStart.isUp(task));
  }

  private static boolean runs(Task task) {
    return task.containerState() == TaskState.RUNNING || task.isStartedByHand();
  }

  private static Task task(CommandContext context, String name) {
    try {
      var service = context.get(ServicesApi.get(name));
      // ShortNames has requested the running tasks already, when only the name was known.
      var tasks =
          ComposeLabels.isCreated(service.labels())
              ? TasksApi.ofService(service.id()).filtered(TasksApi.desired(TaskState.READY))
              : TasksApi.runningOf(service.name());
      // A task that was kept on a Down node has an error.
      return context.get(tasks).stream()
          .filter(task -> task.serviceId().equals(service.id()))
          .filter(task ->
              (runs(task) || task.state() != task.containerState())
                  && task.status().err().isEmpty())
          .min(Comparator.comparing(task -> !runs(task)))
          .orElseThrow(() ->
              new UserError(
                  Exit.CONFLICT,
                  "no task of service " + name + " is running",
                  "`skep service why " + name + "` says why"));
    } catch (ApiException e) {
      if (Failure.of(e).exit() != Exit.NOT_FOUND) {
        throw e;
      }
    }
    return TaskNames.find(context, name);
  }

  /// Opens one of {@link TaskTransfers} to the task's node.
  TransferStream open(CommandContext context, String kind, Map<String, String> params) {
    if (nodeId.isEmpty()) {
      throw new UserError(
          Exit.CONFLICT, "the task is on no node yet", "`skep ps` shows which tasks run");
    }
    var all = new TreeMap<>(params);
    all.put(TaskTransfers.TASK, id);
    return context.api().transfer(new TransferRequest(nodeId, kind, all));
  }
}
