package skep.core.canary;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.model.Canary;
import skep.model.ClusterObject.Version;
import skep.model.Comparison;
import skep.model.Deployment.ServiceRollout;
import skep.model.RolloutState;
import skep.model.Service;
import skep.model.Task;
import skep.model.Trial;
import skep.spec.StartTimeout;

/// Fetches the stored canaries and trials, and tells what their comparisons have decided.
public final class Trials {
  /// How long old tasks stay for more requests when the new ones seem worse.
  public static final Duration DOUBT_TIME = Duration.ofSeconds(30);

  private Trials() {}

  /// The service's rollout with its canary and trial, which [Service#rollout] lacks.
  public static ManagedRollout of(ClusterState state, Service service) {
    var id = service.id();
    var tasks = state.tasksOfService(id).values();
    return new ManagedRollout(
        RolloutState.of(
            service,
            state.object(Canary.KIND, id),
            state.object(Trial.KIND, id),
            tasks,
            state::node));
  }

  /// All stored canaries, for loops that visit them. Only [#of] tells whether one has an effect.
  public static Collection<Canary> canaries(ClusterState state) {
    return state.all(Canary.KIND).values();
  }

  /// The same for trials.
  public static Collection<Trial> all(ClusterState state) {
    return state.all(Trial.KIND).values();
  }

  /// Copies the results of the rollout's version, which its service may have left in this pass. A
  /// comparison that has ended waits for nothing.
  public static ServiceRollout withResults(
      ServiceRollout rollout, ClusterState before, ClusterState after) {
    var canary =
        after
            .object(Canary.KIND, rollout.id())
            .or(() -> before.object(Canary.KIND, rollout.id()))
            .filter(found -> found.specVersion().equals(rollout.specVersion()))
            .map(Canary::progress);
    var comparison =
        after
            .object(Trial.KIND, rollout.id())
            .filter(trial -> trial.specVersion().equals(rollout.specVersion()))
            .flatMap(Trial::comparison)
            .map(it -> it.withAdmitted(Optional.empty()));
    return rollout
        .withCanary(canary.or(rollout::canary))
        .withComparison(comparison.or(() -> rollout.comparison().map(Comparison::ended)));
  }

  /// The tasks of earlier versions that run, or are to.
  public static List<Task> oldTasks(ClusterState state, Service service) {
    return state.tasksOfService(service.id()).values().stream()
        .filter(task -> task.isLive() && service.isOutdated(task, state::node))
        .toList();
  }

  /// Whether the current or the previous version writes data that the other would find.
  public static boolean hasData(Service service) {
    return StartTimeout.hasData(service.spec().taskTemplate())
        || service.previousSpec().filter(it -> StartTimeout.hasData(it.taskTemplate())).isPresent();
  }

  /// The trial of this version, if it still compares requests. A canary has its own counts.
  public static Optional<Trial> comparing(
      ClusterState state, String serviceId, Version specVersion) {
    return state
        .service(serviceId)
        .filter(service -> service.specVersion().equals(specVersion))
        .map(service -> of(state, service))
        .filter(rollout -> rollout.canary().isEmpty())
        .flatMap(ManagedRollout::trial)
        .filter(trial -> trial.comparison().filter(it -> !it.hasFailed()).isPresent());
  }

  /// The new tasks that get no visitors yet. Nobody admits the tasks of a paused update.
  public static List<Task> withheld(ClusterState state, Service service) {
    var rollout = of(state, service);
    var admitted = rollout.comparison().flatMap(Comparison::admitted);
    return admitted.isEmpty() || rollout.state().isPaused()
        ? List.of()
        : state.tasksOfService(service.id()).values().stream()
            .filter(task ->
                !service.isOutdated(task, state::node) && !admitted.get().contains(task.id()))
            .toList();
  }

  /// Whether the old tasks have to stay, because the judge may still take the new version back.
  public static boolean keepsOldTasks(Optional<Comparison> comparison, Instant now) {
    return comparison.filter(it -> it.awaitsUrl() || isDoubted(it, now)).isPresent();
  }

  /// Whether no more new tasks should start, because none has responded well, or they seem worse.
  public static boolean holdsReplicas(Optional<Comparison> comparison, Instant now) {
    return comparison
        .filter(it ->
            (it.awaitsUrl() && it.admitted().orElse(List.of()).isEmpty()) || isDoubted(it, now))
        .isPresent();
  }

  /// A time far ahead was written by a leader with a wrong clock.
  private static boolean isDoubted(Comparison comparison, Instant now) {
    return comparison
        .doubtedUntil()
        .filter(end -> end.isAfter(now) && !end.isAfter(now.plus(DOUBT_TIME)))
        .isPresent();
  }
}
