package skep.client;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/// Opens connections to one daemon, over a unix socket or an SSH channel.
@FunctionalInterface
public interface DaemonDialer {

  /// Opens a connection. May block; the thread is interrupted after the time limit.
  Connection dial() throws IOException;

  /// Whether its connections share one link to a distant daemon, where requests gain from being
  /// sent together.
  default boolean isMultiplexed() {
    return false;
  }

  /// Dials the daemon on this machine.
  static DaemonDialer unix(Path socket) {
    return () -> {
      try {
        return new UnixConnection(SocketChannel.open(UnixDomainSocketAddress.of(socket)));
      } catch (IOException e) {
        throw SocketDenied.of(socket).<IOException>map(denied -> denied).orElse(e);
      }
    };
  }

  /// Input and output of a connection. Closing it from another thread ends a blocked read with an
  /// {@link IOException} or an end of file.
  interface Connection extends Closeable {
    InputStream in() throws IOException;

    OutputStream out() throws IOException;
  }

  /// A connection to a unix socket on this machine.
  record UnixConnection(SocketChannel channel) implements DaemonDialer.Connection {
    @Override
    public InputStream in() {
      return Channels.newInputStream(channel);
    }

    @Override
    public OutputStream out() {
      return Channels.newOutputStream(channel);
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
