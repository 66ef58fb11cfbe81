package skep.cluster.overlay.linux;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import skep.cluster.overlay.OverlayNames;
import skep.cluster.overlay.linux.NameClients.NameClient;
import skep.core.overlay.table.OverlayTable;

/// Decides the answer to a query from the table, the network that it came from, and the client: a
/// container can resolve the names of its own networks. Immutable, except for the order of the
/// addresses.
final class NameServer {
  static final NameServer EMPTY = new NameServer(Map.of(), Map.of());

  private static final String IPV4_REVERSE = ".in-addr.arpa";
  private static final String IPV6_REVERSE = ".ip6.arpa";

  /// By network id.
  private final Map<String, OverlayNames> networks;

  private final Map<Place, NameClient> clients;

  private record Place(String networkId, ByteBuffer ip) {}

  /// The answer to a query.
  sealed interface Decision {
    /// @param first index of the first address in the answer
    record Addresses(List<byte[]> ips, int first) implements Decision {}

    record Pointer(String name) implements Decision {}

    /// @param isOurs whether the query is for a name of the swarm
    record Code(int code, boolean isOurs) implements Decision {}

    /// @param servers empty: those of the host
    record Forward(List<InetAddress> servers) implements Decision {}
  }

  private NameServer(Map<String, OverlayNames> networks, Map<Place, NameClient> clients) {
    this.networks = networks;
    this.clients = clients;
  }

  /// The name server for `table`; keeps the indexes of unchanged networks.
  ///
  /// @param isBalanced whether this node balances virtual addresses
  NameServer next(OverlayTable table, NameClients tasks, String nodeId, boolean isBalanced) {
    var names = new HashMap<String, OverlayNames>();
    var who = new HashMap<Place, NameClient>();
    var containers = new HashMap<String, SortedMap<String, List<String>>>();
    for (var network : table.networks()) {
      var old = networks.get(network.id());
      names.put(
          network.id(),
          old != null && old.isOf(network, isBalanced)
              ? old
              : new OverlayNames(network, isBalanced));
      for (var container : network.containers()) {
        if (container.nodeId().equals(nodeId)) {
          containers
              .computeIfAbsent(container.id(), _ -> new TreeMap<>())
              .put(network.id(), container.ips());
        }
      }
    }
    tasks.forEach((network, ip, client) -> who.put(place(network, ip), client));
    for (var places : containers.values()) {
      var client = NameClient.plain(places);
      places.forEach((network, ips) -> ips.forEach(ip -> who.put(place(network, ip), client)));
    }
    return new NameServer(names, who);
  }

  /// @param networkId of the network that the query came from
  /// @param from the client's address
  /// @return empty when the client is not in that network: it gets no answer
  Optional<Decision> decide(DnsQuery query, String networkId, byte[] from) {
    var asked = networks.get(networkId);
    if (asked == null || !asked.contains(from)) {
      return Optional.empty();
    }
    if (query.fault() != DnsQuery.NO_ERROR) {
      return Optional.of(new Decision.Code(query.fault(), false));
    }
    var client = client(asked, from);
    var visible = new ArrayList<OverlayNames>();
    for (var id : client.ips().keySet()) {
      var other = networks.get(id);
      if (other != null && other != asked) {
        visible.add(other);
      }
    }
    // By name, because ids differ with each deployment.
    visible.sort(Comparator.comparing(each -> each.network().name()));
    visible.addFirst(asked);
    if (!client.isInternal() && isPublicRecord(query, client, visible)) {
      return Optional.of(otherName(client));
    }
    var ip = reversed(query.name());
    return Optional.of(
        (ip.isPresent() && query.type() != DnsQuery.A
                ? nameOf(ip.get(), visible)
                : find(query.name(), client, visible).map(found -> addresses(query, found)))
            .orElseGet(() -> otherName(client)));
  }

  /// An unknown client is a container that was started by hand a moment ago. It can resolve the
  /// names of the network that it asks from.
  private NameClient client(OverlayNames asked, byte[] from) {
    var known = clients.get(new Place(asked.network().id(), ByteBuffer.wrap(from)));
    if (known != null) {
      return known;
    }
    return asked.network().settings().isInternal()
        ? NameClient.plain(new TreeMap<>())
        : NameClient.UNKNOWN;
  }

  /// Returns whether to forward a query although its name belongs to a container. An alias or
  /// hostname with a dot may also be a public name, so queries for types other than A, AAAA and MX
  /// are forwarded, as in Docker. The MX answer stays empty, so that mail goes to the container's
  /// address.
  private static boolean isPublicRecord(DnsQuery query, NameClient client, List<OverlayNames> in) {
    var name = query.name();
    return !List.of(DnsQuery.A, DnsQuery.AAAA, DnsQuery.MX).contains(query.type())
        && name.contains(".")
        && (client.links().containsKey(name) || in.stream().anyMatch(each -> each.isGiven(name)));
  }

  /// A link comes first, then the client's own service, then its stack.
  private static Optional<OverlayNames.Addresses> find(
      String asked, NameClient client, List<OverlayNames> visible) {
    var name = client.links().getOrDefault(asked, asked);
    // The table comes first, because earlier versions saved no stack for their tasks.
    var stacks = visible.stream().map(each -> each.stackOf(client.serviceId()));
    var stack = stacks.filter(it -> !it.isEmpty()).findFirst().orElse(client.stack());
    return first(visible, each -> each.findOwn(name, client.askerIn(each.network().id())))
        .or(() -> first(visible, each -> each.find(name, stack)))
        .or(() -> first(visible, each -> each.find(name)));
  }

  private static <T> Optional<T> first(
      List<OverlayNames> networks, Function<OverlayNames, Optional<T>> search) {
    for (var network : networks) {
      var found = search.apply(network);
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }

  private static Decision addresses(DnsQuery query, OverlayNames.Addresses found) {
    var ips =
        switch (query.type()) {
          case DnsQuery.A, DnsQuery.ANY -> found.ipv4();
          case DnsQuery.AAAA -> found.ipv6();
          default -> List.<byte[]>of();
        };
    return new Decision.Addresses(ips, found.first(ips));
  }

  private static Decision otherName(NameClient client) {
    if (client.hasNextResolver()) {
      return new Decision.Code(DnsQuery.REFUSED, false);
    }
    return client.isInternal()
        ? new Decision.Code(DnsQuery.NO_SUCH_NAME, true)
        : new Decision.Forward(client.servers().stream().map(InetAddress::ofLiteral).toList());
  }

  /// An unnamed address in a network of the swarm is not forwarded: servers that look up each
  /// client, as databases do, get their answer at once.
  private static Optional<Decision> nameOf(byte[] ip, List<OverlayNames> visible) {
    for (var network : visible) {
      if (network.contains(ip)) {
        return Optional.of(
            network
                .nameOf(ip)
                .<Decision>map(Decision.Pointer::new)
                .orElse(new Decision.Code(DnsQuery.NO_SUCH_NAME, true)));
      }
    }
    return Optional.empty();
  }

  /// The address in `2.1.0.10.in-addr.arpa`.
  private static Optional<byte[]> reversed(String name) {
    try {
      if (name.endsWith(IPV4_REVERSE)) {
        var octets = name.substring(0, name.length() - IPV4_REVERSE.length()).split("\\.", -1);
        if (octets.length != 4) {
          return Optional.empty();
        }
        var ip = new byte[4];
        for (int i = 0; i < 4; i++) {
          int octet = Integer.parseInt(octets[3 - i]);
          if (octet < 0 || octet > 255) {
            return Optional.empty();
          }
          ip[i] = (byte) octet;
        }
        return Optional.of(ip);
      }
      if (name.endsWith(IPV6_REVERSE)) {
        var digits = name.substring(0, name.length() - IPV6_REVERSE.length()).replace(".", "");
        return digits.length() == 32
            ? Optional.of(HexFormat.of().parseHex(new StringBuilder(digits).reverse()))
            : Optional.empty();
      }
      return Optional.empty();
    } catch (IllegalArgumentException _) { // not a number
      return Optional.empty();
    }
  }

  private static Place place(String networkId, String ip) {
    return new Place(networkId, ByteBuffer.wrap(InetAddress.ofLiteral(ip).getAddress()));
  }
}
