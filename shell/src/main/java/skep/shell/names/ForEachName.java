package skep.shell.names;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import skep.client.ApiException;
import skep.common.ApiWrite;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.command.Arguments;
import skep.shell.command.CommandContext;
import skep.shell.command.Failure;
import skep.shell.terminal.Console;

/// Does one thing to several objects: a failure with one does not keep the others from being done.
public final class ForEachName {
  private ForEachName() {}

  /// Shows each failure on stderr. Returns the failures' own exit code when all failed alike,
  /// [Exit#PARTLY_FAILED] when some did not fail.
  public static Exit run(Console console, List<String> names, Consumer<String> action) {
    return run(console, false, names, action);
  }

  /// Deletes each object that a command was given, and prints its name.
  public static Exit delete(
      CommandContext context, Arguments arguments, Function<String, ApiWrite<?>> removal) {
    return run(
        context.console(),
        arguments.positionals(),
        name -> {
          context.send(removal.apply(name));
          context.line(name);
        });
  }

  /// The same for a command that shows something.
  ///
  /// @param isJson whether failures are reported in JSON, too
  public static Exit run(
      Console console, boolean isJson, List<String> names, Consumer<String> action) {
    var failures = new ArrayList<Failure>();
    for (var name : names) {
      try {
        action.accept(name);
      } catch (ApiException e) {
        failures.add(Failure.of(e));
      } catch (UserError e) {
        failures.add(Failure.of(e));
      }
    }
    if (failures.isEmpty()) {
      return Exit.OK;
    }
    failures.forEach(failure -> failure.show(console, isJson));
    if (failures.size() < names.size()) {
      return Exit.PARTLY_FAILED;
    }
    var exits = EnumSet.noneOf(Exit.class);
    failures.forEach(failure -> exits.add(failure.exit()));
    return exits.size() == 1 ? exits.iterator().next() : Exit.FAILED;
  }
}
