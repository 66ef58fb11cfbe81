package skep.core.urls;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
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

  /// For all URLs of a service that works, so that they fit into the burst of a rate limit.
  private static final int BEFORE_MAX = 5;

  private static final ProbeReply NO_TASK = new ProbeReply.NoConnection("no task runs");
  private static final String OLD = "old";
  private static final String NEW = "new";

  private final TaskPacer pacer;
  private UrlBaseline baseline;

  /// When each side or task last got a request, and when it got those that have no reply yet.
  private final TreeMap<String, Instant> askedAt = new TreeMap<>();

  private final TreeMap<String, TreeSet<Instant>> pending = new TreeMap<>();

  /// The requests of each side so far, by which its tasks take turns.
  private final TreeMap<String, Integer> turns = new TreeMap<>();

  /// Ids of the tasks that have responded well, and for the others when they were first asked.
  private final TreeSet<String> answered = new TreeSet<>();

  private final TreeMap<String, Instant> silent = new TreeMap<>();

  /// Ids of the silent tasks that fail in a way that is no sign of a start.
  private final TreeSet<String> started = new TreeSet<>();

  private UrlSample before = UrlSample.NONE;
  private UrlSample old = UrlSample.NONE;
  private UrlSample probes = UrlSample.NONE;
  private UrlSample visits = UrlSample.NONE;
  private Optional<ProbeReply> lastBad = Optional.empty();
  private Optional<ProbeReply> lastOldBad = Optional.empty();
  private Optional<Instant> since = Optional.empty();
  private Interference interference = Interference.NONE;
  private Instant countedUntil = Instant.EPOCH;
  private Instant countsFrom = Instant.EPOCH;
  private Duration slowest = Duration.ZERO;

  /// The old tasks that served when the last request before the release was sent. Empty once one of
  /// them has left, because a late failure may then come from that.
  private Optional<List<String>> servedBefore = Optional.empty();

  private boolean hasVisitors;

  /// One request to send.
  ///
  /// @param onReply takes the reply and its time
  public record UrlProbe(
      Backend task,
      ProbeRequest request,
      Duration timeout,
      BiConsumer<ProbeReply, Instant> onReply) {}

  private interface ReplyHandler {
    void accept(String taskId, ProbeReply reply, Instant at);
  }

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
  public UrlWatch(UrlBaseline baseline, Collection<String> admitted, TaskPacer pacer) {
    this.pacer = pacer;
    this.baseline = baseline;
    answered.addAll(admitted);
  }

  public UrlBaseline baseline() {
    return baseline;
  }

  /// The baseline with what the leader's requests have shown so far.
  ///
  /// @param isRolledOut whether only the new version serves
  public UrlBaseline measured(UrlTarget target, boolean isRolledOut) {
    var ofOld = wasDown() || !oldServesWell() ? lastOldBad : Optional.<ProbeReply>empty();
    var failure = isRolledOut ? lastBad.or(() -> ofOld) : ofOld;
    var text = failure.filter(reply -> !asSeen(target).isNoUrl(reply)).map(ProbeReply::text);
    boolean isUnasked = before.isEmpty() && old.isEmpty() && lastBad.isEmpty();
    // The first text stays, so that replies which differ cause no writes.
    baseline =
        baseline.withFailure(
            probes.isEmpty() && (text.isPresent() || isUnasked)
                ? baseline.failure().or(() -> text)
                : Optional.empty());
    return baseline.isFailing()
        ? baseline
        : baseline.withWasDown(wasDown() && lastOldBad.filter(target::isNoUrl).isEmpty());
  }

  private UrlTarget asSeen(UrlTarget target) {
    return lastOldBad.filter(_ -> probes.isEmpty()).map(target::after).orElse(target);
  }

  /// Without requests from before the release, as for a new leader, the stored baseline and the old
  /// tasks tell.
  private boolean wasDown() {
    if (before.hasGoodResponse() || old.hasGoodResponse()) {
      return false;
    }
    return !before.isEmpty() || baseline.wasDown() || (!oldServesWell() && !baseline.hasWorked());
  }

  /// The requests that show how the URL works before the release reaches it.
  ///
  /// @param isUntouched whether the release has neither started nor stopped a task yet
  /// @param isRequired whether the URL has to work, even if it does not now
  /// @param urls how many URLs its service has
  /// @param oldTasks as in [Surroundings]
  public List<UrlProbe> probeBefore(
      UrlTarget target,
      boolean isUntouched,
      boolean isRequired,
      int urls,
      Collection<String> oldTasks,
      Instant now) {
    servedBefore =
        isUntouched
            ? Optional.of(List.copyOf(oldTasks))
            : servedBefore.filter(oldTasks::containsAll);
    var due = new ArrayList<UrlProbe>();
    var leaving = List.copyOf(oldTasks);
    if (isUntouched
        && before.requests() < (before.hasGoodResponse() ? BEFORE_MAX / urls : BEFORE_MAX)) {
      ask(
          due,
          OLD,
          target,
          target.backends(),
          BEFORE_PAUSE,
          now,
          (taskId, reply, at) -> {
            // A request hangs from its start, but fails only long after the first task has left.
            boolean hasHung = reply instanceof ProbeReply.Silent && !leaving.contains(taskId);
            if (reply.isGood() || servedBefore.isPresent() || hasHung) {
              before = withOld(before, reply, at);
            }
            if (reply.isGood() && !isRequired) {
              baseline = baseline.asWorking();
            }
          });
    }
    return due;
  }

  /// The URL's service, which the release leaves alone, has no task to ask before the release.
  public void findNoTask(Instant now) {
    before = before.isEmpty() ? withOld(before, NO_TASK, now) : before;
  }

  private UrlSample withOld(UrlSample sample, ProbeReply reply, Instant at) {
    lastOldBad = reply.isGood() ? lastOldBad : Optional.of(reply);
    return sample.with(at, 1, reply.isGood() ? 0 : 1);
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
      lastBad = Optional.of(NO_TASK);
    }
    boolean isCalm = probes.trouble(0).isEmpty();
    boolean isIdle = isCalm && now.isAfter(around.observedAt()) && probes.requests() >= 20;
    boolean isStarting = probes.isEmpty() && lastBad.isPresent();
    boolean isLimited = tasks.stream().map(Backend::taskId).anyMatch(pacer::isLimited);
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
        ask(due, id, target, List.of(task), STARTING_PAUSE, now, this::greeted);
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
          (_, reply, at) -> old = withOld(old, reply, at));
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
      ReplyHandler onReply) {
    var open = pending.computeIfAbsent(key, _ -> new TreeSet<>());
    var next = askedAt.getOrDefault(key, Instant.EPOCH).plus(open.isEmpty() ? pause : IDLE_PAUSE);
    if (tasks.isEmpty() || now.isBefore(next)) {
      return;
    }
    int nextTurn = turns.getOrDefault(key, 0) + 1;
    var task = tasks.get(nextTurn % tasks.size());
    var gap =
        pacer.isLimited(task.taskId())
            ? LIMITED_PAUSE
            : Collections.min(List.of(pause, STARTING_PAUSE));
    if (!pacer.takeTurn(task.taskId(), target.name(), gap, now)) {
      return;
    }
    askedAt.put(key, now);
    open.add(now);
    turns.put(key, nextTurn);
    boolean isWeb = before.hasGoodResponse() || old.hasGoodResponse() || !probes.isEmpty();
    due.add(
        new UrlProbe(
            task,
            target.request(),
            isWeb ? LONG_TIMEOUT : target.requestTimeout(),
            (reply, at) -> {
              open.remove(now);
              if (reply.isGood() && Duration.between(now, at).compareTo(slowest) > 0) {
                slowest = Duration.between(now, at);
              }
              onReply.accept(task.taskId(), reply, at);
            }));
  }

  /// The failures of a task before its first good response are part of its start.
  private void greeted(String taskId, ProbeReply reply, Instant at) {
    if (reply.isGood()) {
      answered.add(taskId);
      silent.remove(taskId);
      askedAt.putIfAbsent(NEW, askedAt.getOrDefault(taskId, at));
      replied(taskId, reply, at);
    } else {
      if (reply.isServerError() || lastOldBad.equals(Optional.of(reply))) {
        started.add(taskId);
      }
      lastBad = Optional.of(reply);
    }
  }

  private void replied(String taskId, ProbeReply reply, Instant at) {
    if (reply.isGood() || !probes.isEmpty()) {
      probes = probes.with(at, 1, reply.isGood() ? 0 : 1);
      if (reply instanceof ProbeReply.Status(int code, _) && (code == 429 || code == 503)) {
        pacer.limit(taskId);
      }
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

  /// Whether this URL lets a new task of its service have visitors. Where the old tasks fail it
  /// too, they may still serve other pages, so a task that seems to be starting gets some time for
  /// that.
  public boolean admits(UrlEvidence url, String taskId, Duration timeout, Instant now) {
    var askedSince = silent.getOrDefault(taskId, now);
    var startTime = timeout.dividedBy(FirstResponseRule.ERROR_TIMEOUT_DIVISOR);
    boolean hasStarted = started.contains(taskId) || !now.isBefore(askedSince.plus(startTime));
    return answered.contains(taskId)
        || ((wasDown() || !oldServesWell()) && hasStarted)
        || (url.isExcused() && lastBad.isPresent() && !url.isPending())
        || (!probes.isEmpty() && !now.isBefore(askedSince.plus(timeout)));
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
      boolean isRolledOut,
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
        asSeen(target),
        isRequired,
        isAlone,
        measured(target, isRolledOut),
        interference,
        since.orElseThrow(),
        wasDown(),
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
