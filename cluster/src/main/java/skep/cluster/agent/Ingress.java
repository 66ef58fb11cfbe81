package skep.cluster.agent;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import skep.cluster.seal.DataKeys;
import skep.core.firewall.FirewallState;
import skep.core.firewall.PortRange;
import skep.ingress.RequestLog;
import skep.ingress.RequestSource;
import skep.ingress.table.CanaryReport;
import skep.ingress.table.IngressFacts.BlockedSource;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressFacts.RouteCounters;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.TaskSocket;
import skep.model.Certificate;

/// The agent's port to the node's ingress.
public interface Ingress {

  /// Serves no ports and reports no fault. For nodes that share their address with another node.
  Ingress NONE =
      new Ingress() {
        @Override
        public CompletableFuture<List<PortFault>> serve(IngressTable table) {
          return CompletableFuture.completedFuture(List.of());
        }

        @Override
        public List<PortCounters> traffic() {
          return List.of();
        }
      };

  /// Serves `table` instead of any older one. Tables are applied in the order of the calls.
  ///
  /// @return completes when no connection uses an older table, with the ports that could not be
  ///   served as requested, sorted by port. Completes on any thread
  CompletableFuture<List<PortFault>> serve(IngressTable table);

  /// Serves HTTPS with these certificates and no others, and answers for them when a CA or the
  /// leader asks.
  ///
  /// @param swarmId that the responses to the leader's probes prove
  /// @return completes when new connections use them. Completes on any thread
  default CompletableFuture<Void> certify(String swarmId, List<Certificate> certificates) {
    return CompletableFuture.completedFuture(null);
  }

  /// Gives the key that seals secrets on this node's disk, before anything else.
  default void sealWith(DataKeys keys) {}

  /// Seals the kept certificates with the current key. Blocks; any thread may call it.
  default void reseal() throws IOException {}

  /// @param owner called when a bug has ended the ingress: close it and create another
  default void onFailure(Consumer<Throwable> owner) {}

  /// Whether a bug has ended the ingress.
  default boolean hasFailed() {
    return false;
  }

  /// Allows only nodes of the swarm to reach the host ports of tasks.
  ///
  /// @return completes when these rules or later ones are in the kernel, or with the reason why
  ///   they are not. Completes on any thread
  default CompletableFuture<Optional<String>> guard(Guard guard) {
    return CompletableFuture.completedFuture(Optional.empty());
  }

  /// The range for the host ports of tasks. Empty if there is no guard; the engine then chooses.
  default Optional<PortRange> hostPortRange() {
    return Optional.empty();
  }

  /// Whether the engine could bind this port now. Never blocks.
  default boolean isFree(PublishedPort port) {
    return true;
  }

  /// Keeps this host from connecting to these sockets from the gateway of their subnet. Takes
  /// effect before the next table; failures are logged.
  default void maskGateway(List<TaskSocket> sockets) {}

  /// Names the ports on which this node listens whenever it is a manager, for the host's firewall.
  default void managerPorts(int swarmPort, int raftPort, BooleanSupplier isManager) {}

  /// Whether the host's firewall or the proxy has changed since the last table was served, so that
  /// its faults may be outdated. Never blocks.
  default boolean hasChanged() {
    return false;
  }

  /// What is known about the host's firewall. Callable from any thread; never blocks.
  default FirewallState firewall() {
    return FirewallState.NONE;
  }

  /// Closes all ports, also in the host's firewall: the node has left the swarm.
  default void leave() {}

  /// Hosts that were blocked recently. Callable from any thread; never blocks.
  default List<BlockedSource> blockedSources() {
    return List.of();
  }

  /// Access rules for the host ports of tasks.
  ///
  /// @param taskPorts host ports that lead to tasks
  /// @param nodes addresses of the swarm's nodes; empty if unknown, which admits only the nodes
  ///   that the kernel's rules already name
  record Guard(SortedSet<PublishedPort> taskPorts, SortedSet<String> nodes) {
    public static final Guard NONE = new Guard(new TreeSet<>(), new TreeSet<>());

    public Guard {
      taskPorts = Collections.unmodifiableSortedSet(new TreeSet<>(taskPorts));
      nodes = Collections.unmodifiableSortedSet(new TreeSet<>(nodes));
    }
  }

  /// Ids of tasks that are no longer served and still answer HTTP requests. Callable from any
  /// thread; never blocks.
  default List<String> awaited() {
    return List.of();
  }

  /// Counters of the HTTP routes, sorted by host name and path. Callable from any thread; never
  /// blocks.
  default List<RouteCounters> routes() {
    return List.of();
  }

  /// One report for each route whose version is on trial. Callable from any thread; never blocks.
  default List<CanaryReport> canaries() {
    return List.of();
  }

  /// How often load balancers ask the health path; empty if none does. Callable from any thread;
  /// never blocks.
  default Optional<Integer> healthCheckSeconds() {
    return Optional.empty();
  }

  /// The table that is served. Callable from any thread; never blocks.
  default IngressTable servedTable() {
    return IngressTable.EMPTY;
  }

  /// The last requests for routes.
  default RequestSource requestLog() {
    return new RequestLog();
  }

  /// Brings {@link #traffic}, {@link #routes} and {@link #canaries} up to date. Completes on any
  /// thread.
  default CompletableFuture<Void> refresh() {
    return CompletableFuture.completedFuture(null);
  }

  /// Traffic counters, sorted by port. Callable from any thread; never blocks.
  List<PortCounters> traffic();
}
