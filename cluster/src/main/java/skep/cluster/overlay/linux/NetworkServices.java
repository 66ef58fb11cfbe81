package skep.cluster.overlay.linux;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import skep.base.AtomicFile;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.overlay.OverlayNames;
import skep.cluster.overlay.linux.NameClients.NameClient;
import skep.core.overlay.table.OverlayRouter;
import skep.core.overlay.table.OverlayTable;
import skep.model.ContainerSpec.DnsConfig;
import skep.model.IpRange;
import skep.model.ModelJson;
import skep.model.Task;
import skep.spec.ServiceLinks;

/// Services of this node for the containers in its networks: it resolves names and balances virtual
/// addresses. If it cannot balance, names lead directly to the tasks. Not thread-safe.
final class NetworkServices implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(NetworkServices.class.getName());

  private final VirtualIps virtualIps;
  private final OverlayResolver resolver;
  private final Path kept;

  private NameClients clients = NameClients.NONE;
  private OverlayTable table = OverlayTable.EMPTY;
  private Optional<String> obstacle = Optional.empty();

  /// @param kept file of the tasks that may resolve names, for the next daemon
  /// @param onBug called when a bug has ended the resolver
  NetworkServices(String nodeId, Path namespace, Path kept, Consumer<Throwable> onBug) {
    this.virtualIps = new VirtualIps(nodeId, namespace);
    this.resolver = new OverlayResolver(nodeId, namespace, onBug);
    this.kept = kept;
    if (Files.exists(kept)) {
      try {
        clients = ModelJson.read(NameClients.class, Files.readAllBytes(kept));
      } catch (IOException | IllegalArgumentException damaged) {
        LOG.log(Level.WARNING, "tasks are known by their networks only: " + kept, damaged);
      }
    }
  }

  /// Resolves names with `last`, the table of the previous daemon, whose networks and rules are
  /// still in the kernel. So no lookup waits until they are checked.
  void resume(OverlayTable last) {
    table = last;
    // The first check finds and reports all faults.
    var _ = resolver.serve(last, clients, true);
  }

  /// Serves `now`, whose networks must exist.
  ///
  /// @return reasons why names are not resolved, by network id; with an empty id, why virtual
  ///   addresses are not balanced
  SortedMap<String, String> serve(OverlayTable now) {
    table = now;
    return serve(virtualIps.apply(now));
  }

  /// Interfaces were created again: the next {@link #serve} checks the routes through them.
  void rebuilt() {
    virtualIps.reroute();
  }

  /// Restores rules and routes that were removed.
  SortedMap<String, String> repair(boolean hasLeader) {
    return serve(virtualIps.repair(hasLeader));
  }

  private SortedMap<String, String> serve(Optional<String> why) {
    if (!why.equals(obstacle)) {
      obstacle = why;
      LOG.log(
          why.isPresent() ? Level.WARNING : Level.INFO,
          why.map(text -> "names lead to tasks, not to virtual addresses: " + text)
              .orElse("virtual addresses are balanced"));
    }
    var problems = new TreeMap<>(resolver.serve(table, clients, why.isEmpty()));
    why.ifPresent(text -> problems.put("", text));
    return problems;
  }

  /// Call before a task's container starts.
  ///
  /// @param isInternal whether the container has no way out
  /// @throws EngineException when a DNS server of the task is not an IP address
  void joined(Task task, boolean isInternal) {
    var ips = new TreeMap<String, List<String>>();
    for (var place : task.networks()) {
      ips.put(
          place.network().id(),
          place.addresses().stream().map(at -> at.replaceFirst("/.*", "")).toList());
    }
    var servers =
        task.spec().containerSpec().dnsConfig().map(DnsConfig::nameservers).orElse(List.of());
    for (var server : servers) {
      if (IpRange.parse(server).isEmpty()) {
        throw EngineException.refused(
            "DNS server '%s' of the service is not an IP address".formatted(server));
      }
    }
    var links = ServiceLinks.of(task.spec().containerSpec().labels());
    var client =
        new NameClient(
            ips,
            List.of(),
            task.id(),
            task.serviceId(),
            OverlayRouter.slot(task),
            OverlayNames.stackOfRun(task),
            links,
            !servers.isEmpty(),
            isInternal);
    clients = clients.within(table).with(client);
    resolver.serve(table, clients, obstacle.isEmpty());
    keep();
  }

  private void keep() {
    try {
      AtomicFile.at(kept).permissionsByUmask().unsynced().write(ModelJson.bytes(clients));
    } catch (IOException e) {
      LOG.log(Level.WARNING, "the tasks that look up names could not be saved: " + e);
    }
  }

  /// Virtual addresses continue to work; lookups go to the {@link StandbyResolver}.
  @Override
  public void close() {
    resolver.close();
  }
}
