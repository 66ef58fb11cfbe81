package skep.project.up;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.common.Exit;
import skep.common.NetworksApi;
import skep.common.PlanContext;
import skep.common.TasksApi;
import skep.common.UserError;
import skep.compose.ComposeApp;
import skep.compose.ComposeFaults.ComposeException;
import skep.compose.FixedAddresses.FixedAddress;
import skep.compose.StackSpecs;
import skep.model.ComposeLabels;
import skep.model.IpRange;
import skep.model.StackOrigin.InPlaceSite;
import skep.project.stack.FileFaults;
import skep.project.stack.SpecJson;
import skep.text.Hashes;
import skep.text.Value;

/// What a project's networks get only in place: fixed addresses, IPv6 without a subnet in the
/// files, and networks of the node's Engine.
///
/// @param local the external networks that the Engine has and the swarm lacks
/// @param leftovers unused networks of Docker Compose that have the names of the project's
record InPlaceNetworks(
    List<FixedAddress> addresses,
    List<String> ipv6Networks,
    SortedSet<String> local,
    List<String> leftovers) {

  /// Changes nothing.
  ///
  /// @throws UserError if a network of the Engine is missing, or is in the way
  static InPlaceNetworks read(PlanContext context, ComposeApp app, Optional<InPlaceSite> site)
      throws ComposeException {
    var asked = app.addresses();
    if (site.isEmpty()) {
      FileFaults.warn(context, asked.ignored());
      return new InPlaceNetworks(List.of(), List.of(), new TreeSet<>(), List.of());
    }
    var lacking = new TreeSet<String>();
    SpecJson.read(app.specs())
        .values()
        .forEach(it -> lacking.addAll(it.taskTemplate().networkIds()));
    context.get(NetworksApi.list()).forEach(it -> lacking.remove(it.name()));
    var local = new TreeSet<String>();
    var leftovers = new ArrayList<String>();
    for (var name : lacking) {
      var found = LocalNetwork.find(context, name);
      var own = app.specs().networks().get(name);
      if (own == null) {
        checkAddresses(context, app, found.orElseThrow(() -> missing(name)));
        local.add(name);
      } else if (found.isPresent()) {
        requireRemovable(app.name(), found.get(), own);
        leftovers.add(name);
      }
    }
    return new InPlaceNetworks(asked.all(), asked.ipv6Networks(), local, leftovers);
  }

  private static UserError missing(String name) {
    return new UserError(
        Exit.FAILED,
        "declared as external, but not found: network " + name,
        "run `docker network create %s` first; nothing was changed".formatted(name));
  }

  /// The leader checks the addresses in the swarm's networks, but cannot see this one.
  private static void checkAddresses(PlanContext context, ComposeApp app, LocalNetwork network) {
    for (var fixed : app.addresses().all()) {
      if (!fixed.network().equals(network.name())
          || !app.specs().services().containsKey(fixed.service())) {
        continue;
      }
      var what = "the address %s of %s".formatted(fixed.address(), fixed.service());
      if (!network.overlaps(fixed.address())) {
        throw refusal(
            "%s is outside network %s (%s)"
                .formatted(what, network.name(), String.join(", ", network.subnets())),
            "choose another address, or create the network with --subnet");
      }
      var others = new TreeMap<>(network.containers());
      context.get(TasksApi.ofStack(app.name())).stream()
          .filter(task -> task.serviceName().equals(fixed.service()))
          .flatMap(task -> task.status().containerStatus().stream())
          .forEach(status -> others.remove(status.containerId()));
      if (others.values().stream()
          .anyMatch(ips -> ips.contains(IpRange.canonical(fixed.address())))) {
        throw refusal(
            "another container has %s in network %s".formatted(what, network.name()),
            "choose another address, or stop the container that `docker network inspect %s` shows"
                .formatted(network.name()));
      }
    }
  }

  /// The leader refuses a subnet until the node reports that it is free, so a network with one that
  /// the files ask for has to go before `up`.
  ///
  /// @param wanted the project's network of that name
  private static void requireRemovable(String project, LocalNetwork network, Value wanted) {
    if (!network.project().equals(Optional.of(project))
        || !network.containers().isEmpty()
        || subnets(wanted).stream().anyMatch(it -> network.overlaps(it.get("Subnet").text()))) {
      throw refusal(
          "this host's Engine already has a network %s, which the project would create"
              .formatted(network.name()),
          "%sremove it with `docker network rm %s`, or declare it with `external: true`"
              .formatted(
                  network.containers().isEmpty() ? "" : "disconnect its containers and ",
                  network.name()));
    }
  }

  private static List<Value> subnets(Value network) {
    return network.at("IPAM.Config").items();
  }

  StackSpecs addedTo(StackSpecs specs) {
    var services = new TreeMap<>(specs.services());
    services.replaceAll((_, spec) -> SpecJson.withLocalNetworks(spec, local));
    var reserved = new TreeMap<String, String>();
    for (var fixed : addresses) {
      services.computeIfPresent(
          fixed.service(),
          (_, spec) ->
              SpecJson.withAddress(spec, fixed.network(), fixed.address(), fixed.isIpv6()));
      reserved.merge(fixed.network(), fixed.address(), (all, one) -> all + "," + one);
    }
    var networks = new TreeMap<>(specs.networks());
    reserved.forEach((name, all) ->
        networks.computeIfPresent(
            name, (_, spec) -> SpecJson.withLabel(spec, ComposeLabels.RESERVED, all)));
    ipv6Networks.forEach(name -> networks.computeIfPresent(name, InPlaceNetworks::withIpv6));
    return new StackSpecs(
        specs.stack(), networks, specs.secrets(), specs.configs(), services, specs.warnings());
  }

  /// The private subnet follows from the name, so that each `up` asks for the same.
  private static Value withIpv6(String name, Value network) {
    var subnet = Hashes.sha256Hex(name).replaceFirst("(..)(....)(....).*", "fd$1:$2:$3::/64");
    var subnets = new ArrayList<>(subnets(network));
    subnets.add(Value.noFields().with("Subnet", subnet));
    return network.with("EnableIPv6", true).with("IPAM.Config", new Value.Items(subnets));
  }

  private static UserError refusal(String cause, String fix) {
    return new UserError(Exit.CONFLICT, cause, fix + "; nothing was changed");
  }
}
