package skep.core.requests;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.requests.ControlException.Kind;
import skep.core.store.ClusterState;
import skep.model.IpRange;
import skep.model.Limits;
import skep.model.Network;
import skep.model.Service;
import skep.model.TaskSpec.NetworkTarget;

/// Checks what only a service in place may have: fixed addresses, and networks of its node's
/// Engine.
record InPlaceNetworkRules(ClusterState state, Service service) {
  private static final String OTHER = "choose another address";

  /// @param service with the ids of its networks
  static void check(ClusterState state, Service service) {
    var template = service.spec().taskTemplate();
    if (!template.hasFixedAddress() && template.localNetworks().isEmpty()) {
      return;
    }
    if (!service.rules().usesEngineNetworks()) {
      throw refusal(
          "only a project in place can have a fixed address or a network of a node's Engine",
          "deploy it on a node with `skep up --in-place`");
    }
    var mode = service.spec().mode();
    if (template.hasFixedAddress()
        && (!mode.isReplicated() || mode.isJob() || mode.replicas() > 1)) {
      throw refusal(
          "a service with a fixed address has one replica, and is neither global nor a job",
          "remove its ipv4_address and ipv6_address, or keep it at one replica");
    }
    var rules = new InPlaceNetworkRules(state, service);
    for (var use : template.networks()) {
      use.ipv4Address().ifPresent(address -> rules.check(use, address, true));
      use.ipv6Address().ifPresent(address -> rules.check(use, address, false));
    }
  }

  private void check(NetworkTarget use, String address, boolean isV4) {
    if (address.contains("/") || IpRange.parse(address).filter(ip -> ip.isV4() == isV4).isEmpty()) {
      throw refusal(
          "'%s' is not an IPv%d address".formatted(Limits.shortened(address), isV4 ? 4 : 6),
          "correct it");
    }
    if (use.isPredefined()) {
      throw refusal("network %s has no fixed addresses".formatted(use.target()), "remove it");
    }
    for (var other : others().toList()) {
      if (other.spec().taskTemplate().networks().stream()
          .anyMatch(
              it -> it.target().equals(use.target()) && it.fixedAddresses().contains(address))) {
        throw refusal("%s is the fixed address of %s".formatted(address, other.name()), OTHER);
      }
    }
    if (use.isOfSwarm()) {
      var network = Lookup.network(state, use.target());
      requireInside(network, address);
      var holder = holder(network, address);
      if (holder.isPresent()) {
        throw refusal(
            "%s in network %s belongs to %s".formatted(address, network.name(), holder.get()),
            network.stack().equals(service.stack())
                ? "run `skep down` and `skep up`, which gives the project new addresses"
                : OTHER);
      }
    }
  }

  private static void requireInside(Network network, String address) {
    for (var config : network.ipam().configs()) {
      var subnet = IpRange.parse(config.subnet()).orElseThrow();
      if (subnet.contains(address)) {
        var broadcast = subnet.address(subnet.isV4() ? subnet.size() - 1 : 0);
        var gateway = IpRange.canonical(config.gateway());
        if (List.of(subnet.address(0), gateway, broadcast).contains(address)) {
          throw refusal(
              "%s is the gateway, network or broadcast address of %s".formatted(address, subnet),
              OTHER);
        }
        return;
      }
    }
    var subnets = network.ipam().configs().stream().map(Network.IpamConfig::subnet).toList();
    throw refusal(
        "%s is outside network %s (%s)"
            .formatted(address, network.name(), String.join(", ", subnets)),
        OTHER
            + ", or give the network a subnet under ipam.config, which takes effect after `skep down`");
  }

  private Stream<Service> others() {
    return state.services().values().stream().filter(other -> !other.id().equals(service.id()));
  }

  /// What the allocator has given the address to. Tasks of removed services are about to end.
  private Optional<String> holder(Network network, String address) {
    for (var other : state.services().values()) {
      boolean isSelf = other.id().equals(service.id());
      var virtual =
          other.endpoint().stream()
              .flatMap(endpoint -> endpoint.virtualIps().stream())
              .filter(ip -> !(isSelf && ip.isOfTask()))
              .map(Service.VirtualIp::address);
      var ofTasks =
          state.tasksOfService(other.id()).values().stream()
              .filter(task -> !isSelf && !task.state().isTerminal())
              .flatMap(task -> task.networks().stream())
              .flatMap(place -> place.addresses().stream());
      // Subnets do not overlap, so an address names its network.
      if (Stream.concat(virtual, ofTasks).map(IpRange::withoutLength).anyMatch(address::equals)) {
        return Optional.of(isSelf ? "the service's load balancer" : other.name());
      }
    }
    return network.members().entrySet().stream()
        .filter(member ->
            Stream.concat(member.getValue().legs().stream(), member.getValue().ranges().stream())
                .anyMatch(own -> IpRange.overlap(own, address)))
        .flatMap(member -> state.node(member.getKey()).stream())
        .map(node -> "node " + node.name())
        .findFirst();
  }

  private static ControlException refusal(String cause, String fix) {
    return new ControlException(Kind.INVALID, cause, fix + "; nothing was changed");
  }
}
