package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// What a node reports of its host's routes and links.
///
/// @param routes destinations of the host's specific routes, in CIDR notation
/// @param sources the host's source addresses on its routes to other nodes
/// @param bridgeMtus the MTU of the node's containers, by the id of each network that has no stored
///   MTU yet
/// @param subnets of the swarm's networks on the node, also of removed ones that its Engine still
///   has
@Json
public record HostRouting(
    @Json.Property("Routes") List<String> routes,
    @Json.Property("Sources") List<String> sources,
    @Json.Property("BridgeMTUs") SortedMap<String, Integer> bridgeMtus,
    @Json.Property("Subnets") List<String> subnets) {
  public static final HostRouting UNKNOWN =
      new HostRouting(List.of(), List.of(), new TreeMap<>(), List.of());

  public HostRouting {
    subnets = Fields.list(subnets);
    routes = Fields.list(routes);
    sources = Fields.list(sources);
    bridgeMtus = Fields.map(bridgeMtus);
  }

  public static HostRouting of(Node node) {
    return node.description().dataPath().flatMap(NodeDescription.DataPath::routing).orElse(UNKNOWN);
  }
}
