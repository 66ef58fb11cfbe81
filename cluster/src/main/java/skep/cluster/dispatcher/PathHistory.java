package skep.cluster.dispatcher;

import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.core.overlay.table.PathPing;

/// What one node's recent rounds of pings say about its paths over one UDP port.
///
/// @param failedRounds rounds in a row in which no peer has answered
/// @param missed the peers that were pinged in these rounds
/// @param silentRounds of each peer that was silent in the last round: in how many in a row
record PathHistory(
    int failedRounds, SortedSet<String> missed, SortedMap<String, Integer> silentRounds) {
  static final PathHistory NONE = new PathHistory(0, new TreeSet<>(), new TreeMap<>());

  /// Rounds are 10 s apart. A dead host loses its session sooner, and its pings no longer count.
  private static final int BLOCKED_ROUNDS = 5;

  /// @param pings of one round, without those to peers that have another reason to be silent
  PathHistory after(List<PathPing> pings) {
    var silent = new TreeMap<String, Integer>();
    for (var ping : pings) {
      if (!ping.isAnswered()) {
        silent.put(ping.peerId(), silentRounds.getOrDefault(ping.peerId(), 0) + 1);
      }
    }
    if (pings.isEmpty() || silent.size() < pings.size()) {
      return new PathHistory(0, new TreeSet<>(), silent);
    }
    var all = new TreeSet<>(missed);
    all.addAll(silent.keySet());
    return new PathHistory(failedRounds + 1, all, silent);
  }

  /// Whether the node reaches no peer. With a single peer, either end may be the one that blocks.
  boolean isIsolated() {
    return failedRounds >= BLOCKED_ROUNDS && missed.size() > 1;
  }

  /// Whether the node does not reach this peer, and [#isIsolated] does not explain that.
  boolean lacksOnly(String peerId) {
    return !isIsolated() && silentRounds.getOrDefault(peerId, 0) >= BLOCKED_ROUNDS;
  }
}
