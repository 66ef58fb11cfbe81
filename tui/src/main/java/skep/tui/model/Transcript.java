package skep.tui.model;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.tui.cells.Line;
import skep.tui.cells.Style;

/// One command of the dashboard, with what it has printed and asked.
///
/// @param invocation the [LocalSetup#invocation] of the swarm for which the command was confirmed
/// @param command without the leading `skep`
/// @param question that the command waits for
/// @param exit its exit code; empty while it runs
/// @param status what the footer says about it
/// @param isWatched whether the user has pressed no key in a view since the command began
/// @param isUnread whether its result stays in the footer until the user opens it
@RecordBuilder
public record Transcript(
    int id,
    String invocation,
    String command,
    Instant started,
    List<String> lines,
    Optional<Question> question,
    Optional<Integer> exit,
    Line.Span status,
    boolean isWatched,
    boolean isUnread)
    implements TranscriptBuilder.With {
  private static final int KEPT_LINES = 1000;
  private static final Line.Span RUNNING = new Line.Span("running ...", Style.DIM);
  private static final Line.Span STOPPING = new Line.Span("stopping ...", Style.WARN);

  /// @param isSecret whether the answer must not be shown
  public record Question(String prompt, boolean isSecret) {}

  static Transcript of(int id, String invocation, String command, Instant now) {
    return new Transcript(
        id,
        invocation,
        command,
        now,
        List.of(),
        Optional.empty(),
        Optional.empty(),
        RUNNING,
        true,
        false);
  }

  public boolean isRunning() {
    return exit.isEmpty();
  }

  boolean isPending() {
    return isRunning() || isUnread;
  }

  /// Returns the command for bash, which names its swarm.
  String pasteable() {
    return CommandRuns.pasteable(invocation, CommandRuns.shown(command));
  }

  /// Returns the command for the screen, which names its swarm if the dashboard shows another one.
  public String title(DashModel model) {
    return CommandRuns.abridged(model, pasteable());
  }

  Transcript stopping() {
    return answered("").withStatus(STOPPING);
  }

  boolean isStopping() {
    return status.equals(STOPPING);
  }

  Transcript saying(String text, Style style) {
    return withStatus(new Line.Span(text, style));
  }

  Transcript plus(List<String> more) {
    int excess = Math.max(0, lines.size() + more.size() - KEPT_LINES);
    return withLines(Stream.concat(lines.stream(), more.stream()).skip(excess).toList());
  }

  /// All lines of the prompt but the last become text.
  Transcript asking(Question asked) {
    var parts = List.of(asked.prompt().split("\n", -1));
    return plus(parts.subList(0, parts.size() - 1))
        .withQuestion(Optional.of(new Question(parts.getLast(), asked.isSecret())))
        .saying("waits for your answer", Style.WARN);
  }

  Transcript answered(String answer) {
    var echo = question.map(asked -> asked.prompt() + (asked.isSecret() ? "" : answer));
    return plus(echo.stream().toList()).withQuestion(Optional.empty()).withStatus(RUNNING);
  }

  /// @param output all that it has printed, which replaces a transcript that lacks lines
  Transcript ended(int code, List<String> output) {
    return withExit(Optional.of(code))
        .withQuestion(Optional.empty())
        .withLines(lines.isEmpty() || lines.size() == KEPT_LINES ? output : lines);
  }
}
