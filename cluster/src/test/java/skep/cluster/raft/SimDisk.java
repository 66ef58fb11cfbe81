package skep.cluster.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import skep.cluster.seal.SealKey;

/// A disk in memory that outlives its process. A crash keeps what was forced, and a part, chosen by
/// chance, of what was written after that.
public final class SimDisk implements LogStorage {
  static final SealKey KEY = SealKey.of(new byte[SealKey.BYTES]);

  private MemoryFile live = new MemoryFile();

  /// The pages of the record of what was acknowledged, by their place; empty while there is no such
  /// file.
  private final TreeMap<Integer, byte[]> acks = new TreeMap<>();

  private TreeMap<Integer, byte[]> forcedAcks = new TreeMap<>();

  private boolean isFull;
  private boolean isForceCut;
  private Runnable onForce = () -> {};

  /// From now on, whether writing fails; half of a record is written before it does.
  void full(boolean full) {
    isFull = full;
  }

  /// From now on, whether the power goes when the log is forced the next time.
  void cutNextForce(boolean cut) {
    isForceCut = cut;
  }

  /// Runs `listener` whenever what was written has become safe.
  void onForce(Runnable listener) {
    onForce = listener;
  }

  boolean isFull() {
    return isFull;
  }

  /// Loses power.
  void crash(RandomGenerator random) {
    int unsafe = live.length - live.forced;
    int kept = live.forced + (unsafe > 0 ? random.nextInt(unsafe + 1) : 0);
    var after = new MemoryFile();
    after.bytes = Arrays.copyOf(live.bytes, kept);
    after.length = kept;
    after.forced = kept;
    live = after;
    isForceCut = false;
    acks.replaceAll((at, page) -> afterCrash(page, forcedAcks.get(at), random));
    forceAcks();
  }

  /// A page that was not forced is there up to some place.
  private static byte[] afterCrash(byte[] page, byte @Nullable [] forced, RandomGenerator random) {
    if (Arrays.equals(page, forced)) {
      return page;
    }
    var before = forced == null ? new byte[0] : forced;
    int cut = random.nextInt(page.length + 1);
    var mixed = Arrays.copyOf(before, Math.max(before.length, page.length));
    System.arraycopy(page, 0, mixed, 0, cut);
    return mixed;
  }

  /// Damages the log, the record of what was acknowledged, or both, in some way.
  ///
  /// @param isSettled whether that record is settled, so that damage to both can be noticed
  void damage(RandomGenerator random, boolean isSettled) {
    int which = random.nextInt(isSettled ? 3 : 2);
    if (which != 1) {
      contents(damaged(contents(), random));
    }
    if (which != 0) {
      acks(damaged(readAcks(), random));
    }
  }

  private static byte[] damaged(byte[] bytes, RandomGenerator random) {
    if (bytes.length == 0) {
      return bytes;
    }
    // The newest part is where most can be lost unnoticed.
    int window = random.nextBoolean() ? bytes.length : Math.min(bytes.length, 400);
    int at = bytes.length - 1 - random.nextInt(window);
    return switch (random.nextInt(5)) {
      case 0 -> new byte[0];
      case 1, 2 -> Arrays.copyOf(bytes, at);
      case 3 -> {
        bytes[at] ^= (byte) (1 << random.nextInt(8));
        yield bytes;
      }
      default -> {
        Arrays.fill(bytes, at, Math.min(bytes.length, at + random.nextInt(5000)), (byte) 0);
        yield bytes;
      }
    };
  }

  /// Whether a crash now would lose nothing.
  boolean isForced() {
    return live.forced == live.length;
  }

  /// What a crash now would leave at least.
  SimDisk forced() {
    var left = new SimDisk();
    left.contents(Arrays.copyOf(live.bytes, live.forced));
    return left;
  }

  /// A snapshot of the disk, as its provider takes one.
  public SimDisk copy() {
    var copy = new SimDisk();
    copy.contents(contents());
    copy.acks(readAcks());
    return copy;
  }

  /// The bytes as a reader of the file sees them.
  byte[] contents() {
    return Arrays.copyOf(live.bytes, live.length);
  }

  void contents(byte[] bytes) {
    live = new MemoryFile();
    live.bytes = bytes.clone();
    live.length = bytes.length;
    live.forced = bytes.length;
  }

  /// Replaces the record of what was acknowledged.
  void acks(byte[] bytes) {
    acks.clear();
    int page = (int) AckRecord.FILE_BYTES / 2;
    for (int at = 0; at < bytes.length; at += page) {
      acks.put(at, Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + page)));
    }
    forceAcks();
  }

  @Override
  public LogFile open() {
    return live;
  }

  @Override
  public LogFile create() throws IOException {
    if (isFull) {
      throw new IOException("no space left on device");
    }
    return new MemoryFile();
  }

  @Override
  public void replace(LogFile created) throws IOException {
    created.force();
    live = (MemoryFile) created;
  }

  @Override
  public byte[] readAcks() {
    if (acks.isEmpty()) {
      return new byte[0];
    }
    var last = acks.lastEntry();
    var bytes = new byte[last.getKey() + last.getValue().length];
    acks.forEach((at, page) -> System.arraycopy(page, 0, bytes, at, page.length));
    return bytes;
  }

  /// Also on a full disk, as it changes nothing of the file's length.
  @Override
  public void writeAcks(long position, ByteBuffer page) {
    var bytes = new byte[page.remaining()];
    page.get(bytes);
    acks.put((int) position, bytes);
  }

  @Override
  public void forceAcksSoon() {
    forceAcks();
  }

  @Override
  public void forceAcks() {
    forcedAcks = new TreeMap<>(acks);
  }

  @Override
  public void close() {}

  @Override
  public SealKey keys() {
    return KEY;
  }

  @Override
  public String name() {
    return "sim/raft.log";
  }

  private final class MemoryFile implements LogFile {
    private byte[] bytes = new byte[1024];
    private int length;
    private int forced;

    @Override
    public long size() {
      return length;
    }

    @Override
    public void read(ByteBuffer target, long position) {
      int count = Math.min(target.remaining(), length - (int) position);
      target.put(bytes, (int) position, Math.max(0, count));
    }

    @Override
    public void append(ByteBuffer source) throws IOException {
      int count = isFull ? source.remaining() / 2 : source.remaining();
      if (length + count > bytes.length) {
        bytes = Arrays.copyOf(bytes, Math.max(length + count, 2 * bytes.length));
      }
      source.get(bytes, length, count);
      length += count;
      if (isFull) {
        throw new IOException("no space left on device");
      }
    }

    @Override
    public void force() throws IOException {
      if (isForceCut) {
        throw new IOException("no power");
      }
      forced = length;
      forceAcks();
      onForce.run();
    }

    @Override
    public void truncate(long size) {
      length = (int) size;
      forced = length;
    }

    @Override
    public void close() {}
  }
}
