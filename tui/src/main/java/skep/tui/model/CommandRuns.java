package skep.tui.model;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.text.ShellWords;
import skep.tui.cells.Style;
import skep.tui.keys.Key;
import skep.tui.model.DashUpdate.DashStep;

/// Commands that the dashboard runs: their start, their questions and their result.
public final class CommandRuns {
  /// How the shell begins the line of an error.
  public static final Pattern ERROR = Pattern.compile("^(error|Error response from daemon): ");

  /// How a command begins a line that tells the user what to do next.
  private static final Pattern ADVICE = Pattern.compile("^(hint|Next): ");

  /// `env set` up to its first value, and all that follows.
  private static final Pattern VALUES =
      Pattern.compile(
          "(?s)((?<![\\w-])env\\s(?:[^=]*\\s)?set\\s(?:.*?\\s)??)['\"]?(?!-)([^\\s=]*)=.*");

  /// How long a person who presses no key is taken to wait for a command's output.
  private static final Duration AWAITED = Duration.ofSeconds(3);

  public static final int INTERRUPTED = 130;
  private static final int PAGE = 10;

  /// The exit codes of a program that the Engine could not start.
  private static final List<Integer> NOT_STARTED = List.of(126, 127);

  private CommandRuns() {}

  /// Runs commands in order, until one fails; after the running one, if there is one.
  static DashStep run(DashModel model, List<String> lines) {
    var line = String.join(" && ", lines);
    if (isRefused(model, line)) {
      var refusal = "read-only: `%s` was not run".formatted(shown(line));
      return DashStep.of(model.withPopup(Popup.NONE).saying(refusal, Style.BAD));
    }
    var closed = (shown(line).equals(line) ? model.remembering(line) : model).withPopup(Popup.NONE);
    if (model.lines().isEndless(line)) {
      return DashStep.of(Streams.start(closed, line));
    }
    if (isSwitch(line) && model.transcript().question().isPresent()) {
      // The question was about the swarm that the user leaves.
      var stopped = model.transcript().answered("").withQueue(List.of(line));
      return DashStep.of(closed.withTranscript(stopped), new DashCall.Stop());
    }
    if (model.transcript().isRunning()) {
      return DashStep.of(
          closed
              .withTranscript(model.transcript().queuing(line))
              .saying("still running; `%s` follows".formatted(shown(line)), Style.WARN));
    }
    return start(closed, Transcript.of(line, List.of()));
  }

  private static boolean isRefused(DashModel model, String line) {
    return model.settings().isReadOnly() && !model.isReading(line);
  }

  private static boolean isSwitch(String line) {
    return line.startsWith("use ");
  }

  private static DashStep start(DashModel model, Transcript transcript) {
    var line = transcript.command();
    var echo =
        new DashModel.Echo(
            pasteable(line),
            "running ...",
            Style.DIM,
            1,
            Place.Text.NONE,
            // What a command that only reads prints is why it was typed.
            model.isReading(line) ? model.now().plus(AWAITED) : Instant.EPOCH);
    return DashStep.of(model.withTranscript(transcript).withEcho(echo), new DashCall.Run(line));
  }

  /// The line without the values that it gives to a project's variables.
  public static String shown(String line) {
    return VALUES.matcher(line).replaceFirst("$1$2 [values hidden]");
  }

  /// The line for bash.
  public static String pasteable(String typed) {
    var line = shown(typed);
    return line.contains(" && ") ? "skep -c " + ShellWords.quoted(line) : "skep " + line;
  }

  /// The window opens only for a user who waits for the command: keys that were meant for something
  /// else must not become the answer.
  static DashStep asked(DashModel model, Transcript.Question question) {
    var asking = model.withTranscript(model.transcript().asking(question));
    if (model.popup() instanceof Popup.CommandWindow
        || (model.popup() instanceof Popup.None && model.transcript().isWatched())) {
      return DashStep.of(asking.withPopup(Popup.CommandWindow.OPEN));
    }
    return DashStep.of(
        asking.saying("waits for your answer", Style.WARN),
        new DashCall.Alert(
            "skep %s has a question".formatted(shown(model.transcript().command()))));
  }

  /// The window stays after an answer, so that a password that is typed early reaches no view.
  static DashStep pressed(DashModel model, Popup.CommandWindow window, Key key) {
    var transcript = model.transcript();
    int rows =
        switch (key.name()) {
          case "Up" -> 1;
          case "Down" -> -1;
          case "PageUp" -> PAGE;
          case "PageDown" -> -PAGE;
          default -> 0;
        };
    if (rows != 0) {
      int back = Math.clamp((long) window.back() + rows, 0, transcript.lines().size());
      return DashStep.of(model.withPopup(new Popup.CommandWindow(window.line(), back)));
    }
    boolean isEscape = key.name().equals("Esc");
    if (transcript.question().isEmpty()) {
      boolean closes = isEscape || (key.equals(Key.ENTER) && !transcript.isRunning());
      return DashStep.of(
          closes
              ? model.withPopup(Popup.NONE).withTranscript(transcript.withIsWatched(false))
              : model);
    }
    if (!isEscape && !key.equals(Key.ENTER)) {
      return DashStep.of(model.withPopup(new Popup.CommandWindow(window.line().typed(key), 0)));
    }
    if (!isEscape && isRefused(model, transcript.command())) {
      return DashStep.of(model.saying("read-only: Esc stops this command", Style.BAD));
    }
    var answer = isEscape ? "" : window.line().text();
    return DashStep.of(
        model
            .withTranscript(transcript.answered(answer))
            .withPopup(isEscape ? Popup.NONE : Popup.CommandWindow.OPEN)
            .saying("running ...", Style.DIM),
        isEscape ? new DashCall.Stop() : new DashCall.Answer(answer));
  }

  /// What a command printed. One line is shown in the message line. More waits there for a key, and
  /// is opened at once only for a person who still waits for it. Advice is awaited until a key is
  /// pressed.
  static DashStep ran(DashModel model, DashEvent.Ran ran) {
    var queue = ran.isLent() ? List.<String>of() : model.transcript().queue();
    if (!queue.isEmpty()
        && !isRefused(model, queue.getFirst())
        && (ran.exit() == 0 || isSwitch(queue.getFirst()))) {
      var next = Transcript.of(queue.getFirst(), queue.subList(1, queue.size()));
      return start(model, next.withIsWatched(false));
    }
    return ended(model, ran);
  }

  /// The same, without the commands that are queued.
  static DashStep ended(DashModel model, DashEvent.Ran ran) {
    var queue = ran.isLent() ? List.<String>of() : model.transcript().queue();
    var all =
        new ArrayList<>(
            (ran.out() + (ran.err().isBlank() ? "" : "\n" + ran.err())).strip().lines().toList());
    // After a failure they would hide its error, and may depend on what has failed.
    queue.forEach(line -> all.add("not run: skep " + shown(line)));
    var error = ran.err().lines().filter(ERROR.asPredicate()).findFirst();
    boolean hasMore = all.size() > (ran.exit() == 0 || error.isPresent() ? 1 : 0);
    var echo = model.echo();
    var done =
        new DashModel.Echo(
            pasteable(ran.line()),
            "",
            Style.PLAIN,
            ran.isLent() ? echo.running() : 0,
            hasMore ? new Place.Text("skep " + shown(ran.line()), all) : Place.Text.NONE,
            Instant.EPOCH);
    var after =
        model
            .withEcho(result(done, ran, error, model.popup() instanceof Popup.CommandWindow))
            .withTranscript(
                ran.isLent() ? model.transcript() : model.transcript().ended(ran.exit()));
    boolean isAwaited =
        model.now().isBefore(echo.awaitedUntil())
            || (model.transcript().isWatched() && all.stream().anyMatch(ADVICE.asPredicate()));
    return DashStep.of(
        isAwaited && hasMore && model.popup() instanceof Popup.None ? opened(after) : after);
  }

  /// Of a failed command only an error is quoted: its other lines say what it was going to do.
  private static DashModel.Echo result(
      DashModel.Echo echo, DashEvent.Ran ran, Optional<String> error, boolean isWindow) {
    if (ran.exit() == INTERRUPTED) {
      return echo.saying("stopped", Style.WARN);
    }
    if (ran.line().endsWith(RowKeys.SHELL) && NOT_STARTED.contains(ran.exit())) {
      return echo.saying(
          "exit %d: if the image has no shell, run its programs with :exec, and copy files with :cp"
              .formatted(ran.exit()),
          Style.BAD);
    }
    if (ran.exit() != 0) {
      return echo.saying("exit %d: %s".formatted(ran.exit(), error.orElse("failed")), Style.BAD);
    }
    // The first of several lines usually says what the command was about to do.
    var out = ran.out().strip();
    var only = Optional.of(out).filter(_ -> !isWindow && out.lines().count() == 1);
    return error
        .or(() -> ran.err().lines().filter(line -> line.startsWith("warning:")).findFirst())
        .map(warning -> echo.saying(warning, Style.WARN))
        .orElse(echo.saying(only.orElse("done"), Style.GOOD));
  }

  /// Shows the running command, or else what the last one printed.
  static DashModel output(DashModel model) {
    return model.transcript().isRunning()
        ? model.withPopup(Popup.CommandWindow.OPEN)
        : opened(model);
  }

  private static DashModel opened(DashModel model) {
    var output = model.echo().output();
    return output.lines().isEmpty()
        ? model.saying("no command has printed more than this line", Style.DIM)
        : model.withTrail(model.trail().down(Place.of(View.OUTPUT, output)));
  }
}
