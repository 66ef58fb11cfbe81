package skep.core.canary;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.model.CanaryCounts;
import skep.model.CanaryProgress.CanaryOutcome;
import skep.model.ClusterObject.Version;
import skep.model.Comparison;
import skep.model.Feature;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Trial;
import skep.spec.StartTimeout;

/// Reads the trials of services, and records what their comparisons show.
public final class Trials {
  /// How long old tasks stay for more requests when the new ones seem worse.
  private static final Duration DOUBT_TIME = Duration.ofSeconds(30);

  private Trials() {}

  public static boolean canStore(ClusterState state) {
    return state.managersWithout(Feature.TRIALS).isEmpty();
  }

  /// The trial of the service's current version.
  public static Optional<Trial> of(ClusterState state, Service service) {
    return state
        .object(Trial.KIND, service.id())
        .filter(trial -> trial.specVersion().equals(service.specVersion()));
  }

  public static Optional<Comparison> comparison(ClusterState state, Service service) {
    return of(state, service).flatMap(Trial::comparison);
  }

  /// The spec that serves while the current version is held, has a canary, is being rolled out or
  /// is paused. Refills, holds and automatic rollbacks all start from it. An update that began
  /// before trials were stored has the spec of the tasks that still run.
  public static Optional<ServiceSpec> servingSpec(ClusterState state, Service service) {
    boolean isKnown =
        Canaries.of(state, service).isPresent()
            || of(state, service).filter(Trial::previousServes).isPresent();
    return service
        .servingSpec()
        .or(() -> service.previousSpec().filter(spec -> isKnown || runs(state, service, spec)));
  }

  private static boolean runs(ClusterState state, Service service, ServiceSpec previous) {
    return service.rules().triesNewVersions()
        && !service.spec().mode().isJob()
        && oldTasks(state, service).stream()
            .filter(task -> task.containerState() == TaskState.RUNNING)
            .anyMatch(task -> !service.withSpec(previous).isOutdated(task, state::node));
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
        .filter(service -> Canaries.of(state, service).isEmpty())
        .flatMap(service -> of(state, service))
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
  public static boolean keepsOldTasks(Comparison comparison, Instant now) {
    return comparison.awaitsUrl()
        || comparison
            .doubtedUntil()
            .filter(until -> until.isAfter(now) && !until.isAfter(now.plus(DOUBT_TIME)))
            .isPresent();
  }
}
