package skep.shell.ingress;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import skep.client.ApiException;
import skep.client.RouteInfo;
import skep.common.Api;
import skep.common.IngressApi;
import skep.common.NodesApi;
import skep.model.HostList;
import skep.model.IpRange;
import skep.model.Node;

/// Finds the host names of routes that lead to only one of several nodes, as this machine's DNS
/// resolves them.
public final class RouteNames {
  public static final String FIX =
      "point the name at a load balancer or a floating address, which check /.well-known/skep/health";

  private static final int TIMEOUT_SECONDS = 3;

  private RouteNames() {}

  /// @param isCertain false if the node merely has the address now, as with a floating one
  public record SingleNode(String node, List<String> names, boolean isCertain) {
    public String text() {
      var subject = String.join(", ", names) + (names.size() == 1 ? " leads" : " lead");
      return isCertain
          ? "%s only to %s: if that node fails, clients cannot connect".formatted(subject, node)
          : "%s to an address of %s; it is not known whether that is a floating one"
              .formatted(subject, node);
    }
  }

  /// Empty if the swarm does not list its routes, as without a leader.
  public static List<SingleNode> of(Api api, List<Node> nodes) {
    // The nodes of a demo share this machine's loopback address.
    if (nodes.stream().map(Node::address).distinct().count() < 2) {
      return List.of();
    }
    List<String> routes;
    try {
      routes = api.get(IngressApi.routes()).stream().map(RouteInfo::route).toList();
    } catch (ApiException _) {
      return List.of();
    }
    return routes.isEmpty() ? List.of() : of(routes, nodes, hosts(api), RouteNames::resolve);
  }

  private static HostList hosts(Api api) {
    try {
      return api.get(NodesApi.hosts());
    } catch (ApiException _) {
      return HostList.EMPTY; // The user is no administrator.
    }
  }

  private static List<String> resolve(String name) {
    try {
      return Stream.of(InetAddress.getAllByName(name)).map(InetAddress::getHostAddress).toList();
    } catch (UnknownHostException _) {
      return List.of();
    }
  }

  /// @param routes host name and path
  /// @param resolver the addresses of a name; may block
  static List<SingleNode> of(
      List<String> routes,
      List<Node> nodes,
      HostList hosts,
      Function<String, List<String>> resolver) {
    var lookups = new TreeMap<String, CompletableFuture<List<String>>>();
    for (var route : routes) {
      var name = route.split("/", -1)[0];
      if (name.contains(".") && !name.endsWith(".localhost") && !lookups.containsKey(name)) {
        lookups.put(
            name,
            CompletableFuture.supplyAsync(
                    () -> resolver.apply(name.replace("*", "any")), Thread::startVirtualThread)
                .completeOnTimeout(List.of(), TIMEOUT_SECONDS, TimeUnit.SECONDS));
      }
    }
    var found = new ArrayList<SingleNode>();
    for (var node : nodes) {
      var fixed = fixedAddresses(node, hosts);
      var all = new TreeSet<>(fixed);
      all.addAll(canonical(node.description().addresses().stream()));
      for (boolean isCertain : List.of(true, false)) {
        var names = new ArrayList<String>();
        lookups.forEach((name, lookup) -> {
          var addresses = canonical(lookup.join().stream());
          if (!addresses.isEmpty()
              && all.containsAll(addresses)
              && addresses.stream().anyMatch(fixed::contains) == isCertain
              && !isShared(addresses, node, nodes, hosts)) {
            names.add(name);
          }
        });
        if (!names.isEmpty()) {
          found.add(new SingleNode(node.name(), names, isCertain));
        }
      }
    }
    return found;
  }

  /// Nodes behind one NAT have the same public address.
  private static boolean isShared(
      Set<String> addresses, Node node, List<Node> nodes, HostList hosts) {
    return nodes.stream()
        .filter(other -> !other.id().equals(node.id()))
        .flatMap(other -> fixedAddresses(other, hosts).stream())
        .anyMatch(addresses::contains);
  }

  /// The addresses by which other nodes and administrators find it. These cannot be floating ones.
  private static Set<String> fixedAddresses(Node node, HostList hosts) {
    var ssh =
        hosts.hosts().stream()
            .filter(host -> host.nodeId().equals(node.id()))
            .map(host -> host.ssh().address());
    return canonical(
        Stream.of(
                Stream.of(node.address(), node.status().addr()),
                node.labelledAddresses().stream(),
                ssh)
            .flatMap(Function.identity()));
  }

  private static Set<String> canonical(Stream<String> addresses) {
    return addresses
        .map(address -> IpRange.canonical(IpRange.withoutLength(address)))
        .filter(address -> !address.startsWith("127."))
        .collect(Collectors.toSet());
  }
}
