package skep.protocol;

import java.io.Closeable;
import java.io.IOException;
import java.net.Socket;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;
import skep.text.Failures;

/// Joins a connection and a transfer, with half-close in both directions.
public final class SocketBridge {
  private SocketBridge() {}

  /// Copies until both directions have ended, and closes the socket. A failure resets the
  /// connection, so that its peer does not take truncated data for complete.
  public static void join(Socket socket, TransferStream stream) throws IOException {
    try (socket) {
      socket.setTcpNoDelay(true);
      var connection =
          new StreamConnection(socket.getInputStream(), socket.getOutputStream(), socket);
      try {
        join(connection, socket::shutdownOutput, stream);
      } catch (IOException e) {
        socket.setSoLinger(true, 0);
        throw e;
      }
    }
  }

  /// Copies until both directions have ended. The caller closes the connection.
  ///
  /// @param output half-closes the connection, so that its input stays open
  public static void join(
      DaemonDialer.Connection connection, Closeable output, TransferStream stream)
      throws IOException {
    var sending = new FutureTask<>(() -> send(connection, stream));
    Thread.ofPlatform().daemon().name("skep-forward").start(sending);
    stream.in().transferTo(connection.out());
    output.close();
    awaitSent(sending, stream);
  }

  private static boolean send(DaemonDialer.Connection connection, TransferStream stream) {
    try {
      var in = connection.in();
      var buffer = new byte[TransferFrame.PAYLOAD_BYTES_MAX];
      for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
        stream.out().write(buffer, 0, n);
      }
      stream.out().close();
      return true;
    } catch (IOException e) {
      stream.fail(Failures.message(e));
      return false;
    }
  }

  private static void awaitSent(FutureTask<Boolean> sending, TransferStream stream)
      throws IOException {
    try {
      while (true) {
        try {
          if (!sending.get(1, TimeUnit.SECONDS)) {
            throw new IOException("the connection broke");
          }
          return;
        } catch (TimeoutException _) {
          stream.requireConnected();
        }
      }
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    } catch (InterruptedException e) {
      throw Failures.interrupted("interrupted");
    }
  }
}
