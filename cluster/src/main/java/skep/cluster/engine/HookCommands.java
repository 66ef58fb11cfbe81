package skep.cluster.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskStreams.ExecEvent;
import skep.cluster.engine.TaskStreams.ExecProcess;
import skep.cluster.engine.TaskStreams.ExecRequest;
import skep.model.ContainerHooks.Hook;
import skep.text.GoDuration;

/// [Engine#runHooks] for an engine that can run commands.
public final class HookCommands {
  private static final int OUTPUT_CHARS_MAX = 300;

  private HookCommands() {}

  /// Blocks until all hooks have ended, or one has failed.
  ///
  /// @param exec prepares a command in the container
  public static Optional<String> run(
      List<Hook> hooks, Duration limit, Function<ExecRequest, ExecProcess> exec) {
    long deadline = System.nanoTime() + limit.toNanos();
    for (int i = 0; i < hooks.size(); i++) {
      var hook = hooks.get(i);
      var request =
          new ExecRequest(
              hook.command(), false, false, hook.env(), hook.user(), hook.dir(), hook.privileged());
      var output = new StringBuilder();
      var code = exitCode(exec.apply(request), deadline, output);
      if (!code.equals(Optional.of(0))) {
        var end =
            code.map(known -> "exited with " + known)
                .orElse("did not end within " + GoDuration.format(limit));
        var line = output.toString().strip().replaceFirst("(?s).*[\r\n]", "");
        return Optional.of(
            "hook %d %s%s"
                .formatted(
                    i + 1, end, line.isEmpty() ? "" : ": " + line.replaceAll("\\p{Cc}", " ")));
      }
    }
    return Optional.empty();
  }

  /// Empty if the command still runs at the deadline.
  ///
  /// @param output gets the end of what the command prints
  private static Optional<Integer> exitCode(
      ExecProcess process, long deadline, StringBuilder output) {
    try (process) {
      process.start();
      while (deadline - System.nanoTime() > 0) {
        var events =
            process
                .events()
                .next(Duration.ofNanos(deadline - System.nanoTime()))
                .orElseThrow(() -> EngineException.unreachable("a hook has no exit code"));
        for (var event : events) {
          switch (event) {
            case ExecEvent.Exited(var code) -> {
              return Optional.of(code);
            }
            case ExecEvent.Output(var _, var bytes) -> {
              output.append(new String(bytes, UTF_8));
              output.delete(0, Math.max(0, output.length() - OUTPUT_CHARS_MAX));
            }
          }
        }
      }
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw EngineException.unreachable("interrupted");
    }
  }
}
