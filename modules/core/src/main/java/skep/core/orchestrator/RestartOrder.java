package skep.core.orchestrator;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import skep.core.canary.Trials;
import skep.core.store.Batch;
import skep.core.store.ClusterState;
import skep.model.Canary;
import skep.model.ClusterObject.Version;
import skep.model.LocalRestarts;
import skep.model.RolloutState.Settled;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.TaskSpec.RestartCondition;
import skep.model.Trial;
import skep.spec.StartTimeout;

/// The leader's permission, given in advance, to start a task's exited container again while its
/// node has no leader. The node then applies the same [Restarts] as the leader.
///
/// @param attempts when the slot's earlier tasks used up an attempt of the restart policy; empty if
///   the policy has no limit
public record RestartOrder(List<Instant> attempts) {

  /// Without a leader nothing else slows down a container whose policy has no delay.
  private static final Duration MIN_DELAY = Duration.ofMillis(100);

  /// Data that is not in place may be promoted on another node while this one is cut off.
  ///
  /// @param task as it is stored
  public static Optional<RestartOrder> of(ClusterState state, Service service, Task task) {
    var policy = task.spec().restartPolicy();
    if (!task.isLive()
        || policy.condition() == RestartCondition.NONE
        || StopOrder.isMarked(state, task)
        || (StartTimeout.hasData(task.spec()) && !service.rules().keepsContainer())
        || restartable(state, service).filter(spec -> isOf(state, service, spec, task)).isEmpty()) {
      return Optional.empty();
    }
    var inSlot =
        policy.maxAttempts() <= 0
            ? Stream.<Task>empty()
            : state.tasksOfService(service.id()).values().stream()
                .filter(it -> it.slot() == task.slot())
                .filter(it -> task.slot() > 0 || it.nodeId().equals(task.nodeId()));
    return Optional.of(new RestartOrder(Restarts.earlierAttempts(task, inSlot).toList()));
  }

  /// An earlier spec has no version number, so its tasks are known by their content.
  private static boolean isOf(ClusterState state, Service service, ServiceSpec spec, Task task) {
    return spec.equals(service.spec())
        ? !service.isOutdated(task, state::node)
        : !service.withSpec(spec).withSpecVersion(Version.NONE).isOutdated(task, state::node);
  }

  /// The version whose tasks may be restarted, which is the one that serves.
  private static Optional<ServiceSpec> restartable(ClusterState state, Service service) {
    if (service.spec().runsToEnd()) {
      return Optional.empty();
    }
    var rollout = Trials.of(state, service);
    return (rollout.trial().isEmpty() && rollout.state() instanceof Settled)
            || (rollout.state().isRollback() && !rollout.state().isHeld())
        ? Optional.of(service.spec())
        : rollout.serving().or(service::previousSpec);
  }

  /// The ids of the services in which `batch` has changed which version may be restarted.
  public static List<String> changed(ClusterState before, ClusterState after, Batch batch) {
    return Stream.of(Service.KIND, Trial.KIND, Canary.KIND).noneMatch(batch::isAbout)
        ? List.of()
        : after.services().values().stream()
            .filter(service ->
                before.service(service.id()).stream()
                    .anyMatch(old -> !restartable(before, old).equals(restartable(after, service))))
            .map(Service::id)
            .toList();
  }

  /// When the container starts again; empty if the restart policy gives up.
  ///
  /// @param ended the task with the status in which it would end
  public Optional<Instant> dueAt(Task ended, Instant exitAt) {
    var delay = Collections.max(List.of(MIN_DELAY, Restarts.delay(ended, 1, exitAt)));
    return Restarts.policyAllows(ended, attempts.stream(), exitAt)
        ? Optional.of(exitAt.plus(delay))
        : Optional.empty();
  }

  /// The task's restarts, including the one after this exit.
  public static LocalRestarts counted(Task ended, Instant exitAt) {
    var status = ended.status();
    return status.restarts().plus(exitAt, Restarts.failures(ended, exitAt), status.err());
  }
}
