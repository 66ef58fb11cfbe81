package skep.data.copier;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.commons.io.input.BoundedInputStream;
import skep.data.copier.ChildProcess.Guard;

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

  private static final int TYPE_BITS = 0170000;
  private static final int DIRECTORY = 0040000;
  private static final int REGULAR = 0100000;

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
  static FileStamps of(Path directory, WritableMaps maps, Guard guard) throws IOException {
    if (isUntimed(directory)) {
      return NONE;
    }
    var settled = FileTime.from(maps.time().minus(SETTLE_TIME));
    var pairs = LongStream.builder();
    walk(
        directory,
        0,
        guard,
        (_, key, stat) -> {
          long inode = field(stat, "ino", Long.class);
          var changed = field(stat, "ctime", FileTime.class);
          if (changed.compareTo(settled) < 0 && !maps.inodes().contains(inode)) {
            long stamp = mix(mix(key, inode), changed.to(TimeUnit.NANOSECONDS));
            pairs.add(key).add(mix(stamp, field(stat, "size", Long.class)));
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

  private long[] sorted(int column) {
    return IntStream.range(0, pairs.length / 2)
        .mapToLong(i -> pairs[2 * i + column])
        .sorted()
        .toArray();
  }

  /// Makes rsync check the content of all other files in a copy. One with hard links is unlinked,
  /// because rsync writes in place, and the names may be separate files at the source by now.
  void invalidateOthers(Path copy, Guard guard) throws IOException {
    var current = sorted(0);
    walk(
        copy,
        0,
        guard,
        (file, key, stat) -> {
          if (Arrays.binarySearch(current, key) >= 0) {
            return;
          }
          if (field(stat, "nlink", Integer.class) > 1) {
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
    void accept(Path file, long key, Map<String, Object> stat) throws IOException;
  }

  /// Visits regular files, and follows no link below `directory`.
  private static void walk(Path directory, long parentKey, Guard guard, FileAction action)
      throws IOException {
    try (var entries = Files.newDirectoryStream(directory)) {
      for (var entry : entries) {
        guard.check();
        try {
          var stat = Files.readAttributes(entry, "unix:mode,ino,nlink,ctime,size", NOFOLLOW_LINKS);
          switch (field(stat, "mode", Integer.class) & TYPE_BITS) {
            case DIRECTORY -> walk(entry, key(parentKey, entry), guard, action);
            case REGULAR -> action.accept(entry, key(parentKey, entry), stat);
            default -> {} // rsync compares these completely
          }
        } catch (NoSuchFileException | NotDirectoryException changedMeanwhile) {
          // It gets no stamp.
        }
      }
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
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

  private static <T> T field(Map<String, Object> stat, String name, Class<T> type) {
    return type.cast(Objects.requireNonNull(stat.get(name)));
  }
}
