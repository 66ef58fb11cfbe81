package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.manager.DataWorld.on;
import static skep.cluster.manager.DataWorld.spec;
import static skep.cluster.manager.DataWorld.where;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.core.reconcile.World;
import skep.model.Node.NodeState;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.RestartCondition;
import skep.model.TaskSpec.RestartPolicy;

/// Which tasks keep their containers while their node is Down.
class LostContactTest {
  private final DataWorld swarm = new DataWorld();
  private final World world = swarm.world;

  static List<ServiceSpec> immovable() {
    var three = spec("app", 3);
    var template = three.taskTemplate();
    return List.of(
        spec("app", 1, "data"),
        on("n1", spec("app", 1)),
        three.withMode(World.global()),
        three.withTaskTemplate(template.withPlacement(template.placement().withMaxReplicas(1))));
  }

  @ParameterizedTest
  @MethodSource("immovable")
  void a_task_that_cannot_move_is_kept_and_says_so(ServiceSpec spec) {
    swarm.deploy(spec);
    var ids = List.copyOf(world.state().tasks().keySet());
    swarm.set("n1", NodeState.DOWN);
    assertThat(swarm.places("app")).contains("n1", "is down");
    swarm.set("n1", NodeState.READY);
    assertThat(swarm.live("app")).extracting(Task::id).containsExactlyInAnyOrderElementsOf(ids);
    assertThat(swarm.places("app")).doesNotContain("down");
  }

  @ParameterizedTest
  @MethodSource("immovable")
  void a_task_that_ended_with_its_host_is_replaced_at_once_although_it_exited_with_0(
      ServiceSpec spec) {
    var policy =
        new RestartPolicy(RestartCondition.ON_FAILURE, Optional.empty(), 1, Optional.empty());
    swarm.deploy(spec.withTaskTemplate(spec.taskTemplate().withRestartPolicy(policy)));
    var places = swarm.places("app");
    swarm.set("n1", NodeState.DOWN);
    world.nodeState("n1", NodeState.READY);
    world.settle();
    swarm.observe("app", TaskState.COMPLETE, "");
    world.run();
    assertThat(swarm.places("app")).isEqualTo(places);
    assertThat(swarm.live("app")).allMatch(task -> task.state() == TaskState.RUNNING);
  }

  @Test
  void a_kept_task_moves_as_soon_as_another_node_can_take_it() {
    world.label("n1", "app", "yes");
    swarm.deploy(where("node.labels.app==yes", spec("app", 1)));
    swarm.set("n1", NodeState.DOWN);
    world.label("n3", "app", "yes");
    world.run();
    assertThat(swarm.places("app")).isEqualTo("n3");
  }

  @Test
  void an_update_of_a_global_service_does_not_wait_for_a_kept_task() {
    swarm.deploy(spec("app", 1).withMode(World.global()));
    swarm.set("n1", NodeState.DOWN);
    swarm.redeploy("app");
    assertThat(swarm.service("app").updateStatus().orElseThrow().state()).isEqualTo("completed");
  }
}
