package skep.core.revisions;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import skep.core.store.ClusterState;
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

  private long number(ServiceRevision revision) {
    return isStack ? revision.stackNumber() : revision.number();
  }

  /// The revisions that all services can return to, in ascending order.
  public List<Long> numbers() {
    long oldest =
        members.stream()
            .map(List::getFirst)
            .filter(first -> first.number() > 1)
            .mapToLong(this::number)
            .max()
            .orElse(1);
    return members.stream()
        .flatMap(List::stream)
        .map(this::number)
        .filter(number -> number >= oldest)
        .distinct()
        .sorted()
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
    if (sources.stream().noneMatch(RevisionSource::isRollback)) {
      return made.orElse(RevisionSource.NONE);
    }
    long target = rollbackTarget(number);
    return (target == 0 ? made.orElse(RevisionSource.NONE) : source(target)).withRollback(true);
  }

  /// The revision that a rollback has restored; 0 if it is no rollback, or none is alike.
  public long rollbackTarget(long number) {
    if (sources(number).stream().noneMatch(RevisionSource::isRollback)) {
      return 0;
    }
    return numbers().reversed().stream()
        .filter(earlier -> earlier < number && isAlike(earlier, number))
        .findFirst()
        .orElse(0L);
  }

  /// Whether a rollback from `later` to `earlier` changes nothing. It leaves services that were
  /// created later, so these do not count.
  public boolean isAlike(long earlier, long later) {
    return members.stream()
        .allMatch(
            member ->
                at(member, earlier)
                    .flatMap(
                        old ->
                            at(member, later)
                                .map(now -> Revisions.difference(state, old.spec(), now.spec())))
                    .orElse(List.of())
                    .isEmpty());
  }

  private List<RevisionSource> sources(long number) {
    return members.stream()
        .flatMap(List::stream)
        .filter(revision -> number(revision) == number)
        .flatMap(revision -> revision.source().stream())
        .toList();
  }

  /// What a revision changed, for people. For the oldest one, the images that it has.
  public List<String> changes(long number) {
    return changes(number, (before, after) -> Revisions.difference(state, before, after));
  }

  public List<String> changes(
      long number, BiFunction<ServiceSpec, ServiceSpec, List<String>> difference) {
    boolean isOldest = number == numbers().getFirst();
    var changes = new ArrayList<String>();
    for (var member : members) {
      var before = isOldest ? Optional.<ServiceRevision>empty() : at(member, number - 1);
      at(member, number)
          .filter(after -> !before.equals(Optional.of(after)))
          .ifPresent(
              after -> {
                var image =
                    ImageName.withoutDigest(after.spec().taskTemplate().containerSpec().image());
                before
                    .map(old -> difference.apply(old.spec(), after.spec()))
                    .orElse(List.of((isOldest ? "image " : "created with image ") + image))
                    .forEach(
                        change -> changes.add(isStack ? after.name() + ": " + change : change));
              });
    }
    return changes;
  }
}
