package skep.model;

import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Pattern;

/// A release of skep. Builds of one release are equal, whatever their commits are.
///
/// A release shares a swarm only with its predecessor, [#OLDEST].
public record SkepVersion(int major, int minor, int patch) implements Comparable<SkepVersion> {
  /// The version of this program. A test compares it with the pom's.
  public static final SkepVersion CURRENT = new SkepVersion(0, 11, 0);

  /// The release of [Feature#OLDEST_LEVEL].
  public static final SkepVersion OLDEST = new SkepVersion(0, 10, 0);

  /// The first release that knew its own number. Earlier ones all call themselves 0.1.0-SNAPSHOT.
  private static final int FIRST_NUMBERED_MINOR = 5;

  private static final int FIRST_NUMBERED_LEVEL = 44;

  /// Reads the start of a text such as `0.10.0+49a7f853`. The result is empty for any other text.
  public static Optional<SkepVersion> parse(String text) {
    var numbers = Pattern.compile("(\\d{1,6})\\.(\\d{1,6})\\.(\\d{1,6})([-+ ].*)?").matcher(text);
    return numbers.matches()
        ? Optional.of(
            new SkepVersion(
                Integer.parseInt(numbers.group(1)),
                Integer.parseInt(numbers.group(2)),
                Integer.parseInt(numbers.group(3))))
        : Optional.empty();
  }

  /// The first release that has a feature level. Each minor release raises the level by one.
  public static SkepVersion ofLevel(int level) {
    int minor;
    if (level >= FIRST_NUMBERED_LEVEL) {
      minor = FIRST_NUMBERED_MINOR + level - FIRST_NUMBERED_LEVEL;
    } else if (level >= 19) {
      minor = 4;
    } else {
      minor = Math.clamp(level + 1L, 1, 3);
    }
    return new SkepVersion(0, minor, 0);
  }

  /// The release that a node ran when it last described itself.
  public static SkepVersion of(NodeDescription node) {
    return node.skepVersion().flatMap(SkepVersion::parse).orElseGet(() -> ofLevel(node.level()));
  }

  public boolean isOlderThan(SkepVersion other) {
    return compareTo(other) < 0;
  }

  @Override
  public int compareTo(SkepVersion other) {
    return Comparator.comparingInt(SkepVersion::major)
        .thenComparingInt(SkepVersion::minor)
        .thenComparingInt(SkepVersion::patch)
        .compare(this, other);
  }

  @Override
  public String toString() {
    return major + "." + minor + "." + patch;
  }
}
