package skep.shell.dispatch;

import java.util.function.Supplier;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;

/// Replaces short names by full ones before a command runs.
@FunctionalInterface
public interface NameResolver {
  NameResolver NONE = (_, arguments) -> new Resolved(arguments, () -> "");

  /// @throws UserError if the command needs a full name
  Resolved resolve(CommandContext context, Arguments arguments);

  /// @param hint for a command that then does not find something; empty: none
  record Resolved(Arguments arguments, Supplier<String> hint) {}
}
