package skep.cluster.api;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.model.Limits;
import skep.protocol.LogLine;
import skep.protocol.LogPattern;

/// Options of a logs request, as in Docker.
///
/// @param tail lines of each task or node; empty: all
/// @param pattern that lines must match; empty: all lines
/// @param route a host name, perhaps with a path, whose requests are wanted; `*`: all; empty: the
///   logs of tasks are
/// @param saved the logs of removed tasks that are wanted too
public record LogQuery(
    boolean isFollowing,
    Optional<Instant> since,
    Optional<Instant> until,
    Optional<Integer> tail,
    boolean withOut,
    boolean withErr,
    Optional<LogPattern> pattern,
    Optional<String> route,
    Optional<LogSelector> saved) {

  /// Longest wait for a silent source in a search of saved logs, which may find nothing for long.
  public static final Duration SEARCH_MERGE_DELAY = Duration.ofMinutes(1);

  /// Larger numbers do not fit into an Instant.
  private static final Pattern SECONDS = Pattern.compile("[0-9]{1,10}(\\.[0-9]{0,9})?");

  public static LogQuery of(Call call) {
    boolean withOut = call.flag("stdout");
    boolean withErr = call.flag("stderr");
    if (!withOut && !withErr) {
      throw new ControlException(
          Kind.INVALID, "Bad parameters: you must choose at least one stream");
    }
    return new LogQuery(
        call.flag("follow"),
        call.request().query("since").flatMap(LogQuery::time),
        call.request().query("until").flatMap(LogQuery::time),
        call.request().query("tail").flatMap(LogQuery::tail),
        withOut,
        withErr,
        call.request().query("match").filter(text -> !text.isEmpty()).map(LogQuery::pattern),
        Optional.empty(),
        LogSelector.of(call));
  }

  public static LogQuery ofRequests(Call call) {
    return new LogQuery(
        call.flag("follow"),
        call.request().query("since").flatMap(LogQuery::time),
        Optional.empty(),
        call.request().query("tail").flatMap(LogQuery::tail),
        false,
        false,
        Optional.empty(),
        call.request().query("route").or(() -> Optional.of("*")),
        Optional.empty());
  }

  /// Seconds since 1970, with a fraction. Docker's client sends `0` or nothing for no limit.
  public static Optional<Instant> time(String text) {
    if (text.isBlank() || text.equals("0")) {
      return Optional.empty();
    }
    if (!SECONDS.matcher(text).matches()) {
      throw new ControlException(
          Kind.INVALID,
          "invalid value '%s': not a time in seconds since 1970".formatted(Limits.shortened(text)));
    }
    var seconds = new BigDecimal(text);
    long whole = seconds.longValue();
    long nanos = seconds.subtract(BigDecimal.valueOf(whole)).movePointRight(9).longValue();
    return Optional.of(Instant.ofEpochSecond(whole, nanos));
  }

  private static LogPattern pattern(String text) {
    try {
      return LogPattern.of(text);
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, String.valueOf(e.getMessage()));
    }
  }

  private static Optional<Integer> tail(String text) {
    if (text.isEmpty() || text.equals("all")) {
      return Optional.empty();
    }
    if (!text.matches("\\d{1,9}")) {
      throw new ControlException(Kind.INVALID, "tail value must be a positive integer or \"all\"");
    }
    return Optional.of(Integer.valueOf(text));
  }

  /// A part that a pattern has selected stands alone, because its neighbours may be left out.
  public LogLine shown(LogLine line) {
    return pattern.isPresent() && line.isPartial()
        ? LogLine.of(
                line.time(),
                line.taskId(),
                line.stream().equals(LogLine.ERR),
                line.text(),
                line.isBase64(),
                false)
            .of(line.nodeId(), line.node(), line.serviceId(), line.task())
        : line;
  }

  /// The path of the request to a node.
  public String path() {
    return route.isPresent() ? "/local/requests" : "/local/logs";
  }

  /// The query for a node.
  public SortedMap<String, String> of(Iterable<String> tasks, Optional<Instant> from) {
    var query = new TreeMap<String, String>();
    query.put("follow", isFollowing ? "1" : "0");
    if (route.isPresent()) {
      query.put("route", route.get());
    } else {
      query.put("tasks", String.join(",", tasks));
      query.put("stdout", withOut ? "1" : "0");
      query.put("stderr", withErr ? "1" : "0");
      pattern.ifPresent(wanted -> query.put("match", wanted.pattern().pattern()));
    }
    from.or(() -> since).ifPresent(time -> query.put("since", time.toString()));
    until.ifPresent(time -> query.put("until", time.toString()));
    if (from.isEmpty()) {
      tail.ifPresent(lines -> query.put("tail", String.valueOf(lines)));
    }
    return query;
  }
}
