package skep.cluster.api.swarm;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.client.ReportedProblem;
import skep.core.deployments.RolloutJudge;
import skep.core.store.ClusterState;
import skep.health.ProblemKind;
import skep.model.CanaryProgress;
import skep.model.Deployment;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.model.Service;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.text.GoDuration;

/// Finds the deployments that wait and make no progress.
final class Stalls {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  /// A migration shows no progress while it works.
  private static final Duration ONE_SHOT_LIMIT = Duration.ofMinutes(10);

  private Stalls() {}

  static List<ReportedProblem> problems(ClusterState state, Instant now) {
    return state.all(Deployment.KIND).values().stream()
        .filter(Deployment::isRunning)
        .flatMap(deployment -> problem(state, deployment, now).stream())
        .toList();
  }

  /// A service that waits for another is named only if no other is under way.
  private static Optional<ReportedProblem> problem(
      ClusterState state, Deployment deployment, Instant now) {
    var open = deployment.services().stream().filter(each -> !each.phase().isOver()).toList();
    var service =
        open.stream()
            .min(Comparator.comparing(each -> each.phase() == RolloutPhase.WAITING))
            .flatMap(rollout -> state.service(rollout.id()));
    var limit =
        open.stream()
            .flatMap(rollout -> state.service(rollout.id()).stream())
            .map(Stalls::limit)
            .max(Comparator.naturalOrder())
            .orElse(LIMIT);
    boolean hasProgress =
        Stream.concat(
                Stream.of(deployment.startedAt()),
                deployment.services().stream().flatMap(each -> progress(state, each)))
            .anyMatch(time -> time.plus(limit).isAfter(now));
    if (service.isEmpty() || hasProgress) {
      return Optional.empty();
    }
    var name = service.get().name();
    var cause =
        "the deployment of release %d has made no progress for more than %s"
            .formatted(deployment.revision(), GoDuration.format(limit));
    return Optional.of(
        ReportedProblem.of(
            ProblemKind.DEPLOYMENT_STALLED.word(),
            service.get().id(),
            name,
            false,
            cause,
            "%s: %s; `skep why %s` tells what it waits for".formatted(name, cause, name),
            "skep why " + name));
  }

  private static Duration limit(Service service) {
    var rules = service.updateRules();
    var pause = rules.delay().orElse(Duration.ZERO).plus(rules.monitorOrDefault());
    if (service.spec().mode().isJob() || RolloutJudge.isOneShot(service)) {
      return ONE_SHOT_LIMIT;
    }
    return pause.compareTo(Duration.ofMinutes(1)) > 0 ? LIMIT.plus(pause) : LIMIT;
  }

  /// A canary makes progress until its end.
  private static Stream<Instant> progress(ClusterState state, ServiceRollout rollout) {
    return Stream.concat(
        rollout.canary().flatMap(CanaryProgress::endsAt).stream(),
        state.tasksOfService(rollout.id()).values().stream().map(Stalls::progress));
  }

  /// Each failed health check updates a task that is starting.
  private static Instant progress(Task task) {
    return task.state() == TaskState.STARTING ? task.createdAt() : task.updatedAt();
  }
}
