package skep.shell.logs;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.common.Api.LineFeed;
import skep.common.Exit;
import skep.common.LogsRequest;
import skep.common.UserError;
import skep.common.Wait;
import skep.health.JsonLogLine;
import skep.model.ModelJson;
import skep.protocol.LogLine;
import skep.shell.command.Arguments;
import skep.shell.command.Command.Option;
import skep.shell.command.CommandContext;
import skep.shell.flags.TimeFlag;

/// Reader of a log that the leader merges from several nodes. It names nodes whose lines are
/// missing; while the log is followed, it waits for a leader that is lost.
public final class MergedLog {
  public static final Option FOLLOW = Option.flag("--follow", "-f", "Follow log output");
  public static final Option FORMAT =
      Option.value("--format", "string", "Format output: 'json', one object per line");
  public static final Option SINCE =
      Option.value("--since", "string", "Show logs since a time, or a duration ago (42m)");

  public static final Option GREP =
      Option.value("--grep", "regex", "Only lines that match, whatever the case");
  public static final Option PRETTY =
      Option.flag("--pretty", "", "Show JSON lines as time, level and message");

  private static final Duration POLL = Duration.ofSeconds(1);

  /// How long followed logs wait for a daemon or leader to come back.
  private static final Duration RECONNECT = Duration.ofSeconds(30);

  private static final Duration RETRY = Duration.ofMillis(500);

  private final CommandContext context;
  private final Arguments arguments;
  private final Lines lines;
  private final TreeMap<String, String> missing = new TreeMap<>();
  private final LogRecordNotes notes;
  private Optional<Instant> last = Optional.empty();

  /// The [sources][#source] whose last line is not ended yet.
  private final Set<String> open = new TreeSet<>();

  /// What a command reads, and how it prints it.
  public interface Lines {
    /// The request, without `follow`, `since` and `tail`.
    LogsRequest query();

    /// The saved logs to read too, see [SavedLogs]; empty: none.
    default List<String> saved() {
      return List.of();
    }

    /// What a followed log keeps up with: `service:NAME`, `stack:NAME` and ids. Empty: what the
    /// request names.
    default List<String> followed() {
      return List.of();
    }

    /// Whether to drop a line that a task wrote, in every format.
    default boolean leavesOut(LogLine line) {
      return false;
    }

    void write(LogLine line);

    /// Ends a line that is printed in part, before something else is printed.
    default void endLine() {}

    /// Whether a followed log ends now. Asked after each line, and each second.
    default boolean isOver() {
      return false;
    }
  }

  private MergedLog(CommandContext context, Arguments arguments, Lines lines) {
    this.context = context;
    this.arguments = arguments;
    this.lines = lines;
    this.notes = new LogRecordNotes(context, instant(context, arguments, "--since"));
  }

  /// Whether the flags ask about the past, so that the logs of removed tasks are read too.
  public static boolean isSearch(Arguments arguments) {
    return arguments.has("--since")
        || arguments.has("--until")
        || (arguments.has(GREP.name()) && !arguments.text("--tail").matches("\\d+"));
  }

  /// Prints the log that the command's flags ask for.
  public static Exit print(CommandContext context, Arguments arguments, Lines lines) {
    try {
      return new MergedLog(context, arguments, lines).print();
    } catch (InterruptedException _) {
      return Exit.INTERRUPTED;
    }
  }

  /// @throws UserError if the format is not known
  public static void checkFormat(Arguments arguments) {
    var format = arguments.text("--format");
    if (!format.isEmpty() && !format.equals("json")) {
      throw UserError.usage("logs have no format \"" + format + "\"", "the only format is json");
    }
    if (!format.isEmpty() && arguments.isOn(PRETTY.name())) {
      throw UserError.usage("--format and --pretty exclude each other", "");
    }
  }

  private Exit print() throws InterruptedException {
    boolean isFollowing = arguments.isOn("--follow");
    while (true) {
      var why = copy();
      if (why.isEmpty()) {
        return footer();
      }
      lines.endLine();
      open.clear();
      if (!isFollowing) {
        context.warn("warning: incomplete log stream: " + why.get());
        var _ = footer();
        return Exit.PARTLY_FAILED;
      }
      context.warn("--- " + why.get() + "; waiting for it ---");
    }
  }

  /// Copies until the stream ends.
  ///
  /// @return why it broke off; empty: it did not
  private Optional<String> copy() throws InterruptedException {
    try (var feed = opened()) {
      // An error means that the reader has gone, as with `| head`. This also flushes what was
      // shown.
      while (!context.console().out().checkError() && !lines.isOver()) {
        var line = feed.next(POLL);
        if (line.isPresent()) {
          var read = ModelJson.read(LogLine.class, line.get());
          if (read.stream().equals(LogLine.END)) {
            return Optional.empty();
          }
          show(line.get(), read);
        } else if (feed.ended().isPresent()) {
          return feed.ended();
        }
      }
      return Optional.empty();
    }
  }

  /// The first time at once or not at all; later a daemon or a leader that is gone is waited for.
  private LineFeed opened() throws InterruptedException {
    return last.isEmpty()
        ? context.api().stream(query())
        : new Wait(context.pacer(), RECONNECT, RETRY).answer(() -> context.api().stream(query()));
  }

  private LogsRequest query() {
    var query = lines.query().withSaved(lines.saved());
    if (arguments.isOn("--follow")) {
      query = query.following(lines.followed());
    }
    if (last.isPresent()) {
      return query.since(last.map(time -> TimeFlag.seconds(time.plusNanos(1))));
    }
    query = query.since(time(context, arguments, "--since"));
    boolean hasTail = arguments.has("--tail") && !arguments.text("--tail").equals("all");
    return hasTail ? query.tail(arguments.count("--tail").orElse(0L)) : query;
  }

  /// The flag's time as the API takes it.
  public static Optional<String> time(CommandContext context, Arguments arguments, String flag) {
    var pacer = context.pacer();
    var since = instant(context, arguments, "--since");
    return arguments
        .parsed(flag, text -> TimeFlag.parseEnd(text, since, pacer.now(), pacer.zone()))
        .map(TimeFlag::seconds);
  }

  private static Optional<Instant> instant(
      CommandContext context, Arguments arguments, String flag) {
    return arguments.parsed(
        flag, text -> TimeFlag.parse(text, context.pacer().now(), context.pacer().zone()));
  }

  /// The task and stream of a line. Only the same source continues a partial line.
  public static String source(LogLine line) {
    return line.taskId() + " " + line.stream();
  }

  /// The parts of a long line stay as they are.
  private LogLine pretty(LogLine line) {
    boolean isPart = open.remove(source(line)) || line.isPartial();
    if (line.isPartial()) {
      open.add(source(line));
    }
    return JsonLogLine.of(isPart || line.isBase64() ? "" : line.text())
        .map(json -> json.text(context.pacer().zone()))
        .map(text ->
            LogLine.of(
                    line.time(),
                    line.taskId(),
                    line.stream().equals(LogLine.ERR),
                    text,
                    false,
                    false)
                .of(line.nodeId(), line.node(), line.serviceId(), line.task()))
        .orElse(line);
  }

  private void show(String json, LogLine line) {
    if (line.stream().equals(LogLine.BEGIN) || line.stream().equals(LogLine.NOTE)) {
      notes.add(line);
      if (arguments.isOn("--follow")) {
        lines.endLine();
        notes.print();
      }
      return;
    }
    if (line.isWritten() && lines.leavesOut(line)) {
      return;
    }
    if (arguments.text("--format").equals("json")) {
      context.line(json);
    }
    if (line.isWritten()) {
      last = Optional.of(line.time());
      if (!arguments.text("--format").equals("json")) {
        lines.write(arguments.isOn(PRETTY.name()) ? pretty(line) : line);
      }
    } else if (line.stream().equals(LogLine.GAP)) {
      missing.put(line.node(), line.text());
      if (arguments.isOn("--follow")) {
        lines.endLine();
        context.warn("--- " + line.node() + ": logs missing: " + line.text() + " ---");
      }
    } else if (line.stream().equals(LogLine.BACK)) {
      missing.remove(line.node());
      context.warn("--- " + line.node() + ": " + line.text() + " ---");
    }
  }

  private Exit footer() {
    lines.endLine();
    if (!context.console().out().checkError()) {
      notes.print();
    }
    if (missing.isEmpty()) {
      return Exit.OK;
    }
    missing.forEach((node, why) ->
        context.warn("warning: incomplete log stream: node " + node + " is missing: " + why));
    return Exit.PARTLY_FAILED;
  }
}
