package skep.cluster.overlay.linux;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import skep.base.ProcessResult;
import skep.base.Subprocess;
import skep.text.Failures;

/// Runs the host's network programs and waits for engine calls, on behalf of [OverlayBuilder] and
/// the classes that set up tunnels and firewall rules.
///
/// - The methods block until the program or the engine has finished.
/// - [#requireSuccess] and [#awaitEngine] turn a failure into a [HostCommandException], whose
///   message [OverlayBuilder] reports as the problem of the affected networks.
final class HostCommands {
  private static final int ENGINE_TIMEOUT_SECONDS = 15;

  private HostCommands() {}

  static boolean isUnderSystemd() {
    return System.getenv("INVOCATION_ID") != null;
  }

  static boolean isInstalled(String program) {
    return Stream.of("/usr/sbin", "/sbin", "/usr/bin", "/bin")
        .anyMatch(directory -> Files.isExecutable(Path.of(directory, program)));
  }

  /// Runs a command in skep's network namespace, with `input` as its standard input.
  static ProcessResult runInNamespace(String input, String... words) {
    var command = new ArrayList<>(List.of("nsenter", "--net=" + LinuxOverlay.NAMESPACE));
    command.addAll(List.of(words));
    return Subprocess.system(command).input(input).run();
  }

  /// Returns the output of a command, or throws [HostCommandException] if the command failed.
  static String requireSuccess(ProcessResult result) {
    if (!result.isOk()) {
      throw new HostCommandException(result.why());
    }
    return result.stdout();
  }

  /// Waits for an engine call, and throws [HostCommandException] if the call fails or times out.
  static <T> T awaitEngine(CompletableFuture<T> call) {
    try {
      return call.copy().orTimeout(ENGINE_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    } catch (CompletionException e) {
      var cause = e.getCause() == null ? e : e.getCause();
      throw new HostCommandException(
          cause.getMessage() == null
              ? "the container engine does not answer"
              : Failures.message(cause));
    }
  }

  /// Signals that a step in setting up a network has failed. The message is shown to users.
  static final class HostCommandException extends RuntimeException {
    private static final long serialVersionUID = 1;

    HostCommandException(String why) {
      super(why);
    }

    @Override
    public String getMessage() {
      return String.valueOf(super.getMessage());
    }
  }
}
