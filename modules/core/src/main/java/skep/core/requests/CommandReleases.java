package skep.core.requests;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.core.deployments.Deployments;
import skep.core.deployments.Deployments.DeploymentRequest;
import skep.core.deployments.Rollouts;
import skep.core.deployments.VisitorTerms;
import skep.core.revisions.RevisionTrust;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoreAction;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.Deployment.ServiceRollout;
import skep.model.RevisionSource;
import skep.model.Service;

/// Begins a deployment for a request that is not one itself, but gives services of `skep up` a new
/// version. So an update, a service's rollback and a rolled secret are judged as `up` is.
///
/// A change that replaces no task and a plain restart bring no new version. Such a deployment
/// starts no canary, and a version that has failed its visitors stays failed.
///
/// @param before the state without the request
/// @param draft has the changes of the request
record CommandReleases(ClusterState before, Draft draft, Instant now) {

  /// @param urlTimeout counts if it is longer than the default, because a short `--timeout` of
  ///   these commands only ends their wait
  /// @return the ids of the deployments, by their stacks
  TreeMap<String, String> begin(boolean isRollback, Duration urlTimeout) {
    var updated =
        draft.batch().actions().stream()
            .filter(action -> action instanceof StoreAction.Put(Service _))
            .flatMap(action -> draft.state().service(action.id()).stream())
            .filter(it -> !it.stack().isEmpty() && it.rules().triesNewVersions())
            .filter(it ->
                old(it).filter(old -> !old.specVersion().equals(it.specVersion())).isPresent())
            .toList();
    var timeout = Collections.max(List.of(urlTimeout, VisitorTerms.DEFAULT_URL_TIMEOUT));
    var ids = new TreeMap<String, String>();
    for (var stack :
        updated.stream().filter(this::hasNewVersion).map(Service::stack).distinct().toList()) {
      var own = updated.stream().filter(it -> it.stack().equals(stack)).toList();
      var terms =
          new VisitorTerms(
              own.stream().allMatch(this::onlyCloses) ? Duration.ZERO : timeout, !isRollback);
      begin(stack, own, isRollback, terms).ifPresent(id -> ids.put(stack, id));
    }
    return ids;
  }

  private Optional<String> begin(
      String stack, List<Service> updated, boolean isRollback, VisitorTerms terms) {
    var changed = new TreeSet<>(updated.stream().map(Service::id).toList());
    // The new deployment ends the running ones of these services, so it judges the rest of those.
    var named = new TreeSet<String>();
    updated.stream()
        .flatMap(it -> RevisionTrust.awaiting(before, it))
        .filter(Deployment::isRunning)
        .flatMap(it -> it.services().stream().map(ServiceRollout::name))
        .forEach(named::add);
    if (!isRollback) {
      new TrialRequests(draft, now).deployed(before, stack, terms, true);
    }
    var cause = isRollback ? DeploymentCause.ROLLBACK : DeploymentCause.EDIT;
    var source = RevisionSource.NONE.withRollback(isRollback);
    var request = new DeploymentRequest(stack, cause, source, terms, false);
    return Deployments.begin(before, draft, request, named, changed, now);
  }

  private Optional<Service> old(Service service) {
    return before.service(service.id()).filter(it -> it.rules().triesNewVersions());
  }

  /// A restart that resumes a paused update tries the failed version again.
  private boolean hasNewVersion(Service service) {
    var old = old(service).orElseThrow();
    return !Rollouts.isRestart(old, service)
        || (old.rollout().isPaused() && !service.rollout().isPaused());
  }

  /// Whether the service only loses a route or a port, which no check of a URL may overrule.
  private boolean onlyCloses(Service service) {
    var old = old(service).orElseThrow();
    return !old.rollout().isPaused()
        && RevisionTrust.awaiting(before, old).noneMatch(Deployment::isRunning)
        && old.spec().taskTemplate().isEquivalent(service.spec().taskTemplate())
        && old.containerPorts().containsAll(service.containerPorts());
  }
}
