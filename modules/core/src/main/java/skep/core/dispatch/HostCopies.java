package skep.core.dispatch;

import java.time.Instant;
import java.util.List;
import java.util.TreeSet;
import skep.core.store.Draft;
import skep.core.volumes.HomeUpdates;
import skep.core.volumes.VolumeFacts;

/// Keeps the addresses of a node's copies in its status, where every manager finds them.
public final class HostCopies {
  private HostCopies() {}

  /// Records that a copy has appeared or gone.
  public static void record(
      Draft draft, String nodeId, String address, boolean isPresent, Instant now) {
    var node = draft.state().node(nodeId).orElse(null);
    if (node == null) {
      return;
    }
    var copies = new TreeSet<>(node.status().copies());
    boolean isNews = isPresent ? copies.add(address) : copies.remove(address);
    if (!isNews) {
      return;
    }
    draft.put(node.withStatus(node.status().withCopies(List.copyOf(copies))).withUpdatedAt(now));
    if (isPresent) {
      var facts = new VolumeFacts(draft.state());
      for (var volume : facts.homedOn(nodeId)) {
        var next = HomeUpdates.cloned(facts, volume, nodeId, now);
        if (!next.equals(volume)) {
          draft.put(next);
        }
      }
    }
  }
}
