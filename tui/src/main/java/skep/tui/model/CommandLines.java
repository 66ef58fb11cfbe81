package skep.tui.model;

import java.time.Instant;
import java.time.ZoneId;
import skep.base.SecretText;

/// What the shell knows about a command line. No method blocks. By default a line may change
/// anything.
public interface CommandLines {
  CommandLines UNKNOWN = new CommandLines() {};

  /// Whether the command table says that the line changes nothing.
  default boolean isReading(String line) {
    return false;
  }

  /// Whether the line must stay out of the history.
  default boolean hasSecret(String line) {
    return SecretText.isInLine(line);
  }

  /// Whether the line runs until it is stopped, as `logs -f` and `forward` do.
  default boolean isEndless(String line) {
    return false;
  }

  /// Whether an endless line forwards a port.
  default boolean isForward(String line) {
    return line.startsWith("forward ");
  }

  /// The line with the user's aliases replaced.
  default String expanded(String line) {
    return line;
  }

  /// Reads a time as `--since` does; by default only an exact one.
  ///
  /// @throws IllegalArgumentException or a [java.time.DateTimeException] if the text is no time
  default Instant time(String text, Instant now, ZoneId zone) {
    return Instant.parse(text);
  }
}
