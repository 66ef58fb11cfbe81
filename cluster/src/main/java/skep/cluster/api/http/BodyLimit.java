package skep.cluster.api.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.concurrent.Semaphore;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Request;
import skep.model.Limits;

/// Limits of request bodies: of each one, and of the memory that all of them use, over all
/// connections of this process.
final class BodyLimit {
  private static final int PIECE_BYTES = 8 << 10;

  /// For hosts without a certificate.
  static final BodyLimit UNAUTHENTICATED =
      new BodyLimit(Limits.STRANGER_BODY_BYTES_MAX, Limits.STRANGERS_BODIES_BYTES_MAX);

  /// For nodes of the swarm and operators.
  static final BodyLimit MEMBER = new BodyLimit(Limits.BODY_BYTES_MAX, Limits.BODIES_BYTES_MAX);

  /// For whole stacks, with the data of their secrets and configs.
  static final BodyLimit STACK = new BodyLimit(Limits.STACK_BYTES_MAX, 2 * Limits.STACK_BYTES_MAX);

  private static final int BACKUP_BYTES = Limits.restoreBytesMax(Runtime.getRuntime().maxMemory());

  /// For the backup of a restore: it contains every task, so the limit follows the heap.
  static final BodyLimit BACKUP = new BodyLimit(BACKUP_BYTES, BACKUP_BYTES);

  private final int bytesMax;
  private final Semaphore pieces;

  private BodyLimit(int bytesMax, int allBytesMax) {
    this.bytesMax = bytesMax;
    this.pieces = new Semaphore(allBytesMax / PIECE_BYTES);
  }

  /// Reads the whole body, blocking. Memory is counted as data arrives, so announcing a long body
  /// does not reserve any.
  ///
  /// @throws BodyRefused when it is too long, not UTF-8, or there is currently no room for it
  Body read(Request request) throws IOException {
    var body = new Body();
    try (var in = Content.Source.asInputStream(request)) {
      if (request.getLength() > bytesMax) {
        throw tooLong(in);
      }
      body.text = text(bytes(in, body));
      return body;
    } catch (IOException | RuntimeException e) {
      body.close();
      throw e;
    }
  }

  private byte[] bytes(InputStream in, Body body) throws IOException {
    var bytes = new ByteArrayOutputStream();
    while (true) {
      int first = in.read();
      if (first < 0) {
        return bytes.toByteArray();
      }
      if (!pieces.tryAcquire()) {
        throw new BodyRefused(503, "too many requests are under way, try again");
      }
      body.pieces++;
      bytes.write(first);
      bytes.writeBytes(in.readNBytes(PIECE_BYTES - 1));
      if (bytes.size() > bytesMax) {
        throw tooLong(in);
      }
    }
  }

  private static String text(byte[] bytes) throws BodyRefused {
    var text = new String(bytes, UTF_8);
    // The replacement character stands for invalid UTF-8, unless it was sent itself.
    if (text.indexOf('\ufffd') >= 0 && !Arrays.equals(text.getBytes(UTF_8), bytes)) {
      throw new BodyRefused(400, "the request body is not UTF-8 text");
    }
    return text;
  }

  /// Reads on for a while, because a client that is disconnected while sending never sees the
  /// answer.
  private BodyRefused tooLong(InputStream in) throws IOException {
    var _ = in.skip(bytesMax);
    var advice = equals(BACKUP) ? ": raise SKEP_HEAP to four times the size of the backup" : "";
    return new BodyRefused(413, "request body longer than " + bytesMax + " bytes" + advice);
  }

  /// A request body. Close it when the request is answered.
  final class Body implements AutoCloseable {
    private String text = "";
    private int pieces;

    String text() {
      return text;
    }

    @Override
    public void close() {
      BodyLimit.this.pieces.release(pieces);
      pieces = 0;
    }
  }

  /// The body is refused.
  static final class BodyRefused extends IOException {
    private static final long serialVersionUID = 1;

    private final int status;

    BodyRefused(int status, String message) {
      super(message);
      this.status = status;
    }

    int status() {
      return status;
    }
  }
}
