package skep.tui.logs;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import skep.protocol.LogLine;
import skep.protocol.LogPattern;

/// Reads the lines of one [LogFetch] through the log API. For one thread.
///
/// The API takes the `tail` of each task before it applies `until`, as Docker does. So it cannot
/// return the lines before a time by their number, and earlier pages are read by ranges of time.
public final class LogScanner {
  /// How many of the last lines of each task a search scans at first.
  public static final int SEARCHED = 2000;

  static final int PAGE_LINES = 1000;

  /// A line may arrive this much later than a newer one of another node.
  static final Duration LATENESS = Duration.ofSeconds(2);

  private static final int TAIL = 200;
  private static final int PREVIEW_TAIL = 15;
  private static final long PAGE_BYTES = LogWindow.BYTES / 8;

  /// A range that had no lines is followed by one that is this many times longer.
  private static final int GROWTH = 16;

  /// A page ends after this many hidden lines, so that rare matches are shown as they are found.
  private static final int SCANNED_MAX = 50_000;

  /// A stack trace is written within this time.
  private static final Duration TRACE = Duration.ofSeconds(1);

  /// A container's two streams get their times separately, and so are not quite in order.
  private static final Duration JITTER = Duration.ofMillis(50);

  private static final int TIMES_COUNTED = 4096;

  /// The parameters of one request.
  ///
  /// @param since included; [Instant#EPOCH]: no limit
  /// @param until included; [Instant#MAX]: no limit
  /// @param tail lines of each task; -1: all
  /// @param withSaved whether removed tasks are included
  public record Request(
      Instant since, Instant until, int tail, boolean withSaved, boolean isFollowing) {}

  /// The log API.
  public interface Api {
    /// Passes on the response in bunches, until it ends or `taker` returns false. A bunch is empty
    /// after a time without lines.
    void read(Request request, Predicate<List<LogLine>> taker) throws InterruptedException;
  }

  private final LogFetch fetch;
  private final Api api;
  private final Consumer<LogBatch> out;

  /// The last note of each node, which a stream repeats whenever it is opened again.
  private final Map<String, String> lastNotes = new TreeMap<>();

  private Optional<Request> following = Optional.empty();
  private LineId streamedFrom = LineId.FIRST;

  /// The first batch waits for this line, so that the view opens on the last lines.
  private LineId backlogEnd = LineId.FIRST;

  private Instant founded = Instant.EPOCH;

  public LogScanner(LogFetch fetch, Api api, Consumer<LogBatch> out) {
    this.fetch = fetch;
    this.api = api;
    this.out = out;
  }

  static int tail(LogSubject subject) {
    if (!subject.pattern().isEmpty()) {
      return SEARCHED;
    }
    return subject.use() == LogSubject.Use.PREVIEW ? PREVIEW_TAIL : TAIL;
  }

  /// Reads the page, or follows until the stream ends. After a failure, and after the end of a
  /// stream, another call goes on where this one has stopped.
  public void run() throws InterruptedException {
    switch (fetch.part()) {
      case LogFetch.Follow(var since) -> {
        if (following.isEmpty()) {
          following = Optional.of(since.isPresent() ? resumed(since.get()) : opening());
        }
        follow(following.orElseThrow());
      }
      case LogFetch.Before part -> out.accept(before(part));
      case LogFetch.After part -> out.accept(after(part));
    }
  }

  private boolean isView() {
    return fetch.subject().use() == LogSubject.Use.VIEW;
  }

  private Request resumed(Instant since) {
    return new Request(since, Instant.MAX, -1, isView(), true);
  }

  /// The last lines of a quiet task reach further back than those of a busy one. So the view first
  /// finds the time since which no line is missing, and then follows from there.
  private Request opening() throws InterruptedException {
    int tail = tail(fetch.subject());
    if (!isView() || tail == SEARCHED) {
      return new Request(Instant.EPOCH, Instant.MAX, tail, isView(), true);
    }
    var firsts = new TreeMap<String, Instant>();
    var counts = new TreeMap<String, Integer>();
    var page = new Page(PAGE_LINES);
    var pass = new Pass(page::addLatest);
    api.read(
        new Request(Instant.EPOCH, Instant.MAX, tail, false, false),
        lines -> {
          for (var line : lines) {
            pass.take(line);
            if (line.isWritten()) {
              firsts.putIfAbsent(line.taskId(), line.time());
              if (counts.merge(line.taskId(), 1, Integer::sum) == tail) {
                page.cutBefore(LineId.at(firsts.get(line.taskId()).plusNanos(1)));
              }
            }
          }
          return true;
        });
    var start = firsts.values().stream().min(Comparator.naturalOrder());
    streamedFrom = page.from.orLater(LineId.at(start.orElse(pass.endedAt.minusSeconds(60))));
    backlogEnd = pass.last;
    // The tail spares Docker reading its whole file. What it cuts would not fit into the window.
    return new Request(streamedFrom.time(), Instant.MAX, LogWindow.LINES + 1, true, true);
  }

  private void follow(Request request) throws InterruptedException {
    var entries = new ArrayList<LogEntry>();
    var pass = new Pass(entries::add);
    var isReported = new boolean[1];
    var awaited = LineId.at(backlogEnd.time());
    backlogEnd = LineId.FIRST;
    api.read(
        request,
        lines -> {
          lines.forEach(pass::take);
          for (var note : pass.notes) {
            var said = note.stream() + note.text();
            if (note.stream().equals(LogLine.BEGIN)
                || !said.equals(lastNotes.put(note.node(), said))) {
              entries.add(LogEntry.note(note.time(), note));
            }
          }
          pass.notes.clear();
          boolean isUnderWay = !lines.isEmpty() && pass.endedAt.equals(Instant.EPOCH);
          if (isUnderWay && pass.last.isBefore(awaited) && entries.size() < PAGE_LINES) {
            return true;
          }
          if (!pass.last.equals(LineId.FIRST)) {
            following = Optional.of(resumed(pass.last.time().minus(LATENESS)));
          }
          if (!entries.isEmpty() || !isReported[0]) {
            out.accept(LogBatch.followed(List.copyOf(entries), streamedFrom));
          }
          isReported[0] = true;
          entries.clear();
          return true;
        });
  }

  private LogBatch before(LogFetch.Before part) throws InterruptedException {
    var edge = part.edge();
    for (var span = part.span(); ; span = span.multipliedBy(GROWTH)) {
      var since = edge.time().minus(span);
      var page = new Page(part.wanted().isEmpty() ? PAGE_LINES : 1);
      page.cutBefore(since.isAfter(founded) ? LineId.at(since) : LineId.FIRST);
      var pass = new Pass(entry -> page.add(entry, entry.id().isBefore(edge), page::addLatest));
      pass.read(new Request(warmUp(page.from.time()), part.until(), -1, true, false), () -> true);
      if (!page.lines.isEmpty() || page.from.equals(LineId.FIRST)) {
        var top = page.lines.isEmpty() ? edge.time().minusNanos(1) : page.lines.firstKey().time();
        var from = page.from.orEarlier(edge);
        return new LogBatch(
            page.with(pass.notes, top.isAfter(from.time()) ? top : from.time().plusNanos(1)),
            from,
            edge,
            false,
            "");
      }
    }
  }

  private LogBatch after(LogFetch.After part) throws InterruptedException {
    var edge = part.edge();
    var page = new Page(part.wanted().isEmpty() ? PAGE_LINES : 1);
    var pass = new Pass(entry -> page.add(entry, !entry.id().isBefore(edge), page::addEarliest));
    BooleanSupplier goesOn =
        () -> !page.isFull() && (page.lines.isEmpty() || pass.hidden < SCANNED_MAX);
    pass.read(new Request(warmUp(part.since()), Instant.MAX, -1, true, false), goesOn);
    boolean isEnd = goesOn.getAsBoolean();
    if (!isEnd && part.wanted().isEmpty()) {
      // Notes about nodes come at the end of a response, so a request without lines fetches them.
      pass.read(new Request(edge.time(), edge.time().plusNanos(1), 0, true, false), () -> true);
    }
    var to = isEnd ? edge.orLater(pass.last) : page.lastAdded.next();
    var top = page.lines.isEmpty() ? edge : page.lines.firstKey();
    var time = LineId.at(top.time()).isBefore(edge) ? top.time().plusNanos(1) : top.time();
    return new LogBatch(page.with(pass.notes, time), edge, to, isEnd, "");
  }

  /// Reading begins a little earlier, so that a stack trace is not taken without its first line.
  private Instant warmUp(Instant since) {
    var earlier = since.minus(fetch.filter().isTroubles() ? TRACE : JITTER);
    return earlier.isAfter(Instant.EPOCH) ? earlier : Instant.EPOCH;
  }

  /// Numbers and filters the lines of one response.
  private final class Pass {
    private final Consumer<LogEntry> sieve;
    private final LinkedHashMap<LineId, Integer> counts = new LinkedHashMap<>();
    final List<LogLine> notes = new ArrayList<>();
    LineId last = LineId.FIRST;
    Instant endedAt = Instant.EPOCH;

    /// Number of lines that the filter has hidden.
    long hidden;

    Pass(Consumer<LogEntry> shown) {
      sieve =
          fetch
              .filter()
              .before(entry -> {
                hidden--;
                shown.accept(entry);
              });
    }

    void read(Request request, BooleanSupplier goesOn) throws InterruptedException {
      api.read(
          request,
          lines -> {
            for (var line : lines) {
              take(line);
              if (!goesOn.getAsBoolean()) {
                return false;
              }
            }
            return true;
          });
    }

    void take(LogLine line) {
      if (line.isWritten()) {
        int sequence = counts.merge(new LineId(line.time(), line.taskId(), 0), 1, Integer::sum);
        if (counts.size() > TIMES_COUNTED) {
          counts.pollFirstEntry();
        }
        var id = new LineId(line.time(), line.taskId(), sequence);
        last = last.orLater(id);
        hidden++;
        sieve.accept(LogEntry.of(id, line));
      } else if (line.stream().equals(LogLine.END)) {
        endedAt = line.time();
      } else if (line.stream().equals(LogLine.BEGIN) && line.node().isEmpty()) {
        founded = line.time();
      } else {
        notes.add(line);
      }
    }
  }

  /// The lines of a page, within its limits.
  private final class Page {
    private final int limit;
    private final Optional<LogPattern> wanted =
        Optional.of(fetch.part().wanted()).filter(it -> !it.isEmpty()).map(LogPattern::of);

    /// The last lines on the known side of the edge, which the window may lack.
    private final ArrayDeque<LogEntry> overlap = new ArrayDeque<>();

    private long bytes;
    final TreeMap<LineId, LogEntry> lines = new TreeMap<>();
    LineId from = LineId.FIRST;
    LineId lastAdded = LineId.FIRST;

    Page(int limit) {
      this.limit = limit;
    }

    void add(LogEntry entry, boolean isNew, Consumer<LogEntry> adder) {
      if (isNew && (wanted.isEmpty() || LogFilter.isIn(wanted.get(), entry.text()))) {
        adder.accept(entry);
      } else if (wanted.isEmpty()) {
        overlap.add(entry);
        if (overlap.size() > LogWindow.NEAR) {
          overlap.remove();
        }
      }
    }

    void addEarliest(LogEntry entry) {
      lines.put(entry.id(), entry);
      bytes += entry.bytes();
      lastAdded = entry.id();
    }

    /// Drops the earliest lines of a page that is too large.
    void addLatest(LogEntry entry) {
      if (!entry.id().isBefore(from)) {
        addEarliest(entry);
      }
      while (lines.size() > limit || bytes > PAGE_BYTES) {
        cutBefore(lines.firstKey().next());
      }
    }

    void cutBefore(LineId id) {
      from = from.orLater(id);
      while (!lines.isEmpty() && lines.firstKey().isBefore(from)) {
        bytes -= lines.pollFirstEntry().getValue().bytes();
      }
    }

    boolean isFull() {
      return lines.size() >= limit || bytes > PAGE_BYTES;
    }

    /// @param top the time for notes about nodes, whose own time is that of the request
    List<LogEntry> with(List<LogLine> notes, Instant top) {
      var entries = new ArrayList<>(lines.values());
      if (wanted.isEmpty()) {
        entries.addAll(overlap);
        for (var note : notes) {
          entries.add(LogEntry.note(note.stream().equals(LogLine.BEGIN) ? note.time() : top, note));
        }
      }
      return entries;
    }
  }
}
