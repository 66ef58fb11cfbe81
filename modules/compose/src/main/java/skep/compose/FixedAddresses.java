package skep.compose;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.ComposeFaults.Fault;

/// The addresses that a project's files ask for. Only a project in place gets them, so its specs
/// lack them, and `up` adds them.
///
/// @param all also of the services that this run leaves out
/// @param ipv6Networks the names of the networks that have `enable_ipv6` and no IPv6 subnet
/// @param faults of a project that does not get the addresses; likewise `warnings`
/// @param portFaults of ports on one address of the host, unless the project runs in place. The
///   specs have these ports in host mode
public record FixedAddresses(
    List<FixedAddress> all,
    List<String> ipv6Networks,
    List<Fault> faults,
    List<Fault> warnings,
    List<Fault> portFaults) {
  private static final List<String> KEYS =
      List.of("extra_hosts", "environment", "command", "entrypoint", "healthcheck");

  /// @param service its name in the swarm; likewise `network`
  /// @param isIpv6 whether its key is `ipv6_address`
  public record FixedAddress(String service, String network, String address, boolean isIpv6) {}

  /// The warnings for a project that does not get the addresses.
  ///
  /// @throws ComposeException if it cannot work without them
  public List<Fault> ignored() throws ComposeException {
    if (!faults.isEmpty() || !portFaults.isEmpty()) {
      throw new ComposeException(Stream.concat(faults.stream(), portFaults.stream()).toList(), "");
    }
    return warnings;
  }

  static FixedAddresses of(String stack, ComposeProject project, List<Fault> portFaults) {
    var all = new ArrayList<FixedAddress>();
    var owners = new TreeMap<String, String>();
    var without = new ComposeFaults();
    var chosen = project.tree().fields("services");
    for (var service : project.complete().fields("services").entrySet()) {
      var name = service.getKey();
      for (var use : service.getValue().fields("networks").entrySet()) {
        for (var key : List.of("ipv4_address", "ipv6_address")) {
          var address = use.getValue().text(key);
          if (address.isEmpty()) {
            continue;
          }
          var network = StackSpecs.scoped(stack, project.complete(), "networks", use.getKey());
          all.add(
              new FixedAddress(
                  StackSpecs.serviceName(stack, name),
                  network,
                  address,
                  key.equals("ipv6_address")));
          owners.put(address, name);
          if (chosen.containsKey(name)) {
            without.warn(
                use.getValue().get(key).orElseThrow().place(),
                String.join(".", "services", name, "networks", use.getKey(), key),
                "has no effect: the swarm gives each task its address, unless the project runs in place");
          }
        }
      }
    }
    chosen.forEach((name, service) -> {
      var path = "services." + name;
      dns(path, service, owners, without);
      for (var key : KEYS) {
        service.get(key).ifPresent(node -> mentions(path + "." + key, node, owners, without));
      }
    });
    var ipv6 = ipv6Networks(stack, project.tree(), without);
    return new FixedAddresses(all, ipv6, without.faults(), without.warnings(), portFaults);
  }

  private static List<String> ipv6Networks(String stack, ComposeNode file, ComposeFaults faults) {
    var names = new ArrayList<String>();
    file.fields("networks")
        .forEach((key, network) -> {
          if (StackSpecs.lacksIpv6Subnet(network)) {
            names.add(StackSpecs.scoped(stack, file, "networks", key));
            faults.warn(
                network.get("enable_ipv6").orElseThrow().place(),
                "networks." + key + ".enable_ipv6",
                "has no effect: the network needs an IPv6 subnet under ipam.config");
          }
        });
    return names;
  }

  /// Without a working server, the service resolves no name outside the swarm.
  private static void dns(
      String path, ComposeNode service, Map<String, String> owners, ComposeFaults faults) {
    var servers = service.texts("dns");
    var dead = servers.stream().filter(server -> owners.containsKey(server)).toList();
    if (dead.isEmpty()) {
      return;
    }
    var place = service.get("dns").orElse(service).place();
    var owner = owners.get(dead.getFirst());
    var message =
        ("%s is the fixed address of %s, which its tasks get only in place, so no DNS server"
                + " responds there; use --in-place, or publish port 53 of %s and name a node's address")
            .formatted(dead.getFirst(), owner, owner);
    if (dead.size() == servers.size()) {
      faults.fault(place, path + ".dns", message);
    } else {
      faults.warn(place, path + ".dns", message);
    }
  }

  /// The value is not shown: it may hold a password.
  private static void mentions(
      String path, ComposeNode node, Map<String, String> owners, ComposeFaults faults) {
    owners.forEach((address, owner) -> {
      var whole = Pattern.compile("(?<![\\w.])" + Pattern.quote(address) + "(?!\\w|\\.\\d)");
      if (contains(node, whole)) {
        faults.warn(
            node.place(),
            path,
            "%s is the fixed address of %s, which its tasks get only in place; use the name %s"
                .formatted(address, owner, owner));
      }
    });
  }

  private static boolean contains(ComposeNode node, Pattern pattern) {
    return switch (node) {
      case ComposeNode.Scalar scalar -> pattern.matcher(scalar.value().text()).find();
      case ComposeNode.Sequence list -> list.items().stream().anyMatch(n -> contains(n, pattern));
      case ComposeNode.Mapping map ->
          map.fields().values().stream().anyMatch(n -> contains(n, pattern));
    };
  }
}
