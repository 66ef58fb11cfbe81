package skep.base;

import java.io.IOException;
import java.nio.file.Path;

/// Decides how much of a disk each kind of skep's data may take. Each leaves a reserve for the
/// services and for the kinds that matter more. The Raft log matters most, and has no limit.
///
/// @param freeBytes for any user, with the reserves
/// @param rootBytes further free bytes that the file system keeps for root
public record DiskBudget(long totalBytes, long freeBytes, long rootBytes, Inodes inodes) {
  private static final long FLOOR_BYTES_MAX = 64L << 20;

  /// ext4's default ratio, which converts between the reserves of space and of inodes.
  private static final long BYTES_PER_INODE = 16L << 10;

  /// The kinds of data, in the order in which they give way on a disk that fills.
  public enum DiskUse {
    /// Pulled images that only earlier revisions name. The reserve is the free space at which a
    /// full disk stops being a problem, so they go before it becomes one.
    SPARE_IMAGES(150, 15L << 30),
    /// Layers that are kept to be passed on. They are deleted only now and then, so a small disk
    /// keeps none.
    CACHE(1000, 4L << 30),
    /// What a failed copy has received, which shortens the next one.
    DRAFT(100, 4L << 30),
    /// Copies of volumes.
    COPY(50, 2L << 30),
    /// What a client can send again: images, project files and the files of `cp`.
    UPLOAD(50, 1L << 30),
    /// Recorded numbers and saved logs.
    HISTORY(25, 512L << 20),
    /// The history that explains a full disk: the last day's numbers and the log of each first
    /// failure. Within its [floor][DiskBudget#floorBytes] it is never deleted for space.
    EVIDENCE(10, 256L << 20);

    private final int reservePerMille;
    private final long reserveBytesMax;

    DiskUse(int reservePerMille, long reserveBytesMax) {
      this.reservePerMille = reservePerMille;
      this.reserveBytesMax = reserveBytesMax;
    }
  }

  /// Measures the disk that has `directory`. A directory that does not exist has no space.
  public static DiskBudget of(Path directory) {
    // Unlike a FileStore, this does not read the table of mounts, so it can precede each write.
    var disk = directory.toFile();
    long free = disk.getUsableSpace();
    long root = Math.max(0, disk.getFreeSpace() - free);
    return new DiskBudget(disk.getTotalSpace(), free, root, Inodes.of(directory));
  }

  /// What this use leaves free.
  public long reserveBytes(DiskUse use) {
    return Math.min(use.reserveBytesMax, totalBytes / 1000 * use.reservePerMille);
  }

  /// How many more bytes may be written; negative if so many should be freed. Evidence may use
  /// root's blocks, because services fail just when the others are used up. It is also negative if
  /// the reserve of inodes is in use.
  public long spareBytes(DiskUse use) {
    long bytes = freeBytes + (use == DiskUse.EVIDENCE ? rootBytes : 0) - reserveBytes(use);
    long spareInodes = inodes.free() - reserveInodes(use);
    return spareInodes < 0 ? Math.min(bytes, spareInodes * BYTES_PER_INODE) : bytes;
  }

  private long reserveInodes(DiskUse use) {
    return Math.min(
        use.reserveBytesMax / BYTES_PER_INODE, inodes.total() / 1000 * use.reservePerMille);
  }

  /// Call it before a check of [#spareBytes], whose error would blame the space.
  ///
  /// @throws IOException if so many new `files` would enter the reserve of inodes
  public DiskBudget requireInodes(DiskUse use, Path directory, long files) throws IOException {
    if (inodes.total() > 0 && inodes.free() - reserveInodes(use) < Math.max(0, files)) {
      throw new IOException(
          "not enough inodes: %s has %d free, and needs %sa reserve of %d; remove files, or enlarge the disk"
              .formatted(
                  directory, inodes.free(), files > 0 ? files + " and " : "", reserveInodes(use)));
    }
    return this;
  }

  /// How much evidence each store keeps, however full the disk is.
  public long floorBytes() {
    return Math.min(FLOOR_BYTES_MAX, totalBytes / 100);
  }

  /// What a backup that starts now leaves free. It must also work when space is short.
  public long backupReserveBytes() {
    return Math.min(reserveBytes(DiskUse.COPY), freeBytes / 2);
  }
}
