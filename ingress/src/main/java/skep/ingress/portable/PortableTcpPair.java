package skep.ingress.portable;

import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Supplier;
import skep.ingress.ProxyHeader;
import skep.ingress.Repeatable;
import skep.ingress.ServedPort;

/// A client's connection and the task's: forwards data in both directions until both sides have
/// closed. If either breaks, both are reset. If a task closes without answering, the client's
/// request is retried on another task, once, if it is {@link Repeatable} or the client has not sent
/// anything yet.
final class PortableTcpPair {
  private static final int BUFFER_BYTES = 16 * 1024;

  private final ServedPort port;
  private final Socket client;
  private final Supplier<Optional<PortableTcpListener.Dialled>> dial;
  private PortableTcpListener.Dialled task;
  private byte[] request = Repeatable.none();
  private boolean hasTraffic;
  private boolean isHandedOn;
  private boolean isRequestOver;
  private boolean isBroken;

  /// @param dial connects to the next task
  PortableTcpPair(
      ServedPort port,
      Socket client,
      PortableTcpListener.Dialled task,
      Supplier<Optional<PortableTcpListener.Dialled>> dial) {
    this.port = port;
    this.client = client;
    this.task = task;
    this.dial = dial;
  }

  /// Returns when both directions have ended and both sockets are closed.
  void carry() {
    try {
      client.setTcpNoDelay(true);
      client.setKeepAlive(true);
      introduce(task);
    } catch (IOException e) {
      breakOff();
      task.close();
      return;
    }
    var responses = Thread.ofVirtual().start(this::carryResponses);
    carryRequests();
    try {
      responses.join();
      client.close();
    } catch (IOException | InterruptedException e) {
      breakOff();
    }
    task.close();
  }

  private void carryRequests() {
    var buffer = new byte[BUFFER_BYTES];
    try {
      var in = client.getInputStream();
      int bytes;
      while ((bytes = in.read(buffer)) >= 0) {
        ask(buffer, bytes);
      }
      endRequests();
    } catch (IOException e) {
      breakOff();
    }
  }

  private void ask(byte[] buffer, int bytes) throws IOException {
    if (!tellAndKeep(Arrays.copyOf(buffer, bytes))) {
      // Outside the lock, because a task may read slowly and its connection must remain closable.
      var to = task();
      to.socket().getOutputStream().write(buffer, 0, bytes);
      port.carriedIn(to.target(), bytes);
    }
  }

  /// Sends a request that may be sent twice, and keeps it; false if sending failed.
  private synchronized boolean tellAndKeep(byte[] piece) {
    boolean isRepeatable = !hasTraffic && Repeatable.beginsWith(piece);
    hasTraffic = true;
    request = isRepeatable ? piece : Repeatable.none();
    if (isRepeatable) {
      try {
        task.socket().getOutputStream().write(piece);
        port.carriedIn(task.target(), piece.length);
      } catch (IOException e) {
        // The thread that waits for the response notices, and tries another task.
        return true;
      }
    }
    return isRepeatable;
  }

  private synchronized void endRequests() throws IOException {
    isRequestOver = true;
    try {
      task.socket().shutdownOutput();
    } catch (IOException e) {
      if (request.length == 0) {
        throw e;
      }
    }
  }

  private void carryResponses() {
    try {
      var out = client.getOutputStream();
      while (!carryResponse(out)) {
        if (!askElsewhere()) {
          client.shutdownOutput();
          return;
        }
      }
      client.shutdownOutput();
    } catch (IOException e) {
      breakOff();
    }
  }

  /// Forwards a task's response to its end. False if the task closed without answering.
  private boolean carryResponse(OutputStream out) throws IOException {
    var from = task();
    var buffer = new byte[BUFFER_BYTES];
    boolean isAnswered = false;
    try {
      var in = from.socket().getInputStream();
      int bytes;
      while ((bytes = in.read(buffer)) >= 0) {
        isAnswered = true;
        keepNoRequest();
        out.write(buffer, 0, bytes);
        port.carriedOut(from.target(), bytes);
      }
    } catch (IOException e) {
      if (isAnswered || !isRepeatable()) {
        throw e;
      }
    }
    return isAnswered;
  }

  private synchronized boolean askElsewhere() throws IOException {
    if (!isRepeatable() || isBroken) {
      return false;
    }
    isHandedOn = true;
    var again = request;
    request = Repeatable.none();
    task.close();
    var next = dial.get();
    if (next.isEmpty()) {
      throw new IOException("no task is left to ask");
    }
    task = next.get();
    introduce(task);
    task.socket().getOutputStream().write(again);
    port.carriedIn(task.target(), again.length);
    if (isRequestOver) {
      task.socket().shutdownOutput();
    }
    return true;
  }

  private synchronized PortableTcpListener.Dialled task() {
    return task;
  }

  private synchronized boolean isRepeatable() {
    return hasTraffic ? request.length > 0 : !isHandedOn && !isRequestOver;
  }

  private synchronized void keepNoRequest() {
    request = Repeatable.none();
    hasTraffic = true;
  }

  /// Sends the PROXY header to the task.
  private void introduce(PortableTcpListener.Dialled to) throws IOException {
    if (port.options().isProxyProtocol()) {
      to.socket()
          .getOutputStream()
          .write(
              ProxyHeader.of(
                  new ProxyHeader.End(client.getInetAddress().getAddress(), client.getPort()),
                  new ProxyHeader.End(
                      client.getLocalAddress().getAddress(), client.getLocalPort())));
    }
  }

  private synchronized void breakOff() {
    if (!isBroken) {
      isBroken = true;
      PortableTcpListener.reset(client);
      PortableTcpListener.reset(task.socket());
    }
  }
}
