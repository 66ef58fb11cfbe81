package skep.base;

import java.nio.file.Path;

/// The part of a disk that stays free for a manager's Raft log: a twentieth, at most 1 GiB.
///
/// @param totalBytes size of the disk
/// @param freeBytes with the reserve
public record DiskReserve(long totalBytes, long freeBytes) {
  private static final long BYTES_MAX = 1L << 30;

  /// Measures the disk that has `directory`. A directory that does not exist has no space.
  public static DiskReserve of(Path directory) {
    // Unlike a FileStore, this does not read the table of mounts, so it can precede each write.
    var disk = directory.toFile();
    return new DiskReserve(disk.getTotalSpace(), disk.getUsableSpace());
  }

  public long bytes() {
    return Math.min(BYTES_MAX, totalBytes / 20);
  }

  /// How many more bytes may be written; negative if so many should be freed.
  public long spareBytes() {
    return freeBytes - bytes();
  }
}
