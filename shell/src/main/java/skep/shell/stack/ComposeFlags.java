package skep.shell.stack;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import skep.common.TakenTerminal;
import skep.common.UserError;
import skep.common.UserError.FileTrouble;
import skep.common.WorkingDirectory;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeProject;
import skep.compose.ComposeProject.Source;
import skep.compose.ProjectOptions;
import skep.compose.StackSpecs;
import skep.project.stack.FileFaults;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;

/// Flags that name compose files, and the reader of these files. Warnings go to stderr.
public final class ComposeFlags {
  static final Option FILE =
      Option.many("--compose-file", "-c", "Path to a Compose file, or - to read from stdin");
  public static final Option ENV_FILE =
      Option.many("--env-file", "File with variables for the Compose files, instead of .env");
  public static final Option PROFILE =
      Option.many("--profile", "Services with this profile, too (default $COMPOSE_PROFILES)");

  private ComposeFlags() {}

  private static ProjectOptions options(CommandContext context, Arguments arguments) {
    var files = new ArrayList<String>();
    arguments.texts(FILE.name()).forEach(given -> files.addAll(List.of(given.split(","))));
    return ProjectOptions.of(source(context, arguments, files))
        .withEnvFiles(arguments.texts(ENV_FILE.name()));
  }

  /// These files of this machine, with the caller's directory, variables and profiles.
  public static Source source(CommandContext context, Arguments arguments, List<String> files) {
    return new Source(
        files,
        WorkingDirectory.of(context.console().environment()).toString(),
        new TreeMap<>(context.console().environment()),
        arguments.texts(PROFILE.name()),
        new LocalFiles(context.environment()));
  }

  /// The merged file.
  ///
  /// @throws UserError when the files have faults
  static ComposeProject project(CommandContext context, Arguments arguments) {
    try {
      return ComposeProject.read(options(context, arguments));
    } catch (ComposeException e) {
      throw FileFaults.refused(context, e);
    }
  }

  /// The specs of the files. Warns about everything that has no effect.
  static StackSpecs specs(CommandContext context, Arguments arguments, String stack) {
    if (!arguments.has(FILE.name())) {
      throw UserError.usage(
          "Specify a Compose file (with --compose-file)",
          "for example -c stack.yml; `skep up` finds the file by itself");
    }
    try {
      var specs = StackSpecs.read(stack, options(context, arguments));
      FileFaults.warn(context, specs.warnings());
      return specs;
    } catch (ComposeException e) {
      throw FileFaults.refused(context, e);
    }
  }

  private static final class LocalFiles implements ComposeProject.Files {
    /// More than any file that is read whole may have.
    private static final int LENGTH_MAX = 8 << 20;

    /// A project is read more than once, and a pipe gives its content only once.
    private final Map<String, Optional<byte[]>> contents = new TreeMap<>();

    private final Map<String, String> environment;

    LocalFiles(Map<String, String> environment) {
      this.environment = environment;
    }

    @Override
    public Optional<byte[]> read(String path) {
      return contents.computeIfAbsent(path, this::content);
    }

    private Optional<byte[]> content(String path) {
      try {
        if (path.equals("-")) {
          return Optional.of(bounded(TakenTerminal.stdin(environment)));
        }
        if (WorkingDirectory.isUnnameable(Path.of(path))) {
          throw UserError.invalidPath(path);
        }
        if (!Files.exists(Path.of(path))) {
          return Optional.empty();
        }
        try (var in = Files.newInputStream(Path.of(path))) {
          return Optional.of(bounded(in));
        }
      } catch (IOException e) {
        throw new IllegalArgumentException(
            isDirectory(path) ? "it is a directory" : FileTrouble.reason(e), e);
      }
    }

    private static byte[] bounded(InputStream in) throws IOException {
      var bytes = in.readNBytes(LENGTH_MAX + 1);
      if (bytes.length > LENGTH_MAX) {
        throw new IllegalArgumentException("it has more than 8 MiB");
      }
      return bytes;
    }

    @Override
    public OptionalLong size(String path) {
      try {
        return Files.isRegularFile(Path.of(path))
            ? OptionalLong.of(Files.size(Path.of(path)))
            : OptionalLong.empty();
      } catch (IOException _) {
        return OptionalLong.empty(); // Reading it reports the cause.
      }
    }

    @Override
    public boolean isDirectory(String path) {
      return Files.isDirectory(Path.of(path));
    }
  }
}
