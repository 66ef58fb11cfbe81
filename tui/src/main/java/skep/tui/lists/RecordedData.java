package skep.tui.lists;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.health.problems.Incident;
import skep.health.problems.PastMinute;
import skep.model.HistoryEntry;
import skep.protocol.RevisionInfo;
import skep.protocol.StatsHistory;

/// What the managers have recorded, as far as the screen needs it.
///
/// @param histories that of the query's subject first
/// @param minute the one asked for; in the present, the last one that is recorded
/// @param revisions by stack, oldest first
/// @param gap why numbers or incidents are missing; empty: they are not
public record RecordedData(
    RecordQuery query,
    List<StatsHistory> histories,
    Optional<PastMinute> minute,
    List<Incident> incidents,
    List<HistoryEntry> changes,
    SortedMap<String, List<RevisionInfo>> revisions,
    String gap) {

  public static final RecordedData NOTHING =
      new RecordedData(
          new RecordQuery(PlotRange.HOUR, Optional.empty(), "", Collections.emptySortedMap()),
          List.of(),
          Optional.empty(),
          List.of(),
          List.of(),
          Collections.emptySortedMap(),
          "loading ...");

  /// What the screen needs.
  ///
  /// @param at a past minute; empty: the present
  /// @param subject name of a stack, service or node; empty: everything
  /// @param stacks for each a number that changes when it is deployed
  public record RecordQuery(
      PlotRange range, Optional<Instant> at, String subject, SortedMap<String, Long> stacks) {}
}
