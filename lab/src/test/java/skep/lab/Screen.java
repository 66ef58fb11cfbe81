package skep.lab;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A terminal that a test types on and looks at, by a tmux server of its own.
///
/// Not thread-safe.
final class Screen implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private final String server;

  /// @param command what runs in it; the screen stays when it has ended
  /// @param environment what it finds set beside what this process has
  Screen(int columns, int rows, Map<String, String> environment, String command) {
    this.server = "skep-test-" + ProcessHandle.current().pid() + "-" + System.nanoTime();
    var set =
        environment.entrySet().stream().map(e -> e.getKey() + "='" + e.getValue() + "'").toList();
    tmux(
        "-f",
        "/dev/null",
        "new-session",
        "-d",
        "-x",
        String.valueOf(columns),
        "-y",
        String.valueOf(rows),
        "env " + String.join(" ", set) + " sh -c '" + command + "; echo ENDED $?; exec sleep 600'");
  }

  /// What keeps a test from having one.
  static boolean isThere() {
    return Result.of(LIMIT, List.of("sh", "-c", "command -v tmux")).exit() == 0;
  }

  /// Presses keys that have names: `Tab`, `Enter`, `C-c`.
  Screen press(String... keys) {
    tmux(Stream.concat(Stream.of("send-keys"), Stream.of(keys)).toArray(String[]::new));
    return this;
  }

  /// Types text, without Enter.
  Screen type(String text) {
    tmux("send-keys", "-l", text);
    return this;
  }

  /// Presses the key that answers a question, as a person does: not in a burst with other keys.
  Screen answer(String key) {
    Tmux.apart(() -> press(key));
    return this;
  }

  /// Pastes text, with marks if the program has asked for them.
  Screen paste(String text) {
    tmux("set-buffer", text);
    tmux("paste-buffer", "-p");
    return this;
  }

  Screen resize(int columns, int rows) {
    tmux("resize-window", "-x", String.valueOf(columns), "-y", String.valueOf(rows));
    return this;
  }

  /// The value of one of tmux's formats, such as `#{alternate_on}`.
  String format(String format) {
    return tmux("display-message", "-p", format).strip();
  }

  /// Types a line, with Enter.
  Screen line(String text) {
    return type(text).press("Enter");
  }

  /// Waits until the screen shows something that matches.
  ///
  /// @param pattern a regular expression, found anywhere in the screen's lines
  Screen shows(String pattern) {
    return shows(LIMIT, pattern);
  }

  Screen shows(Duration limit, String pattern) {
    var compiled = Pattern.compile(pattern, Pattern.MULTILINE);
    try {
      Await.within(limit, "the screen shows " + pattern, () -> compiled.matcher(text()).find());
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + "\n" + text(), e);
    }
    return this;
  }

  /// What is on it now, without colours and blanks at the ends of lines.
  String text() {
    return tmux("capture-pane", "-p");
  }

  /// Copies all that programs write to the terminal from now on into a file.
  Screen record(Path file) {
    tmux("pipe-pane", "cat >'%s'".formatted(file));
    return this;
  }

  /// The same with colours as escape sequences.
  String colouredText() {
    return tmux("capture-pane", "-e", "-p");
  }

  private String tmux(String... words) {
    var command = Stream.concat(Stream.of("tmux", "-L", server), Stream.of(words)).toList();
    return Result.of(LIMIT, command).ok();
  }

  @Override
  public void close() {
    tmux("kill-server");
  }
}
