package skep.core.routing;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.core.store.ClusterState;
import skep.model.IpRange;
import skep.model.Middleware;
import skep.model.PortConfig;
import skep.model.RouteGuards.AuthAddress;
import skep.model.RouteLabels;
import skep.model.Service;
import skep.model.ServiceSpec.EndpointSpec;

/// Finds the services that the addresses of forward auth name, as in `http://authelia:9091`. The
/// proxy is in no overlay network, so it reaches their tasks like those of a route: by a port that
/// only nodes can use.
public final class AuthServices {
  private AuthServices() {}

  /// The service behind an address in a route of `asking`; empty if nodes dial its host themselves.
  /// A full name comes first, then an alias in the route's own stack, then one in any stack.
  ///
  /// @throws IllegalArgumentException if the host names no service or several, and is not a DNS
  ///   name either. A guess could ask a server that admits everybody
  public static Optional<Service> of(ClusterState state, Service asking, AuthAddress address) {
    var stacks = confinedTo(state, asking, address);
    var all =
        named(state, address).stream()
            .filter(each -> stacks.isEmpty() || stacks.contains(each.stack()))
            .toList();
    if (all.isEmpty() && !stacks.isEmpty()) {
      throw new IllegalArgumentException(
          "the auth server %s is not a service of stack %s; an administrator can write the full name of another"
              .formatted(address.host(), String.join(" or ", stacks)));
    }
    return of(all, asking.stack(), address);
  }

  /// The same for a spec that is yet to be accepted in this stack.
  public static Optional<Service> of(ClusterState state, String stack, AuthAddress address) {
    return of(named(state, address), stack, address);
  }

  private static Optional<Service> of(List<Service> all, String stack, AuthAddress address) {
    var exact = all.stream().filter(each -> each.name().equalsIgnoreCase(nameIn(address))).toList();
    var own = all.stream().filter(each -> !stack.isEmpty() && each.stack().equals(stack)).toList();
    var named = exact.isEmpty() ? (own.isEmpty() ? all : own) : exact;
    if (named.size() > 1) {
      throw new IllegalArgumentException(
          "the auth server %s could be %s: write the full name of one"
              .formatted(
                  address.host(),
                  named.stream().map(Service::name).sorted().collect(joining(" or "))));
    }
    if (named.isEmpty() && !mayBeOutside(address)) {
      throw new IllegalArgumentException(
          (address.isTls()
                  ? "the auth server %s needs http:// as a service, or a full DNS name"
                  : "the auth server %s is not a service of this swarm")
              .formatted(address.host()));
    }
    return named.stream().findFirst();
  }

  /// Whether nodes dial the host themselves while no service has it as an alias.
  public static boolean mayBeOutside(AuthAddress address) {
    return nameIn(address).contains(".") || IpRange.parse(address.host()).isPresent();
  }

  /// The address as {@link Service#confinedAuthServers} has it.
  public static String key(AuthAddress address) {
    return nameIn(address) + ":" + address.port();
  }

  public static boolean isConfined(Service service, AuthAddress address) {
    return !address.isTls()
        && !service.confinedAuthServers().isEmpty()
        && service.confinedAuthServers().contains(key(address));
  }

  /// The only stacks in which the address may be found; empty: it may lead anywhere. A route can
  /// also get an address from a middleware that another service defines.
  private static List<String> confinedTo(ClusterState state, Service asking, AuthAddress address) {
    if (isConfined(asking, address)) {
      return List.of(asking.stack());
    }
    var confined =
        state.services().values().stream().filter(it -> isConfined(it, address)).toList();
    if (confined.isEmpty()) {
      return List.of();
    }
    var others = new TreeMap<>(IngressRouter.sharedLabels(state));
    confined.forEach(each -> middlewares(each).forEach(others::remove));
    if (gets(asking, others, address)) {
      return List.of();
    }
    var stacks = new TreeSet<String>();
    for (var each : confined) {
      var shared = new TreeMap<>(others);
      confined.stream()
          .filter(it -> it.stack().equals(each.stack()))
          .forEach(it -> shared.putAll(middlewares(it)));
      if (gets(asking, shared, address)) {
        stacks.add(each.stack());
      }
    }
    // The middlewares of several stacks may form a chain.
    return stacks.isEmpty() ? List.of(asking.stack()) : List.copyOf(stacks);
  }

  private static SortedMap<String, String> middlewares(Service service) {
    return RouteLabels.shared(service.reachedSpec().labels());
  }

  /// Whether a route of `asking` has the address if only these middlewares are shared.
  private static boolean gets(
      Service asking, SortedMap<String, String> shared, AuthAddress address) {
    return RouteLabels.read(asking.reachedSpec().labels(), shared).routes().stream()
        .flatMap(route -> route.guards().forwardAuths().stream())
        .anyMatch(auth -> auth.server().equals(address));
  }

  /// The ports of new tasks of `service`: its own, and those on which it is an auth server.
  public static EndpointSpec taskEndpoint(ClusterState state, Service service) {
    var addresses = new ArrayList<AuthAddress>();
    for (var referrer : state.referrers().values()) {
      RouteLabels.authServers(referrer.labels()).stream()
          .filter(it -> !isConfined(referrer, it) || referrer.stack().equals(service.stack()))
          .forEach(addresses::add);
    }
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

  /// The services that have the address's host as their name or as an alias.
  public static List<Service> named(ClusterState state, AuthAddress address) {
    return state.services().values().stream().filter(each -> isNamed(each, address)).toList();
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
