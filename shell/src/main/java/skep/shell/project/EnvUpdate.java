package skep.shell.project;

import java.util.List;
import java.util.SortedMap;
import skep.common.Exit;
import skep.common.UserError;
import skep.project.up.VariableUpdate;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.stack.StackDeploy;
import skep.shell.stack.StackWait;
import skep.shell.stack.WaitGoal;
import skep.shell.terminal.LiveTable;

/// Changes a project's variables together with the services that use them, and waits for these.
record EnvUpdate(CommandContext context, Arguments arguments, String stack) {
  Exit run(SortedMap<String, String> set, List<String> removed) {
    var sent =
        new VariableUpdate(
                stack,
                set,
                removed,
                arguments.isOn(StackDeploy.INTERRUPT.name()),
                UpFlags.strictly(arguments),
                isDry())
            .send(context);
    var names = String.join(", ", set.isEmpty() ? removed : set.keySet());
    var verb =
        set.isEmpty()
            ? isDry() ? "would remove %s from %s" : "removed %s from %s"
            : isDry() ? "would store %s for %s" : "stored %s for %s";
    context.line(verb.formatted(names, stack));
    if (!sent.changes().changes().isEmpty()) {
      StackDeploy.show(context, sent.changes(), isDry() ? "WOULD" : "PLAN");
    } else if (!sent.specs().services().isEmpty()) {
      context.line("no service changes");
    }
    sent.notes().forEach(note -> context.warn("note: " + note));
    StackDeploy.warn(context, sent.changes());
    if (isDry() || arguments.isOn("--no-wait") || sent.specs().services().isEmpty()) {
      return Exit.OK;
    }
    try {
      return context.withLiveTable(
          arguments,
          live ->
              LiveTable.conclude(
                  live.console(),
                  StackWait.await(
                      live,
                      UpRun.withTimeout(arguments, arguments.duration("--timeout")),
                      stack,
                      sent.changes(),
                      !arguments.has("--timeout"),
                      WaitGoal.verdict()),
                  stack + " was updated"));
    } catch (UserError e) {
      context.warn(
          "note: a rollback does not undo the change of %s; use `skep env set` to undo it"
              .formatted(names));
      throw e;
    }
  }

  private boolean isDry() {
    return arguments.isOn("--dry-run");
  }
}
