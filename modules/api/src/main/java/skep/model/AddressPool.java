package skep.model;

import java.util.List;
import java.util.Optional;

/// The ranges from which new networks get their subnets.
///
/// @param ranges in CIDR notation, in order of preference
/// @param subnetSize prefix length of a network's subnet
public record AddressPool(List<String> ranges, int subnetSize) {
  /// The pool of new swarms: private ranges that are rarely anyone's default. The second is for
  /// hosts with a route to all of 10.0.0.0/8.
  public static final List<String> DEFAULT = List.of("10.236.0.0/14", "172.16.128.0/17");

  public AddressPool {
    ranges = List.copyOf(ranges);
  }

  /// The pool of a new swarm.
  ///
  /// @param ranges empty: the default
  /// @param subnetSize 0: the default
  public static AddressPool initial(List<String> ranges, int subnetSize) {
    int size = subnetSize == 0 ? 24 : subnetSize;
    if (!ranges.isEmpty()) {
      return new AddressPool(ranges, size);
    }
    var largeEnough =
        DEFAULT.stream()
            .filter(range -> IpRange.parse(range).orElseThrow().prefixLength() <= size)
            .toList();
    return new AddressPool(largeEnough.isEmpty() ? List.of("10.0.0.0/8") : largeEnough, size);
  }

  /// Why the pool is invalid; empty if it is valid.
  public Optional<String> problem() {
    if (subnetSize < 8 || subnetSize > 29) {
      return Optional.of("subnet size %d: must be between 8 and 29".formatted(subnetSize));
    }
    for (var text : ranges) {
      var range = IpRange.parse(text).filter(parsed -> parsed.isV4() && text.contains("/"));
      if (range.isEmpty()) {
        return Optional.of(
            "invalid default address pool %s: write it as 10.20.0.0/16".formatted(text));
      }
      if (range.get().prefixLength() > subnetSize) {
        return Optional.of(
            "address pool %s has no room for a subnet of /%d".formatted(text, subnetSize));
      }
    }
    return Optional.empty();
  }
}
