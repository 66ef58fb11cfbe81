package skep.core.revisions;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import skep.core.store.ClusterState;
import skep.model.Service;
import skep.model.ServiceRevision;
import skep.model.ServiceRevision.Blame;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.spec.SpecDifference;
import skep.text.Value;

/// Passes the blame of a version on to later versions that may have its fault, and ends that blame
/// once a later release has run twice as long as the failure took.
///
/// Only failures after a success are inherited, because each later trial repeats the checks that a
/// failed release did not pass.
final class InheritedBlame {

  /// The key of the whole task template among its [#values].
  private static final String WHOLE = "";

  private InheritedBlame() {}

  /// Whether this version has shown a failure itself, and is still blamed for it.
  static boolean isSource(ServiceRevision revision) {
    return revision.isBlamed()
        && revision.blame().filter(it -> it.release() >= revision.stackNumber()).isPresent();
  }

  /// Returns the new revision with the blame that it inherits. It does so if it has an image or
  /// another value that came with a blamed version, and that no good version has had since.
  ///
  /// @param earlier the service's revisions, oldest first
  static ServiceRevision applied(List<ServiceRevision> earlier, ServiceRevision next) {
    return earlier.reversed().stream()
        .filter(it -> isSource(it) && hasSuspectValue(earlier, it, next))
        .flatMap(it -> it.blame().stream())
        .findFirst()
        .map(next::blamed)
        .orElse(next);
  }

  private static boolean hasSuspectValue(
      List<ServiceRevision> earlier, ServiceRevision blamed, ServiceRevision next) {
    var good = earlier.stream().filter(ServiceRevision::isGood).toList();
    var before = good.reversed().stream().filter(it -> it.number() < blamed.number()).findFirst();
    var suspects = values(blamed);
    var own = values(next);
    var names = new TreeSet<>(List.of(WHOLE));
    if (before.isPresent()) {
      names.addAll(suspects.keySet());
      names.addAll(values(before.get()).keySet());
    }
    names.removeIf(name -> !Objects.equals(own.get(name), suspects.get(name)));
    good.stream()
        .filter(it -> it.number() >= before.orElse(blamed).number())
        .map(InheritedBlame::values)
        .forEach(it -> names.removeIf(name -> Objects.equals(it.get(name), suspects.get(name))));
    return !names.isEmpty();
  }

  /// The values of the revision's task template, by their paths.
  private static Map<String, Value> values(ServiceRevision revision) {
    var values = new TreeMap<String, Value>();
    var template = SpecDifference.comparable(revision.spec(), id -> id).get("TaskTemplate");
    collect(WHOLE, template, values);
    values.put(WHOLE, template);
    return values;
  }

  private static void collect(String path, Value value, Map<String, Value> values) {
    if (value instanceof Value.Fields(var fields)) {
      fields.forEach((name, field) -> collect(path + "." + name, field, values));
    } else {
      values.put(path, value);
    }
  }

  /// Returns the service's current revision with its blame ended, if the stack's current release
  /// has only inherited that blame and has outlasted the failure.
  static Optional<ServiceRevision> outlasted(ClusterState state, Service service, Instant now) {
    var last = Revisions.lastStored(state, service).filter(it -> it.isTrusted() && it.isBlamed());
    var blame = last.flatMap(ServiceRevision::blame);
    if (blame.isEmpty()) {
      return Optional.empty();
    }
    var history = RevisionHistory.ofStack(state, service.stack());
    var later = history.numbers().stream().filter(it -> it > blame.get().release()).toList();
    var tasks = state.tasksOfService(service.id()).values().stream().filter(Task::isLive).toList();
    boolean runs =
        !tasks.isEmpty() && tasks.stream().allMatch(it -> it.containerState() == TaskState.RUNNING);
    if (later.isEmpty() || (!runs && !service.spec().runsToEnd())) {
      return Optional.empty();
    }
    var starts = new ArrayList<>(List.of(history.time(later.getFirst())));
    tasks.stream()
        .filter(_ -> !service.spec().runsToEnd())
        .map(Task::updatedAt)
        .forEach(starts::add);
    var failedAfter = blame.get().failedAfter();
    return last.filter(_ -> now.isAfter(Collections.max(starts).plus(failedAfter.multipliedBy(2))))
        .map(it -> it.blamed(new Blame(blame.get().release(), failedAfter, later.getLast())));
  }
}
