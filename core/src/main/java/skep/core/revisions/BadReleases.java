package skep.core.revisions;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.model.Feature;
import skep.model.RevisionSource;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.model.ServiceSpec;
import skep.model.SuspectRelease;

/// Names the releases that can be blamed, and remembers the blamed ones that were left.
public final class BadReleases {
  /// Older releases that have succeeded are not examined, which keeps the swarm's status cheap.
  private static final Duration SUSPECT_FOR = Duration.ofDays(1);

  private BadReleases() {}

  public static List<SuspectRelease> suspects(ClusterState state, Instant now) {
    return state.services().values().stream()
        .filter(
            service ->
                Revisions.lastStored(state, service)
                    .filter(it -> !it.isTrusted() || it.createdAt().plus(SUSPECT_FOR).isAfter(now))
                    .isPresent())
        .map(Service::stack)
        .filter(stack -> !stack.isEmpty())
        .distinct()
        .flatMap(stack -> suspect(state, stack).stream())
        .toList();
  }

  private static Optional<SuspectRelease> suspect(ClusterState state, String stack) {
    var history = RevisionHistory.ofStack(state, stack);
    var numbers = history.numbers();
    long current = numbers.getLast();
    var source = history.source(current);
    var target = new Releases(history).rollbackTarget().filter(number -> number < current);
    if (source.isRollback() || target.isEmpty()) {
      return Optional.empty();
    }
    long good = target.get();
    var changed =
        history.members().stream()
            .filter(
                member ->
                    history
                        .at(member, good)
                        .filter(
                            old ->
                                !Revisions.isSameVersion(
                                    state, old.spec(), member.getLast().spec()))
                        .isPresent())
            .map(List::getLast)
            .toList();
    var deployment = lastDeployment(state, stack, current);
    var succeeded =
        deployment.stream()
            .flatMap(each -> each.services().stream())
            .filter(rollout -> rollout.phase() == RolloutPhase.SUCCEEDED)
            .map(ServiceRollout::id)
            .toList();
    var commit = source.shortCommit();
    var release =
        new SuspectRelease(
            stack,
            current + (commit.isEmpty() ? "" : " (" + commit + ")"),
            history.time(good),
            history.time(numbers.get(numbers.indexOf(good) + 1)),
            deployment.map(Deployment::endedAt).orElse(Optional.of(history.time(current))),
            changed.stream().map(ServiceRevision::name).toList(),
            changed.stream()
                .filter(last -> !last.isTrusted() && !succeeded.contains(last.serviceId()))
                .map(ServiceRevision::name)
                .toList());
    // A rollback leaves new services as they are, so it cannot cure a release that only added some.
    return changed.isEmpty() ? Optional.empty() : Optional.of(release);
  }

  private static Optional<Deployment> lastDeployment(
      ClusterState state, String stack, long number) {
    return RevisionTrust.deployments(state, stack).reversed().stream()
        .filter(deployment -> deployment.revision() == number)
        .findFirst();
  }

  /// Marks the version that a rollback or a deployment leaves, if it is part of a current release
  /// that is blamed or has failed.
  ///
  /// @param service as it was before
  /// @param blamedAt the revision of the state in which the release was blamed; 0 if it is not
  public static void leave(Draft draft, Service service, long blamedAt) {
    var state = draft.state();
    var stored = Revisions.lastStored(state, service);
    if (stored.isEmpty() || !state.managersWithout(Feature.BAD_RELEASES).isEmpty()) {
      return;
    }
    var last = stored.get();
    boolean isCurrent =
        Revisions.group(state, service).stream()
            .flatMap(member -> Revisions.lastStored(state, member).stream())
            .allMatch(other -> other.stackNumber() <= last.stackNumber());
    boolean hasFailed =
        !last.isTrusted()
            && lastDeployment(state, service.stack(), last.stackNumber())
                .filter(deployment -> deployment.verdict() == DeploymentVerdict.FAILED)
                .isPresent();
    boolean isLeft =
        state.service(service.id()).stream()
            .anyMatch(next -> !Revisions.isSame(last.spec(), next.spec()));
    if (isCurrent
        && isLeft
        && last.source().filter(RevisionSource::isRollback).isEmpty()
        && (hasFailed || (blamedAt > 0 && last.version().index() <= blamedAt))) {
      draft.put(last.asBad());
    }
  }

  /// The warning for a rollback of one service to a version that has turned out bad.
  public static Optional<String> warning(ClusterState state, Service service, ServiceSpec target) {
    return Revisions.stored(state, service.id()).reversed().stream()
        .filter(revision -> Revisions.isSame(revision.spec(), target))
        .findFirst()
        .filter(ServiceRevision::isBad)
        .map(bad -> "revision %d of %s turned out bad".formatted(bad.number(), service.name()));
  }
}
