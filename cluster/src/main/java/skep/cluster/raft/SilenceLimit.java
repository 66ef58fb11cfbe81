package skep.cluster.raft;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;

/// The input of a connection between managers, which is reset when nothing arrives on it.
///
/// TCP keeps a connection whose packets are dropped for a quarter of an hour, and retries ever more
/// rarely. Once its buffer is full, it blocks the heartbeats to all managers. JGroups cannot close
/// it then, because it first writes a goodbye.
final class SilenceLimit extends FilterInputStream {
  /// Managers that reach each other send something every few seconds.
  private static final int TIMEOUT_MS = 10_000;

  private final Socket socket;

  SilenceLimit(Socket socket, InputStream input) throws IOException {
    super(input);
    this.socket = socket;
    socket.setSoTimeout(TIMEOUT_MS);
  }

  @Override
  public int read() throws IOException {
    var one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    try {
      return in.read(bytes, offset, length);
    } catch (SocketTimeoutException silence) {
      // With any other setting, a TLS socket waits for its blocked writer.
      socket.setSoLinger(true, 0);
      socket.close();
      throw silence;
    }
  }
}
