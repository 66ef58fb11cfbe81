package skep.core.history;

import skep.core.store.Draft;
import skep.model.HistoryEntry;

/// Records what users did without changing the swarm.
public final class AccessRecorder {
  /// The action of a request that exceeded its user's rights.
  public static final String REFUSED = "refused";

  /// The action of a connection that `up` opens from a task's node to check an application.
  public static final String CONNECT = "connect";

  private AccessRecorder() {}

  /// @return the name of the entry's object
  public static String record(Draft draft, HistoryEntry entry) {
    var series =
        switch (entry.action()) {
          case REFUSED -> HistorySeries.REFUSALS;
          case CONNECT -> HistorySeries.CHECKS;
          default -> HistorySeries.VISITS;
        };
    series.append(draft, entry);
    return entry.name();
  }
}
