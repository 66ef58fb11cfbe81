package skep.cluster.engine.docker;

import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.Ports;
import com.github.dockerjava.api.model.Ports.Binding;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import skep.model.PortConfig;

/// Tells which of a container's host ports are for the ingress, and so closed to all but the nodes,
/// and which are published in host mode. One target port may have both.
///
/// @param ingress see {@link Labels#INGRESS_PORTS}
/// @param host see {@link Labels#HOST_PORTS}
/// @param fixed the ingress ports that the container was created with. Empty if Docker chooses them
///   at each start, as for the containers of skep 0.10.0
record BoundPorts(List<String> ingress, List<String> host, List<PortConfig> fixed) {
  private static final List<String> ALL_ADDRESSES = List.of("", "0.0.0.0", "::");

  /// @param requested the bindings that the container was created with
  static BoundPorts of(@Nullable Ports requested, Map<String, String> labels) {
    var ingress = List.of(labels.getOrDefault(Labels.INGRESS_PORTS, "").split(","));
    var host = List.of(labels.getOrDefault(Labels.HOST_PORTS, "").split(","));
    var all = new BoundPorts(ingress, host, List.of()).bound(requested);
    return new BoundPorts(ingress, host, all.stream().filter(it -> !it.isHostMode()).toList());
  }

  /// By target port. The first of a target is the one that the ingress connects to. Docker lists a
  /// port once for IPv4 and once for IPv6; automatically chosen numbers may differ.
  List<PortConfig> bound(@Nullable Ports bound) {
    if (bound == null) {
      return List.of();
    }
    return bound.getBindings().entrySet().stream()
        .filter(target -> target.getValue() != null)
        .flatMap(target -> ports(target.getKey(), List.of(target.getValue())))
        .filter(port -> port.publishedPort() > 0)
        .sorted(Comparator.comparing(PortConfig::target).thenComparing(PortConfig::isHostMode))
        .distinct()
        .toList();
  }

  private Stream<PortConfig> ports(ExposedPort target, List<Binding> bindings) {
    return bindings.stream()
        .sorted(
            Comparator.comparing((Binding binding) -> address(binding).contains(":"))
                .thenComparingInt(BoundPorts::number))
        .map(binding ->
            PortConfig.of(
                target.getProtocol().toString(),
                target.getPort(),
                number(binding),
                isIngress(target, binding, bindings) ? "ingress" : "host"));
  }

  /// Automatically chosen ports of a target are interchangeable: the ingress takes the lowest.
  private boolean isIngress(ExposedPort target, Binding binding, List<Binding> all) {
    if (!ingress.contains(target.toString())
        || !ALL_ADDRESSES.contains(address(binding))
        || isAskedFor(target, number(binding))) {
      return false;
    }
    if (!fixed.isEmpty()) {
      return fixed.stream()
          .anyMatch(it -> it.published().equals(number(binding) + "/" + target.getProtocol()));
    }
    return !isAskedFor(target, 0)
        || all.stream()
            .filter(other -> address(other).equals(address(binding)))
            .noneMatch(
                other -> number(other) < number(binding) && !isAskedFor(target, number(other)));
  }

  private boolean isAskedFor(ExposedPort target, int published) {
    return host.contains(published + ":" + target);
  }

  /// Returns 0 for a request that leaves the number to Docker.
  private static int number(Binding binding) {
    var spec = Objects.requireNonNullElse(binding.getHostPortSpec(), "");
    return spec.matches("\\d+") ? Integer.parseInt(spec) : 0;
  }

  private static String address(Binding binding) {
    return Objects.requireNonNullElse(binding.getHostIp(), "");
  }
}
