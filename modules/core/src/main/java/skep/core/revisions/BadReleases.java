package skep.core.revisions;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.health.Problem;
import skep.model.Deployment;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.model.Feature;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.model.ServiceRevision.Blame;
import skep.model.ServiceSpec;
import skep.model.SuspectRelease;
import skep.model.UrlCheck;

/// Names the releases that can be blamed, and marks the versions of those that are.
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
    var releases = new Releases(history);
    long current = releases.lastChange();
    var source = history.source(current);
    var target = releases.goodBefore(current);
    if (numbers.stream().anyMatch(it -> it >= current && history.hasRollback(it))
        || target.isEmpty()
        || undoesUpdater(history, target.get())) {
      return Optional.empty();
    }
    long good = target.get();
    var changed =
        history.members().stream()
            .filter(member ->
                history
                    .at(member, good)
                    .filter(old ->
                        !Revisions.isSameVersion(
                            state, old.spec(), history.at(member, current).orElseThrow().spec()))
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
            changed.stream()
                .filter(last ->
                    history.at(Revisions.stored(state, last.serviceId()), good).stream()
                        .anyMatch(old ->
                            !Revisions.image(old.spec()).equals(Revisions.image(last.spec()))))
                .map(ServiceRevision::name)
                .toList(),
            changed.stream()
                .filter(last ->
                    last.isBlamed()
                        && last.blame().filter(it -> it.release() < numbers.getLast()).isPresent())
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
        .filter(deployment -> deployment.revision() >= number)
        .findFirst();
  }

  /// Returns the revisions whose marks have to change: those that a problem blames, and those whose
  /// inherited blame has ended.
  ///
  /// @param problems includes all problems of these services and of their stacks
  public static List<ServiceRevision> marks(
      ClusterState state, List<Service> services, List<Problem> problems, Instant now) {
    var marks = new ArrayList<ServiceRevision>();
    for (var service : services) {
      var own = problems.stream().filter(it -> isBeside(state, it, service)).toList();
      if (own.stream().anyMatch(it -> it.isFixedByRollback() && isAbout(state, it, service))) {
        marks.addAll(blamed(state, service, now));
      } else if (own.stream().noneMatch(it -> it.isError() && isAbout(state, it, service))) {
        InheritedBlame.outlasted(state, service, now).ifPresent(marks::add);
      }
    }
    return marks;
  }

  /// Whether the problem is one of the service or of its stack.
  private static boolean isBeside(ClusterState state, Problem problem, Service service) {
    return problem.services().stream()
        .limit(1)
        .flatMap(name -> state.service(state.serviceIds().getOrDefault(name, "")).stream())
        .anyMatch(it ->
            it.equals(service) || (!it.stack().isEmpty() && it.stack().equals(service.stack())));
  }

  /// Any service that the release has changed may have broken a route or a port.
  private static boolean isAbout(ClusterState state, Problem problem, Service service) {
    return (problem.subject() == Problem.Subject.SERVICE || service.stack().isEmpty())
        ? problem.services().getFirst().equals(service.name())
        : suspect(state, service.stack())
            .filter(it -> it.services().contains(service.name()))
            .isPresent();
  }

  /// Marks the version that the blamed release has given the service, and the small changes since.
  /// A release that is still on trial is left to its verdict.
  private static List<ServiceRevision> blamed(ClusterState state, Service service, Instant now) {
    var stored = Revisions.stored(state, service.id());
    var stack = service.stack();
    if (stored.isEmpty()
        || RevisionTrust.deployments(state, stack).stream()
            .anyMatch(it -> it.isRunning() && !stored.getLast().isTrusted())) {
      return List.of();
    } else if (stack.isEmpty()
        || !stored.getLast().isTrusted()
        || !state.managersWithout(Feature.BLAME).isEmpty()) {
      var last = stored.getLast();
      return last.isBlamed() ? List.of() : List.of(last.asBad().withTrust(false));
    }
    var history = RevisionHistory.ofStack(state, stack);
    long release = new Releases(history).lastChange();
    var first = history.at(stored, release).orElse(stored.getLast());
    // The time of a failure that lasts is that of its beginning.
    var ran = Duration.between(first.createdAt(), now);
    var known = first.blame().map(Blame::failedAfter);
    var failedAfter =
        known.filter(it -> InheritedBlame.isSource(first) || it.compareTo(ran) > 0).orElse(ran);
    var blame = new Blame(release, failedAfter, 0);
    return stored.stream()
        .filter(it -> it.number() >= first.number() && !it.blame().equals(Optional.of(blame)))
        .map(it -> it.blamed(blame))
        .toList();
  }

  /// Tells a user who changes these services that the version which they leave is blamed.
  ///
  /// @param group the services of one stack, or a single service
  public static Optional<String> leaving(ClusterState state, List<Service> group) {
    return group.stream()
        .flatMap(service -> Revisions.lastStored(state, service).stream())
        .filter(it -> it.isBlamed() && (it.blame().isEmpty() || InheritedBlame.isSource(it)))
        .max(Comparator.comparingLong(ServiceRevision::stackNumber))
        .map(bad ->
            group.getFirst().stack().isEmpty()
                ? "revision %d of %s".formatted(bad.number(), bad.name())
                : "release %d of %s".formatted(bad.stackNumber(), group.getFirst().stack()))
        .map(name ->
            name
                + " is marked as bad, because skep blamed it for failures; later rollbacks pass over it");
  }

  /// The warning for a rollback of one service to a version that has turned out bad.
  public static Optional<String> warning(ClusterState state, Service service, ServiceSpec target) {
    return Revisions.stored(state, service.id()).reversed().stream()
        .filter(revision -> Revisions.isSame(revision.spec(), target))
        .findFirst()
        .filter(ServiceRevision::isBlamed)
        .map(bad -> "revision %d of %s turned out bad".formatted(bad.number(), service.name()));
  }
}
