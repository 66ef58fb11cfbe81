package skep.core.urls;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.core.urls.ReleaseEvidence.Interference;
import skep.core.urls.ReleaseEvidence.UrlEvidence;
import skep.core.urls.Surroundings.ReleaseStage;
import skep.core.urls.Surroundings.TaskCoverage;
import skep.core.urls.UrlTargets.UrlTarget;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.RouteOutcomes;
import skep.model.CanaryCounts;
import skep.model.UrlCheck.UrlBaseline;
import skep.model.UrlCheck.UrlResponse;

/// Gathers the evidence of one URL during one release: what the replies to the requests of its
/// [UrlPacer] have shown, and the route's counters.
public final class UrlWatch {
  /// A node's report has the requests of this time.
  private static final Duration REPORT_PERIOD = Duration.ofSeconds(2);

  private static final ProbeReply NO_TASK = new ProbeReply.NoConnection("no task runs");

  private final boolean isRollback;
  private UrlBaseline baseline;

  /// The latest good response of the new version.
  private Optional<UrlResponse> response = Optional.empty();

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

  /// The old tasks that served when the last request before the release was sent. Empty once one of
  /// them has left, because a late failure may then come from that.
  private Optional<List<String>> servedBefore = Optional.empty();

  private boolean hasLateFailure;
  private boolean hasVisitors;

  /// Whether the new version has replaced all old tasks of the URL's service.
  private boolean servesAlone;

  interface ReplyHandler {
    void accept(String taskId, ProbeReply reply, Instant at);
  }

  /// @param admitted ids of the tasks that already get visitors
  public UrlWatch(UrlBaseline baseline, Collection<String> admitted, boolean isRollback) {
    this.isRollback = isRollback;
    this.baseline = baseline;
    answered.addAll(admitted);
  }

  /// Returns the baseline of a URL that works again. An outage that no release has caused says
  /// nothing about later releases.
  public static UrlBaseline recovered(UrlBaseline baseline) {
    return baseline
        .withFailure(Optional.empty())
        .withFailsProbes(baseline.failsProbes() && !baseline.wasDown())
        .withWasDown(false);
  }

  /// The baseline with what the leader's requests have shown so far.
  public UrlBaseline measured(UrlTarget target, ReleaseStage stage) {
    var ofOld = wasDown() || !oldServesWell() ? lastOldBad : Optional.<ProbeReply>empty();
    boolean isOfNew =
        stage == ReleaseStage.ROLLED_OUT
            || (servesAlone && lastBad.filter(ProbeReply::isLasting).isPresent());
    var failure = isOfNew ? lastBad.or(() -> ofOld) : ofOld;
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

  /// Returns the baseline that later releases use if this release succeeds.
  public UrlBaseline succeeded(UrlTarget target) {
    return measured(target, ReleaseStage.ROLLED_OUT).withResponse(response.or(baseline::response));
  }

  /// Judges the reply of an old task. The old tasks run the last good release, unless a failed
  /// release was left running. Their status therefore stands in for a baseline response that is not
  /// stored.
  ProbeReply judgedOld(ProbeRequest request, ProbeReply reply) {
    var seen = baseline.withResponse(goodResponse(request, reply));
    if (!baseline.isFailing() && !request.hadNoError(baseline) && request.hadNoError(seen)) {
      baseline = seen;
    }
    return request.judged(reply, !isRollback && request.hadNoError(baseline));
  }

  /// Judges the reply of a task of the new version. In a rollback, the reply is not compared with
  /// the baseline, because the earlier version may have had any status.
  ProbeReply judgedNew(ProbeRequest request, ProbeReply reply) {
    var judged = request.judged(reply, isRollback ? Optional.empty() : Optional.of(baseline));
    response = goodResponse(request, judged).or(() -> response);
    return judged;
  }

  /// Returns the response to keep as a baseline, if the reply is good. Status 429 comes from a rate
  /// limit and says nothing about the URL.
  private static Optional<UrlResponse> goodResponse(ProbeRequest request, ProbeReply reply) {
    return reply instanceof ProbeReply.Status status && status.isGood() && status.code() != 429
        ? Optional.of(new UrlResponse(request.path(), status.code()))
        : Optional.empty();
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

  private boolean isRequired(UrlTarget target, Surroundings around) {
    return around.requiredUrls().contains(target.name()) || baseline.isFailing();
  }

  /// Follows a release that has not reached the URL yet.
  ///
  /// @return the handler for the reply to a request that is sent now
  ReplyHandler followBefore(UrlTarget target, Surroundings around, Instant now) {
    var leaving = List.copyOf(around.oldTasks());
    boolean isUntouched = around.stage() == ReleaseStage.UNTOUCHED;
    servedBefore = isUntouched ? Optional.of(leaving) : servedBefore.filter(leaving::containsAll);
    if (isUntouched && !around.changes(target) && target.backends().isEmpty() && before.isEmpty()) {
      before = withOld(before, NO_TASK, now);
    }
    boolean isRequired = isRequired(target, around);
    return (taskId, reply, at) -> {
      // A request hangs from its start, but fails only long after the first task has left.
      boolean hasHung = reply instanceof ProbeReply.Silent && !leaving.contains(taskId);
      if (reply.isGood() || servedBefore.isPresent() || hasHung) {
        before = withOld(before, reply, at);
      } else {
        hasLateFailure = true;
      }
      if (reply.isGood() && baseline.wasDown()) {
        baseline = recovered(baseline);
      }
      if (reply.isGood()
          && (!isRequired || (baseline.response().isPresent() && !baseline.isFailing()))) {
        baseline = baseline.asWorking();
      }
    };
  }

  private UrlSample withOld(UrlSample sample, ProbeReply reply, Instant at) {
    lastOldBad = reply.isGood() ? lastOldBad : Optional.of(reply);
    return sample.with(at, 1, reply.isGood() ? 0 : 1);
  }

  /// Follows a release whose new version runs.
  void follow(UrlTarget target, Surroundings around, Instant now) {
    servedBefore = servedBefore.filter(around.oldTasks()::containsAll);
    var tasks = around.newTasksOf(target).stream().map(Backend::taskId).toList();
    silent.keySet().retainAll(tasks);
    servesAlone = around.changes(target) && around.oldTasksOf(target).isEmpty();
    followInterference(target, around, now);
    if (tasks.isEmpty()) {
      lastBad = Optional.of(NO_TASK);
    }
    if (around.changes(target)) {
      tasks.stream()
          .filter(id -> !answered.contains(id))
          .forEach(id -> silent.putIfAbsent(id, now));
    }
  }

  /// The evidence begins again when an interference ends.
  private void followInterference(UrlTarget target, Surroundings around, Instant now) {
    boolean areOldBad = baseline.isFailing() || (!around.changes(target) && before.failed() > 0);
    boolean admitsAll = around.oldTasksOf(target).isEmpty() || !oldServesWell();
    boolean hasGap =
        around.coverage() == TaskCoverage.GAP
            || (admitsAll && lastBad.isPresent() && !silent.isEmpty());
    var last = interference;
    if (areOldBad && !around.oldTasks().isEmpty()) {
      interference = Interference.OLD_TASKS;
    } else {
      interference =
          hasGap || around.coverage() == TaskCoverage.STARTING
              ? Interference.OUTAGE
              : Interference.NONE;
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

  /// Takes the reply of a task that has given no good response yet. Its failures are part of its
  /// start.
  void addGreeting(String taskId, ProbeReply reply) {
    if (reply.isGood()) {
      answered.add(taskId);
      silent.remove(taskId);
    } else {
      if (reply.isLasting() || lastOldBad.equals(Optional.of(reply))) {
        started.add(taskId);
      }
      lastBad = Optional.of(reply);
    }
  }

  void addNew(ProbeReply reply, Instant at) {
    if (reply.isGood() || !probes.isEmpty()) {
      probes = probes.with(at, 1, reply.isGood() ? 0 : 1);
    }
    if (!reply.isGood()) {
      lastBad = Optional.of(reply);
    }
  }

  void addOld(ProbeReply reply, Instant at) {
    old = withOld(old, reply, at);
  }

  UrlSample before() {
    return before;
  }

  /// Whether the new task has given no good response yet.
  boolean isSilent(String taskId) {
    return silent.containsKey(taskId);
  }

  /// Whether the new version has only failed so far.
  boolean isStarting() {
    return probes.isEmpty() && lastBad.isPresent();
  }

  /// Whether the new version has had many requests, and does not fail now.
  boolean isProven() {
    return probes.trouble(0).isEmpty() && probes.requests() >= 20;
  }

  /// Whether the new version fails, so that the replies of the old tasks matter.
  boolean needsComparison() {
    return lastBad.isPresent()
        && (!probes.trouble(0).isEmpty() || probes.isEmpty() || !silent.isEmpty());
  }

  /// Whether any version has responded well, which shows that the port speaks HTTP.
  boolean hasGoodResponse() {
    return before.hasGoodResponse() || old.hasGoodResponse() || !probes.isEmpty();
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

  /// Raises the baseline to the old tasks' share of failures if the route still fails that often,
  /// so that the release is not blamed for these failures later.
  ///
  /// @param sides the visitors of the URL's service while both versions served
  public void countOldTasks(CanaryCounts sides, RouteOutcomes outcomes, Instant now) {
    var ofOld = new RouteOutcomes.Outcome(now, sides.oldRequests(), sides.oldFailed());
    var newest = UsualErrors.of(outcomes, now, now);
    if (!baseline.isFailing() && UsualErrors.unlessEnded(ofOld, newest).equals(ofOld)) {
      var usual = UsualErrors.either(UsualErrors.of(baseline), ofOld);
      baseline = baseline.withRequests(usual.requests()).withFailed(usual.failed());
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

  /// Call it after [UrlPacer#probe].
  ///
  /// @param isOverdue see [UrlPacer#isOverdue]
  public UrlEvidence evidence(
      UrlTarget target, Surroundings around, boolean isOverdue, Optional<String> takenPort) {
    boolean hasOldTasks = !around.oldTasksOf(target).isEmpty();
    boolean isPending = probes.isEmpty() ? hasOldTasks && old.isEmpty() : isOverdue;
    var silentSince =
        !hasOldTasks || oldServesWell()
            ? silent.values().stream().max(Instant::compareTo)
            : Optional.<Instant>empty();
    return new UrlEvidence(
        asSeen(target),
        isRequired(target, around),
        around.changed().equals(List.of(target.service())),
        measured(target, around.stage()),
        interference,
        since.orElseThrow(),
        wasDown(),
        hasLateFailure && !hasGoodResponse() && !baseline.hasWorked(),
        before,
        old,
        probes,
        lastBad,
        isPending,
        silentSince,
        around.compared().contains(target.service()) ? Optional.of(visits) : Optional.empty(),
        hasVisitors,
        takenPort);
  }
}
