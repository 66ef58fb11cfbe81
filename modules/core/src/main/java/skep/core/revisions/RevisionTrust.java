package skep.core.revisions;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.RunState;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceRevision;
import skep.model.UrlCheck.UrlOutcome;

/// Decides which revisions of a stack's services are trusted. A new version is trusted when its
/// deployment has succeeded. A service that `skep up` has not deployed also has updates without a
/// deployment, which only need to complete.
public final class RevisionTrust {
  private RevisionTrust() {}

  /// The kept deployments of a stack, oldest first.
  public static List<Deployment> deployments(ClusterState state, String stack) {
    return state.all(Deployment.KIND).subMap(stack + ".", stack + "/").values().stream()
        .filter(deployment -> deployment.stack().equals(stack))
        .toList();
  }

  /// Whether the service's version, or its last deployment, has not succeeded.
  public static boolean isDoubted(ClusterState state, Service service) {
    return Revisions.lastStored(state, service).filter(last -> !last.isTrusted()).isPresent()
        || awaiting(state, service)
            .reduce((_, later) -> later)
            .filter(last -> last.verdict() != DeploymentVerdict.SUCCEEDED)
            .isPresent();
  }

  /// For a version that was implied until now. A failed repetition does not undo a success.
  static boolean ofImplied(ClusterState state, Service service) {
    var verdicts = awaiting(state, service).map(Deployment::verdict).toList();
    return verdicts.isEmpty() || verdicts.contains(DeploymentVerdict.SUCCEEDED);
  }

  /// For a service that this pass has changed. Outside a deployment, a template keeps the trust
  /// that it had, and a job has no update that could complete.
  static boolean ofChanged(ClusterState state, Service service) {
    if (service.stack().isEmpty()) {
      return true;
    }
    if (begun(state, service).isPresent()) {
      return false;
    }
    var template = Revisions.kept(service.spec()).taskTemplate();
    return Revisions.stored(state, service.id()).reversed().stream()
        .filter(earlier -> earlier.spec().taskTemplate().isEquivalent(template))
        .findFirst()
        .map(ServiceRevision::isTrusted)
        .orElse(service.spec().runsToEnd());
  }

  /// The deployment that this pass has begun for the service.
  static Optional<Deployment> begun(ClusterState state, Service service) {
    return awaiting(state, service).filter(it -> it.revision() == 0).findFirst();
  }

  /// The kept deployments that have changed or awaited the service, oldest first.
  public static Stream<Deployment> awaiting(ClusterState state, Service service) {
    return deployments(state, service.stack()).stream()
        .filter(each -> each.services().stream().anyMatch(it -> it.id().equals(service.id())));
  }

  /// Trusts a version whose update has just completed, unless a deployment judges it. An automatic
  /// rollback, which leaves no previous spec, proves nothing.
  static void afterUpdate(Draft draft, Service before, Service service) {
    var completed = service.updateStatus().flatMap(UpdateStatus::completedAt);
    if (completed.isEmpty()
        || service.rules().triesNewVersions()
        || completed.equals(before.updateStatus().flatMap(UpdateStatus::completedAt))
        || service.previousSpec().isEmpty()) {
      return;
    }
    var state = draft.state();
    long number = Revisions.lastStored(state, service).map(ServiceRevision::stackNumber).orElse(0L);
    if (deployments(state, service.stack()).stream().noneMatch(it -> it.revision() == number)) {
      trust(draft, service);
    }
  }

  /// Trusts the version of a deployment that has succeeded. An edit of a service that somebody has
  /// stopped has not run, so it is only as good as the version before it, and a new image stays
  /// untrusted. Nor does a version become good because a command has removed its last URL.
  public static void succeeded(Draft draft, Service service, Deployment deployment) {
    boolean isStopped =
        RunState.of(service) instanceof RunState.ScaledToZero zero
            && (zero.wasStopped() || service.spec().setByCommand().contains(Revisions.REPLICAS));
    var before =
        Revisions.stored(draft.state(), service.id()).reversed().stream().skip(1).limit(1).toList();
    boolean hasEvaded =
        deployment.cause() == DeploymentCause.EDIT
            && deployment.urlCheck().filter(it -> it.outcome() == UrlOutcome.PASSED).isEmpty()
            && before.stream()
                .anyMatch(it ->
                    !it.isTrusted()
                        && it.spec()
                            .taskTemplate()
                            .isEquivalent(Revisions.kept(service.spec()).taskTemplate())
                        && !Revisions.hasSameTasks(it.spec(), service.spec()));
    if (hasEvaded) {
      return;
    }
    if (!isStopped
        || (!service.rollout().isRollback()
            && before.stream()
                .allMatch(it ->
                    it.isTrusted()
                        && Revisions.image(it.spec()).equals(Revisions.image(service.spec()))))) {
      trust(draft, service);
    }
  }

  /// Also trusts the earlier revisions of the same trial, which small changes have followed. A
  /// success ends the mark of a failed trial.
  private static void trust(Draft draft, Service service) {
    var stored = Revisions.stored(draft.state(), service.id());
    stored.reversed().stream()
        .takeWhile(
            it -> !it.isTrusted() && Revisions.hasSameTasks(it.spec(), stored.getLast().spec()))
        .filter(it -> it.equals(stored.getLast()) || !it.isBad() || it.blame().isPresent())
        .map(it -> it.withTrust(true).withBad(it.blame().map(_ -> true)))
        .forEach(draft::put);
  }
}
