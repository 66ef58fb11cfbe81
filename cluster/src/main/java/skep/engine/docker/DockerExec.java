package skep.engine.docker;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.core.DockerClientConfig;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import skep.client.HttpReader;
import skep.engine.Engine.EngineException;
import skep.engine.QueueFeed;
import skep.engine.TaskStreams.EngineFeed;
import skep.engine.TaskStreams.ExecEvent;
import skep.engine.TaskStreams.ExecProcess;

/// A command in a container, over a connection of its own.
final class DockerExec implements ExecProcess {
  private static final int EVENTS_WAITING_MAX = 64;
  private static final int PIECE_BYTES_MAX = 16 << 10;

  private final DockerClient client;
  private final DockerClientConfig config;
  private final Executor threads;
  private final String id;
  private final boolean isTty;
  private final CompletableFuture<ExecConnection> connection = new CompletableFuture<>();
  private final QueueFeed<ExecEvent> events = new QueueFeed<>(EVENTS_WAITING_MAX, this::close);

  /// @param id Docker's id of the command
  DockerExec(
      DockerClient client, DockerClientConfig config, Executor threads, String id, boolean isTty) {
    this.client = client;
    this.config = config;
    this.threads = threads;
    this.id = id;
    this.isTty = isTty;
  }

  @Override
  public void start() {
    threads.execute(this::run);
  }

  private void run() {
    try (var open = ExecConnection.open(config, id, isTty)) {
      if (!connection.complete(open)) {
        return;
      }
      open.read(this::heard);
      var exit = client.inspectExecCmd(id).exec().getExitCodeLong();
      events.put(new ExecEvent.Exited(exit == null ? 0 : exit.intValue()));
      events.end();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      events.fail(new EngineException(EngineException.Kind.UNREACHABLE, "interrupted"));
    } catch (IOException e) {
      failed(new EngineException(EngineException.Kind.REFUSED, String.valueOf(e.getMessage())));
    } catch (RuntimeException said) { // docker-java's have no other common type
      failed(DockerErrors.of(client, said));
    }
  }

  private void failed(EngineException why) {
    connection.completeExceptionally(why);
    events.fail(why);
  }

  private void heard(boolean isError, byte[] bytes) throws InterruptedException {
    for (int at = 0; at < bytes.length; at += PIECE_BYTES_MAX) {
      var piece = Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + PIECE_BYTES_MAX));
      events.put(new ExecEvent.Output(isError, Base64.getEncoder().encodeToString(piece)));
    }
  }

  @Override
  public EngineFeed<ExecEvent> events() {
    return events;
  }

  @Override
  public void write(byte[] bytes) throws InterruptedException {
    try {
      connection.get().write(bytes);
    } catch (ExecutionException | IOException e) {
      throw new EngineException(
          EngineException.Kind.REFUSED, "the command takes no input any more");
    }
  }

  @Override
  public void closeInput() {
    try {
      connection.get().endInput();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | IOException ended) {
      return;
    }
  }

  @Override
  public void resize(int rows, int columns) {
    try {
      client.resizeExecCmd(id).withSize(rows, columns).exec();
    } catch (DockerException endedOrNotBegun) {
      return;
    }
  }

  @Override
  public void close() {
    var never =
        new EngineException(
            EngineException.Kind.REFUSED, "the connection to the command was closed");
    if (!connection.completeExceptionally(never) && !connection.isCompletedExceptionally()) {
      connection.join().close();
    }
  }

  /// The connection of a command in a container: Docker's `POST /exec/{id}/start`, where both sides
  /// send bytes after the head. Docker-java cannot close only the input, without which `cat` never
  /// ends. Blocks.
  static final class ExecConnection implements AutoCloseable {
    private static final int ERROR_BYTES_MAX = 16 << 10;
    private static final int FRAME_BYTES_MAX = 1 << 20;
    private static final int CHUNK = 16 << 10;
    private static final int ERR = 2;

    private final DockerWire wire;
    private final DataInputStream in;
    private final boolean isTty;

    /// Receives the command's output.
    @FunctionalInterface
    interface Sink {
      void take(boolean isError, byte[] bytes) throws InterruptedException;
    }

    /// Connects and starts the command.
    ///
    /// @throws IOException with Docker's message when Docker refuses
    static ExecConnection open(DockerClientConfig config, String execId, boolean isTty)
        throws IOException {
      var wire = DockerWire.dial(config);
      boolean isOpen = false;
      try {
        var body = "{\"Detach\":false,\"Tty\":" + isTty + "}";
        var head =
            "POST /exec/"
                + execId
                + "/start HTTP/1.1\r\nHost: docker\r\nContent-Type: application/json\r\n"
                + "Connection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: "
                + body.length()
                + "\r\n\r\n";
        wire.out().write((head + body).getBytes(US_ASCII));
        wire.out().flush();
        var connection = new ExecConnection(wire, isTty);
        isOpen = true;
        return connection;
      } finally {
        if (!isOpen) {
          wire.close();
        }
      }
    }

    private ExecConnection(DockerWire wire, boolean isTty) throws IOException {
      this.wire = wire;
      this.isTty = isTty;
      var response = new HttpReader(wire.in());
      if (response.status() != 101 && response.status() != 200) {
        var body = new String(response.stream().readNBytes(ERROR_BYTES_MAX), UTF_8);
        throw new IOException(
            DockerErrors.words(
                new IllegalStateException("Status " + response.status() + ": " + body)));
      }
      this.in = new DataInputStream(response.stream());
    }

    /// Reads the output to its end.
    void read(Sink sink) throws IOException, InterruptedException {
      if (isTty) {
        var buffer = new byte[CHUNK];
        for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
          sink.take(false, Arrays.copyOf(buffer, n));
        }
        return;
      }
      for (int stream = in.read(); stream >= 0; stream = in.read()) {
        in.skipNBytes(3);
        int length = in.readInt();
        if (length < 0 || length > FRAME_BYTES_MAX) {
          throw new IOException("the engine sent a piece of " + length + " bytes");
        }
        sink.take(stream == ERR, in.readNBytes(length));
      }
    }

    void write(byte[] bytes) throws IOException {
      wire.out().write(bytes);
      wire.out().flush();
    }

    /// Closes the command's input; its output continues.
    void endInput() throws IOException {
      wire.endOutput();
    }

    @Override
    public void close() {
      try {
        wire.close();
      } catch (IOException ignored) {
        // The connection is closed either way.
      }
    }
  }
}
