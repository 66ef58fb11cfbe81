package skep.ingress.control;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import skep.model.ModelJson;

/// Messages on the control socket: a length of four bytes, then JSON.
public final class ControlFrames {
  /// Limit for what the daemon reads, so that a faulty proxy cannot fill its heap. It has room for
  /// the counters of about 100,000 pairs of port and task.
  public static final int MAX_RESPONSE_BYTES = 24 << 20;

  /// The JDK keeps a native buffer of the largest size that a thread has read or written.
  private static final int CHUNK_BYTES = 32 << 10;

  private ControlFrames() {}

  public static void write(WritableByteChannel channel, Object message) throws IOException {
    var json = ModelJson.bytes(message);
    channel.write(ByteBuffer.allocate(Integer.BYTES).putInt(0, json.length));
    int written = 0;
    while (written < json.length) {
      written +=
          channel.write(
              ByteBuffer.wrap(json, written, Math.min(CHUNK_BYTES, json.length - written)));
    }
  }

  /// @throws IOException also when the message is too long or not a `T`
  public static <T> T read(ReadableByteChannel channel, Class<T> type, int maxBytes)
      throws IOException {
    int length = ByteBuffer.wrap(bytes(channel, Integer.BYTES)).getInt();
    if (length < 0 || length > maxBytes) {
      throw new IOException("a message of %d bytes (limit: %d)".formatted(length, maxBytes));
    }
    try {
      return ModelJson.read(type, bytes(channel, length));
    } catch (IllegalArgumentException malformed) {
      throw new IOException(malformed.getMessage(), malformed);
    }
  }

  private static byte[] bytes(ReadableByteChannel channel, int length) throws IOException {
    var bytes = new byte[length];
    int filled = 0;
    while (filled < length) {
      int read =
          channel.read(ByteBuffer.wrap(bytes, filled, Math.min(CHUNK_BYTES, length - filled)));
      if (read < 0) {
        throw new EOFException("the connection was closed");
      }
      filled += read;
    }
    return bytes;
  }
}
