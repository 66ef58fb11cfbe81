package skep.cluster.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskStreams.ExecEvent;
import skep.model.Fields;

/// Logs, commands and resource usage of one engine's containers. As with {@link Engine}, it handles
/// only this swarm's containers, no method blocks, and futures fail with {@link EngineException}:
/// of kind `NOT_FOUND` when the task has no container here.
public interface TaskStreams {

  /// For engines without access to their containers.
  TaskStreams NONE =
      new TaskStreams() {
        @Override
        public CompletableFuture<EngineFeed<LogPiece>> logs(String taskId, LogRequest request) {
          return refused();
        }

        @Override
        public CompletableFuture<ExecProcess> exec(String taskId, ExecRequest request) {
          return refused();
        }

        @Override
        public CompletableFuture<List<ContainerUsage>> usage() {
          return CompletableFuture.completedFuture(List.of());
        }

        private static <T> CompletableFuture<T> refused() {
          return CompletableFuture.failedFuture(
              EngineException.refused("this engine does not show what its tasks do"));
        }
      };

  /// The log of the task's container, oldest line first.
  CompletableFuture<EngineFeed<LogPiece>> logs(String taskId, LogRequest request);

  /// Prepares a command in the task's container.
  CompletableFuture<ExecProcess> exec(String taskId, ExecRequest request);

  /// Usage of all running containers.
  CompletableFuture<List<ContainerUsage>> usage();

  /// Ids of tasks whose running containers mount the engine's own socket.
  default CompletableFuture<List<String>> tasksWithEngineSocket() {
    return CompletableFuture.completedFuture(List.of());
  }

  /// Sends a signal to the task's container.
  ///
  /// @param signal a name or number, as Docker takes it
  default CompletableFuture<Void> kill(String taskId, String signal) {
    return CompletableFuture.failedFuture(EngineException.refused("this engine sends no signals"));
  }

  /// Freezes the task's container, or lets it run on.
  default CompletableFuture<Void> setPaused(String taskId, boolean isPaused) {
    return CompletableFuture.failedFuture(EngineException.refused("this engine pauses nothing"));
  }

  /// The tasks whose containers run, by id, with `running`, `paused` or `not-healthy`.
  default CompletableFuture<Map<String, String>> running() {
    return CompletableFuture.failedFuture(EngineException.refused("this engine lists nothing"));
  }

  /// A line of a container's log, or a part of one above [LineJoiner#LINE_BYTES_MAX].
  ///
  /// @param time when the engine received it, by the node's clock
  /// @param isError whether it was written to standard error
  /// @param text without its line end; base64 when the bytes are not UTF-8
  /// @param isPartial whether the next piece continues this line
  @Json
  record LogPiece(Instant time, boolean isError, String text, boolean isBase64, boolean isPartial) {
    public LogPiece {
      time = Fields.need(time, "time");
      text = Fields.text(text);
    }

    /// The text as the container wrote it.
    public byte[] bytes() {
      return isBase64 ? Base64.getDecoder().decode(text) : text.getBytes(UTF_8);
    }
  }

  /// Options for reading a container's log.
  ///
  /// @param isFollowing whether to continue with new lines until the container ends
  /// @param tail number of last lines; empty: all
  record LogRequest(
      boolean isFollowing,
      Optional<Instant> since,
      Optional<Instant> until,
      Optional<Integer> tail,
      boolean withOut,
      boolean withErr) {

    /// Whether the piece is of a requested stream and time.
    public boolean includes(LogPiece piece) {
      return (piece.isError() ? withErr : withOut)
          && since.filter(piece.time()::isBefore).isEmpty()
          && until.filter(piece.time()::isAfter).isEmpty();
    }
  }

  /// An event of a command that runs in a container.
  sealed interface ExecEvent {

    /// Some output.
    ///
    /// @param bytes at most 16 KB
    @SuppressWarnings("ArrayRecordComponent") // never compared or used as a key
    record Output(boolean isError, byte[] bytes) implements ExecEvent {}

    /// The command has ended; the last event.
    record Exited(int code) implements ExecEvent {}
  }

  /// A command in a container. Closing it closes the command's input and hangs up its terminal, if
  /// it has one.
  interface ExecProcess extends AutoCloseable {

    /// Starts the command. Call once.
    void start();

    /// The command's output and then its exit; for one reader.
    EngineFeed<ExecEvent> events();

    /// Writes input; blocks until the command has taken it.
    ///
    /// @throws EngineException when the command takes no more input
    void write(byte[] bytes) throws InterruptedException;

    /// Closes the command's input.
    void closeInput();

    /// Resizes the command's terminal. Has no effect without a terminal or after the end.
    void resize(int rows, int columns);

    @Override
    void close();
  }

  /// A command to run in a running container.
  ///
  /// @param isTty whether the command gets a terminal; its output is then one stream
  /// @param hasInput whether input will be written
  /// @param environment `NAME=value`, added to the container's
  /// @param user empty: the container's user
  /// @param directory empty: the container's working directory
  record ExecRequest(
      List<String> command,
      boolean isTty,
      boolean hasInput,
      List<String> environment,
      String user,
      String directory,
      boolean isPrivileged) {

    public ExecRequest {
      command = List.copyOf(command);
      environment = List.copyOf(environment);
    }
  }

  /// Resource usage of one container, by the engine's counters.
  ///
  /// @param readAt time of the reading, by the node's clock
  /// @param cpuNanos CPU time on all cores since its start
  /// @param memoryBytes in use now, without caches that the kernel can drop
  /// @param memoryLimitBytes 0 when unknown
  /// @param receivedBytes over all its networks since its start
  /// @param sentBytes likewise
  /// @param processes number of running processes
  record ContainerUsage(
      String taskId,
      Instant readAt,
      long cpuNanos,
      long memoryBytes,
      long memoryLimitBytes,
      long receivedBytes,
      long sentBytes,
      long processes) {}

  /// A stream of items with back-pressure: the source waits for its single reader.
  interface EngineFeed<T> extends AutoCloseable {

    /// The next items. An empty list if none came within `atMost`; an empty optional at the end.
    ///
    /// @throws EngineException when the stream failed
    Optional<List<T>> next(Duration atMost) throws InterruptedException;

    /// Closes the stream, from any thread; a blocked {@link #next} returns.
    @Override
    void close();
  }
}
