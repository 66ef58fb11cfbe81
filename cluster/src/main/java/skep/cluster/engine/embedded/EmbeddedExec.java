package skep.cluster.engine.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.QueueFeed;
import skep.cluster.engine.TaskStreams.EngineFeed;
import skep.cluster.engine.TaskStreams.ExecEvent;
import skep.cluster.engine.TaskStreams.ExecProcess;
import skep.cluster.engine.TaskStreams.ExecRequest;
import skep.cluster.engine.embedded.EmbeddedOverlay.Printed;

/// A simulated command: `echo`, `hostname`, `cat`, `size` (of the terminal), `exit`, and those of
/// [EmbeddedOverlay#run].
final class EmbeddedExec implements ExecProcess {
  private static final int EVENTS_WAITING_MAX = 1_000;

  private final QueueFeed<ExecEvent> events = new QueueFeed<>(EVENTS_WAITING_MAX, () -> {});
  private static final byte CTRL_D = 4;

  private final ExecRequest request;
  private final String hostname;
  private final Function<List<String>, CompletableFuture<Printed>> others;
  private boolean isReading;

  EmbeddedExec(
      ExecRequest request,
      String hostname,
      Function<List<String>, CompletableFuture<Printed>> others) {
    this.request = request;
    this.hostname = hostname;
    this.others = others;
  }

  @Override
  public synchronized void start() {
    var words = request.command();
    var rest = String.join(" ", words.subList(1, words.size()));
    switch (words.getFirst()) {
      case "echo" -> end(rest + "\n", false, 0);
      case "hostname" -> end(hostname + "\n", false, 0);
      case "exit" -> end("", false, rest.isEmpty() ? 0 : Integer.parseInt(rest));
      case "cat", "size" -> {
        isReading = request.hasInput();
        if (!isReading) {
          end("", false, 0);
        }
      }
      default -> {
        var _ =
            others
                .apply(words)
                .thenAccept(printed -> end(printed.text(), printed.isError(), printed.exitCode()));
      }
    }
  }

  private void end(String text, boolean isError, int code) {
    if (!text.isEmpty()) {
      output(text.getBytes(UTF_8), isError);
    }
    put(new ExecEvent.Exited(code));
    events.end();
  }

  private void output(byte[] bytes, boolean isError) {
    put(new ExecEvent.Output(isError && !request.isTty(), bytes));
  }

  private void put(ExecEvent event) {
    try {
      events.put(event);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public EngineFeed<ExecEvent> events() {
    return events;
  }

  @Override
  public synchronized void write(byte[] bytes) {
    if (!isReading) {
      throw EngineException.refused("the command takes no input any more");
    }
    if (request.isTty() && bytes.length > 0 && bytes[bytes.length - 1] == CTRL_D) {
      closeInput();
    } else {
      output(bytes, false);
    }
  }

  @Override
  public synchronized void closeInput() {
    if (isReading) {
      isReading = false;
      end("", false, 0);
    }
  }

  @Override
  public void resize(int rows, int columns) {
    if (request.command().getFirst().equals("size")) {
      output("%dx%d\n".formatted(columns, rows).getBytes(UTF_8), false);
    }
  }

  @Override
  public synchronized void close() {
    closeInput();
    events.close();
  }
}
