package skep.cluster.stats;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import skep.base.Directories;
import skep.base.DiskBudget;
import skep.base.DiskBudget.DiskUse;
import skep.text.Failures;

/// A manager's frames, in one append-only file for each hour. Nothing is forced to disk: the other
/// managers have copies. Hours count from 1970. Thread-safe; methods block.
public final class StatsStore implements AutoCloseable {
  public static final Duration RETENTION = Duration.ofDays(14);
  public static final long BYTES_MAX = 512 << 20;

  private static final String SUFFIX = ".stats";

  /// A day, and the hour that has begun.
  private static final int EVIDENCE_HOURS = 25;

  /// Hours whose frames' ids stay in memory.
  private static final int INDEXED_HOURS = 3;

  private final Path directory;
  private final InstantSource clock;
  private final long bytesMax;
  private final Supplier<DiskBudget> disk;
  private final TreeMap<Long, Long> sizes = new TreeMap<>();
  private final Map<Long, Long> digests = new HashMap<>();
  private final LinkedHashMap<Long, Set<Long>> indexed = new LinkedHashMap<>();
  private boolean isListed;
  private boolean isClosed;
  private volatile Optional<String> trouble = Optional.empty();

  /// @param directory is created with the first frame; its parent exists
  public StatsStore(Path directory, InstantSource clock) {
    this(
        directory,
        clock,
        BYTES_MAX,
        () -> DiskBudget.of(directory.toAbsolutePath().resolveSibling("")));
  }

  StatsStore(Path directory, InstantSource clock, long bytesMax, Supplier<DiskBudget> disk) {
    this.directory = directory;
    this.clock = clock;
    this.bytesMax = bytesMax;
    this.disk = disk;
  }

  /// Stores the frames that are new and within the limits of age and size.
  ///
  /// @throws IOException also if the disk is nearly full
  public synchronized void append(List<StatsFrame> frames) throws IOException {
    try {
      if (isClosed) {
        throw new IOException("the manager has stopped");
      }
      prune();
      var space = disk.get().requireInodes(DiskUse.EVIDENCE, directory, 0);
      if (space.spareBytes(DiskUse.EVIDENCE) < 0) {
        throw new IOException("its disk is nearly full");
      }
      long first = firstWantedHour();
      var byHour = frames.stream().collect(Collectors.groupingBy(StatsFrame::hour));
      for (var hour : new TreeMap<>(byHour).tailMap(first).entrySet()) {
        append(hour.getKey(), hour.getValue());
      }
      trouble = Optional.empty();
    } catch (IOException e) {
      trouble = Optional.of(Failures.message(e));
      throw e;
    }
  }

  private void append(long hour, List<StatsFrame> frames) throws IOException {
    var known = index(hour);
    // Queries hold an hour in memory.
    long room = bytesMax / 8 - sizes.getOrDefault(hour, 0L);
    var out = new ByteArrayOutputStream();
    for (var frame : frames) {
      boolean fits = frame.size() <= Math.min(StatsFrame.BYTES_MAX, room - out.size());
      if (fits && known.add(frame.id())) {
        out.writeBytes(frame.stored());
      }
    }
    if (out.size() == 0) {
      return;
    }
    digests.remove(hour);
    try {
      if (!Files.isDirectory(directory)) {
        var _ = Directories.createPrivate(directory);
      }
      Files.write(file(hour), out.toByteArray(), CREATE, APPEND);
    } catch (IOException e) {
      indexed.remove(hour);
      throw e;
    } finally {
      sizes.put(hour, file(hour).toFile().length());
    }
  }

  /// Deletes the oldest hours that exceed a limit, or the [DiskBudget].
  public synchronized void prune() throws IOException {
    list();
    while (!sizes.isEmpty()
        && (sizes.firstKey() < firstRetainedHour() || bytes() > bytesMax || mustFreeSpace())) {
      long hour = sizes.firstKey();
      Files.deleteIfExists(file(hour));
      sizes.remove(hour);
      digests.remove(hour);
      indexed.remove(hour);
    }
  }

  /// The oldest hour for which frames are taken. Near a limit it is the oldest that is here, or
  /// other managers would send again what was just deleted.
  public synchronized long firstWantedHour() throws IOException {
    list();
    var space = disk.get();
    long margin = Math.min(bytesMax / 8, space.totalBytes() / 20);
    boolean hasRoom =
        bytes() < bytesMax - bytesMax / 8 && space.spareBytes(DiskUse.HISTORY) > margin;
    long current = StatsFrame.minuteOf(clock.instant().minus(Duration.ofMinutes(2))) / 60;
    long oldest = sizes.isEmpty() ? current : Math.min(current, sizes.firstKey());
    return hasRoom ? firstRetainedHour() : Math.max(firstRetainedHour(), oldest);
  }

  private long firstRetainedHour() {
    return StatsFrame.minuteOf(clock.instant().minus(RETENTION)) / 60;
  }

  /// The last day of the record stays, not of the clock: a disk may be full for days.
  private boolean mustFreeSpace() {
    var space = disk.get();
    return space.spareBytes(DiskUse.HISTORY) < 0
        && sizes.size() > 1
        && (sizes.size() > EVIDENCE_HOURS || bytes() > space.floorBytes());
  }

  private long bytes() {
    return sizes.values().stream().mapToLong(size -> size).sum();
  }

  /// Why the last frames were not stored.
  public Optional<String> trouble() {
    return trouble;
  }

  /// The hours that have a file, oldest first.
  public synchronized List<Long> hours() throws IOException {
    list();
    return List.copyOf(sizes.keySet());
  }

  /// Of the hour's frames, see [StatsFrame#id].
  public synchronized Set<Long> ids(long hour) throws IOException {
    return Set.copyOf(index(hour));
  }

  /// Equal on two managers if they have the same frames of the hour.
  public synchronized long digest(long hour) throws IOException {
    var known = digests.get(hour);
    if (known == null) {
      known = index(hour).stream().mapToLong(id -> (id ^ id >>> 29) * 0x9E3779B97F4A7C15L).sum();
      digests.put(hour, known);
    }
    return known;
  }

  /// The hour's intact frames, in the order of their arrival. Appends do not wait for it.
  public List<StatsFrame> read(long hour) throws IOException {
    var frames = new ArrayList<StatsFrame>();
    try (var in = new BufferedInputStream(Files.newInputStream(file(hour)), 32 << 10)) {
      for (var next = StatsFrame.next(in); next.isPresent(); next = StatsFrame.next(in)) {
        frames.add(next.get());
      }
    } catch (NoSuchFileException _) {
      // The hour has no frames.
    }
    return frames;
  }

  private Set<Long> index(long hour) throws IOException {
    var ids = indexed.get(hour);
    if (ids == null) {
      ids = read(hour).stream().map(StatsFrame::id).collect(Collectors.toCollection(HashSet::new));
    }
    indexed.putLast(hour, ids);
    if (indexed.size() > INDEXED_HOURS) {
      indexed.pollFirstEntry();
    }
    return ids;
  }

  private void list() throws IOException {
    if (isListed) {
      return;
    }
    for (var file : Directories.list(directory)) {
      var name = String.valueOf(file.getFileName());
      try {
        long hour = StatsFrame.minuteOf(Instant.parse(name.replace(SUFFIX, ":00:00Z"))) / 60;
        sizes.put(hour, Files.size(file));
      } catch (DateTimeParseException _) {
        // Not a file of this store.
      }
    }
    isListed = true;
  }

  private Path file(long hour) {
    return directory.resolve(StatsFrame.startOf(hour * 60).toString().replace(":00:00Z", SUFFIX));
  }

  /// Nothing is written afterwards.
  @Override
  public synchronized void close() {
    isClosed = true;
  }
}
