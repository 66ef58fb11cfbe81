package skep.core.history;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.HistoryEntry;
import skep.model.Limits;

/// A part of the history with its own limit, so that it cannot displace another. The id of an entry
/// is the name of its series and a serial number.
enum HistorySeries {
  /// What people requested.
  CHANGES(2_000),
  /// Nodes that went and came, updates that failed, and the ends of moves.
  EVENTS(500),
  /// Verdicts of deployments.
  DEPLOYMENTS(500),
  /// Failed tasks and runs.
  TASKS(500),
  /// Commands, copies and connections of users in tasks.
  VISITS(1_000),
  /// Connections that a user's `up` opens to check an application.
  CHECKS(200),
  /// Requests that exceeded their user's rights.
  REFUSALS(300);

  /// What a shorter line counts as, so that an entry has a limited number of lines.
  private static final int DETAIL_CHARS_MIN = 20;

  private static final int DETAIL_CHARS_MAX = 300;
  private static final int DETAILS_CHARS_MAX = 1_000;
  private static final int DIGITS = 12;

  final int entriesMax;
  private final String prefix = name().toLowerCase(Locale.ROOT) + ".";

  HistorySeries(int entriesMax) {
    this.entriesMax = entriesMax;
  }

  /// By id, oldest first.
  NavigableMap<String, HistoryEntry> entries(ClusterState state) {
    return state.all(HistoryEntry.KIND).subMap(prefix, true, prefix + "~", false);
  }

  /// Stores `entry`, and removes the oldest one beyond the limit.
  void append(Draft draft, HistoryEntry entry) {
    var entries = entries(draft.state());
    long number =
        entries.isEmpty() ? 1 : Long.parseLong(entries.lastKey().substring(prefix.length())) + 1;
    draft.put(
        entry
            .withId(id(number))
            .withName(Limits.shortened(entry.name(), DETAIL_CHARS_MAX))
            .withStack(Limits.shortened(entry.stack(), DETAIL_CHARS_MAX))
            .withDetails(bounded(entry.details())));
    if (number > entriesMax) {
      draft.remove(HistoryEntry.KIND, id(number - entriesMax));
    }
  }

  /// Time of the oldest entry.
  Optional<Instant> oldest(ClusterState state) {
    return entries(state).values().stream().findFirst().map(HistoryEntry::time);
  }

  /// Whether entries have been removed.
  boolean isTrimmed(ClusterState state) {
    var entries = entries(state);
    return !entries.isEmpty() && !entries.containsKey(id(1));
  }

  private String id(long number) {
    var digits = Long.toString(number);
    return prefix + "0".repeat(DIGITS - digits.length()) + digits;
  }

  private static List<String> bounded(List<String> details) {
    var kept = new ArrayList<String>();
    int chars = 0;
    for (var detail : details) {
      var text = Limits.shortened(detail, DETAIL_CHARS_MAX);
      chars += Math.max(text.length(), DETAIL_CHARS_MIN);
      if (chars > DETAILS_CHARS_MAX) {
        kept.add("and " + (details.size() - kept.size()) + " more");
        break;
      }
      kept.add(text);
    }
    return kept;
  }
}
