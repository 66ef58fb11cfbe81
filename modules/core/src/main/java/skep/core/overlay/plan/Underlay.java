package skep.core.overlay.plan;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import skep.model.IpRange;

/// The host's own network, which carries the overlay networks, as reported by `ip`.
///
/// @param mtu the smallest on the routes to other nodes; 0: unknown
/// @param sources the host's source addresses on these routes
/// @param routes destinations of the specific routes in all tables; none contains another
/// @param hasIpv6 false with `ipv6.disable=1`
public record Underlay(int mtu, List<String> sources, List<String> routes, boolean hasIpv6) {
  public static final Underlay UNKNOWN = new Underlay(0, List.of(), List.of(), false);

  /// Routes go into the managers' log. Of more than this, the widest are kept.
  private static final int MAX_ROUTES = 256;

  /// Shorter prefixes act as default routes, such as a VPN's 0.0.0.0/1 or 2000::/3.
  private static final int SPECIFIC_V4 = 8;

  private static final int SPECIFIC_V6 = 16;

  private static final Pattern LINK = Pattern.compile("^\\d+: ([^:@ ]+)\\S*: <[^>]*> mtu (\\d+)");
  private static final Pattern ADDRESS = Pattern.compile("^\\d+: (\\S+) +inet6? ([^/ ]+)");
  private static final Pattern LOOKUP = Pattern.compile("^(local )?(\\S+) .*?\\bdev (\\S+)");
  private static final Pattern ROUTE_MTU = Pattern.compile(" mtu (?:lock )?(\\d+)");
  private static final Pattern SOURCE = Pattern.compile(" src (\\S+)");
  private static final Pattern OWN_DEVICE = Pattern.compile(" dev (sk-\\d+|skepports)\\b");

  public Underlay {
    sources = List.copyOf(sources);
    routes = List.copyOf(routes);
  }

  /// @param lookups `ip -o -d` with `link show`, `addr show`, then `route get` for the address of
  ///   each node. The host's own address stands for the interface that has it, which is all that is
  ///   known in a swarm of one node
  /// @param tables `ip -o route show table all`
  public static Underlay parse(String lookups, String tables) {
    var linkMtus = new TreeMap<String, Integer>();
    var owners = new TreeMap<String, String>();
    var mtus = new TreeSet<Integer>();
    var sources = new TreeSet<String>();
    for (var line : lookups.lines().toList()) {
      var link = LINK.matcher(line);
      var address = ADDRESS.matcher(line);
      var lookup = LOOKUP.matcher(line.replaceFirst("^unicast ", ""));
      if (link.find()) {
        linkMtus.put(link.group(1), Integer.valueOf(link.group(2)));
      } else if (address.find()) {
        owners.put(address.group(2), address.group(1));
      } else if (lookup.find()) {
        boolean isOwn = lookup.group(1) != null;
        var device = isOwn ? owners.getOrDefault(lookup.group(2), "") : lookup.group(3);
        Optional.ofNullable(linkMtus.get(device)).ifPresent(mtus::add);
        if (!isOwn) {
          ROUTE_MTU.matcher(line).results().forEach(mtu -> mtus.add(Integer.valueOf(mtu.group(1))));
          SOURCE.matcher(line).results().forEach(source -> sources.add(source.group(1)));
        }
      }
    }
    return new Underlay(
        mtus.isEmpty() ? 0 : mtus.first(),
        List.copyOf(sources),
        routes(tables),
        lookups.contains(" addrgenmode "));
  }

  /// Routes that lead to no other host begin with their type (`local`, `blackhole`, `throw`), and
  /// so are skipped like `default`.
  private static List<String> routes(String tables) {
    var widestFirst =
        tables
            .lines()
            .filter(line -> !OWN_DEVICE.matcher(line).find() && !line.startsWith("fe80:"))
            .flatMap(line -> IpRange.parse(line.split(" ", 2)[0]).stream())
            .filter(range -> range.prefixLength() >= (range.isV4() ? SPECIFIC_V4 : SPECIFIC_V6))
            .sorted(Comparator.comparingInt(IpRange::prefixLength))
            .toList();
    var kept = new ArrayList<IpRange>();
    for (var range : widestFirst) {
      if (kept.size() < MAX_ROUTES && kept.stream().noneMatch(range::overlaps)) {
        kept.add(range);
      }
    }
    return kept.stream().map(IpRange::toString).sorted().toList();
  }
}
