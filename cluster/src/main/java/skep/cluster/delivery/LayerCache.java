package skep.cluster.delivery;

import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import skep.base.AtomicFile;
import skep.base.Directories;
import skep.base.DiskBudget;
import skep.base.DiskBudget.DiskUse;
import skep.cluster.delivery.ReceiveListener.ReceiveStep;
import skep.cluster.engine.EngineImages.ArchiveSource;
import skep.protocol.oci.LayerExchange;
import skep.text.ByteSize;
import skep.text.Sha256;

/// Files that a node recently received or exported, so that it passes them on without another
/// `docker save`. A file appears only when it is complete. Thread-safe.
final class LayerCache {
  private static final Duration LIFETIME = Duration.ofMinutes(10);

  /// Edits change small layers, and another node may ask for them days later.
  private static final long KEPT_FILE_BYTES_MAX = 64 << 20;

  private static final long KEPT_BYTES_MAX = 256 << 20;

  private static final int CHECK_EVERY_BYTES = 4 << 20;

  private final Path directory;
  private final InstantSource clock;

  LayerCache(Path directory, InstantSource clock) {
    this.directory = directory;
    this.clock = clock;
  }

  /// A file, whose lifetime starts again.
  Optional<Path> find(String name) throws IOException {
    var file = directory.resolve(name);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    return Optional.of(Files.setLastModifiedTime(file, FileTime.from(clock.instant())));
  }

  /// A file that does not match its diff id is removed: each use would renew its lifetime.
  Optional<Path> findLayer(String diffId) throws IOException {
    var file = find(Sha256.digits(diffId));
    if (file.isPresent()) {
      try (var in = Files.newInputStream(file.get())) {
        LayerExchange.unpack(in, diffId, OutputStream.nullOutputStream());
      } catch (IOException damaged) {
        Files.deleteIfExists(file.get());
        return Optional.empty();
      }
    }
    return file;
  }

  void remove(String name) throws IOException {
    Files.deleteIfExists(directory.resolve(name));
  }

  /// Stores a layer uncompressed, if its content matches its diff id.
  Path putLayer(String diffId, InputStream layer, ReceiveListener listener) throws IOException {
    return put(
        Sha256.digits(diffId),
        out -> LayerExchange.unpack(layer, diffId, listener.counting(ReceiveStep.COPY, out)));
  }

  void create() throws IOException {
    Directories.createPrivate(directory);
  }

  Path put(String name, ArchiveSource content) throws IOException {
    create();
    // The page cache is enough: a damaged file is never loaded, and a restart clears them all.
    var file = AtomicFile.at(directory.resolve(name)).concurrent().unsynced();
    return file.fill(partial -> {
      try (var out =
          new BufferedOutputStream(new Guarded(Files.newOutputStream(partial)), 64 << 10)) {
        content.writeTo(out);
      }
    });
  }

  /// Reads a small file, and leaves its lifetime as it is.
  Optional<byte[]> read(String name) throws IOException {
    var file = directory.resolve(name);
    return Files.exists(file) ? Optional.of(Files.readAllBytes(file)) : Optional.empty();
  }

  /// Call this and [#clear] only while no file is in use.
  ///
  /// @param useful names of files, of which the latest small ones stay while the disk has room
  void expire(Set<String> useful) throws IOException {
    var oldest = clock.instant().minus(LIFETIME);
    var latestFirst = Comparator.comparingLong((Path file) -> -file.toFile().lastModified());
    long room = KEPT_BYTES_MAX;
    for (var file : files().stream().sorted(latestFirst).toList()) {
      long size = Files.size(file);
      boolean isKept =
          useful.contains(file.toFile().getName()) && size <= Math.min(room, KEPT_FILE_BYTES_MAX);
      room -= isKept ? size : 0;
      if (DiskBudget.of(directory).spareBytes(DiskUse.CACHE) < 0
          || (!isKept && Files.getLastModifiedTime(file).toInstant().isBefore(oldest))) {
        Files.delete(file);
      }
    }
  }

  void clear() throws IOException {
    for (var file : files()) {
      Files.deleteIfExists(file);
    }
  }

  private List<Path> files() throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (var files = Files.list(directory)) {
      return files.toList();
    }
  }

  private final class Guarded extends FilterOutputStream {
    private long unchecked = CHECK_EVERY_BYTES;

    Guarded(OutputStream out) {
      super(out);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      unchecked += length;
      if (unchecked >= CHECK_EVERY_BYTES) {
        unchecked = 0;
        var disk = DiskBudget.of(directory).requireInodes(DiskUse.UPLOAD, directory, 0);
        if (disk.spareBytes(DiskUse.UPLOAD) < 0) {
          throw new IOException(
              "less than %s is free in %s; free disk space on that node"
                  .formatted(ByteSize.format(disk.reserveBytes(DiskUse.UPLOAD)), directory));
        }
      }
      out.write(bytes, offset, length);
    }
  }
}
