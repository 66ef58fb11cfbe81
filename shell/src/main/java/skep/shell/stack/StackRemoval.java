package skep.shell.stack;

import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.compose.StackSpecs;
import skep.model.Task;
import skep.model.Volume;
import skep.project.stack.StackWrite;
import skep.project.up.StepExecutor;
import skep.protocol.StackDocument.StackChanges;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.service.ConvergenceWait;
import skep.text.Value;

/// Removes stacks, and waits until their tasks have ended.
public final class StackRemoval {
  private StackRemoval() {}

  /// Removes everything that a stack has: it is deployed without any object.
  ///
  /// @param staying names of the services that are not removed, with all that they use
  /// @param deleted names of the volumes that the caller deletes next
  /// @return whether there was anything to remove
  public static boolean remove(
      CommandContext context, String stack, List<String> staying, List<String> deleted) {
    var changes = send(context, stack, staying, false);
    StackDeploy.print(context, withoutVolumes(changes, deleted));
    return !changes.changes().isEmpty();
  }

  /// The leader reports that each volume stays, which is false for those that the caller deletes.
  public static StackChanges withoutVolumes(StackChanges changes, List<String> deleted) {
    return changes.withChanges(
        changes.changes().stream()
            .filter(row -> !row.kind().equals(Volume.KIND.word()) || !deleted.contains(row.name()))
            .toList());
  }

  public static StackChanges send(
      CommandContext context, String stack, List<String> staying, boolean isDry) {
    var none = new TreeMap<String, Value>();
    var write =
        staying.isEmpty()
            ? new StackWrite(stack, Value.noFields())
            : new StackWrite(new StackSpecs(stack, none, none, none, none, List.of()));
    return StepExecutor.deploy(context, write.pruning(true, staying).dry(isDry));
  }

  /// @param exit code of the removals
  /// @param staying names of the services that were not removed
  public static Exit await(
      CommandContext context,
      Arguments arguments,
      List<String> stacks,
      List<String> staying,
      Exit exit) {
    var graces = new GracePeriods(context.pacer(), ConvergenceWait.timeout(arguments));
    // The services of a later deployment have other ids.
    var removed = new TreeSet<String>();
    var waited =
        ConvergenceWait.asLongAs(context, arguments)
            .extendedWhile(() -> !arguments.has("--timeout") && graces.areRunning())
            .until(
                context,
                "The tasks go on ending.",
                () -> {
                  var ending =
                      stacks.stream().flatMap(stack -> ending(context, stack, staying)).toList();
                  if (removed.isEmpty()) {
                    ending.forEach(task -> removed.add(task.serviceId()));
                  }
                  var own = ending.stream().filter(it -> removed.contains(it.serviceId())).toList();
                  graces.observe(own);
                  return own.isEmpty();
                },
                () -> {
                  throw new UserError(
                      Exit.TIMED_OUT,
                      "tasks are still ending",
                      "see `skep stack ps " + stacks.getFirst() + "`");
                });
    return waited == Exit.OK ? exit : waited;
  }

  private static Stream<Task> ending(CommandContext context, String stack, List<String> staying) {
    return context.get(TasksApi.ofStack(stack)).stream()
        .filter(task -> !task.state().isTerminal() && !staying.contains(task.serviceName()));
  }
}
