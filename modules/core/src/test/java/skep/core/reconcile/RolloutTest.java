package skep.core.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import skep.health.ServiceHealth;
import skep.model.Node.Availability;
import skep.model.Node.NodeState;
import skep.model.PortConfig;
import skep.model.Service;
import skep.model.Service.UpdateStatus;
import skep.model.ServiceMode;
import skep.model.ServiceSpec;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.ServiceSpec.UpdateConfig;
import skep.model.Task.TaskState;
import skep.model.TaskSpec.ResourceLimits;
import skep.model.TaskSpec.ResourceRequirements;

/// Updates of a service's template from their beginning to their end, good or bad.
final class RolloutTest {
  private static final Duration MONITOR = Duration.ofSeconds(5);

  private final World world = new World();

  @BeforeEach
  void start() {
    world.nodes("n1", "n2", "n3");
  }

  @Test
  void slots_follow_each_other_and_the_update_is_complete_when_all_have_lasted() {
    service("stop-first", "pause", 0);
    world.image("web", "web:2");

    assertThat(world.settle())
        .startsWith(
            """
            web -> updating   update in progress
            web.1 -> shutdown   new template
            web.1 -> new task   new template\
            """)
        .doesNotContain("web.2 ->");

    world.run();
    assertThat(running()).isEqualTo("web.1 web:2, web.2 web:2, web.3 web:2");
    assertThat(status().state()).isEqualTo(UpdateStatus.UPDATING);
    world.pass(MONITOR);
    assertThat(world.settle()).isEqualTo("web -> completed   update completed");
    assertThat(status().completedAt()).contains(world.now());
    assertThat(world.reconcileAll()).isEmpty();
  }

  @Test
  void start_first_stops_the_old_task_when_the_new_one_runs() {
    service("start-first", "pause", 0);
    world.image("web", "web:2");
    world.settle();

    assertThat(world.tasks())
        .contains("web.1 n1 RUNNING -> RUNNING t1")
        .containsPattern("web.1 n\\d ASSIGNED -> RUNNING t4");
    world.report("t4", TaskState.RUNNING, "");

    assertThat(world.settle())
        .startsWith("web.1 -> shutdown   the slot has a newer task\nweb.2 -> new task");
    world.run();
    assertThat(running()).isEqualTo("web.1 web:2, web.2 web:2, web.3 web:2");
  }

  @Test
  void start_first_keeps_the_old_task_while_new_ones_fail() {
    service("start-first", "continue", 0);
    world.image("web", "web:2");
    world.settle();

    world.report("t4", TaskState.FAILED, "boom");
    world.settle();

    assertThat(world.tasks()).contains("web.1 n1 RUNNING -> RUNNING t1");
    assertThat(running()).contains("web.1 web:1");
  }

  @Test
  void a_node_that_is_drained_gives_its_old_task_up_also_in_a_start_first_update() {
    service("start-first", "pause", 0);
    world.image("web", "web:2");
    world.settle();

    world.availability("n1", Availability.DRAIN);
    world.run();

    assertThat(world.tasks()).doesNotContain("n1 RUNNING");
    world.pass(MONITOR);
    world.run();
    assertThat(running()).isEqualTo("web.1 web:2, web.2 web:2, web.3 web:2");
  }

  @Test
  void the_first_failure_pauses_an_update_and_the_other_slots_stay_as_they_are() {
    service("stop-first", "pause", 0);
    fail("web:2");

    assertThat(status().state()).isEqualTo(UpdateStatus.PAUSED);
    assertThat(status().message())
        .isEqualTo("update paused due to failure or early termination of task t4");
    var state = world.state();
    var health =
        ServiceHealth.of(
            state.services().firstEntry().getValue(),
            state.tasks().values(),
            List.copyOf(state.nodes().values()),
            world.now());
    assertThat(health.updateMessage()).matches("update paused: web.1 failed: .+");
    world.pass(Duration.ofMinutes(1));
    world.run();
    assertThat(running()).isEqualTo("web.1 web:2, web.2 web:1, web.3 web:1");
  }

  @Test
  void another_update_takes_a_paused_one_on() {
    service("stop-first", "pause", 0);
    fail("web:2");

    world.image("web", "web:3");
    world.run();
    world.pass(MONITOR);
    world.run();

    assertThat(running()).isEqualTo("web.1 web:3, web.2 web:3, web.3 web:3");
    assertThat(status().state()).isEqualTo(UpdateStatus.COMPLETED);
  }

  @Test
  void fewer_failures_than_the_ratio_are_tolerated() {
    service("stop-first", "pause", 0.4);
    fail("web:2");

    assertThat(status().state()).isEqualTo(UpdateStatus.UPDATING);
    assertThat(world.tasks()).containsPattern("web.2 n\\d RUNNING -> SHUTDOWN");
    world.run();
    failNewest("web.2");

    assertThat(status().state()).isEqualTo(UpdateStatus.PAUSED);
  }

  @Test
  void an_update_may_continue_whatever_fails() {
    service("stop-first", "continue", 0);
    fail("web:2");
    world.run();

    assertThat(running()).isEqualTo("web.2 web:2, web.3 web:2");
    world.pass(MONITOR);
    world.run();
    assertThat(status().state()).isEqualTo(UpdateStatus.COMPLETED);
    assertThat(running()).contains("web.1 web:2");
  }

  @Test
  void a_failed_update_is_taken_back() {
    service("start-first", "rollback", 0);
    fail("web:2");

    assertThat(status().state()).isEqualTo(UpdateStatus.ROLLING_BACK);
    assertThat(status().message())
        .isEqualTo("update rolled back due to failure or early termination of task t4");
    world.run();
    world.pass(MONITOR);
    world.run();
    assertThat(running()).isEqualTo("web.1 web:1, web.2 web:1, web.3 web:1");
    assertThat(status().state()).isEqualTo(UpdateStatus.ROLLED_BACK);
    assertThat(web().previousSpec()).isEmpty();
    assertThat(world.reconcileAll()).isEmpty();
  }

  @Test
  void a_rollback_returns_to_the_old_tasks_that_still_run() {
    var all = new UpdateConfig(0, Optional.empty(), "rollback", Optional.empty(), 0, "start-first");
    var plain = World.spec("web", ServiceMode.replicated(3));
    world.service(plain.withUpdateConfig(Optional.of(all)));
    world.run();
    world.image("web", "web:2");
    world.settle();
    world.report("t4", TaskState.FAILED, "task: non-zero exit (1)");
    world.report("t5", TaskState.RUNNING, "");
    world.report("t6", TaskState.RUNNING, "");
    world.settle();

    assertThat(status().state()).isEqualTo(UpdateStatus.ROLLING_BACK);
    assertThat(running()).isEqualTo("web.1 web:1, web.2 web:1, web.3 web:1");
  }

  @Test
  void a_rollback_that_fails_is_paused() {
    service("stop-first", "rollback", 0);
    fail("web:2");
    world.settle();

    failNewest("web.1");

    assertThat(status().state()).isEqualTo(UpdateStatus.ROLLBACK_PAUSED);
    assertThat(status().message()).startsWith("rollback paused due to failure");
  }

  @Test
  void a_change_that_needs_no_new_task_is_no_update() {
    service("stop-first", "pause", 0);

    world.scale("web", 5);
    world.run();

    assertThat(web().updateStatus()).isEmpty();
  }

  @Test
  void a_global_service_is_updated_too() {
    world.service(spec(World.global(), "start-first", "pause", 0)).run();

    world.image("web", "web:2");
    world.run();
    world.pass(MONITOR);
    world.run();

    assertThat(running()).isEqualTo("web web:2, web web:2, web web:2");
    assertThat(status().state()).isEqualTo(UpdateStatus.COMPLETED);
  }

  private void service(ServiceMode mode, String order, UnaryOperator<ServiceSpec> change) {
    world.service(change.apply(spec(mode, order, "pause", 0))).run();
  }

  private static ServiceSpec onePerNode(ServiceSpec spec) {
    var template = spec.taskTemplate();
    return spec.withTaskTemplate(template.withPlacement(template.placement().withMaxReplicas(1)));
  }

  private static ServiceSpec withHostPort(ServiceSpec spec) {
    return spec.withEndpointSpec(
        new EndpointSpec("vip", List.of(PortConfig.of("tcp", 80, 80, "host"))));
  }

  private static ServiceSpec reservingMostOfANode(ServiceSpec spec) {
    var most =
        new ResourceRequirements(ResourceLimits.NONE, new ResourceLimits(3_000_000_000L, 0, 0));
    return spec.withTaskTemplate(spec.taskTemplate().withResources(most));
  }

  static Stream<Arguments> withoutRoom() {
    var limits =
        List.<Named<UnaryOperator<ServiceSpec>>>of(
            Named.of("one per node", RolloutTest::onePerNode),
            Named.of("a host port", RolloutTest::withHostPort),
            Named.of("reservations", RolloutTest::reservingMostOfANode));
    var modes = List.of(ServiceMode.replicated(3), ServiceMode.replicated(5), World.global());
    return modes.stream()
        .flatMap(mode ->
            limits.stream()
                .flatMap(limit ->
                    Stream.of("stop-first", "start-first")
                        .map(order -> Arguments.of(mode, order, limit))));
  }

  @ParameterizedTest
  @MethodSource("withoutRoom")
  void an_update_ends_when_no_node_has_room_for_another_task(
      ServiceMode mode, String order, UnaryOperator<ServiceSpec> limit) {
    service(mode, order, limit);
    world.onCommit((_, _, _) -> assertThat(running().split(", ")).hasSizeGreaterThanOrEqualTo(2));

    world.image("web", "web:2");
    world.run().pass(MONITOR);
    world.run();

    assertThat(running().split(", ")).hasSize(3).allMatch(task -> task.endsWith("web:2"));
    assertThat(status().state()).isEqualTo(UpdateStatus.COMPLETED);
    assertThat(world.reconcileAll()).isEmpty();
  }

  @Test
  void an_update_goes_past_the_slot_of_a_node_that_is_down() {
    service(ServiceMode.replicated(3), "stop-first", RolloutTest::onePerNode);
    world.nodeState("n1", NodeState.DOWN);
    world.run();

    world.image("web", "web:2");
    world.run().pass(MONITOR);
    world.run();

    assertThat(running().replace("web.1 web:1", ""))
        .doesNotContain("web:1")
        .containsPattern("web:2.*web:2");
    assertThat(status().state()).isEqualTo(UpdateStatus.COMPLETED);
  }

  @ParameterizedTest
  @CsvSource({"stop-first, 3, 3", "stop-first, 4, 3", "start-first, 3, 3", "start-first, 4, 3"})
  void a_template_that_fits_no_node_stops_no_more_tasks_and_does_not_complete(
      String order, int replicas, int left) {
    service(ServiceMode.replicated(replicas), order, RolloutTest::onePerNode);

    world.template(
        "web",
        task -> task.withPlacement(task.placement().withConstraints(List.of("node.id==none"))));
    world.run().pass(MONITOR);
    world.run();

    assertThat(running().split(", ")).hasSize(left);
    assertThat(status().state()).isEqualTo(UpdateStatus.UPDATING);
  }

  private void service(String order, String failureAction, double ratio) {
    world.service(spec(ServiceMode.replicated(3), order, failureAction, ratio)).run();
  }

  private static ServiceSpec spec(
      ServiceMode mode, String order, String failureAction, double ratio) {
    var config =
        Optional.of(
            new UpdateConfig(1, Optional.empty(), failureAction, Optional.empty(), ratio, order));
    return World.spec("web", mode).withUpdateConfig(config).withRollbackConfig(config);
  }

  /// An update whose first task ends badly.
  private void fail(String image) {
    world.image("web", image);
    world.settle();
    world.agentsAct();
    world.settle();
    world.agentsAct();
    failNewest("web.1");
  }

  private void failNewest(String slot) {
    var newest =
        Pattern.compile("(?m)^" + slot + " .* (t\\d+)$")
            .matcher(world.tasks())
            .results()
            .findFirst();
    world.report(newest.orElseThrow().group(1), TaskState.FAILED, "boom");
    world.settle();
  }

  private Service web() {
    return world.state().service("web").orElseThrow();
  }

  private UpdateStatus status() {
    return web().updateStatus().orElseThrow();
  }

  /// What runs: slot and image.
  private String running() {
    return world.state().tasks().values().stream()
        .filter(task -> task.isLive() && task.state() == TaskState.RUNNING)
        .map(task -> task.name() + " " + task.spec().containerSpec().image())
        .map(text -> text.replaceFirst("^web\\.n\\d", "web"))
        .sorted()
        .reduce((one, other) -> one + ", " + other)
        .orElse("");
  }
}
