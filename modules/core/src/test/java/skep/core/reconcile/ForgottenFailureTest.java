package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import skep.health.CauseText;
import skep.health.ServiceHealth;
import skep.model.ServiceMode;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Tests the cause that is shown for a service whose failed task is missing from the task history.
final class ForgottenFailureTest {
  private final World world = new World().nodes("n1");

  private List<Task> liveTasks() {
    return world.state().tasksOfService("web").values().stream().filter(Task::isLive).toList();
  }

  @Test
  void the_cause_does_not_repeat_that_the_service_fails() {
    world.service(World.spec("web", ServiceMode.replicated(1))).run();
    world.report(liveTasks().getFirst().id(), TaskState.FAILED, "task: non-zero exit (1)");
    world.settle();

    var service = world.state().service("web").orElseThrow();
    var nodes = List.copyOf(world.state().nodes().values());
    var health = ServiceHealth.of(service, liveTasks(), nodes, world.now());
    assertThat(health.state()).isEqualTo(ServiceHealth.ServiceState.FAILING);
    assertThat(CauseText.of(health)).isEqualTo("a task has ended with an unknown error");
  }
}
