package skep.cluster.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import skep.cluster.raft.LogStorage.LogEnd;

/// Record of how far this manager's log was acknowledged, in a file apart from the log. A log that
/// lost its end looks exactly like one whose last write was interrupted by a power cut; this record
/// distinguishes them. Every acknowledged entry is in both files, so damage to one of them loses
/// nothing.
///
/// A second forced write for each entry would double the time of a write. So each page says two
/// things: everything up to `from` *was* acknowledged, and the bytes after it, which the page
/// copies, are *about to be*. The page is written before the log is forced, and the same force
/// makes both durable. If the log's copy is bad, the page replaces it. If both are bad, the power
/// was cut before anything was acknowledged. When a manager has nothing to write it {@link
/// #settle}s the record, so that damage to both files at once is detected too.
///
/// Two pages are written in turn, so an interrupted write leaves the previous page intact. Not
/// thread-safe.
final class AckRecord {
  /// Direct writes are multiples of this.
  static final int BLOCK_BYTES = 4096;

  private static final int PAGE_BYTES = 16 * BLOCK_BYTES;
  private static final int PAGES = 2;
  static final long FILE_BYTES = PAGES * PAGE_BYTES;
  private static final long MAGIC = 0x534b_4550_4143_4b31L; // "SKEPACK1"
  private static final int CHECKED_HEADER_BYTES = 56;
  private static final int HEADER_BYTES = CHECKED_HEADER_BYTES + Integer.BYTES;

  /// A longer tail is forced first, which costs little compared to writing it.
  static final int MAX_COPY_BYTES = PAGE_BYTES - HEADER_BYTES;

  private final LogStorage storage;
  private long sequence;

  /// @param log the salt of the log file; each new file has another
  /// @param from everything before this position in the file was acknowledged
  /// @param copy of the bytes after `from`
  /// @param end newest entry of the log
  record Ack(UUID log, long from, ByteBuffer copy, LogEnd end) {
    /// Size of the log file.
    long size() {
      return from + copy.remaining();
    }

    Ack settled() {
      return new Ack(log, size(), ByteBuffer.allocate(0), end);
    }
  }

  private record Page(long sequence, Ack ack) {}

  /// The record as read from disk.
  ///
  /// @param exists whether the file exists
  /// @param pages readable pages, newest first
  record Found(boolean exists, List<Page> pages) {
    /// The pages about log file `log`, newest first.
    List<Ack> of(UUID log) {
      return pages.stream().map(Page::ack).filter(ack -> ack.log().equals(log)).toList();
    }

    /// The newest page about any log file.
    Optional<Ack> last() {
      return pages.stream().map(Page::ack).findFirst();
    }
  }

  /// Continues after `found`.
  AckRecord(LogStorage storage, Found found) {
    this.storage = storage;
    this.sequence = found.pages().stream().mapToLong(Page::sequence).max().orElse(0);
  }

  static Found read(LogStorage storage) {
    var bytes = storage.readAcks();
    return new Found(
        bytes.length > 0,
        Stream.of(0, PAGE_BYTES)
            .flatMap(at -> page(bytes, at).stream())
            .sorted(Comparator.comparingLong(Page::sequence).reversed())
            .toList());
  }

  /// Writes all pages; durable on return.
  void fill(Ack ack) throws IOException {
    for (int page = 0; page < PAGES; page++) {
      settle(ack);
    }
  }

  /// Writes a page that becomes durable with the next force of the log.
  void write(Ack ack) throws IOException {
    sequence++;
    int length = HEADER_BYTES + ack.copy().remaining();
    int blocks = Math.ceilDiv(length, BLOCK_BYTES);
    var page = ByteBuffer.allocate(blocks * BLOCK_BYTES);
    page.putLong(MAGIC)
        .putLong(sequence)
        .putLong(ack.log().getMostSignificantBits())
        .putLong(ack.log().getLeastSignificantBits())
        .putLong(ack.from())
        .putLong(ack.end().index())
        .putInt(ack.end().term())
        .putInt(ack.copy().remaining())
        .position(HEADER_BYTES)
        .put(ack.copy().duplicate())
        .putInt(CHECKED_HEADER_BYTES, crc(page.array(), 0, ack.copy().remaining()));
    storage.writeAcks(sequence % PAGES * PAGE_BYTES, page.rewind());
  }

  /// Records that all of `ack` was acknowledged; durable soon.
  void settleSoon(Ack ack) throws IOException {
    write(ack.settled());
    storage.forceAcksSoon();
  }

  /// Records that all of `ack` was acknowledged; durable on return.
  void settle(Ack ack) throws IOException {
    write(ack.settled());
    storage.forceAcks();
  }

  private static Optional<Page> page(byte[] bytes, int at) {
    if (at + HEADER_BYTES > bytes.length) {
      return Optional.empty();
    }
    var in = ByteBuffer.wrap(bytes).position(at);
    if (in.getLong() != MAGIC) {
      return Optional.empty();
    }
    long sequence = in.getLong();
    var log = new UUID(in.getLong(), in.getLong());
    long from = in.getLong();
    long index = in.getLong();
    int term = in.getInt();
    int length = in.getInt();
    boolean isGood =
        length >= 0
            && length <= Math.min(MAX_COPY_BYTES, bytes.length - at - HEADER_BYTES)
            && in.getInt(at + CHECKED_HEADER_BYTES) == crc(bytes, at, length);
    if (!isGood) {
      return Optional.empty();
    }
    var copy = ByteBuffer.wrap(bytes, at + HEADER_BYTES, length).slice();
    return Optional.of(new Page(sequence, new Ack(log, from, copy, new LogEnd(term, index))));
  }

  private static int crc(byte[] bytes, int at, int copyLength) {
    var crc = new CRC32C();
    crc.update(bytes, at, CHECKED_HEADER_BYTES);
    crc.update(bytes, at + HEADER_BYTES, copyLength);
    return (int) crc.getValue();
  }
}
