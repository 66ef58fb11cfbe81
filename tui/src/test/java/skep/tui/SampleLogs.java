package skep.tui;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import skep.protocol.LogLine;
import skep.protocol.LogPattern;
import skep.tui.logs.LogFetch;
import skep.tui.logs.LogScanner;
import skep.tui.logs.LogScanner.Request;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;

/// The log API of a swarm, without threads. As Docker does, it takes the tail of each task before
/// it applies the times.
public final class SampleLogs {
  /// In the order of time. Notes among them are sent only to those who follow.
  public final List<LogLine> lines = new ArrayList<>();

  /// Ids of the tasks of which only saved logs are left.
  public final Set<String> removed = new TreeSet<>();

  /// Names of the nodes that do not answer.
  public final Set<String> down = new TreeSet<>();

  public final List<Request> requests = new ArrayList<>();

  private final ArrayDeque<DashEvent> events = new ArrayDeque<>();
  private final Set<LogFetch> started = new HashSet<>();
  private Optional<Follower> follower = Optional.empty();
  private Optional<LogScanner> following = Optional.empty();

  private record Follower(LogFetch fetch, Request request, Predicate<List<LogLine>> taker) {}

  public SampleLogs(List<LogLine> lines) {
    this.lines.addAll(lines);
  }

  /// A line of a task, whose id is its name with `t-` before it.
  public static LogLine line(Instant time, String task, String text) {
    return line(time, task, "t-" + task, false, text);
  }

  public static LogLine line(Instant time, String task, String id, boolean isError, String text) {
    return LogLine.of(time, id, isError, text, false, false).of("m1", "m1", "", task);
  }

  /// The dashboard after the responses to all that it asks for.
  public DashModel served(DashModel model) {
    var now = model;
    for (int round = 0; round < 1000; round++) {
      var next = servedOnce(now);
      if (next.isEmpty()) {
        return now;
      }
      now = next.get();
    }
    throw new AssertionError("the dashboard keeps asking for lines");
  }

  /// The dashboard after the next response; empty if there is none.
  public Optional<DashModel> servedOnce(DashModel model) {
    for (var fetch :
        Stream.concat(model.logs().stream().stream(), model.logs().page().stream()).toList()) {
      if (started.add(fetch)) {
        var scanner =
            new LogScanner(
                fetch,
                (request, taker) -> read(fetch, request, taker),
                batch -> events.add(new DashEvent.Logged(fetch, batch)));
        following = fetch.part() instanceof LogFetch.Follow ? Optional.of(scanner) : following;
        run(scanner);
      }
    }
    return Optional.ofNullable(events.poll()).map(event -> SampleSwarm.after(model, event));
  }

  /// Tasks write more lines.
  public void write(List<LogLine> more) {
    lines.addAll(more);
    follower.ifPresent(it -> send(selected(it.fetch(), it.request(), more), it.taker()));
  }

  /// The stream breaks, tasks write more lines, and the stream is opened again.
  public void reconnect(List<LogLine> meanwhile) {
    lines.addAll(meanwhile);
    following.ifPresent(SampleLogs::run);
  }

  private static void run(LogScanner scanner) {
    try {
      scanner.run();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private void read(LogFetch fetch, Request request, Predicate<List<LogLine>> taker) {
    requests.add(request);
    var left = new HashMap<String, Integer>();
    var tails = new ArrayList<LogLine>();
    for (var line : lines.reversed()) {
      if (request.tail() < 0 || left.merge(line.taskId(), 1, Integer::sum) <= request.tail()) {
        tails.add(line);
      }
    }
    var response = new ArrayList<LogLine>();
    if (request.withSaved()) {
      response.add(LogLine.note(SampleRecord.BEGIN, LogLine.BEGIN, "", "", ""));
    }
    response.addAll(selected(fetch, request, tails.reversed()));
    down.forEach(node ->
        response.add(LogLine.note(SampleSwarm.NOW, LogLine.GAP, node, node, "the node is down")));
    if (request.isFollowing()) {
      follower = Optional.of(new Follower(fetch, request, taker));
    } else {
      response.add(LogLine.end(SampleSwarm.NOW, List.of()));
    }
    send(response, taker);
  }

  private List<LogLine> selected(LogFetch fetch, Request request, List<LogLine> all) {
    var subject = fetch.subject().narrowed(fetch.filter());
    var pattern = LogPattern.of(subject.pattern());
    boolean isOfOne = !subject.equals(fetch.subject());
    return all.stream()
        .filter(
            line -> !line.time().isBefore(request.since()) && !line.time().isAfter(request.until()))
        .filter(line -> line.isWritten() || request.isFollowing())
        .filter(line -> request.withSaved() || !removed.contains(line.taskId()))
        .filter(line -> !isOfOne || line.taskId().equals(subject.about().id()))
        .filter(line -> subject.pattern().isEmpty() || pattern.isIn(line))
        .toList();
  }

  private static void send(List<LogLine> response, Predicate<List<LogLine>> taker) {
    int from = 0;
    while (taker.test(response.subList(from, Math.min(from + 2000, response.size())))
        && from + 2000 < response.size()) {
      from += 2000;
    }
  }

  /// Lines as nginx, PostgreSQL, a Java service and a Node.js service write them.
  public static List<LogLine> ofShop() {
    var text =
        """
        db.1 E 2026-01-01 14:02:01.114 UTC [27] LOG:  checkpoint starting: time
        web.1 O 192.0.2.7 - - [01/Jan/2026:14:02:02 +0000] "GET / HTTP/1.1" 200 615 "-" "curl/8.5.0"
        web.2 O 192.0.2.9 - - [01/Jan/2026:14:02:03 +0000] "GET /error.css HTTP/1.1" 200 512 "-" "Mozilla/5.0"
        api.2 O {"level":30,"time":1767276124000,"pid":1,"msg":"order accepted","order":4711,"user":{"id":7,"plan":"pro"}}
        api.3 O Downloading  10%\r\033[2KDownloading  55%\r\033[2KDownloading 100% \033[32mdone\033[0m
        db.1 E 2026-01-01 14:02:06.532 UTC [61] ERROR:  duplicate key value violates unique constraint "orders_pkey"
        db.1 E 2026-01-01 14:02:06.532 UTC [61] DETAIL:  Key (id)=(4711) already exists.
        db.1 E 2026-01-01 14:02:06.532 UTC [61] STATEMENT:  INSERT INTO orders (id, total) VALUES ($1, $2)
        api.1 O \033[2m14:02:09.540\033[0m \033[31mERROR\033[0m \033[35m1\033[0m --- [exec-4] \033[36mcom.example.OrderController\033[0m : order failed
        api.1 O org.postgresql.util.PSQLException: duplicate key value violates unique constraint
        web.1 O 192.0.2.7 - - [01/Jan/2026:14:02:11 +0000] "GET /cart HTTP/1.1" 200 1932 "-" "curl/8.5.0"
        api.1 O \tat org.postgresql.jdbc.PgStatement.execute(PgStatement.java:434)
        api.1 O \tat com.example.OrderStore.add(OrderStore.java:88)
        api.1 O \t... 41 more
        web.2 E 2026/01/01 14:02:15 [error] 29#29: *81 connect() failed (111: Connection refused) while connecting to upstream, client: 192.0.2.9
        web.2 O 192.0.2.9 - - [01/Jan/2026:14:02:16 +0000] "POST /orders HTTP/1.1" 502 157 "-" "Mozilla/5.0"
        api.2 O {"level":50,"time":1767276137000,"msg":"payment failed","err":{"type":"Error","stack":"Error: timeout\\n    at pay (/app/pay.js:12:9)"}}
        api.2 O {"level":40,"time":1767276138000,"msg":"retrying","attempt":2}
        api.1 O \033[2m14:02:19.002\033[0m \033[32m INFO\033[0m \033[35m1\033[0m --- [exec-5] \033[36mcom.example.OrderController\033[0m : no error this time
        db.1 E 2026-01-01 14:02:20.220 UTC [27] LOG:  checkpoint complete: wrote 12 buffers (0.1%)
        """;
    var lines = new ArrayList<LogLine>();
    for (var row : text.split("\n", -1)) {
      var parts = row.split(" ", 3);
      if (parts.length == 3) {
        var time = SampleSwarm.NOW.minusSeconds(81L - lines.size());
        lines.add(line(time, parts[0], "t-" + parts[0], parts[1].equals("E"), parts[2]));
      }
    }
    return lines;
  }
}
