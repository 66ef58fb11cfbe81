package skep.shell;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.Exit;
import skep.common.UserError;
import skep.common.watch.SwarmWatch;
import skep.shell.command.CommandContext;
import skep.shell.command.CommandTable;
import skep.shell.context.DaemonEndpoint;
import skep.shell.line.Completer;
import skep.shell.line.LiveNames;
import skep.shell.line.Names;
import skep.shell.line.UserNames;
import skep.shell.names.CurrentProject;
import skep.shell.terminal.Console;

/// `skep __complete -- WORD... CURRENT`: what bash, zsh and fish ask at Tab. One candidate a line,
/// behind a tab what it is; the line `:files` where a file may stand. More is to be glued to what
/// ends with `=`.
final class ShellCompletion {
  /// The line that asks for file names.
  static final String FILES = ":files";

  private final CommandTable table;
  private final Console console;
  private final Supplier<Names> names;

  /// @param names asked for only where a name may stand
  ShellCompletion(CommandTable table, Console console, Supplier<Names> names) {
    this.table = table;
    this.console = console;
    this.names = names;
  }

  /// @param arguments a `--`, then the words, the last of them the one under the cursor
  int run(List<String> arguments) {
    var words =
        !arguments.isEmpty() && arguments.getFirst().equals("--")
            ? arguments.subList(1, arguments.size())
            : arguments;
    if (words.isEmpty()) {
      return Exit.USAGE.code();
    }
    var before = words.subList(0, words.size() - 1);
    var current = words.getLast();
    var completer = new Completer(table, new LinkedHashMap<>());
    var found =
        completer.complete(before, current, wantsNames(before, current) ? names.get() : Names.NONE);
    for (var candidate : found) {
      console.line(
          candidate.description().isEmpty()
              ? candidate.value()
              : candidate.value() + "\t" + candidate.description());
    }
    var place = new Completer.Place(before, current, 0, Completer.Wanted.WORD);
    if (found.isEmpty() && completer.wantsFile(place)) {
      console.line(FILES);
    }
    console.out().flush();
    return Exit.OK.code();
  }

  /// Names are asked for only where one may stand.
  private boolean wantsNames(List<String> before, String current) {
    if (!before.isEmpty() && before.getFirst().equals("--context")) {
      return before.size() == 1 || wantsNames(before.subList(2, before.size()), current);
    }
    boolean isFlag = current.startsWith("-") && !current.contains("=");
    int length = !before.isEmpty() && table.isNoun(before.getFirst()) ? 2 : 1;
    return !isFlag && before.size() >= length && table.find(before.subList(0, length)).isPresent();
  }

  /// Names as a daemon gives them, for a process that was started for one Tab.
  static final class DaemonNames {
    /// Counted from the start of the process. `SKEP_COMPLETION_MS` overrides it.
    private static final long TIMEOUT_MS = 400;

    /// What the JVM takes before `main`, and printing takes at the end.
    private static final long RESERVED_MS = 70;

    private static final long LEAST_MS = 50;

    private final ApiClient client;
    private final Map<String, String> environment;
    private final long startedNanos;

    /// @param startedNanos when the program began, by [System#nanoTime]: the start that the system
    ///   gives for a process can be a second too early
    DaemonNames(ApiClient client, Map<String, String> environment, long startedNanos) {
      this.client = client;
      this.environment = environment;
      this.startedNanos = startedNanos;
    }

    /// Live names, or none when the daemon takes too long or does not answer.
    Names get() {
      return inTime(() -> names(client, DaemonEndpoint.known(environment)))
          .map(names ->
              names.withStored(
                  wanted -> inTime(() -> wanted.read(client)).orElseGet(LinkedHashMap::new)))
          .orElseGet(this::contextsOnly);
    }

    private <T> Optional<T> inTime(Supplier<T> request) {
      var reading = new CompletableFuture<Optional<T>>();
      Thread.ofPlatform()
          .daemon(true)
          .name("skep-names")
          .start(() -> {
            try {
              reading.complete(Optional.of(request.get()));
            } catch (ApiException | UnreachableException _) {
              // what the command table says is offered all the same
              reading.complete(Optional.empty());
            }
          });
      try {
        return reading.get(left(), TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return Optional.empty();
      } catch (ExecutionException | TimeoutException _) {
        return Optional.empty();
      }
    }

    /// What is known without a daemon.
    private Names contextsOnly() {
      return new Names(Map.of(Names.Kind.CONTEXT, DaemonEndpoint.known(environment)));
    }

    private long left() {
      long timeout = TIMEOUT_MS;
      try {
        var own = environment.getOrDefault("SKEP_COMPLETION_MS", "");
        timeout = own.isEmpty() ? TIMEOUT_MS : Long.parseLong(own);
      } catch (NumberFormatException _) {
        // as if it were not set
      }
      long used = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedNanos);
      return Math.max(LEAST_MS, timeout - RESERVED_MS - used);
    }
  }

  /// These names, with the project of the command's directory.
  static Names inProject(Names names, CommandContext context) {
    return inProject(names, context.console().environment(), () -> stack(context));
  }

  /// @param stack asked only if no stack has the project's name, as after a rename
  static Names inProject(
      Names names, Map<String, String> environment, Supplier<Optional<String>> stack) {
    return names.withProject(() -> {
      var name = CurrentProject.name(environment);
      return name.isEmpty() || names.of(Names.Kind.STACK).containsKey(name.get())
          ? name
          : stack.get().or(() -> name);
    });
  }

  /// Empty if the daemon does not tell.
  static Optional<String> stack(CommandContext context) {
    try {
      return CurrentProject.stack(context);
    } catch (ApiException | UnreachableException | UserError _) {
      return Optional.empty();
    }
  }

  /// Names as they are now.
  ///
  /// @param contexts names of swarms, with where each is
  /// @throws ApiException when the daemon refuses
  /// @throws UnreachableException when none answers
  static Names names(ApiClient client, SequencedMap<String, String> contexts) {
    return UserNames.added(
            LiveNames.of(SwarmWatch.objects(client), contexts), () -> UserNames.read(client))
        .withStored(wanted -> wanted.read(client));
  }
}
