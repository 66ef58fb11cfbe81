package skep.cluster.engine.scripted;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import skep.base.Closeables;

/// A loopback port that stands for a port of a container. It refuses connections until it is told
/// to serve. Thread-safe.
final class ScriptedPort {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  /// Bound without listening, which keeps the number from being given to anybody else.
  private final Socket reservation = new Socket();

  private final int number;
  private volatile Supplier<String> response = () -> "";
  private Optional<ServerSocket> server = Optional.empty();

  ScriptedPort() {
    try {
      reservation.bind(new InetSocketAddress(LOOPBACK, 0));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    number = reservation.getLocalPort();
  }

  int number() {
    return number;
  }

  synchronized boolean isListening() {
    return server.isPresent();
  }

  /// Responds with the statuses in turn.
  void serveHttp(List<String> statuses, String body) {
    var count = new AtomicInteger();
    listen(
        true,
        () ->
            "HTTP/1.1 %s \r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s"
                .formatted(
                    statuses.get(count.getAndIncrement() % statuses.size()), body.length(), body));
  }

  void greet(String greeting) {
    listen(false, () -> greeting);
  }

  /// A port that is open already gives the new response from now on.
  private synchronized void listen(boolean awaitsRequest, Supplier<String> next) {
    response = next;
    if (server.filter(socket -> !socket.isClosed()).isPresent()) {
      return;
    }
    try {
      reservation.close();
      var socket = new ServerSocket(number, 0, LOOPBACK);
      server = Optional.of(socket);
      Thread.startVirtualThread(() -> accept(socket, awaitsRequest, () -> response.get()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void accept(
      ServerSocket socket, boolean awaitsRequest, Supplier<String> response) {
    try {
      while (true) {
        var client = socket.accept();
        Thread.startVirtualThread(() -> respond(client, awaitsRequest, response));
      }
    } catch (IOException _) {
      // The container has ended.
    }
  }

  /// Reads until the client closes, because unread input would reset the connection.
  private static void respond(Socket client, boolean awaitsRequest, Supplier<String> response) {
    try (client) {
      var in = new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8));
      if (awaitsRequest && in.readLine() == null) {
        return;
      }
      client.getOutputStream().write(response.get().getBytes(UTF_8));
      client.shutdownOutput();
      var _ = in.skip(Long.MAX_VALUE);
    } catch (IOException _) {
      // The client has gone.
    }
  }

  synchronized void close() {
    Closeables.closeQuietly(reservation);
    server.ifPresent(Closeables::closeQuietly);
    server = Optional.empty();
  }
}
