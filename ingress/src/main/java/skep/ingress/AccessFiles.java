package skep.ingress;

import static java.lang.System.Logger.Level.WARNING;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import skep.base.Directories;
import skep.base.DiskBudget;
import skep.base.DiskBudget.DiskUse;
import skep.ingress.RequestLog.LoggedRequest;
import skep.ingress.RequestLog.Unseen;
import skep.text.Failures;

/// The rotated files of the access log, which the daemon fills with the lines of its proxies. No
/// file stays open, so users may delete, truncate or rename them.
///
/// The class is thread-safe. Only its own thread uses the disk, and callers wait for that thread
/// for a limited time.
public final class AccessFiles {
  private static final System.Logger LOG = System.getLogger(AccessFiles.class.getName());
  private static final int FILE_BYTES_MAX = 20 << 20;
  private static final int ROTATED_FILES = 4;
  private static final int BLOCK_BYTES = 128 << 10;

  private final Path directory;
  private final Supplier<List<Unseen>> proxies;
  private final long waitMillis;
  private final ScheduledExecutorService thread =
      Executors.newScheduledThreadPool(1, Thread.ofPlatform().daemon().name("skep-log").factory());
  private final AtomicBoolean isStarted = new AtomicBoolean();
  private final AtomicLong dropped = new AtomicLong();
  private int rotations;

  /// @param proxies takes the waiting lines of each proxy
  public AccessFiles(Path directory, Supplier<List<Unseen>> proxies, long waitMillis) {
    this.directory = directory;
    this.proxies = proxies;
    this.waitMillis = waitMillis;
  }

  /// Collects lines from now on. Further calls do nothing.
  public void start() {
    if (!isStarted.getAndSet(true) && !thread.isShutdown()) {
      var _ = thread.scheduleWithFixedDelay(this::collect, 0, 200, MILLISECONDS);
    }
  }

  /// Writes the lines that wait, unless the disk hangs, and stops collecting.
  public void close() {
    if (!thread.isShutdown()) {
      var last = CompletableFuture.runAsync(this::collect, thread);
      thread.shutdown();
      last.completeOnTimeout(null, waitMillis, MILLISECONDS).join();
    }
  }

  /// The number of dropped lines, without those that a proxy has yet to report.
  public long dropped() {
    return dropped.get();
  }

  private void collect() {
    for (var taken : proxies.get()) {
      count(taken.dropped(), "the disk was too slow, or the daemon was stopped");
      try {
        if (!taken.lines().isEmpty()) {
          append(taken.lines());
        }
      } catch (IOException e) {
        count(taken.lines().size(), Failures.message(e));
      }
    }
  }

  private void count(long more, String why) {
    if (more > 0) {
      LOG.log(WARNING, "the access log has dropped " + dropped.addAndGet(more) + " lines: " + why);
    }
  }

  private Path file(int age) {
    return directory.resolve(age == 0 ? "access.log" : "access.log." + age);
  }

  /// Writes all of these lines or none.
  private void append(List<String> lines) throws IOException {
    long bytes = lines.stream().mapToLong(line -> line.length() + 1).sum();
    if (DiskBudget.of(Directories.createPrivate(directory)).spareBytes(DiskUse.HISTORY) < bytes) {
      throw new IOException("the disk is nearly full");
    }
    if (file(0).toFile().length() + bytes > FILE_BYTES_MAX) {
      for (int age = ROTATED_FILES; age > 0; age--) {
        if (Files.exists(file(age - 1))) {
          Files.move(file(age - 1), file(age), REPLACE_EXISTING);
        }
      }
      rotations++;
    }
    var mode = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
    try (var log = FileChannel.open(file(0), Set.of(CREATE, READ, WRITE), mode)) {
      // A crash may have left half a line.
      long end = log.size();
      var last = ByteBuffer.allocate(1);
      while (end > 0 && log.read(last.clear(), end - 1) > 0 && last.get(0) != '\n') {
        end--;
      }
      log.truncate(end);
      try {
        Files.write(file(0), lines, APPEND);
      } catch (IOException e) {
        log.truncate(end);
        throw e;
      }
    }
  }

  /// See {@link RequestSource#saved}. A block can be read until rotation deletes its file.
  public List<Supplier<List<LoggedRequest>>> saved() {
    return await(this::blocks);
  }

  private <T> T await(Supplier<T> work) {
    return CompletableFuture.supplyAsync(work, thread).orTimeout(waitMillis, MILLISECONDS).join();
  }

  private List<Supplier<List<LoggedRequest>>> blocks() {
    collect();
    var blocks = new ArrayList<Supplier<List<LoggedRequest>>>();
    for (int age = ROTATED_FILES; age >= 0; age--) {
      int number = rotations - age;
      LongStream.range(0, Math.ceilDiv(file(age).toFile().length(), BLOCK_BYTES))
          .forEach(i -> blocks.add(() -> await(() -> read(rotations - number, i * BLOCK_BYTES))));
    }
    return blocks;
  }

  /// A line belongs to the block that has the line feed before it.
  private List<LoggedRequest> read(int age, long from) {
    try (var in = Files.newInputStream(file(age))) {
      in.skipNBytes(from);
      var text = new String(in.readNBytes(BLOCK_BYTES + AccessLine.BYTES_MAX), ISO_8859_1);
      int end = text.indexOf('\n', BLOCK_BYTES);
      var lines = (end < 0 ? text : text.substring(0, end)).lines().skip(from == 0 ? 0 : 1);
      return lines.flatMap(line -> AccessLine.parse(line).stream()).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
