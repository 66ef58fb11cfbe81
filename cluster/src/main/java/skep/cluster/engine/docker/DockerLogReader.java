package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;

/// Reads the entries of a container's log from Docker's response. An entry is a timestamp and a
/// line, or 16 KiB of a longer line. docker-java hides where entries end. For one thread.
final class DockerLogReader {
  private static final int ENTRY_BYTES_MAX = 4 << 20;
  private static final int ERR = 2;

  /// The stream on which the Engine reports a damaged log file.
  private static final int ENGINE_ERROR = 3;

  /// `2026-01-01T00:00:00.000000000Z` and a space.
  private static final int STAMP_BYTES = 31;

  private final DataInputStream in;
  private final byte[] buffer = new byte[32 << 10];
  private int position;
  private int limit;
  private byte[] entry = new byte[1 << 10];
  private Instant time = Instant.EPOCH;

  /// Bytes of `entry` that were read with the previous one.
  private int carried;

  private boolean isTerminal;

  /// @param bytes without the timestamp and the line end
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record LogFragment(Instant time, boolean isError, byte[] bytes, boolean endsLine) {}

  DockerLogReader(InputStream body) {
    this.in = new DataInputStream(body);
  }

  /// Empty at the end. Blocks.
  Optional<LogFragment> next() throws IOException {
    if (isTerminal) {
      return nextOfTerminal();
    }
    int stream = in.read();
    if (stream < 0) {
      return Optional.empty();
    } else if (stream > ENGINE_ERROR) {
      // The log of a terminal has no frames, so it begins with a timestamp.
      isTerminal = true;
      entry[carried++] = (byte) stream;
      return nextOfTerminal();
    }
    var header = new byte[7];
    in.readFully(header);
    int length = ByteBuffer.wrap(header).getInt(3);
    if (length < 0 || length > ENTRY_BYTES_MAX) {
      throw new IOException("the engine sent a log entry of " + length + " bytes");
    }
    var bytes = new byte[length];
    in.readFully(bytes);
    return Optional.of(fragment(stream >= ERR, bytes, length));
  }

  /// All entries of a line have the same timestamp, which shows where the next one begins.
  private Optional<LogFragment> nextOfTerminal() throws IOException {
    int size = carried;
    carried = 0;
    while (size < ENTRY_BYTES_MAX && hasInput()) {
      if (size == entry.length) {
        entry = Arrays.copyOf(entry, 2 * size);
      }
      byte next = buffer[position++];
      entry[size++] = next;
      if (next == '\n') {
        break;
      } else if (next == ' '
          && size >= 2 * STAMP_BYTES
          && Arrays.equals(entry, 0, STAMP_BYTES, entry, size - STAMP_BYTES, size)) {
        carried = STAMP_BYTES;
        size -= STAMP_BYTES;
        break;
      }
    }
    return size == 0 ? Optional.empty() : Optional.of(fragment(false, entry, size));
  }

  private boolean hasInput() throws IOException {
    if (position == limit) {
      position = 0;
      limit = Math.max(0, in.read(buffer));
    }
    return position < limit;
  }

  private LogFragment fragment(boolean isError, byte[] bytes, int length) {
    boolean endsLine = length > 0 && bytes[length - 1] == '\n';
    int end = endsLine ? length - 1 : length;
    int start = afterTimestamp(bytes, end);
    return new LogFragment(time, isError, Arrays.copyOfRange(bytes, start, end), endsLine);
  }

  /// Stores the timestamp. An entry without one has that of the previous entry.
  private int afterTimestamp(byte[] bytes, int end) {
    for (int i = 0; i < end && i < 40; i++) {
      if (bytes[i] == ' ') {
        try {
          time = Instant.parse(new String(bytes, 0, i, US_ASCII));
          return i + 1;
        } catch (DateTimeException _) {
          return 0;
        }
      }
    }
    return 0;
  }
}
