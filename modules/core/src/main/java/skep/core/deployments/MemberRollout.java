package skep.core.deployments;

import java.time.Instant;
import java.util.Optional;
import skep.core.members.Member;
import skep.core.members.ServiceCluster;
import skep.core.orchestrator.ClusterRelease;
import skep.core.orchestrator.MemberStops;
import skep.core.store.ClusterState;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.model.Service;
import skep.spec.StartTimeout;

/// Adjusts the result of [RolloutJudge] for one service of a cluster, taking the state of the other
/// members into account.
record MemberRollout(ClusterState state, ServiceCluster cluster, Service service, Instant now) {

  ServiceRollout judged(ServiceRollout own) {
    if (own.phase() == RolloutPhase.FAILED && recoveryEndsAt().isPresent()) {
      return own.withPhase(RolloutPhase.STARTING).withReason("").withHint("");
    }
    boolean isOpen = own.phase() == RolloutPhase.STARTING || own.phase() == RolloutPhase.WAITING;
    var blocked =
        isOpen || service.rollout().isPaused() ? blocked(own) : Optional.<ServiceRollout>empty();
    if (blocked.isPresent() || own.phase() != RolloutPhase.STARTING) {
      return blocked.orElse(own);
    }
    var awaited = MemberStops.awaitedByUpdate(state, service);
    if (awaited.isPresent()) {
      var reason = "the previous version keeps running, because " + awaited.get().trouble().text();
      return own.withPhase(RolloutPhase.WAITING).withReason(reason);
    }
    // A service that the deployment has not changed does not wait for members on lost nodes.
    var lost = cluster.toleratedLoss(service);
    return lost.isPresent() && service.specVersion().index() <= own.since().index()
        ? own.withPhase(RolloutPhase.SUCCEEDED).withReason(lost.get().trouble().text())
        : own;
  }

  /// The rollout of a service that cannot go on because another one has failed.
  private Optional<ServiceRollout> blocked(ServiceRollout own) {
    var failed = new ClusterRelease(state, service).failedMember(now);
    if (failed.isEmpty() || failed.get().service().id().equals(service.id())) {
      return Optional.empty();
    }
    var name = failed.get().service().name();
    var ended = own.withPhase(RolloutPhase.BLOCKED);
    if (ServiceCluster.hasOutdatedMember(state, service)) {
      var override =
          "if %s needs the new version on all members, add --ignore-clusters, at the risk of an outage"
              .formatted(name);
      return Optional.of(
          ended
              .withReason(
                  "it keeps its previous version, because the release has failed on " + name)
              .withHint(failed.get().isOverdue() ? override : RolloutJudge.waysOn(name)));
    }
    if (!cluster.awaitedByEmpty().equals(failed)
        || state.tasksOfService(service.id()).values().stream()
            .anyMatch(it -> it.nodeId().isPresent())) {
      return Optional.empty();
    }
    return Optional.of(
        ended
            .withReason(
                "not started: it is empty, and %s, which has the data, has failed".formatted(name))
            .withHint(
                "make %1$s the primary in the Compose file; to fill another member instead, run `skep down`, delete the volumes of %1$s and restore again. They may hold the only or newest copy of the data, so first save each with `skep volume backup VOLUME FILE`"
                    .formatted(name)));
  }

  /// The deadline of a member that has exceeded its start timeout. While the release goes on, as
  /// after `--ignore-clusters`, the member may become healthy once the others have the new version.
  Optional<Instant> recoveryEndsAt() {
    if (cluster.membersOf(service).noneMatch(Member::isOverdue)
        || cluster.members().stream().anyMatch(member -> member.service().rollout().isPaused())) {
      return Optional.empty();
    }
    return cluster.members().stream()
        .flatMap(member ->
            member.current().map(task -> member.isOutdated() ? now : task.createdAt()).stream())
        .max(Instant::compareTo)
        .flatMap(last -> StartTimeout.of(service.labels()).map(last::plus))
        .filter(now::isBefore);
  }
}
