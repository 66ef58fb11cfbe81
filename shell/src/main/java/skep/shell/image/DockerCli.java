package skep.shell.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.commons.io.FileUtils;
import skep.shell.kit.Console;
import skep.shell.kit.Exit;
import skep.shell.kit.UserError;

/// The user's own `docker` program, with its context, builder and logins, and a private directory
/// for its files.
final class DockerCli implements AutoCloseable {
  private final Console console;
  private final Path directory;
  private final Thread cleanUp = Thread.ofPlatform().unstarted(this::deleteFiles);

  /// @param output both streams
  record DockerResult(boolean isOk, String output) {}

  DockerCli(Console console) throws IOException {
    this.console = console;
    // /tmp is often in memory, and images are large.
    var parent = Path.of(console.environment().getOrDefault("TMPDIR", "/var/tmp"));
    this.directory =
        Files.isWritable(parent)
            ? Files.createTempDirectory(parent, "skep-image-")
            : Files.createTempDirectory("skep-image-");
    Runtime.getRuntime().addShutdownHook(cleanUp);
  }

  Path newFile() throws IOException {
    return Files.createTempFile(directory, "", "");
  }

  DockerResult run(String... arguments) throws IOException {
    return run(List.of(arguments), Map.of(), false);
  }

  /// @param variables added to its environment
  /// @param isShown whether it gets the terminal; then no output is returned
  DockerResult run(List<String> arguments, Map<String, String> variables, boolean isShown)
      throws IOException {
    var builder = builder(arguments);
    builder.environment().putAll(variables);
    if (isShown) {
      console.out().flush();
      return new DockerResult(await(builder.inheritIO()), "");
    }
    var output = newFile();
    boolean isOk = await(builder.redirectErrorStream(true).redirectOutput(output.toFile()));
    return new DockerResult(isOk, new String(Files.readAllBytes(output), UTF_8).strip());
  }

  /// Returns the file that `docker save` wrote.
  Path save(String image) throws IOException {
    var archive = newFile();
    var errors = newFile();
    var builder = builder(List.of("save", image));
    if (!await(builder.redirectOutput(archive.toFile()).redirectError(errors.toFile()))) {
      throw new IOException(
          "docker save: " + new String(Files.readAllBytes(errors), UTF_8).strip());
    }
    return archive;
  }

  private ProcessBuilder builder(List<String> arguments) {
    var command = new ArrayList<>(List.of(program()));
    command.addAll(arguments);
    var builder = new ProcessBuilder(command).redirectInput(Redirect.from(new File("/dev/null")));
    builder.environment().putAll(console.environment());
    return builder;
  }

  private String program() {
    return Stream.of(console.environment().getOrDefault("PATH", "").split(File.pathSeparator))
        .map(path -> new File(path.isEmpty() ? "." : path, "docker"))
        .filter(file -> file.isFile() && file.canExecute())
        .map(File::getAbsolutePath)
        .findFirst()
        .orElseThrow(
            () ->
                new UserError(
                    Exit.FAILED,
                    "the docker program is not installed on this machine",
                    "install it, or push an archive with `skep image push --input FILE NAME`"));
  }

  private static boolean await(ProcessBuilder builder) throws IOException {
    var process = builder.start();
    try {
      return process.waitFor() == 0;
    } catch (InterruptedException e) {
      process.destroy();
      throw UserError.interrupted("interrupted", "no service was changed");
    }
  }

  private void deleteFiles() {
    FileUtils.deleteQuietly(directory.toFile());
  }

  @Override
  public void close() {
    deleteFiles();
    try {
      Runtime.getRuntime().removeShutdownHook(cleanUp);
    } catch (IllegalStateException exiting) {
      // The hook finds nothing left.
    }
  }
}
