package skep.history;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.model.HistoryEntry;
import skep.store.ClusterState;

/// Reads the history.
public record Timeline(ClusterState state) {

  /// Oldest first. Of one pass of the leader: changes, failed tasks, then what followed from them.
  public List<HistoryEntry> entries() {
    return Stream.of(
            HistorySeries.CHANGES,
            HistorySeries.TASKS,
            HistorySeries.EVENTS,
            HistorySeries.VISITS,
            HistorySeries.REFUSALS)
        .flatMap(series -> series.entries(state).values().stream())
        .sorted(Comparator.comparing(HistoryEntry::time))
        .toList();
  }

  /// No later change is missing; empty before the first one.
  public Optional<Instant> changesSince() {
    return HistorySeries.CHANGES.oldest(state);
  }

  /// No later failure is missing; empty before the first change.
  public Optional<Instant> failuresSince() {
    return Stream.of(HistorySeries.EVENTS, HistorySeries.TASKS)
        .filter(series -> series.isTrimmed(state))
        .flatMap(series -> series.oldest(state).stream())
        .max(Comparator.naturalOrder())
        .or(
            () ->
                Stream.of(HistorySeries.values())
                    .flatMap(series -> series.oldest(state).stream())
                    .min(Comparator.naturalOrder()));
  }
}
