package skep.bootstrap.relay;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import skep.base.Closeables;
import skep.client.DaemonDialer;

/// Copies bytes both ways between a client and a daemon.
public final class ConnectionBridge {
  private ConnectionBridge() {}

  /// Returns when the daemon has ended its response. The caller closes both.
  ///
  /// @throws IOException if either connection fails, or the client leaves first
  public static void run(DaemonDialer.Connection client, DaemonDialer.Connection daemon)
      throws IOException {
    var request = client.in();
    var toDaemon = daemon.out();
    Thread.ofPlatform().daemon().name("skep-mux-up").start(() -> upload(request, toDaemon, daemon));
    copy(daemon.in(), client.out());
  }

  private static void upload(
      InputStream request, OutputStream toDaemon, DaemonDialer.Connection daemon) {
    var buffer = new byte[Multiplexer.PAYLOAD_BYTES_MAX];
    try {
      for (int n = request.read(buffer); n >= 0; n = request.read(buffer)) {
        try {
          toDaemon.write(buffer, 0, n);
          toDaemon.flush();
        } catch (IOException _) {
          return; // A daemon that refuses a long request responds before it has read it.
        }
      }
    } catch (IOException _) {
      // The client is gone, as after an orderly end.
    }
    Closeables.closeQuietly(daemon);
  }

  public static void copy(InputStream from, OutputStream to) throws IOException {
    var buffer = new byte[Multiplexer.PAYLOAD_BYTES_MAX];
    for (int n = from.read(buffer); n >= 0; n = from.read(buffer)) {
      to.write(buffer, 0, n);
      to.flush();
    }
  }
}
