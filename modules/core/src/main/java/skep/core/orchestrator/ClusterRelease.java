package skep.core.orchestrator;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.canary.Trials;
import skep.core.members.Member;
import skep.core.members.ServiceCluster;
import skep.core.store.ClusterState;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.Task;
import skep.model.Trial;

/// Treats the updates of a cluster's services as one release. A member's health may depend on its
/// peers, so [ServiceCluster#obstacle] alone would let one broken member take all others with it.
///
/// 1. While a member with the new version is not healthy, each member that was healthy when the
///    release began keeps its version, even if it has turned unhealthy or has to be restarted.
/// 2. When the release fails on one member, the updates of all other members fail too.
///
/// @param service one of the cluster's services; all results are empty for any other service
public record ClusterRelease(ClusterState state, Service service) {
  /// For this long, an earlier failure does not end a new update, so that `--ignore-clusters` can
  /// arrive. Only `skep restart` needs the delay, because it sends that override after it has
  /// changed the service. A deployment or rollback includes it in its request.
  private static final Duration OVERRIDE_TIME = Duration.ofSeconds(10);

  /// The trial of a release that begins now. It records which members may be healthy.
  ///
  /// @param earlier the trial of the same version, if that is tried again or restarted. The members
  ///   that this version has made unhealthy stay protected from it
  public Optional<Trial> begun(Optional<Trial> earlier, Instant now) {
    var names = new TreeSet<String>();
    members().filter(it -> isOwn(it) && it.mayServe()).forEach(it -> names.add(it.name()));
    earlier.ifPresent(trial -> names.addAll(trial.healthyMembers()));
    if (names.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(Trial.of(service, now).withHealthyMembers(List.copyOf(names)));
  }

  /// Returns the updated but unhealthy member that makes the member `name` keep its earlier
  /// version.
  Optional<Member> awaitedBy(String name) {
    boolean isProtected =
        ServiceCluster.isMember(service)
            && Trials.of(state, service).trial().stream()
                .anyMatch(it -> it.healthyMembers().contains(name))
            && members()
                .filter(member -> member.name().equals(name) && member.isOutdated())
                .anyMatch(member -> member.running().flatMap(Task::ignoresCluster).isEmpty());
    return isProtected
        ? members()
            .filter(it -> !it.tasks().isEmpty() && !it.isOutdated() && !it.isHealthy())
            .findFirst()
        : Optional.empty();
  }

  /// The member on which the service's release has failed, or which has failed earlier and still
  /// keeps the update waiting. A member with a failed task comes first, because the others only
  /// follow it. Among equals, the service's own come first.
  public Optional<Member> failedMember(Instant now) {
    var ofRelease =
        members()
            .filter(it -> it.service().specVersion().index() >= service.specVersion().index())
            .sorted(Comparator.comparing(member -> !isOwn(member)))
            .toList();
    var withTask = ofRelease.stream().filter(ClusterRelease::hasFailed);
    var withUpdate = ofRelease.stream().filter(it -> hasGivenUp(it.service()));
    boolean isOverridable = overrideEndsAt().map(now::isBefore).orElse(true);
    var awaited =
        isOverridable ? Optional.<Member>empty() : MemberStops.awaitedByUpdate(state, service);
    var earlier = awaited.filter(ClusterRelease::staysFailed);
    return withTask.findFirst().or(() -> earlier).or(withUpdate::findFirst);
  }

  /// From this time on, an earlier failure counts for [#failedMember].
  Optional<Instant> overrideEndsAt() {
    var start = service.updateStatus().flatMap(UpdateStatus::startedAt);
    return ServiceCluster.isMember(service)
        ? start.map(it -> it.plus(OVERRIDE_TIME))
        : Optional.empty();
  }

  /// Whether the member has failed since its service was last changed or tried again.
  private static boolean hasFailed(Member member) {
    var service = member.service();
    var slot =
        new Slot(member.slot(), member.nodeId().filter(_ -> member.slot() == 0), member.tasks());
    return !goesOn(service)
        && (UpdateProgress.failure(member.state(), service, slot).isPresent()
            || (member.isOverdue()
                && member.running().orElseThrow().specVersion().equals(service.specVersion())));
  }

  /// Whether the member's version still fails, even if an earlier attempt has started its task.
  private static boolean staysFailed(Member member) {
    boolean isStuck =
        member.isOverdue() || member.current().filter(Restarts::endedByItself).isPresent();
    return member.service().rollout().isPaused()
        || (isStuck && !member.isOutdated() && !goesOn(member.service()));
  }

  private static boolean goesOn(Service service) {
    return service.updateRules().failureAction().equals("continue");
  }

  /// Whether the update of `other` has paused or was rolled back automatically. Such a rollback
  /// does not count if this service is rolling back too, or the rollbacks would fail each other.
  private boolean hasGivenUp(Service other) {
    return other.rollout().isPaused() || (isTakenBack(other) && !isTakenBack(service));
  }

  /// Only an automatic rollback leaves no previous spec.
  private static boolean isTakenBack(Service service) {
    return service.rollout().isRollback() && service.previousSpec().isEmpty();
  }

  /// Whether the release has gone on to another member since it created `task`. That member may
  /// have been the primary, so the task's health check may fail without any fault of its version.
  boolean hasPassed(Task task) {
    return members()
        .filter(member -> !member.name().equals(task.name()) && !member.isOutdated())
        .flatMap(member -> member.current().stream())
        .anyMatch(other -> other.createdAt().isAfter(task.createdAt()));
  }

  private Stream<Member> members() {
    return ServiceCluster.of(state, service).stream().flatMap(it -> it.members().stream());
  }

  private boolean isOwn(Member member) {
    return member.service().id().equals(service.id());
  }
}
