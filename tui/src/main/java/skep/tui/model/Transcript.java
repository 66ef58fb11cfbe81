package skep.tui.model;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// What the running or last command has printed and asked, in the order of a terminal.
///
/// @param command without the leading `skep`; empty: none was run yet
/// @param question that the command waits for
/// @param exit its exit code; empty while it runs
/// @param isWatched whether the user has pressed no key in a view since the command began
/// @param queue command lines that are run after it
@RecordBuilder
public record Transcript(
    String command,
    List<String> lines,
    Optional<Question> question,
    Optional<Integer> exit,
    boolean isWatched,
    List<String> queue)
    implements TranscriptBuilder.With {
  private static final int KEPT_LINES = 1000;

  static final Transcript NONE = of("", List.of()).ended(0);

  /// @param isSecret whether the answer must not be shown
  public record Question(String prompt, boolean isSecret) {}

  public Transcript {
    lines = List.copyOf(lines.subList(Math.max(0, lines.size() - KEPT_LINES), lines.size()));
    queue = List.copyOf(queue);
  }

  static Transcript of(String command, List<String> queue) {
    return new Transcript(command, List.of(), Optional.empty(), Optional.empty(), true, queue);
  }

  public boolean isRunning() {
    return exit.isEmpty();
  }

  Transcript plus(List<String> more) {
    return withLines(Stream.concat(lines.stream(), more.stream()).toList());
  }

  Transcript queuing(String line) {
    return withQueue(Stream.concat(queue.stream(), Stream.of(line)).toList());
  }

  /// All lines of the prompt but the last become text.
  Transcript asking(Question asked) {
    var parts = List.of(asked.prompt().split("\n", -1));
    return plus(parts.subList(0, parts.size() - 1))
        .withQuestion(Optional.of(new Question(parts.getLast(), asked.isSecret())));
  }

  Transcript answered(String answer) {
    var echo = question.map(asked -> asked.prompt() + (asked.isSecret() ? "" : answer));
    return plus(echo.stream().toList()).withQuestion(Optional.empty());
  }

  Transcript ended(int code) {
    return new Transcript(command, lines, Optional.empty(), Optional.of(code), false, List.of());
  }
}
