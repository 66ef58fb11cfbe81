package skep.shell.line;

import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import skep.health.NetworkHealth;
import skep.health.ServiceHealth;
import skep.health.StackHealth;
import skep.health.SwarmHealth;
import skep.health.SwarmObjects;
import skep.model.RouteLabels;
import skep.model.StoredFile;
import skep.spec.DataMounts;

/// The names in a swarm, each with what a person wants to know before choosing it.
public final class LiveNames {
  private static final int NODES_SHOWN = 4;

  private final SwarmObjects swarm;
  private final String leader;
  private @Nullable SwarmHealth health;

  private LiveNames(SwarmObjects swarm, String leader) {
    this.swarm = swarm;
    this.leader = leader;
  }

  /// Without contexts.
  ///
  /// @param leader raft id of the leader; empty: none is known
  public static Names of(SwarmObjects swarm, String leader) {
    return new Names(new LiveNames(swarm, leader)::names);
  }

  /// @param contexts names of swarms, with where each is
  public static Names of(SwarmObjects swarm, SequencedMap<String, String> contexts) {
    var live = new LiveNames(swarm, "");
    return new Names(kind -> kind == Names.Kind.CONTEXT ? contexts : live.names(kind));
  }

  private SequencedMap<String, String> names(Names.Kind kind) {
    return switch (kind) {
      case NODE -> nodes();
      case SERVICE -> services();
      case NETWORK -> networks(swarm, health().services());
      case STACK -> stacks(health().services());
      case VOLUME -> volumes(swarm);
      case SECRET -> files(swarm.secrets().values());
      case CONFIG -> files(swarm.configs().values());
      case TASK -> tasks();
      case ROUTE -> routes(swarm);
      case PORT -> ports(swarm);
      case NODE_LABEL ->
          labels(swarm.nodes().values().stream().map(node -> node.spec().labels()).toList());
      case SERVICE_LABEL ->
          labels(swarm.services().values().stream().map(service -> service.labels()).toList());
      case USER -> UserNames.of(swarm.users().values());
      case CONTEXT -> new LinkedHashMap<>();
    };
  }

  /// Scans every task, so it is used only where a kind of names needs it.
  private SwarmHealth health() {
    if (health == null) {
      health = SwarmHealth.of(swarm, leader, Instant.now());
    }
    return health;
  }

  private SequencedMap<String, String> nodes() {
    var nodes = new LinkedHashMap<String, String>();
    for (var row : health().nodes()) {
      int tasks = row.running() + row.others();
      nodes.put(
          row.name(),
          "%s %s, %d task%s".formatted(row.role(), row.word(), tasks, tasks == 1 ? "" : "s"));
    }
    return nodes;
  }

  private SequencedMap<String, String> services() {
    var services = new LinkedHashMap<String, String>();
    health().services().forEach(row -> services.put(row.name(), describe(row)));
    return services;
  }

  private SequencedMap<String, String> tasks() {
    var tasks = new LinkedHashMap<String, String>();
    for (var row : health().tasks()) {
      if (!row.task().desiredState().isTerminal()) {
        tasks.put(row.name(), row.word() + (row.node().isEmpty() ? "" : " on " + row.node()));
      }
    }
    return tasks;
  }

  /// `2/2 nginx:1.27 on m1,n4`
  private static String describe(ServiceHealth row) {
    var nodes = row.nodes();
    var shown = String.join(",", nodes.subList(0, Math.min(NODES_SHOWN, nodes.size())));
    return row.count()
        + " "
        + row.image()
        + (nodes.isEmpty() ? "" : " on " + shown)
        + (nodes.size() > NODES_SHOWN ? ",..." : "");
  }

  /// `10.0.1.0/24, 2 services`
  private static SequencedMap<String, String> networks(
      SwarmObjects swarm, List<ServiceHealth> all) {
    var names = new TreeMap<String, String>();
    for (var network : swarm.networks().values()) {
      var row = NetworkHealth.of(network, all);
      names.put(network.name(), row.subnets() + ", " + services(row.services().size()));
    }
    return names;
  }

  /// Volumes that the swarm has stored or that a service mounts.
  private static SequencedMap<String, String> volumes(SwarmObjects swarm) {
    var names = new TreeMap<String, String>();
    swarm.volumes().forEach((name, volume) -> names.put(name, volume.reason()));
    for (var service : swarm.services().values()) {
      DataMounts.volumes(service, 1).stream()
          .filter(use -> !use.name().contains("{{"))
          .forEach(use -> names.putIfAbsent(use.name(), "used by " + service.name()));
    }
    return names;
  }

  private static SequencedMap<String, String> files(Collection<? extends StoredFile> all) {
    var names = new TreeMap<String, String>();
    all.forEach(file -> names.put(file.name(), file.stack().isEmpty() ? "" : "of " + file.stack()));
    return names;
  }

  /// `3 services, 5/6 tasks`
  private static SequencedMap<String, String> stacks(List<ServiceHealth> all) {
    var names = new LinkedHashMap<String, String>();
    for (var row : StackHealth.of(all)) {
      names.put(
          row.name(),
          "%s, %d/%d tasks"
              .formatted(services(row.services().size()), row.running(), row.desired()));
    }
    return names;
  }

  private static String services(int count) {
    return count + (count == 1 ? " service" : " services");
  }

  /// Names of routes, each with its service.
  private static SequencedMap<String, String> routes(SwarmObjects swarm) {
    var names = new TreeMap<String, String>();
    for (var service : swarm.services().values()) {
      for (var route : RouteLabels.read(service.labels(), new TreeMap<>()).routes()) {
        names.putIfAbsent(route.match().toString(), service.name());
      }
    }
    return names;
  }

  private static SequencedMap<String, String> ports(SwarmObjects swarm) {
    var names = new TreeMap<String, String>(Comparator.comparingInt(Integer::parseInt));
    for (var service : swarm.services().values()) {
      for (var port : service.ports()) {
        if (port.publishedPort() > 0) {
          names.put(String.valueOf(port.publishedPort()), service.name() + " ->" + port.target());
        }
      }
    }
    return names;
  }

  private static SequencedMap<String, String> labels(
      Collection<? extends Map<String, String>> all) {
    return all.stream()
        .flatMap(labels -> labels.entrySet().stream())
        .collect(
            Collectors.toMap(
                Map.Entry::getKey,
                Map.Entry::getValue,
                (a, b) -> a.equals(b) || a.endsWith(", ...") ? a : a + ", ...",
                TreeMap::new));
  }
}
