package skep.project.up;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.common.EngineApi;
import skep.common.PlanContext;
import skep.model.ComposeLabels;
import skep.model.IpRange;
import skep.text.Value;

/// A network of this node's Engine that is not a part of one of the swarm.
///
/// @param project of Docker Compose that has created it
/// @param containers the addresses of those that run in it, by their ids
record LocalNetwork(
    String name,
    List<String> subnets,
    Optional<String> project,
    SortedMap<String, List<String>> containers) {

  static Optional<LocalNetwork> find(PlanContext context, String name) {
    var json = context.get(EngineApi.network(name).ifFound()).orElse(Value.nothing());
    // The Engine also takes the name for the beginning of an id.
    if (!json.get("Name").text().equals(name) || !json.get("Scope").text().equals("local")) {
      return Optional.empty();
    }
    var containers = new TreeMap<String, List<String>>();
    json.get("Containers")
        .fields()
        .forEach((id, place) ->
            containers.put(
                id,
                List.of(
                    IpRange.withoutLength(place.get("IPv4Address").text()),
                    IpRange.withoutLength(place.get("IPv6Address").text()))));
    var labels = json.get("Labels");
    return Optional.of(
        new LocalNetwork(
            name,
            json.at("IPAM.Config").items().stream().map(it -> it.get("Subnet").text()).toList(),
            labels.get(ComposeLabels.NETWORK_KEY).isPresent()
                ? Optional.of(labels.get("com.docker.compose.project").text())
                : Optional.empty(),
            containers));
  }

  boolean overlaps(String range) {
    return subnets.stream().anyMatch(subnet -> IpRange.overlap(subnet, range));
  }
}
