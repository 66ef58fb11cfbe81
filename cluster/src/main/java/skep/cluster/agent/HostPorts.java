package skep.cluster.agent;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import skep.cluster.engine.Engine.EngineException;
import skep.core.firewall.PortRange;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.PortConfig;

/// Chooses the host ports at which other nodes' proxies reach this node's tasks, and has them
/// guarded before a container starts. Runs on the agent's loop.
///
/// - A task keeps its ports, and they stay guarded, until the agent forgets the task. That covers
///   `docker start` of a stopped container, and an updater's copy of a removed one.
/// - The numbers have an odd offset in the ephemeral range, because Linux gives the even offsets to
///   outgoing connections first.
/// - They count down from a random number near the top. So they rarely meet Docker's own, which
///   count up from the bottom, or an ended task's number that an outdated table still names.
final class HostPorts {
  private static final String TAKEN = "host port %s is in use; `ss -tuanp` shows by what";
  private static final String UNGUARDED =
      "cannot guard its host port: %s; the node needs nftables, as a package and in its kernel";

  private final Ingress ingress;
  private final IngressSubscriber subscriber;
  private final RandomGenerator random;

  /// The position of the last number tried, counted from the top of the range; 0 before the first.
  private int cursor;

  HostPorts(Ingress ingress, IngressSubscriber subscriber, RandomGenerator random) {
    this.ingress = ingress;
    this.subscriber = subscriber;
    this.random = random;
  }

  /// Has the ports of exactly these tasks guarded.
  void guard(Collection<AssignedTask> all) {
    subscriber.taskPorts(portsOf(all));
  }

  /// Gives ports to a task whose container is about to be created, and begins to load the guard.
  /// The other new tasks get theirs too, so that one load serves a batch.
  ///
  /// @throws EngineException if the range has no free port
  void reserve(AssignedTask task, Collection<AssignedTask> all) {
    var range = ingress.hostPortRange();
    if (range.isEmpty() || (!task.hostPorts().isEmpty() && takenPort(task).isEmpty())) {
      return;
    }
    var used = portsOf(all);
    task.reserve(choose(task, range.get(), used));
    for (var other : all) {
      if (other.hostPorts().isEmpty() && other.seen().container().isEmpty() && !other.isLeaving()) {
        other.reserve(choose(other, range.get(), used));
      }
    }
    guard(all);
  }

  /// Completes, on any thread, with the reason why the task's container must not start now, or
  /// empty once its ports are guarded. A taken port is found here and not by the start, because
  /// Docker may detach a container from its network when it cannot bind a port.
  CompletableFuture<Optional<String>> checkStart(AssignedTask task) {
    var taken = takenPort(task);
    if (task.hostPorts().isEmpty() || taken.isPresent()) {
      return CompletableFuture.completedFuture(taken.map(TAKEN::formatted));
    }
    return subscriber.guard().thenApply(problem -> problem.map(UNGUARDED::formatted));
  }

  private Optional<PublishedPort> takenPort(AssignedTask task) {
    return portsOf(List.of(task)).stream().filter(it -> !ingress.isFree(it)).findFirst();
  }

  /// Returns one port for each target, even if the target is published several times.
  private List<PortConfig> choose(AssignedTask task, PortRange range, Set<PublishedPort> used) {
    var chosen = new ArrayList<PortConfig>();
    var targets = new TreeSet<String>();
    for (var port : task.assigned().map(it -> it.endpoint().ports()).orElse(List.of())) {
      if (!port.isHostMode() && targets.add(port.target())) {
        int number = nextFree(port.protocol(), range, used);
        chosen.add(PortConfig.of(port.protocol(), port.targetPort(), number, "ingress"));
      }
    }
    return chosen;
  }

  private int nextFree(String protocol, PortRange range, Set<PublishedPort> used) {
    int count = (range.last() - range.first() + 1) / 2;
    if (cursor == 0) {
      cursor = random.nextInt(count / 4 + 1);
    }
    for (int tried = 0; tried < count; tried++) {
      cursor = cursor % count + 1;
      var port = new PublishedPort(range.first() + 2 * (count - cursor) + 1, protocol);
      if (ingress.isFree(port) && used.add(port)) {
        return port.port();
      }
    }
    throw EngineException.refused(
        "no host port is free on the node; widen its net.ipv4.ip_local_port_range");
  }

  private static SortedSet<PublishedPort> portsOf(Collection<AssignedTask> all) {
    var ports = new TreeSet<PublishedPort>();
    for (var task : all) {
      task.hostPorts()
          .forEach(it -> ports.add(new PublishedPort(it.publishedPort(), it.protocol())));
    }
    return ports;
  }
}
