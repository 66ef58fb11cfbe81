package skep.core.canary;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.Canary;
import skep.model.CanaryCounts;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.ClusterObject.Version;
import skep.model.Comparison;
import skep.model.Deployment.ServiceRollout;
import skep.model.Feature;
import skep.model.RolloutState;
import skep.model.Service;
import skep.model.Task;
import skep.model.Trial;
import skep.spec.StartTimeout;

/// Fetches the stored canaries and trials, and records what comparisons show.
public final class Trials {
  /// How long old tasks stay for more requests when the new ones seem worse.
  private static final Duration DOUBT_TIME = Duration.ofSeconds(30);

  private Trials() {}

  public static boolean canStore(ClusterState state) {
    return state.managersWithout(Feature.TRIALS).isEmpty();
  }

  /// The service's rollout with its canary and trial, which [Service#rollout] lacks.
  public static RolloutState of(ClusterState state, Service service) {
    var id = service.id();
    var tasks = state.tasksOfService(id).values();
    return RolloutState.of(
        service, state.object(Canary.KIND, id), state.object(Trial.KIND, id), tasks, state::node);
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
            .flatMap(Trial::comparison);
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
        .flatMap(RolloutState::trial)
        .filter(trial -> trial.comparison().filter(it -> !it.hasFailed()).isPresent());
  }

  /// Judges the counts of all nodes. Only a change of the judgement is stored.
  public static void record(
      Draft draft, String serviceId, Version specVersion, CanaryCounts counts, Instant now) {
    var trial = comparing(draft.state(), serviceId, specVersion);
    if (trial.isEmpty() || counts.total() == 0) {
      return;
    }
    var known = trial.get().comparison().orElseThrow();
    int percent = (int) (100 * counts.requests() / counts.total());
    var outcome = CanaryJudge.outcome(counts, percent);
    var visitors = counts.visitors(percent);
    boolean isDoubted =
        known.takesBack()
            && (known.doubtedUntil().isPresent()
                ? CanaryJudge.staysDoubtful(visitors)
                : CanaryJudge.isDoubtful(visitors));
    var until = known.doubtedUntil().orElse(now.plus(DOUBT_TIME));
    var next =
        outcome == CanaryOutcome.FAILED
            ? known.failed(counts.text("the new version"))
            : known
                .withOutcome(outcome)
                .withDoubtedUntil(isDoubted ? Optional.of(until) : Optional.empty());
    if (!next.equals(known)) {
      draft.put(trial.get().with(next, now));
    }
  }

  /// Whether the old tasks have to stay, because the comparison may still take the new version
  /// back. A time far ahead was written by a leader with a wrong clock.
  public static boolean keepsOldTasks(Optional<Comparison> comparison, Instant now) {
    var doubt = comparison.flatMap(Comparison::doubtedUntil);
    return comparison.filter(Comparison::awaitsUrl).isPresent()
        || doubt.filter(end -> end.isAfter(now) && !end.isAfter(now.plus(DOUBT_TIME))).isPresent();
  }
}
