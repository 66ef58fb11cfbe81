package skep.routing;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.Optional;
import skep.model.IpRange;
import skep.model.Middleware;
import skep.model.PortConfig;
import skep.model.RouteGuards.AuthAddress;
import skep.model.RouteLabels;
import skep.model.Service;
import skep.model.ServiceSpec.EndpointSpec;
import skep.store.ClusterState;

/// Finds the services that the addresses of forward auth name, as in `http://authelia:9091`. The
/// proxy is in no overlay network, so it reaches their tasks like those of a route: by a port that
/// only nodes can use.
public final class AuthServices {
  private AuthServices() {}

  /// The service behind an address; empty if nodes dial its host themselves.
  ///
  /// @throws IllegalArgumentException if the host names no service or several, and is not a DNS
  ///   name either. A guess could ask a server that admits everybody
  public static Optional<Service> of(ClusterState state, AuthAddress address) {
    var all = state.services().values().stream().filter(each -> isNamed(each, address)).toList();
    var exact = all.stream().filter(each -> each.name().equalsIgnoreCase(nameIn(address))).toList();
    var named = exact.isEmpty() ? all : exact;
    if (named.size() > 1) {
      throw new IllegalArgumentException(
          "the auth server %s could be %s: write the full name of one"
              .formatted(
                  address.host(),
                  named.stream().map(Service::name).sorted().collect(joining(" or "))));
    }
    boolean isOutside = nameIn(address).contains(".") || IpRange.parse(address.host()).isPresent();
    if (named.isEmpty() && !isOutside) {
      throw new IllegalArgumentException(
          (address.isTls()
                  ? "the auth server %s needs http:// as a service, or a full DNS name"
                  : "the auth server %s is not a service of this swarm")
              .formatted(address.host()));
    }
    return named.stream().findFirst();
  }

  /// The ports of new tasks of `service`: its own, and those on which it is an auth server.
  public static EndpointSpec taskEndpoint(ClusterState state, Service service) {
    var addresses = new ArrayList<AuthAddress>();
    state
        .referrers()
        .values()
        .forEach(each -> addresses.addAll(RouteLabels.authServers(each.labels())));
    state
        .all(Middleware.KIND)
        .values()
        .forEach(each -> addresses.addAll(RouteLabels.authServers(each.asLabels())));
    var own = service.taskEndpoint();
    var ports = new ArrayList<>(own.ports());
    for (var address : addresses) {
      var wanted = port(address);
      if (isNamed(service, address)
          && ports.stream()
              .noneMatch(port -> !port.isHostMode() && port.target().equals(wanted.target()))) {
        ports.add(wanted);
      }
    }
    return new EndpointSpec(own.mode(), ports);
  }

  static PortConfig port(AuthAddress address) {
    return PortConfig.of("tcp", address.port(), 0, "ingress");
  }

  /// A certificate is for a DNS name, so an address with TLS never means a service.
  private static boolean isNamed(Service service, AuthAddress address) {
    var name = nameIn(address);
    return !address.isTls()
        && (service.name().equalsIgnoreCase(name)
            || service.spec().taskTemplate().networks().stream()
                .flatMap(network -> network.aliases().stream())
                .anyMatch(name::equalsIgnoreCase));
  }

  private static String nameIn(AuthAddress address) {
    return address.host().replaceFirst("^tasks\\.(?=[^.]+$)", "");
  }
}
