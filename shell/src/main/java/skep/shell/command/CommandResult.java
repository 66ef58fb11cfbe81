package skep.shell.command;

import java.util.List;
import java.util.Optional;
import skep.common.Exit;
import skep.common.UserError;
import skep.shell.command.Command.Option;
import skep.shell.terminal.Console;
import skep.text.JsonText;
import skep.text.Value;

/// The single object that `up`, `rollback`, `backup` and `why` print for `--format json`. The
/// handler adds facts as it learns them, so that the object is true whenever the command ends.
/// Thread-safe, because another thread prints it after a signal.
public final class CommandResult {
  private static final String FLAG = "--format";
  public static final Option OF_UP = format("the release, its verdict and the URLs");
  public static final Option OF_ROLLBACK = format("the release and its verdict");
  public static final Option OF_BACKUP = format("each volume's backup");
  public static final Option OF_WHY = format("the health and its reasons");
  private static final List<Option> FORMATS = List.of(OF_UP, OF_ROLLBACK, OF_BACKUP, OF_WHY);

  /// Nothing if no object was asked for, or after it was printed.
  private Value fields = Value.nothing();

  private Optional<Failure> failure = Optional.empty();

  private static Option format(String content) {
    return Option.value(FLAG, "string", "json: print one object with ".concat(content));
  }

  /// The result of a command that has done nothing yet; empty if the command has no result.
  public static Optional<CommandResult> of(Command command) {
    return command.option(FLAG).filter(FORMATS::contains).map(CommandResult::of);
  }

  private static CommandResult of(Option format) {
    var none = Value.ofTexts(List.of());
    var result = new CommandResult();
    result.fields = Value.noFields();
    if (format.equals(OF_BACKUP)) {
      return result.put("Volumes", none);
    } else if (format.equals(OF_WHY)) {
      return result.put("Reasons", none);
    }
    result.put("Verdict", ReleaseReport.CommandVerdict.NOT_DEPLOYED.value()).put("Changed", none);
    return format.equals(OF_UP) ? result.put("URLs", none) : result;
  }

  public static void refuseOtherFormats(Arguments arguments) {
    for (var format : arguments.texts(FLAG)) {
      if (!format.equals("json") && of(arguments.command()).isPresent()) {
        throw UserError.usage(
            "invalid value \"%s\" for --format".formatted(format),
            "use json, or leave the flag out");
      }
    }
  }

  /// Whether the object will be printed. If not, callers can skip the requests that only fill it
  /// in.
  public synchronized boolean isWanted() {
    return fields.isPresent();
  }

  public synchronized Value get(String name) {
    return fields.get(name);
  }

  public synchronized CommandResult put(String name, Value value) {
    fields = isWanted() ? fields.with(name, value) : fields;
    return this;
  }

  /// The last failure becomes the object's `Error` and `Hint`.
  public synchronized void fail(Failure cause) {
    failure = Optional.of(cause);
  }

  /// Only the first call prints.
  public synchronized void print(Console console, int exit) {
    put("ExitCode", Value.of(exit));
    if (exit != Exit.OK.code() && exit != Exit.CHANGES_PENDING.code()) {
      // A signal's exit code is 128 plus its number.
      var unexplained = exit > 128 ? Exit.INTERRUPTED : Exit.FAILED;
      put("Error", Value.of(failure.map(Failure::fullMessage).orElse(unexplained.id())));
      put("Hint", Value.of(failure.map(Failure::hint).orElse("")));
    }
    if (fields instanceof Value.Fields object) {
      console.err().flush();
      console.data(JsonText.writeSorted(object) + "\n");
      console.out().flush();
    }
    fields = Value.nothing();
  }
}
