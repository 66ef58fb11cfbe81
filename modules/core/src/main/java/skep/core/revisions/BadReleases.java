package skep.core.revisions;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.Deployment;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.model.RevisionSource;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.model.ServiceSpec;
import skep.model.SuspectRelease;
import skep.model.UrlCheck;

/// Names the releases that can be blamed, and remembers the blamed ones that were left.
public final class BadReleases {
  /// Older releases that have succeeded are not examined, which keeps the swarm's status cheap.
  private static final Duration SUSPECT_FOR = Duration.ofDays(1);

  private BadReleases() {}

  public static List<SuspectRelease> suspects(ClusterState state, Instant now) {
    return state.services().values().stream()
        .filter(service ->
            Revisions.lastStored(state, service)
                .filter(it -> !it.isTrusted() || it.createdAt().plus(SUSPECT_FOR).isAfter(now))
                .isPresent())
        .map(Service::stack)
        .filter(stack -> !stack.isEmpty())
        .distinct()
        .flatMap(stack -> suspect(state, stack).stream())
        .toList();
  }

  /// @param stack one that has services
  public static Optional<SuspectRelease> suspect(ClusterState state, String stack) {
    var history = RevisionHistory.ofStack(state, stack);
    var numbers = history.numbers();
    long current = numbers.getLast();
    var source = history.source(current);
    var target = new Releases(history).rollbackTarget().filter(number -> number < current);
    if (source.isRollback() || target.isEmpty() || undoesUpdater(history, target.get())) {
      return Optional.empty();
    }
    long good = target.get();
    var changed =
        history.members().stream()
            .filter(member ->
                history
                    .at(member, good)
                    .filter(
                        old -> !Revisions.isSameVersion(state, old.spec(), member.getLast().spec()))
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
                .toList(),
            deployment.flatMap(Deployment::urlCheck).stream()
                .flatMap(check -> check.baselines().stream())
                .filter(url -> url.failsProbes() && url.hasWorked() && url.failure().isPresent())
                .map(UrlCheck.UrlBaseline::url)
                .toList());
    // A rollback leaves new services as they are, so it cannot cure a release that only added some.
    return changed.isEmpty() ? Optional.empty() : Optional.of(release);
  }

  /// Whether a rollback returns to an image that an updater has replaced. The updater's image may
  /// have migrated the data.
  private static boolean undoesUpdater(RevisionHistory history, long target) {
    return history.members().stream()
        .flatMap(member -> history.at(member, target).stream())
        .anyMatch(old ->
            history
                .state()
                .service(old.serviceId())
                .flatMap(service -> service.replacedImage(old.spec().taskTemplate()))
                .isPresent());
  }

  private static Optional<Deployment> lastDeployment(
      ClusterState state, String stack, long number) {
    return RevisionTrust.deployments(state, stack).reversed().stream()
        .filter(deployment -> deployment.revision() == number)
        .findFirst();
  }

  /// Marks the current release, which is blamed, if a rollback or a deployment has changed a
  /// service. If that service was no part of the release, the release's own versions stay trusted,
  /// because the change may be their cure.
  ///
  /// @param service as it was before
  /// @param blamedAt the revision of the state in which the release was blamed
  public static void leave(Draft draft, Service service, long blamedAt) {
    var state = draft.state();
    var left =
        Revisions.lastStored(state, service)
            .filter(last ->
                state.service(service.id()).stream()
                    .anyMatch(next -> !Revisions.isSame(last.spec(), next.spec())));
    if (left.isEmpty()) {
      return;
    }
    var own = left.get();
    var newest =
        Revisions.group(state, service).stream()
            .flatMap(member -> Revisions.lastStored(state, member).stream())
            .max(Comparator.comparingLong(ServiceRevision::stackNumber))
            .filter(other -> other.stackNumber() > own.stackNumber());
    var marked = newest.orElse(own);
    boolean isBlamed = marked.isBad() || marked.version().index() <= blamedAt;
    if (isBlamed && marked.source().filter(RevisionSource::isRollback).isEmpty()) {
      draft.put(newest.isPresent() ? marked.asBad() : marked.asBad().withTrust(false));
    }
  }

  /// Tells the user of a mark that a change of this service, or of its stack, has set.
  public static Optional<String> newMark(ClusterState before, ClusterState after, Service service) {
    return Revisions.group(before, service).stream()
        .flatMap(member -> Revisions.stored(before, member.id()).stream())
        .filter(old ->
            !old.isBad()
                && after
                    .object(ServiceRevision.KIND, old.id())
                    .filter(ServiceRevision::isBad)
                    .isPresent())
        .max(Comparator.comparingLong(ServiceRevision::stackNumber))
        .map(bad ->
            service.stack().isEmpty()
                ? "revision %d of %s".formatted(bad.number(), service.name())
                : "release %d of %s".formatted(bad.stackNumber(), service.stack()))
        .map(name ->
            name
                + " is marked as bad, because skep blamed it for failures; later rollbacks pass over it");
  }

  /// The warning for a rollback of one service to a version that has turned out bad.
  public static Optional<String> warning(ClusterState state, Service service, ServiceSpec target) {
    return Revisions.stored(state, service.id()).reversed().stream()
        .filter(revision -> Revisions.isSame(revision.spec(), target))
        .findFirst()
        .filter(revision -> revision.isBad() && !revision.isTrusted())
        .map(bad -> "revision %d of %s turned out bad".formatted(bad.number(), service.name()));
  }
}
