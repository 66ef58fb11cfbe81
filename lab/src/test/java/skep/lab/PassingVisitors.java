package skep.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.locks.LockSupport;

/// Visitors of the project `soak` who come and go in every way, at each host in turn.
final class PassingVisitors implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final int TIMEOUT_MILLIS = 10_000;

  enum Visit {
    PAGE,
    PAGE_AT_A_PORT,
    PAGE_OVER_HTTP2,
    CLOSED_STREAM,
    RESET_STREAM,
    CLOSED_STREAM_AT_A_PORT,
    HALF_A_REQUEST,
    HALF_A_HANDSHAKE
  }

  final Map<Visit, Integer> served = new ConcurrentSkipListMap<>();
  final Map<Visit, Integer> failed = new ConcurrentSkipListMap<>();
  private final Thread thread;
  private volatile boolean isOver;

  PassingVisitors(List<Host> hosts) {
    thread = Thread.ofVirtual().start(() -> visitInTurn(hosts));
  }

  private void visitInTurn(List<Host> hosts) {
    while (!isOver) {
      for (var host : hosts) {
        for (var visit : Visit.values()) {
          (isServed(visit, host.address()) ? served : failed).merge(visit, 1, Integer::sum);
          LockSupport.parkNanos(PAUSE.toNanos());
        }
      }
    }
  }

  private static boolean isServed(Visit visit, String address) {
    try (var socket = new Socket()) {
      return switch (visit) {
        case PAGE -> reads(send(socket, address, 80, get("web.lan")), "index page");
        case PAGE_AT_A_PORT -> reads(send(socket, address, 8080, get("web.lan")), "index page");
        case PAGE_OVER_HTTP2 ->
            ProjectSwarm.curl(
                    "-k", "--http2", "--resolve", "safe.lan:443:" + address, "https://safe.lan/")
                .stdout()
                .contains("index page");
        case CLOSED_STREAM -> reads(send(socket, address, 80, get("stream.lan")), "data: first");
        case RESET_STREAM -> {
          socket.setSoLinger(true, 0);
          yield reads(send(socket, address, 80, get("stream.lan")), "data: first");
        }
        case CLOSED_STREAM_AT_A_PORT ->
            reads(send(socket, address, 8090, get("stream.lan")), "data: first");
        case HALF_A_REQUEST -> send(socket, address, 80, "GET / HTTP/1.1\r\nHo").isConnected();
        case HALF_A_HANDSHAKE -> send(socket, address, 443, "\026\003\001\002").isConnected();
      };
    } catch (IOException _) {
      return false;
    }
  }

  private static String get(String host) {
    return "GET / HTTP/1.1\r\nHost: %s\r\n\r\n".formatted(host);
  }

  private static Socket send(Socket socket, String address, int port, String text)
      throws IOException {
    socket.connect(new InetSocketAddress(address, port), TIMEOUT_MILLIS);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    socket.getOutputStream().write(text.getBytes(US_ASCII));
    return socket;
  }

  /// Reads all that has come with `expected`, because closing with unread bytes sends a reset.
  private static boolean reads(Socket socket, String expected) throws IOException {
    var text = new StringBuilder();
    var buffer = new byte[4096];
    while (text.indexOf(expected) < 0) {
      int count = socket.getInputStream().read(buffer);
      if (count < 0) {
        return false;
      }
      text.append(new String(buffer, 0, count, US_ASCII));
    }
    return true;
  }

  @Override
  public void close() {
    isOver = true;
    Await.within(Duration.ofMinutes(5), "the visitors have left", () -> !thread.isAlive());
  }
}
