package skep.cluster.containers;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.client.LogLine;
import skep.cluster.api.ApiResponse.LineSource;
import skep.ingress.RequestLog.LoggedRequest;
import skep.ingress.RequestSource;
import skep.model.ModelJson;
import skep.model.RouteSpec.Match;

/// This node's requests for routes: one {@link LogLine} each, then an `end` unless they are
/// followed.
final class RequestLogStream implements LineSource {
  private final RequestSource log;
  private final boolean isFollowing;
  private final Optional<Instant> since;
  private final Optional<Integer> tail;
  private final Match route;
  private long next;
  private boolean hasBegun;
  private boolean isEnded;
  private volatile boolean isClosed;

  /// @param query `follow`, `since`, `tail`, and `route`: a host, or a host with a path
  RequestLogStream(RequestSource log, SortedMap<String, String> query) {
    this.log = log;
    this.isFollowing = "1".equals(query.get("follow"));
    this.since = Optional.ofNullable(query.get("since")).map(Instant::parse);
    this.tail = Optional.ofNullable(query.get("tail")).map(Integer::valueOf);
    var name = query.getOrDefault("route", "*");
    int slash = name.indexOf('/');
    this.route =
        slash < 0
            ? new Match(name, "/")
            : new Match(name.substring(0, slash), name.substring(slash));
  }

  @Override
  public Optional<List<String>> next(Duration atMost) throws InterruptedException {
    if (isEnded || isClosed) {
      return Optional.empty();
    }
    var unseen = log.from(next, hasBegun && isFollowing ? atMost.toMillis() : 0);
    next = unseen.next();
    var wanted = new ArrayList<>(unseen.requests().stream().filter(this::isWanted).toList());
    var lines = new ArrayList<String>();
    if (hasBegun && unseen.missed() > 0) {
      var text = unseen.missed() + " requests came faster than they were read";
      var time = unseen.requests().getFirst().time();
      lines.add(ModelJson.write(LogLine.note(time, LogLine.GAP, "", "", text)));
    } else if (!hasBegun && tail.isPresent() && tail.get() < wanted.size()) {
      wanted.subList(0, wanted.size() - tail.get()).clear();
    }
    hasBegun = true;
    wanted.stream()
        .map(each -> ModelJson.write(LogLine.of(each.time(), each.taskId(), each.request())))
        .forEach(lines::add);
    if (!isFollowing) {
      isEnded = true;
      lines.add(ModelJson.write(LogLine.end(Instant.now(), List.of())));
    }
    return Optional.of(lines);
  }

  private boolean isWanted(LoggedRequest logged) {
    var request = logged.request();
    return since.stream().noneMatch(time -> logged.time().isBefore(time))
        && route.has(request.host(), request.path());
  }

  /// A waiting reader ends at its next poll.
  @Override
  public void close() {
    isClosed = true;
  }
}
