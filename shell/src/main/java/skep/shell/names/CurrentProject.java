package skep.shell.names;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import skep.common.UserError.FileTrouble;
import skep.common.WorkingDirectory;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject;
import skep.compose.ComposeProject.Source;
import skep.compose.ProjectOptions;
import skep.project.data.ProjectName;
import skep.project.data.VolumeCensus;
import skep.shell.command.CommandContext;

/// The project that `skep up` without flags would deploy from the working directory. Reads only as
/// much of its files as the name needs.
public final class CurrentProject {
  private static final String NAME_VARIABLE = "COMPOSE_PROJECT_NAME";

  private CurrentProject() {}

  /// Compose's name for it. Asks no daemon.
  ///
  /// @return empty outside a project, and if its files do not tell the name
  public static Optional<String> name(Map<String, String> environment) {
    var given = environment.getOrDefault(NAME_VARIABLE, "");
    if (!given.isEmpty()) {
      return Optional.of(given).filter(ComposeApp.normalized(given)::equals);
    }
    if (WorkingDirectory.isUnnameable(WorkingDirectory.of(environment))) {
      return Optional.empty(); // The search would find a project above it.
    }
    try {
      return Optional.of(ProjectName.inCompose(options(environment)));
    } catch (ComposeException _) {
      return Optional.empty();
    }
  }

  /// The name of its stack. That differs from [#name] if the project was deployed under an earlier
  /// name, and has kept it. The stack need not exist.
  public static Optional<String> stack(CommandContext context) {
    var environment = context.console().environment();
    var name = name(environment);
    if (name.isEmpty() || !environment.getOrDefault(NAME_VARIABLE, "").isEmpty()) {
      return name;
    }
    try {
      var project = new ProjectName(context, options(environment));
      project.followQuietly(VolumeCensus.read(context));
      return Optional.of(project.stack());
    } catch (ComposeException _) {
      return Optional.empty(); // The files have just changed.
    }
  }

  /// Its directory; empty if a variable names it, and there is no Compose file.
  static Optional<Path> directory(Map<String, String> environment) {
    return ComposeApp.directory(options(environment)).map(Path::of);
  }

  /// The options that select it.
  public static ProjectOptions options(Map<String, String> environment) {
    return ProjectOptions.of(
        new Source(
            List.of(),
            WorkingDirectory.of(environment).toString(),
            new TreeMap<>(environment),
            List.of(),
            new RegularFiles()));
  }

  /// Leaves standard input and pipes alone: they would block, or be empty for the command.
  private static final class RegularFiles implements ComposeProject.Files {
    private static final int LENGTH_MAX = 8 << 20;

    @Override
    public Optional<byte[]> read(String path) {
      if (size(path).isEmpty()) {
        return Optional.empty();
      }
      try (var in = Files.newInputStream(Path.of(path))) {
        return Optional.of(in.readNBytes(LENGTH_MAX));
      } catch (IOException e) {
        throw new IllegalArgumentException(FileTrouble.reason(e), e);
      }
    }

    @Override
    public OptionalLong size(String path) {
      try {
        return path.startsWith("/") && Files.isRegularFile(Path.of(path))
            ? OptionalLong.of(Files.size(Path.of(path)))
            : OptionalLong.empty();
      } catch (IOException | InvalidPathException _) {
        return OptionalLong.empty();
      }
    }
  }
}
