package skep.cluster.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.engine.EngineContract;
import skep.cluster.engine.TaskContainer.Phase;
import skep.core.volumes.InPlaceVolumes;
import skep.model.ContainerSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.protocol.model.Epoch;
import skep.text.Value;

/// An agent whose task `db` mounts the volume `data`, and whose task `web` does not. The tasks have
/// no order to restart without a leader.
final class VolumeFenceTest extends AgentFixture {
  private static final List<String> DATA = List.of("data");

  private List<String> stored = List.of();
  private VolumeFence fence = startAgent();

  @BeforeEach
  void runTasks() {
    settle();
    managers.assign(mounting("db"));
    managers.assign(Tasks.assigned("web", "web"));
    settle();
  }

  private static Task mounting(String id) {
    return EngineContract.task(id, EngineContract.mounting("data", ContainerSpec.ofImage("pg")));
  }

  private VolumeFence startAgent() {
    var agent = newAgent(Epoch.FIRST);
    agent.fence().load(stored, volumes -> stored = volumes);
    agent.start();
    return agent.fence();
  }

  private void settle() {
    world.runFor(Duration.ofSeconds(30));
  }

  private void loseLeader() {
    managers.down.addAll(FakeManagers.ADDRESSES);
    managers.cut();
    settle();
  }

  private void findLeader() {
    managers.down.clear();
    settle();
  }

  private void restartAgent() {
    killAgent();
    fence = startAgent();
    settle();
  }

  private CompletableFuture<Void> raise(List<String> volumes) {
    var stopped = fence.raise(volumes, false);
    settle();
    return stopped;
  }

  @Test
  void the_fence_is_stored_first_and_responds_once_its_tasks_have_stopped() {
    loseLeader();
    var trial = fence.raise(DATA, true);
    settle();
    assertThat(trial).isCompleted();
    assertThat(phase("db")).contains(Phase.RUNNING);

    var stopped = fence.raise(DATA, false);
    world.runFor(Duration.ofSeconds(1));
    assertThat(stored).isEqualTo(DATA);
    assertThat(stopped).isNotDone();

    settle();
    assertThat(stopped).isCompleted();
    assertThat(phase("db")).contains(Phase.EXITED);
    assertThat(phase("web")).contains(Phase.RUNNING);
  }

  @Test
  void a_node_with_a_leader_or_without_an_engine_refuses() {
    assertThat(raise(DATA).exceptionNow()).hasMessageContaining("has a leader");
    loseLeader();
    setEngineUp(false);
    assertThat(raise(DATA).exceptionNow()).hasMessageContaining("Engine");
    assertThat(stored).isEmpty();
  }

  @Test
  void a_lifted_fence_starts_its_tasks_once_and_keeps_other_volumes() {
    loseLeader();
    assertThat(raise(List.of("data", "other"))).isCompleted();

    var _ = fence.lift(DATA);
    settle();
    assertThat(phase("db")).contains(Phase.RUNNING);
    assertThat(stored).containsExactly("other");

    exit("db", 1);
    settle();
    assertThat(phase("db")).contains(Phase.EXITED);
  }

  @Test
  void a_restarted_agent_stops_containers_whose_tasks_it_does_not_know() {
    loseLeader();
    restartAgent();
    assertThat(raise(DATA)).isCompleted();
    assertThat(phase("db")).contains(Phase.EXITED);

    killAgent();
    engine.start(containerId("db")).join();
    restartAgent();
    assertThat(phase("db")).contains(Phase.EXITED);
    assertThat(phase("web")).contains(Phase.RUNNING);
  }

  @ParameterizedTest
  @CsvSource({
    "false, RUNNING, RUNNING, RUNNING",
    "true, RUNNING, RUNNING, RUNNING",
    "false, SHUTDOWN, EXITED, SHUTDOWN",
    "true, SHUTDOWN, EXITED, SHUTDOWN",
    "false, COMPLETE, EXITED, FAILED"
  })
  void a_new_session_ends_the_fence_and_the_leader_decides(
      boolean restarts, TaskState wanted, Phase phase, TaskState reported) {
    loseLeader();
    assertThat(raise(DATA)).isCompleted();
    if (restarts) {
      restartAgent();
    }
    managers.tasks.put("db", mounting("db").withDesiredState(wanted));

    findLeader();

    assertThat(stored).isEmpty();
    assertThat(phase("db")).contains(phase);
    var status = Objects.requireNonNull(managers.statuses.get("db"));
    assertThat(status.state()).isEqualTo(reported);
    assertThat(status.restarts().isStarting()).isFalse();
  }

  @Test
  void a_directory_in_place_is_fenced_by_the_name_of_its_volume() {
    var none = Value.nothing();
    var bind =
        new ContainerSpec.Mount("bind", "/srv/shop/db/wal", "/wal", false, none, none, none, none);
    managers.assign(
        EngineContract.task("wal", ContainerSpec.ofImage("pg").withMounts(List.of(bind))));
    settle();
    loseLeader();

    assertThat(raise(List.of(InPlaceVolumes.name("/srv/shop/db")))).isCompleted();

    assertThat(phase("wal")).contains(Phase.EXITED);
    assertThat(phase("db")).contains(Phase.RUNNING);
  }
}
