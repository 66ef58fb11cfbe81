package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;

/// What a service needs besides its spec to keep [PrivatePorts] and private Traefik routers from
/// the outside. It names the exceptions, so that an automatic rollback opens nothing further.
///
/// @param keptOpen the ports, by [#key], and the labels of entry points, as `NAME=VALUE`, that an
///   earlier version of skep has served to everybody
/// @param internalNetworks the ids of the internal networks of the service's specs
@Json
public record Confinement(
    @Json.Property("KeptOpen") List<String> keptOpen,
    @Json.Property("InternalNetworks") List<String> internalNetworks) {

  public Confinement {
    keptOpen = Fields.list(keptOpen);
    internalNetworks = Fields.list(internalNetworks);
  }

  /// A port with another published number is a new port. So is one that changes to host mode,
  /// because it would bypass the firewall.
  public static String key(PortConfig port) {
    return "%d:%s %s".formatted(port.publishedPort(), port.target(), port.publishMode());
  }

  /// A port that is not in the spec as such has its number from the allocator.
  private boolean isKeptOpen(ServiceSpec spec, PortConfig port) {
    return keptOpen.contains(key(port))
        || (!spec.endpointSpec().ports().contains(port)
            && keptOpen.contains(key(port.withPublishedPort(0))));
  }

  /// Projects in place follow Compose, which publishes a database but no internal service.
  boolean confines(ServiceSpec spec, PortConfig port) {
    return PrivatePorts.isPrivate(spec, port, internalNetworks)
        && !isKeptOpen(spec, port)
        && (!spec.rules().keepsContainer() || PrivatePorts.isInternal(spec, internalNetworks));
  }
}
