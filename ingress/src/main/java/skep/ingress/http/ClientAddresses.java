package skep.ingress.http;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntUnaryOperator;
import java.util.regex.Pattern;
import skep.model.IpRange;
import skep.model.RouteGuards.AllowList;
import skep.model.RouteGuards.IpStrategy;
import skep.model.RouteSpec;
import skep.model.TrustedProxies;

/// Decides who the client of a request is, and whether the allow lists of a route admit it.
/// Immutable.
public final class ClientAddresses {
  /// Stands for an entry of `X-Forwarded-For` that is not an address. No allow list has it.
  static final String UNKNOWN = "unknown";

  /// Some balancers add the client's port, or write IPv4 in the form of IPv6.
  private static final Pattern ENTRY =
      Pattern.compile(
          "(?i)(?:::ffff:)?([0-9.]{7,15})(?::\\d{1,5})?|\\[([0-9a-f:]{2,39})](?::\\d{1,5})?|([0-9a-f:]{2,39})");

  /// Of a longer `X-Forwarded-For`, only the right end is read.
  private static final int ENTRIES_MAX = 32;

  private final List<IpRange> forwardedFrom;
  private final List<IpRange> proxyProtocolFrom;
  private final Map<List<String>, List<IpRange>> parsed = new LinkedHashMap<>();

  /// @param routes whose ranges are parsed in advance
  public ClientAddresses(TrustedProxies proxies, List<RouteSpec> routes) {
    forwardedFrom = parse(proxies.forwardedFrom());
    proxyProtocolFrom = parse(proxies.proxyProtocolFrom());
    for (var route : routes) {
      route
          .guards()
          .allowLists()
          .forEach(list -> parsed.computeIfAbsent(list.ranges(), ClientAddresses::parse));
    }
  }

  /// Whether the peer's forwarding headers are believed.
  public boolean isTrusted(String peer) {
    return contains(forwardedFrom, peer);
  }

  public boolean maySendProxyProtocol(String peer) {
    return contains(proxyProtocolFrom, peer);
  }

  /// The origin of a request that came over the connection of `peer`.
  ///
  /// Each proxy appends the address of its own peer, so the client is the rightmost entry that is
  /// not a trusted proxy. What stands to its left is the client's own text. `X-Forwarded-Host` is
  /// never believed: CDNs pass on what the client has sent.
  public RequestOrigin origin(RequestHead request, RequestOrigin peer) {
    if (!isTrusted(peer.address())) {
      return peer;
    }
    var entries = request.listOf("x-forwarded-for");
    var chain =
        entries.subList(Math.max(0, entries.size() - ENTRIES_MAX), entries.size()).stream()
            .map(ClientAddresses::address)
            .toList();
    var client =
        rightmostOutside(forwardedFrom, chain)
            .orElse(
                chain.isEmpty()
                    ? peer.address()
                    : entries.size() > ENTRIES_MAX ? UNKNOWN : chain.getFirst());
    var schemes = request.listOf("x-forwarded-proto");
    boolean isTls =
        schemes.isEmpty()
            ? peer.isTls()
            : schemes.getFirst().equalsIgnoreCase("https")
                || schemes.getFirst().equalsIgnoreCase("wss");
    return new RequestOrigin(client, isTls, peer.address(), chain);
  }

  public boolean admits(RouteSpec route, RequestOrigin origin) {
    for (var list : route.guards().allowLists()) {
      if (!contains(ranges(list), source(list.strategy(), origin))) {
        return false;
      }
    }
    return true;
  }

  /// The address that a guard checks; empty if the strategy finds none.
  @SuppressWarnings("OptionalUsedAsFieldOrParameterType") // a component of the guards
  public static String source(Optional<IpStrategy> strategy, RequestOrigin origin) {
    if (strategy.isEmpty()) {
      return origin.address();
    }
    var chain = origin.forwardedFor();
    int depth = strategy.get().depth();
    if (depth > 0) {
      return depth > chain.size() ? "" : chain.get(chain.size() - depth);
    }
    var excluded = strategy.get().excluded();
    return excluded.isEmpty() ? origin.peer() : rightmostOutside(parse(excluded), chain).orElse("");
  }

  /// A route may be newer than this table for a moment.
  private List<IpRange> ranges(AllowList list) {
    var known = parsed.get(list.ranges());
    return known == null ? parse(list.ranges()) : known;
  }

  private static Optional<String> rightmostOutside(List<IpRange> ranges, List<String> chain) {
    return chain.reversed().stream().filter(entry -> !contains(ranges, entry)).findFirst();
  }

  /// The address in an entry of `X-Forwarded-For` or of the PROXY protocol, in one spelling.
  static String address(String entry) {
    var parts = ENTRY.matcher(entry);
    if (!parts.matches()) {
      return UNKNOWN;
    }
    var text = parts.group(parts.start(1) >= 0 ? 1 : parts.start(2) >= 0 ? 2 : 3);
    return IpRange.parse(text)
        .map(ip -> ip.isV4() ? ip.address(0) : ipv6(ip.octets()::get))
        .orElse(UNKNOWN);
  }

  /// An IPv6 address as RFC 5952 writes it, with `::` for its longest run of zeros. [IpRange] takes
  /// the first run, and stored addresses have that spelling.
  ///
  /// @param octet by its position, 0 to 15
  public static String ipv6(IntUnaryOperator octet) {
    var groups = new ArrayList<String>();
    int longest = 0;
    int end = 0;
    int run = 0;
    for (int i = 0; i < 16; i += 2) {
      int group = octet.applyAsInt(i) << 8 | octet.applyAsInt(i + 1);
      groups.add(Integer.toHexString(group));
      run = group == 0 ? run + 1 : 0;
      if (run > longest) {
        longest = run;
        end = groups.size();
      }
    }
    return longest < 2
        ? String.join(":", groups)
        : String.join(":", groups.subList(0, end - longest))
            + "::"
            + String.join(":", groups.subList(end, groups.size()));
  }

  static boolean contains(List<IpRange> ranges, String address) {
    return !ranges.isEmpty()
        && IpRange.parse(address)
            .filter(one -> ranges.stream().anyMatch(one::overlaps))
            .isPresent();
  }

  static List<IpRange> parse(List<String> texts) {
    var ranges = new ArrayList<IpRange>();
    texts.forEach(text -> IpRange.parse(text).ifPresent(ranges::add));
    return ranges;
  }
}
