package skep.tui.model;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import skep.base.SecretText;
import skep.base.text.ShellWords;
import skep.tui.cells.Style;
import skep.tui.model.DashUpdate.DashStep;
import skep.tui.resources.ProposedAction;

/// Commands that the dashboard runs: their start, their questions and their result. Each starts at
/// once, whatever else runs.
public final class CommandRuns {
  /// How the shell begins the line of an error.
  public static final Pattern ERROR = Pattern.compile("^(error|Error response from daemon): ");

  /// How a command begins a line that tells the user what to do next.
  private static final Pattern ADVICE = Pattern.compile("^(hint|Next): ");

  /// How long a person who presses no key is taken to wait for a command's output.
  private static final Duration AWAITED = Duration.ofSeconds(3);

  public static final int INTERRUPTED = 130;
  private static final String STOPPED = "stopped";

  /// The footer takes at most one in this many rows for commands.
  private static final int ROWS_PER_COMMAND = 6;

  /// The exit codes of a program that the Engine could not start.
  private static final List<Integer> NOT_STARTED = List.of(126, 127);

  private CommandRuns() {}

  /// Runs commands in order, until one fails. A line that no question has shown gets one if it
  /// overlaps with a running command.
  static DashStep run(DashModel model, List<String> lines) {
    var line = String.join(" && ", lines);
    if (isRefused(model, line)) {
      var refusal = "read-only: `%s` was not run".formatted(shown(line));
      return DashStep.of(model.withPopup(Popup.NONE).saying(refusal, Style.BAD));
    }
    var closed =
        (model.lines().hasSecret(line) ? model : model.remembering(line)).withPopup(Popup.NONE);
    if (model.lines().isEndless(line)) {
      return DashStep.of(Streams.start(closed, line));
    }
    if (!(model.popup() instanceof Popup.Confirm) && !Overlaps.warnings(model, line).isEmpty()) {
      var proposal = new ProposedAction("run it now", List.of(), lines, "");
      return DashStep.of(closed.withPopup(new Popup.Confirm(proposal, EditLine.EMPTY)));
    }
    var run = next(model, line);
    return DashStep.of(
        closed
            .withRuns(model.runs().unwatched().plus(run, Optional.empty()))
            .withEcho(DashModel.Echo.NOTHING.withCommand(run.pasteable())),
        new DashCall.Run(run.id(), line));
  }

  private static Transcript next(DashModel model, String line) {
    return Transcript.of(model.runs().lastId() + 1, model.setup().invocation(), line, model.now());
  }

  static boolean isRefused(DashModel model, String line) {
    return model.settings().isReadOnly() && !model.isReading(line);
  }

  /// Returns the line without its secret values.
  public static String shown(String line) {
    return SecretText.line(line);
  }

  /// Returns a shell command that runs `line` on the swarm that `invocation` selects; see
  /// [LocalSetup#invocation]. Every command that the dashboard copies is built here. A line with
  /// several commands, or with its own `--context`, has to be passed as a script with `-c`.
  static String pasteable(String invocation, String line) {
    boolean isScript = line.contains(" && ") || line.contains("--context");
    return invocation + " " + (isScript ? "-c " + ShellWords.quoted(line) : line);
  }

  /// Returns a [#pasteable] command for the screen. The header names the shown swarm, so only a
  /// command for another swarm keeps its context.
  public static String abridged(DashModel model, String command) {
    return command.replaceFirst("^" + Pattern.quote(model.setup().invocation() + " "), "skep ");
  }

  /// Returns a command line for the shown swarm in its form for the screen, without secret values.
  public static String displayed(String line) {
    return pasteable("skep", shown(line));
  }

  /// The window opens only for a user who waits for the command: keys that were meant for something
  /// else must not become the answer.
  static DashStep asked(DashModel model, int id, Transcript.Question question) {
    var run = model.runs().find(id).filter(Transcript::isRunning);
    if (run.isEmpty()) {
      return DashStep.of(model);
    }
    var asking = model.withRun(id, it -> it.asking(question));
    if (model.openRun().equals(run)
        || (model.popup() instanceof Popup.None && run.get().isWatched())) {
      return DashStep.of(asking.withPopup(Popup.CommandWindow.of(id)));
    }
    return DashStep.of(
        asking, new DashCall.Alert("skep %s has a question".formatted(shown(run.get().command()))));
  }

  /// One line of the result is shown in the footer. More is opened at once only for a person who
  /// still waits for it: for a moment if the command only reads, and for advice until a key is
  /// pressed.
  static DashModel ended(DashModel model, DashEvent.Ran ran) {
    var before = model.runs().find(ran.id()).orElseThrow();
    boolean isOpen = model.openRun().equals(Optional.of(before));
    var run = result(before, ran, isOpen);
    boolean isReading = model.isReading(run.command());
    boolean isTrouble = run.status().style() != Style.GOOD && !run.status().text().equals(STOPPED);
    // Beside other commands, the next result could replace this output before anybody has seen it.
    boolean isAlone = run.id() == model.runs().lastId() && model.runs().running().size() == 1;
    boolean isUnread = isTrouble ? !(isReading && run.isWatched()) : !isAlone && hasMore(run);
    var after = withResult(model, run.withIsUnread(isUnread));
    boolean isAwaited =
        (isReading && model.now().isBefore(run.started().plus(AWAITED)))
            || run.lines().stream().anyMatch(ADVICE.asPredicate());
    return isAwaited && run.isWatched() && hasMore(run) && model.popup() instanceof Popup.None
        ? CommandWindowKeys.asView(after, run)
        : after;
  }

  /// A shell in a task leaves a result only if it could not be opened, because its exit code is
  /// that of the user's last command.
  static DashModel returned(DashModel model, DashEvent.Returned lent) {
    boolean isShell = lent.line().endsWith(RowKeys.SHELL);
    // This command has had the keyboard, so an interrupt was meant for it.
    var begun = next(model, lent.line().replace(RowKeys.SHELL, " sh"));
    var run =
        result(begun.stopping(), new DashEvent.Ran(begun.id(), lent.exit(), "", lent.err()), false);
    if (isShell && NOT_STARTED.contains(lent.exit())) {
      var advice =
          "if the image has no shell, run its programs with :exec, and copy files with :cp";
      return withResult(model, run.saying("exit " + lent.exit() + ": " + advice, Style.BAD));
    }
    return isShell && lent.err().isBlank()
        ? model.withEcho(DashModel.Echo.NOTHING.withCommand(run.pasteable()))
        : withResult(model, run);
  }

  private static DashModel withResult(DashModel model, Transcript run) {
    return model.withRuns(model.runs().plus(run, model.openRun())).withEcho(echo(run));
  }

  /// The footer quotes only the error of a failed command, because its other lines say what the
  /// command was going to do.
  private static Transcript result(Transcript running, DashEvent.Ran ran, boolean isWindow) {
    var output = ran.out() + (ran.err().isBlank() ? "" : "\n" + ran.err());
    var run = running.ended(ran.exit(), output.strip().lines().toList());
    var error = ran.err().lines().filter(ERROR.asPredicate()).findFirst();
    if (ran.exit() == INTERRUPTED && running.isStopping()) {
      return run.saying(STOPPED, Style.WARN);
    }
    if (ran.exit() != 0) {
      return run.saying("exit %d: %s".formatted(ran.exit(), error.orElse("failed")), Style.BAD);
    }
    // The first of several lines usually says what the command was about to do.
    var out = ran.out().strip();
    var only = Optional.of(out).filter(_ -> !isWindow && out.lines().count() == 1);
    return error
        .or(() -> ran.err().lines().filter(line -> line.startsWith("warning:")).findFirst())
        .map(warning -> run.saying(warning, Style.WARN))
        .orElse(run.saying(only.orElse("done"), Style.GOOD));
  }

  /// Whether an ended command has printed more than its status quotes.
  private static boolean hasMore(Transcript run) {
    return !run.isRunning() && !run.lines().stream().allMatch(run.status().text()::contains);
  }

  private static DashModel.Echo echo(Transcript run) {

    int lines = hasMore(run) ? run.lines().size() : 0;
    return new DashModel.Echo(
        run.pasteable(), run.status().text(), run.status().style(), lines, true);
  }

  /// The footer's rows: each command that runs or whose result is unread, each running release, and
  /// then the last message. There is at least one.
  public static List<DashModel.Echo> rows(DashModel model) {
    var rows = new ArrayList<DashModel.Echo>();
    model.runs().pending().forEach(run -> rows.add(echo(run)));
    rows.remove(model.echo());
    var releases = ReleaseNews.running(model);
    rows.addAll(releases);
    boolean hasMessage = rows.isEmpty() || !model.echo().text().isEmpty();
    int room = Math.max(2, model.size().height() / ROWS_PER_COMMAND) - (hasMessage ? 1 : 0);
    if (rows.size() > room) {
      var more =
          "%d more commands or releases are running or unread".formatted(rows.size() - room + 1);
      rows.subList(room - 1, rows.size()).clear();
      rows.add(DashModel.Echo.NOTHING.saying(more, Style.WARN));
    }
    if (hasMessage) {
      // A command that has only begun a release is no success yet.
      boolean isEarly =
          !releases.isEmpty() && model.echo().isOfCommand() && model.echo().style() == Style.GOOD;
      rows.add(isEarly ? model.echo().withStyle(Style.PLAIN) : model.echo());
    }
    return rows;
  }

  /// What the key for the output does, if a command needs attention.
  public static Optional<String> offer(DashModel model) {
    return model.runs().pending().stream()
        .findFirst()
        .map(run ->
            run.question().isPresent()
                ? "ANSWER THE QUESTION"
                : run.isUnread() ? "read and dismiss" : "watch or stop it");
  }
}
