package skep.cluster.node.manager;

import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import javax.net.ssl.SSLSession;
import skep.cluster.api.http.PeerRoles;
import skep.cluster.ca.PeerIdentity;
import skep.cluster.ca.SwarmTls;
import skep.cluster.loop.EventLoop;
import skep.cluster.manager.Store;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.address.HostPort;
import skep.cluster.raft.JGroupsTransport;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.ingress.pem.CaException;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.RootKey;

/// Keeps this manager's connections as the log says: where the other managers are dialled, and that
/// no connection outlives the membership, the manager's role or the root that it was opened with.
/// Called by the store on the manager's loop; {@link #renew} may be called from any thread.
final class GroupConnections implements Store.Listener {
  private static final Duration RENEW_MIN = Duration.ofSeconds(1);
  private static final Duration RENEW_SPREAD = Duration.ofSeconds(9);

  /// By then the other managers have reconnected with their new certificates, see {@link #renew}.
  private static final Duration OLD_ROOT_GRACE = RENEW_MIN.plus(RENEW_SPREAD).plusSeconds(2);

  /// Time for messages that are on the way, before a connection is closed.
  private static final Duration LAST_WORDS = Duration.ofMillis(300);

  private static final SecureRandom RANDOM = new SecureRandom();

  private final EventLoop loop;
  private final JGroupsTransport transport;
  private final SwarmTls tls;
  private final PeerRoles roles;
  private final Consumer<SortedMap<String, String>> onPeers;
  private final Function<RootKey, SortedSet<String>> onTrust;
  private final Consumer<Predicate<SSLSession>> hangUp;
  private Map<String, String> known = Map.of();

  /// @param onPeers receives the raft addresses of all managers, by raft id, when they change
  /// @param onTrust receives each change of the swarm's trust; returns the nodes it shut out
  /// @param hangUp closes the connections of these peers at the swarm port
  GroupConnections(
      EventLoop loop,
      JGroupsTransport transport,
      SwarmTls tls,
      PeerRoles roles,
      Consumer<SortedMap<String, String>> onPeers,
      Function<RootKey, SortedSet<String>> onTrust,
      Consumer<Predicate<SSLSession>> hangUp) {
    this.loop = loop;
    this.transport = transport;
    this.tls = tls;
    this.roles = roles;
    this.onPeers = onPeers;
    this.onTrust = onTrust;
    this.hangUp = hangUp;
  }

  /// The connections to other managers come back with this node's new certificate, some time soon:
  /// when the root changes all managers have new ones together, and a group whose members are all
  /// between two handshakes may lose its leader.
  void renew() {
    var delay = RENEW_MIN.plusMillis(RANDOM.nextLong(RENEW_SPREAD.toMillis()));
    loop.schedule(delay, () -> Thread.startVirtualThread(transport::reconnect));
  }

  /// This node's roots may have changed. Callable from any thread.
  void checkRoots() {
    loop.schedule(OLD_ROOT_GRACE, () -> disconnect(tls::hasUntrustedRoot));
  }

  @Override
  public void applied(ClusterState before, ClusterState after, Batch batch) {
    if (batch.isAbout(RootKey.KIND)) {
      var shutOut = after.rootKey().map(onTrust).orElse(Collections.emptySortedSet());
      if (!shutOut.isEmpty()) {
        var removed = peers(peer -> shutOut.contains(peer.nodeId()));
        Thread.startVirtualThread(() -> transport.disconnect(removed));
        loop.schedule(LAST_WORDS, () -> hangUp.accept(removed));
      }
    }
    if (batch.isAbout(Node.KIND)) {
      follow(after);
      if (hasDemotion(before, after)) {
        loop.schedule(LAST_WORDS, () -> disconnect(peers(roles::isDemoted)));
      }
    }
  }

  private static boolean hasDemotion(ClusterState before, ClusterState after) {
    return before.nodes().values().stream()
        .filter(Node::isManagerOrToBe)
        .flatMap(node -> after.node(node.id()).stream())
        .anyMatch(node -> !node.isManagerOrToBe());
  }

  private void follow(ClusterState state) {
    var peers = new TreeMap<String, String>();
    state.nodes().values().stream()
        .map(Node::managerStatus)
        .flatMap(Optional::stream)
        .forEach((ManagerStatus manager) -> peers.put(manager.raftId(), manager.raftAddr()));
    if (!peers.equals(known) && !peers.isEmpty()) {
      known = peers;
      transport.peers(addresses(peers));
      onPeers.accept(peers);
    }
  }

  /// @param peers `host:port` of raft transports, by raft id
  static SortedMap<String, InetSocketAddress> addresses(Map<String, String> peers) {
    var addresses = new TreeMap<String, InetSocketAddress>();
    peers.forEach((id, text) -> {
      var address = HostPort.parse(text, Addresses.raftPort(Addresses.SWARM_PORT));
      addresses.put(id, new InetSocketAddress(address.host(), address.port()));
    });
    return addresses;
  }

  /// Not on the loop: checking certificates takes time, and closing a TLS socket may block.
  private void disconnect(Predicate<SSLSession> peers) {
    Thread.startVirtualThread(() -> hangUp.accept(peers));
    Thread.startVirtualThread(() -> transport.disconnect(peers));
  }

  private static Predicate<SSLSession> peers(Predicate<PeerIdentity> identities) {
    return session -> {
      try {
        return identities.test(PeerIdentity.of(session));
      } catch (CaException _) {
        return false; // a host that joins, or an unfinished handshake
      }
    };
  }
}
