package skep.core.urls;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import skep.core.urls.Surroundings.ReleaseStage;
import skep.core.urls.UrlTargets.UrlTarget;
import skep.core.urls.UrlWatch.ReplyHandler;
import skep.ingress.table.IngressTable.Backend;

/// Decides which task the leader asks for one URL, and when. The replies go to the [UrlWatch].
///
/// Each side gets its requests one after the other, and so does each new task until its first good
/// response.
public final class UrlPacer {
  private static final Duration PAUSE = Duration.ofMillis(240);
  private static final Duration STARTING_PAUSE = Duration.ofMillis(490);

  /// For the few requests between the start of a release and that of its first task.
  private static final Duration BEFORE_PAUSE = Duration.ofMillis(100);

  /// After a status by which a rate limit refuses requests.
  private static final Duration LIMITED_PAUSE = Duration.ofMillis(1_200);

  /// For a URL that has worked for a whole observation, as in a long canary, and after a request
  /// that hangs.
  private static final Duration IDLE_PAUSE = Duration.ofSeconds(5);

  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(30);

  /// The number of requests before a release. The working URLs of a service share it, so that the
  /// requests fit into the burst of a rate limit.
  private static final int BEFORE_MAX = 5;

  private static final String OLD = "old";
  private static final String NEW = "new";

  private final UrlWatch watch;
  private final TaskPacer pacer;

  /// When each side or task last got a request, and when it got those that have no reply yet.
  private final TreeMap<String, Instant> askedAt = new TreeMap<>();

  private final TreeMap<String, TreeSet<Instant>> pending = new TreeMap<>();

  /// The requests of each side so far, by which its tasks take turns.
  private final TreeMap<String, Integer> turns = new TreeMap<>();

  private Duration slowest = Duration.ZERO;

  /// One request to send.
  ///
  /// @param onReply takes the reply and its time
  public record UrlProbe(
      Backend task,
      ProbeRequest request,
      Duration timeout,
      BiConsumer<ProbeReply, Instant> onReply) {}

  public UrlPacer(UrlWatch watch, TaskPacer pacer) {
    this.watch = watch;
    this.pacer = pacer;
  }

  public UrlWatch watch() {
    return watch;
  }

  /// The requests that show how the URL works before the release reaches it.
  ///
  /// @param urls how many URLs its service has
  public List<UrlProbe> probeBefore(UrlTarget target, Surroundings around, int urls, Instant now) {
    var onReply = watch.followBefore(target, around, now);
    var before = watch.before();
    int wanted = before.hasGoodResponse() ? BEFORE_MAX / urls : BEFORE_MAX;
    return around.stage() == ReleaseStage.UNTOUCHED && before.requests() < wanted
        ? ask(OLD, target, target.backends(), BEFORE_PAUSE, now, onReply).stream().toList()
        : List.of();
  }

  /// The requests that are due once the new version runs.
  public List<UrlProbe> probe(UrlTarget target, Surroundings around, Instant now) {
    watch.follow(target, around, now);
    var tasks = around.newTasksOf(target);
    boolean isIdle = watch.isProven() && now.isAfter(around.observedAt());
    boolean isLimited = tasks.stream().map(Backend::taskId).anyMatch(pacer::isLimited);
    var busyPause = isLimited ? LIMITED_PAUSE : watch.isStarting() ? STARTING_PAUSE : PAUSE;
    var due = new ArrayList<UrlProbe>();
    var known = new ArrayList<Backend>();
    for (var task : tasks) {
      if (watch.isSilent(task.taskId())) {
        ask(task.taskId(), target, List.of(task), STARTING_PAUSE, now, this::greeted)
            .ifPresent(due::add);
      } else {
        known.add(task);
      }
    }
    ask(NEW, target, known, isIdle ? IDLE_PAUSE : busyPause, now, this::replied)
        .ifPresent(due::add);
    if (watch.needsComparison()) {
      var pause = isIdle ? STARTING_PAUSE : busyPause;
      ask(OLD, target, around.oldTasksOf(target), pause, now, (_, it, at) -> watch.addOld(it, at))
          .ifPresent(due::add);
    }
    return due;
  }

  /// Whether the new version has kept a request waiting for far longer than any good response took.
  public boolean isOverdue(Instant now) {
    var usual = slowest.multipliedBy(2).plusSeconds(1);
    return pending.getOrDefault(NEW, new TreeSet<>()).lower(now.minus(usual)) != null;
  }

  private Optional<UrlProbe> ask(
      String key,
      UrlTarget target,
      List<Backend> tasks,
      Duration pause,
      Instant now,
      ReplyHandler onReply) {
    var open = pending.computeIfAbsent(key, _ -> new TreeSet<>());
    var next = askedAt.getOrDefault(key, Instant.EPOCH).plus(open.isEmpty() ? pause : IDLE_PAUSE);
    if (tasks.isEmpty() || now.isBefore(next)) {
      return Optional.empty();
    }
    int nextTurn = turns.getOrDefault(key, 0) + 1;
    var task = tasks.get(nextTurn % tasks.size());
    var gap =
        pacer.isLimited(task.taskId())
            ? LIMITED_PAUSE
            : Collections.min(List.of(pause, STARTING_PAUSE));
    if (!pacer.takeTurn(task.taskId(), target.name(), gap, now)) {
      return Optional.empty();
    }
    askedAt.put(key, now);
    open.add(now);
    turns.put(key, nextTurn);
    return Optional.of(
        new UrlProbe(
            task,
            target.request(),
            watch.hasGoodResponse() ? LONG_TIMEOUT : target.requestTimeout(),
            (given, at) -> {
              open.remove(now);
              var reply =
                  key.equals(OLD)
                      ? watch.judgedOld(target.request(), given)
                      : watch.judgedNew(target.request(), given);
              if (reply.isGood() && Duration.between(now, at).compareTo(slowest) > 0) {
                slowest = Duration.between(now, at);
              }
              onReply.accept(task.taskId(), reply, at);
            }));
  }

  private void greeted(String taskId, ProbeReply reply, Instant at) {
    watch.addGreeting(taskId, reply);
    if (reply.isGood()) {
      askedAt.putIfAbsent(NEW, askedAt.getOrDefault(taskId, at));
      replied(taskId, reply, at);
    }
  }

  private void replied(String taskId, ProbeReply reply, Instant at) {
    watch.addNew(reply, at);
    boolean isRefusal =
        reply instanceof ProbeReply.Status status && (status.code() == 429 || status.code() == 503);
    if (isRefusal && !watch.isStarting()) {
      pacer.limit(taskId);
    }
  }
}
