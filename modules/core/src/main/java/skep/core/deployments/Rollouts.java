package skep.core.deployments;

import java.util.List;
import java.util.Optional;
import skep.model.ClusterObject.Version;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.model.RunState;
import skep.model.Service;
import skep.model.ServiceRolloutBuilder;
import skep.model.StatusTexts;

/// Ties a [ServiceRollout] to its version of a service while others change that service.
///
/// It follows the `SpecVersion`, because a hash of the template would let a viewer verify a guessed
/// password. The state before a change is unknown after a batch in pieces and a change of leader; a
/// false failure is then safer than a false success.
public final class Rollouts {
  private Rollouts() {}

  /// The rollout of the version that `service` has now.
  ///
  /// @param since the revision of the state before
  public static ServiceRollout begun(Service service, Version since) {
    return ServiceRolloutBuilder.builder()
        .id(service.id())
        .name(service.name())
        .specVersion(service.specVersion())
        .since(since)
        .wantsTasks(!isStopped(service))
        .phase(RolloutPhase.STARTING)
        .build();
  }

  public static boolean isStopped(Service service) {
    return !(RunState.of(service) instanceof RunState.Running);
  }

  /// Whether the version cannot succeed any more.
  public static boolean hasFailed(ServiceRollout rollout) {
    return rollout.phase().isFailure() || rollout.phase() == RolloutPhase.ROLLING_BACK;
  }

  /// The rollout after its service has changed from `before` to `after`. A restart and a new number
  /// of replicas keep the version. Without `before`, any new template counts as another version.
  ///
  /// @param after empty if the service was removed
  public static ServiceRollout followed(
      ServiceRollout rollout, Optional<Service> before, Optional<Service> after) {
    if (rollout.phase().isFailure()) {
      return rollout;
    }
    if (after.isEmpty()) {
      return replaced(rollout, "it was removed");
    }
    var service = after.get();
    boolean hasDoneItsWork =
        rollout.phase().isOver()
            && (service.spec().mode().isJob() || RolloutJudge.isOneShot(service));
    if (rollout.wantsTasks() && isStopped(service) && !hasDoneItsWork) {
      return replaced(rollout, "it was stopped");
    }
    if (service.specVersion().equals(rollout.specVersion())) {
      return rollout;
    }
    boolean isRollback = service.rollout().isRollback();
    // Only an automatic rollback leaves no previous spec.
    if (isRollback && service.previousSpec().isEmpty()) {
      return takenBack(rollout, service);
    }
    if (before
        .filter(old -> old.specVersion().equals(rollout.specVersion()))
        .filter(old -> isRestart(old, service))
        .isPresent()) {
      return rollout.withSpecVersion(service.specVersion()).withStableSince(Optional.empty());
    }
    return replaced(rollout, isRollback ? "it was rolled back" : "it was given another version");
  }

  /// The rollout once the leader has begun to bring back the previous version of `service`.
  public static ServiceRollout takenBack(ServiceRollout rollout, Service service) {
    var message = service.rollout().automaticRollbackText();
    return rollout
        .withSpecVersion(service.specVersion())
        .withPhase(RolloutPhase.ROLLING_BACK)
        .withStableSince(Optional.empty())
        .withReason(message.orElse(StatusTexts.ROLLED_BACK));
  }

  /// Whether `after` has the version of `before`, and at most gets new tasks for it.
  public static boolean isRestart(Service before, Service after) {
    var template = after.spec().taskTemplate();
    return before
            .spec()
            .taskTemplate()
            .withForceUpdate(template.forceUpdate())
            .isEquivalent(template)
        && before.containerPorts().equals(after.containerPorts());
  }

  private static ServiceRollout replaced(ServiceRollout rollout, String why) {
    return rollout.phase() == RolloutPhase.ROLLING_BACK
        ? rollout.withPhase(RolloutPhase.FAILED)
        : rollout.withPhase(RolloutPhase.REPLACED).withReason(why);
  }

  /// The verdict over all services of a deployment. One that is replaced ends it at once.
  public static DeploymentVerdict verdict(List<ServiceRollout> all) {
    var failures =
        all.stream()
            .filter(each -> each.phase().isFailure() && !each.isOptional())
            .map(ServiceRollout::phase)
            .toList();
    boolean isReplaced = all.stream().anyMatch(each -> each.phase() == RolloutPhase.REPLACED);
    if (!isReplaced && !all.stream().allMatch(each -> each.phase().isOver())) {
      return DeploymentVerdict.RUNNING;
    } else if (failures.contains(RolloutPhase.FAILED)) {
      return DeploymentVerdict.FAILED;
    } else if (isReplaced) {
      return DeploymentVerdict.REPLACED;
    } else if (failures.contains(RolloutPhase.ROLLED_BACK)) {
      return DeploymentVerdict.ROLLED_BACK;
    }
    return failures.isEmpty() ? DeploymentVerdict.SUCCEEDED : DeploymentVerdict.FAILED;
  }
}
