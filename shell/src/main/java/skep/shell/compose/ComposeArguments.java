package skep.shell.compose;

import static java.nio.charset.StandardCharsets.UTF_8;
import static skep.shell.command.Command.Option.value;

import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.project.image.HostWork;
import skep.project.up.UnderscoreNames;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.project.StopTimeout;
import skep.shell.terminal.Console;
import skep.text.GoDuration;

/// Flags that several commands of Compose have, and their translation into skep's.
final class ComposeArguments {
  static final Option INDEX = value("--index", "int", "Number of the replica");
  static final Option STOP_TIMEOUT =
      value("--timeout", "-t", "int", "Seconds until SIGKILL, in place of stop_grace_period");
  static final Option WAIT_TIMEOUT = value("--wait-timeout", "int", "Longest wait, in seconds");

  private ComposeArguments() {}

  static void checkGlobals(Arguments arguments) {
    var _ = choice(arguments, "--ansi", "auto", "never", "always");
    var _ = choice(arguments, "--progress", "auto", "tty", "plain", "quiet", "json");
    var _ = arguments.parsed("--parallel", Integer::parseInt);
  }

  static Optional<StopTimeout> stopTimeout(Arguments arguments) {
    return StopTimeout.of(arguments, STOP_TIMEOUT.name());
  }

  /// @param words the first is the default
  static String choice(Arguments arguments, String flag, String... words) {
    return arguments
        .parsed(
            flag,
            text -> {
              if (!List.of(words).contains(text)) {
                throw new IllegalArgumentException("valid: " + String.join(", ", words));
              }
              return text;
            })
        .orElse(words[0]);
  }

  static boolean isDry(Arguments arguments) {
    return arguments.isOn("--dry-run");
  }

  static Arguments with(Arguments arguments, String flag, String value) {
    return arguments.with(flag, List.of(value));
  }

  static Optional<Duration> waitTimeout(Arguments arguments) {
    return arguments
        .count(WAIT_TIMEOUT.name())
        .filter(seconds -> seconds > 0)
        .map(Duration::ofSeconds);
  }

  /// The arguments for one of skep's commands, whose `--timeout` limits the wait.
  static Arguments forSkep(Arguments arguments, List<String> positionals) {
    var values = new TreeMap<>(arguments.values());
    values.remove(STOP_TIMEOUT.name());
    waitTimeout(arguments)
        .ifPresent(limit -> values.put("--timeout", List.of(GoDuration.format(limit))));
    return new Arguments(arguments.command(), values, positionals, arguments.read());
  }

  /// Whether the builder and Docker's client are to show no progress, which is never JSON.
  static boolean isQuiet(Arguments arguments) {
    return arguments.isOn("--quiet")
        || List.of("quiet", "json").contains(arguments.text("--progress"));
  }

  /// Passes on the flags that stand for variables of Compose and of the builder.
  static CommandContext withVariables(CommandContext context, Arguments arguments) {
    var console = context.console();
    var environment = new TreeMap<>(console.environment());
    if (arguments.isOn("--compatibility")) {
      environment.put(UnderscoreNames.VARIABLE, "true");
    }
    arguments.texts("--parallel").stream()
        .filter(limit -> !limit.startsWith("-"))
        .forEach(limit -> environment.put(HostWork.LIMIT, limit));
    arguments
        .parsed("--builder", text -> text)
        .ifPresent(it -> environment.put("BUILDX_BUILDER", it));
    return context.with(console.withEnvironment(environment));
  }

  /// With `--progress json`, warnings are JSON too, unless a container writes to the same stream.
  static CommandContext withMessages(CommandContext context, Command command) {
    var console = context.console();
    var messages = ComposeProgress.messages();
    if (messages.isEmpty() || List.of("exec", "run").contains(command.path().getLast())) {
      return context;
    }
    return context.with(
        new Console(
            console.out(),
            messages.get(),
            console.isTerminal(),
            console.environment(),
            console.keyboard()));
  }

  /// Compose prints progress on stderr, so that stdout has only what containers print.
  static CommandContext progress(CommandContext context, Arguments arguments) {
    var console = context.console();
    var kind = arguments.text("--progress");
    var ansi = arguments.isOn("--no-ansi") ? "never" : arguments.text("--ansi");
    boolean isSilent = kind.equals("quiet") || arguments.isOn("--quiet");
    boolean isPlain = isQuiet(arguments) || kind.equals("plain") || ansi.equals("never");
    var err = ComposeProgress.messages().orElse(console.err());
    return context.with(
        new Console(
            isSilent ? new PrintStream(OutputStream.nullOutputStream(), false, UTF_8) : err,
            err,
            (console.isTerminal() || kind.equals("tty") || ansi.equals("always")) && !isPlain,
            console.environment(),
            console.keyboard()));
  }
}
