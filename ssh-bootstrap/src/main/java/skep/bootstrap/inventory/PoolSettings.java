package skep.bootstrap.inventory;

import java.util.List;
import java.util.Optional;

/// The ranges from which a swarm takes the subnets of its networks.
///
/// @param ranges in CIDR notation; empty: the daemon's default
/// @param maskLength prefix length of each subnet; 0: the daemon's default
public record PoolSettings(List<String> ranges, int maskLength) {
  public static final PoolSettings DEFAULT = new PoolSettings(List.of(), 0);
  static final int MAX_MASK_LENGTH = 29;
  private static final int MIN_MASK_LENGTH = 8;
  private static final int DEFAULT_MASK_LENGTH = 24;

  public PoolSettings {
    ranges = List.copyOf(ranges);
  }

  /// Why a daemon would refuse this pool.
  public Optional<String> error() {
    int length = maskLength == 0 ? DEFAULT_MASK_LENGTH : maskLength;
    if (length < MIN_MASK_LENGTH || length > MAX_MASK_LENGTH) {
      return Optional.of(
          "mask length %d is not between %d and %d"
              .formatted(length, MIN_MASK_LENGTH, MAX_MASK_LENGTH));
    }
    for (var range : ranges) {
      if (!Cidr.isValid(range)) {
        return Optional.of("address pool " + YamlMap.shown(range) + " is not an IPv4 network");
      }
      if (Integer.parseInt(range.substring(range.indexOf('/') + 1)) > length) {
        return Optional.of("address pool %s has no room for a /%d subnet".formatted(range, length));
      }
    }
    return Optional.empty();
  }

  /// This pool, with unset values taken from `other`.
  public PoolSettings orElse(PoolSettings other) {
    return new PoolSettings(
        ranges.isEmpty() ? other.ranges : ranges, maskLength == 0 ? other.maskLength : maskLength);
  }
}
