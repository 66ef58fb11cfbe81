package skep.shell.project;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.cluster.probe.HttpProbe;
import skep.common.TasksApi;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.TaskTransfers;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;
import skep.shell.command.CommandContext;

/// Has a node connect to a published port of a service's task, as its proxy would. So neither this
/// machine's network nor DNS matters. The running tasks take turns. Not thread-safe.
final class PublishedPortDialer implements HttpProbe.Dialer {
  private final CommandContext context;
  private final String serviceId;
  private final int port;
  private int turn;

  /// @param port inside the containers
  PublishedPortDialer(CommandContext context, String serviceId, int port) {
    this.context = context;
    this.serviceId = serviceId;
    this.port = port;
  }

  @Override
  public Socket dial() throws IOException {
    try {

      // A task that was kept on a Down node has an error.
      var running =
          context.get(TasksApi.runningOf(serviceId)).stream()
              .filter(task ->
                  task.containerState() == TaskState.RUNNING && task.status().err().isEmpty())
              .sorted(Comparator.comparing(task -> task.unhealthy().isPresent()))
              .toList();
      if (running.isEmpty()) {
        throw new IOException("no task runs");
      }
      return connect(running.get(turn++ % running.size()));
    } catch (ApiException | UnreachableException e) {
      throw new IOException(ApiException.reason(e), e);
    }
  }

  private Socket connect(Task task) throws IOException {
    var params =
        new TreeMap<>(
            Map.of(
                TaskTransfers.TASK, task.id(),
                TaskTransfers.PORT, String.valueOf(port),
                TaskTransfers.FROM_NODE, "1"));
    var stream =
        context
            .api()
            .transfer(
                new TransferRequest(task.nodeId().orElseThrow(), TaskTransfers.CONNECT, params));
    try {
      var _ = stream.readText();
      return new TransferSocket(stream);
    } catch (IOException e) {
      stream.close();
      throw e;
    }
  }

  /// As much of a socket as TLS needs.
  private static final class TransferSocket extends Socket {
    private final TransferStream stream;

    TransferSocket(TransferStream stream) {
      this.stream = stream;
    }

    @Override
    public InputStream getInputStream() {
      return stream.in();
    }

    @Override
    public OutputStream getOutputStream() {
      return stream.out();
    }

    @Override
    public boolean isConnected() {
      return true;
    }

    @Override
    public void close() throws IOException {
      stream.close();
      super.close();
    }
  }
}
