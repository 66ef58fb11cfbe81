package skep.core.notices;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import skep.core.store.ClusterState;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.EntryType;
import skep.model.Node;
import skep.model.Webhook;

/// What people have done about lost hosts and data since the last notice, read from the history.
record Recoveries(ClusterState state, Webhook webhook, Instant now) {
  /// An earlier version of skep has left older entries unreported.
  private static final Duration AGE_MAX = Duration.ofHours(1);

  private static final String NODE_KEY = "node/";

  /// @param id of the object that the entry is about
  record Recovery(HistoryEntry entry, String id, String event, String text) {}

  List<Recovery> all() {
    var gone = removedWhileDown();
    var found = new ArrayList<Recovery>();
    // Newest first within each series: an entry has the name of a removed node, but not its id.
    for (var entry : state.all(HistoryEntry.KIND).descendingMap().values()) {
      if (entry.version().index() <= webhook.revision()
          || entry.time().isBefore(now.minus(AGE_MAX))) {
        continue;
      }
      switch (entry.action()) {
        case "promotion done", "promotion failed", "restore done", "restore failed" ->
            found.addFirst(ofVolume(entry));
        case "remove" -> {
          if (entry.objectKind().equals(Node.KIND.word()) && !gone.isEmpty()) {
            var text = "node %s was removed".formatted(entry.name());
            found.addFirst(new Recovery(entry, gone.removeFirst(), "removed", text));
          }
        }
        default -> {}
      }
    }
    return found;
  }

  private List<String> removedWhileDown() {
    return new ArrayList<>(
        webhook.troubles().entrySet().stream()
            .filter(trouble -> trouble.getValue().equals(NoticeReconciler.DOWN))
            .map(Map.Entry::getKey)
            .filter(key -> key.startsWith(NODE_KEY))
            .map(key -> key.substring(NODE_KEY.length()))
            .filter(id -> state.node(id).isEmpty())
            .toList());
  }

  private static Recovery ofVolume(HistoryEntry entry) {
    var text =
        "the %s of volume %s %s: %s"
            .formatted(
                entry.action().startsWith("restore") ? "restore" : "promotion",
                entry.name(),
                entry.type() == EntryType.FAILURE ? "has failed" : "is done",
                String.join("; ", entry.details()));
    return new Recovery(entry, entry.name(), entry.action().replace(' ', '-'), text);
  }
}
