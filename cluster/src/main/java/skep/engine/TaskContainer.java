package skep.engine;

import java.time.Instant;
import java.util.List;
import skep.model.PortConfig;

/// A task's container as the engine reports it.
///
/// @param taskId from the container's label
/// @param pid of its first process; 0 when not running
/// @param exitCode meaningful in EXITED
/// @param error the engine's reason why it did not start; empty without one
/// @param changedAt when it started or ended, by the engine's clock
/// @param ports host ports that the engine assigned
/// @param address of the container, reachable from this host only; empty if it has none
/// @param written names of the volumes and host paths that it mounts writable; may be empty until
///   the container is inspected
/// @param failedCheck exit code and output of the last health check in one line, if that failed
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
    String failedCheck) {

  /// Label: id of the swarm that owns the container.
  public static final String SWARM_LABEL = "skep.swarm.id";

  public TaskContainer {
    ports = List.copyOf(ports);
    written = List.copyOf(written);
  }

  /// A container whose last health check did not fail.
  public TaskContainer(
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
      List<String> written) {
    this(
        containerId,
        taskId,
        phase,
        health,
        pid,
        exitCode,
        error,
        changedAt,
        ports,
        address,
        written,
        "");
  }

  /// A container without writable mounts.
  public TaskContainer(
      String containerId,
      String taskId,
      Phase phase,
      Health health,
      int pid,
      int exitCode,
      String error,
      Instant changedAt,
      List<PortConfig> ports,
      String address) {
    this(
        containerId,
        taskId,
        phase,
        health,
        pid,
        exitCode,
        error,
        changedAt,
        ports,
        address,
        List.of());
  }

  /// A new container.
  public static TaskContainer created(String containerId, String taskId) {
    return new TaskContainer(
        containerId, taskId, Phase.CREATED, Health.NONE, 0, 0, "", Instant.EPOCH, List.of(), "");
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
