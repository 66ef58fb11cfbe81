package skep.cluster.transfer;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import skep.base.Closeables;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;

/// Joins connections without reading the frames in them.
public final class Connections {
  private static final int BUFFER_BYTES = 64 << 10;

  private Connections() {}

  /// Two connected ends in this process.
  public record Pair(DaemonDialer.Connection near, DaemonDialer.Connection far) {}

  public static Pair pair() throws IOException {
    var there = Pipe.open();
    var back = Pipe.open();
    return new Pair(end(back, there), end(there, back));
  }

  private static DaemonDialer.Connection end(Pipe from, Pipe to) {
    return new StreamConnection(
        Channels.newInputStream(from.source()),
        Channels.newOutputStream(to.sink()),
        () -> {
          Closeables.closeQuietly(to.sink());
          Closeables.closeQuietly(from.source());
        });
  }

  /// Copies in both directions until one connection's input ends, then closes both.
  static void relay(DaemonDialer.Connection a, DaemonDialer.Connection b) {
    Thread.ofPlatform().daemon().name("skep-transfer-relay").start(() -> copy(b, a));
    copy(a, b);
  }

  private static void copy(DaemonDialer.Connection from, DaemonDialer.Connection to) {
    try (from;
        to) {
      var in = from.in();
      var out = to.out();
      var buffer = new byte[BUFFER_BYTES];
      for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
        out.write(buffer, 0, n);
      }
    } catch (IOException ignored) {
      // Both ends report the lost connection.
    }
  }
}
