package skep.health;

import java.util.List;
import skep.model.Cluster;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.EntryType;

/// An entry of the history in words, the same in every interface.
public final class HistoryText {
  private HistoryText() {}

  /// `secret`, `registry login`, `swarm`.
  public static String kind(HistoryEntry entry) {
    return entry.objectKind().equals(Cluster.KIND.word())
        ? "swarm"
        : entry.objectKind().replace('_', ' ');
  }

  /// What a change did, with the kind of its object: `secret created`, `volume: prune copy`.
  public static String action(HistoryEntry entry) {
    var kind = kind(entry);
    return switch (entry.action()) {
      case "create", "update", "remove", "scale" -> kind + " " + entry.action() + "d";
      case "restart" -> kind + " restarted";
      case "roll back" -> kind + " rolled back";
      case String other -> other.contains(kind) ? other : kind + ": " + other;
    };
  }

  /// The [#details] for a screen, without digests.
  public static List<String> shortDetails(HistoryEntry entry) {
    return details(entry).stream().map(DifferenceText::withoutDigests).toList();
  }

  /// Only those of a change are a difference. A failure's may be anything that a task printed.
  public static List<String> details(HistoryEntry entry) {
    return entry.type() == EntryType.CHANGE ? DifferenceText.of(entry.details()) : entry.details();
  }
}
