package skep.tui.live;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import skep.base.Failures;
import skep.client.ApiClient;
import skep.client.ApiClient.LineHandler;
import skep.client.ApiException;
import skep.client.ApiPath;
import skep.client.LogLine;
import skep.client.SavedLogs;
import skep.client.UnreachableException;
import skep.model.ModelJson;
import skep.tui.lists.Ref;
import skep.tui.model.DashEvent;
import skep.tui.model.ErrorLines;
import skep.tui.model.LogBook;
import skep.tui.model.LogBook.LogEntry;
import skep.tui.model.LogPreview;
import skep.view.JsonLogLine;
import skep.view.SafeText;

/// Follows the logs that are shown, merged by the daemon; lines are passed on in batches. When the
/// stream breaks it resumes from the last line, after a pause. A thread for each that is opened.
final class LogFeed implements AutoCloseable {
  private static final int TAIL = 200;
  private static final int PREVIEW_TAIL = 15;
  private static final Duration ERRORS_WITHIN = Duration.ofMinutes(2);
  private static final int AT_ONCE = 500;
  private static final int QUEUE = 100;

  /// Of a line. The dashboard keeps thousands of them.
  private static final int SHOWN_CHARS_MAX = 8_000;

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(4);
  private static final int BUNCH_MS = 50;
  private static final int SETTLE_MS = 300;
  private static final int RETRY_MS = 2000;
  private static final int NOT_FOUND = 404;

  private final ApiClient client;
  private final Consumer<DashEvent> sink;
  private Optional<Thread> running = Optional.empty();

  LogFeed(ApiClient client, Consumer<DashEvent> sink) {
    this.client = client;
    this.sink = sink;
  }

  void open(Ref about) {
    int tail = about.kind() == Ref.Kind.SEARCH ? LogBook.SEARCHED : TAIL;
    start(() -> follow(about, () -> path(about), tail, 0));
  }

  /// Rows that the cursor only passes cause no request.
  void open(LogPreview preview) {
    var ids = String.join(",", preview.ids());
    start(
        () ->
            follow(
                preview.about(),
                () -> asLines(ApiPath.of("skep", "logs").with("of", ids)),
                PREVIEW_TAIL,
                SETTLE_MS));
  }

  /// The lines of the minutes before `until`, once.
  void open(Ref about, String name, Instant until) {
    start(() -> read(about, name, until));
  }

  private void start(Runnable reader) {
    close();
    running = Optional.of(Thread.ofPlatform().daemon(true).name("dash-logs").start(reader));
  }

  @Override
  public void close() {
    running.ifPresent(Thread::interrupt);
    running = Optional.empty();
  }

  /// The last line that a task has logged; empty: there is none, or its node does not answer. Waits
  /// for the response.
  String lastWords(String taskId) {
    var lines = written(path(Ref.task(taskId)).with("tail", "1"));
    return lines.isEmpty() ? "" : lines.getLast();
  }

  /// The same for the commonest error among a service's recent lines.
  String errorLine(String serviceId) {
    var since = String.valueOf(Instant.now().minus(ERRORS_WITHIN).getEpochSecond());
    return ErrorLines.commonest(
        written(
            path(Ref.service(serviceId)).with("tail", String.valueOf(TAIL)).with("since", since)));
  }

  private List<String> written(ApiPath path) {
    try {
      return client
          .withTimeout(REQUEST_TIMEOUT)
          .get(path.toString())
          .body()
          .lines()
          // The daemon keeps a slow response alive with empty lines.
          .filter(line -> !line.isBlank())
          .map(line -> ModelJson.read(LogLine.class, line))
          .filter(line -> line.isWritten())
          .map(LogFeed::text)
          .toList();
    } catch (ApiException | UnreachableException _) {
      return List.of();
    }
  }

  private void follow(Ref about, Supplier<ApiPath> path, int tail, int delayMillis) {
    Optional<Instant> last = Optional.empty();
    try {
      Thread.sleep(delayMillis);
      while (true) {
        String why;
        try {
          var lines = new LinkedBlockingQueue<Optional<LogLine>>(QUEUE);
          try (var _ = client.stream(following(path.get(), tail, last), new Handler(lines))) {
            last = pump(about, lines, Instant.MAX).or(() -> Optional.of(Instant.now()));
          }
          why = "the stream has ended";
        } catch (ApiException e) {
          boolean isOlder = e.status() == NOT_FOUND && about.kind() == Ref.Kind.SEARCH;
          why =
              isOlder
                  ? "the swarm's leader runs an earlier skep, which cannot search"
                  : ApiException.reason(e);
        } catch (UnreachableException e) {
          why = String.valueOf(e.getMessage());
        }
        sink.accept(new DashEvent.LogsEnded(about, why));
        Thread.sleep(RETRY_MS);
      }
    } catch (InterruptedException _) {
      // the log is no longer shown
    }
  }

  private void read(Ref about, String name, Instant until) {
    var since = until.minus(LogBook.PAST);
    var path =
        pastPath(about, name)
            .with("since", String.valueOf(since.getEpochSecond()))
            .with("until", String.valueOf(until.getEpochSecond()));
    var lines = new LinkedBlockingQueue<Optional<LogLine>>(QUEUE);
    try {
      // A key that is held down passes many minutes.
      Thread.sleep(SETTLE_MS);
      try (var _ = client.stream(path.toString(), new Handler(lines))) {
        var _ = pump(about, lines, since);
      }
      var text = "the last %d minutes up to this time".formatted(LogBook.PAST.toMinutes());
      sink.accept(new DashEvent.LogsEnded(about, text));
    } catch (ApiException | UnreachableException e) {
      sink.accept(new DashEvent.LogsEnded(about, Failures.message(e)));
    } catch (InterruptedException _) {
      // the log is no longer shown
    }
  }

  /// Until the stream ends; returns the time of the newest line.
  ///
  /// @param since a record that begins later than this is pointed out
  private Optional<Instant> pump(
      Ref about, LinkedBlockingQueue<Optional<LogLine>> lines, Instant since)
      throws InterruptedException {
    Optional<Instant> last = Optional.empty();
    while (true) {
      var bunch = new ArrayList<LogEntry>();
      var next = Optional.of(lines.take());
      while (next.isPresent() && next.get().isPresent() && bunch.size() < AT_ONCE) {
        var line = next.get().get();
        boolean isBegin = line.stream().equals(LogLine.BEGIN);
        entry(line).filter(_ -> !isBegin || line.time().isAfter(since)).ifPresent(bunch::add);
        if (!isBegin && !line.stream().equals(LogLine.NOTE)) {
          last = Optional.of(line.time());
        }
        next = Optional.ofNullable(lines.poll(BUNCH_MS, TimeUnit.MILLISECONDS));
      }
      if (!bunch.isEmpty()) {
        sink.accept(new DashEvent.Logged(about, bunch));
      }
      if (next.isPresent() && next.get().isEmpty()) {
        return last;
      }
    }
  }

  /// A service's saved logs are found by its name: it has a new id after `down` and `up`, and none
  /// while it is gone.
  static ApiPath pastPath(Ref about, String name) {
    return switch (about.kind()) {
      case SEARCH -> path(about);
      case SERVICE ->
          (name.equals(about.id()) ? asLines(ApiPath.of("skep", "logs")) : path(about))
              .with(SavedLogs.PARAMETER, SavedLogs.service(name));
      default -> path(about).with(SavedLogs.PARAMETER, about.id());
    };
  }

  private static ApiPath path(Ref about) {
    var logs =
        switch (about.kind()) {
          case SEARCH ->
              ApiPath.of("skep", "logs")
                  .with("match", about.id())
                  .with(SavedLogs.PARAMETER, SavedLogs.ALL);
          case TASK -> ApiPath.of("tasks", about.id(), "logs");
          default -> ApiPath.of("services", about.id(), "logs");
        };
    return asLines(logs);
  }

  private static ApiPath asLines(ApiPath logs) {
    return logs.with("format", "json").with("stdout", "1").with("stderr", "1");
  }

  @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
  private static String following(ApiPath logs, int tail, Optional<Instant> last) {
    var path = logs.with("follow", "1");
    return last.map(
            at -> {
              var next = at.plusNanos(1);
              return path.with("since", "%d.%09d".formatted(next.getEpochSecond(), next.getNano()));
            })
        .orElseGet(() -> path.with("tail", String.valueOf(tail)))
        .toString();
  }

  private static Optional<LogEntry> entry(LogLine line) {
    return kind(line.stream())
        .map(kind -> new LogEntry(line.time(), kind, line.task(), line.node(), text(line)));
  }

  private static Optional<LogEntry.Kind> kind(String stream) {
    return switch (stream) {
      case LogLine.OUT -> Optional.of(LogEntry.Kind.OUT);
      case LogLine.ERR -> Optional.of(LogEntry.Kind.ERR);
      case LogLine.BEGIN, LogLine.NOTE -> Optional.of(LogEntry.Kind.NOTE);
      case LogLine.GAP -> Optional.of(LogEntry.Kind.GAP);
      case LogLine.BACK -> Optional.of(LogEntry.Kind.BACK);
      default -> Optional.empty();
    };
  }

  static String text(LogLine line) {
    var text = new String(line.bytes(), UTF_8);
    if (line.stream().equals(LogLine.BEGIN)) {
      return text.isEmpty() ? "the record begins here" : SafeText.line(text) + " before this";
    }
    // A terminal ends its lines with a carriage return too.
    var bare = text.endsWith("\r") ? text.substring(0, text.length() - 1) : text;
    var shown =
        JsonLogLine.of(bare).map(JsonLogLine::withoutTime).orElseGet(() -> SafeText.quoted(bare));
    return shown.codePointCount(0, shown.length()) <= SHOWN_CHARS_MAX
        ? shown
        : shown.substring(0, shown.offsetByCodePoints(0, SHOWN_CHARS_MAX))
            + " ... (`skep logs` shows the rest)";
  }

  /// @param lines empty: there is no more
  private record Handler(LinkedBlockingQueue<Optional<LogLine>> lines) implements LineHandler {
    @Override
    public void line(String line) {
      put(Optional.of(ModelJson.read(LogLine.class, line)));
    }

    @Override
    public void ended(String why) {
      put(Optional.empty());
    }

    @SuppressWarnings("OptionalUsedAsFieldOrParameterType")
    private void put(Optional<LogLine> line) {
      try {
        lines.put(line);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
