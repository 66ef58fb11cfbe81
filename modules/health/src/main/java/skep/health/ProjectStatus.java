package skep.health;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;

/// How a project is, as `skep status` and the dashboard show it.
///
/// @param lines in the order of their topics; a topic may have several
public record ProjectStatus(String name, List<StatusEntry> lines) {
  private static final int SPACING = 2;

  /// Below this width of its column, a text is not wrapped any further.
  private static final int NARROWEST = 20;

  public ProjectStatus {
    lines = List.copyOf(lines);
  }

  /// What a line is about. Later versions add topics.
  public enum StatusTopic {
    /// The cause of an incident. The lines that follow from it have the same command.
    CAUSE,
    URL,
    RELEASE,
    MAINTENANCE,
    HEALTH,
    ERRORS,
    CERTIFICATE,
    DATA,
    ALERTS,
    /// What is wrong with the hosts and managers, or what the swarm cannot survive.
    SWARM,
    /// Published ports that should be private.
    PORTS;

    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// From best to worst.
  public enum StatusState {
    OK(Tone.GOOD),
    /// Worth knowing, such as protection that the project cannot or need not have.
    NOTE(Tone.FAINT),
    /// Protection is missing.
    GAP(Tone.WARNING),
    /// It could not be read, and may hide a failure.
    UNKNOWN(Tone.WARNING),
    FAILING(Tone.BAD);

    private final Tone tone;

    StatusState(Tone tone) {
      this.tone = tone;
    }

    public Tone tone() {
      return tone;
    }

    public boolean needsAttention() {
      return compareTo(NOTE) > 0;
    }

    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }

    /// In capitals if it needs attention.
    public String shown() {
      return needsAttention() ? name() : word();
    }
  }

  /// One line.
  ///
  /// @param subject name of the volume, route or other object; empty: the whole project
  /// @param next the command that helps; never empty if the state needs attention
  public record StatusEntry(
      StatusTopic topic, String subject, StatusState state, String text, String next) {}

  /// One row on a screen, in pieces that follow each other. The first two include their spacing.
  ///
  /// @param line that the row is a part of
  public record StatusRow(StatusEntry line, String topic, String state, String text, String next) {}

  /// That of the worst line; notes count as [StatusState#OK].
  public StatusState state() {
    return lines.stream()
        .map(StatusEntry::state)
        .filter(StatusState::needsAttention)
        .max(Comparator.naturalOrder())
        .orElse(StatusState.OK);
  }

  /// Whether the line follows from an incident, and so stands below that incident's cause.
  public boolean isConsequence(StatusEntry line) {
    return lines.stream().anyMatch(cause -> explains(cause, line));
  }

  private static boolean explains(StatusEntry cause, StatusEntry line) {
    return cause.topic() == StatusTopic.CAUSE
        && line.topic() != StatusTopic.CAUSE
        && line.next().equals(cause.next());
  }

  /// `all ok`, or `1 failing, 2 gaps`. A cause is counted by its consequences.
  public String summary() {
    var parts = new ArrayList<String>();
    for (var state : List.of(StatusState.FAILING, StatusState.UNKNOWN, StatusState.GAP)) {
      long count =
          lines.stream()
              .filter(line -> line.state() == state && line.topic() != StatusTopic.CAUSE)
              .count();
      if (count > 0) {
        parts.add(count + " " + state.word() + (state == StatusState.GAP && count > 1 ? "s" : ""));
      }
    }
    if (!parts.isEmpty()) {
      return String.join(", ", parts);
    }
    boolean hasAdvice =
        lines.stream().anyMatch(it -> it.topic() == StatusTopic.SWARM && !it.next().isEmpty());
    return hasAdvice ? "ok, but see the note on the swarm" : "all ok";
  }

  /// The lines in columns. Texts are wrapped and never cut. A command stays whole, so that it can
  /// be copied, and is shown only once. The consequences of a cause are indented below it.
  ///
  /// @param width in columns; 0: unlimited
  /// @param isCompact whether a command follows its text in the same row where it fits
  public List<StatusRow> rows(int width, boolean isCompact) {
    int topics = SPACING + lines.stream().mapToInt(it -> label(it).length()).max().orElse(0);
    int states =
        SPACING + lines.stream().mapToInt(it -> it.state().word().length()).max().orElse(0);
    int room = width == 0 ? Integer.MAX_VALUE : Math.max(NARROWEST, width - topics - states);
    var rows = new ArrayList<StatusRow>();
    var shown = new TreeSet<>(List.of(""));
    var ordered = new LinkedHashSet<StatusEntry>();
    for (var line : lines) {
      ordered.add(line);
      lines.stream().filter(other -> explains(line, other)).forEach(ordered::add);
    }
    for (var line : ordered) {
      var texts = wrapped(SafeText.line(line.text()), room);
      var next = shown.add(line.next()) ? "$ " + SafeText.line(line.next()) : "";
      if (!next.isEmpty()) {
        boolean fits = isCompact && DisplayWidth.of(texts.getLast() + "  " + next) <= room;
        texts.add(fits ? texts.removeLast() + "  " : "");
      }
      for (int i = 0; i < texts.size(); i++) {
        rows.add(
            new StatusRow(
                line,
                padded(i == 0 ? label(line) : "", topics),
                padded(i == 0 ? line.state().shown() : "", states),
                texts.get(i),
                i == texts.size() - 1 ? next : ""));
      }
    }
    return rows;
  }

  private String label(StatusEntry line) {
    return (isConsequence(line) ? " ".repeat(SPACING) : "") + line.topic().word();
  }

  private static String padded(String word, int width) {
    return word + " ".repeat(width - word.length());
  }

  /// Breaks after a comma, semicolon or full stop where it can, so that an age stays beside its
  /// word.
  private static List<String> wrapped(String text, int width) {
    var rows = new ArrayList<String>();
    for (var clause : text.split("(?<=[,;.]) ", -1)) {
      for (var piece :
          DisplayWidth.of(clause) > width ? clause.split(" ", -1) : new String[] {clause}) {
        boolean fits = !rows.isEmpty() && DisplayWidth.of(rows.getLast() + " " + piece) <= width;
        rows.add(fits ? rows.removeLast() + " " + piece : piece);
      }
    }
    return rows;
  }
}
