package skep.shell.command;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.command.Command.Option;
import skep.shell.terminal.Console;

/// `--require-quorum`, which may stand before a command or among its flags, and its variable.
public final class QuorumFlag {
  static final String NAME = "--require-quorum";
  static final Option OPTION =
      Option.flag(NAME, "", "Exit with 6 if no leader confirmed the output (default in a pipe)");
  private static final String VARIABLE = "SKEP_REQUIRE_QUORUM";

  private QuorumFlag() {}

  /// A command line, and the console that it runs with.
  public record LineAndConsole(List<String> words, Console console) {}

  /// Replaces the flag before a command by the variable, which all lines of a script inherit.
  public static LineAndConsole leading(List<String> words, Console console) {
    for (int i = 0; i < words.size() && words.get(i).startsWith("-"); i++) {
      if (words.get(i).matches(NAME + "(=true|=false)?")) {
        var rest = new ArrayList<>(words);
        rest.remove(i);
        var environment = new TreeMap<>(console.environment());
        environment.put(VARIABLE, words.get(i).endsWith("=false") ? "0" : "1");
        return leading(rest, console.withEnvironment(environment));
      }
      for (var global : CommandTable.GLOBALS) {
        if (!global.isSwitch() && List.of(global.name(), global.letter()).contains(words.get(i))) {
          i++;
          break;
        }
      }
    }
    return new LineAndConsole(words, console);
  }

  /// Checks a command that has ended. A command that may write keeps its exit code, because code 6
  /// means that nothing was done, and because a recovery has to read stale state.
  ///
  /// Without the flag and the variable, only a success becomes an error, and only if a program
  /// reads the output, because a program does not see the warning.
  ///
  /// @throws UserError if the command has used stale state although a quorum is required
  public static void check(CommandContext context, Arguments arguments, boolean isSuccess) {
    var stale = context.api().staleness();
    if (stale.isEmpty() || arguments.command().safety().effect() != Command.Effect.NEVER) {
      return;
    }
    var variable = context.environment().getOrDefault(VARIABLE, "");
    var wish = arguments.has(NAME) ? arguments.text(NAME) : variable;
    boolean isForProgram = !context.console().isForPerson() || context.result().isWanted();
    if (wish.isEmpty() ? isSuccess && isForProgram : !wish.matches("0|false")) {
      throw new UserError(
          Exit.NO_LEADER,
          "the state may be out of date, because the swarm has " + stale.get().why(),
          "`skep swarm status` shows which managers are missing; --require-quorum=false accepts such state");
    }
  }
}
