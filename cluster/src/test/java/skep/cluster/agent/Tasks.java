package skep.cluster.agent;

import java.time.Instant;
import java.util.Optional;
import skep.cluster.engine.TaskContainer;
import skep.model.ClusterObject.Version;
import skep.model.ContainerSpec;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskSpec;

/// Tasks and containers for tests.
final class Tasks {
  static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");

  private Tasks() {}

  static Task assigned(String id, String image) {
    return new Task(
        id,
        Version.NONE,
        NOW,
        NOW,
        "s1",
        "web",
        1,
        Optional.of("n1"),
        TaskSpec.of(ContainerSpec.ofImage(image)),
        EndpointSpec.NONE,
        Version.NONE,
        TaskStatus.of(NOW, TaskState.ASSIGNED, "scheduler assigned task to node"),
        TaskState.RUNNING,
        Optional.empty(),
        0);
  }

  static TaskContainer container(
      String taskId, TaskContainer.Phase phase, TaskContainer.Health health, int exitCode) {
    return TaskContainer.created("c-" + taskId, taskId)
        .withPhase(phase)
        .withHealth(health)
        .withPid(42)
        .withExitCode(exitCode)
        .withChangedAt(NOW);
  }
}
