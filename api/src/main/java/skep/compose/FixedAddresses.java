package skep.compose;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Finds the places where a project relies on an `ipv4_address` or `ipv6_address`, which no task
/// gets.
///
/// @param owners the service that asks for each address
record FixedAddresses(SortedMap<String, String> owners, ComposeFaults faults) {
  private static final List<String> KEYS =
      List.of("extra_hosts", "environment", "command", "entrypoint", "healthcheck");

  static void check(ComposeProject project) {
    var owners = new TreeMap<String, String>();
    project
        .complete()
        .fields("services")
        .forEach(
            (name, service) -> {
              for (var use : service.fields("networks").values()) {
                owners.put(use.text("ipv4_address"), name);
                owners.put(use.text("ipv6_address"), name);
              }
            });
    owners.remove("");
    var addresses = new FixedAddresses(owners, project.faults());
    project
        .tree()
        .fields("services")
        .forEach(
            (name, service) -> {
              service.get("dns").ifPresent(_ -> addresses.dns("services." + name, service));
              for (var key : KEYS) {
                service
                    .get(key)
                    .ifPresent(node -> addresses.mentions("services." + name + "." + key, node));
              }
            });
  }

  /// Without a working server, the service resolves no name outside the swarm.
  private void dns(String path, ComposeNode service) {
    var servers = service.texts("dns");
    var dead = servers.stream().filter(server -> owners.containsKey(server)).toList();
    if (dead.isEmpty()) {
      return;
    }
    var place = service.get("dns").orElse(service).place();
    var owner = owners.get(dead.getFirst());
    var message =
        ("%s is the fixed address of %s, which its tasks do not get, so no DNS server responds"
                + " there; remove it, or publish port 53 of %s and name a node's address")
            .formatted(dead.getFirst(), owner, owner);
    if (dead.size() == servers.size()) {
      faults.fault(place, path + ".dns", message);
    } else {
      faults.warn(place, path + ".dns", message);
    }
  }

  /// The value is not shown: it may hold a password.
  private void mentions(String path, ComposeNode node) {
    owners.forEach(
        (address, owner) -> {
          var whole = Pattern.compile("(?<![\\w.])" + Pattern.quote(address) + "(?!\\w|\\.\\d)");
          if (contains(node, whole)) {
            faults.warn(
                node.place(),
                path,
                "%s is the fixed address of %s, which its tasks do not get; use the name %s"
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
