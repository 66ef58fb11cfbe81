package skep.cluster.probe;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import skep.cluster.manager.jobs.UrlChecker.UrlClient;
import skep.core.urls.ProbeReply;
import skep.core.urls.ProbeRequest;
import skep.ingress.table.IngressTable.Backend;

/// Connects to tasks as this node's proxy does, so neither DNS nor the proxy's own responses
/// matter.
public record TaskClient(String nodeId) implements UrlClient {
  private static final int CONNECT_MILLIS = 5_000;

  @Override
  public CompletableFuture<ProbeReply> get(Backend task, ProbeRequest request, Duration timeout) {
    return CompletableFuture.supplyAsync(
        () -> HttpProbe.ask(() -> dial(task), request, timeout), Thread::startVirtualThread);
  }

  private Socket dial(Backend task) throws IOException {
    var address = InetAddress.ofLiteral(task.addressFrom(nodeId));
    var socket = new Socket(Proxy.NO_PROXY);
    try {
      socket.connect(new InetSocketAddress(address, task.portFrom(nodeId)), CONNECT_MILLIS);
      return socket;
    } catch (ConnectException e) {
      socket.close();
      throw new IOException(
          "nothing accepts connections on port " + task.localPort() + " of the task", e);
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }
}
