package skep.project.stack;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import skep.common.NodesApi;
import skep.common.PlanContext;
import skep.common.ServicesApi;
import skep.compose.StackSpecs;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.PortConfig;
import skep.spec.PortSpec;
import skep.text.JsonText;
import skep.text.Value;

/// Fits ports on one address family to a swarm with older nodes. An older leader refuses such a
/// port and an older node does not open it, so the port stays on all addresses, with a warning.
public final class AddressFamilies {
  private static final String PORTS = "EndpointSpec.Ports";

  private AddressFamilies() {}

  public static StackSpecs fitted(PlanContext context, StackSpecs specs) {
    var services = new TreeMap<>(specs.services());
    services.replaceAll((_, spec) -> fitted(context, spec));
    return specs.withServices(services);
  }

  /// Reads nothing from the swarm unless the service's spec has such a port.
  public static Value fitted(PlanContext context, Value spec) {
    if (spec.at(PORTS).items().stream().noneMatch(AddressFamilies::hasWildcard)) {
      return spec;
    }
    var older =
        context.get(NodesApi.list()).stream()
            .filter(node -> node.description().level() < Feature.ADDRESS_FAMILIES.level())
            .map(Node::name)
            .sorted()
            .toList();
    if (older.isEmpty()) {
      return spec;
    }
    var name = spec.get("Name").text();
    var deployed =
        context.get(ServicesApi.list()).stream()
            .filter(service -> service.name().equals(name))
            .flatMap(service -> service.spec().endpointSpec().ports().stream())
            .toList();
    var ports = new ArrayList<Value>();
    var widened = new TreeMap<String, List<String>>();
    for (var given : spec.at(PORTS).items()) {
      var port = ModelJson.read(PortConfig.class, JsonText.write(given));
      // A node that has joined later must not widen a port that is restricted already.
      if (!port.hasWildcard() || deployed.stream().anyMatch(old -> isRestricted(old, port))) {
        ports.add(given);
        continue;
      }
      widened
          .computeIfAbsent(String.join(" and ", port.hostIps()), _ -> new ArrayList<>())
          .add(port.publishedPort() == 0 ? port.target() : port.published());
      ports.add(given.with(PortSpec.HOST_IPS, Value.ofTexts(List.of())));
    }
    widened.forEach((addresses, numbers) ->
        context.warn(
            "warning: port %s of %s is open on all addresses, not only on %s, until skep on %s is upgraded; run `skep bootstrap apply`, then deploy again"
                .formatted(String.join(", ", numbers), name, addresses, String.join(", ", older))));
    return spec.with(PORTS, new Value.Items(ports));
  }

  private static boolean hasWildcard(Value port) {
    return port.get(PortSpec.HOST_IPS).texts().stream().anyMatch(PortConfig::isWildcard);
  }

  private static boolean isRestricted(PortConfig deployed, PortConfig port) {
    return deployed.hasWildcard() && deployed.published().equals(port.published());
  }
}
