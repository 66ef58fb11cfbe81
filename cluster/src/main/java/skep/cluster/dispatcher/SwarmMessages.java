package skep.cluster.dispatcher;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import skep.cluster.manager.Store;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.AgentMessage.Trust;
import skep.core.store.ClusterState;
import skep.model.Cluster;
import skep.model.ClusterSpec.DispatcherConfig;
import skep.model.Feature;
import skep.model.Node.ManagerStatus;
import skep.model.NodeDescription;
import skep.model.NodeDescription.TlsInfo;

/// Builds the messages that tell an agent about the swarm as a whole: its settings, its managers
/// and its root certificates. Each message reflects the current state of the store. The
/// [Dispatcher] decides when to send the messages.
final class SwarmMessages {
  private final Store store;

  SwarmMessages(Store store) {
    this.store = store;
  }

  AgentMessage.Welcome welcome() {
    return new AgentMessage.Welcome(
        heartbeat(store.state()), managerAddresses(), Feature.LEVEL, metricsAddress(store.state()));
  }

  /// Returns whether a setting that [#welcome] carries has changed since the state `before`.
  boolean hasNewSettings(ClusterState before) {
    return !heartbeat(before).equals(heartbeat(store.state()))
        || !metricsAddress(before).equals(metricsAddress(store.state()));
  }

  AgentMessage.Managers managers() {
    return new AgentMessage.Managers(managerAddresses());
  }

  AgentMessage.NotLeader notLeader() {
    return new AgentMessage.NotLeader(leaderAddress(), managerAddresses());
  }

  /// Returns the message that tells a node which root certificates to trust and which removed nodes
  /// to refuse. Returns empty if the node already has the right roots and no node was removed.
  Optional<Trust> trust(NodeDescription description) {
    var state = store.state();
    var key = state.rootKey();
    var wanted = state.cluster().flatMap(cluster -> cluster.tlsInfo());
    if (key.isEmpty() || wanted.isEmpty()) {
      return Optional.empty();
    }
    var removed = List.copyOf(key.get().removedNodes().keySet());
    var issuer = wanted.get().certIssuerPublicKey();
    boolean isCurrent =
        description.tlsInfo().map(tls -> matches(tls, key.get().rootsPem(), issuer)).orElse(true);
    return isCurrent && removed.isEmpty()
        ? Optional.empty()
        : Optional.of(new Trust(key.get().rootsPem(), issuer, removed));
  }

  private static boolean matches(TlsInfo tls, String rootsPem, String issuer) {
    return tls.trustRoot().equals(rootsPem) && tls.certIssuerPublicKey().equals(issuer);
  }

  static Duration heartbeat(ClusterState state) {
    return state
        .cluster()
        .map(Cluster::spec)
        .map(spec -> spec.dispatcher().heartbeat())
        .orElse(DispatcherConfig.DEFAULT_HEARTBEAT);
  }

  private static String metricsAddress(ClusterState state) {
    return state.cluster().flatMap(cluster -> cluster.spec().metricsAddress()).orElse("");
  }

  private List<String> managerAddresses() {
    return managerStatuses().stream().map(ManagerStatus::addr).toList();
  }

  private Optional<String> leaderAddress() {
    return store
        .group()
        .leader()
        .flatMap(id ->
            managerStatuses().stream()
                .filter(manager -> manager.raftId().equals(id))
                .map(ManagerStatus::addr)
                .findFirst());
  }

  private List<ManagerStatus> managerStatuses() {
    return store.state().nodes().values().stream()
        .flatMap(node -> node.managerStatus().stream())
        .toList();
  }
}
