package skep.cluster.delivery;

import java.util.ArrayList;
import java.util.List;

/// Chooses which of the pulled images that no task or rollback requires a node removes.
final class SpareImages {
  /// What they may take together. Shared layers count for each image.
  static final long BYTES_MAX = 10L << 30;

  private SpareImages() {}

  /// @param name by which to remove it
  /// @param isDue whether it goes however much space there is
  record SpareImage(String name, long bytes, boolean isDue) {}

  /// Those that are due, and the oldest others until the rest fits.
  ///
  /// @param images oldest first
  /// @param missingBytes that the disk lacks for its reserve
  static List<SpareImage> excess(List<SpareImage> images, long missingBytes) {
    long total = images.stream().mapToLong(SpareImage::bytes).sum();
    long due = images.stream().filter(SpareImage::isDue).mapToLong(SpareImage::bytes).sum();
    long toFree = Math.max(missingBytes, total - BYTES_MAX) - due;
    var excess = new ArrayList<SpareImage>();
    for (var image : images) {
      if (image.isDue() || toFree > 0) {
        excess.add(image);
        toFree -= image.isDue() ? 0 : image.bytes();
      }
    }
    return excess;
  }
}
