package skep.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import skep.base.testing.Await;

/// What a client of a published port does in tests.
final class Client {
  private static final int TIMEOUT_MILLIS = (int) Await.LIMIT.toMillis();

  /// Test JVMs take pairs of ports in turn. A build of two modules at once numbers them up to 4.
  private static final int STRIDE = 2 * 4;

  /// The offset is a multiple of the stride, or two JVMs could be given the same pairs.
  private static final AtomicInteger NEXT_PORT =
      new AtomicInteger(
          20_000
              + (int) (ProcessHandle.current().pid() % 80) * 12 * STRIDE
              + 2 * Integer.getInteger("skep.fork", 0));

  private Client() {}

  static Socket connect(int port) throws IOException {
    return connect("127.0.0.1", port);
  }

  static Socket connect(String address, int port) throws IOException {
    var socket = new Socket();
    try {
      socket.connect(new InetSocketAddress(InetAddress.ofLiteral(address), port), TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /// Sends `text` and its end, and returns all that comes back.
  static String ask(int port, String text) throws IOException {
    return ask("127.0.0.1", port, text);
  }

  static String ask(String address, int port, String text) throws IOException {
    try (var socket = connect(address, port)) {
      socket.getOutputStream().write(text.getBytes(UTF_8));
      socket.shutdownOutput();
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  /// A free port below the ephemeral ones, which begin at 32768. The next port is the caller's too.
  static int freePort() throws IOException {
    while (true) {
      int port = NEXT_PORT.getAndAdd(STRIDE);
      try (var _ = new ServerSocket(port)) {
        return port;
      } catch (BindException _) {
        // the next one then
      }
    }
  }

  /// Whether nothing was added for a tenth of a second.
  static boolean isSteady(AtomicLong count) {
    long before = count.get();
    LockSupport.parkNanos(100_000_000);
    return count.get() == before;
  }
}
