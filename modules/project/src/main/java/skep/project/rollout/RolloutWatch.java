package skep.project.rollout;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.common.Api;
import skep.common.Exit;
import skep.common.Pacer;
import skep.common.ServicesApi;
import skep.common.StacksApi;
import skep.common.UserError;
import skep.core.deployments.RolloutJudge;
import skep.core.deployments.RolloutJudge.RolloutGoal;
import skep.core.deployments.Rollouts;
import skep.health.ServiceHealth;
import skep.model.ClusterObject.Version;
import skep.model.Deployment;
import skep.model.Deployment.DeploymentVerdict;
import skep.model.Deployment.RolloutPhase;
import skep.model.Deployment.ServiceRollout;
import skep.model.Service;
import skep.model.ServiceRolloutBuilder;
import skep.model.TaskCause.CauseKind;
import skep.project.rollout.ProgressFeed.FeedState;

/// Follows what a command has written. A deployment is judged by the leader; other changes are
/// judged here, by the same [RolloutJudge]. Not thread-safe.
public final class RolloutWatch implements AutoCloseable {

  /// One service as it was last seen.
  ///
  /// @param judge empty if the service is gone
  public record RolloutRow(ServiceRollout rollout, Optional<RolloutJudge> judge) {
    public Optional<ServiceHealth> health() {
      return judge.map(RolloutJudge::health);
    }
  }

  private final ProgressFeed feed;
  private final boolean isDeployment;
  private final RolloutGoal goal;

  /// The services that are judged here. The list is empty for a deployment.
  private final List<AwaitedService> awaited;

  private Optional<Deployment> deployment = Optional.empty();

  /// By the id of the service.
  private final Map<String, RolloutRow> rows = new LinkedHashMap<>();

  private RolloutWatch(
      ProgressFeed feed, boolean isDeployment, RolloutGoal goal, List<AwaitedService> awaited) {
    this.feed = feed;
    this.isDeployment = isDeployment;
    this.goal = goal;
    this.awaited = awaited;
  }

  public static RolloutWatch ofDeployment(Api api, Pacer pacer, String id) {
    var feed = new ProgressFeed(api, pacer, StacksApi.progress(id));
    return new RolloutWatch(feed, true, RolloutGoal.VERSION, List.of());
  }

  public static RolloutWatch ofServices(
      Api api, Pacer pacer, List<AwaitedService> services, RolloutGoal goal) {
    var ids = services.stream().map(AwaitedService::id).toList();
    var feed = new ProgressFeed(api, pacer, ServicesApi.progress(ids));
    return new RolloutWatch(feed, false, goal, services);
  }

  /// Brings the rows up to date.
  ///
  /// @return false while there is no connection
  public boolean refresh() {
    FeedState state;
    try {
      state = feed.refresh();
    } catch (InterruptedException _) {
      // The caller's next pause ends the wait.
      Thread.currentThread().interrupt();
      return false;
    }
    if (state == FeedState.LOST) {
      return false;
    }
    if (isDeployment) {
      deployment = Optional.of(feed.deployment().orElseThrow(RolloutWatch::forgotten));
      for (var rollout : deployment.get().services()) {
        rows.put(rollout.id(), new RolloutRow(rollout, feed.judge(rollout.id())));
      }
      return true;
    }
    var open = awaited.stream().filter(service -> !isOver(service)).toList();
    for (var service : open) {
      var row = judged(service);
      if (state == FeedState.QUIET && row.rollout().phase().isOver()) {
        // Only time has passed, so a fresh state has to confirm that nothing else has happened.
        feed.close();
      } else {
        rows.put(service.id(), row);
      }
    }
    return true;
  }

  private static UserError forgotten() {
    return new UserError(
        Exit.FAILED,
        "the verdict of this deployment is no longer kept, because others have followed it",
        "see `skep changes`");
  }

  private boolean isOver(AwaitedService service) {
    var row = rows.get(service.id());
    return row != null && row.rollout().phase().isOver();
  }

  private RolloutRow judged(AwaitedService awaited) {
    var last = Optional.ofNullable(rows.get(awaited.id()));
    var found = feed.judge(awaited.id());
    if (found.isEmpty()) {
      return removed(awaited);
    }
    var judge = found.get();
    var service = judge.health().service();
    var rollout = last.map(RolloutRow::rollout).orElseGet(() -> first(awaited, judge));
    if (awaited.isTied()) {
      var before = last.flatMap(RolloutRow::health).map(ServiceHealth::service);
      rollout = Rollouts.followed(rollout, before, Optional.of(service));
    } else {
      rollout = rollout.withSpecVersion(service.specVersion());
    }
    if (awaited.written().isEmpty() && isBeingTakenBack(service)) {
      rollout = Rollouts.takenBack(rollout, service);
    }
    boolean awaitsHold = awaited.isTied() && goal == RolloutGoal.REPLICAS;
    return new RolloutRow(
        judge.judge(rollout, awaitsHold ? RolloutGoal.VERSION : goal), Optional.of(judge));
  }

  /// "Not found" would tell a command that has written that it had changed nothing.
  private RolloutRow removed(AwaitedService awaited) {
    if (goal == RolloutGoal.ALL_TASKS && !awaited.isTied()) {
      throw new UserError(Exit.NOT_FOUND, "service %s was removed".formatted(awaited.name()), "");
    }
    var rollout =
        ServiceRolloutBuilder.builder()
            .id(awaited.id())
            .name(awaited.name())
            .phase(RolloutPhase.STARTING)
            .build();
    return new RolloutRow(
        Rollouts.followed(rollout, Optional.empty(), Optional.empty()), Optional.empty());
  }

  private static ServiceRollout first(AwaitedService awaited, RolloutJudge judge) {
    var service = judge.health().service();
    long seen = judge.tasks().stream().mapToLong(task -> task.version().index()).max().orElse(0);
    return Rollouts.begun(service, new Version(seen))
        .withName(awaited.name())
        .withSpecVersion(awaited.written().orElse(service.specVersion()));
  }

  private static boolean isBeingTakenBack(Service service) {
    return service.rollout().isUpdating() && service.rollout().automaticRollbackText().isPresent();
  }

  /// None before the first refresh that succeeded.
  public List<RolloutRow> rows() {
    return List.copyOf(rows.values());
  }

  /// Present if the leader judges.
  public Optional<Deployment> deployment() {
    return deployment;
  }

  /// Call it only after a refresh has succeeded.
  public DeploymentVerdict verdict() {
    if (deployment().isPresent()) {
      return deployment().get().verdict();
    }
    if (isDeployment || awaited.size() != rows.size()) {
      return DeploymentVerdict.RUNNING;
    }
    // A service without a hold does not report that its dependency has failed.
    boolean hasFailure = rows.values().stream().anyMatch(row -> row.rollout().phase().isFailure());
    return Rollouts.verdict(
        rows.values().stream()
            .filter(row -> !hasFailure || row.rollout().phase().isOver() || !awaitsDependency(row))
            .map(RolloutRow::rollout)
            .toList());
  }

  private static boolean awaitsDependency(RolloutRow row) {
    return row.health()
        .filter(health -> health.service().rules().deploysInOrder())
        .filter(health -> !health.service().rollout().isHeld())
        .flatMap(ServiceHealth::trouble)
        .filter(task -> task.task().status().cause().kind() == CauseKind.DEPENDENCY)
        .isPresent();
  }

  @Override
  public void close() {
    feed.close();
  }
}
