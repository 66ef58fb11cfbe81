package skep.client;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/// A connection made of two streams.
///
/// @param resource closing it ends blocked reads and writes
public record StreamConnection(InputStream in, OutputStream out, Closeable resource)
    implements DaemonDialer.Connection {

  @Override
  public void close() throws IOException {
    resource.close();
  }
}
