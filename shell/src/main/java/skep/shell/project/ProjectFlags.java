package skep.shell.project;

import java.util.List;
import skep.compose.ProjectOptions;
import skep.shell.env.SwarmVariables;
import skep.shell.kit.Arguments;
import skep.shell.kit.Command.Option;
import skep.shell.kit.CommandContext;
import skep.shell.stack.ComposeFlags;

/// Docker Compose's flags that select a project.
public final class ProjectFlags {
  public static final Option FILE =
      Option.many(
          "--file", "-f", "Compose file (default: the nearest compose.yaml, and its override)");
  public static final Option NAME =
      Option.value(
          "--project-name", "-p", "string", "Name of the stack (default: name: or the directory)");
  public static final Option DIRECTORY =
      Option.value(
          "--project-directory",
          "string",
          "Where relative paths start (default: beside the first file)");

  private ProjectFlags() {}

  /// The project with the variables that the swarm stores for it.
  ///
  /// @param services the only ones wanted; none: all
  public static ProjectOptions options(
      CommandContext context, Arguments arguments, List<String> services) {
    return new ProjectOptions(
        ComposeFlags.source(context, arguments, arguments.texts(FILE.name())),
        arguments.text(NAME.name()),
        arguments.text(DIRECTORY.name()),
        arguments.texts(ComposeFlags.ENV_FILE.name()),
        services,
        new SwarmVariables(context));
  }
}
