package skep.cluster.agent;

import java.time.Instant;
import java.util.Optional;
import skep.cluster.engine.TaskContainer;
import skep.model.ContainerSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskBuilder;
import skep.model.TaskSpec;

/// Tasks and containers for tests.
final class Tasks {
  static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");

  private Tasks() {}

  static Task assigned(String id, String image) {
    return TaskBuilder.builder()
        .id(id)
        .createdAt(NOW)
        .updatedAt(NOW)
        .serviceId("s1")
        .serviceName("web")
        .slot(1)
        .nodeId(Optional.of("n1"))
        .spec(TaskSpec.of(ContainerSpec.ofImage(image)))
        .status(TaskStatus.of(NOW, TaskState.ASSIGNED, "scheduler assigned task to node"))
        .build();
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
