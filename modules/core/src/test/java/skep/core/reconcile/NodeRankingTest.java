package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.core.orchestrator.NodeFaultKeeper;
import skep.core.scheduler.SharedHosts;
import skep.core.store.Draft;
import skep.core.volumes.VolumeReports;
import skep.health.NodeHealth;
import skep.health.ServiceHealth;
import skep.health.ServiceHealth.ServiceState;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeDescription;
import skep.model.NodeDescription.Resources;
import skep.model.ResourceUse.ResourceKind;
import skep.model.Task;
import skep.model.Task.TaskState;

/// The scheduler avoids faulty nodes without blaming a release for them, and weighs memory.
@ParameterizedClass(name = "of up: {0}")
@ValueSource(booleans = {false, true})
final class NodeRankingTest {

  private static final long GIB = 1L << 30;
  private static final String VOLUME =
      ",'ContainerSpec':{'Image':'v1','Mounts':[{'Type':'volume','Source':'data','Target':'/d'}]}";

  @Parameter private boolean isOfUp;
  private final World world = new World().nodes("n1", "n2", "n3");

  private World create(String name, int replicas, String template) {
    var stack = ",'Labels':{'com.docker.stack.namespace':'%s'}".formatted(name);
    return world.service(Specs.of(isOfUp, name, replicas, template, stack));
  }

  private static String limit(int gibibytes) {
    return ",'Resources':{'Limits':{'MemoryBytes':%d}}".formatted(gibibytes * GIB);
  }

  private Node node(String id) {
    return world.state().node(id).orElseThrow();
  }

  private void describe(String id, UnaryOperator<NodeDescription> change) {
    world.put(node(id).withDescription(change.apply(node(id).description())));
  }

  private void sizes(long... gibibytes) {
    for (int i = 0; i < gibibytes.length; i++) {
      var size = new Resources(4_000_000_000L, gibibytes[i] * GIB);
      describe("n" + (i + 1), it -> it.withResources(size));
    }
  }

  private Task newest(String service) {
    return world.state().tasksOfService(service).values().stream()
        .max(Comparator.comparing(Task::createdAt))
        .orElseThrow();
  }

  private void fail(String service, TaskState state, String error) {
    world.settle();
    world.report(newest(service).id(), state, error);
    world.settle();
  }

  private void finish() {
    for (int i = 0; i < 8; i++) {
      world.run().pass(Duration.ofSeconds(5));
    }
  }

  private ServiceHealth health(String name) {
    var state = world.state();
    return ServiceHealth.of(
        state.service(name).orElseThrow(),
        state.tasksOfService(name).values(),
        List.copyOf(state.nodes().values()),
        world.now());
  }

  @Test
  void a_release_passes_although_the_emptiest_node_cannot_pull() {
    world.availability("n1", Node.Availability.PAUSE);
    create("web", 2, "").run();
    world.availability("n1", Node.Availability.ACTIVE);
    world.broken(List.of("n1"));
    world.image("web", "v2");
    finish();

    assertThat(health("web").service().updateStatus().orElseThrow().state()).isEqualTo("completed");
    assertThat(Specs.nodes(world, "web")).isEqualTo("n2 n3");
    create("other", 3, "").settle();
    assertThat(Specs.nodes(world, "other")).doesNotContain("n1");
  }

  @Test
  void a_failed_start_moves_at_once_and_the_service_does_not_count_as_failing() {
    create("web", 1, ",'RestartPolicy':{'Condition':'none'}");
    fail(
        "web",
        TaskState.FAILED,
        "starting container failed: fork: resource temporarily unavailable");

    assertThat(Specs.live(world)).isEqualTo("t2 n2 ASSIGNED");
    assertThat(newest("web").desiredState()).isEqualTo(TaskState.RUNNING);
    assertThat(health("web").state()).isEqualTo(ServiceState.STARTING);
    assertThat(node("n1").faults()).isEmpty();
    world.run();
    assertThat(health("web").state()).isEqualTo(ServiceState.RUNNING);
    assertThat(node("n1").faults().orElseThrow().failedStarts()).isEqualTo(1);
  }

  @Test
  void a_release_that_no_node_can_start_fails_on_the_third_and_no_node_is_blamed() {
    world.nodes("n4");
    create("web", 1, "").run();
    world.broken(List.of("n1", "n2", "n3", "n4"));
    world.image("web", "v2");
    world.run();

    assertThat(world.state().tasks().values())
        .filteredOn(Task::failedToStart)
        .extracting(Task::attempt)
        .startsWith(0, 1, 2);
    assertThat(health("web").updateMessage()).matches("update paused: .* system \\(on n\\d.*\\)");
    assertThat(world.state().nodes().values()).allMatch(node -> node.faults().isEmpty());
  }

  @Test
  void the_fault_of_the_last_node_does_not_hide_the_error_of_the_release() {
    create("web", 1, "");
    fail("web", TaskState.FAILED, "starting container failed: no such file");
    fail("web", TaskState.FAILED, "starting container failed: no such file");
    fail("web", TaskState.REJECTED, "connection refused");

    assertThat(health("web").reason())
        .isEqualTo(
            "starting container failed: no such file (on n1, n2); connection refused (on n3)");
  }

  @Test
  void a_restart_is_not_advised_for_replicas_that_avoid_a_faulty_node() {
    world.remove(Node.KIND, "n3");
    world.broken(List.of("n1"));
    create("web", 2, "").run();

    assertThat(SharedHosts.of(world.state(), world.now())).isEmpty();
    assertThat(SharedHosts.of(world.state(), world.now().plusSeconds(600))).hasSize(1);
  }

  @Test
  void a_second_failure_makes_the_node_a_problem_until_a_task_starts_there() {
    world.broken(List.of("n1"));
    create("first", 1, "").run();
    assertThat(NodeHealth.fault(node("n1"), world.now())).isEmpty();

    world.pass(Duration.ofMinutes(10));
    create("second", 1, "").run();
    assertThat(NodeHealth.fault(node("n1"), world.now()))
        .contains("failed to start 2 tasks that then ran on other nodes: read-only file system");

    world.broken(List.of());
    create("third", 1, ",'Placement':{'Constraints':['node.id==n1']}").run();
    assertThat(node("n1").faults()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "invalid mount config for type \"bind\": bind source path does not exist: /etc/app",
        "error gathering device information while adding custom device \"/dev/dri\"",
        "no matching manifest for linux/arm64/v8 in the manifest list entries",
        "Bind for 0.0.0.0:80 failed: port is already allocated",
        "pull access denied for app, repository does not exist"
      })
  void what_one_service_lacks_counts_only_for_that_service(String error) {
    create("web", 1, "");
    fail("web", TaskState.REJECTED, error);
    world.run().scale("web", 3);
    create("other", 1, "").run();

    assertThat(Specs.nodes(world, "web")).doesNotContain("n1");
    assertThat(Specs.nodes(world, "other")).isEqualTo("n1");
    assertThat(node("n1").faults()).isEmpty();
  }

  @Test
  void a_new_volume_avoids_a_node_that_keeps_going_down_or_is_short() {
    for (int i = 0; i < 3; i++) {
      world.nodeState("n1", NodeState.DOWN);
      var draft = new Draft(world.state());
      new NodeFaultKeeper(draft, world.now()).seen(NodeState.READY, node("n1"));
      world.commit(draft);
      world.nodeState("n1", NodeState.READY);
      world.pass(Duration.ofSeconds(20));
    }
    describe("n2", it -> it.withShortages(List.of(ResourceKind.PROCESS_IDS.use("", 99, 100))));
    createWithVolume("");

    assertThat(Specs.nodes(world, "db")).isEqualTo("n3");
    assertThat(NodeHealth.fault(node("n1"), world.now()))
        .contains("has gone down 3 times within 10 minutes");
    assertThat(NodeHealth.fault(node("n1"), world.now().plusSeconds(600))).isEmpty();
  }

  private void createWithVolume(String template) {
    for (var id : world.state().nodes().keySet()) {
      world.put(
          VolumeReports.stored(
              world.state(), id, new TreeMap<>(), Optional.empty(), Optional.empty(), world.now()));
    }
    create("db", 1, VOLUME + template);
    finish();
  }

  @Test
  void a_new_volume_goes_to_a_node_with_room_for_its_limit() {
    sizes(1, 24, 24);
    create("busy", 1, limit(22)).run();
    create("small", 8, ",'Placement':{'Constraints':['node.id==n3']}").run();
    createWithVolume(limit(4));

    assertThat(Specs.nodes(world, "db")).isEqualTo("n3");
  }

  @Test
  void estimates_never_leave_a_task_pending() {
    sizes(1, 1, 2);
    create("web", 3, limit(64)).run();

    assertThat(Specs.nodes(world, "web")).isEqualTo("n1 n2 n3");
  }

  @Test
  void replicas_spread_first_but_not_to_a_node_that_is_smaller_than_their_limit() {
    sizes(1, 8, 64);
    create("web", 3, "").run();
    create("large", 3, limit(2)).run();
    create("single", 1, "").run();

    assertThat(Specs.nodes(world, "web")).isEqualTo("n1 n2 n3");
    assertThat(Specs.nodes(world, "large")).isEqualTo("n2 n3 n3");
    assertThat(Specs.nodes(world, "single")).isEqualTo("n3");
  }

  @ParameterizedTest
  @CsvSource({"1, 6, n3", "4, 5, n1", "6, 1, n1"})
  void a_task_that_its_host_has_killed_moves_only_to_clearly_more_free_memory(
      long own, long other, String expected) {
    create("web", 1, "").run();
    describe("n1", it -> it.withFreeMemoryBytes(Optional.of(own * GIB)));
    describe("n2", it -> it.withFreeMemoryBytes(Optional.of(own * GIB)));
    describe("n3", it -> it.withFreeMemoryBytes(Optional.of(other * GIB)));
    for (int kill = 0; kill < 7; kill++) {
      fail(
          "web",
          TaskState.FAILED,
          "task: non-zero exit (137): out of memory (no limit: the node ran out)");

      assertThat(Specs.nodes(world, "web")).isEqualTo(expected);
      assertThat(newest("web").attempt()).isEqualTo(kill + 1);
      world.pass(Duration.between(world.now(), newest("web").startAfter().orElseThrow()));
      world.run();
    }
  }
}
