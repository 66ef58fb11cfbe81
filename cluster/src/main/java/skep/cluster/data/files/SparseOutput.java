package skep.cluster.data.files;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.util.Arrays;

/// Writes a new file, and leaves a hole for each 64 KiB of a write that are all zeros.
final class SparseOutput extends OutputStream {
  private static final byte[] ZEROS = new byte[64 << 10];

  private final SeekableByteChannel file;

  /// @param file empty; closed with this stream
  SparseOutput(SeekableByteChannel file) {
    this.file = file;
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    for (int done = 0, count; done < length; done += count) {
      count = Math.min(ZEROS.length, length - done);
      int from = offset + done;
      if (Arrays.equals(bytes, from, from + count, ZEROS, 0, ZEROS.length)) {
        file.position(file.position() + count);
      } else {
        var buffer = ByteBuffer.wrap(bytes, from, count);
        while (buffer.hasRemaining()) {
          file.write(buffer);
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    try (file) {
      // A seek alone does not extend the file.
      if (file.isOpen() && file.position() > file.size()) {
        file.position(file.position() - 1).write(ByteBuffer.allocate(1));
      }
    }
  }
}
