package skep.core.allocator;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import skep.core.store.ClusterState;
import skep.model.PortConfig;
import skep.model.RunState;
import skep.model.Service;
import skep.model.Service.Endpoint;
import skep.model.Task;

/// Allocation of published ports. A port published through the ingress belongs to one service in
/// the whole swarm; a host-mode port belongs to one task on its node. So two services may share a
/// port number only in host mode.
public final class PublishedPorts {
  /// Range of automatically chosen ports.
  static final int FIRST = 30_000;

  static final int LAST = 32_767;

  private PublishedPorts() {}

  /// @param port as requested
  /// @param owner the service that has it
  /// @param isIngress whether the owner publishes it through the ingress
  public record Conflict(PortConfig port, Service owner, boolean isIngress) {
    public String text() {
      return "port %s is already in use by service %s".formatted(port.published(), owner.name());
    }
  }

  /// @param endpoint with every port that could be allocated
  /// @param lacking requested ports for which no number is free
  public record Given(Endpoint endpoint, List<PortConfig> lacking) {
    public Given {
      lacking = List.copyOf(lacking);
    }
  }

  /// Whether the service holds the port numbers that it asks for. One in place frees them while it
  /// is stopped on purpose, as under Docker Compose; an update, a restart or a crash frees nothing.
  /// The allocator stores the result in [Service#ports], which the ingress and the clients follow.
  public static boolean areHeld(ClusterState state, Service service) {
    if (!service.rules().keepsContainer()) {
      return true;
    }
    var live = state.tasksOfService(service.id()).values().stream().filter(Task::isLive).toList();
    return live.isEmpty()
        ? !RunState.of(service).isScaledToZero()
        : !live.stream().allMatch(Task::isStoppedOnPurpose);
  }

  /// The first port that `service` requests, and that another service has or is about to get.
  public static Optional<Conflict> conflict(ClusterState state, Service service) {
    return conflicts(state, service, it -> areHeld(state, it) ? portsOf(it) : it.ports()).stream()
        .findFirst();
  }

  /// A service keeps the ports that it has, even if their earlier owner is started by hand.
  private static List<Conflict> conflicts(
      ClusterState state, Service service, Function<Service, List<PortConfig>> claims) {
    var own = allocated(service);
    var wanted =
        service.spec().endpointSpec().ports().stream()
            .filter(port -> port.publishedPort() != 0 && !own.contains(port))
            .toList();
    var conflicts = new ArrayList<Conflict>();
    for (var other : wanted.isEmpty() ? List.<Service>of() : state.services().values()) {
      if (!other.id().equals(service.id())) {
        for (var taken : claims.apply(other)) {
          wanted.stream()
              .filter(taken::overlaps)
              .filter(
                  port -> !port.isHostMode() || !taken.isHostMode() || shareHost(service, other))
              .forEach(port -> conflicts.add(new Conflict(port, other, !taken.isHostMode())));
        }
      }
    }
    return conflicts;
  }

  private static List<PortConfig> allocated(Service service) {
    return service.endpoint().map(Endpoint::ports).orElse(List.of());
  }

  /// Whether both run in place on the same node, so that the scheduler cannot keep them apart.
  private static boolean shareHost(Service one, Service other) {
    return one.rules().keepsContainer()
        && other.rules().keepsContainer()
        && one.taskSpec().placement().constraints().stream()
            .filter(constraint -> constraint.startsWith("node.id=="))
            .anyMatch(other.taskSpec().placement().constraints()::contains);
  }

  /// The requested ports that the allocator has given to other services.
  static List<Conflict> lost(ClusterState state, Service service) {
    return conflicts(state, service, PublishedPorts::allocated);
  }

  /// Allocates the ports of `service`. Requested numbers are kept. Other ports of ingress mode keep
  /// their previous number or get the lowest free one.
  public static Given give(ClusterState state, Service service) {
    var spec = service.spec().endpointSpec();
    boolean isChosen =
        spec.ports().stream().allMatch(port -> port.publishedPort() != 0 || port.isHostMode());
    if (isChosen) {
      return new Given(new Endpoint(spec, spec.ports()), List.of());
    }
    return chosen(service, taken(state, service));
  }

  private static Given chosen(Service service, Set<String> taken) {
    var spec = service.spec().endpointSpec();
    // Existing ports go first, so that a new port does not take the number of an old one.
    var kept = kept(service, taken);
    var given = new ArrayList<PortConfig>();
    var lacking = new ArrayList<PortConfig>();
    for (int i = 0; i < spec.ports().size(); i++) {
      var port = spec.ports().get(i);
      if (port.publishedPort() != 0 || port.isHostMode()) {
        given.add(port);
        continue;
      }
      var number = Optional.ofNullable(kept.get(i)).or(() -> lowestFree(port.protocol(), taken));
      if (number.isPresent()) {
        var published = port.withPublishedPort(number.get());
        taken.add(published.published());
        given.add(published);
      } else {
        lacking.add(port);
      }
    }
    return new Given(new Endpoint(spec, given), lacking);
  }

  /// Ports that keep their previous number, by their position in the spec.
  private static SortedMap<Integer, Integer> kept(Service service, Set<String> taken) {
    var before = new ArrayList<>(allocated(service));
    before.removeIf(old -> old.isHostMode() || !isDynamic(old));
    var kept = new TreeMap<Integer, Integer>();
    var ports = service.spec().endpointSpec().ports();
    for (int i = 0; i < ports.size(); i++) {
      var port = ports.get(i);
      if (port.publishedPort() == 0 && !port.isHostMode()) {
        var old =
            before.stream()
                .filter(given -> given.target().equals(port.target()))
                .filter(given -> !taken.contains(given.published()))
                .findFirst();
        if (old.isPresent()) {
          taken.add(old.get().published());
          before.remove(old.get());
          kept.put(i, old.get().publishedPort());
        }
      }
    }
    return kept;
  }

  /// The message for people when no port is free.
  public static String noneFree(PortConfig port) {
    return "no port is free in %d-%d for target port %s, name one with published=PORT"
        .formatted(FIRST, LAST, port.target());
  }

  private static boolean isDynamic(PortConfig port) {
    return port.publishedPort() >= FIRST && port.publishedPort() <= LAST;
  }

  private static Optional<Integer> lowestFree(String protocol, Set<String> taken) {
    for (int port = FIRST; port <= LAST; port++) {
      if (!taken.contains(port + "/" + protocol)) {
        return Optional.of(port);
      }
    }
    return Optional.empty();
  }

  /// Ports of other services, and the numbers that `service` itself requests.
  private static Set<String> taken(ClusterState state, Service service) {
    var taken = new TreeSet<String>();
    for (var other : state.services().values()) {
      if (!other.id().equals(service.id())) {
        portsOf(other).forEach(port -> taken.add(port.published()));
      }
    }
    service.spec().endpointSpec().ports().forEach(port -> taken.add(port.published()));
    return taken;
  }

  /// Requested and allocated ports. A spec that was just updated has no allocated ports yet.
  private static List<PortConfig> portsOf(Service service) {
    var ports = new ArrayList<>(service.spec().endpointSpec().ports());
    service.endpoint().ifPresent(endpoint -> ports.addAll(endpoint.ports()));
    ports.removeIf(port -> port.publishedPort() == 0);
    return ports;
  }
}
