package skep.tui.logs;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import skep.protocol.LogLine;
import skep.protocol.LogPattern;

/// Which lines of a log are shown. Notes about missing lines always are.
///
/// @param pattern a regular expression, whatever the case; after `!`, all other lines; empty: all
/// @param isTroubles whether only warnings and errors are shown, with their stack traces
/// @param context number of lines that are shown before and after each of those
/// @param task the only task that is shown
@RecordBuilder
public record LogFilter(String pattern, boolean isTroubles, int context, Optional<OneTask> task)
    implements LogFilterBuilder.With {
  public static final LogFilter NONE = new LogFilter("", false, 0, Optional.empty());

  /// A task, which may have been removed.
  public record OneTask(String id, String name) {}

  public boolean hidesNothing() {
    return !selects() && task.isEmpty();
  }

  /// Whether it judges lines by their text.
  public boolean selects() {
    return isTroubles || !pattern.isEmpty();
  }

  public boolean isInverted() {
    return pattern.startsWith("!");
  }

  /// @throws IllegalArgumentException saying what is wrong with the pattern
  public LogPattern expression() {
    return LogPattern.of(isInverted() ? pattern.substring(1) : pattern);
  }

  /// Whether the text has a match. The search has a limit, as that of `skep logs --grep` has.
  public static boolean isIn(LogPattern pattern, String text) {
    return pattern.isIn(LogLine.of(Instant.EPOCH, "", false, text, false, false));
  }

  /// Returns a consumer of consecutive rows, which passes on those that are shown.
  Consumer<LogEntry> before(Consumer<LogEntry> shown) {
    return hidesNothing() ? shown : new Sieve(shown);
  }

  private final class Sieve implements Consumer<LogEntry> {
    private final Consumer<LogEntry> shown;
    private final LogPattern expression = expression();

    /// The last hidden lines, which become context if a match follows.
    private final ArrayDeque<LogEntry> hidden = new ArrayDeque<>();

    /// Ids of the tasks whose last line was part of a warning or an error.
    private final Set<String> inTrouble = new TreeSet<>();

    private int contextLeft;

    Sieve(Consumer<LogEntry> shown) {
      this.shown = shown;
    }

    @Override
    public void accept(LogEntry entry) {
      if (!entry.isWritten()) {
        shown.accept(entry);
      } else if (task.isEmpty() || task.get().id().equals(entry.id().task())) {
        judge(entry);
      }
    }

    private void judge(LogEntry entry) {
      if ((!isTroubles || isTrouble(entry))
          && (pattern.isEmpty() || isIn(expression, entry.text()) != isInverted())) {
        hidden.forEach(line -> shown.accept(line.asContext()));
        hidden.clear();
        shown.accept(entry);
        contextLeft = context;
      } else if (contextLeft > 0) {
        contextLeft--;
        shown.accept(entry.asContext());
      } else {
        hidden.add(entry);
        if (hidden.size() > context) {
          hidden.remove();
        }
      }
    }

    private boolean isTrouble(LogEntry entry) {
      var id = entry.id().task();
      boolean isTrouble =
          (inTrouble.remove(id) && Severity.continues(entry.text()))
              || Severity.isTrouble(entry.text());
      if (isTrouble) {
        inTrouble.add(id);
      }
      return isTrouble;
    }
  }
}
