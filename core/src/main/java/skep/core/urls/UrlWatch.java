package skep.core.urls;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import skep.core.urls.ReleaseEvidence.Interference;
import skep.core.urls.ReleaseEvidence.UrlEvidence;
import skep.core.urls.UrlTargets.UrlTarget;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.RouteOutcomes;
import skep.model.UrlCheck.UrlBaseline;

/// Gathers the evidence of one URL during one release, and paces the leader's requests. Each side
/// gets its requests one after the other, and so does each new task until its first good response.
public final class UrlWatch {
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

  /// A node's report has the requests of this time.
  private static final Duration REPORT_PERIOD = Duration.ofSeconds(2);

  private static final int BEFORE_MAX = 5;
  private static final String OLD = "old";
  private static final String NEW = "new";

  private UrlBaseline baseline;

  /// When each side or task last got a request, and when it got those that have no reply yet.
  private final TreeMap<String, Instant> askedAt = new TreeMap<>();

  private final TreeMap<String, TreeSet<Instant>> pending = new TreeMap<>();

  /// Ids of the tasks that have responded well, and for the others when they were first asked.
  private final TreeSet<String> answered = new TreeSet<>();

  private final TreeMap<String, Instant> silent = new TreeMap<>();

  private UrlSample before = UrlSample.NONE;
  private UrlSample old = UrlSample.NONE;
  private UrlSample probes = UrlSample.NONE;
  private UrlSample visits = UrlSample.NONE;
  private Optional<ProbeReply> lastBad = Optional.empty();
  private Optional<Instant> since = Optional.empty();
  private Interference interference = Interference.NONE;
  private Instant countedUntil = Instant.EPOCH;
  private Instant countsFrom = Instant.EPOCH;
  private Duration slowest = Duration.ZERO;

  /// The old tasks that served when the last request before the release was sent. Empty once one of
  /// them has left, because a late failure may then come from that.
  private Optional<List<String>> servedBefore = Optional.empty();

  private boolean isLimited;
  private boolean hasVisitors;
  private int turn;

  /// One request to send.
  ///
  /// @param onReply takes the reply and its time
  public record UrlProbe(
      Backend task,
      ProbeRequest request,
      Duration timeout,
      BiConsumer<ProbeReply, Instant> onReply) {}

  /// How the release stands around the URL.
  ///
  /// @param isOwn whether the release changes the URL's service
  /// @param oldTasks ids of the serving tasks that the release replaces, in all its services
  /// @param hasGap whether a service of the release has no task yet, or a dependency is down
  /// @param isStarting whether a service of the release awaits its first new task
  /// @param observedAt until then the requests keep their pace
  public record Surroundings(
      boolean isOwn,
      Collection<String> oldTasks,
      boolean hasGap,
      boolean isStarting,
      Instant observedAt) {}

  /// @param admitted ids of the tasks that already get visitors
  public UrlWatch(UrlBaseline baseline, Collection<String> admitted) {
    this.baseline = baseline;
    answered.addAll(admitted);
  }

  public UrlBaseline baseline() {
    return baseline;
  }

  /// The requests that show how the URL works before the release reaches it.
  ///
  /// @param isUntouched whether the release has neither started nor stopped a task yet
  /// @param isRequired whether the URL has to work, even if it does not now
  /// @param oldTasks as in [Surroundings]
  public List<UrlProbe> probeBefore(
      UrlTarget target,
      boolean isUntouched,
      boolean isRequired,
      Collection<String> oldTasks,
      Instant now) {
    servedBefore =
        isUntouched
            ? Optional.of(List.copyOf(oldTasks))
            : servedBefore.filter(oldTasks::containsAll);
    var due = new ArrayList<UrlProbe>();
    if (isUntouched && before.requests() < BEFORE_MAX) {
      ask(
          due,
          OLD,
          target,
          target.backends(),
          BEFORE_PAUSE,
          now,
          (reply, at) -> {
            if (reply.isGood() || servedBefore.isPresent()) {
              before = before.with(at, 1, reply.isGood() ? 0 : 1);
            }
            if (reply.isGood() && !isRequired) {
              baseline = baseline.asWorking();
            }
          });
    }
    return due;
  }

  /// The requests that are due once the new version runs.
  public List<UrlProbe> probe(UrlTarget target, Surroundings around, Instant now) {
    servedBefore = servedBefore.filter(around.oldTasks()::containsAll);
    var tasks =
        target.backends().stream().filter(it -> !around.oldTasks().contains(it.taskId())).toList();
    var oldTasks = target.backends().stream().filter(it -> !tasks.contains(it)).toList();
    silent.keySet().retainAll(tasks.stream().map(Backend::taskId).toList());
    follow(around, oldTasks.isEmpty() || !oldServesWell(), now);
    if (tasks.isEmpty()) {
      lastBad = Optional.of(new ProbeReply.NoConnection("no task runs"));
    }
    boolean isCalm = probes.trouble(0).isEmpty();
    boolean isIdle = isCalm && now.isAfter(around.observedAt()) && probes.requests() >= 20;
    boolean isStarting = probes.isEmpty() && lastBad.isPresent();
    var pause =
        isIdle ? IDLE_PAUSE : isLimited ? LIMITED_PAUSE : isStarting ? STARTING_PAUSE : PAUSE;
    var due = new ArrayList<UrlProbe>();
    var known = new ArrayList<Backend>();
    for (var task : tasks) {
      var id = task.taskId();
      if (!around.isOwn() || answered.contains(id)) {
        known.add(task);
      } else {
        silent.putIfAbsent(id, now);
        ask(
            due,
            id,
            target,
            List.of(task),
            STARTING_PAUSE,
            now,
            (reply, at) -> greeted(id, reply, at));
      }
    }
    ask(due, NEW, target, known, pause, now, this::replied);
    if (lastBad.isPresent() && (!isCalm || probes.isEmpty() || !silent.isEmpty())) {
      ask(
          due,
          OLD,
          target,
          oldTasks,
          isIdle ? STARTING_PAUSE : pause,
          now,
          (reply, at) -> old = old.with(at, 1, reply.isGood() ? 0 : 1));
    }
    return due;
  }

  /// The evidence begins again when an interference ends.
  private void follow(Surroundings around, boolean admitsAll, Instant now) {
    boolean areOldBad = baseline.isFailing() || (!around.isOwn() && before.failed() > 0);
    boolean hasGap = around.hasGap() || (admitsAll && lastBad.isPresent() && !silent.isEmpty());
    var last = interference;
    if (areOldBad && !around.oldTasks().isEmpty()) {
      interference = Interference.OLD_TASKS;
    } else {
      interference = hasGap || around.isStarting() ? Interference.OUTAGE : Interference.NONE;
    }
    if (hasGap
        || interference == Interference.OLD_TASKS
        || (since.isEmpty() && around.oldTasks().isEmpty())) {
      countsFrom = now.plus(REPORT_PERIOD);
    }
    if (since.isEmpty() || (last != Interference.NONE && interference != last)) {
      since = Optional.of(now);
      visits = UrlSample.NONE;
      if (probes.failed() > 0 || last == Interference.OLD_TASKS) {
        probes = UrlSample.NONE;
        lastBad = Optional.empty();
      }
    }
  }

  private void ask(
      List<UrlProbe> due,
      String key,
      UrlTarget target,
      List<Backend> tasks,
      Duration pause,
      Instant now,
      BiConsumer<ProbeReply, Instant> onReply) {
    var open = pending.computeIfAbsent(key, _ -> new TreeSet<>());
    var next = askedAt.getOrDefault(key, Instant.EPOCH).plus(open.isEmpty() ? pause : IDLE_PAUSE);
    if (tasks.isEmpty() || now.isBefore(next)) {
      return;
    }
    askedAt.put(key, now);
    open.add(now);
    turn += key.equals(OLD) ? 0 : 1;
    boolean isWeb = before.hasGoodResponse() || old.hasGoodResponse() || !probes.isEmpty();
    due.add(
        new UrlProbe(
            tasks.get(turn % tasks.size()),
            target.request(),
            isWeb ? LONG_TIMEOUT : target.requestTimeout(),
            (reply, at) -> {
              open.remove(now);
              if (reply.isGood() && Duration.between(now, at).compareTo(slowest) > 0) {
                slowest = Duration.between(now, at);
              }
              onReply.accept(reply, at);
            }));
  }

  /// The failures of a task before its first good response are part of its start.
  private void greeted(String taskId, ProbeReply reply, Instant at) {
    if (reply.isGood()) {
      answered.add(taskId);
      silent.remove(taskId);
      askedAt.putIfAbsent(NEW, askedAt.getOrDefault(taskId, at));
      replied(reply, at);
    } else {
      lastBad = Optional.of(reply);
    }
  }

  private void replied(ProbeReply reply, Instant at) {
    if (reply.isGood() || !probes.isEmpty()) {
      probes = probes.with(at, 1, reply.isGood() ? 0 : 1);
      isLimited |= reply instanceof ProbeReply.Status(int code, _) && (code == 429 || code == 503);
    }
    if (!reply.isGood()) {
      lastBad = Optional.of(reply);
    }
  }

  /// Takes the reports of the route's counters that are new.
  public void count(RouteOutcomes outcomes) {
    var from = countedUntil;
    var news =
        outcomes.reports().reversed().stream()
            .filter(it -> it.time().isAfter(from) && it.time().isAfter(since.orElseThrow()))
            .toList();
    if (news.isEmpty()) {
      return;
    }
    hasVisitors = true;
    countedUntil = news.getLast().time();
    if (!probes.isEmpty() && news.getFirst().time().isAfter(countsFrom)) {
      var sum = new UrlSample(news);
      visits = visits.with(countedUntil, sum.requests(), sum.failed());
    }
  }

  private boolean oldServesWell() {
    return old.last(2).failed() < 2;
  }

  /// Whether this URL lets a new task of its service have visitors.
  public boolean admits(UrlEvidence url, String taskId, Duration timeout, Instant now) {
    return answered.contains(taskId)
        || !oldServesWell()
        || (url.isExcused() && lastBad.isPresent() && !url.isPending())
        || (!probes.isEmpty() && !now.isBefore(silent.getOrDefault(taskId, now).plus(timeout)));
  }

  /// Call it after [#probe].
  ///
  /// @param hasOldTasks whether the URL's service has old tasks that may stay
  public UrlEvidence evidence(
      UrlTarget target,
      boolean isRequired,
      boolean isAlone,
      boolean hasOldTasks,
      boolean comparesVisits,
      Optional<String> takenPort,
      Instant now) {
    var usual = slowest.multipliedBy(2).plusSeconds(1);
    boolean isPending =
        probes.isEmpty()
            ? hasOldTasks && old.isEmpty()
            : pending.getOrDefault(NEW, new TreeSet<>()).lower(now.minus(usual)) != null;
    var silentSince =
        !hasOldTasks || oldServesWell()
            ? silent.values().stream().max(Instant::compareTo)
            : Optional.<Instant>empty();
    return new UrlEvidence(
        target,
        isRequired,
        isAlone,
        baseline,
        interference,
        since.orElseThrow(),
        before,
        old,
        probes,
        lastBad,
        isPending,
        silentSince,
        comparesVisits ? Optional.of(visits) : Optional.empty(),
        hasVisitors,
        takenPort);
  }
}
