package skep.cluster.containers;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import skep.base.DiskBudget;
import skep.base.DiskBudget.DiskUse;
import skep.cluster.engine.ContainerAccess;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskStreams;
import skep.cluster.engine.TaskStreams.ExecEvent;
import skep.cluster.engine.TaskStreams.ExecProcess;
import skep.cluster.transfer.TransferHandler;
import skep.model.ModelJson;
import skep.protocol.ExecChannel;
import skep.protocol.ExecChannel.Packet;
import skep.protocol.ExecSpec;
import skep.protocol.SocketBridge;
import skep.protocol.TaskTransfers;
import skep.protocol.TaskTransfers.UnsavedFiles;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.text.Failures;

/// Serves the kinds of {@link TaskTransfers} on the task's node.
///
/// @param access empty for an engine that only simulates containers
/// @param spool directory for archives on their way into a container
/// @param containerOf finds the container of one of this swarm's tasks
public record TaskPipes(
    TaskStreams streams,
    Optional<ContainerAccess> access,
    ContainerAccess.NamespaceDialer namespaces,
    Path spool,
    Function<String, CompletableFuture<Optional<TaskContainer>>> containerOf) {
  private static final Duration POLL = Duration.ofSeconds(1);

  /// The client of a transfer has no timeout of its own, so a busy Engine gets time.
  private static final int ENGINE_SECONDS = 300;

  private static final int UNSAVED_PATHS_MAX = 3;
  private static final int CONNECT_MILLIS = 5_000;
  private static final int BUFFER_BYTES = 256 << 10;

  /// The spool shares a disk with the node's state.

  @FunctionalInterface
  private interface Pipe {
    void serve(String taskId, TransferRequest request, TransferStream stream)
        throws IOException, InterruptedException;
  }

  public void register(BiConsumer<String, TransferHandler> transfers) {
    transfers.accept(TaskTransfers.EXEC, handler(asUse((task, _, stream) -> exec(task, stream))));
    transfers.accept(TaskTransfers.OUTPUT, handler((task, _, stream) -> output(task, stream)));
    transfers.accept(TaskTransfers.CONNECT, handler(this::connect));
    transfers.accept(TaskTransfers.STAT, handler(this::stat));
    transfers.accept(TaskTransfers.READ, handler(asUse(this::read)));
    transfers.accept(TaskTransfers.WRITE, handler(asUse(this::write)));
    transfers.accept(TaskTransfers.UNSAVED, handler((task, _, stream) -> unsaved(task, stream)));
  }

  /// An unhealthy task is not replaced while it is in use.
  private Pipe asUse(Pipe pipe) {
    return (taskId, request, stream) -> {
      try (var _ = access.map(containers -> containers.beginUse(taskId)).orElse(() -> {})) {
        pipe.serve(taskId, request, stream);
      }
    };
  }

  private void unsaved(String taskId, TransferStream stream) throws IOException {
    var paths = access.isPresent() ? access.get().unsavedFiles(taskId) : List.<String>of();
    var first = paths.stream().limit(UNSAVED_PATHS_MAX).toList();
    stream.writeText(ModelJson.write(new UnsavedFiles(paths.size(), first)));
  }

  private static TransferHandler handler(Pipe pipe) {
    return (grant, stream) -> {
      try {
        pipe.serve(grant.request().param(TaskTransfers.TASK), grant.request(), stream);
      } catch (EngineException | IllegalArgumentException e) {
        throw new IOException(Failures.message(e), e);
      } catch (InterruptedException e) {
        throw Failures.interrupted("the node's daemon is stopping");
      }
    };
  }

  private void exec(String taskId, TransferStream stream) throws IOException, InterruptedException {
    var spec = ModelJson.read(ExecSpec.class, stream.readText());
    if (spec.command().isEmpty()) {
      throw new IOException("no command was given");
    }
    var channel = new ExecChannel(stream);
    try (var process =
        ContainerCalls.await(streams.exec(taskId, LocalExecs.request(spec)), ENGINE_SECONDS)) {
      process.start();
      Thread.ofPlatform().daemon().name("skep-exec-input").start(() -> input(channel, process));
      copyOutput(process, channel, stream);
    }
  }

  private void output(String taskId, TransferStream stream)
      throws IOException, InterruptedException {
    var channel = new ExecChannel(stream);
    var held = access.flatMap(containers -> containers.takeOutput(taskId));
    if (held.isEmpty()) {
      channel.send(Packet.ofNumbers(ExecChannel.NOT_ATTACHED));
      return;
    }
    try (var process = held.get()) {
      process.start();
      Thread.ofPlatform().daemon().name("skep-run-input").start(() -> input(channel, process));
      copyOutput(process, channel, stream);
    }
  }

  private static void input(ExecChannel channel, ExecProcess process) {
    try {
      while (true) {
        var packet = channel.read();
        switch (packet.type()) {
          case ExecChannel.INPUT -> process.write(packet.payload());
          case ExecChannel.INPUT_END -> process.closeInput();
          case ExecChannel.RESIZE -> process.resize(packet.number(0), packet.number(1));
          default -> {} // of a later version
        }
      }
    } catch (IOException | EngineException ended) {
      // The output reports how the command or the transfer ended.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void copyOutput(ExecProcess process, ExecChannel channel, TransferStream stream)
      throws IOException, InterruptedException {
    try (var feed = process.events()) {
      for (var events = feed.next(POLL); events.isPresent(); events = feed.next(POLL)) {
        stream.requireConnected();
        for (var event : events.get()) {
          channel.write(
              switch (event) {
                case ExecEvent.Output(var isError, var bytes) ->
                    new Packet(isError ? ExecChannel.STDERR : ExecChannel.STDOUT, bytes);
                case ExecEvent.Exited(var code) -> Packet.ofNumbers(ExecChannel.EXIT, code);
              });
        }
        channel.flush();
      }
    }
  }

  private void connect(String taskId, TransferRequest request, TransferStream stream)
      throws IOException, InterruptedException {
    var port = request.param(TaskTransfers.PORT);
    if (port.isEmpty()) {
      var _ = containers();
      stream.writeText("");
      return;
    }
    int number = Integer.parseInt(port);
    var published =
        request.param(TaskTransfers.FROM_NODE).isEmpty()
            ? Optional.<InetSocketAddress>empty()
            : published(taskId, number);
    try (var socket =
        published.isPresent()
            ? dial(published.get(), number)
            : containers().connect(taskId, number, namespaces)) {
      stream.writeText("");
      SocketBridge.join(socket, stream);
    }
  }

  /// Where this node reaches a published port of a running task; empty if it is not published.
  private Optional<InetSocketAddress> published(String taskId, int port)
      throws IOException, InterruptedException {
    var container =
        ContainerCalls.await(containerOf.apply(taskId), ENGINE_SECONDS)
            .filter(found -> found.phase() == TaskContainer.Phase.RUNNING)
            .orElseThrow(() -> new IOException("the task's container is not running"));
    return container.ports().stream()
        .filter(given -> given.targetPort() == port && given.protocol().equals("tcp"))
        .findFirst()
        .map(given ->
            container.address().isEmpty()
                ? new InetSocketAddress(InetAddress.getLoopbackAddress(), given.publishedPort())
                : new InetSocketAddress(InetAddress.ofLiteral(container.address()), port));
  }

  private static Socket dial(InetSocketAddress address, int port) throws IOException {
    var socket = new Socket(Proxy.NO_PROXY);
    try {
      socket.connect(address, CONNECT_MILLIS);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw new IOException("nothing accepts connections on port " + port + " of the task", e);
    }
  }

  private void stat(String taskId, TransferRequest request, TransferStream stream)
      throws IOException {
    stream.writeText(ModelJson.write(containers().stat(taskId, request.param(TaskTransfers.PATH))));
  }

  private void read(String taskId, TransferRequest request, TransferStream stream)
      throws IOException {
    var out = new BufferedOutputStream(stream.out(), BUFFER_BYTES);
    containers().archive(taskId, request.param(TaskTransfers.PATH), out);
    out.flush();
  }

  /// The engine writes files under their final names, so it gets only a complete archive.
  private void write(String taskId, TransferRequest request, TransferStream stream)
      throws IOException {
    var containers = containers();
    Files.createDirectories(spool);
    var path = spool.resolve(UUID.randomUUID() + ".tar");
    try (var file = FileChannel.open(path, CREATE_NEW, READ, WRITE, DELETE_ON_CLOSE)) {
      var out = Channels.newOutputStream(file);
      var buffer = new byte[BUFFER_BYTES];
      for (int n = stream.in().read(buffer); n >= 0; n = stream.in().read(buffer)) {
        // The container's copy is usually on the same disk.
        var disk = DiskBudget.of(spool).requireInodes(DiskUse.UPLOAD, spool, 0);
        if (disk.spareBytes(DiskUse.UPLOAD) < file.position()) {
          throw new IOException("the node needs free disk space for twice the size of the copy");
        }
        out.write(buffer, 0, n);
      }
      containers.extract(taskId, request.param(TaskTransfers.PATH), file);
    }
    stream.writeText("");
  }

  private ContainerAccess containers() throws IOException {
    return access.orElseThrow(
        () -> new IOException("this node's containers are simulated, without files or ports"));
  }
}
