package skep.shell.stack;

import java.util.List;
import skep.client.ApiPath;
import skep.model.ClusterObject;
import skep.model.Task;
import skep.shell.kit.Arguments;
import skep.shell.kit.CommandContext;
import skep.shell.kit.Exit;
import skep.shell.kit.UserError;
import skep.shell.service.ConvergenceWait;
import skep.text.Value;

/// Removes stacks, and waits until their tasks have ended.
public final class StackRemoval {
  private StackRemoval() {}

  /// Removes everything that a stack has: it is deployed without any object.
  ///
  /// @return whether there was anything to remove
  public static boolean remove(CommandContext context, String stack) {
    var changes = StackDeploy.send(context, stack, Value.noFields(), true, false);
    StackDeploy.print(context, changes);
    return !changes.changes().isEmpty();
  }

  /// @param exit code of the removals
  public static Exit await(
      CommandContext context, Arguments arguments, List<String> stacks, Exit exit) {
    var waited =
        ConvergenceWait.asLongAs(context, arguments)
            .until(
                context,
                "The tasks go on ending.",
                () -> stacks.stream().allMatch(stack -> hasEnded(context, stack)),
                () -> {
                  throw new UserError(
                      Exit.TIMED_OUT,
                      "tasks are still ending",
                      "see `skep stack ps " + stacks.getFirst() + "`");
                });
    return waited == Exit.OK ? exit : waited;
  }

  private static boolean hasEnded(CommandContext context, String stack) {
    var label = ClusterObject.STACK_LABEL + "=" + stack;
    return context.list(Task.class, ApiPath.of("tasks").filter("label", label)).stream()
        .allMatch(task -> task.state().isTerminal());
  }
}
