package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// Cuts a host's power at a chosen moment of a command, and boots it again.
///
/// @param host made with `--cgroup2`
/// @param afterBoot waits until the host has recovered, and checks it; gets the command's output
record PowerCuts(Host host, Consumer<String> afterBoot) {
  private static final Duration RUN_LIMIT = Duration.ofMinutes(2);
  private static final Duration POLL = Duration.ofMillis(2);

  /// One run of the command.
  ///
  /// @param root of the host
  /// @param log its stdout and stderr
  record Run(Path root, Path log, Instant start) {
    String output() {
      try {
        return Files.readString(log);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /// Whether this run has written such a file.
    private boolean hasWritten(Path directory, List<String> globs) {
      try {
        if (globs.isEmpty()) {
          return Files.getLastModifiedTime(directory, LinkOption.NOFOLLOW_LINKS)
              .toInstant()
              .isAfter(start);
        }
        try (var entries = Files.newDirectoryStream(directory, globs.getFirst())) {
          for (var entry : entries) {
            if (hasWritten(entry, globs.subList(1, globs.size()))) {
              return true;
            }
          }
          return false;
        }
      } catch (IOException | DirectoryIteratorException _) {
        return false;
      }
    }
  }

  record Step(String name, Predicate<Run> isDone) {
    static Step printed(String regex) {
      var pattern = Pattern.compile(regex);
      return new Step("printed " + regex, run -> pattern.matcher(run.output()).find());
    }

    /// @param glob below `directory`
    static Step wrote(String directory, String glob) {
      return new Step(
          "wrote %s/%s".formatted(directory, glob),
          run -> run.hasWritten(Path.of(run.root() + directory), List.of(glob.split("/", -1))));
    }
  }

  /// Starts the command, and cuts the power as soon as it has taken the step.
  void cutAfter(Step step, List<String> command) {
    var result = runUntil(step, command);
    assertThat(result.exit()).as("not seen: %s%n%s", step.name(), result.stdout()).isNegative();
  }

  /// Cuts the power as soon as the command has ended.
  ///
  /// @return its result, with all its output as stdout
  Result cutAtEnd(List<String> command) {
    return runUntil(new Step("the command", _ -> false), command);
  }

  /// Runs the command, cuts the power and boots the host. The exit code is -1 if the step was seen.
  private Result runUntil(Step step, List<String> command) {
    try {
      var run = new Run(host.root(), Files.createTempFile("cut", ".log"), Instant.now());
      var freezer = freezer(run.root());
      var process =
          new ProcessBuilder(command)
              .redirectInput(Path.of("/dev/null").toFile())
              .redirectErrorStream(true)
              .redirectOutput(run.log().toFile())
              .start();
      try {
        while (process.isAlive() && !step.isDone().test(run)) {
          if (run.start().plus(Await.onThisMachine(RUN_LIMIT)).isBefore(Instant.now())) {
            throw new AssertionError("%s does not end:%n%s".formatted(command, run.output()));
          }
          LockSupport.parkNanos(POLL.toNanos());
        }
        // `lab kill` needs longer than many steps take.
        Files.writeString(freezer, "1");
        var result =
            new Result(step.isDone().test(run) ? -1 : process.exitValue(), run.output(), "");
        end(process);
        host.kill();
        // The lab leaves a cgroup that is still busy, and the next boot would freeze in it.
        if (Files.exists(freezer)) {
          Files.writeString(freezer, "0");
        }
        System.out.printf(
            "%s CUT %s after %s%n%s", run.start(), host.name(), step.name(), result.stdout());
        host.start();
        afterBoot.accept(result.stdout());
        return result;
      } finally {
        end(process);
        Files.delete(run.log());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void end(Process process) {
    var descendants = process.descendants().toList();
    process.destroyForcibly();
    descendants.forEach(ProcessHandle::destroyForcibly);
  }

  /// The file that stops all processes of the host at once.
  private Path freezer(Path root) throws IOException {
    var ofInit = Files.readString(root.resolveSibling("cgroup"));
    var group = Pattern.compile("(?m)^0::(/[^/]+/%s)/".formatted(host.name())).matcher(ofInit);
    assertThat(group.find()).as(ofInit).isTrue();
    var mount = Result.of(RUN_LIMIT, List.of("findmnt", "-nf", "-t", "cgroup2", "-o", "TARGET"));
    return Path.of(mount.ok() + group.group(1), "cgroup.freeze");
  }
}
