package skep.cluster.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.engine.EngineContract;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.session.AgentMessage;
import skep.core.orchestrator.OrdersCodec;
import skep.core.orchestrator.TaskOrders;
import skep.core.volumes.DataOrder;
import skep.core.volumes.RoundRules;
import skep.model.ContainerSpec;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Volume;
import skep.model.Volume.HomeState;
import skep.model.Volume.Marker;
import skep.model.Volume.Storage;
import skep.protocol.model.Epoch;
import skep.protocol.model.VolumeClaim;

/// An agent whose tasks mount volumes.
class AgentVolumesTest extends AgentFixture {
  private static final Marker MARKER = new Marker("v", 2);

  private long claimsSent;

  @BeforeEach
  void start() {
    newAgent(Epoch.FIRST).start();
    settle();
  }

  /// Shorter than the 2 s that a container takes to stop.
  private void settle() {
    world.runFor(Duration.ofMillis(1500));
  }

  private static Task task(String id) {
    return EngineContract.task(
        id, EngineContract.mounting("data-{{.Task.Slot}}", ContainerSpec.ofImage("pg")));
  }

  private void assign(Task task) {
    managers.assign(task);
    settle();
  }

  private void claim(HomeState state) {
    managers.tell(
        new AgentMessage.VolumeHomes(
            ++claimsSent, List.of(new VolumeClaim("data-1", MARKER, state, List.of(), false))));
  }

  /// `absent`, `unmarked`, or id and generation: `v2`.
  private static SortedMap<String, VolumeCopy> disk(String text) {
    var disk = new TreeMap<String, VolumeCopy>();
    if (!text.equals("absent")) {
      var marker =
          Optional.of(text)
              .filter(_ -> !text.equals("unmarked"))
              .map(_ -> new Marker(text.substring(0, 1), Long.parseLong(text.substring(1))));
      var rounds = marker.map(it -> RoundRules.begun("data-1", it, List.of())).orElse(List.of());
      disk.put("data-1", new VolumeCopy(Storage.LOCAL, marker, false, rounds, false));
    }
    return disk;
  }

  private List<SortedMap<String, VolumeCopy>> reports() {
    return managers.received.stream()
        .filter(AgentMessage.Volumes.class::isInstance)
        .map(message -> ((AgentMessage.Volumes) message).copies())
        .toList();
  }

  private Task.TaskStatus status(String id) {
    return Objects.requireNonNull(managers.statuses.get(id));
  }

  @Test
  @SuppressWarnings("FutureReturnValueIgnored") // The gate returns the future to its caller.
  void no_container_is_created_until_the_leader_has_given_the_image_its_volumes() {
    rules.put("declaredVolumes", _ -> CompletableFuture.completedFuture(List.of("/var/db")));
    var orders = TaskOrders.NONE.withData(Optional.of(DataOrder.VOLUMES));
    var task = OrdersCodec.write(EngineContract.task("t", ContainerSpec.ofImage("pg")), orders);

    assign(task);
    world.runFor(Duration.ofMinutes(1));

    assertThat(status("t").state()).isEqualTo(TaskState.PREPARING);
    assertThat(status("t").cause().subjects()).containsExactly("/var/db");
    assertThat(engine.containers().join()).isEmpty();

    var mount = task("t").spec().containerSpec().mounts().getFirst().withTarget("/var/db");
    claim(HomeState.NEW);
    assign(
        task.withSpec(
            task.spec().withContainerSpec(task.spec().containerSpec().withMounts(List.of(mount)))));

    assertThat(status("t").state()).isEqualTo(TaskState.RUNNING);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          NEW,      absent,   v2,       RUNNING,   ''
          NEW,      unmarked, v2,       RUNNING,   ''
          EXISTING, absent,   absent,   PREPARING, volume data-1 is missing
          EXISTING, unmarked, v2,       RUNNING,   ''
          EXISTING, w1,       v2,       RUNNING,   ''
          EXISTING, w3,       w3,       RUNNING,   ''
          MARKED,   absent,   absent,   PREPARING, is missing
          MARKED,   unmarked, unmarked, PREPARING, was replaced
          MARKED,   w2,       w2,       PREPARING, was replaced
          MARKED,   v1,       v1,       PREPARING, an older copy
          MARKED,   v2,       v2,       RUNNING,   ''
          MARKED,   v3,       v3,       RUNNING,   ''
          """)
  void a_task_runs_only_on_the_claimed_data(
      HomeState claim, String before, String after, TaskState state, String error) {
    disk.putAll(disk(before));
    claim(claim);
    assign(task("t1"));

    assertThat(status("t1").state()).isEqualTo(state);
    assertThat(status("t1").err()).contains(error);
    assertThat(disk).isEqualTo(disk(after)).isEqualTo(reports().getLast());
  }

  @Test
  void a_prepared_task_is_checked_again_even_if_the_leader_missed_the_marker() {
    claim(HomeState.NEW);
    assign(task("t1").withDesiredState(TaskState.READY));
    disk.putAll(disk("unmarked"));

    claim(HomeState.NEW);
    assign(task("t1"));

    assertThat(status("t1").err()).contains("was replaced");
    assertThat(phase("t1")).contains(Phase.CREATED);
  }

  @Test
  void a_waiting_task_starts_when_its_volume_is_back() {
    claim(HomeState.MARKED);
    assign(task("t1"));
    world.runFor(Duration.ofMinutes(5));

    disk.putAll(disk("v2"));
    world.runFor(Duration.ofSeconds(11));

    assertThat(status("t1").state()).isEqualTo(TaskState.RUNNING);
    assertThat(status("t1").err()).isEmpty();
  }

  @Test
  void a_withdrawn_claim_holds_until_the_next_assignments() {
    claim(HomeState.MARKED);
    assign(task("t1"));

    managers.tell(new AgentMessage.VolumeHomes(++claimsSent, List.of()));
    world.runFor(Duration.ofMinutes(1));
    assertThat(disk).isEmpty();

    assign(task("t1"));
    world.runFor(Duration.ofSeconds(11));
    assertThat(status("t1").state()).isEqualTo(TaskState.RUNNING);
  }

  @Test
  void adoption_marks_the_volume_of_a_running_task() {
    assign(task("t1"));
    claim(HomeState.EXISTING);
    settle();

    assertThat(reports()).containsExactly(disk("absent"), disk("unmarked"), disk("v2"));
    assertThat(phase("t1")).contains(Phase.RUNNING);
  }

  @Test
  void each_session_gets_one_list_and_none_while_the_engine_is_down() {
    setEngineUp(false);
    managers.cut();
    world.runFor(Duration.ofMinutes(1));
    assertThat(reports()).hasSize(1);

    setEngineUp(true);
    world.runFor(Duration.ofMinutes(5));
    assertThat(reports()).hasSize(2);
  }

  @Test
  void a_task_waits_for_the_container_of_a_removed_service() {
    assign(task("old"));
    managers.unassign("old");
    assign(task("new").withServiceName("renamed"));

    assertWaitsForOld();
  }

  @Test
  void a_task_waits_for_a_container_that_runs_on_for_its_dependents() {
    var old = task("old");
    assign(old);
    var mark = new TreeMap<String, String>();
    mark.put("skep.leaving", "true");
    assign(old.withServiceLabels(mark));
    assign(task("new").withServiceName("renamed"));
    world.runFor(Duration.ofMinutes(1));
    assertThat(phase("new")).contains(Phase.CREATED);

    managers.unassign("old");
    assertWaitsForOld();
  }

  @Test
  void a_task_waits_for_a_container_that_only_the_engine_knows() {
    assign(task("old"));
    killAgent();
    managers.tasks.clear();
    managers.tasks.put("new", task("new"));
    start();

    assertWaitsForOld();
  }

  @Test
  void a_task_waits_for_a_container_that_is_still_starting() {
    startTimes.add(Duration.ofSeconds(4));
    assign(task("old"));
    managers.unassign("old");
    assign(task("new"));

    assertWaitsForOld();
  }

  private void assertWaitsForOld() {
    assertThat(status("new").message()).contains("waiting for the previous writer of data-1");
    assertThat(
            world.runUntil(
                () -> phase("new").equals(Optional.of(Phase.RUNNING)), Duration.ofSeconds(5)))
        .isTrue();
    assertThat(phase("old").orElse(Phase.EXITED)).isEqualTo(Phase.EXITED);
  }

  @Test
  void services_that_share_a_volume_do_not_wait_for_each_other() {
    var worker = task("old").withServiceName("worker");
    assign(worker);
    managers.assign(worker.withDesiredState(TaskState.SHUTDOWN));
    managers.assign(worker.withId("new"));
    assign(task("web"));

    assertThat(phase("web")).contains(Phase.RUNNING);
    assertWaitsForOld();
  }

  @Test
  void a_service_may_insist_on_several_writers() {
    assign(task("old"));
    managers.unassign("old");
    assign(task("new").withServiceLabels(new TreeMap<>(Map.of(Volume.WRITERS_LABEL, "many"))));

    assertThat(phase("new")).isEqualTo(phase("old")).contains(Phase.RUNNING);
  }
}
