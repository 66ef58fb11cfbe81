package skep.cluster.stats;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import skep.cluster.stats.SwarmRecord.RecordedHealth;
import skep.cluster.stats.SwarmRecord.RecordedObjects;
import skep.model.ModelJson;
import skep.protocol.model.SeriesKind;

/// Reads the sections of frames; a malformed one gives no result. Not thread-safe.
// Each buffer wraps its array from the start, and ordinals are part of the format.
@SuppressWarnings({"ByteBufferBackingArray", "EnumOrdinal"})
public final class StatsDecoder implements AutoCloseable {
  private static final int INFLATED_BYTES_MAX = 8 << 20;
  private static final int NUMBERS_MAX = 64;
  private static final List<SeriesKind> KINDS = List.of(SeriesKind.values());

  private final Inflater inflater = new Inflater();
  private byte[] buffer = new byte[16 << 10];

  /// In a node's frame, the first row is the node's own.
  public Optional<List<StatsRow>> rows(StatsFrame frame) {
    return rows(frame, "");
  }

  /// The rows of nodes, and those with `name` as their name, stack or owner; all if it is empty.
  Optional<List<StatsRow>> rows(StatsFrame frame, String name) {
    return section(frame, 0, in -> decoded(in, name.getBytes(UTF_8)));
  }

  Optional<RecordedHealth> health(StatsFrame frame) {
    return section(frame, 1, in -> json(RecordedHealth.class, in));
  }

  Optional<RecordedObjects> objects(StatsFrame frame) {
    return section(frame, 2, in -> json(RecordedObjects.class, in));
  }

  private <T> Optional<T> section(StatsFrame frame, int index, Function<ByteBuffer, T> decoder) {
    try {
      inflater.reset();
      inflater.setInput(frame.section(index));
      int length = inflater.inflate(buffer);
      while (length == buffer.length && length < INFLATED_BYTES_MAX) {
        buffer = Arrays.copyOf(buffer, 2 * length);
        length += inflater.inflate(buffer, length, length);
      }
      return inflater.finished()
          ? Optional.of(decoder.apply(ByteBuffer.wrap(buffer, 0, length)))
          : Optional.empty();
    } catch (DataFormatException
        | RuntimeException malformed) { // buffers have several of their own
      return Optional.empty();
    }
  }

  private static <T> T json(Class<T> type, ByteBuffer in) {
    return ModelJson.read(type, Arrays.copyOf(in.array(), in.limit()));
  }

  /// Skips kinds and quantities of later versions.
  private static List<StatsRow> decoded(ByteBuffer in, byte[] wanted) {
    var rows = new ArrayList<StatsRow>();
    while (in.hasRemaining()) {
      int kind = in.get();
      int start = in.position();
      boolean isWanted = wanted.length == 0 || kind == SeriesKind.NODE.ordinal();
      for (int i = 0; i < 3; i++) {
        int end = (int) number(in) + in.position();
        isWanted |= Arrays.equals(in.array(), in.position(), end, wanted, 0, wanted.length);
        in.position(end);
      }
      if (isWanted && kind < KINDS.size()) {
        in.position(start);
        rows.add(new StatsRow(KINDS.get(kind), text(in), text(in), text(in), measures(in)));
      } else {
        skipNumbers(in);
        skipNumbers(in);
      }
    }
    return rows;
  }

  private static Measures measures(ByteBuffer in) {
    var measures = new Measures();
    numbers(in, count(in), measures.values);
    int groups = count(in);
    if (groups > 0) {
      measures.latencies = new long[groups];
      numbers(in, groups, measures.latencies);
    }
    return measures;
  }

  private static void skipNumbers(ByteBuffer in) {
    int left = count(in);
    var bytes = in.array();
    int at = in.position();
    while (left > 0) {
      left -= bytes[at++] >= 0 ? 1 : 0;
    }
    in.position(at);
  }

  private static String text(ByteBuffer in) {
    int length = (int) number(in);
    var text = length == 0 ? "" : new String(in.array(), in.position(), length, UTF_8);
    in.position(in.position() + length);
    return text;
  }

  private static int count(ByteBuffer in) {
    return Math.clamp(number(in), 0, NUMBERS_MAX);
  }

  private static void numbers(ByteBuffer in, int count, long[] into) {
    for (int i = 0; i < count; i++) {
      long value = number(in) - 1;
      if (i < into.length) {
        into[i] = value;
      }
    }
  }

  /// At most 49 bits, so that sums do not overflow.
  private static long number(ByteBuffer in) {
    var bytes = in.array();
    int at = in.position();
    long number = 0;
    for (int shift = 0; ; shift += 7) {
      int next = bytes[at++];
      number = shift < 49 ? number | (long) (next & 0x7f) << shift : (1L << 49) - 1;
      if (next >= 0) {
        in.position(at);
        return number;
      }
    }
  }

  @Override
  public void close() {
    inflater.close();
  }
}
