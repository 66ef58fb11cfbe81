package skep.core.revisions;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import skep.core.canary.Trials;
import skep.core.store.ClusterState;
import skep.model.ComposeOrder;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.model.ServiceRevision.Blame;
import skep.model.ServiceSpec;
import skep.protocol.model.ReleaseState;

/// Which revisions of a stack have succeeded, which of them serve, and where a rollback leads.
public final class Releases {
  private final ClusterState state;
  private final RevisionHistory history;
  private final List<Long> numbers;

  /// Those that have shown a failure, and earlier ones that are alike.
  private final List<Long> bad;

  /// Newest first.
  private final List<Long> succeeded;

  /// @param history of a stack that has services
  public Releases(RevisionHistory history) {
    this.state = history.state();
    this.history = history;
    this.numbers = history.numbers();
    long onTrial =
        history.members().stream().flatMap(this::onTrial).min(Long::compare).orElse(Long.MAX_VALUE);
    var failed = numbers.stream().filter(number -> blamedRelease(number) >= number).toList();
    this.bad =
        numbers.stream()
            .filter(number -> failed.stream().anyMatch(mark -> isBadWith(number, mark)))
            .toList();
    this.succeeded =
        numbers.reversed().stream()
            .filter(number -> number < onTrial && history.hasSucceeded(number))
            .filter(number -> !bad.contains(number) && blamedRelease(number) == 0)
            .toList();
  }

  /// The last release that has shown the failure for which this one is blamed; 0 if it is not.
  private long blamedRelease(long number) {
    return blamed(number)
        .mapToLong(it -> it.blame().map(Blame::release).orElse(it.stackNumber()))
        .max()
        .orElse(0);
  }

  private Stream<ServiceRevision> blamed(long number) {
    return history.members().stream()
        .flatMap(member -> history.at(member, number).stream())
        .filter(it -> it.isBlamedIn(number));
  }

  /// An earlier release is not bad because of a service that it never had.
  private boolean isBadWith(long number, long failed) {
    return number <= failed
        && blamed(failed)
            .anyMatch(
                it -> Revisions.stored(state, it.serviceId()).getFirst().stackNumber() <= number)
        && history.isAlike(number, failed);
  }

  /// The stack's revisions with versions of this service that have not replaced the one that
  /// serves. Those that an earlier version of skep has stored carry no mark.
  private Stream<Long> onTrial(List<ServiceRevision> member) {
    return Trials.of(state, serviceOf(member)).serving().stream()
        .filter(serving -> member.stream().anyMatch(each -> isAlike(each, serving)))
        .flatMap(serving -> member.reversed().stream().takeWhile(each -> !isAlike(each, serving)))
        .map(ServiceRevision::stackNumber);
  }

  private Service serviceOf(List<ServiceRevision> member) {
    return state.service(member.getLast().serviceId()).orElseThrow();
  }

  private boolean isAlike(ServiceRevision revision, ServiceSpec spec) {
    return Revisions.isSameVersion(state, revision.spec(), spec);
  }

  /// The newest revision that has succeeded.
  Optional<Long> newest() {
    return succeeded.stream().findFirst();
  }

  /// The newest revision that has succeeded and is not what the stack has now.
  public Optional<Long> rollbackTarget() {
    return succeeded.stream().filter(number -> differs(number, numbers.getLast())).findFirst();
  }

  /// The newest revision that has succeeded before this one, and differs from it.
  Optional<Long> goodBefore(long later) {
    return succeeded.stream().filter(it -> it < later && differs(it, later)).findFirst();
  }

  /// The newest revision that was on trial, and that a rollback can undo.
  long lastChange() {
    int index = numbers.size() - 1;
    while (index > 0
        && (history.isMinor(numbers.get(index))
            || !differs(numbers.get(index - 1), numbers.get(index)))) {
      index--;
    }
    return numbers.get(index);
  }

  private boolean differs(long earlier, long later) {
    return !history.isAlike(earlier, later) || lacksService(earlier);
  }

  private boolean lacksService(long number) {
    return history.members().stream().anyMatch(member -> history.at(member, number).isEmpty());
  }

  /// For each of the history's numbers.
  public List<ReleaseState> states() {
    var target = rollbackTarget();
    var serving = history.members().stream().map(this::serving).toList();
    var states = new ArrayList<ReleaseState>();
    for (var number : numbers) {
      var names = new ArrayList<String>();
      for (int i = 0; i < serving.size(); i++) {
        if (serving.get(i).equals(Optional.of(number))) {
          names.add(history.members().get(i).getLast().name());
        }
      }
      var deployments = history.deployments(number);
      states.add(
          new ReleaseState(
              succeeded.contains(number),
              target.equals(Optional.of(number)),
              names,
              bad.contains(number),
              bad.contains(number) ? 0 : blamedRelease(number),
              history.isMinor(number),
              deployments.stream().limit(deployments.size() > 1 ? 1 : 0).findFirst()));
    }
    return states;
  }

  /// The revision that a service runs, if a later one was to change it and has not succeeded.
  private Optional<Long> serving(List<ServiceRevision> member) {
    var service = serviceOf(member);
    if (service.spec().runsToEnd()) {
      return Optional.empty();
    }
    var spec = Trials.of(state, service).serving().orElse(service.spec());
    return succeeded.stream()
        .filter(number -> history.at(member, number).filter(it -> isAlike(it, spec)).isPresent())
        .findFirst()
        .filter(number -> number < member.getLast().stackNumber());
  }

  /// Names of the one-shots that have run in a later version than that of this revision. What they
  /// did to the data stays.
  public List<String> migrationsSince(long number) {
    var names = new ArrayList<String>();
    for (var member : history.members()) {
      var service = serviceOf(member);
      var then = history.at(member, number).map(each -> each.spec().taskTemplate());
      boolean hasRun =
          member.stream()
              .filter(each -> each.stackNumber() > number)
              .filter(each -> !service.rollout().isHeld() || !each.equals(member.getLast()))
              .filter(each -> each.source().filter(source -> source.isRollback()).isEmpty())
              .anyMatch(each -> then.filter(each.spec().taskTemplate()::isEquivalent).isEmpty());
      if (hasRun && ComposeOrder.of(service.spec()).isOneShot()) {
        names.add(service.name());
      }
    }
    return names;
  }

  /// Ids of the revisions that no limit removes: each service's last good version and the last one
  /// that has shown a failure, the stack's last good release, and its last good release with other
  /// images. The revision after each tells until when the service had it.
  SortedSet<String> lastGood() {
    var otherImages =
        succeeded.stream()
            .filter(it ->
                !history.matches(
                    it,
                    numbers.getLast(),
                    (a, b) -> Revisions.image(a).equals(Revisions.image(b))));
    var releases = Stream.concat(newest().stream(), otherImages.limit(1)).toList();
    var ids = new TreeSet<String>();
    for (var member : history.members()) {
      Stream.of(
              member.reversed().stream().filter(ServiceRevision::isGood).limit(1),
              member.reversed().stream().filter(InheritedBlame::isSource).limit(1),
              releases.stream().flatMap(number -> history.at(member, number).stream()))
          .flatMap(some -> some)
          .forEach(good -> {
            ids.add(good.id());
            ids.add(ServiceRevision.id(good.serviceId(), good.number() + 1));
          });
    }
    return ids;
  }
}
