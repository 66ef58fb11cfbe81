package skep.cluster.data.backups;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskStreams;
import skep.cluster.engine.TaskStreams.EngineFeed;
import skep.cluster.engine.TaskStreams.ExecEvent;
import skep.cluster.engine.TaskStreams.ExecProcess;
import skep.cluster.engine.TaskStreams.ExecRequest;
import skep.text.Failures;

/// The standard output of a dump command in a task. It ends cleanly only if the command wrote
/// something and exited with 0.
final class DumpOutput extends InputStream {
  /// Without `pipefail`, `pg_dump | gzip` succeeds when `pg_dump` fails. Debian's `sh` lacks it.
  private static final String SHELL =
      """
      if command -v bash >/dev/null 2>&1; then exec bash -o pipefail -c "$1"; fi
      if (set -o pipefail) 2>/dev/null; then set -o pipefail; fi
      eval "$1"
      """;

  private static final Duration POLL = Duration.ofSeconds(1);
  private static final int ERROR_CHARS_MAX = 400;

  private final ExecProcess process;
  private final EngineFeed<ExecEvent> feed;
  private final ArrayDeque<ExecEvent> events = new ArrayDeque<>();
  private final StringBuilder errors = new StringBuilder();
  private ByteBuffer pending = ByteBuffer.allocate(0);
  private boolean hasOutput;
  private volatile boolean isComplete;

  /// @param needsOutput whether empty output is an error; false for a command that loads a dump
  DumpOutput(ExecProcess process, boolean needsOutput) {
    this.hasOutput = !needsOutput;
    this.process = process;
    process.start();
    this.feed = process.events();
  }

  static List<String> inShell(String command) {
    return List.of("sh", "-c", SHELL, "sh", command);
  }

  static ExecRequest request(String command, boolean hasInput) {
    return new ExecRequest(inShell(command), false, hasInput, List.of(), "", "", false);
  }

  /// Returns the command's standard input, which supports only writes of byte arrays. A write
  /// throws [EngineException] once the command has ended.
  OutputStream input() {
    return new FilterOutputStream(OutputStream.nullOutputStream()) {
      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        if (isComplete) {
          throw EngineException.refused("the command has ended");
        }
        try {
          process.write(Arrays.copyOfRange(bytes, offset, offset + length));
        } catch (InterruptedException e) {
          throw Failures.interrupted("the command was cancelled");
        }
      }
    };
  }

  static DumpOutput start(TaskStreams streams, String taskId, String command) throws IOException {
    try {
      return new DumpOutput(streams.exec(taskId, request(command, false)).get(), true);
    } catch (ExecutionException | EngineException e) {
      var cause = Objects.requireNonNullElse(e.getCause(), e);
      throw new IOException("cannot start the command: " + Failures.message(cause), e);
    } catch (InterruptedException e) {
      throw Failures.interrupted("the command was cancelled");
    }
  }

  @Override
  public int read() throws IOException {
    var one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    while (!pending.hasRemaining()) {
      if (isComplete) {
        return -1;
      }
      take(next());
    }
    int count = Math.min(length, pending.remaining());
    pending.get(buffer, offset, count);
    return count;
  }

  /// For a reader that may have stopped early without an error.
  void requireComplete() throws IOException {
    if (!isComplete) {
      throw new IOException("the command's output was not read to its end");
    }
  }

  private ExecEvent next() throws IOException {
    try {
      while (events.isEmpty()) {
        events.addAll(
            feed.next(POLL)
                .orElseThrow(() -> new IOException("the command ended without an exit code")));
      }
      return events.remove();
    } catch (EngineException e) {
      throw new IOException("the command's output was cut off: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      throw Failures.interrupted("the command was cancelled");
    }
  }

  private void take(ExecEvent event) throws IOException {
    switch (event) {
      case ExecEvent.Output(var isError, var bytes) when isError -> {
        errors.append(new String(bytes, UTF_8));
        errors.delete(0, Math.max(0, errors.length() - ERROR_CHARS_MAX));
      }
      case ExecEvent.Output(var _, var bytes) -> {
        pending = ByteBuffer.wrap(bytes);
        hasOutput |= bytes.length > 0;
      }
      case ExecEvent.Exited(var code) -> {
        var stderr = errors.toString().strip().replaceAll("\\s+", " ");
        if (code != 0) {
          throw new IOException(
              "the command exited with code " + code + (stderr.isEmpty() ? "" : ": " + stderr));
        }
        if (!hasOutput) {
          throw new IOException("the command printed nothing; it must write the dump to stdout");
        }
        isComplete = true;
      }
    }
  }

  @Override
  public void close() {
    feed.close();
    process.close();
  }
}
