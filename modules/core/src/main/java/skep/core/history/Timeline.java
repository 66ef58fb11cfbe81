package skep.core.history;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.ClusterObject.Version;
import skep.model.HistoryEntry;
import skep.model.HistoryEntry.EntryType;

/// Reads the history.
public record Timeline(ClusterState state) {

  /// Oldest first. Of one pass of the leader: changes, failed tasks, then what followed from them.
  public List<HistoryEntry> entries() {
    return Stream.of(
            HistorySeries.CHANGES,
            HistorySeries.TASKS,
            HistorySeries.EVENTS,
            HistorySeries.DEPLOYMENTS,
            HistorySeries.VISITS,
            HistorySeries.CHECKS,
            HistorySeries.REFUSALS)
        .flatMap(series -> series.entries(state).values().stream())
        .sorted(Comparator.comparing(HistoryEntry::time))
        .toList();
  }

  /// What to store so that all entries so far date from `begin`, and `later` follow them. Only the
  /// demo rewrites its history.
  public List<HistoryEntry> backdated(Instant begin, List<HistoryEntry> later) {
    var draft = new Draft(state);
    entries().forEach(entry -> draft.put(entry.withTime(begin).withLastTime(begin)));
    for (var entry : later) {
      if (entry.type() == EntryType.CHANGE) {
        HistorySeries.CHANGES.append(draft, entry);
      } else {
        (entry.nodes().isEmpty() ? HistorySeries.EVENTS : HistorySeries.TASKS).append(draft, entry);
      }
    }
    return new Timeline(draft.state())
        .entries().stream()
            .map(entry ->
                entry.withVersion(
                    state
                        .object(HistoryEntry.KIND, entry.id())
                        .map(HistoryEntry::version)
                        .orElse(Version.NONE)))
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
        .or(() ->
            Stream.of(HistorySeries.values())
                .flatMap(series -> series.oldest(state).stream())
                .min(Comparator.naturalOrder()));
  }
}
