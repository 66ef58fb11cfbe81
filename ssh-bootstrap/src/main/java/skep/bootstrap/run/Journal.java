package skep.bootstrap.run;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Journal of a run, one line of JSON per step: a local file, and the same lines on each host. Only
/// a hint: every state is checked again before a change.
public final class Journal {
  private static final Pattern LINE =
      Pattern.compile(
          "\\{\"time\":\"([^\"]*)\",\"run\":\"([^\"]*)\",\"host\":\"([^\"]*)\",\"step\":\"([^\"]*)\",\"state\":\"([^\"]*)\".*");

  private final Path file;
  private final String run;
  private final InstantSource clock;

  /// @param file created if missing
  public Journal(Path file, String run, InstantSource clock) {
    this.file = file;
    this.run = run;
    this.clock = clock;
  }

  /// One line of a journal.
  public record Entry(String time, String run, String host, String step, String state) {}

  /// The line without its line end, also for the host's journal.
  String line(String host, String step, String state) {
    return "{\"time\":\"%s\",\"run\":\"%s\",\"host\":\"%s\",\"step\":\"%s\",\"state\":\"%s\"}"
        .formatted(clock.instant().truncatedTo(ChronoUnit.MILLIS), run, host, step, state);
  }

  synchronized void write(String line) {
    try {
      Files.writeString(file, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + file, e);
    }
  }

  /// Reads a journal; skips incomplete lines.
  public static List<Entry> read(String text) {
    var entries = new ArrayList<Entry>();
    text.lines()
        .map(LINE::matcher)
        .filter(java.util.regex.Matcher::matches)
        .forEach(match ->
            entries.add(
                new Entry(
                    match.group(1),
                    match.group(2),
                    match.group(3),
                    match.group(4),
                    match.group(5))));
    return entries;
  }
}
