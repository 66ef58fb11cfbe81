package skep.cluster.data.copier;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.base.Subprocess;
import skep.cluster.data.copier.CopierProgram.ProgramExit;
import skep.cluster.data.copier.CopierProgram.ProgramLimit;
import skep.text.Failures;
import skep.text.GoDuration;

/// A program that the copier runs. It is ended with its descendants when its guard fails, and when
/// this is closed.
final class ChildProcess implements AutoCloseable {
  private static final String PATH =
      "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin";
  private static final Duration GUARD_PERIOD = Duration.ofMillis(50);
  private static final Duration END_TIMEOUT = Duration.ofSeconds(3);
  private static final int STDERR_CHARS_MAX = 16 << 10;

  private final Process process;
  private final StringBuilder stderr = new StringBuilder();
  private final Thread stderrReader;
  private final AtomicReference<Optional<IOException>> failure =
      new AtomicReference<>(Optional.empty());

  /// Says why work must not continue.
  @FunctionalInterface
  interface Guard {
    Guard NONE = () -> {};

    void check() throws IOException;

    default Guard and(Guard other) {
      return () -> {
        check();
        other.check();
      };
    }
  }

  ChildProcess(List<String> command, Path directory, Map<String, String> environment, Guard guard)
      throws IOException {
    guard.check();
    var words = new ArrayList<>(command);
    words.set(0, find(command.getFirst()));
    process =
        Subprocess.of(words)
            .in(directory)
            .onlyEnvironment(Map.of("PATH", PATH, "LC_ALL", "C"))
            .environment(environment)
            .start();
    stderrReader = thread(this::readStderr);
    var _ = thread(() -> watch(guard));
  }

  static Optional<Path> lookUp(String program) {
    return Stream.of(PATH.split(":"))
        .map(directory -> Path.of(directory, program))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /// The path of a program.
  static String find(String program) throws IOException {
    return lookUp(program)
        .orElseThrow(() ->
            new IOException(
                "%1$s is not installed on the node; install its package %1$s".formatted(program)))
        .toString();
  }

  /// Runs a program that needs no input and must succeed.
  static void run(Guard guard, String... command) throws IOException {
    try (var child = new ChildProcess(List.of(command), Path.of("/"), Map.of(), guard)) {
      child.stdin().close();
      child.stdout().transferTo(OutputStream.nullOutputStream());
      var exit = child.await();
      if (exit.code() != 0) {
        throw new IOException(command[0] + " failed: " + firstLine(exit));
      }
    }
  }

  static String firstLine(ProgramExit exit) {
    return exit.stderr()
        .lines()
        .filter(line -> !line.isBlank())
        .findFirst()
        .map(line -> line.replaceAll("\\p{Cc}", " "))
        .orElse("exit code " + exit.code());
  }

  /// Not virtual: reading a pipe would occupy a carrier thread.
  static Thread thread(Runnable work) {
    return Thread.ofPlatform().daemon().name("skep-copier").start(work);
  }

  static InterruptedIOException cancelled() {
    return Failures.interrupted("the copy was cancelled");
  }

  OutputStream stdin() {
    return process.getOutputStream();
  }

  InputStream stdout() {
    return process.getInputStream();
  }

  /// Waits for the end.
  ///
  /// @throws IOException the cause, if it was aborted
  ProgramExit await() throws IOException {
    try {
      int code = process.waitFor();
      stderrReader.join(END_TIMEOUT);
      requireNotAborted();
      synchronized (stderr) {
        return new ProgramExit(code, stderr.toString());
      }
    } catch (InterruptedException e) {
      throw cancelled();
    }
  }

  void requireNotAborted() throws IOException {
    var cause = failure.get();
    if (cause.isPresent()) {
      throw cause.get();
    }
  }

  void abort(IOException cause) {
    failure.updateAndGet(first -> first.or(() -> Optional.of(cause)));
    close();
  }

  /// Returns when the program has ended, by itself or at the limit.
  void enforce(ProgramLimit limit) {
    var pattern = Pattern.compile(limit.stderrPattern());
    long deadline = System.nanoTime() + limit.timeout().toNanos();
    try {
      while (!process.waitFor(GUARD_PERIOD)) {
        synchronized (stderr) {
          if (pattern.matcher(stderr).find()) {
            break;
          }
          if (System.nanoTime() - deadline > 0) {
            stderr
                .append("\nno response within ")
                .append(GoDuration.format(limit.timeout()))
                .append('\n');
            break;
          }
        }
      }
      if (process.isAlive()) {
        close();
      }
    } catch (InterruptedException e) {
      abort(cancelled());
    }
  }

  private void watch(Guard guard) {
    try {
      while (!process.waitFor(GUARD_PERIOD)) {
        guard.check();
      }
    } catch (IOException e) {
      abort(e);
    } catch (InterruptedException e) {
      abort(cancelled());
    }
  }

  private void readStderr() {
    var buffer = new char[4096];
    try (var reader = process.errorReader(UTF_8)) {
      for (int n = reader.read(buffer); n >= 0; n = reader.read(buffer)) {
        synchronized (stderr) {
          stderr.append(buffer, 0, n).delete(0, Math.max(0, stderr.length() - STDERR_CHARS_MAX));
        }
      }
    } catch (IOException ended) {
      // What was read is kept.
    }
  }

  /// Returns when the processes have ended, so that none writes into a copy afterwards. The program
  /// itself gets time to clean up: restic removes its lock.
  @Override
  public synchronized void close() {
    Subprocess.kill(process, END_TIMEOUT);
  }
}
