package skep.cluster.engine.docker;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import skep.protocol.VolumeUsage;

/// Measures size and last change of volumes on request. Thread-safe.
final class VolumeSizes implements AutoCloseable {
  private static final Duration WAIT = Duration.ofMillis(1500);

  /// A result is reused for this many times as long as it took, so that polling clients cannot keep
  /// a disk busy.
  private static final int REUSE_FACTOR = 20;

  private final Path root;

  /// Platform threads: a virtual thread that waits for a disk blocks its carrier.
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          4,
          4,
          10,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().daemon().name("skep-volume-size").factory());

  private final Map<DockerVolume, Measurement<VolumeUsage>> walks = new ConcurrentHashMap<>();

  /// The Engine's own figures, for files that the daemon cannot see.
  private final Measurement<List<DockerVolume>> diskUsage;

  /// @param root where this process sees the Engine's host
  VolumeSizes(Path root, Supplier<List<DockerVolume>> diskUsage) {
    this.root = root;
    this.diskUsage = new Measurement<>(diskUsage, List.of());
    threads.allowCoreThreadTimeOut(true);
  }

  /// Blocks for at most {@link #WAIT}.
  List<VolumeUsage> of(List<DockerVolume> all, Predicate<String> names) {
    walks.keySet().retainAll(Set.copyOf(all));
    var started =
        all.stream().filter(volume -> names.test(volume.name())).map(this::measure).toList();
    return started.stream().map(CompletableFuture::join).toList();
  }

  private CompletableFuture<VolumeUsage> measure(DockerVolume volume) {
    var unknown = VolumeUsage.unknown(volume.name(), volume.driver());
    // A device's files are under the mount point only while a container runs.
    boolean isDevice = volume.options().containsKey("device") && volume.boundDirectory().isEmpty();
    if (volume.isPlugin() || isDevice) {
      return CompletableFuture.completedFuture(unknown);
    }
    if (volume.boundDirectory().isPresent() || Files.isReadable(directory(volume))) {
      return walks
          .computeIfAbsent(volume, _ -> new Measurement<>(() -> walk(volume), unknown))
          .latest();
    }
    return diskUsage
        .latest()
        .thenApply(all -> {
          var size =
              all.stream()
                  .filter(each -> each.name().equals(volume.name()))
                  .findAny()
                  .flatMap(DockerVolume::usage)
                  .map(DockerVolume.DiskUsage::size)
                  .filter(bytes -> bytes >= 0);
          return new VolumeUsage(volume.name(), volume.driver(), size, Optional.empty());
        });
  }

  private Path directory(DockerVolume volume) {
    return Path.of(root.toString(), volume.boundDirectory().orElse(volume.mountpoint()));
  }

  private VolumeUsage walk(DockerVolume volume) {
    var totals = new Totals();
    try {
      Files.walkFileTree(directory(volume).toRealPath(), totals);
    } catch (IOException unreadable) {
      return VolumeUsage.unknown(volume.name(), volume.driver());
    }
    return new VolumeUsage(
        volume.name(), volume.driver(), Optional.of(totals.bytes), Optional.of(totals.changedAt));
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }

  /// A slow computation that runs at most once at a time.
  private final class Measurement<T> {
    private final Supplier<T> compute;
    private volatile T last;
    private volatile long expiresNanos = System.nanoTime();
    private CompletableFuture<Void> running = CompletableFuture.completedFuture(null);

    Measurement(Supplier<T> compute, T unknown) {
      this.compute = compute;
      this.last = unknown;
    }

    /// A new result if there is one in time, else the previous one.
    synchronized CompletableFuture<T> latest() {
      if (running.isDone() && System.nanoTime() - expiresNanos >= 0) {
        running = CompletableFuture.runAsync(this::run, threads);
      }
      return running
          .copy()
          .orTimeout(WAIT.toMillis(), TimeUnit.MILLISECONDS)
          .handle((_, _) -> last);
    }

    private void run() {
      long start = System.nanoTime();
      last = compute.get();
      expiresNanos = start + (System.nanoTime() - start) * REUSE_FACTOR;
    }
  }

  /// Adds up a tree whose files come and go meanwhile. Links are not followed.
  private static final class Totals extends SimpleFileVisitor<Path> {
    private long bytes;
    private Instant changedAt = Instant.EPOCH;

    @Override
    public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
      return visitFile(directory, attributes);
    }

    @Override
    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
      bytes += attributes.isRegularFile() ? attributes.size() : 0;
      var modified = attributes.lastModifiedTime().toInstant();
      changedAt = modified.isAfter(changedAt) ? modified : changedAt;
      return Thread.currentThread().isInterrupted()
          ? FileVisitResult.TERMINATE
          : FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFileFailed(Path file, IOException error) throws IOException {
      if (error instanceof NoSuchFileException) {
        return FileVisitResult.CONTINUE;
      }
      throw error;
    }
  }
}
