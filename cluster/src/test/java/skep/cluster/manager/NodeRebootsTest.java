package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.cluster.manager.DataWorld.on;
import static skep.cluster.manager.DataWorld.spec;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import skep.core.reconcile.World;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.Node.NodeStatus;
import skep.model.NodeDescription.EngineDescription;
import skep.model.NodeDescription.Platform;
import skep.model.NodeDescription.Resources;
import skep.model.ServiceSpec;
import skep.model.StatusTexts;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.TaskSpec;
import skep.spec.RebootTurn;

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

  @ParameterizedTest
  @MethodSource("staying")
  void the_leader_ends_the_turn_once_the_tasks_are_back(ServiceSpec spec) {
    swarm.deploy(spec);
    var places = swarm.places("app");
    beginReboot();
    shutDown();

    describe("second", "28");
    swarm.set("n1", NodeState.READY);

    assertThat(n1().spec()).isEqualTo(World.node("n1").spec());
    assertThat(swarm.places("app")).isEqualTo(places);
  }

  @ParameterizedTest
  @CsvSource({
    "active boot=first, PAUSE, first, 28, PAUSE, true",
    "active boot=first, PAUSE, second, '', PAUSE, true",
    "active boot=first, PAUSE, , 28, PAUSE, true",
    "active boot=first, PAUSE, second, 28, ACTIVE, false",
    "pause boot=first, PAUSE, second, 28, PAUSE, false",
    "drain boot=first since=NOW, DRAIN, first, 28, DRAIN, true",
    "drain boot=first since=2000-01-01T00:00:00Z, DRAIN, first, 28, DRAIN, false",
    "drain boot=first, DRAIN, second, 28, DRAIN, false",
    "active boot=first, DRAIN, first, 28, DRAIN, false",
    "drain boot=first, ACTIVE, first, 28, ACTIVE, false",
    "active web.1, PAUSE, first, 28, PAUSE, true",
    "active web.1, PAUSE, second, 28, ACTIVE, false"
  })
  void a_turn_ends_with_a_new_boot_and_an_engine_or_by_the_operator(
      String label,
      Availability now,
      String bootId,
      String engine,
      Availability then,
      boolean isOpen) {
    world.label("n1", Node.REBOOT_LABEL, label.replace("NOW", world.now().toString()));
    if (!label.contains("boot=")) {
      world.label("n1", RebootTurn.EARLIER_LABEL, "first");
    }
    describe(bootId, engine);

    swarm.set("n1", now);

    assertThat(n1().spec().availability()).isEqualTo(then);
    assertThat(n1().spec().labels().isEmpty()).isEqualTo(!isOpen);
  }

  @ParameterizedTest
  @CsvSource({"memory, true", "platform, true", "neither, false"})
  void a_task_that_fits_nowhere_else_stays(String obstacle, boolean stays) {
    var spec = spec("app", 1);
    var json =
        """
        {"ContainerSpec": {"Image": "app"},
         "Resources": {"Reservations": {"MemoryBytes": 5000000000}},
         "Placement": {"Platforms": [{"Architecture": "amd64", "OS": "linux"}]}}
        """;
    var needs = ModelJson.read(TaskSpec.class, json);
    swarm.deploy(
        spec.withTaskTemplate(
            spec.taskTemplate().withResources(needs.resources()).withPlacement(needs.placement())));
    for (var id : List.of("n2", "n3")) {
      swarm.change(
          id,
          node ->
              node.withDescription(
                  switch (obstacle) {
                    case "memory" ->
                        node.description()
                            .withResources(new Resources(4_000_000_000L, 4_000_000_000L));
                    case "platform" ->
                        node.description().withPlatform(new Platform("aarch64", "linux"));
                    default -> node.description();
                  }));
    }
    var before = swarm.live("app");
    assertThat(swarm.places("app")).isEqualTo("n1");

    beginReboot();

    assertThat(swarm.live("app").equals(before)).isEqualTo(stays);
    assertThat(swarm.live("app")).extracting(Task::state).containsExactly(TaskState.RUNNING);
  }

  private Node n1() {
    return world.state().node("n1").orElseThrow();
  }

  private void describe(String bootId, String engineVersion) {
    var engine = new EngineDescription(engineVersion, new TreeMap<>(), List.of());
    var description = n1().description().withBootId(Optional.ofNullable(bootId)).withEngine(engine);
    swarm.change("n1", node -> node.withDescription(description));
  }

  private void beginReboot() {
    world.label("n1", Node.REBOOT_LABEL, "active boot=first");
    swarm.set("n1", Availability.PAUSE);
  }

  private void shutDown() {
    var left = new NodeStatus(NodeState.DOWN, StatusTexts.NODE_LEFT, "");
    swarm.change("n1", node -> node.withStatus(left));
    swarm.run();
  }
}
