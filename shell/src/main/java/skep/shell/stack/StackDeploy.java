package skep.shell.stack;

import java.util.Locale;
import java.util.function.Predicate;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.StackSpecs;
import skep.health.DifferenceText;
import skep.model.Service;
import skep.project.files.BindWarnings;
import skep.project.image.ImagePins.Resolve;
import skep.project.stack.Stacks;
import skep.project.up.StackUpdate;
import skep.protocol.StackDocument.StackChange;
import skep.protocol.StackDocument.StackChanges;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.format.TextTable;
import skep.shell.ingress.FirewallWarnings;

/// Brings a stack in line with its compose files: `stack deploy` and `stack diff`. The leader
/// compares the whole stack with what it has, and changes all services at once or none.
public final class StackDeploy {
  static final Option RESOLVE_IMAGE =
      Option.value(
          "--resolve-image",
          "string",
          "Ask registries for the digests of images (always, changed, never; default always)");

  public static final Option REGISTRY_AUTH =
      Option.flag(
          "--with-registry-auth", "", "Send registry authentication details to swarm agents");

  public static final Option INTERRUPT =
      Option.flag(
          "--interrupt",
          "",
          "Stop a one-shot of an earlier deployment that still runs, instead of waiting for it");

  private StackDeploy() {}

  static Exit diff(CommandContext context, Arguments arguments) {
    var changes = compared(context, arguments, specs(context, arguments), true);
    show(context, changes, "WOULD");
    boolean isPending = arguments.isOn("--exit-code") && !changes.changes().isEmpty();
    return isPending ? Exit.CHANGES_PENDING : Exit.OK;
  }

  static Exit run(CommandContext context, Arguments arguments) {
    boolean isDry = arguments.isOn("--dry-run");
    var specs = specs(context, arguments);
    var changes = compared(context, arguments, specs, isDry);
    if (isDry) {
      show(context, changes, "WOULD");
      return Exit.OK;
    }
    print(context, changes);
    if (changes.changes().isEmpty()) {
      context.line("%s is as its files say".formatted(specs.stack()));
    }
    FirewallWarnings.print(context, specs.services().keySet());
    return arguments.isOn("--detach")
        ? Exit.OK
        : StackWait.await(
            context, arguments, specs.stack(), changes, false, WaitGoal.tasks(_ -> false));
  }

  private static StackSpecs specs(CommandContext context, Arguments arguments) {
    return ComposeFlags.specs(context, arguments, Stacks.checked(arguments.positional(0)));
  }

  /// @param isDry whether the leader only says what it would change
  private static StackChanges compared(
      CommandContext context, Arguments arguments, StackSpecs specs, boolean isDry) {
    var changes =
        new StackUpdate(
                resolve(arguments),
                arguments.isOn(REGISTRY_AUTH.name()),
                arguments.isOn("--prune"),
                arguments.isOn(INTERRUPT.name()),
                isDry)
            .deploy(context, specs);
    warn(context, changes);
    BindWarnings.print(context, specs.services());
    return changes;
  }

  public static void warn(CommandContext context, StackChanges changes) {
    changes.warnings().forEach(warning -> context.warn("warning: " + warning));
  }

  private static Resolve resolve(Arguments arguments) {
    var when = arguments.has("--resolve-image") ? arguments.text("--resolve-image") : "always";
    return switch (when) {
      case "always" -> Resolve.ALWAYS;
      case "changed" -> Resolve.CHANGED;
      case "never" -> Resolve.NEVER;
      default ->
          throw UserError.usage(
              "Invalid option %s for flag --resolve-image".formatted(when),
              "it is always, changed or never");
    };
  }

  /// Says what was done, in Docker's words.
  static void print(CommandContext context, StackChanges changes) {
    for (var change : changes.changes()) {
      var object = change.kind() + " " + change.name();
      switch (change.action()) {
        case StackChange.CREATE -> context.line("Creating " + object);
        case StackChange.UPDATE ->
            context.line("Updating %s (id: %s)".formatted(object, change.id()));
        case StackChange.REMOVE -> context.line("Removing " + object);
        default -> context.warn("%s stays: %s".formatted(object, change.details().getFirst()));
      }
    }
  }

  /// @param heading of the column that has the actions
  public static void show(CommandContext context, StackChanges changes, String heading) {
    show(context, changes, heading, _ -> false);
  }

  /// @param hasOrder see [DifferenceText#ofPlan]
  public static void show(
      CommandContext context,
      StackChanges changes,
      String heading,
      Predicate<StackChange> hasOrder) {
    if (changes.changes().isEmpty()) {
      context.line("nothing would change");
      return;
    }
    var lines = new TextTable(heading + "  KIND  NAME  DETAIL");
    for (var change : changes.changes()) {
      var details =
          change.kind().equals(Service.KIND.word())
              ? DifferenceText.ofPlan(change.name(), change.details(), hasOrder.test(change))
              : change.details().stream().map(DifferenceText::ofJoined).toList();
      details = details.stream().map(context.console()::difference).toList();
      var first = details.isEmpty() ? "" : details.getFirst();
      lines.row(change.action().toLowerCase(Locale.ROOT), change.kind(), change.name(), first);
      details.stream().skip(1).forEach(more -> lines.row("", "", "", more));
    }
    context.console().out().print(lines.fitted(context.console().width()));
  }
}
