package skep.core.revisions;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import skep.core.store.ClusterState;
import skep.model.ClusterObject;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentCause;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.RevisionSource;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.model.ServiceSpec;
import skep.text.ImageName;

/// The revisions of one service, or those of a stack, which are the changes of its services.
///
/// @param members each service's revisions, oldest first
public record RevisionHistory(
    ClusterState state, List<List<ServiceRevision>> members, boolean isStack) {
  public static RevisionHistory ofService(ClusterState state, Service service) {
    return new RevisionHistory(state, List.of(Revisions.of(state, service)), false);
  }

  public static RevisionHistory ofStack(ClusterState state, String stack) {
    var members =
        Revisions.servicesOf(state, stack).stream().map(each -> Revisions.of(state, each));
    return new RevisionHistory(state, members.toList(), true);
  }

  long number(ServiceRevision revision) {
    return isStack ? revision.stackNumber() : revision.number();
  }

  /// The revisions that all services can return to, in ascending order.
  public List<Long> numbers() {
    return members.stream()
        .flatMap(List::stream)
        .map(this::number)
        .distinct()
        .filter(number -> !isStack || members.stream().allMatch(each -> isKnown(each, number)))
        .sorted()
        .toList();
  }

  /// False if the revision that the member had then may have been removed.
  private boolean isKnown(List<ServiceRevision> member, long number) {
    long had = at(member, number).map(ServiceRevision::number).orElse(0L);
    return had == member.getLast().number()
        || member.stream().anyMatch(next -> next.number() == had + 1);
  }

  /// Whether each service was at a trusted version, and the deployment that made the stack's
  /// revision has not failed. That verdict also covers revisions that earlier releases stored.
  boolean hasSucceeded(long number) {
    var deployments = deployments(number);
    return members.stream()
            .flatMap(member -> at(member, number).stream())
            .allMatch(ServiceRevision::isTrusted)
        && (deployments.stream().anyMatch(it -> it.verdict() == DeploymentVerdict.SUCCEEDED)
            || deployments.stream().noneMatch(Deployment::isOriginal));
  }

  /// Whether a command has made this release of a project without replacing a task. A later
  /// automatic rollback, which joins the newest release, does not count.
  public boolean isMinor(long number) {
    return isStack
        && deployments(number).stream().noneMatch(Deployment::isOriginal)
        && members.stream()
            .allMatch(member -> first(member, number).stream().allMatch(it -> isMinor(member, it)));
  }

  /// Whether the revision of a service of `skep up` has the tasks of the one before it.
  static boolean isMinor(List<ServiceRevision> member, ServiceRevision revision) {
    return revision.spec().rules().triesNewVersions()
        && member.reversed().stream()
            .filter(it -> it.number() < revision.number())
            .limit(1)
            .anyMatch(it -> Revisions.hasSameTasks(it.spec(), revision.spec()));
  }

  /// What the member was given by this revision, even if that was taken back.
  private Optional<ServiceRevision> first(List<ServiceRevision> member, long number) {
    return member.stream().filter(each -> number(each) == number).findFirst();
  }

  /// Whether a rollback has made or undone a part of this revision.
  boolean hasRollback(long number) {
    return sources(number).stream().anyMatch(RevisionSource::isRollback);
  }

  /// Those that have judged a stack's revision, oldest first.
  public List<Deployment> deployments(long number) {
    if (!isStack) {
      return List.of();
    }
    var stack =
        members.getFirst().getLast().spec().labels().getOrDefault(ClusterObject.STACK_LABEL, "");
    return RevisionTrust.deployments(state, stack).stream()
        .filter(deployment -> deployment.revision() == number)
        .toList();
  }

  /// What one of the members was at a revision; empty if it was created later.
  public Optional<ServiceRevision> at(List<ServiceRevision> member, long number) {
    return member.reversed().stream().filter(each -> number(each) <= number).findFirst();
  }

  /// When the last service changed for a revision.
  public Instant time(long number) {
    return members.stream()
        .flatMap(member -> at(member, number).stream())
        .map(ServiceRevision::createdAt)
        .max(Comparator.naturalOrder())
        .orElseThrow();
  }

  /// What made a revision. A rollback has the commit of the revision to which it returned.
  public RevisionSource source(long number) {
    var sources = sources(number);
    var made = sources.stream().filter(each -> !each.isRollback()).findFirst();
    if (!hasRollback(number) || (made.isPresent() && isMinor(number))) {
      return made.orElse(RevisionSource.NONE);
    }
    var named =
        sources.stream().filter(it -> it.isRollback() && !it.commit().isEmpty()).findFirst();
    long target = rollbackTarget(number);
    if (target != 0 && (named.isEmpty() || !isStack)) {
      return source(target).withRollback(true);
    }
    boolean isPartial =
        members.stream()
            .flatMap(member -> at(member, number).stream())
            .anyMatch(last ->
                number(last) == number
                    && last.source().filter(RevisionSource::isRollback).isEmpty());
    // Files that match what was left of a release replace the commit that failed.
    var accepted =
        deployments(number).stream()
            .filter(it -> it.cause() == DeploymentCause.FILES && !it.isOriginal())
            .filter(it -> it.verdict() == DeploymentVerdict.SUCCEEDED)
            .map(Deployment::source)
            .reduce((_, later) -> later);
    return (isPartial ? accepted.or(() -> made).or(() -> named) : named.or(() -> made))
        .orElse(RevisionSource.NONE.withRollback(true));
  }

  /// The revision that a rollback has restored; 0 if it is no rollback, or none is alike.
  public long rollbackTarget(long number) {
    if (!hasRollback(number)) {
      return 0;
    }
    // An automatic rollback keeps the routes and labels that commands have set.
    boolean isAutomatic =
        isStack
            && members.stream()
                .anyMatch(it ->
                    !first(it, number).equals(at(it, number)) && first(it, number).isPresent());
    return numbers().reversed().stream()
        .filter(earlier -> earlier < number)
        .filter(earlier ->
            isAlike(earlier, number)
                || (isAutomatic && matches(earlier, number, Revisions::hasSameTasks)))
        .filter(earlier -> !isStack || hasSucceeded(earlier) || !hasRollback(earlier))
        .min(Comparator.comparing(earlier -> !hasSucceeded(earlier)))
        .orElse(0L);
  }

  /// Whether a rollback from `later` to `earlier` changes nothing. It leaves services that were
  /// created later, so these do not count.
  public boolean isAlike(long earlier, long later) {
    return matches(earlier, later, this::isAlike);
  }

  /// Whether each service that existed at the earlier revision passes the test.
  boolean matches(long earlier, long later, BiPredicate<ServiceSpec, ServiceSpec> test) {
    return members.stream()
        .allMatch(member ->
            at(member, earlier)
                .flatMap(old -> at(member, later).map(now -> test.test(old.spec(), now.spec())))
                .orElse(true));
  }

  private boolean isAlike(ServiceSpec one, ServiceSpec other) {
    return isStack
        ? Revisions.isSameVersion(state, one, other)
        : Revisions.isAlike(state, one, other);
  }

  private List<RevisionSource> sources(long number) {
    return members.stream()
        .flatMap(List::stream)
        .filter(revision -> number(revision) == number)
        .flatMap(revision -> revision.source().stream())
        .toList();
  }

  /// What a revision changed or attempted, for people. For the oldest one, the images that it has.
  public List<String> changes(long number) {
    return changes(number, (before, after) -> Revisions.difference(state, before, after));
  }

  public List<String> changes(
      long number, BiFunction<ServiceSpec, ServiceSpec, List<String>> difference) {
    long previous = numbers().reversed().stream().filter(it -> it < number).findFirst().orElse(0L);
    boolean isOldest = previous == 0;
    var changes = new ArrayList<String>();
    if (isOldest && isStack && hasRollback(number)) {
      return changes; // Its images would read as what it has attempted.
    }
    for (var member : members) {
      var before = isOldest ? Optional.<ServiceRevision>empty() : at(member, previous);
      first(member, number)
          .or(() -> at(member, number))
          .filter(after -> !before.equals(Optional.of(after)))
          .ifPresent(after -> {
            var image =
                ImageName.withoutDigest(after.spec().taskTemplate().containerSpec().image());
            before
                .map(old -> difference.apply(old.spec(), after.spec()))
                .orElse(
                    List.of(
                        (isOldest
                                ? isStack && number > 1 ? "has image " : "image "
                                : "created with image ")
                            + image))
                .forEach(change -> changes.add(isStack ? after.name() + ": " + change : change));
          });
    }
    return changes;
  }
}
