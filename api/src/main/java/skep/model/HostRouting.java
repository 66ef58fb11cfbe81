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
@Json
public record HostRouting(
    @Json.Property("Routes") List<String> routes,
    @Json.Property("Sources") List<String> sources,
    @Json.Property("BridgeMTUs") SortedMap<String, Integer> bridgeMtus) {
  public static final HostRouting UNKNOWN = new HostRouting(List.of(), List.of(), new TreeMap<>());

  public HostRouting {
    routes = Fields.list(routes);
    sources = Fields.list(sources);
    bridgeMtus = Fields.map(bridgeMtus);
  }

  public static HostRouting of(Node node) {
    return node.description().dataPath().flatMap(NodeDescription.DataPath::routing).orElse(UNKNOWN);
  }
}
