package skep.cluster.raft;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import skep.cluster.raft.LogStorage.CorruptLogException;
import skep.cluster.raft.LogStorage.LogEnd;
import skep.cluster.raft.LogStorage.LogFile;
import skep.cluster.raft.LogStorage.NewerLogException;
import skep.cluster.raft.WireReader.MalformedException;
import skep.cluster.seal.DataKeys;
import skep.cluster.seal.SealKey;
import skep.cluster.seal.SealKey.SealException;
import skep.model.Feature;

/// File format of the log: a header, then records that are appended and never changed.
///
/// File header, 40 bytes: "SKEPRAFT"; version (2, plus 1 for each {@link Feature} level that the
/// file needs: earlier versions of skep do not open it); 1 if there is an {@link AckRecord} of this
/// file (0 in files of the first releases, which do not read it); six zeros; salt (16); a value
/// that verifies the data key (8). Record: magic (4 bytes), length of the body (4), `forcedUpTo`
/// (8), CRC32C of the body (4), CRC32C of the 20 bytes before (4), body. Each body is sealed for
/// its file (by the salt), its position and its `forcedUpTo`, so it cannot be opened anywhere else.
/// The CRC covers the sealed body, which distinguishes an interrupted write from a forged record.
///
/// A bad record at the end is damage if the {@link AckRecord} says that the log was acknowledged
/// beyond it. Otherwise the write was interrupted before anything in it was acknowledged, and the
/// record is cut off. `forcedUpTo`, the durable size of the file when a record was written, gives
/// the same result for all but the last records, even without an AckRecord. Not thread-safe.
final class LogRecords {
  private static final System.Logger LOG = System.getLogger(LogRecords.class.getName());
  private static final byte[] FILE_MAGIC = {'S', 'K', 'E', 'P', 'R', 'A', 'F', 'T'};
  private static final int VERSION = 2;
  private static final int UNSEALED_VERSION = 1;
  private static final int ACKS_OFFSET = 9;
  private static final int SALT_OFFSET = 16;
  private static final int SALT_BYTES = 16;
  private static final int CHECK_BYTES = 8;
  static final int FILE_HEADER_BYTES = SALT_OFFSET + SALT_BYTES + CHECK_BYTES;
  private static final int RECORD_MAGIC = 0x534b5245;
  private static final int RECORD_HEADER_BYTES = 24;
  private static final int CHECKED_HEADER_BYTES = 20;
  private static final int MAX_BODY_BYTES = 64 << 20;
  private static final int SCAN_BYTES = 64 << 10;

  private static final String RECORDS = "raft log records";
  private static final String CHECK = "raft log key check";
  private static final SecureRandom RANDOM = new SecureRandom();

  private final LogFile file;
  private final int level;
  private final SealKey dataKey;
  private final SealKey key;
  private final UUID id;
  private long size;
  private long forced;

  /// Bytes written since the last force; only the beginning if they are too long to be copied.
  private final ByteArrayOutputStream tail = new ByteArrayOutputStream();

  private LogRecords(LogFile file, int level, SealKey dataKey, byte[] salt) {
    this.file = file;
    this.level = level;
    this.dataKey = dataKey;
    this.key = dataKey.derived(salt, RECORDS);
    this.id = idOf(salt);
  }

  /// A log file after reading.
  ///
  /// @param tornBytes bytes cut off because they were never acknowledged; 0 after a clean shutdown
  /// @param isRecorded whether the header says that there is an {@link AckRecord}
  record Opened(LogRecords records, long tornBytes, boolean isRecorded) {}

  /// Begins a new file with its header; not forced yet.
  ///
  /// @param level highest feature level that its records need
  static LogRecords begin(LogFile file, int level, SealKey dataKey) throws IOException {
    var salt = new byte[SALT_BYTES];
    RANDOM.nextBytes(salt);
    var records = new LogRecords(file, level, dataKey, salt);
    file.append(
        ByteBuffer.allocate(FILE_HEADER_BYTES)
            .put(FILE_MAGIC)
            .put((byte) (VERSION + level))
            .put((byte) 1)
            .position(SALT_OFFSET)
            .put(salt)
            .put(dataKey.derivedBytes(salt, check(VERSION + level), CHECK_BYTES))
            .flip());
    records.size = FILE_HEADER_BYTES;
    return records;
  }

  /// Reads all records in order and prepares the file for appending.
  ///
  /// @throws CorruptLogException when an acknowledged record is damaged or missing; the file is
  ///   unchanged
  static Opened open(
      LogFile file, String name, SealKey dataKey, AckRecord.Found acks, Consumer<ByteBuffer> reader)
      throws IOException {
    long end = file.size();
    if (end < FILE_HEADER_BYTES) {
      refuseEmptied(name, end, acks);
      // The process died while creating the file, before anything was acknowledged.
      file.truncate(0);
      var records = begin(file, 0, dataKey);
      records.force();
      return new Opened(records, end, true);
    }
    var salt = checkedSalt(file, name, dataKey);
    var records = new LogRecords(file, levelOf(file), dataKey, salt);
    long at = records.readAll(name, FILE_HEADER_BYTES, end, reader);
    var known = acks.of(records.id);
    long acknowledged = known.isEmpty() ? 0 : known.getFirst().size();
    boolean isRecorded = isRecorded(file);
    if (isRecorded && known.isEmpty() && end > FILE_HEADER_BYTES) {
      throw new CorruptLogException(
          name, at, "nothing says where it must end: raft.ack beside it is missing or damaged");
    }
    if (at < acknowledged) {
      var copy = copied(known, at);
      if (at + copy.remaining() < acknowledged) {
        var what = at < end ? "bad record" : "it ends there";
        throw new CorruptLogException(name, at, what + acknowledged(known.getFirst()));
      }
      LOG.log(Level.WARNING, "{0}: the end was bad and is taken from its copy", name);
      file.truncate(at);
      file.append(copy);
      at = records.readAll(name, at, file.size(), reader);
      end = at;
    }
    if (at < end) {
      refuseDamage(file, name, at, end);
      file.truncate(at);
    }
    file.force();
    records.size = at;
    records.forced = at;
    return new Opened(records, end - at, isRecorded);
  }

  /// The bytes from `at` on that `acks` contain without a gap.
  ///
  /// @param acks newest first
  private static ByteBuffer copied(List<AckRecord.Ack> acks, long at) {
    var copy = ByteBuffer.allocate(acks.size() * AckRecord.MAX_COPY_BYTES);
    for (var ack : acks.reversed()) {
      long next = at + copy.position();
      if (ack.from() <= next && next < ack.size()) {
        copy.put(ack.copy().duplicate().position((int) (next - ack.from())));
      }
    }
    return copy.flip();
  }

  /// Reads a damaged file up to the first bad record, and changes nothing.
  static LogRecords read(LogFile file, String name, SealKey dataKey, Consumer<ByteBuffer> reader)
      throws IOException {
    byte[] salt;
    try {
      salt = checkedSalt(file, name, dataKey);
    } catch (CorruptLogException e) {
      return new LogRecords(file, 0, dataKey, new byte[SALT_BYTES]);
    }
    var records = new LogRecords(file, levelOf(file), dataKey, salt);
    try {
      var _ = records.readAll(name, FILE_HEADER_BYTES, file.size(), reader);
    } catch (CorruptLogException | MalformedException e) {
      LOG.log(Level.DEBUG, "the readable part ends", e);
    }
    return records;
  }

  /// Returns the position of the first bad record, or `end`.
  private long readAll(String name, long begin, long end, Consumer<ByteBuffer> reader)
      throws IOException {
    long at = begin;
    while (at < end) {
      var body = read(file, at, end);
      if (body.limit() == 0) {
        return at;
      }
      int length = body.remaining();
      reader.accept(opened(body, at, name));
      at += RECORD_HEADER_BYTES + length;
    }
    return at;
  }

  private static void refuseEmptied(String name, long end, AckRecord.Found acks)
      throws CorruptLogException {
    var last = acks.last();
    if (acks.exists() && last.filter(ack -> ack.size() <= FILE_HEADER_BYTES).isEmpty()) {
      throw new CorruptLogException(
          name, end, "it is empty, and was not" + last.map(LogRecords::acknowledged).orElse(""));
    }
  }

  private static String acknowledged(AckRecord.Ack ack) {
    return ": this manager has acknowledged entries up to %d, byte %d"
        .formatted(ack.end().index(), ack.size());
  }

  /// Appends a record; durable after the next {@link #force}.
  void append(byte[] plain) throws IOException {
    var body = key.seal(plain, place(size, forced));
    var record = ByteBuffer.allocate(RECORD_HEADER_BYTES + body.length);
    record.putInt(RECORD_MAGIC).putInt(body.length).putLong(forced).putInt(crc(body));
    record.putInt(crc(record.array(), CHECKED_HEADER_BYTES)).put(body).flip();
    if (isTailCopied()) {
      tail.write(record.array(), 0, record.limit());
    }
    file.append(record);
    size += RECORD_HEADER_BYTES + body.length;
  }

  void force() throws IOException {
    file.force();
    forced = size;
    tail.reset();
  }

  boolean isForced() {
    return forced == size;
  }

  /// Whether {@link #ack} has a copy of everything that is not forced yet.
  boolean isTailCopied() {
    return tail.size() == size - forced && tail.size() <= AckRecord.MAX_COPY_BYTES;
  }

  /// The acknowledgement of this file's current content.
  ///
  /// @param end its newest entry
  AckRecord.Ack ack(LogEnd end) {
    return new AckRecord.Ack(id, forced, ByteBuffer.wrap(tail.toByteArray()), end);
  }

  /// Highest feature level that the records may need.
  int level() {
    return level;
  }

  SealKey dataKey() {
    return dataKey;
  }

  /// The key that sealed `file`; the current one if none did.
  static SealKey keyOf(LogFile file, DataKeys keys) throws IOException {
    var all = keys.all();
    for (var earlier : all.subList(1, all.size())) {
      if (isSealedWith(file, earlier)) {
        return earlier;
      }
    }
    return all.getFirst();
  }

  static boolean isSealedWith(LogFile file, SealKey dataKey) throws IOException {
    try {
      var _ = checkedSalt(file, "", dataKey);
      return true;
    } catch (NewerLogException _) {
      return true;
    } catch (CorruptLogException _) {
      return false;
    }
  }

  LogFile file() {
    return file;
  }

  private ByteBuffer opened(ByteBuffer sealed, long at, String name) throws IOException {
    var header = header(file, at, at + RECORD_HEADER_BYTES);
    try {
      var bytes = new byte[sealed.remaining()];
      sealed.get(bytes);
      return ByteBuffer.wrap(key.open(bytes, place(at, header.getLong(8))));
    } catch (SealException e) {
      throw new CorruptLogException(
          name, at, "a record that was not written here by this manager: " + e.getMessage());
    }
  }

  private static byte[] place(long at, long forcedUpTo) {
    return ByteBuffer.allocate(2 * Long.BYTES).putLong(at).putLong(forcedUpTo).array();
  }

  private static UUID idOf(byte[] salt) {
    var bytes = ByteBuffer.wrap(salt);
    return new UUID(bytes.getLong(), bytes.getLong());
  }

  private static boolean isRecorded(LogFile file) throws IOException {
    var mark = ByteBuffer.allocate(1);
    file.read(mark, ACKS_OFFSET);
    return mark.get(0) != 0;
  }

  private static byte[] checkedSalt(LogFile file, String name, SealKey dataKey) throws IOException {
    var header = ByteBuffer.allocate(FILE_HEADER_BYTES);
    file.read(header, 0);
    if (header.hasRemaining()) {
      throw new CorruptLogException(name, header.position(), "it ends there");
    }
    header.flip();
    var magic = new byte[FILE_MAGIC.length];
    header.get(magic);
    if (!Arrays.equals(magic, FILE_MAGIC)) {
      throw new CorruptLogException(name, 0, "it does not begin like a manager's log");
    }
    int version = header.get();
    if (version == UNSEALED_VERSION) {
      throw new CorruptLogException(
          name, FILE_MAGIC.length, "written by a development version of skep, unencrypted");
    }
    var salt = new byte[SALT_BYTES];
    header.position(SALT_OFFSET).get(salt);
    var check = new byte[CHECK_BYTES];
    header.get(check);
    boolean isWritten =
        MessageDigest.isEqual(check, dataKey.derivedBytes(salt, check(version), CHECK_BYTES));
    if (isWritten && version > VERSION + Feature.LEVEL) {
      throw new NewerLogException(name, "feature level " + (version - VERSION));
    }
    if (version != VERSION && !isWritten) {
      throw new CorruptLogException(
          name,
          FILE_MAGIC.length,
          "format version %d, this build reads version %d".formatted(version, VERSION));
    }
    if (!isWritten) {
      throw new CorruptLogException(
          name, SALT_OFFSET, "sealed with another data key than this node's");
    }
    return salt;
  }

  /// Input of the header's check value, which distinguishes another version from a damaged byte.
  private static String check(int version) {
    return version == VERSION ? CHECK : CHECK + " " + version;
  }

  static int levelOf(LogFile file) throws IOException {
    var version = ByteBuffer.allocate(1);
    file.read(version, FILE_MAGIC.length);
    return version.get(0) - VERSION;
  }

  /// The body of the record at `at`; empty if there is no valid record (bodies are never empty).
  private static ByteBuffer read(LogFile file, long at, long end) throws IOException {
    var header = header(file, at, end);
    int length = header.limit() == 0 ? 0 : header.getInt(4);
    if (length == 0 || at + RECORD_HEADER_BYTES + length > end) {
      return ByteBuffer.allocate(0);
    }
    var body = ByteBuffer.allocate(length);
    file.read(body, at + RECORD_HEADER_BYTES);
    body.flip();
    return crc(body.array()) == header.getInt(16) ? body : ByteBuffer.allocate(0);
  }

  private static ByteBuffer header(LogFile file, long at, long end) throws IOException {
    if (at + RECORD_HEADER_BYTES > end) {
      return ByteBuffer.allocate(0);
    }
    var header = ByteBuffer.allocate(RECORD_HEADER_BYTES);
    file.read(header, at);
    header.flip();
    boolean isGood =
        header.getInt(0) == RECORD_MAGIC
            && header.getInt(4) > 0
            && header.getInt(4) <= MAX_BODY_BYTES
            && crc(header.array(), CHECKED_HEADER_BYTES) == header.getInt(20);
    return isGood ? header : ByteBuffer.allocate(0);
  }

  /// Searches after the bad record at `bad` for a valid one that says that the bad one was durable.
  private static void refuseDamage(LogFile file, String name, long bad, long end)
      throws IOException {
    var window = ByteBuffer.allocate(SCAN_BYTES);
    for (long from = bad + 1; from + RECORD_HEADER_BYTES <= end; from += SCAN_BYTES - 3) {
      window.clear();
      file.read(window, from);
      window.flip();
      for (int i = 0; i + Integer.BYTES <= window.limit(); i++) {
        if (window.getInt(i) == RECORD_MAGIC && wasForced(file, from + i, end, bad)) {
          throw new CorruptLogException(
              name, bad, "bad record, with later ones that were written after it was safe");
        }
      }
    }
  }

  private static boolean wasForced(LogFile file, long at, long end, long bad) throws IOException {
    var header = header(file, at, end);
    return header.limit() > 0 && header.getLong(8) > bad && read(file, at, end).limit() > 0;
  }

  private static int crc(byte[] bytes) {
    return crc(bytes, bytes.length);
  }

  private static int crc(byte[] bytes, int length) {
    var crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }
}
