package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.manager.DataWorld.on;
import static skep.cluster.manager.DataWorld.spec;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.core.reconcile.World;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.ServiceSpec;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.TaskState;

/// What the leader does with the tasks of a node that is paused for its reboot.
class NodeRebootsTest {
  private final DataWorld swarm = new DataWorld();
  private final World world = swarm.world;

  static List<ServiceSpec> staying() {
    return List.of(
        spec("app", 1, "data"),
        spec("app", 1, "/srv/data"),
        spec("app", 3, "/srv/data"),
        spec("app", 1, readOnly("/srv/media")),
        spec("app", 3, "own"),
        on("n1", spec("app", 1)),
        spec("app", 1).withMode(World.global()));
  }

  private static String readOnly(String path) {
    return "{\"Type\":\"bind\",\"Source\":\"%s\",\"Target\":\"/d\",\"ReadOnly\":true}"
        .formatted(path);
  }

  @ParameterizedTest
  @MethodSource("staying")
  void a_task_that_needs_its_node_runs_to_the_end_and_starts_there_again(ServiceSpec spec) {
    swarm.deploy(spec);
    var places = swarm.places("app");
    var before = swarm.live("app");
    assertThat(places).contains("n1");

    beginReboot();
    assertThat(swarm.live("app")).isEqualTo(before);

    shutDown();
    assertThat(swarm.live("app"))
        .filteredOn(task -> task.nodeId().filter(id -> !id.equals("n1")).isPresent())
        .isSubsetOf(before);

    swarm.set("n1", NodeState.READY);
    assertThat(swarm.places("app")).isEqualTo(places);
    assertThat(swarm.live("app")).extracting(Task::state).containsOnly(TaskState.RUNNING);
  }

  @Test
  void other_tasks_leave_and_none_arrives() {
    swarm.deploy(spec("app", 3, readOnly("/etc/ssl/certs")));

    beginReboot();
    world.scale(swarm.service("app").id(), 6);
    swarm.run();

    assertThat(swarm.places("app").split(" ")).hasSize(6).containsOnly("n2", "n3");
  }

  @Test
  void the_label_does_nothing_on_an_active_node_and_a_pause_nothing_without_it() {
    swarm.deploy(spec("app", 3));
    var before = swarm.live("app");

    world.label("n1", Node.REBOOT_LABEL, "active");
    swarm.set("n2", Availability.PAUSE);

    assertThat(swarm.live("app")).isEqualTo(before);
  }

  @Test
  void activating_a_lost_node_lets_a_task_with_a_bind_mount_move() {
    swarm.deploy(spec("app", 1, "/srv/data"));
    beginReboot();
    shutDown();
    assertThat(swarm.places("app")).contains("waiting for n1, which has its data");

    swarm.set("n1", Availability.ACTIVE);

    assertThat(swarm.places("app")).isIn("n2", "n3");
  }

  private void beginReboot() {
    world.label("n1", Node.REBOOT_LABEL, "active");
    swarm.set("n1", Availability.PAUSE);
  }

  private void shutDown() {
    var left = new NodeStatus(NodeState.DOWN, StatusTexts.NODE_LEFT, "");
    swarm.change("n1", node -> node.withStatus(left));
    swarm.run();
  }
}
