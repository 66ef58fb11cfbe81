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
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// Repeats a command until it ends undisturbed, and cuts a host's power after each of its steps.
///
/// @param host made with `--cgroup2`
/// @param afterBoot waits until the host has recovered, and checks it; gets the last run's output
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

    /// Use it once: it remembers that this step was done.
    Step then(String next, Predicate<Path> holdsAtRoot) {
      var wasDone = new AtomicBoolean();
      return new Step(
          name + ", then " + next,
          run -> {
            wasDone.compareAndSet(false, isDone.test(run));
            return wasDone.get() && holdsAtRoot.test(run.root());
          });
    }
  }

  /// Also cuts the power after the last run.
  ///
  /// @param steps in the order in which the command takes them
  /// @return the last run, with all its output as stdout
  Result afterEach(List<String> command, Step... steps) {
    var left = new ArrayList<>(List.of(steps));
    while (true) {
      var result = runUntil(command, left);
      host.start();
      afterBoot.accept(result.stdout());
      if (result.exit() >= 0) {
        // On a loaded machine a cut may come so late that it takes the last step too.
        assertThat(left)
            .as("steps not seen in:%n%s", result.stdout())
            .map(Step::name)
            .hasSizeLessThanOrEqualTo(steps.length > 1 ? 1 : 0);
        return result;
      }
    }
  }

  /// Removes the steps that were done from `left`. The exit code is -1 if the cut ended the run.
  private Result runUntil(List<String> command, List<Step> left) {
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
        while (process.isAlive() && (left.isEmpty() || !left.getFirst().isDone().test(run))) {
          if (run.start().plus(Await.onThisMachine(RUN_LIMIT)).isBefore(Instant.now())) {
            throw new AssertionError("%s does not end:%n%s".formatted(command, run.output()));
          }
          LockSupport.parkNanos(POLL.toNanos());
        }
        // `lab kill` needs longer than many steps take.
        Files.writeString(freezer, "1");
        boolean isHit = !left.isEmpty() && left.getFirst().isDone().test(run);
        var step = isHit ? left.removeFirst().name() : "the command";
        end(process);
        while (isHit && !left.isEmpty() && left.getFirst().isDone().test(run)) {
          step += " and " + left.removeFirst().name();
        }
        host.kill();
        // The lab leaves a cgroup that is still busy, and the next boot would freeze in it.
        if (Files.exists(freezer)) {
          Files.writeString(freezer, "0");
        }
        System.out.printf(
            "%tT CUT %s after %s%n%s", run.start().toEpochMilli(), host.name(), step, run.output());
        return new Result(isHit ? -1 : process.exitValue(), run.output(), "");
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
