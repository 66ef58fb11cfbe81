package skep.cluster.ingress.nft;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import skep.base.DepartedTasks;
import skep.ingress.table.IngressTable.PublishedPort;

/// The rules of accelerated ports: loads, checks and removes them. Not thread-safe.
final class KernelPath {
  private static final System.Logger LOG = System.getLogger(KernelPath.class.getName());

  private final Firewall firewall;
  private List<Acceleration.Port> loaded = List.of();
  private SortedSet<String> bridges = new TreeSet<>();
  private boolean isBegun;
  private boolean isLoaded;
  private long generation;

  private final DepartedTasks<Departed> departed = new DepartedTasks<>();

  private record Departed(PublishedPort published, Acceleration.Destination destination) {}

  KernelPath(Firewall firewall) {
    this.firewall = firewall;
  }

  /// Returns the reason if `ports` cannot be served; the kernel then serves nothing.
  Optional<String> load(List<Acceleration.Port> ports) {
    if (!isBegun) {
      isBegun = true;
      if (ports.isEmpty()) {
        firewall.deleteTable(Rules.TABLE); // of an earlier daemon; new rules replace it in one step
      }
    }
    if (ports.equals(loaded) && (isLoaded || ports.isEmpty())) {
      return Optional.empty();
    }
    return replace(ports);
  }

  /// Restores rules that were removed, for example by a restarted firewall.
  Optional<String> repair() {
    departed.takeDead(task -> mayReturn(task) || answers(task.destination())).forEach(this::forget);
    if (loaded.isEmpty()) {
      return Optional.empty();
    }
    var problem = firewall.letThrough();
    if (problem.isPresent()) {
      return failed(problem.get());
    }
    boolean isThere =
        isLoaded
            && bridges.equals(firewall.bridges())
            && firewall.hasChain(Rules.TABLE, Rules.generationChain(generation));
    return isThere ? Optional.empty() : replace(loaded);
  }

  /// Whether there are rules to check.
  boolean isBusy() {
    return !loaded.isEmpty() || !departed.isEmpty();
  }

  void removeIfUnused() {
    if (isBegun && loaded.isEmpty()) {
      firewall.deleteTable(Rules.TABLE);
      firewall.letThroughNoMore();
      isLoaded = false;
    }
  }

  private Optional<String> replace(List<Acceleration.Port> ports) {
    var before = loaded;
    loaded = ports;
    if (ports.stream().anyMatch(KernelPath::isUdp) && !firewall.canForget()) {
      return failed("udp ports want the program conntrack (package conntrack)");
    }
    // First, because redirected packets must be forwarded from the beginning.
    var problem = ports.isEmpty() ? Optional.<String>empty() : firewall.letThrough();
    if (problem.isEmpty()) {
      generation++;
      bridges = firewall.bridges();
      problem = firewall.load(Rules.ingress(ports, bridges, generation));
    }
    if (problem.isPresent()) {
      return failed(problem.get());
    }
    isLoaded = true;
    noteDeparted(before, ports);
    return Optional.empty();
  }

  /// Outdated rules would send connections to removed tasks.
  private Optional<String> failed(String why) {
    firewall.deleteTable(Rules.TABLE);
    isLoaded = false;
    return Optional.of(why);
  }

  private void noteDeparted(List<Acceleration.Port> before, List<Acceleration.Port> now) {
    departed.note(destinations(before, "tcp"), destinations(now, "tcp"));
    var gone = destinations(before, "udp");
    gone.removeAll(destinations(now, "udp"));
    gone.forEach(this::forget);
  }

  /// Returns whether the task left recently and its port has no rules for other tasks. Its
  /// connections are then kept, in case the outage is short. The proxy treats its own connections
  /// in the same way.
  private boolean mayReturn(Departed task) {
    return departed.isRecent(task)
        && loaded.stream().noneMatch(port -> port.published().equals(task.published()));
  }

  private void forget(Departed task) {
    if (!firewall.canForget()) {
      LOG.log(
          Level.WARNING,
          "clients of port %d stay with a dead task: install the package conntrack"
              .formatted(task.published().port()));
      return;
    }
    firewall.forget(task.published().protocol(), task.published().port(), task.destination());
  }

  private static boolean answers(Acceleration.Destination destination) {
    try (var socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(destination.ip(), destination.port()),
          (int) DepartedTasks.PROBE_TIMEOUT.toMillis());
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static List<Departed> destinations(List<Acceleration.Port> ports, String protocol) {
    var destinations = new ArrayList<Departed>();
    for (var port : ports) {
      if (port.published().protocol().equals(protocol)) {
        port.destinations().forEach(each -> destinations.add(new Departed(port.published(), each)));
      }
    }
    return destinations;
  }

  private static boolean isUdp(Acceleration.Port port) {
    return port.published().protocol().equals("udp");
  }
}
