package skep.core.store;

import java.util.Optional;
import java.util.TreeMap;
import skep.model.ClusterObject.Version;
import skep.model.ContainerSpec;
import skep.model.ModelJson;
import skep.model.Service;
import skep.model.Task;
import skep.model.TaskSpec;

/// Tracks the spec that each task of a batch or snapshot is expected to have, so that an equal spec
/// is neither written nor kept in memory twice. Writer and reader pass the same actions in the same
/// order, so they expect the same specs. The rules in [#expected] are part of the stored format.
///
/// Not thread-safe; one instance for each batch or snapshot.
final class SharedSpecs {
  /// Placeholder for a spec that is left out; recognised by identity.
  private static final TaskSpec OMITTED =
      TaskSpec.of(ModelJson.read(ContainerSpec.class, "{\"Image\":\"omitted\"}"));

  private final ClusterState base;

  /// By service id and spec version.
  private final TreeMap<String, TaskSpec> seen = new TreeMap<>();

  /// @param base the state before the first action
  SharedSpecs(ClusterState base) {
    this.base = base;
  }

  static TaskSpec omitted() {
    return OMITTED;
  }

  @SuppressWarnings("ReferenceEquality") // no spec of a user can be this instance
  static boolean isOmitted(TaskSpec spec) {
    return spec == OMITTED;
  }

  /// The action to write: a task's spec is omitted if it is the expected one.
  StoreAction omit(StoreAction action) {
    var written =
        action instanceof StoreAction.Put(Task task)
                && expected(task).filter(task.spec()::equals).isPresent()
            ? new StoreAction.Put(task.withSpec(OMITTED))
            : action;
    note(action);
    return written;
  }

  /// The action that was read, with the expected spec in place of an omitted or equal one.
  ///
  /// @throws IllegalArgumentException when a spec is omitted and none is expected
  StoreAction resolve(StoreAction action) {
    var resolved = action;
    if (action instanceof StoreAction.Put(Task task)) {
      var shared =
          expected(task).filter(spec -> isOmitted(task.spec()) || spec.equals(task.spec()));
      if (shared.isPresent()) {
        resolved = new StoreAction.Put(task.withSpec(shared.get()));
      } else if (isOmitted(task.spec())) {
        throw new IllegalArgumentException("task " + task.id() + " has no spec");
      }
    }
    note(resolved);
    return resolved;
  }

  private Optional<TaskSpec> expected(Task task) {
    return Optional.ofNullable(seen.get(key(task.serviceId(), task.specVersion())))
        .or(() -> base.task(task.id()).map(Task::spec))
        .or(() -> base.service(task.serviceId()).map(service -> service.spec().taskTemplate()));
  }

  private void note(StoreAction action) {
    if (action instanceof StoreAction.Put(Service service)) {
      seen.put(key(service.id(), service.specVersion()), service.spec().taskTemplate());
    } else if (action instanceof StoreAction.Put(Task task)) {
      seen.put(key(task.serviceId(), task.specVersion()), task.spec());
    }
  }

  private static String key(String serviceId, Version specVersion) {
    return serviceId + " " + specVersion.index();
  }
}
