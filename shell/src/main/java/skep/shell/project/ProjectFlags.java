package skep.shell.project;

import skep.shell.command.Command.Option;

/// Docker Compose's flags that select a project.
public final class ProjectFlags {
  public static final Option FILE =
      Option.many(
          "--file", "-f", "Compose file (default: the nearest compose.yaml, and its override)");
  public static final Option NAME =
      Option.value(
          "--project-name",
          "-p",
          "string",
          "Name of the project (default: name: or the directory)");
  public static final Option DIRECTORY =
      Option.value(
          "--project-directory",
          "string",
          "Where relative paths start (default: beside the first file)");

  private ProjectFlags() {}
}
