package skep.core.requests;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.core.canary.Trials;
import skep.core.deployments.Rollouts;
import skep.core.deployments.VisitorTerms;
import skep.core.orchestrator.ClusterRelease;
import skep.core.orchestrator.ReleaseCrashes;
import skep.core.orchestrator.UpdateOrder;
import skep.core.revisions.Revisions;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.urls.UrlTargets;
import skep.model.Canary;
import skep.model.Comparison;
import skep.model.RolloutLabels;
import skep.model.RolloutState.Held;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.Task.TaskState;
import skep.model.Trial;

/// Keeps a version on trial through the requests that change its service. Every new template of a
/// service passes [#changed], so no command releases a version by forgetting its trial.
record TrialRequests(Draft draft, Instant now) {
  /// Without visitors, a second trial would release a version that has failed them.
  private static final String FAILED_BEFORE =
      "this version has failed its visitors before, so only `skep up` tries it again";

  /// The previous spec for a service that gets `given`; empty if that is its current spec. No
  /// rollback may lead to a version that has not replaced the one before it.
  static Optional<ServiceSpec> previousSpec(
      ClusterState state, Service service, ServiceSpec given) {
    boolean isScaled = Revisions.isSame(service.spec(), given);
    boolean isKept = service.rollout().keptByHold().isPresent();
    return Trials.of(state, service)
        .serving()
        .filter(spec -> isKept || !spec.taskTemplate().isEquivalent(given.taskTemplate()))
        .map(spec -> isScaled ? Revisions.withReplicasOf(spec, given) : spec)
        .or(() -> beforeHold(service, given))
        .or(() ->
            service
                .previousSpec()
                .filter(_ ->
                    Revisions.hasSameTasks(service.spec(), given) && isJudged(state, service)));
  }

  /// Whether a running deployment may still take the service's version back.
  static boolean isJudged(ClusterState state, Service service) {
    return ReleaseCrashes.of(state, service).anyMatch(it -> it.release().isRunning());
  }

  /// For a held service of which nothing runs. One that has never run gets `given` itself.
  private static Optional<ServiceSpec> beforeHold(Service service, ServiceSpec given) {
    if (service.spec().runsToEnd() || !(service.rollout() instanceof Held(var hold, _))) {
      return Optional.empty();
    }
    return hold.released().index() == 0 ? Optional.of(given) : service.previousSpec();
  }

  /// Begins the trial of the version that `next` has, and the release of its cluster.
  ///
  /// @param before the state with `old`
  void changed(ClusterState before, Service old, Service next, boolean isRollback) {
    if (old.specVersion().equals(next.specVersion())) {
      return;
    }
    if (!isRollback) {
      begin(before, old, next);
    }
    var earlier = Trials.of(before, old).trial().filter(_ -> Rollouts.isRestart(old, next));
    var begun = Trials.of(draft.state(), next).trial();
    new ClusterRelease(draft.state(), next)
        .begun(earlier, now)
        .map(release -> begun.orElse(release).withHealthyMembers(release.healthyMembers()))
        .ifPresent(draft::put);
  }

  /// An edit of a version on trial begins its canary and its comparison again, unless that has
  /// failed. The version that serves is not tried.
  private void begin(ClusterState before, Service old, Service next) {
    var rollout = Trials.of(before, old);
    var serving = rollout.serving();
    if (Rollouts.isRestart(serving.map(old::withSpec).orElse(old), next)) {
      return;
    }
    rollout.canary().ifPresent(it -> draft.put(Canary.begun(next, it.progress().rule(), now)));
    if (next.stack().isEmpty() || next.spec().runsToEnd()) {
      return;
    }
    boolean oldRuns =
        !rollout.state().isHeld()
            && before.tasksOfService(old.id()).values().stream()
                .anyMatch(task -> task.isLive() && task.containerState() == TaskState.RUNNING);
    var comparison =
        rollout
            .comparison()
            .map(known ->
                known.hasFailed() && image(old).equals(image(next))
                    ? known.withReason(FAILED_BEFORE)
                    : gated(
                        Comparison.begun(
                            known.takesBack(),
                            known.followsVisitors(),
                            known.urlTimeout(),
                            UrlTargets.hasRoute(before, next))));
    draft.put(
        Trial.of(next, now)
            .withPreviousServes(next.rules().triesNewVersions() && (serving.isPresent() || oldRuns))
            .withComparison(comparison));
  }

  private static String image(Service service) {
    return service.spec().taskTemplate().containerSpec().image();
  }

  /// Gives the versions that a deployment has put on trial their comparisons.
  ///
  /// @param before the state without the deployment
  /// @param edits whether it asks for no version, so that a failed one is not tried again
  void deployed(ClusterState before, String stack, VisitorTerms terms, boolean edits) {
    var state = draft.state();
    for (var service : Revisions.servicesOf(state, stack)) {
      var earlier = before.service(service.id()).flatMap(it -> Trials.of(before, it).trial());
      Trials.of(state, service)
          .trial()
          .filter(trial -> !earlier.equals(Optional.of(trial)))
          .filter(trial -> !edits || trial.comparison().filter(Comparison::hasFailed).isEmpty())
          .ifPresent(trial -> draft.put(trial.withComparison(comparison(state, service, terms))));
    }
  }

  private static Optional<Comparison> comparison(
      ClusterState state, Service service, VisitorTerms terms) {
    boolean hasCanary = Trials.of(state, service).canary().isPresent();
    boolean overlaps =
        Trials.oldTasks(state, service).stream()
            .anyMatch(old ->
                service.rules().handsOver()
                    ? UpdateOrder.planned(state, service, old).isStartFirst()
                    : service.updateRules().isStartFirst());
    boolean hasRoute = UrlTargets.hasRoute(state, service);
    boolean takesBack = terms.takesBack() && service.rules().triesNewVersions();
    var comparison = Comparison.begun(takesBack, hasCanary, terms.urlTimeout(), hasRoute);
    boolean canTell =
        hasRoute
            || (comparison.awaitsUrl()
                && UrlTargets.hasUrl(state, Revisions.servicesOf(state, service.stack())));
    return overlaps && canTell && RolloutLabels.compares(service.labels())
        ? Optional.of(gated(comparison))
        : Optional.empty();
  }

  /// New tasks get visitors when the leader admits them, if it sends requests at all.
  private static Comparison gated(Comparison comparison) {
    return comparison.urlTimeout().isPositive()
        ? comparison.withAdmitted(Optional.of(List.of()))
        : comparison;
  }
}
