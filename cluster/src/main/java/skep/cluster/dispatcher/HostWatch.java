package skep.cluster.dispatcher;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import skep.core.dispatch.HostRule;
import skep.core.dispatch.HostRule.PeerHost;
import skep.core.dispatch.HostRule.Presence;
import skep.core.dispatch.HostRule.Verdict;
import skep.core.store.ClusterState;
import skep.model.IpRange;
import skep.model.Node;
import skep.model.Node.NodeState;

/// Gathers what [HostRule] needs to know about the hosts that ask for sessions, during one term of
/// leadership. Times are those of [Liveness#now]. Runs on the dispatcher's loop.
final class HostWatch {
  /// An agent asks every few seconds, so a host that has not asked for this long is gone.
  private static final long GONE_NANOS = Duration.ofSeconds(20).toNanos();

  /// An agent gives up a silent session only after three periods.
  private static final int CONNECTED_PERIODS = 2;

  private final Supplier<Duration> heartbeat;

  /// Hosts that were not accepted, by node id and address.
  private final TreeMap<String, Refused> refused = new TreeMap<>();

  /// @param session the node's, which it has had since the host asked at `firstNanos`
  private record Refused(Optional<NodeSession> session, long firstNanos, long lastNanos) {}

  HostWatch(Supplier<Duration> heartbeat) {
    this.heartbeat = heartbeat;
  }

  /// @param session the node's present one
  Verdict judge(Node node, Optional<NodeSession> session, PeerHost peer, long now) {
    refused.values().removeIf(host -> now - host.lastNanos() > GONE_NANOS);
    var key = key(node, peer.address());
    long first =
        Optional.ofNullable(refused.remove(key))
            .filter(host -> host.session().equals(session))
            .map(Refused::firstNanos)
            .orElse(now);
    var presence = session.map(open -> presence(open, first, now)).orElse(Presence.of(node));
    var verdict = HostRule.verdict(node, presence, peer);
    if (verdict != Verdict.ACCEPT) {
      refused.put(key, new Refused(session, first, now));
    }
    return verdict;
  }

  /// The node's recorded copies that no longer ask. While the node is away, one that is only off
  /// stays recorded, because it might return first.
  List<String> goneCopies(ClusterState state, Node node, long now) {
    return node.status().copies().stream()
        .filter(address -> {
          var host = refused.get(key(node, address));
          return now - (host == null ? 0 : host.lastNanos()) > GONE_NANOS;
        })
        .filter(address -> node.status().state() == NodeState.READY || hasJoined(state, address))
        .toList();
  }

  private static boolean hasJoined(ClusterState state, String address) {
    return state.nodes().values().stream()
        .anyMatch(node -> IpRange.canonical(node.status().addr()).equals(address));
  }

  /// A message of the first period may have been on its way before the host moved.
  private Presence presence(NodeSession session, long askedNanos, long now) {
    long period = heartbeat.get().toNanos();
    long silence = session.silentNanos(now);
    if (now - silence >= askedNanos + period) {
      return Presence.ANSWERS;
    }
    return silence < CONNECTED_PERIODS * period ? Presence.CONNECTED : Presence.SILENT;
  }

  private static String key(Node node, String address) {
    return node.id() + " " + address;
  }
}
