package skep.core.history;

import java.time.Instant;
import java.util.List;
import skep.core.store.ClusterState;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.EntryType;
import skep.model.Volume;
import skep.model.VolumeMove;

/// A move, promotion or restore is an entry for each of its volumes, under which people look for
/// it.
final class MoveEntries {
  private MoveEntries() {}

  static List<HistoryEntry> of(
      ClusterState state, VolumeMove move, EntryType type, String action, Instant now) {
    var target = move.target().nodeName();
    var way = move.sourceName().isEmpty() ? "to " + target : move.sourceName() + " -> " + target;
    var details = type == EntryType.FAILURE ? List.of(way, move.error()) : List.of(way);
    return move.volumes().keySet().stream()
        .map(name -> state.object(Volume.KIND, name).orElseGet(() -> Volume.named(name, now)))
        .map(volume -> HistoryEntry.of(now, type, volume, action, details))
        .toList();
  }
}
