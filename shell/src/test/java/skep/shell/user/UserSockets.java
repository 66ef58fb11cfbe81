package skep.shell.user;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import skep.cluster.api.http.UnixApiServer;

/// Sockets on which every connection has a user's key, as behind sshd.
final class UserSockets {
  private UserSockets() {}

  /// @param key the number of one of [SampleKeys]
  static ServerSocketChannel open(Path daemonSocket, int key, Path path) throws IOException {
    var relay = UnixDomainSocketAddress.of(UnixApiServer.forUsers(daemonSocket));
    var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    server.bind(UnixDomainSocketAddress.of(path));
    Thread.startVirtualThread(() -> {
      try {
        while (true) {
          var client = server.accept();
          var daemon = SocketChannel.open(relay);
          daemon.write(US_ASCII.encode(SampleKeys.fingerprint(key) + "\n"));
          Thread.startVirtualThread(() -> copy(client, daemon));
          Thread.startVirtualThread(() -> copy(daemon, client));
        }
      } catch (IOException _) {
        // The test has ended.
      }
    });
    return server;
  }

  private static void copy(SocketChannel from, SocketChannel to) {
    var buffer = ByteBuffer.allocate(1 << 16);
    try (from) {
      while (from.read(buffer.clear()) >= 0) {
        to.write(buffer.flip());
      }
      to.shutdownOutput();
    } catch (IOException _) {
      // One end has closed.
    }
  }
}
