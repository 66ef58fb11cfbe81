package skep.cluster.delivery;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.LongConsumer;

/// Reports the megabytes read so far, whenever their number has grown.
final class MegabyteCounter extends FilterInputStream {
  private static final long MEGABYTE = 1_000_000;

  private final LongConsumer listener;
  private long bytes;

  MegabyteCounter(InputStream in, LongConsumer listener) {
    super(in);
    this.listener = listener;
  }

  @Override
  public int read() throws IOException {
    int value = in.read();
    add(value < 0 ? 0 : 1);
    return value;
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    int count = in.read(buffer, offset, length);
    add(Math.max(0, count));
    return count;
  }

  private void add(int count) {
    long before = bytes / MEGABYTE;
    bytes += count;
    if (bytes / MEGABYTE > before) {
      listener.accept(bytes / MEGABYTE);
    }
  }
}
