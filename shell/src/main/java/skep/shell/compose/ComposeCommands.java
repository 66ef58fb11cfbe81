package skep.shell.compose;

import static java.util.Map.entry;
import static skep.shell.command.Command.Option.flag;
import static skep.shell.command.Command.Option.value;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.common.Exit;
import skep.common.UserError;
import skep.model.ComposeLabels;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.command.Failure;
import skep.shell.command.NounGrammar;
import skep.shell.command.ProjectUse;
import skep.shell.project.ProjectFlags;
import skep.shell.stack.ComposeFlags;
import skep.text.JsonText;
import skep.text.Value;

/// The table of `skep compose`, and what its commands share: global flags and exit codes.
public final class ComposeCommands {
  public static final String NOUN = "compose";

  private static final String VERSION = ComposeLabels.COMPOSE_VERSION;

  /// Compose has exit code 1 for all of these.
  private static final Set<Exit> PLAIN_FAILURES =
      Set.of(Exit.NOT_FOUND, Exit.CONFLICT, Exit.TIMED_OUT, Exit.PARTLY_FAILED);

  private static final List<Option> GLOBALS =
      List.of(
          flag("--all-resources", "", "For config: also what no service uses").situational(),
          value("--ansi", "string", "Redraw progress on a terminal (auto, never, always)")
              .situational(),
          flag("--compatibility", "", "In place, name new containers with underscores"),
          flag("--dry-run", "", "Show what would be done, and change nothing"),
          ComposeFlags.ENV_FILE,
          ProjectFlags.FILE,
          flag("--no-ansi", "", "The same as --ansi never").situational(),
          value("--parallel", "int", "Most pulls at a time, in place (default 4)"),
          ComposeFlags.PROFILE,
          value("--progress", "string", "Kind of progress (auto, tty, plain, quiet, json)"),
          ProjectFlags.DIRECTORY,
          ProjectFlags.NAME,
          flag("--verbose", "", "No effect").withoutEffect());

  private ComposeCommands() {}

  public static NounGrammar grammar() {
    return new NounGrammar(
        GLOBALS,
        Map.of("build", "--parallel", "pull", "--parallel"),
        Map.ofEntries(
            entry("bridge", "`skep compose config` prints the project"),
            entry("convert", "use `skep compose config`"),
            entry("publish", "deploy the project with `skep compose up -d`"),
            entry("watch", "run `skep compose up -d --build` after a change")));
  }

  public static List<Command> all() {
    var commands =
        List.of(
            ComposeImages.build(),
            ConfigPrinter.command(),
            ComposeExec.copy(),
            ComposeCreate.command(),
            ComposeDown.command(),
            ComposeExec.exec(),
            ComposeCopies.fetchCommand(),
            ComposeLogs.command(),
            ComposeLists.projects(),
            ComposeLists.containers(),
            ComposeImages.pull(),
            ComposeCopies.replaceCommand(),
            ComposeLifecycle.restartCommand(),
            ComposeRemove.command(),
            ComposeRun.command(),
            ComposeUp.scaleCommand(),
            ComposeSignals.killCommand(),
            ComposeSignals.pauseCommand(),
            ComposeSignals.unpauseCommand(),
            ComposeLifecycle.startCommand(),
            ComposeLifecycle.stopCommand(),
            ComposeUp.command(),
            Command.of("compose version", "Show the version of Docker Compose that skep follows")
                .flags(
                    value("--format", "-f", "string", "Format output: pretty or json"),
                    flag("--short", "", "Only the number"))
                .examples("skep compose version --short")
                .changes(Command.Effect.NEVER)
                .runs(ComposeCommands::version));
    return Stream.concat(
            Stream.of(commands, ComposeQueries.commands(), EngineCommands.commands())
                .flatMap(List::stream)
                .map(ComposeCommands::complete),
            PluginInstall.commands(VERSION).stream())
        .sorted(Comparator.comparing(Command::fullName))
        .toList();
  }

  /// Adds the global flags, without the letters that the command uses itself.
  private static Command complete(Command command) {
    var options = new ArrayList<>(command.options());
    options.removeIf(own -> GLOBALS.stream().anyMatch(all -> all.name().equals(own.name())));
    var letters = options.stream().map(Option::letter).toList();
    for (var global : GLOBALS) {
      var added = letters.contains(global.letter()) ? global.withLetter("") : global;
      // As in Compose, `ls` and `version` accept the flags that select a project.
      options.add(command.projectUse() == ProjectUse.NONE ? added.withoutEffect() : added);
    }
    options.sort(Comparator.comparing(Option::name));
    return new Command(
        command.path(),
        command.summary(),
        command.positionals(),
        options,
        command.lacking(),
        command.examples(),
        false,
        command.projectUse(),
        command.safety(),
        (context, arguments) -> run(command, context, arguments));
  }

  private static Exit run(Command command, CommandContext context, Arguments arguments) {
    ComposeArguments.checkGlobals(arguments.untracked());
    var timed = ComposeArguments.stopTimeout(arguments).map(timeout -> timeout.appliedTo(context));
    try {
      var exit =
          ComposeProgress.run(
              context,
              arguments,
              () -> {
                var shown =
                    ComposeArguments.withMessages(
                        ComposeArguments.withVariables(timed.orElse(context), arguments), command);
                var own = DockerPlugin.retrying(shown, arguments);
                DockerPlugin.requireNode(own, command);
                return command.handler().run(own, arguments);
              });
      return PLAIN_FAILURES.contains(exit) ? Exit.FAILED : exit;
    } catch (UserError e) {
      var plain = new UserError(Exit.FAILED, String.valueOf(e.getMessage()), e.hint());
      plain.setStackTrace(e.getStackTrace());
      throw PLAIN_FAILURES.contains(e.exit()) ? plain : e;
    } catch (ApiException e) {
      var failure = Failure.of(e);
      if (!PLAIN_FAILURES.contains(failure.exit())) {
        throw e;
      }
      failure.show(context.console(), false);
      return Exit.FAILED;
    }
  }

  /// Runs another command in place of the called one, with the same flags.
  static Exit call(
      Command other, CommandContext context, Arguments arguments, List<String> positionals) {
    var forwarded =
        new Arguments(complete(other), arguments.values(), positionals, arguments.read());
    return other.handler().run(context, forwarded);
  }

  private static Exit version(CommandContext context, Arguments arguments) {
    var format = ComposeArguments.choice(arguments, "--format", "pretty", "json");
    if (arguments.isOn("--short")) {
      context.line(VERSION);
    } else if (format.equals("json")) {
      context.line(JsonText.write(Value.noFields().with("version", "v" + VERSION)));
    } else {
      context.line("Docker Compose version v%s (emulated by skep)".formatted(VERSION));
    }
    return Exit.OK;
  }
}
