package skep.tui.model;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import skep.tui.lists.Ref;

/// The logs that are open.
///
/// @param about service or task; empty: none are open
/// @param entries oldest first, a bounded number of them
/// @param isFollowing whether the newest line is kept in sight
/// @param isWrapped whether long lines wrap instead of being cut
/// @param state why no more come; empty: they do
@RecordBuilder
public record LogBook(
    Optional<Ref> about,
    List<LogEntry> entries,
    boolean isFollowing,
    boolean isWrapped,
    String state)
    implements LogBookBuilder.With {
  private static final int KEPT = 5000;

  /// How many of the last lines of each task a search scans.
  public static final int SEARCHED = 2000;

  /// The most tasks whose logs a service's page follows without being asked.
  public static final int TASKS_ON_PAGE = 20;

  /// How much of a log the past shows.
  public static final Duration PAST = Duration.ofMinutes(5);

  public static final LogBook CLOSED = new LogBook(Optional.empty(), List.of(), true, false, "");

  public LogBook {
    entries = List.copyOf(entries);
  }

  static LogBook of(Ref about) {
    return new LogBook(Optional.of(about), List.of(), true, false, "");
  }

  LogBook with(List<LogEntry> more) {
    var all = new ArrayList<>(entries);
    all.addAll(more);
    var kept = all.size() > KEPT ? all.subList(all.size() - KEPT, all.size()) : all;
    return withEntries(kept).withState("");
  }

  LogBook wrapped() {
    return withIsWrapped(!isWrapped);
  }

  /// One line of the logs of a service or task.
  ///
  /// @param task its name; empty for a note about a node
  /// @param node its name
  public record LogEntry(Instant time, Kind kind, String task, String node, String text) {

    /// What it is.
    public enum Kind {
      OUT,
      ERR,
      /// From here on lines of a node are missing.
      GAP,
      /// They are there again.
      BACK,
      /// Saved logs are missing.
      NOTE
    }

    /// As text: `--- n3 unreachable, logs missing ---` for what is missing.
    public String line() {
      return switch (kind) {
        case OUT, ERR -> text;
        case GAP -> "--- %s: %s, logs missing from here ---".formatted(node, text);
        case NOTE -> "--- %s%s ---".formatted(node.isEmpty() ? "" : node + ": ", text);
        case BACK -> "--- %s is back ---".formatted(node);
      };
    }
  }
}
