package skep.project.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.Stream;
import skep.base.Directories;
import skep.base.ProcessResult;
import skep.base.Subprocess;
import skep.common.Exit;
import skep.common.PlanContext;
import skep.common.ProjectContext;
import skep.common.ReadingProgram;
import skep.common.UserError;

/// The user's own `docker` program, with its context, builder and logins, and a private directory
/// for its files. The files and the temporary names of images are removed at the end, also after a
/// signal.
public final class DockerCli implements AutoCloseable {
  static final Duration CALL_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration REMOVAL_TIMEOUT = Duration.ofSeconds(20);

  private final List<String> temporaryNames = new ArrayList<>();
  private final Map<String, String> overrides = new TreeMap<>();
  private final ProjectContext context;
  private final Path directory;
  private final Thread cleanUp = Thread.ofPlatform().unstarted(this::removeTemporaries);

  /// @param output both streams
  record DockerResult(boolean isOk, String output) {}

  public DockerCli(ProjectContext context) throws IOException {
    this.context = context;
    // /tmp is often in memory, and images are large.
    var parent = Path.of(context.environment().getOrDefault("TMPDIR", "/var/tmp"));
    this.directory =
        Files.isWritable(parent)
            ? Files.createTempDirectory(parent, "skep-image-")
            : Files.createTempDirectory("skep-image-");
    Runtime.getRuntime().addShutdownHook(cleanUp);
  }

  /// Sets these environment variables for all later `docker` calls, overriding the user's values.
  void override(Map<String, String> variables) {
    overrides.putAll(variables);
  }

  Map<String, String> environment() {
    var all = new TreeMap<>(context.environment());
    all.putAll(overrides);
    return all;
  }

  public Path newFile() throws IOException {
    return Files.createTempFile(directory, "", "");
  }

  DockerResult run(String... arguments) throws IOException {
    return run(List.of(arguments), Map.of(), false);
  }

  /// @param variables added to its environment
  /// @param isShown whether it gets the terminal; then no output is returned
  DockerResult run(List<String> arguments, Map<String, String> variables, boolean isShown)
      throws IOException {
    var docker = docker(arguments).environment(variables);
    if (isShown) {
      context.ui().flush();
    }
    var result = await(isShown ? docker.inheritStreams() : docker.mergeStderr());
    return new DockerResult(result.isOk(), result.stdout().strip());
  }

  /// Prints each line of its output at once, and returns the last. Several may run at a time.
  DockerResult follow(List<String> arguments, Map<String, String> variables, String prefix)
      throws IOException {
    return follow(
        arguments,
        variables,
        line -> {
          synchronized (this) {
            context.ui().line(prefix + line);
            context.ui().flush();
          }
        });
  }

  /// Passes each line of its output to `reader`, and returns the last.
  DockerResult follow(
      List<String> arguments, Map<String, String> variables, Consumer<String> reader)
      throws IOException {
    var process =
        docker(arguments).environment(variables).stdin(Subprocess.NO_INPUT).mergeStderr().start();
    try (var lines = process.inputReader(UTF_8)) {
      var last = "";
      for (var line = lines.readLine(); line != null; line = lines.readLine()) {
        last = line.isBlank() ? last : line;
        reader.accept(line);
      }
      return new DockerResult(process.waitFor() == 0, last);
    } catch (InterruptedException e) {
      throw UserError.interrupted("interrupted", "no service was changed");
    } finally {
      Subprocess.kill(process, Duration.ofSeconds(1));
    }
  }

  String imageId(String name) throws IOException {
    var result = await(docker(List.of("image", "inspect", "--format", "{{.Id}}", "--", name)));
    if (!result.isOk()) {
      throw new IOException(result.stderr().strip());
    }
    return result.stdout().strip();
  }

  /// Returns the standard output of a short call that must succeed.
  String output(String... arguments) throws IOException {
    var result = runWithin(CALL_TIMEOUT, arguments);
    if (!result.isOk()) {
      throw new IOException("docker %s: %s".formatted(arguments[0], result.why()));
    }
    return result.stdout().strip();
  }

  /// Runs without content trust, which would ask a notary about temporary names.
  ProcessResult runWithin(Duration timeout, String... arguments) throws IOException {
    return await(
        docker(List.of(arguments))
            .environment(Map.of("DOCKER_CONTENT_TRUST", "0"))
            .timeout(timeout));
  }

  /// Loads a small archive.
  void load(Path archive) throws IOException {
    var load = docker(List.of("load")).stdin(Redirect.from(archive.toFile()));
    var result = await(load.timeout(CALL_TIMEOUT));
    if (!result.isOk()) {
      throw new IOException("docker load: " + result.why());
    }
  }

  /// An unused name for an image.
  synchronized String temporaryName(String repository) {
    temporaryNames.add(repository + ":" + UUID.randomUUID());
    return temporaryNames.getLast();
  }

  /// Lets `docker save` write to a file, and returns the file.
  Path save(String image, Path archive) throws IOException {
    var result = await(docker(List.of("save", image)).stdout(Redirect.to(archive.toFile())));
    if (!result.isOk()) {
      throw new IOException("docker save: " + result.stderr().strip());
    }
    return archive;
  }

  private Subprocess docker(List<String> arguments) {
    var program =
        requireInstalled("install it, or push an archive with `skep image push --input FILE NAME`");
    var command = new ArrayList<>(List.of(program));
    command.addAll(arguments);
    return Subprocess.of(command).environment(environment()).noTimeout();
  }

  boolean isInstalled() {
    return find(context).isPresent();
  }

  boolean hasImage(String name) {
    return inspect(context, name).isPresent();
  }

  /// Returns the image if this machine has it. That needs no private directory.
  static Optional<InspectedImage> inspect(PlanContext context, String name) {
    var inspect = find(context).map(it -> ReadingProgram.of(List.of(it, "image", "inspect", name)));
    if (inspect.isEmpty()) {
      return Optional.empty();
    }
    try {
      var result = await(inspect.get().environment(context.environment()).noTimeout());
      return result.isOk() ? Optional.of(InspectedImage.of(result.stdout())) : Optional.empty();
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private static Optional<String> find(PlanContext context) {
    return Stream.of(context.environment().getOrDefault("PATH", "").split(File.pathSeparator))
        .map(path -> new File(path.isEmpty() ? "." : path, "docker"))
        .filter(file -> file.isFile() && file.canExecute())
        .map(File::getAbsolutePath)
        .findFirst();
  }

  /// @return the path of the program
  String requireInstalled(String hint) {
    return find(context)
        .orElseThrow(() ->
            new UserError(
                Exit.FAILED, "the docker program is not installed on this machine", hint));
  }

  private static ProcessResult await(Subprocess docker) throws IOException {
    try {
      return docker.run().requireExit();
    } catch (InterruptedException e) {
      throw UserError.interrupted("interrupted", "no service was changed");
    }
  }

  /// The result of work on another thread, or its failure.
  static <T> T await(Future<T> work) throws IOException {
    try {
      return work.get();
    } catch (InterruptedException e) {
      throw UserError.interrupted("interrupted", "no service was changed");
    } catch (ExecutionException e) {
      switch (e.getCause()) {
        case IOException failure -> throw failure;
        case RuntimeException failure -> throw failure;
        case null, default -> throw new IllegalStateException(e);
      }
    }
  }

  /// Deletes a file of [#newFile], and leaves any other.
  void discard(Path file) throws IOException {
    if (directory.equals(file.getParent())) {
      Files.deleteIfExists(file);
    }
  }

  private synchronized void removeTemporaries() {
    Directories.deleteTreeQuietly(directory);
    if (!temporaryNames.isEmpty()) {
      // The parents of an image are the legacy builder's cache.
      var arguments = new ArrayList<>(List.of("rmi", "--no-prune"));
      arguments.addAll(temporaryNames);
      temporaryNames.clear();
      var _ = docker(arguments).timeout(REMOVAL_TIMEOUT).uninterruptible().run();
    }
  }

  @Override
  public void close() {
    removeTemporaries();
    try {
      Runtime.getRuntime().removeShutdownHook(cleanUp);
    } catch (IllegalStateException exiting) {
      // The hook finds nothing left.
    }
  }
}
