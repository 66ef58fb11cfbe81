package skep.cluster.api.http;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.Blocker;
import org.eclipse.jetty.util.Callback;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;

/// A connection taken over from HTTP, as blocking streams. The client sends nothing between its
/// request and the response's head.
final class TakenConnection extends AbstractConnection {
  /// Both ends of a transfer ping more often, so this ends a relay whose ends are both gone.
  private static final int IDLE_TIMEOUT_MS = 40_000;

  private static final byte[] HEAD =
      "HTTP/1.1 200 OK\r\nContent-Type: application/vnd.skep.transfer\r\nConnection: close\r\n\r\n"
          .getBytes(US_ASCII);

  private TakenConnection(EndPoint endPoint) {
    super(endPoint, Runnable::run);
  }

  /// Responds to the request, and passes its connection on. Jetty must never learn that the request
  /// is complete, or it would use the connection again.
  static void take(Request request, Consumer<DaemonDialer.Connection> receiver) {
    var endPoint = request.getConnectionMetaData().getConnection().getEndPoint();
    var taken = new TakenConnection(endPoint);
    endPoint.upgrade(taken);
    endPoint.setIdleTimeout(IDLE_TIMEOUT_MS);
    var out = taken.new Output();
    try {
      out.write(HEAD);
    } catch (IOException gone) {
      taken.abort(); // the receiver's first read fails
    }
    receiver.accept(new StreamConnection(taken.new Input(), out, taken::abort));
  }

  private void abort() {
    getEndPoint().close(new IOException("the connection is closed"));
  }

  @Override
  public void onFillable() {
    throw new IllegalStateException("reads are blocking");
  }

  private final class Input extends InputStream {
    private final ByteBuffer buffer = ByteBuffer.allocate(64 << 10).flip();

    @Override
    public int read() throws IOException {
      return fill() ? Byte.toUnsignedInt(buffer.get()) : -1;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      if (length > 0 && !fill()) {
        return -1;
      }
      int count = Math.min(length, buffer.remaining());
      buffer.get(bytes, offset, count);
      return count;
    }

    /// Waits for bytes; false at the end.
    private boolean fill() throws IOException {
      while (!buffer.hasRemaining()) {
        int filled = getEndPoint().fill(buffer.clear().flip());
        if (filled < 0) {
          return false;
        }
        if (filled == 0) {
          await(getEndPoint()::fillInterested);
        }
      }
      return true;
    }
  }

  private final class Output extends OutputStream {
    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      await(written -> getEndPoint().write(written, ByteBuffer.wrap(bytes, offset, length)));
    }
  }

  private static void await(Consumer<Callback> operation) throws IOException {
    try (var done = Blocker.callback()) {
      operation.accept(done);
      done.block();
    } catch (RuntimeException e) {
      throw new IOException(JettyServers.reason(e), e);
    }
  }
}
