package skep.core.orchestrator;

import java.util.Collection;
import java.util.Optional;
import java.util.function.Function;
import skep.core.canary.Trials;
import skep.core.store.ClusterState;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.spec.DataMounts;
import skep.spec.StartTimeout;
import skep.view.TaskHealth;

/// The rules for a failed update of a `skep up` service with `skep.volume-writers=many`, whose new
/// version has started on the data beside the old tasks. These serve on, because they never
/// stopped.
public final class SharedVolumes {
  private SharedVolumes() {}

  private static boolean appliesTo(Service service) {
    return Handover.appliesTo(service)
        && DataMounts.allowsManyWriters(service.labels())
        && Trials.hasData(service)
        && !service.rollout().isRollback();
  }

  /// A successor that was not ready in time. Its node leaves it running because it has data, but
  /// the old task shows that this data needs no initialization.
  static Optional<Task> overdueSuccessor(ClusterState state, Service service, Slot slot) {
    return appliesTo(service)
        ? Handover.of(state, service, slot)
            .map(Handover::successor)
            .filter(task -> task.specVersion().equals(service.specVersion()))
            .filter(task -> StartTimeout.isExceeded(service, task))
        : Optional.empty();
  }

  /// Says which old tasks serve after the update has paused; empty if none does.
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
