package skep.shell.logs;

import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import skep.health.SafeText;
import skep.protocol.LogLine;
import skep.shell.command.CommandContext;

/// Says on stderr what a search of saved logs cannot have found: where the record begins, what was
/// dropped, and which nodes are missing. None of this changes the exit code.
final class LogRecordNotes {
  private static final DateTimeFormatter LOCAL = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss");

  private final CommandContext context;
  private final Instant since;

  /// The latest time of each `begin` text.
  private final TreeMap<String, Instant> begins = new TreeMap<>();

  private final Set<String> notes = new LinkedHashSet<>();
  private final Set<String> printed = new LinkedHashSet<>();

  LogRecordNotes(CommandContext context, Optional<Instant> since) {
    this.context = context;
    this.since = since.orElse(Instant.EPOCH);
  }

  void add(LogLine line) {
    if (line.stream().equals(LogLine.BEGIN)) {
      begins.merge(line.text(), line.time(), (one, other) -> one.isAfter(other) ? one : other);
    } else {
      notes.add("node %s: %s".formatted(line.node(), line.text()));
    }
  }

  /// Prints the notes that are new.
  void print() {
    begins.forEach((text, time) -> {
      if (since.isBefore(time)) {
        var local = LOCAL.format(time.atZone(context.pacer().zone()));
        say(text.isEmpty() ? "the record begins at " + local : text + " before " + local);
      }
    });
    notes.forEach(this::say);
  }

  private void say(String note) {
    if (printed.add(note)) {
      context.warn("note: " + SafeText.line(note));
    }
  }
}
