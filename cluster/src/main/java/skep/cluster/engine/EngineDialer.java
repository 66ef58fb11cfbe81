package skep.cluster.engine;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import skep.client.DaemonDialer;

/// Opens connections to the API of the node's own Docker Engine, for requests that are passed on to
/// it unchanged.
@FunctionalInterface
public interface EngineDialer {

  /// For nodes without a Docker Engine.
  EngineDialer NONE =
      () -> {
        throw new IOException("this node has no Docker Engine");
      };

  /// Blocks until the connection is open.
  EngineConnection dial() throws IOException;

  /// One connection. Different threads may read and write.
  interface EngineConnection extends DaemonDialer.Connection {

    /// Closes the output; the engine can still send.
    void endOutput() throws IOException;

    /// The same bytes as {@link #in}. A direct buffer is filled without a copy, if possible.
    default ReadableByteChannel source() throws IOException {
      return Channels.newChannel(in());
    }

    /// Leads where {@link #out} does. A direct buffer is sent without a copy, if possible.
    default WritableByteChannel sink() throws IOException {
      return Channels.newChannel(out());
    }
  }
}
