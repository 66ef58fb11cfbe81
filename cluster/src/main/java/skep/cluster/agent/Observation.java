package skep.cluster.agent;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.cluster.engine.TaskContainer;
import skep.core.store.TaskReason;
import skep.model.OomKills;
import skep.model.Task.TaskStatus;

/// The agent's knowledge of one task at one moment, besides the assigned task itself.
///
/// @param status most advanced known status, reported or about to be
/// @param container as last inspected; empty if there is none
/// @param running the current engine call; at most one per task
/// @param failure of an engine call that is not retried
/// @param progress of the current pull, for people; empty without one
/// @param isImagePresent whether a pull for this task has succeeded
/// @param isUnhealthy whether the container was unhealthy when it last ran. Remembered, because
///   Docker reports every stopped container with a health check as unhealthy
/// @param isEngineReachable false: nothing can be done or learned
/// @param busyMount a volume or host path of the task that a stopping container still writes
/// @param busyPort a host port of the task that another task's container still has
/// @param listening the ports of its container at the last probe
/// @param volumeProblem why the last check before its start failed, such as that of its volumes
/// @param reportedAt when this agent last reported a status of the task
/// @param oomKills counted from the engine's events, reported or not
/// @param stopSentAt when this agent last asked the engine to stop a task that is to shut down
@RecordBuilder
public record Observation(
    TaskStatus status,
    Optional<TaskContainer> container,
    Optional<EngineOperation> running,
    Optional<Failure> failure,
    String progress,
    boolean isImagePresent,
    boolean isUnhealthy,
    boolean isEngineReachable,
    Optional<String> busyMount,
    Optional<String> busyPort,
    List<String> listening,
    TaskReason volumeProblem,
    Instant reportedAt,
    Optional<OomKills> oomKills,
    Optional<Instant> stopSentAt)
    implements ObservationBuilder.With {

  /// The engine refused a call.
  ///
  /// @param error the message of the engine or registry
  public record Failure(EngineOperation operation, String error) {}

  /// An observation with nothing but a status.
  public static Observation of(TaskStatus status) {
    return ObservationBuilder.builder()
        .status(status)
        .progress("")
        .isEngineReachable(true)
        .listening(List.of())
        .volumeProblem(TaskReason.NONE)
        .reportedAt(Instant.EPOCH)
        .build();
  }

  /// With one more kill for lack of memory.
  Observation withOomKill(Instant now) {
    return withOomKills(Optional.of(new OomKills(OomKills.count(oomKills) + 1, now)));
  }

  /// With the container as the engine describes it now.
  public Observation withContainer(TaskContainer container) {
    boolean isUnhealthyNow =
        container.phase() == TaskContainer.Phase.RUNNING
            && container.health() == TaskContainer.Health.UNHEALTHY;
    boolean hasRecovered =
        container.phase() == TaskContainer.Phase.RUNNING
            && container.health() == TaskContainer.Health.HEALTHY;
    return withContainer(Optional.of(container))
        .withIsUnhealthy(isUnhealthyNow || (isUnhealthy && !hasRecovered));
  }
}
