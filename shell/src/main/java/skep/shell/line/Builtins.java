package skep.shell.line;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.TreeMap;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.terminal.Console;

/// The builtins of every line: `alias`, `echo`, `set`, `unalias`, `why`.
public final class Builtins {
  private final LineWords words;
  private final LastFailure lastFailure;

  public Builtins(LineWords words, LastFailure lastFailure) {
    this.words = words;
    this.lastFailure = lastFailure;
  }

  /// By name, in the order help lists them.
  public SequencedMap<String, Builtin> all() {
    var all = new TreeMap<String, Builtin>();
    add(all, "alias", "[NAME='WORDS']", "Show aliases, or define one", this::alias);
    add(all, "echo", "[WORD...]", "Print words", Builtins::echo);
    add(all, "set", "[NAME [VALUE]]", "Show settings, or change one", this::set);
    add(all, "unalias", "NAME", "Forget an alias", this::unalias);
    add(all, "why", "", "Explain the last failure", (_, console) -> why(console));
    return new LinkedHashMap<>(all);
  }

  private static void add(
      Map<String, Builtin> all, String name, String usage, String summary, Builtin.Action action) {
    all.put(name, new Builtin(name, usage, summary, action));
  }

  private int alias(List<String> arguments, Console console) {
    if (arguments.isEmpty()) {
      words.aliases().forEach((name, value) -> console.line("alias " + name + "='" + value + "'"));
      return Exit.OK.code();
    }
    for (var argument : arguments) {
      int equals = argument.indexOf('=');
      if (equals <= 0) {
        var value = words.aliases().get(argument);
        if (value == null) {
          throw UserError.usage("no alias is called " + argument, "as in: alias nls='node ls'");
        }
        console.line("alias " + argument + "='" + value + "'");
      } else {
        words.alias(argument);
      }
    }
    return Exit.OK.code();
  }

  private int unalias(List<String> arguments, Console console) {
    for (var name : arguments) {
      if (words.aliases().remove(name) == null) {
        throw UserError.usage("no alias is called " + name, "");
      }
    }
    return Exit.OK.code();
  }

  private static int echo(List<String> arguments, Console console) {
    console.line(String.join(" ", arguments));
    return Exit.OK.code();
  }

  private int set(List<String> arguments, Console console) {
    if (arguments.size() > 2) {
      throw UserError.usage("set takes a name and a value", "as in: set format json");
    }
    if (arguments.size() == 2) {
      words.set(arguments.getFirst(), arguments.getLast());
      return Exit.OK.code();
    }
    if (!arguments.isEmpty()) {
      LineWords.known(arguments.getFirst());
    }
    LineWords.SETTINGS.forEach((name, values) -> {
      if (arguments.isEmpty() || arguments.contains(name)) {
        var value = words.setting(name).orElse(values.isEmpty() ? "table" : values.getFirst());
        console.line(name + " " + value);
      }
    });
    return Exit.OK.code();
  }

  private int why(Console console) {
    console.out().print(lastFailure.explanation());
    return Exit.OK.code();
  }

  /// A word of the line itself.
  ///
  /// @param summary one line for help
  /// @param usage of its arguments
  public record Builtin(String name, String usage, String summary, Action action) {

    /// What it does.
    @FunctionalInterface
    public interface Action {
      /// @param words its arguments
      /// @return exit code
      /// @throws skep.common.UserError shown as of any command
      int run(List<String> words, Console console) throws InterruptedException;
    }
  }
}
