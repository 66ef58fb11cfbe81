package skep.core.orchestrator;

import java.util.Collection;
import java.util.Optional;
import java.util.function.Function;
import skep.core.canary.Trials;
import skep.core.store.ClusterState;
import skep.health.TaskHealth;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.spec.DataMounts;
import skep.spec.StartTimeout;

/// The rules for a failed update of a `skep up` service with `skep.volume-writers=many`. The new
/// version of such a service starts on the same data while the old tasks still run, so the old
/// tasks keep serving after the failure.
public final class SharedVolumes {
  private SharedVolumes() {}

  private static boolean appliesTo(Service service) {
    return Handover.appliesTo(service)
        && DataMounts.allowsManyWriters(service.labels())
        && Trials.hasData(service)
        && !service.rollout().isRollback();
  }

  /// Returns the slot's successor if it has exceeded its start timeout. The node does not stop a
  /// task with data at that timeout, in case the task is initializing the data. Here the running
  /// old task shows that the data needs no initialization.
  static Optional<Task> overdueSuccessor(ClusterState state, Service service, Slot slot) {
    return appliesTo(service)
        ? Handover.of(state, service, slot)
            .map(Handover::successor)
            .filter(task -> task.specVersion().equals(service.specVersion()))
            .filter(task -> StartTimeout.isExceeded(service, task))
        : Optional.empty();
  }

  /// Returns a text that says how many old tasks still serve after the update has paused; empty if
  /// none does.
  public static Optional<String> servingText(
      Service service, Collection<Task> tasks, Function<String, Optional<Node>> nodes) {
    long serving =
        TaskHealth.of(tasks, nodes).stream()
            .filter(row -> row.isRunning() && service.isOutdated(row.task(), nodes))
            .count();
    if (serving == 0 || !appliesTo(service)) {
      return Optional.empty();
    }
    return Optional.of(
        serving == 1
            ? "the old task of %s still serves".formatted(service.name())
            : "%d old tasks of %s still serve".formatted(serving, service.name()));
  }
}
