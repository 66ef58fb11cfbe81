package skep.tui.live;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Predicate;
import skep.client.ApiClient;
import skep.client.ApiClient.LineHandler;
import skep.client.ApiException;
import skep.client.UnreachableException;
import skep.common.LogsRequest;
import skep.common.VersionCheck;
import skep.model.ModelJson;
import skep.protocol.LogLine;
import skep.protocol.SavedLogs;
import skep.text.Failures;
import skep.tui.lists.Ref;
import skep.tui.logs.ErrorLines;
import skep.tui.logs.LogBatch;
import skep.tui.logs.LogFetch;
import skep.tui.logs.LogScanner;
import skep.tui.logs.LogSubject;
import skep.tui.logs.LogText;
import skep.tui.model.DashEvent;

/// Reads the parts of a log that the dashboard wants, each on a thread of its own, and tries again
/// after a failure.
///
/// Each of them has at most one event in the dashboard's queue, so keys never wait behind many
/// lines. A dashboard that is slower than the log holds the daemon back, and no line is dropped.
final class LogFeed implements AutoCloseable {
  private static final int ERROR_TAIL = 200;
  private static final Duration ERRORS_WITHIN = Duration.ofMinutes(2);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(4);
  private static final int AT_ONCE = 2000;

  /// Characters of the lines that have been received and not yet read.
  private static final int WAITING_CHARS = 2 << 20;

  private static final int BUNCH_MS = 50;
  private static final int SETTLE_MS = 300;
  private static final int SILENCE_MS = 1000;
  private static final int RETRY_MS = 2000;

  /// A log that has ended goes on if its container is started again.
  private static final int ENDED_RETRY_MS = 5000;

  private final ApiClient client;
  private final Consumer<DashEvent> sink;

  /// Only the dashboard's thread uses it.
  private final Map<LogFetch, Reading> readings = new HashMap<>();

  /// @param turn has a permit while no event of this reading is in the queue
  private record Reading(Thread thread, Semaphore turn) {}

  LogFeed(ApiClient client, Consumer<DashEvent> sink) {
    this.client = client;
    this.sink = sink;
  }

  /// Starts those that are new, and stops all others.
  void want(List<LogFetch> fetches) {
    for (var fetch : List.copyOf(readings.keySet())) {
      if (!fetches.contains(fetch)) {
        requireNonNull(readings.remove(fetch)).thread().interrupt();
      }
    }
    fetches.forEach(fetch -> readings.computeIfAbsent(fetch, this::started));
  }

  /// The dashboard has taken an event of this fetch from its queue.
  void handled(LogFetch fetch) {
    Optional.ofNullable(readings.get(fetch)).ifPresent(reading -> reading.turn().release());
  }

  @Override
  public void close() {
    want(List.of());
  }

  private Reading started(LogFetch fetch) {
    var turn = new Semaphore(1);
    Consumer<LogBatch> out =
        batch -> {
          try {
            turn.acquire();
            sink.accept(new DashEvent.Logged(fetch, batch));
          } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
          }
        };
    return new Reading(
        Thread.ofPlatform().daemon(true).name("dash-logs").start(() -> run(fetch, out)), turn);
  }

  private void run(LogFetch fetch, Consumer<LogBatch> out) {
    var scanner = new LogScanner(fetch, (request, taker) -> read(fetch, request, taker), out);
    try {
      Thread.sleep(fetch.isDelayed() ? SETTLE_MS : 0);
      while (true) {
        try {
          scanner.run();
          if (!(fetch.part() instanceof LogFetch.Follow)) {
            return;
          }
          Thread.sleep(ENDED_RETRY_MS);
          continue;
        } catch (ApiException e) {
          out.accept(LogBatch.failed(VersionCheck.reason(e)));
        } catch (UnreachableException | BrokenStreamException | IllegalArgumentException e) {
          out.accept(LogBatch.failed(Failures.message(e)));
        }
        Thread.sleep(RETRY_MS);
      }
    } catch (InterruptedException _) {
      // the lines are no longer wanted
    }
  }

  private void read(LogFetch fetch, LogScanner.Request request, Predicate<List<LogLine>> taker)
      throws InterruptedException {
    var inbox = new Inbox();
    try (var _ = logs(fetch.subject().narrowed(fetch.filter()), request).open(client, inbox)) {
      while (true) {
        var lines = inbox.next(request.isFollowing());
        if (!taker.test(lines)
            || (!lines.isEmpty() && lines.getLast().stream().equals(LogLine.END))) {
          return;
        }
      }
    } finally {
      inbox.close();
    }
  }

  /// Logs are asked for by name, because a service has a new id after `down` and `up`, and none
  /// while it is gone.
  static LogsRequest logs(LogSubject subject, LogScanner.Request request) {
    var about = subject.about();

    var names =
        switch (about.kind()) {
          case SEARCH -> SavedLogs.ALL;
          case STACK -> "stack:" + about.id();
          case SERVICE ->
              SavedLogs.service(subject.name())
                  + (subject.name().equals(about.id()) ? "" : "," + about.id());
          default -> about.id();
        };
    var logs =
        LogsRequest.merged(subject.ids())
            .named(List.of(names))
            .matching(subject.pattern())
            .since(
                Optional.of(request.since()).filter(Instant.EPOCH::isBefore).map(LogFeed::seconds))
            .until(Optional.of(request.until()).filter(Instant.MAX::isAfter).map(LogFeed::seconds));
    if (request.withSaved()) {
      logs = logs.withSaved(List.of(about.kind() == Ref.Kind.STACK ? about.id() : names));
    }
    if (request.tail() >= 0) {
      logs = logs.tail(request.tail());
    }
    return request.isFollowing() ? logs.following(List.of(names)) : logs;
  }

  private static String seconds(Instant time) {
    return "%d.%09d".formatted(time.getEpochSecond(), time.getNano());
  }

  /// The last line that a task has logged; empty: there is none, or its node does not answer. Waits
  /// for the response.
  String lastWords(String taskId) {
    var lines = written(LogsRequest.ofTask(taskId).tail(1));
    return lines.isEmpty() ? "" : lines.getLast();
  }

  /// The same for the commonest error among a service's recent lines.
  String errorLine(String serviceId) {
    var since = seconds(Instant.now().minus(ERRORS_WITHIN));
    var recent = LogsRequest.ofService(serviceId).tail(ERROR_TAIL).since(Optional.of(since));
    return ErrorLines.commonest(written(recent));
  }

  private List<String> written(LogsRequest logs) {
    try {
      return logs.lines().from(client.withTimeout(REQUEST_TIMEOUT)).stream()
          .map(LogFeed::decoded)
          .filter(LogLine::isWritten)
          .map(line -> LogText.shown(line.text()))
          .toList();
    } catch (ApiException | UnreachableException _) {
      return List.of();
    }
  }

  /// Bytes that are not UTF-8 become replacement characters.
  private static LogLine decoded(String json) {
    var line = ModelJson.read(LogLine.class, json);
    if (!line.isBase64()) {
      return line;
    }
    var text = new String(line.bytes(), UTF_8);
    return LogLine.of(
            line.time(),
            line.taskId(),
            line.stream().equals(LogLine.ERR),
            text,
            false,
            line.isPartial())
        .of(line.nodeId(), line.node(), line.serviceId(), line.task());
  }

  private static final class BrokenStreamException extends RuntimeException {
    private static final long serialVersionUID = 1;

    BrokenStreamException(String why) {
      super(why);
    }
  }

  /// Takes the lines of a response from its thread, which waits while too many are unread.
  private static final class Inbox implements LineHandler {
    private final ArrayDeque<String> lines = new ArrayDeque<>();
    private Optional<String> ended = Optional.empty();
    private long chars;

    @Override
    public synchronized void line(String line) {
      try {
        while (chars > WAITING_CHARS && ended.isEmpty()) {
          wait();
        }
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
      if (lines.isEmpty()) {
        notifyAll();
      }
      lines.add(line);
      chars += line.length();
    }

    @Override
    public synchronized void ended(String why) {
      ended = Optional.of(why);
      notifyAll();
    }

    void close() {
      ended("closed");
    }

    /// The next lines; none after a time of silence.
    ///
    /// @param isPaced whether to wait a moment for more, so that the dashboard gets few events
    List<LogLine> next(boolean isPaced) throws InterruptedException {
      if (await() < AT_ONCE) {
        Thread.sleep(isPaced ? BUNCH_MS : 1);
      }
      return taken().stream().map(LogFeed::decoded).toList();
    }

    /// Returns the number of lines that wait.
    @SuppressWarnings("WaitNotInLoop") // An early return is only one more empty bunch.
    private synchronized int await() throws InterruptedException {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      } else if (lines.isEmpty() && ended.isEmpty()) {
        wait(SILENCE_MS);
      }
      return lines.size();
    }

    private synchronized List<String> taken() {
      if (lines.isEmpty() && ended.isPresent()) {
        throw new BrokenStreamException(ended.get());
      }
      var taken = new ArrayList<String>();
      while (!lines.isEmpty() && taken.size() < AT_ONCE) {
        taken.add(lines.remove());
        chars -= taken.getLast().length();
      }
      notifyAll();
      return taken;
    }
  }
}
