package skep.shell.project;

import static skep.shell.command.Command.Option.flag;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeFaults.Fault;
import skep.model.ProjectVariables;
import skep.project.env.DeployedProject;
import skep.project.env.SwarmVariables;
import skep.project.stack.FileFaults;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.format.Listing;
import skep.shell.output.OutputFlags;
import skep.shell.service.ConvergenceWait;
import skep.shell.stack.ComposeFlags;
import skep.shell.stack.StackDeploy;
import skep.text.Value;

/// `skep env ...`: the variables that the swarm keeps for a project. No message repeats an argument
/// that may be a value.
public final class EnvCommands {
  private static final Option VALUES = flag("--show-values", "", "Show the values too");

  private static final List<Option> CHANGE_FLAGS =
      List.of(
          flag("--dry-run", "", "Show which services would change, and change nothing"),
          ProjectFlags.FILE,
          StackDeploy.INTERRUPT,
          flag("--no-wait", "", "Exit without waiting for the services"),
          ProjectFlags.DIRECTORY,
          ProjectFlags.NAME,
          ConvergenceWait.QUIET,
          UpFlags.TIMEOUT);

  private EnvCommands() {}

  public static List<Command> all() {
    return List.of(
        Command.of("env import", "Store the variables of a file like .env, or of - for stdin")
            .takes(Positionals.one("FILE"))
            .flags(CHANGE_FLAGS)
            .examples("skep env import .env", "skep env import -p shop-staging staging.env")
            .changesProject()
            .retries()
            .runs(EnvCommands::runImport),
        Command.of("env ls", "List the project's variables, and the services that use them")
            .flags(
                ProjectFlags.FILE,
                OutputFlags.FORMAT,
                ProjectFlags.DIRECTORY,
                ProjectFlags.NAME,
                flag("--quiet", "-q", "Only display names"),
                VALUES)
            .examples("skep env ls", "skep env ls -p shop --show-values")
            .readsProject()
            .changes(Command.Effect.NEVER)
            .runs(EnvCommands::runLs),
        Command.of("env rm", "Remove variables, and update the services that use them")
            .takes(Positionals.some("NAME [NAME...]"))
            .flags(CHANGE_FLAGS)
            .examples("skep env rm DEBUG")
            .changesProject()
            .retries()
            .runs(EnvCommands::runRm),
        Command.of("env set", "Store variables and update their services; a NAME alone reads stdin")
            .takes(Positionals.some("NAME[=VALUE] [NAME=VALUE...]"))
            .flags(CHANGE_FLAGS)
            .examples("skep env set LOG_LEVEL=debug", "skep env set -p shop DB_PASSWORD")
            .changesProject()
            .retries()
            .secretWords()
            .runs(EnvCommands::runSet));
  }

  private static String stack(CommandContext context, Arguments arguments) {
    checkProject(arguments.text(ProjectFlags.NAME.name()));
    CommandProject project;
    try {
      project = CommandProject.open(context, arguments, List.of());
    } catch (ComposeException e) {
      throw new UserError(
          Exit.FAILED,
          String.valueOf(e.getMessage()),
          "outside the project's directory, name the project with -p");
    }
    checkProject(project.stack());
    project.name().noteEarlierName();
    return project.stack();
  }

  private static void checkProject(String name) {
    if (!name.equals(ComposeApp.normalized(name))) {
      throw UserError.usage(
          "invalid project name \"%s\"".formatted(name),
          "a project's name has only lower-case letters, digits, - and _");
    }
  }

  private static Exit runSet(CommandContext context, Arguments arguments) {
    var words = arguments.positionals();
    if (words.size() > 1 && words.stream().anyMatch(word -> !word.contains("="))) {
      throw UserError.usage(
          "each of several variables needs the form NAME=VALUE",
          "quote a value with spaces; `skep env set NAME` reads one value from stdin");
    }
    words.forEach(word -> checkName(word.split("=", 2)[0]));
    var stack = stack(context, arguments);
    var values = new TreeMap<String, String>();
    for (var word : words) {
      var parts = word.split("=", 2);
      values.put(parts[0], parts.length == 2 ? parts[1] : typed(context, word));
    }
    return new EnvUpdate(context, arguments, stack).run(values, List.of());
  }

  private static void checkName(String name) {
    if (!ProjectVariables.isName(name)) {
      throw UserError.usage(
          "a variable's name has only letters, digits and _ . -", "write NAME=VALUE");
    }
    if (ProjectVariables.isSetting(name)) {
      throw UserError.usage(
          name + " is a setting of Compose itself, and the swarm does not store such settings",
          "keep it in .env or in the environment");
    }
  }

  /// An empty input is more often a failed pipe than an empty value.
  private static String typed(CommandContext context, String name) {
    var keyboard = context.console().keyboard();
    var value =
        keyboard.isAttended()
            ? new String(keyboard.secret("Value of " + name + ": "))
            : keyboard.pipedText().replaceFirst("\r?\n\\z", "");
    if (value.isEmpty()) {
      throw UserError.usage(
          "no value was given for " + name, "for an empty value: skep env set " + name + "=");
    }
    if (value.indexOf('\ufffd') >= 0) {
      throw UserError.usage("the value of " + name + " is not UTF-8 text", "encode it with base64");
    }
    return value;
  }

  private static Exit runRm(CommandContext context, Arguments arguments) {
    arguments.positionals().forEach(EnvCommands::checkName);
    return new EnvUpdate(context, arguments, stack(context, arguments))
        .run(new TreeMap<>(), List.copyOf(new TreeSet<>(arguments.positionals())));
  }

  private static Exit runImport(CommandContext context, Arguments arguments) {
    var stack = stack(context, arguments);
    var warnings = new ArrayList<Fault>();
    SortedMap<String, String> values;
    try {
      values =
          ComposeApp.variablesOf(
              ComposeFlags.source(context, arguments, List.of()),
              arguments.positional(0),
              new SwarmVariables(context).of(stack),
              warnings);
    } catch (ComposeException e) {
      throw FileFaults.refused(context, e);
    }
    FileFaults.warn(context, warnings);
    var settings = values.keySet().stream().filter(ProjectVariables::isSetting).toList();
    if (!settings.isEmpty()) {
      context.warn(
          "warning: the swarm does not store Compose's own settings, so set these on each machine that deploys: "
              + String.join(", ", settings));
      values.keySet().removeIf(ProjectVariables::isSetting);
    }
    if (values.isEmpty()) {
      throw new UserError(
          Exit.FAILED, "there is no variable to store", "each line has the form NAME=VALUE");
    }
    return new EnvUpdate(context, arguments, stack).run(values, List.of());
  }

  private static Exit runLs(CommandContext context, Arguments arguments) {
    var project = DeployedProject.read(context, stack(context, arguments));
    var kept = project.kept();
    var values = new TreeMap<>(project.variables().values());
    kept.forEach((name, it) -> values.put(name, it.value()));
    Function<String, String> source =
        name ->
            Optional.ofNullable(kept.get(name))
                .map(it -> it.file().isEmpty() ? "the environment" : it.file())
                .orElse("");
    var names =
        Listing.of(values.keySet())
            .column("Name", name -> name)
            .column("UsedBy", "USED BY", name -> String.join(", ", project.usersOf(name)));
    var listing =
        kept.isEmpty()
            ? names.field("KeptFrom", _ -> Value.of(""))
            : names.column("KeptFrom", "KEPT FROM", source);
    OutputFlags.list(
        context,
        arguments,
        arguments.isOn(VALUES.name())
            ? listing.column("Value", name -> values.getOrDefault(name, ""))
            : listing);
    if (!values.isEmpty()
        && Stream.of(VALUES.name(), "--quiet", "--format").noneMatch(arguments::has)) {
      context.warn("note: --show-values shows the values too");
    }
    if (!values.isEmpty() && !project.withoutSource().isEmpty()) {
      context.warn(
          "note: the swarm does not know which variables are used by %s; the next `skep up` records that"
              .formatted(String.join(", ", project.withoutSource())));
    }
    return Exit.OK;
  }
}
