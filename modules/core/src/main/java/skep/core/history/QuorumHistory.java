package skep.core.history;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import skep.core.store.Draft;
import skep.health.QuorumText;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.EntryType;
import skep.model.Node;

/// Records a lost quorum and its end. Nothing can be written meanwhile, so the loss is backdated.
public final class QuorumHistory {
  private QuorumHistory() {}

  public static void back(Draft draft, Instant lostAt, Instant now) {
    add(draft, lostAt, EntryType.FAILURE, "quorum lost", "the managers had no leader");
    add(
        draft,
        now,
        EntryType.INFO,
        "quorum back",
        "after " + QuorumText.age(Duration.between(lostAt, now)));
  }

  /// @param others names of the managers that the swarm goes on without
  /// @param asOf when the state of `self` was last up to date
  public static void recovered(
      Draft draft, Node self, List<String> others, Instant asOf, Instant now) {
    var detail = self.name() + " continues as the only manager";
    if (!others.isEmpty()) {
      add(draft, asOf, EntryType.FAILURE, "quorum lost", self.name() + " had no leader");
      detail += ", without " + String.join(", ", others);
    }
    add(draft, now, EntryType.INFO, "recovered", detail);
  }

  /// @param asOf when the state in the backup was last up to date
  public static void restored(Draft draft, Instant asOf, Instant now) {
    add(
        draft,
        now,
        EntryType.INFO,
        "restored",
        "from a backup with the state of " + asOf.truncatedTo(ChronoUnit.SECONDS));
  }

  private static void add(Draft draft, Instant time, EntryType type, String action, String detail) {
    draft
        .state()
        .cluster()
        .map(cluster -> HistoryEntry.of(time, type, cluster, action, List.of(detail)))
        .ifPresent(entry -> HistorySeries.EVENTS.append(draft, entry));
  }
}
