package skep.cluster.data.copier;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.commons.io.input.BoundedInputStream;
import skep.cluster.data.copier.ChildProcess.Guard;

/// Tells which files of a copy are certainly current; rsync's own test, size and modification time,
/// misses changes. A file's *stamp* is a hash of its inode, change time and size at the source. A
/// file that could change without a new stamp gets none.
///
/// The receiver keeps the stamps from before the last pass, and makes rsync compare the content of
/// every file that does not have the same stamp now.
final class FileStamps {
  static final FileStamps NONE = new FileStamps(new long[0]);

  /// A write this soon after another may leave the change time as it is: some file systems store
  /// only seconds.
  static final Duration SETTLE_TIME = Duration.ofSeconds(2);

  /// Files beyond these have no stamp, which bounds the memory.
  private static final int FILES_MAX = 4_000_000;

  /// A modification time that no real file has.
  private static final FileTime STALE = FileTime.from(Instant.ofEpochSecond(86_399, 123_456_789));

  /// Writes through a memory map never change the times there.
  private static final Set<String> UNTIMED = Set.of("tmpfs", "ramfs");

  /// Pairs of a path's hash and its stamp.
  private final long[] pairs;

  private FileStamps(long[] pairs) {
    this.pairs = pairs;
  }

  /// The files that processes can write without a system call. Only the first write to a page of a
  /// map sets the file's times. So a file is either in here, or gets a change time after `time`.
  record WritableMaps(Instant time, Set<Long> inodes) {
    static WritableMaps scan(Instant now) throws IOException {
      var inodes = new HashSet<Long>();
      try (var processes = Files.newDirectoryStream(Path.of("/proc"), "[0-9]*")) {
        for (var process : processes) {
          try (var maps = Files.lines(process.resolve("maps"), ISO_8859_1)) {
            maps.filter(WritableMaps::isSharedAndWritable)
                .forEach(line -> inodes.add(Long.parseUnsignedLong(line.split(" +", 6)[4])));
          } catch (IOException | UncheckedIOException ended) {
            // Its maps are gone too.
          }
        }
      }
      return new WritableMaps(now, inodes);
    }

    /// The second field is like `rw-s`.
    private static boolean isSharedAndWritable(String line) {
      int space = line.indexOf(' ');
      return line.startsWith("w", space + 2) && line.startsWith("s", space + 4);
    }
  }

  /// The stamps of a volume's files.
  ///
  /// @param only empty for all files
  static FileStamps of(Path directory, Optional<ChangeList> only, WritableMaps maps, Guard guard)
      throws IOException {
    if (isUntimed(directory)) {
      return NONE;
    }
    var settled = FileTime.from(maps.time().minus(SETTLE_TIME));
    var pairs = LongStream.builder();
    visit(
        directory,
        only,
        guard,
        (_, key, stat) -> {
          if (stat.changed().compareTo(settled) < 0 && !maps.inodes().contains(stat.inode())) {
            long stamp = mix(mix(key, stat.inode()), stat.changed().to(TimeUnit.NANOSECONDS));
            pairs.add(key).add(mix(stamp, stat.size()));
          }
        });
    return new FileStamps(pairs.build().limit(2L * FILES_MAX).toArray());
  }

  /// Java finds no file store for a path whose mount it cannot see, as in a chroot.
  private static boolean isUntimed(Path directory) {
    try {
      return UNTIMED.contains(Files.getFileStore(directory).type());
    } catch (IOException unknown) {
      return false;
    }
  }

  /// The files that have the same stamp in `earlier`.
  FileStamps sameIn(FileStamps earlier) {
    var stamps = earlier.sorted(1);
    return new FileStamps(
        IntStream.range(0, pairs.length)
            .filter(i -> Arrays.binarySearch(stamps, pairs[i | 1]) >= 0)
            .mapToLong(i -> pairs[i])
            .toArray());
  }

  /// The stamps of the files that are in a list, or of those that are not.
  FileStamps select(Path directory, ChangeList list, boolean isListed) {
    var keys =
        list.paths().keySet().stream().mapToLong(path -> key(directory, path)).sorted().toArray();
    var selected = new long[isListed ? Math.min(2 * keys.length, pairs.length) : pairs.length];
    int length = 0;
    for (int i = 0; i < pairs.length && length < selected.length; i += 2) {
      if ((Arrays.binarySearch(keys, pairs[i]) >= 0) == isListed) {
        selected[length++] = pairs[i];
        selected[length++] = pairs[i + 1];
      }
    }
    return new FileStamps(Arrays.copyOf(selected, length));
  }

  FileStamps plus(FileStamps others) {
    var all = Arrays.copyOf(pairs, Math.min(pairs.length + others.pairs.length, 2 * FILES_MAX));
    System.arraycopy(others.pairs, 0, all, pairs.length, all.length - pairs.length);
    return new FileStamps(all);
  }

  private long[] sorted(int column) {
    return IntStream.range(0, pairs.length / 2)
        .mapToLong(i -> pairs[2 * i + column])
        .sorted()
        .toArray();
  }

  /// Makes rsync check the content of all other files in a copy. One with hard links is unlinked,
  /// because rsync writes in place, and the names may be separate files at the source by now.
  ///
  /// @param only empty for all files
  void invalidateOthers(Path copy, Optional<ChangeList> only, Guard guard) throws IOException {
    var current = sorted(0);
    visit(
        copy,
        only,
        guard,
        (file, key, stat) -> {
          if (Arrays.binarySearch(current, key) >= 0) {
            return;
          }
          if (stat.links() > 1) {
            Files.delete(file);
          } else {
            Files.setLastModifiedTime(file, STALE);
          }
        });
  }

  void write(OutputStream to) throws IOException {
    var out = new DataOutputStream(new BufferedOutputStream(to, 64 << 10));
    out.writeInt(pairs.length / 2);
    for (long value : pairs) {
      out.writeLong(value);
    }
    out.flush();
  }

  /// Reads no byte too many.
  static FileStamps read(InputStream from) throws IOException {
    int files = new DataInputStream(from).readInt();
    if (files < 0 || files > FILES_MAX) {
      throw new IOException("protocol error: a list of " + files + " files");
    }
    var pairs = new long[2 * files];
    var bounded = BoundedInputStream.builder().setInputStream(from).setMaxCount(8L * pairs.length);
    var in = new DataInputStream(new BufferedInputStream(bounded.get(), 64 << 10));
    for (int i = 0; i < pairs.length; i++) {
      pairs[i] = in.readLong();
    }
    return new FileStamps(pairs);
  }

  @FunctionalInterface
  private interface FileAction {
    void accept(Path file, long key, FileStat stat) throws IOException;
  }

  /// Visits regular files, and follows no link below `directory`.
  private static void visit(
      Path directory, Optional<ChangeList> only, Guard guard, FileAction action)
      throws IOException {
    if (only.isEmpty()) {
      walk(directory, 0, guard, action);
      return;
    }
    for (var path : only.get().paths().keySet()) {
      guard.check();
      if (ChangeList.isRealDirectory(directory, RawPaths.parent(path))) {
        var file = RawPaths.resolve(directory, path);
        var stat = FileStat.of(file).filter(FileStat::isRegular);
        if (stat.isPresent()) {
          action.accept(file, key(directory, path), stat.get());
        }
      }
    }
  }

  /// rsync compares the other types of files completely.
  private static void walk(Path directory, long parentKey, Guard guard, FileAction action)
      throws IOException {
    FileStat.list(
        directory,
        guard,
        (entry, stat) -> {
          if (stat.isDirectory()) {
            walk(entry, key(parentKey, entry), guard, action);
          } else if (stat.isRegular()) {
            action.accept(entry, key(parentKey, entry), stat);
          }
        });
  }

  private static long key(Path directory, String path) {
    return path.isEmpty()
        ? 0
        : key(key(directory, RawPaths.parent(path)), RawPaths.resolve(directory, path));
  }

  /// A name's text depends on the locale unless it is ASCII; a URI has its bytes.
  private static long key(long parentKey, Path entry) {
    var name = String.valueOf(entry.getFileName());
    long key = mix(parentKey, '/');
    if (name.chars().anyMatch(c -> c > 127)) {
      name = "/" + Path.of(entry.toUri().getRawPath()).getFileName();
    }
    for (int i = 0; i < name.length(); i++) {
      key = mix(key, name.charAt(i));
    }
    return key;
  }

  /// SplitMix64's finalizer.
  private static long mix(long hash, long value) {
    long z = (hash ^ value) + 0x9e3779b97f4a7c15L;
    z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }
}
