package skep.cluster.engine;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.model.PortConfig;
import skep.model.TaskImage;

/// A task's container as the engine reports it.
///
/// @param taskId from the container's label
/// @param pid of its first process; 0 when not running
/// @param exitCode meaningful in EXITED
/// @param error the engine's reason why it did not start; empty without one
/// @param changedAt when it started or ended, by the engine's clock
/// @param ports its host ports; while it does not run, only those of [TaskNetworks#hostPorts]
/// @param address of the container, reachable from this host only; empty if it has none
/// @param written names of the volumes and host paths that it mounts writable; may be empty until
///   the container is inspected
/// @param failedCheck exit code and output of the last health check in one line, if that failed
/// @param image that it was created from, if its task runs in place or names no digest
/// @param isInterrupted whether it was stopped from outside, for example by a restart of the engine
///   or the host; known only for the exit codes that such a stop causes
/// @param isOomKilled whether the kernel has ever killed one of its processes for lack of memory
/// @param isOomSuspected whether it ended of a SIGKILL that the engine did not send, at about the
///   time when the kernel killed some process for lack of memory
/// @param owner from its labels; may have only the task's id until the container is inspected
/// @param name empty while it has the name that it was created with
/// @param isStoppedByHand whether another client of the engine has stopped or killed it
/// @param isAttached whether it belongs to a `run` whose output goes to its caller
@RecordBuilder
public record TaskContainer(
    String containerId,
    String taskId,
    Phase phase,
    Health health,
    int pid,
    int exitCode,
    String error,
    Instant changedAt,
    List<PortConfig> ports,
    String address,
    List<String> written,
    String failedCheck,
    Optional<TaskImage> image,
    boolean isInterrupted,
    boolean isOomKilled,
    boolean isOomSuspected,
    LogOwner owner,
    Optional<String> name,
    boolean isStoppedByHand,
    boolean isPaused,
    boolean isAttached)
    implements TaskContainerBuilder.With {

  /// Label: id of the swarm that owns the container.
  public static final String SWARM_LABEL = "skep.swarm.id";

  public TaskContainer {
    ports = List.copyOf(ports);
    written = List.copyOf(written);
  }

  /// Returns the host ports at which the proxies reach it.
  public List<PortConfig> ingressPorts() {
    return ports.stream().filter(port -> !port.isHostMode() && port.publishedPort() > 0).toList();
  }

  /// The same container, stopped from outside.
  public TaskContainer interrupted() {
    return withIsInterrupted(true);
  }

  /// Whether it runs, has a health check, and is not healthy.
  public boolean awaitsHealth() {
    return phase == Phase.RUNNING && (health == Health.STARTING || health == Health.UNHEALTHY);
  }

  /// A new container.
  public static TaskContainer created(String containerId, String taskId) {
    return TaskContainerBuilder.builder()
        .containerId(containerId)
        .taskId(taskId)
        .phase(Phase.CREATED)
        .health(Health.NONE)
        .error("")
        .changedAt(Instant.EPOCH)
        .ports(List.of())
        .address("")
        .written(List.of())
        .failedCheck("")
        .owner(LogOwner.ofTask(taskId))
        .build();
  }

  /// State of a container.
  public enum Phase {
    CREATED,
    RUNNING,
    EXITED
  }

  /// Result of the health check; NONE without a check.
  public enum Health {
    NONE,
    STARTING,
    HEALTHY,
    UNHEALTHY
  }
}
