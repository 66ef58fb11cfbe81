package skep.base;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import skep.base.ProcessResult.Ending;
import skep.text.Failures;

/// Another program. [#run] waits for it and collects its output; [#start] leaves a long-lived or
/// interactive one to the caller. Its streams are pipes unless they are redirected.
public final class Subprocess {
  public static final Redirect NO_INPUT = Redirect.from(new File("/dev/null"));
  private static final Duration TERM_TIMEOUT = Duration.ofSeconds(1);

  private final ProcessBuilder builder;
  private Duration timeout = Duration.ofSeconds(10);
  private Charset charset = UTF_8;
  private String input = "";
  private boolean isInterruptible = true;

  private Subprocess(List<String> words) {
    builder = new ProcessBuilder(List.copyOf(words));
  }

  public static Subprocess of(String... words) {
    return of(List.of(words));
  }

  public static Subprocess of(List<String> words) {
    return new Subprocess(words);
  }

  public static Subprocess system(String... words) {
    return system(List.of(words));
  }

  /// A tool that reads or changes the host, such as `nft`. Its output is not translated, and an
  /// interrupt does not stop it halfway.
  public static Subprocess system(List<String> words) {
    return of(words).environment(Map.of("LC_ALL", "C")).uninterruptible();
  }

  public Subprocess in(Path directory) {
    builder.directory(directory.toFile());
    return this;
  }

  /// Adds to the inherited variables.
  public Subprocess environment(Map<String, String> variables) {
    builder.environment().putAll(variables);
    return this;
  }

  /// Replaces the inherited variables.
  public Subprocess onlyEnvironment(Map<String, String> variables) {
    builder.environment().clear();
    return environment(variables);
  }

  public Subprocess environmentDefault(String name, String value) {
    builder.environment().putIfAbsent(name, value);
    return this;
  }

  public Subprocess stdin(Redirect source) {
    builder.redirectInput(source);
    return this;
  }

  public Subprocess stdout(Redirect target) {
    builder.redirectOutput(target);
    return this;
  }

  public Subprocess stderr(Redirect target) {
    builder.redirectError(target);
    return this;
  }

  /// Sends stderr to stdout. Only for output that is shown or logged, never parsed.
  public Subprocess mergeStderr() {
    builder.redirectErrorStream(true);
    return this;
  }

  public Subprocess inheritStreams() {
    builder.inheritIO();
    return this;
  }

  /// What [#run] writes to stdin; nothing by default.
  public Subprocess input(String text) {
    input = text;
    return this;
  }

  /// The charset of [#run]'s input and output; UTF-8 by default.
  public Subprocess charset(Charset value) {
    charset = value;
    return this;
  }

  /// The timeout of [#run]; 10 s by default.
  public Subprocess timeout(Duration value) {
    timeout = value;
    return this;
  }

  /// For a program that the user watches and can interrupt.
  public Subprocess noTimeout() {
    return timeout(Duration.ofNanos(Long.MAX_VALUE));
  }

  /// Makes [#run] finish on an interrupted thread too, as cleaning up must.
  public Subprocess uninterruptible() {
    isInterruptible = false;
    return this;
  }

  /// The caller serves the pipes and ends the process.
  public Process start() throws IOException {
    return builder.start();
  }

  /// Runs it to its end. On a timeout or an interrupt it is killed with its descendants. The thread
  /// keeps its interrupt status.
  public ProcessResult run() {
    var name = builder.command().getFirst();
    Process process;
    try {
      process = start();
    } catch (IOException _) {
      return ProcessResult.failed(
          Ending.NOT_RUN, "the program %s cannot be run; is it installed?".formatted(name));
    }
    var stdout = new ByteArrayOutputStream();
    var stderr = new ByteArrayOutputStream();
    long start = System.nanoTime();
    boolean isInterrupted = false;
    try {
      feed(process);
      // Polling needs no threads, and a daemon that inherits the pipes cannot delay the return.
      while (true) {
        boolean hasExited = !process.isAlive();
        int bytes =
            drain(process.getInputStream(), stdout) + drain(process.getErrorStream(), stderr);
        if (hasExited) {
          return new ProcessResult(
              Ending.EXITED,
              process.exitValue(),
              stdout.toString(charset),
              stderr.toString(charset));
        }
        if (System.nanoTime() - start > timeout.toNanos()) {
          return ProcessResult.failed(
              Ending.TIMED_OUT, "%s did not end within %d s".formatted(name, timeout.toSeconds()));
        }
        try {
          var _ = process.waitFor(bytes > 0 ? 1 : 10, TimeUnit.MILLISECONDS);
        } catch (InterruptedException _) {
          isInterrupted = true;
          if (isInterruptible) {
            return ProcessResult.failed(Ending.INTERRUPTED, name + " was interrupted");
          }
        }
      }
    } catch (IOException e) {
      return ProcessResult.failed(Ending.NOT_RUN, name + ": " + Failures.message(e));
    } finally {
      kill(process, TERM_TIMEOUT);
      if (isInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /// Sends SIGTERM, and SIGKILL to it and its descendants when it has ended or `grace` is over.
  public static void kill(Process process, Duration grace) {
    if (!process.isAlive()) {
      return;
    }
    var descendants = process.descendants().toList();
    // Process.destroy would also close the pipes, which blocks while another thread writes.
    process.toHandle().destroy();
    try {
      var _ = process.waitFor(grace);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    descendants.forEach(ProcessHandle::destroyForcibly);
    process.toHandle().destroyForcibly();
  }

  private void feed(Process process) {
    Runnable write =
        () -> {
          try (var stdin = process.getOutputStream()) {
            stdin.write(input.getBytes(charset));
          } catch (IOException _) {
            // It ended without reading, and its exit code says why.
          }
        };
    if (input.isEmpty()) {
      write.run();
    } else {
      // Not virtual: a full pipe would occupy a carrier thread.
      var _ = Thread.ofPlatform().daemon().name("skep-stdin").start(write);
    }
  }

  private static int drain(InputStream pipe, ByteArrayOutputStream target) throws IOException {
    var bytes = pipe.readNBytes(pipe.available());
    target.writeBytes(bytes);
    return bytes.length;
  }
}
