package skep.ingress.http;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32;
import java.util.zip.Deflater;
import org.jspecify.annotations.Nullable;

/// Compresses all responses of one thread into chunks of gzip (RFC 1952), with one deflater.
///
/// Whatever a task has sent is flushed at once, which ends a deflate block on a byte boundary. The
/// next block may then come from a deflater that was reset, so a response that waits holds only its
/// checksum.
public final class GzipWriter {
  /// The native memory of zlib, and the buffer.
  public static final int HELD_BYTES = 300 * 1024;

  private static final int LEVEL = 3;
  private static final byte[] HEADER = {0x1f, (byte) 0x8b, Deflater.DEFLATED, 0, 0, 0, 0, 0, 0, -1};
  private static final int TRAILER_BYTES = 8;

  private final Deflater deflater = new Deflater(LEVEL, true);
  private final ByteBuffer chunk = ByteBuffer.allocate(32 * 1024).order(ByteOrder.LITTLE_ENDIAN);

  /// The body whose history the deflater has.
  private @Nullable GzipBody current;

  /// The compressed form of one response's body.
  public final class GzipBody {
    private final CRC32 checksum = new CRC32();
    private int size;
    private boolean hasBegun;

    /// Compresses those of the bytes that belong to `body`, and writes the last chunk once the body
    /// is complete. The consumed part of the array may be overwritten.
    ///
    /// @return the number of bytes consumed
    public int write(MessageBody body, byte[] bytes, int from, int to, HeadWriter out)
        throws BadMessage {
      int taken = from + (body.isChunked() ? 0 : body.take(to - from));
      int dataEnd = taken;
      while (taken < to && !body.isComplete()) {
        taken += body.takePiece(bytes, taken, to, to);
        int piece = body.pieceEnd() - body.pieceBegin();
        System.arraycopy(bytes, body.pieceBegin(), bytes, dataEnd, piece);
        dataEnd += piece;
      }
      deflate(bytes, from, dataEnd - from, body.isComplete(), out);
      if (body.isComplete()) {
        out.text("0\r\n").text(body.trailers().replace("\n", "\r\n")).endLine();
      }
      return taken - from;
    }

    private void deflate(byte[] bytes, int from, int length, boolean isLast, HeadWriter out) {
      if (current != this) {
        current = this;
        deflater.reset();
      }
      checksum.update(bytes, from, length);
      size += length;
      deflater.setInput(bytes, from, length);
      if (isLast) {
        deflater.finish();
      }
      boolean isFull = true;
      while (isFull && !deflater.finished()) {
        chunk
            .clear()
            .limit(chunk.capacity() - TRAILER_BYTES)
            .put(HEADER, 0, hasBegun ? 0 : HEADER.length);
        hasBegun = true;
        deflater.deflate(chunk, Deflater.SYNC_FLUSH);
        isFull = !chunk.hasRemaining();
        if (deflater.finished()) {
          chunk.limit(chunk.capacity()).putInt((int) checksum.getValue()).putInt(size);
        }
        if (chunk.position() > 0) {
          out.text(Integer.toHexString(chunk.position())).endLine();
          out.bytes(chunk.array(), 0, chunk.position()).endLine();
        }
      }
    }
  }
}
