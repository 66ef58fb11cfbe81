package skep.cluster.data.files;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;
import skep.base.Directories;
import skep.base.DiskBudget;
import skep.base.DiskBudget.DiskUse;
import skep.protocol.tree.FileTree.TreeEntry;
import skep.text.ByteSize;

/// The disk space of a {@link TreeStore} or of a volume. No write exceeds the {@link DiskBudget}. A
/// store shares its disk with the Raft log, so stored files take at most half of it. Thread-safe.
final class TreeSpace {
  /// By default ext4 has one inode for this many bytes, so small files cannot use them up.
  private static final long FILE_BYTES_MIN = 16 << 10;

  private static final long BLOCK_BYTES = 4 << 10;

  /// Larger than any disk, and small enough that the sizes of a tree add up without an overflow.
  private static final long FILE_BYTES_MAX = 1L << 45;

  private final Path root;
  private final Supplier<DiskBudget> disk;

  /// Stored files; empty until they are counted.
  private OptionalLong storedBytes = OptionalLong.empty();

  /// Files that are being received.
  private long claimedBytes;

  TreeSpace(Path root, Supplier<DiskBudget> disk) {
    this.root = root;
    this.disk = disk;
  }

  /// Claims space for files that are about to be received into `directory`.
  ///
  /// @throws IOException if they do not fit
  synchronized void claim(Path directory, Collection<Long> sizes) throws IOException {
    if (storedBytes.isEmpty()) {
      var stored = Directories.list(directory).stream().map(file -> file.toFile().length());
      storedBytes = OptionalLong.of(counted(stored.toList()));
    }
    var space = disk.get().requireInodes(DiskUse.UPLOAD, root, sizes.size());
    long bytes = sizes.stream().mapToLong(size -> Math.min(size, FILE_BYTES_MAX)).sum();
    // A node that runs the task also unpacks the files.
    if (2 * bytes > space.spareBytes(DiskUse.UPLOAD)) {
      throw new IOException(
          "%s of files need twice that much free space and a reserve of %s in %s, which has %s; free disk space on that node"
              .formatted(
                  ByteSize.format(bytes),
                  ByteSize.format(space.reserveBytes(DiskUse.UPLOAD)),
                  root,
                  ByteSize.format(space.freeBytes())));
    }
    long total = storedBytes.getAsLong() + claimedBytes + counted(sizes);
    if (total > space.totalBytes() / 2) {
      throw new IOException(
          "project files would take %s in %s, more than half of its disk; remove services with large files, or wait %d minutes until unused files are deleted"
              .formatted(ByteSize.format(total), root, TreeStore.GRACE.toMinutes()));
    }
    claimedBytes += counted(sizes);
  }

  /// Counts a claimed file as stored.
  synchronized void stored(long size) {
    release(List.of(size));
    storedBytes.ifPresent(bytes -> storedBytes = OptionalLong.of(bytes + counted(List.of(size))));
  }

  /// Gives back the claim for files that were not written.
  synchronized void release(Collection<Long> sizes) {
    claimedBytes -= counted(sizes);
  }

  /// Has the stored files counted again.
  synchronized void forget() {
    storedBytes = OptionalLong.empty();
  }

  private static long counted(Collection<Long> sizes) {
    return sizes.stream().mapToLong(size -> Math.clamp(size, FILE_BYTES_MIN, FILE_BYTES_MAX)).sum();
  }

  /// @throws IOException if creating these entries would enter the reserve
  void requireFor(Collection<TreeEntry> entries) throws IOException {
    if (entries.isEmpty()) {
      return;
    }
    var space = disk.get().requireInodes(DiskUse.UPLOAD, root, entries.size());
    long bytes =
        entries.stream()
            .mapToLong(entry -> Math.clamp(entry.size(), BLOCK_BYTES, FILE_BYTES_MAX))
            .sum();
    if (bytes > space.spareBytes(DiskUse.UPLOAD)) {
      // The free space is left out: the leader fails an update only if its obstacle stays the same.
      throw new IOException(
          "not enough disk space: the files need %s and a reserve of %s in %s; free disk space on that node"
              .formatted(
                  ByteSize.format(bytes),
                  ByteSize.format(space.reserveBytes(DiskUse.UPLOAD)),
                  root));
    }
  }

  /// @throws IOException if `bytes` more would enter the reserve
  void require(long bytes) throws IOException {
    var space = disk.get().requireInodes(DiskUse.UPLOAD, root, 0);
    if (bytes > space.spareBytes(DiskUse.UPLOAD)) {
      throw new IOException(
          "the disk of %s is full except for its reserve of %s; free disk space on that node"
              .formatted(root, ByteSize.format(space.reserveBytes(DiskUse.UPLOAD))));
    }
  }

  /// Checks the reserve at each write, because other transfers and programs write meanwhile.
  OutputStream guarded(OutputStream file) {
    return new FilterOutputStream(file) {
      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        synchronized (TreeSpace.this) {
          require(length);
          out.write(bytes, offset, length);
        }
      }
    };
  }
}
