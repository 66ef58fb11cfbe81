package skep.cluster.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.requests.ControlRequest;
import skep.core.routing.IngressRouter;
import skep.model.ComposeLabels;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.NodeAbility;
import skep.model.Service;
import skep.model.ServiceSpec;
import skep.model.Task;
import skep.model.Task.TaskState;

/// Releases of a `skep up` service that is never restarted, on three hosts of which some have a
/// hung Engine or a full disk.
class UnwellHostsTest {
  private final SimScheduler world = new SimScheduler(1);
  private final SimCluster cluster = new SimCluster(world, 3);
  private String mode = "'Replicated':{'Replicas':2}";
  private String placement = "";
  private String order = "start-first";
  private int releases;

  private void release(int seconds) {
    var json =
        ("{'Name':'web','Mode':{%s},'TaskTemplate':{'ContainerSpec':{'Image':'v%d'},"
                + "'RestartPolicy':{'Condition':'none'},'Placement':{%s}},"
                + "'UpdateConfig':{'Parallelism':1,'Order':'%s'}}")
            .formatted(mode, ++releases, placement, order);
    var labels = new TreeMap<String, String>();
    labels.put(ComposeLabels.MARK, "true");
    var spec = ModelJson.read(ServiceSpec.class, json.replace('\'', '"')).withLabels(labels);
    if (spec.mode().isJob()) {
      spec = spec.withUpdateConfig(Optional.empty());
    }
    var request =
        releases == 1
            ? new ControlRequest.CreateService(spec)
            : new ControlRequest.UpdateService(web().id(), web().version().index(), spec);
    var _ = cluster.submit("release " + releases, request);
    run(seconds);
  }

  /// Returns the node of the first slot.
  private Node start() {
    run(20);
    release(60);
    return live().stream()
        .filter(task -> task.slot() <= 1)
        .findFirst()
        .flatMap(Task::nodeId)
        .flatMap(cluster.committed()::node)
        .orElseThrow();
  }

  private void run(int seconds) {
    world.runFor(Duration.ofSeconds(seconds));
  }

  private Service web() {
    return cluster.committed().services().values().iterator().next();
  }

  private List<Task> tasks() {
    return List.copyOf(cluster.committed().tasks().values());
  }

  private List<Task> live() {
    return tasks().stream().filter(Task::isLive).toList();
  }

  private SimEngine engine(Node node) {
    return requireNonNull(cluster.hosts().get(node.hostname())).engine;
  }

  private NodeAbility ability(Node node) {
    return NodeAbility.of(cluster.committed().node(node.id()).orElseThrow());
  }

  private void assertReleasedWithout(Node node) {
    assertThat(web().updateStatus().orElseThrow().state())
        .as(ClusterRun.lines(tasks()).toString())
        .isEqualTo("completed");
    assertThat(live())
        .hasSize(2)
        .allMatch(task -> task.state() == TaskState.RUNNING)
        .allMatch(task -> task.specVersion().equals(web().specVersion()))
        .noneMatch(task -> task.nodeId().equals(Optional.of(node.id())));
  }

  private void assertFailedForSpace() {
    assertThat(web().updateStatus().orElseThrow().isPaused()).isTrue();
    assertThat(tasks()).anyMatch(task -> task.status().err().contains("no space left"));
    assertThat(live()).hasSize(2).allMatch(task -> task.state() == TaskState.RUNNING);
  }

  @Test
  void a_hung_engine_keeps_its_tasks_and_gets_none_of_a_release() {
    var node = start();
    var before = live();
    engine(node).setHung(true);
    run(120);
    assertThat(ability(node)).isEqualTo(NodeAbility.ENGINE_SILENT);
    assertThat(live())
        .isEqualTo(before)
        .allMatch(task -> IngressRouter.isServing(cluster.committed(), task));

    release(45);
    assertReleasedWithout(node);

    engine(node).setHung(false);
    run(20);
    assertThat(ability(node)).isEqualTo(NodeAbility.ANY_WORK);
    engine(node).forEachRunning((id, _) -> assertThat(id).as("still runs").isNull());
  }

  @Test
  void a_task_that_was_assigned_before_the_hang_was_noticed_moves() {
    var node = start();
    engine(node).setHung(true);
    release(5);
    assertThat(live()).filteredOn(task -> task.nodeId().equals(Optional.of(node.id()))).hasSize(2);
    run(50);
    assertReleasedWithout(node);
  }

  @Test
  void a_stop_first_release_ends_although_an_old_task_cannot_be_stopped() {
    order = "stop-first";
    var node = start();
    engine(node).setHung(true);
    release(130);
    assertReleasedWithout(node);
  }

  @Test
  void a_job_runs_although_its_first_nodes_are_full_and_hung() {
    mode = "'ReplicatedJob':{}";
    run(25);
    var engines = cluster.committed().nodes().values().stream().map(this::engine).toList();
    engines.get(0).setDiskFull(true);
    engines.get(1).setHung(true);
    release(45);
    assertThat(tasks()).map(Task::state).contains(TaskState.REJECTED, TaskState.RUNNING).hasSize(3);
  }

  @Test
  void a_task_that_no_other_node_can_take_waits_for_its_engine() {
    var node = start();
    placement = "'Constraints':['node.id==%s']".formatted(node.id());
    engine(node).setHung(true);
    release(5);
    var assigned = live().stream().map(Task::id).toList();
    run(120);
    assertThat(live()).map(Task::id).isEqualTo(assigned);
    engine(node).setHung(false);
    run(90);
    assertThat(web().updateStatus().orElseThrow().state()).isEqualTo("completed");
  }

  @ParameterizedTest
  @ValueSource(strings = {"'Replicated':{'Replicas':3}", "'Global':{}"})
  void a_daemon_that_starts_beside_a_hung_engine_keeps_its_constrained_tasks(String replicas) {
    mode = replicas;
    placement = "'Constraints':['node.platform.os==linux']";
    var node = start();
    var before = live().stream().map(Task::id).toList();
    var host = requireNonNull(cluster.hosts().get(node.hostname()));
    engine(node).setHung(true);
    run(30);
    host.die(false);
    host.start();
    run(60);

    engine(node).setHung(false);
    run(30);

    assertThat(ability(node)).isEqualTo(NodeAbility.ANY_WORK);
    assertThat(live()).extracting(Task::id).isEqualTo(before);
  }

  @Test
  void a_global_service_is_released_on_the_other_nodes_first() {
    mode = "'Global':{}";
    var node = start();
    engine(node).setHung(true);
    release(90);
    assertThat(live())
        .filteredOn(task -> task.specVersion().equals(web().specVersion()))
        .hasSize(2);
    assertThat(live()).hasSize(3).allMatch(task -> task.state() == TaskState.RUNNING);
    engine(node).setHung(false);
    run(60);
    assertThat(live()).hasSize(3).allMatch(task -> task.specVersion().equals(web().specVersion()));
  }

  @Test
  void a_node_that_has_reported_its_full_disk_gets_no_task() {
    var node = start();
    engine(node).setDiskFull(true);
    run(25);
    release(60);
    assertReleasedWithout(node);
    assertThat(tasks()).noneMatch(task -> task.state() == TaskState.REJECTED);
  }

  @Test
  void a_rejection_for_lack_of_space_moves_the_task() {
    var node = start();
    engine(node).setDiskFull(true);
    release(60);
    assertThat(tasks()).anyMatch(task -> task.state() == TaskState.REJECTED);
    assertReleasedWithout(node);
  }

  @Test
  void the_release_fails_if_no_node_has_room() {
    var _ = start();
    cluster.hosts().values().forEach(host -> host.engine.setDiskFull(true));
    release(30);
    assertFailedForSpace();
  }

  @Test
  void the_release_fails_if_only_the_full_node_fits() {
    var node = start();
    placement = "'Constraints':['node.id==%s']".formatted(node.id());
    engine(node).setDiskFull(true);
    release(30);
    assertFailedForSpace();
  }
}
