package skep.core.deployments;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.core.canary.Canaries;
import skep.core.canary.Trials;
import skep.core.orchestrator.ReleaseCrashes;
import skep.core.store.ClusterState;
import skep.core.urls.ReleaseEvidence.ReleaseKind;
import skep.core.urls.UrlTargets.UrlTarget;
import skep.core.urls.UsualErrors;
import skep.ingress.table.RouteOutcomes;
import skep.model.Canary;
import skep.model.Comparison;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Service;
import skep.model.Trial;
import skep.model.UrlBaselineBuilder;
import skep.model.UrlCheck;
import skep.model.UrlCheck.UrlBaseline;
import skep.model.UrlCheck.UrlOutcome;
import skep.model.UrlCheck.UrlResponse;

/// Versions that are judged together: those of a deployment whose check is open, or else the open
/// canaries and comparisons of a stack, which can outlast their deployment.
///
/// @param services those that get a new version and keep running
public record OpenRelease(String stack, Optional<Deployment> deployment, List<Service> services) {
  /// For this long, a route's counters may still have the requests of a release that has ended.
  private static final Duration AFTERMATH = Duration.ofMinutes(2);

  public static List<OpenRelease> all(ClusterState state) {
    var releases = new ArrayList<OpenRelease>();
    var others = new TreeSet<String>();
    Trials.all(state).stream().map(Trial::id).forEach(others::add);
    Trials.canaries(state).stream().map(Canary::id).forEach(others::add);
    for (var deployment : state.all(Deployment.KIND).values()) {
      if (deployment.isRunning() && isOpen(state, deployment)) {
        var services =
            deployment.services().stream()
                .flatMap(rollout -> state.service(rollout.id()).stream())
                .filter(it -> !it.spec().runsToEnd() && !Rollouts.isStopped(it))
                .filter(it -> others.remove(it.id()) || !isJudged(releases, it))
                .toList();
        releases.add(new OpenRelease(deployment.stack(), Optional.of(deployment), services));
      }
    }
    var byStack = new TreeMap<String, List<Service>>();
    others.stream()
        .flatMap(id -> state.service(id).stream())
        .filter(it -> !it.rollout().isHeld() && !it.rollout().isPaused() && !hasFailed(state, it))
        .filter(it ->
            Canaries.open(state, it.id(), it.specVersion()).isPresent()
                || Trials.of(state, it).comparison().isPresent())
        .forEach(it -> byStack.computeIfAbsent(it.stack(), _ -> new ArrayList<>()).add(it));
    byStack.forEach((stack, all) -> releases.add(new OpenRelease(stack, Optional.empty(), all)));
    return releases;
  }

  private static boolean isJudged(List<OpenRelease> releases, Service service) {
    return releases.stream().anyMatch(release -> release.services().contains(service));
  }

  /// A deployment of which a part has failed has its verdict without the check.
  private static boolean isOpen(ClusterState state, Deployment deployment) {
    return deployment.urlCheck().filter(check -> check.outcome() == UrlOutcome.OPEN).isPresent()
        && deployment.services().stream()
            .noneMatch(it ->
                (Rollouts.hasFailed(it) && !it.isOptional())
                    || state.service(it.id()).filter(own -> hasFailed(state, own)).isPresent());
  }

  private static boolean hasFailed(ClusterState state, Service service) {
    return Trials.of(state, service).comparison().filter(Comparison::hasFailed).isPresent();
  }

  /// Stays the same while the release is open.
  public String key() {
    return deployment.map(Deployment::id).orElse(stack);
  }

  Optional<UrlCheck> check() {
    return deployment.flatMap(Deployment::urlCheck);
  }

  Optional<ReleaseCrashes> crashes(ClusterState state, Service service) {
    return deployment.stream()
        .flatMap(it -> it.services().stream())
        .filter(rollout -> rollout.id().equals(service.id()))
        .findFirst()
        .flatMap(rollout -> ReleaseCrashes.of(state, deployment.orElseThrow(), rollout));
  }

  ReleaseKind kind() {
    if (deployment.filter(it -> it.cause() == DeploymentCause.ROLLBACK).isPresent()) {
      return ReleaseKind.ROLLBACK;
    }
    return deployment.map(Deployment::changesServices).orElse(true)
        ? ReleaseKind.CHANGE
        : ReleaseKind.REPETITION;
  }

  /// For the first good response of a URL; zero if no URL is checked.
  Duration timeout(ClusterState state) {
    var ofTrials =
        services.stream()
            .flatMap(it -> Trials.of(state, it).comparison().stream())
            .map(Comparison::urlTimeout);
    return check()
        .map(UrlCheck::timeout)
        .or(() -> ofTrials.max(Comparator.naturalOrder()))
        .orElse(Duration.ZERO);
  }

  /// The baseline that a release since the last good one has stored, as long as the route's
  /// counters show such a release. Otherwise these counters are the baseline.
  ///
  /// @param counters from the start of this release
  UrlBaseline baseline(ClusterState state, String url, RouteOutcomes counters, Instant now) {
    var earlier =
        Deployments.of(state, stack).reversed().stream().filter(it -> !it.isRunning()).findFirst();
    var usual =
        UsualErrors.of(counters, earlier.flatMap(Deployment::endedAt).orElse(Instant.MIN), now);
    var measured =
        UrlBaselineBuilder.builder()
            .url(url)
            .requests(usual.requests())
            .failed(usual.failed())
            .build();
    var known = earlier.flatMap(it -> DownUrls.baseline(it, url)).flatMap(UrlBaseline::failure);
    return Deployments.of(state, stack).reversed().stream()
        .takeWhile(it -> it.verdict() != DeploymentVerdict.SUCCEEDED)
        .flatMap(it ->
            DownUrls.baseline(it, url).stream()
                .filter(stored ->
                    stored.isFailing() || it.endedAt().orElse(now).plus(AFTERMATH).isAfter(now)))
        .findFirst()
        .map(stored -> kind() == ReleaseKind.ROLLBACK ? stored : withoutEndedOutage(stored, usual))
        .orElse(measured.withFailure(known).withWasDown(known.isPresent()));
  }

  /// Returns the URL's response in the last successful release that checked it, if that check used
  /// the same path. Each later release copies the response into its baseline, because a stack keeps
  /// only a few deployments.
  Optional<UrlResponse> lastGoodResponse(ClusterState state, UrlTarget target) {
    return Deployments.of(state, stack).reversed().stream()
        .flatMap(it -> DownUrls.baseline(it, target.name()).flatMap(UrlBaseline::response).stream())
        .findFirst()
        .filter(response -> response.path().equals(target.request().path()));
  }

  /// A stored baseline may be from an outage. A rollback keeps it, because the release that it
  /// undoes may be what has ended the failures.
  private static UrlBaseline withoutEndedOutage(UrlBaseline stored, RouteOutcomes.Outcome now) {
    var usual = UsualErrors.unlessEnded(UsualErrors.of(stored), now);
    return stored.withRequests(usual.requests()).withFailed(usual.failed());
  }
}
