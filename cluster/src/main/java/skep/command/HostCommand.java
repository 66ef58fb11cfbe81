package skep.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// Runs one of the system's programs and waits for its end, by default at most 10 s.
public final class HostCommand {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int NOT_RUN = 127;

  private HostCommand() {}

  /// @param code 127 if there is no such program
  /// @param output both of its outputs
  public record Result(int code, String output) {
    public boolean isDone() {
      return code == 0;
    }

    /// In one line.
    public String why() {
      var line = output.strip().lines().findFirst().orElse("");
      return line.isEmpty() ? "exit code " + code : line;
    }
  }

  public static Result run(String... words) {
    return runWith("", words);
  }

  public static Result runWith(String input, String... words) {
    return execute(input, TIMEOUT, List.of(words));
  }

  public static Result runFor(Duration timeout, List<String> words) {
    return execute("", timeout, words);
  }

  private static Result execute(String input, Duration timeout, List<String> words) {
    var builder = new ProcessBuilder(words).redirectErrorStream(true);
    builder.environment().put("LC_ALL", "C");
    try {
      var process = builder.start();
      // All of the input is read before anything is said.
      try (var in = process.getOutputStream()) {
        in.write(input.getBytes(UTF_8));
      } catch (IOException ended) {
        // It ended without reading, and its code says why.
      }
      var killer =
          Thread.ofVirtual()
              .start(
                  () -> {
                    if (!awaitEnd(process, timeout)) {
                      process.destroyForcibly();
                    }
                  });
      var output = new String(process.getInputStream().readAllBytes(), UTF_8);
      killer.join();
      return new Result(process.waitFor(), output);
    } catch (IOException e) {
      return new Result(
          NOT_RUN, "the program %s cannot be run; is it installed?".formatted(words.getFirst()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Result(NOT_RUN, words.getFirst() + " was interrupted");
    }
  }

  private static boolean awaitEnd(Process process, Duration timeout) {
    try {
      return process.waitFor(timeout);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
