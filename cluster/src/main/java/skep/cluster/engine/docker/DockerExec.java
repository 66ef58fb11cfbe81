package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.exception.DockerException;
import com.github.dockerjava.core.DockerClientConfig;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import skep.base.Closeables;
import skep.base.Subprocess;
import skep.client.HttpReader;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.QueueFeed;
import skep.cluster.engine.TaskStreams.EngineFeed;
import skep.cluster.engine.TaskStreams.ExecEvent;
import skep.cluster.engine.TaskStreams.ExecProcess;
import skep.model.Fields;
import skep.text.Failures;

/// A command in a container, or the container's own process, over a connection of its own.
final class DockerExec implements ExecProcess {
  private static final int EVENTS_WAITING_MAX = 64;
  private static final int PIECE_BYTES_MAX = 16 << 10;

  /// Holds what the Engine and the kernel have buffered when a process ends.
  private static final int EVENTS_AT_END_MAX = 512;

  private static final Duration POLL = Duration.ofMillis(100);
  private static final int EXIT_POLLS_MAX = 100;

  private final DockerClient client;
  private final Executor threads;
  private final Subject subject;
  private final CompletableFuture<ExecConnection> connection = new CompletableFuture<>();
  private final QueueFeed<ExecEvent> events = new QueueFeed<>(EVENTS_WAITING_MAX, this::close);

  private final AtomicBoolean hasEnded = new AtomicBoolean();

  /// Asked for when the reader first falls behind.
  private Optional<CompletableFuture<ProcessState>> stalled = Optional.empty();

  /// The process at the other end of the connection.
  private interface Subject {
    default void awaitThaw() throws InterruptedException {}

    ExecConnection connect() throws IOException;

    ProcessState inspect();

    void resize(int rows, int columns);

    /// Tells the process that its terminal is gone.
    default void hangUp() {}
  }

  /// @param exitCode empty while it runs
  private record ProcessState(long pid, Optional<Long> exitCode) {
    static ProcessState of(@Nullable Boolean isRunning, @Nullable Long pid, @Nullable Long code) {
      return new ProcessState(
          Fields.or(pid, 0L),
          Optional.ofNullable(code).filter(_ -> !Boolean.TRUE.equals(isRunning)));
    }
  }

  private DockerExec(DockerStreams engine, Subject subject) {
    this.client = engine.client();
    this.threads = engine.threads();
    this.subject = subject;
  }

  /// @param id Docker's id of the command
  static DockerExec ofCommand(DockerStreams engine, String containerId, String id, boolean isTty) {
    return new DockerExec(
        engine,
        new Subject() {
          @Override
          public void awaitThaw() throws InterruptedException {
            engine.freezes().enter(containerId);
          }

          @Override
          public ExecConnection connect() throws IOException {
            return ExecConnection.open(engine.config(), id, isTty);
          }

          @Override
          public ProcessState inspect() {
            var exec = engine.client().inspectExecCmd(id).exec();
            return ProcessState.of(exec.isRunning(), exec.getPidLong(), exec.getExitCodeLong());
          }

          @Override
          public void resize(int rows, int columns) {
            engine.client().resizeExecCmd(id).withSize(rows, columns).exec();
          }

          @Override
          public void hangUp() {
            if (isTty) {
              sendHangup(engine.client(), id);
            }
          }
        });
  }

  /// The Engine keeps a command's terminal open after its client has gone, and has no call that
  /// signals a command. The control group proves that the Engine's process id is valid here.
  private static void sendHangup(DockerClient client, String id) {
    try {
      var exec = client.inspectExecCmd(id).exec();
      var pid = String.valueOf(exec.getPidLong());
      if (Boolean.TRUE.equals(exec.isRunning())
          && Files.readString(Path.of("/proc", pid, "cgroup")).contains(exec.getContainerID())) {
        var _ = Subprocess.system("sh", "-c", "kill -HUP " + pid).run();
      }
    } catch (IOException | DockerException _) {
      // The command or its container has ended meanwhile.
    }
  }

  /// The first process of a container.
  static DockerExec ofContainer(DockerStreams engine, String id, ExecConnection attached) {
    return new DockerExec(
        engine,
        new Subject() {
          @Override
          public ExecConnection connect() {
            return attached;
          }

          @Override
          public ProcessState inspect() {
            var state = engine.client().inspectContainerCmd(id).exec().getState();
            return ProcessState.of(state.getRunning(), state.getPidLong(), state.getExitCodeLong());
          }

          @Override
          public void resize(int rows, int columns) {
            engine.client().resizeContainerCmd(id).withSize(rows, columns).exec();
          }
        });
  }

  @Override
  public void start() {
    // Not virtual: each read of a fast output would wake two more threads.
    Thread.ofPlatform().daemon().name("skep-exec-output").start(this::run);
  }

  private void run() {
    try (var open = connect()) {
      if (!connection.complete(open)) {
        return;
      }
      open.read(this::onOutput);
      hasEnded.set(true);
      events.put(new ExecEvent.Exited(exitCode()));
      events.end();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      events.fail(EngineException.unreachable("interrupted"));
    } catch (IOException e) {
      failed(EngineException.refused(Failures.message(e)));
    } catch (RuntimeException refusal) { // docker-java's have no other common type
      failed(DockerErrors.of(client, refusal));
    }
  }

  /// A command whose caller has given up during a freeze must not start afterwards.
  private ExecConnection connect() throws IOException, InterruptedException {
    subject.awaitThaw();
    if (connection.isDone()) {
      throw new IOException("the command was cancelled");
    }
    return subject.connect();
  }

  /// The output also ends when the Engine restarts, which is not a success.
  private int exitCode() throws IOException, InterruptedException {
    for (int i = 0; i < EXIT_POLLS_MAX; i++) {
      var code = subject.inspect().exitCode();
      if (code.isPresent()) {
        return code.get().intValue();
      }
      Thread.sleep(POLL);
    }
    throw new IOException("the engine closed the output before the command ended");
  }

  /// The Engine discards output that is still unread 2 s after the process has ended. So from then
  /// on it is read without waiting for a slow reader. The Engine does not respond to an inspection
  /// during those seconds; the host's process table does.
  private void awaitRoom() throws InterruptedException {
    while (!events.awaitRoom(POLL)) {
      if (stalled.isEmpty()) {
        stalled = Optional.of(CompletableFuture.supplyAsync(subject::inspect, threads));
      } else if (!isAlive(stalled.get())) {
        events.setLimit(EVENTS_AT_END_MAX);
        return;
      }
    }
  }

  private static boolean isAlive(CompletableFuture<ProcessState> inspection)
      throws InterruptedException {
    try {
      return ProcessHandle.of(inspection.get(500, TimeUnit.MILLISECONDS).pid()).isPresent();
    } catch (ExecutionException | TimeoutException _) {
      return false;
    }
  }

  private void failed(EngineException why) {
    connection.completeExceptionally(why);
    events.fail(why);
  }

  private void onOutput(boolean isError, byte[] bytes) throws InterruptedException {
    for (int at = 0; at < bytes.length; at += PIECE_BYTES_MAX) {
      var piece = Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + PIECE_BYTES_MAX));
      awaitRoom();
      events.put(new ExecEvent.Output(isError, piece));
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
      throw EngineException.refused("the command takes no input any more");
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
      subject.resize(rows, columns);
    } catch (DockerException endedOrNotBegun) {
      return;
    }
  }

  @Override
  public void close() {
    var never = EngineException.refused("the connection to the command was closed");
    if (!connection.completeExceptionally(never) && !connection.isCompletedExceptionally()) {
      connection.join().close();
      if (!hasEnded.getAndSet(true)) {
        Thread.ofPlatform().daemon().name("skep-exec-hangup").start(subject::hangUp);
      }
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
      var body = "{\"Detach\":false,\"Tty\":" + isTty + "}";
      return upgrade(config, "/exec/" + execId + "/start", body, isTty);
    }

    /// Connects to the first process of a container.
    static ExecConnection attach(
        DockerClientConfig config, String id, boolean hasInput, boolean isTty) throws IOException {
      var streams = "stream=1&stdout=1&stderr=1" + (hasInput ? "&stdin=1" : "");
      return upgrade(config, "/containers/" + id + "/attach?" + streams, "", isTty);
    }

    private static ExecConnection upgrade(
        DockerClientConfig config, String path, String body, boolean isTty) throws IOException {
      var wire = DockerWire.dial(config);
      boolean isOpen = false;
      try {
        var head =
            "POST "
                + path
                + " HTTP/1.1\r\nHost: docker\r\nContent-Type: application/json\r\n"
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
        var bytes = new byte[length];
        in.readFully(bytes);
        sink.take(stream == ERR, bytes);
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
      Closeables.closeQuietly(wire);
    }
  }
}
