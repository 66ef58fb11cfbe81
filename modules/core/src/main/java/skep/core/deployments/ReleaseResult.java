package skep.core.deployments;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import skep.core.canary.Canaries;
import skep.core.canary.CanaryJudge;
import skep.core.canary.SideCounts;
import skep.core.canary.Trials;
import skep.core.store.ClusterState;
import skep.core.urls.ReleaseDecision;
import skep.core.urls.ReleaseDecision.Succeeded;
import skep.core.urls.ReleaseDecision.WaitCause;
import skep.core.urls.ReleaseDecision.WaitUntil;
import skep.core.urls.ReleaseDecision.Worse;
import skep.core.urls.ReleaseEvidence;
import skep.core.urls.ReleaseEvidence.ServiceEvidence;
import skep.model.ClusterObject;
import skep.model.Comparison;
import skep.model.ComposeOrder;
import skep.model.Deployment.ServiceRollout;
import skep.model.StatusTexts;
import skep.model.UrlCheck;
import skep.model.UrlCheck.UrlBaseline;
import skep.model.UrlCheck.UrlOutcome;

/// Writes a [ReleaseDecision] into the canaries, the trials and the deployment of its release,
/// where the reconcilers read it.
record ReleaseResult(
    ClusterState state, OpenRelease release, ReleaseEvidence evidence, ReleaseDecision decision) {

  /// The objects that change.
  ///
  /// @param counts by the name of the service, like `admitted`
  /// @param admitted ids of the new tasks that may have visitors
  List<ClusterObject> changes(
      Map<String, SideCounts> counts,
      Map<String, List<String>> admitted,
      List<UrlBaseline> baselines) {
    var changes = new ArrayList<ClusterObject>();
    var now = evidence.now();
    boolean endsCanaries =
        !(decision instanceof Worse
            || (decision instanceof WaitUntil wait
                && wait.cause() == WaitCause.URL
                && !wait.reason().isEmpty()));
    for (int i = 0; i < release.services().size(); i++) {
      var service = release.services().get(i);
      var seen = evidence.services().get(i);
      var completeAt = Optional.ofNullable(counts.get(seen.name())).flatMap(SideCounts::completeAt);
      Canaries.open(state, service.id(), service.specVersion())
          .flatMap(it ->
              Canaries.counted(
                  it, seen.judgedSides(), endsCanaries ? completeAt : Optional.empty(), now))
          .ifPresent(changes::add);
      var rollout = Trials.of(state, service);
      rollout
          .comparison()
          .map(known -> compared(known, seen, admitted.getOrDefault(seen.name(), List.of())))
          .filter(next -> !rollout.comparison().equals(Optional.of(next)))
          .ifPresent(next -> changes.add(rollout.trial().orElseThrow().with(next, now)));
    }
    var check = release.check().map(known -> checked(known, baselines));
    release
        .deployment()
        .map(it ->
            it.withUrlCheck(check).withServices(it.services().stream().map(this::judged).toList()))
        .filter(next -> !release.deployment().equals(Optional.of(next)))
        .ifPresent(changes::add);
    return changes;
  }

  /// A service without old tasks has no trial, so its rollout gets the failed comparison.
  private ServiceRollout judged(ServiceRollout rollout) {
    if (!(decision instanceof Worse worse && worse.takesBack() && returnsLate(rollout.name()))) {
      return rollout;
    }
    var comparison = Comparison.begun(true, false, Duration.ZERO, false);
    return rollout.withComparison(
        Optional.of(comparison.failed(worse.reason() + "; " + worse.hint())));
  }

  private boolean returnsLate(String name) {
    return evidence.services().stream().anyMatch(it -> it.name().equals(name) && it.returnsLate());
  }

  private Comparison compared(Comparison known, ServiceEvidence service, List<String> admitted) {
    boolean hasCanary = service.canary().isPresent();
    if (decision instanceof Worse worse) {
      return known
          .withTakesBack(hasCanary || (known.takesBack() && worse.takesBack()))
          .failed(worse.reason() + "; " + worse.hint());
    }
    boolean holds = known.takesBack() && known.urlTimeout().isPositive();
    boolean hasStarted = service.observedAt().filter(Instant.EPOCH::isBefore).isPresent();
    // A doubt that has had its time stays stored, so that it does not begin again.
    var next =
        known
            .withoutUrlWait()
            .withAwaitsUrl(holds && (decision instanceof WaitUntil || !hasStarted))
            .withAdmitted(known.admitted().map(_ -> admitted))
            .withDoubtedUntil(known.doubtedUntil().filter(end -> !end.isAfter(evidence.now())));
    if (!hasCanary && service.sides().total() > 0) {
      next = next.withOutcome(CanaryJudge.outcome(service.judgedSides(), service.percent()));
    }
    if (!(decision instanceof WaitUntil wait) || wait.reason().isEmpty()) {
      return next;
    }
    var until = Optional.of(wait.until());
    if (wait.cause() == WaitCause.COMPARISON && wait.service().equals(service.name())) {
      return next.withDoubtedUntil(until);
    }
    return holds
            && (wait.cause() == WaitCause.SERVICE
                ? hasStarted && !hasCanary
                : hasStarted || hasCanary)
        ? next.withUrlDeadline(until)
            .withReason(until.equals(known.urlDeadline()) ? known.reason() : wait.reason())
        : next;
  }

  private UrlCheck checked(UrlCheck known, List<UrlBaseline> baselines) {
    var check = withBaselines(known, baselines);
    return switch (decision) {
      case Succeeded(var reason) ->
          check
              .withOutcome(reason.isEmpty() ? UrlOutcome.NO_URL : UrlOutcome.PASSED)
              .withReason(reason);
      case ReleaseDecision.PortTaken(var reason) ->
          check
              .withOutcome(UrlOutcome.FAILED)
              .withReason(reason)
              .withHint(StatusTexts.FREE_PORT + "; then run `skep up` again");
      case WaitUntil wait
          when check.isRunning()
              && !wait.reason().isEmpty()
              && (check.reason().isEmpty()
                  || !check.deadline().equals(Optional.of(wait.until()))) ->
          check.withDeadline(Optional.of(wait.until())).withReason(wait.reason());
      case Worse worse when !isTakenBack(worse) -> {
        var failing =
            baselines.stream()
                .map(it -> worse.baseline().filter(own -> own.url().equals(it.url())).orElse(it));
        yield withBaselines(check, failing.toList())
            .withOutcome(UrlOutcome.FAILED)
            .withReason(worse.reason())
            .withHint("see `skep logs`; " + worse.hint());
      }
      default -> check;
    };
  }

  private static UrlCheck withBaselines(UrlCheck check, List<UrlBaseline> baselines) {
    var kept =
        baselines.stream()
            .filter(it ->
                it.requests() > 0
                    || it.isFailing()
                    || it.hasWorked()
                    || it.hasOutage()
                    || it.response().isPresent())
            .toList();
    return baselines.isEmpty() ? check : check.withBaselines(kept);
  }

  /// Whether all likely causes return to their previous version: the service that has shown the
  /// fault, or if that is unchanged, those that it depends on.
  private boolean isTakenBack(Worse worse) {
    var services = evidence.services();
    var needed =
        Optional.ofNullable(state.serviceIds().get(worse.service()))
            .flatMap(state::service)
            .stream()
            .flatMap(it -> ComposeOrder.of(it.spec()).dependencies().keySet().stream())
            .toList();
    var causes =
        services.stream().anyMatch(it -> it.name().equals(worse.service()))
            ? List.of(worse.service())
            : needed;
    Predicate<ServiceEvidence> returns = it -> it.canReturn() || it.returnsLate();
    return (worse.takesBack() || services.stream().anyMatch(it -> it.canary().isPresent()))
        && services.stream().anyMatch(returns)
        && services.stream().allMatch(returns.or(it -> !causes.contains(it.name())));
  }
}
