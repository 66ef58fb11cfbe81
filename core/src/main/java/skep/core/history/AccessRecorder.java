package skep.core.history;

import skep.core.store.Draft;
import skep.model.HistoryEntry;

/// Records what users did without changing the swarm.
public final class AccessRecorder {
  /// The action of a request that exceeded its user's rights.
  public static final String REFUSED = "refused";

  private AccessRecorder() {}

  /// @return the name of the entry's object
  public static String record(Draft draft, HistoryEntry entry) {
    var series = entry.action().equals(REFUSED) ? HistorySeries.REFUSALS : HistorySeries.VISITS;
    series.append(draft, entry);
    return entry.name();
  }
}
