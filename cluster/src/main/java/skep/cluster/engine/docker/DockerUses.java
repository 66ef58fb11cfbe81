package skep.cluster.engine.docker;

import io.avaje.jsonb.Json;
import java.io.Closeable;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import skep.client.ApiPath;
import skep.cluster.engine.ContainerUse;
import skep.cluster.engine.TaskContainer;
import skep.model.ContainerSpec.HealthConfig;
import skep.model.Fields;

/// Finds out who works in a container. The Engine lists all open commands, also those of `docker
/// exec`. Copies, and the time at which a command ended, are known only for skep's own.
/// Thread-safe.
final class DockerUses {
  private static final Duration REMEMBERED = Duration.ofDays(1);

  /// Numbers of open uses, by task id.
  private final Map<String, Integer> open = new HashMap<>();

  /// `System.nanoTime` at the end of the last use, by task id.
  private final Map<String, Long> ends = new HashMap<>();

  @Json
  record UsedContainer(
      @Json.Property("ExecIDs") List<String> execIds, @Json.Property("Config") UsedConfig config) {
    UsedContainer {
      execIds = Fields.list(execIds);
    }
  }

  @Json
  record UsedConfig(
      @Json.Property("Healthcheck") Optional<HealthConfig> check,
      @Json.Property("Shell") List<String> shell) {
    UsedConfig {
      shell = Fields.list(shell);
      check = Fields.option(check);
    }
  }

  @Json
  record InspectedExec(
      @Json.Property("Running") boolean isRunning,
      @Json.Property("ProcessConfig") ExecCommand command) {}

  @Json
  record ExecCommand(
      @Json.Property("entrypoint") String program,
      @Json.Property("arguments") List<String> arguments) {
    ExecCommand {
      program = Fields.text(program);
      arguments = Fields.list(arguments);
    }

    /// The Engine runs a health check as a command too: the words of its test after `CMD`, or after
    /// `CMD-SHELL` with the image's shell in front.
    boolean isRunOf(HealthConfig check) {
      var words = Stream.concat(Stream.of(program), arguments.stream()).toList();
      var test = check.test().stream().skip(1).toList();
      return !test.isEmpty()
          && words.size() >= test.size()
          && words.subList(words.size() - test.size(), words.size()).equals(test);
    }
  }

  /// Counts the task as in use until the result is closed.
  synchronized Closeable begin(String taskId) {
    open.merge(taskId, 1, Integer::sum);
    return () -> end(taskId);
  }

  private synchronized void end(String taskId) {
    long now = System.nanoTime();
    open.computeIfPresent(taskId, (_, count) -> count > 1 ? count - 1 : null);
    ends.values().removeIf(end -> now - end > REMEMBERED.toNanos());
    ends.put(taskId, now);
  }

  private synchronized Optional<Duration> idle(String taskId) {
    return open.containsKey(taskId)
        ? Optional.of(Duration.ZERO)
        : Optional.ofNullable(ends.get(taskId))
            .map(end -> Duration.ofNanos(System.nanoTime() - end));
  }

  ContainerUse of(EngineHttp http, TaskContainer container) {
    var inspected = inspect(http, container.containerId());
    var check = inspected.config().check();
    return openCommands(http, inspected).anyMatch(open -> check.filter(open::isRunOf).isEmpty())
        ? new ContainerUse(Optional.of(Duration.ZERO), check)
        : new ContainerUse(idle(container.taskId()), check);
  }

  static UsedContainer inspect(EngineHttp http, String containerId) {
    return http.get(ApiPath.of("containers", containerId, "json").toString(), UsedContainer.class);
  }

  static Stream<ExecCommand> openCommands(EngineHttp http, UsedContainer container) {
    return container.execIds().stream()
        .map(id -> http.get(ApiPath.of("exec", id, "json").toString(), InspectedExec.class))
        .filter(InspectedExec::isRunning)
        .map(InspectedExec::command);
  }
}
