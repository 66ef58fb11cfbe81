package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.overlay.table.OverlayRouter;
import skep.core.store.TaskHostnames;
import skep.model.ClusterObject.Version;
import skep.model.ComposeLabels;
import skep.model.ModelJson;
import skep.model.Node.Availability;
import skep.model.Service;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.SlotHostnames;
import skep.model.Task;
import skep.model.Task.ContainerStatus;
import skep.model.Task.TaskState;
import skep.model.TaskSpec;
import skep.text.Hashes;

/// The host names that containers get, as their nodes are told.
class HostnamesTest {
  private static final ServiceSpec MQ = World.spec("mq", ServiceMode.replicated(2));

  private final World world = new World().nodes("n1", "n2");

  /// By task id.
  private final Map<String, String> containers = new TreeMap<>();

  private static ServiceSpec marked(ServiceSpec spec) {
    return spec.withLabels(new TreeMap<>(Map.of(ComposeLabels.MARK, "true")));
  }

  /// Lets everything happen, and returns the names of the running containers by slot.
  private Map<String, String> names() {
    for (int round = 0; round < 4; round++) {
      world.run().pass(Duration.ofMinutes(1));
    }
    world.run();
    var names = new TreeMap<String, String>();
    for (var task : live()) {
      if (!containers.containsKey(task.id())) {
        var id = Hashes.sha256Hex(task.id());
        var given = TaskHostnames.applied(world.state(), task).spec().containerSpec().hostname();
        containers.put(task.id(), given.isEmpty() ? id.substring(0, 12) : given);
        var container = Optional.of(ContainerStatus.of(id, 1, 0));
        world.put(task.withStatus(task.status().withContainerStatus(container)));
      }
      names.put(TaskHostnames.slot(task), containers.getOrDefault(task.id(), ""));
    }
    return names;
  }

  private List<Task> live() {
    return world.state().tasks().values().stream().filter(Task::isLive).toList();
  }

  /// A service of the same name has another id.
  private void downAndUp(ServiceSpec spec) {
    world.remove(Service.KIND, "mq");
    assertThat(names()).isEmpty();
    world.put(Service.created("mq2", world.now(), spec, Version.NONE));
  }

  private void assertKeptThroughEverything(Map<String, String> first) {
    live().forEach(task -> world.report(task.id(), TaskState.FAILED, "task: non-zero exit (1)"));
    assertThat(names()).as("after a crash").isEqualTo(first);
    world.image("mq", "mq:2");
    assertThat(names()).as("after an update").isEqualTo(first);
    world.availability("n1", Availability.DRAIN);
    assertThat(names()).as("after a move").isEqualTo(first);
    world.scale("mq", 0);
    assertThat(names()).isEmpty();
    world.scale("mq", 2);
    assertThat(names()).as("after stop and start").isEqualTo(first);
    downAndUp(marked(MQ));
    assertThat(names()).as("after down and up").isEqualTo(first);
  }

  @Test
  void a_new_slot_has_a_name_that_no_version_may_change() {
    world.service(marked(MQ));
    var first = names();

    assertThat(first).hasToString("{1=c8e3ccaec5c8, 2=c3955e48f5c2}");
    assertKeptThroughEverything(first);
  }

  @Test
  void an_existing_slot_keeps_its_containers_name_and_its_task() {
    world.service(MQ);
    var first = names();
    var tasks = live();

    world.update("mq", HostnamesTest::marked);

    assertThat(names()).isEqualTo(first);
    assertThat(live()).isEqualTo(tasks);
    assertKeptThroughEverything(first);
  }

  @Test
  void the_first_up_may_change_the_service_and_be_rolled_back() {
    world.service(MQ);
    var first = names();

    world.update("mq", spec -> marked(spec).withTaskTemplate(spec.taskTemplate().withImage("x")));
    assertThat(names()).isEqualTo(first);
    world.update("mq", _ -> MQ);
    assertThat(names()).isEqualTo(first);
    assertThat(containers).hasSize(6);
  }

  @Test
  void each_node_of_a_global_service_has_its_own_name() {
    world.service(marked(World.spec("mq", World.global())));
    var first = names();
    world.image("mq", "mq:2");

    assertThat(first.values()).hasSize(2).doesNotHaveDuplicates();
    assertThat(names()).isEqualTo(first);
  }

  @Test
  void peers_resolve_the_name() {
    world.network("net", "10.0.1.0/24", false).service(marked(World.in("net", "mq", 2)));
    var names = names();

    assertThat(OverlayRouter.places(world.state(), "mq").firstEntry().getValue().tasks())
        .extracting(task -> task.hostname())
        .containsExactlyInAnyOrderElementsOf(names.values());
  }

  @Test
  void a_stack_of_the_same_name_follows_swarms_rules() {
    world.service(MQ);
    var first = names();
    world.update("mq", HostnamesTest::marked);
    assertThat(names()).isEqualTo(first);

    downAndUp(MQ);

    assertThat(names().values()).hasSize(2).doesNotContainAnyElementsOf(first.values());
    assertThat(world.state().all(SlotHostnames.KIND)).isEmpty();
  }

  @Test
  void a_removed_service_with_computed_names_leaves_nothing_behind() {
    world.service(marked(MQ)).run().remove(Service.KIND, "mq");

    assertThat(world.run().state().all(SlotHostnames.KIND)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'ContainerSpec': {'Image': 'a', 'Hostname': 'own'}}",
        "{'ContainerSpec': {'Image': 'a'}, 'Networks': [{'Target': 'host'}]}",
        "{'ContainerSpec': {'Image': 'a', 'Mounts': [{'Type': 'bind',"
            + " 'Source': '/var/run/docker.sock', 'Target': '/s'}]}}"
      })
  void some_tasks_go_to_their_nodes_unchanged(String template) {
    var spec = ModelJson.read(TaskSpec.class, template.replace('\'', '"'));
    world.service(marked(MQ).withTaskTemplate(spec)).run();

    assertThat(live()).hasSize(2).allMatch(t -> TaskHostnames.applied(world.state(), t).equals(t));
  }

  @Test
  void a_job_has_no_lasting_name() {
    world.service(marked(World.spec("mq", World.globalJob()))).run();

    assertThat(live()).hasSize(2).allMatch(t -> TaskHostnames.of(world.state(), t).isEmpty());
  }
}
