package skep.shell.project;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import skep.common.Exit;
import skep.common.UserError;
import skep.compose.ComposeFaults.ComposeException;
import skep.shell.command.Arguments;
import skep.shell.command.Command;
import skep.shell.command.Command.Option;
import skep.shell.command.Command.Positionals;
import skep.shell.command.CommandContext;
import skep.shell.stack.StackCommands;

/// `skep releases` and `skep rollback`: `stack revisions` and `stack rollback` for the project of
/// the working directory.
public final class ReleaseCommands {
  /// Other tools take a name or a number here. They reach the handler, whose error names the flag.
  private static final Positionals REFUSED = Positionals.any("");

  private ReleaseCommands() {}

  public static List<Command> all() {
    var revisions = StackCommands.revisions();
    var rollback = StackCommands.rollback();
    return List.of(
        over(
            revisions,
            "-p NAME selects the project",
            Command.of("releases", "List the project's releases, with commit, author and outcome")
                .examples("skep releases", "skep releases -p shop-staging")
                .changes(Command.Effect.NEVER)
                .readsProject()),
        over(
            rollback,
            "--to N selects the release and -p NAME the project;"
                + " `skep service rollback SERVICE` returns one service",
            Command.of("rollback", "Return the project to its last good release, or to another one")
                .examples("skep rollback", "skep rollback -p shop --to 3")
                .changesProject()
                .retries()));
  }

  /// @param ofStack has the flags and the handler, and takes the stack as its only argument
  /// @param hint for a call with arguments
  private static Command over(Command ofStack, String hint, Command.Builder row) {
    var selecting = Stream.of(ProjectFlags.FILE, ProjectFlags.DIRECTORY, ProjectFlags.NAME);
    return row.takes(REFUSED)
        .flags(
            Stream.concat(ofStack.options().stream(), selecting)
                .sorted(Comparator.comparing(Option::name))
                .toList())
        .runs((context, arguments) -> {
          var command = arguments.command();
          if (!arguments.positionals().isEmpty()) {
            throw UserError.usage("\"" + command.fullName() + "\" accepts no arguments", hint);
          }
          var stack = List.of(stack(context, arguments));
          return ofStack.handler().run(context, arguments.withPositionals(stack));
        });
  }

  private static String stack(CommandContext context, Arguments arguments) {
    try {
      var project = CommandProject.open(context, arguments, List.of());
      project.name().noteEarlierName();
      return project.stack();
    } catch (ComposeException e) {
      throw new UserError(
          Exit.FAILED,
          String.valueOf(e.getMessage()),
          "outside the project's directory, name the project with -p");
    }
  }
}
