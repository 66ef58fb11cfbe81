package skep.core.canary;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.Canary;
import skep.model.CanaryCounts;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.ClusterObject.Version;
import skep.model.Service;
import skep.model.Task;

/// Reads the canaries of services, and records their counts.
public final class Canaries {
  /// How often the log gets counts that decide nothing.
  private static final Duration STORE_PERIOD = Duration.ofSeconds(5);

  /// Before the end all counts are stored, because the outcome is based on the last.
  private static final Duration LAST_STRETCH = Duration.ofSeconds(1);

  private Canaries() {}

  /// The canary that keeps the service's rollout from going on: one that is open, or has failed.
  public static Optional<Canary> of(ClusterState state, Service service) {
    return state
        .object(Canary.KIND, service.id())
        .filter(canary -> canary.specVersion().equals(service.specVersion()))
        .filter(canary -> canary.progress().isOpen() || hasFailed(canary));
  }

  public static boolean hasFailed(Canary canary) {
    return canary.progress().outcome() == CanaryOutcome.FAILED;
  }

  /// The tasks that get only a canary's share of the requests. There are none while no old task
  /// serves, because a version on trial is better than an outage.
  public static List<Task> onTrial(ClusterState state, Service service, Predicate<Task> isServing) {
    if (of(state, service).isEmpty()) {
      return List.of();
    }
    var tasks = state.tasksOfService(service.id()).values();
    var fresh = tasks.stream().filter(task -> !service.isOutdated(task, state::node)).toList();
    return tasks.stream().anyMatch(task -> isServing.test(task) && !fresh.contains(task))
        ? fresh
        : List.of();
  }

  /// The service's canary if it is open, and of this version.
  public static Optional<Canary> open(ClusterState state, String serviceId, Version specVersion) {
    return state
        .service(serviceId)
        .flatMap(service -> of(state, service))
        .filter(canary -> canary.specVersion().equals(specVersion) && canary.progress().isOpen());
  }

  /// Judges the counts of all nodes. Those of a new leader may be below the stored ones, until all
  /// nodes have reported to it.
  public static void record(
      Draft draft, String serviceId, Version specVersion, CanaryCounts counts, Instant now) {
    var canary = open(draft.state(), serviceId, specVersion);
    if (canary.isEmpty()) {
      return;
    }
    var progress = canary.get().progress();
    boolean isDue =
        Duration.between(canary.get().updatedAt(), now).abs().compareTo(STORE_PERIOD) >= 0
            || progress.endsAt().filter(now.plus(LAST_STRETCH)::isAfter).isPresent();
    if (CanaryJudge.fails(progress.rule(), counts)) {
      draft.put(canary.get().with(progress.with(counts, CanaryOutcome.FAILED), now));
    } else if (isDue && counts.total() > progress.counts().total()) {
      draft.put(canary.get().with(progress.with(counts, CanaryOutcome.OPEN), now));
    }
  }
}
