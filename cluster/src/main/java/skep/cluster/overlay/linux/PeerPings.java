package skep.cluster.overlay.linux;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import skep.base.DepartedTasks;
import skep.core.overlay.plan.Tunnel;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.PathPing;

/// Pings a few of the nodes that this node reaches either in unencrypted networks or through the
/// tunnel. The peers take turns, and a silent peer is pinged again in the next round. A peer's
/// kernel answers the ping, so a busy or restarting daemon does not affect the result.
final class PeerPings {
  static final Duration TIMEOUT = Duration.ofSeconds(2);

  /// How many silent peers, and how many others, are pinged in one round.
  private static final int PEERS = 3;

  private final String nodeId;
  private final boolean isEncrypted;
  private final Function<String, Optional<Boolean>> answers;
  private List<String> silent = List.of();
  private int turn;

  private record Peer(String id, String networkId, String ip) {}

  /// @param answers pings an address and returns whether it answered, or empty if the ping could
  ///   not be sent
  PeerPings(String nodeId, boolean isEncrypted, Function<String, Optional<Boolean>> answers) {
    this.nodeId = nodeId;
    this.isEncrypted = isEncrypted;
    this.answers = answers;
  }

  /// Blocks until all pings of a round have ended.
  synchronized List<PathPing> round(OverlayTable table) {
    var peers = new TreeMap<String, Peer>();
    for (var network : table.networks()) {
      for (var member : network.members()) {
        if (network.settings().isEncrypted() == isEncrypted && !member.legs().isEmpty()) {
          var peer = new Peer(member.nodeId(), network.id(), member.legs().getFirst());
          peers.putIfAbsent(peer.id(), peer);
        }
      }
    }
    peers.remove(nodeId);
    if (isEncrypted) {
      for (var node : Tunnel.of(table, nodeId).map(Tunnel::peers).orElse(List.of())) {
        peers.putIfAbsent(node.id(), new Peer(node.id(), "", Tunnel.ip(node)));
      }
    }
    var chosen = new ArrayList<Peer>();
    silent.stream()
        .flatMap(id -> Stream.ofNullable(peers.get(id)))
        .limit(PEERS)
        .forEach(chosen::add);
    var others = new ArrayList<>(peers.values());
    others.removeAll(chosen);
    Collections.rotate(others, -turn);
    turn = (turn + PEERS) % Math.max(1, others.size());
    others.stream().limit(PEERS).forEach(chosen::add);
    // A ping that could not be sent is no evidence against a path.
    silent =
        DepartedTasks.silent(chosen, peer -> answers.apply(peer.ip()).orElse(true)).stream()
            .map(Peer::id)
            .toList();
    return chosen.stream()
        .map(it -> new PathPing(it.id(), it.networkId(), isEncrypted, !silent.contains(it.id())))
        .toList();
  }
}
