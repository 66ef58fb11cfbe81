package skep.cluster.dispatcher;

import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.core.overlay.table.PathPing;

/// The results of one node's recent rounds of pings to its peers over one UDP port.
///
/// @param failedRounds the number of consecutive rounds in which no peer has answered
/// @param missed the peers that were pinged in those failed rounds
/// @param silentRounds for each peer that was silent in the last round, the number of consecutive
///   rounds in which it was silent
/// @param reached the peers that have ever answered
record PathHistory(
    int failedRounds,
    SortedSet<String> missed,
    SortedMap<String, Integer> silentRounds,
    SortedSet<String> reached) {
  static final PathHistory NONE =
      new PathHistory(0, new TreeSet<>(), new TreeMap<>(), new TreeSet<>());

  /// The number of failed rounds after which a path counts as blocked. Rounds are 10 s apart, so a
  /// dead host loses its session first, and pings to that host are then ignored.
  private static final int BLOCKED_ROUNDS = 5;

  /// @param pings the pings of one round, except to peers that have another reason to be silent
  PathHistory after(List<PathPing> pings) {
    var silent = new TreeMap<String, Integer>();
    var answered = new TreeSet<>(reached);
    for (var ping : pings) {
      if (ping.isAnswered()) {
        answered.add(ping.peerId());
      } else {
        silent.put(ping.peerId(), silentRounds.getOrDefault(ping.peerId(), 0) + 1);
      }
    }
    if (pings.isEmpty() || silent.size() < pings.size()) {
      return new PathHistory(0, new TreeSet<>(), silent, answered);
    }
    var all = new TreeSet<>(missed);
    all.addAll(silent.keySet());
    return new PathHistory(failedRounds + 1, all, silent, answered);
  }

  /// Returns whether the node reaches none of several peers. A single silent peer is not enough,
  /// because either end could be blocking the path.
  boolean isIsolated() {
    return failedRounds >= BLOCKED_ROUNDS && missed.size() > 1;
  }

  /// Whether the peer has been silent for so long that its path counts as blocked.
  boolean hasLost(String peerId) {
    return silentRounds.getOrDefault(peerId, 0) >= BLOCKED_ROUNDS;
  }

  /// Whether the peer was silent in the last round, and has never answered.
  boolean hasNeverReached(String peerId) {
    return silentRounds.containsKey(peerId) && !reached.contains(peerId);
  }
}
