package skep.cluster.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.base.testing.Await.LIMIT_SECONDS;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;
import skep.cluster.engine.Engine.EngineException;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.engine.TaskNetworks.NetworkAddress;
import skep.core.SampleRecords;
import skep.core.overlay.plan.BridgeNetwork;
import skep.core.overlay.plan.BridgeNetwork.BridgeSubnet;
import skep.model.ContainerSpec;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.model.TaskBuilder;
import skep.model.TaskSpec;
import skep.model.Volume.Marker;
import skep.model.Volume.Storage;
import skep.model.VolumeRound;
import skep.text.Value;

/// What every engine owes the agent. Run on each engine by a test class that implements it.
public interface EngineContract {
  Duration GRACE = Duration.ofSeconds(1);

  Engine engine();

  /// Runs until it is stopped.
  ContainerSpec lasting();

  /// Exits with code 1 soon after its start.
  ContainerSpec crashing();

  /// Cannot be pulled.
  ContainerSpec missing();

  static Task task(String id, ContainerSpec spec) {
    return TaskBuilder.builder()
        .id(id)
        .serviceId("s1")
        .serviceName("web")
        .slot(1)
        .nodeId(Optional.of("n1"))
        .spec(TaskSpec.of(spec))
        .status(TaskStatus.of(Instant.EPOCH, TaskState.ASSIGNED, ""))
        .build();
  }

  static <T> T get(CompletableFuture<T> result) {
    return result.copy().orTimeout(LIMIT_SECONDS, TimeUnit.SECONDS).join();
  }

  static EngineException failure(CompletableFuture<?> result) {
    try {
      throw new AssertionError("did not fail but gave " + get(result));
    } catch (CompletionException failed) {
      if (failed.getCause() instanceof EngineException cause) {
        return cause;
      }
      throw failed;
    }
  }

  /// Makes and starts a container; its id.
  default String run(Task task) throws Exception {
    get(engine().pull(task, _ -> {}));
    var id = get(engine().create(task, TaskNetworks.NONE)).containerId();
    get(engine().start(id));
    return id;
  }

  @Test
  default void it_describes_its_host() throws Exception {
    var description = get(engine().describe());

    assertThat(description.hostname()).isNotEmpty();
    assertThat(description.platform().os()).isEqualTo("linux");
    assertThat(description.resources().nanoCpus()).isPositive();
    assertThat(description.resources().memoryBytes()).isPositive();
    assertThat(description.engine().engineVersion()).isNotEmpty();
  }

  /// `spec` with a volume at `/data`.
  static ContainerSpec mounting(String volume, ContainerSpec spec) {
    var none = Value.nothing();
    return spec.withMounts(
        List.of(new ContainerSpec.Mount("volume", volume, "/data", false, none, none, none, none)));
  }

  @Test
  default void a_marker_lasts_as_long_as_its_volume() throws Exception {
    var volumes = engine().volumes();
    var name = "skep-contract-marked";
    var unmarked = SampleRecords.volumeCopy(Storage.LOCAL);
    assertThat(failure(volumes.mark(name, new Marker("v", 1))).kind())
        .isEqualTo(EngineException.Kind.NOT_FOUND);
    var first = run(task("marked1", mounting(name, lasting())));
    assertThat(get(volumes.list())).containsEntry(name, unmarked);

    get(volumes.mark(name, new Marker("v", 1)));
    var rounds = List.of(new VolumeRound("c", name, new Marker("v", 2), 7, Instant.EPOCH));
    get(volumes.mark(name, new Marker("v", 2), rounds));
    assertThat(get(engine().inspect(first)).phase()).isEqualTo(Phase.RUNNING);
    get(engine().remove(first));
    assertThat(get(volumes.list()))
        .containsEntry(
            name,
            new VolumeCopy(Storage.LOCAL, Optional.of(new Marker("v", 2)), false, rounds, false));

    get(volumes.remove(name));
    var second =
        get(engine().create(task("marked2", mounting(name, lasting())), TaskNetworks.NONE));
    assertThat(get(volumes.list())).containsEntry(name, unmarked);
    get(engine().remove(second.containerId()));
    get(volumes.remove(name));
  }

  @Test
  default void a_volume_is_removed_only_when_its_containers_have_stopped() throws Exception {
    var volumes = engine().volumes();
    var name = "skep-contract-used";
    var changes = new Semaphore(0);
    try (var _ = volumes.watch(changes::release)) {
      var id = run(task("user", mounting(name, lasting())));
      assertThat(get(engine().inspect(id)).written()).containsExactly(name);
      assertThat(failure(volumes.remove(name))).hasMessageContaining("is in use");

      get(engine().stop(id, GRACE));
      changes.drainPermits();
      get(volumes.remove(name));

      assertThat(changes.tryAcquire(LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(get(volumes.list())).doesNotContainKey(name);
      assertThat(failure(volumes.remove(name)).kind()).isEqualTo(EngineException.Kind.NOT_FOUND);
      get(engine().remove(id));
    }
  }

  @Test
  default void a_container_is_created_once() throws Exception {
    var task = task("once", lasting());
    get(engine().pull(task, _ -> {}));
    var id = get(engine().create(task, TaskNetworks.NONE)).containerId();

    assertThat(get(engine().create(task, TaskNetworks.NONE)).containerId()).isEqualTo(id);
    assertThat(get(engine().inspect(id)).phase()).isEqualTo(Phase.CREATED);
    assertThat(get(engine().inspect(id)).taskId()).isEqualTo("once");
    get(engine().remove(id));
  }

  @Test
  default void a_network_is_made_once_and_removed_when_nothing_runs_in_it() throws Exception {
    var subnet = new BridgeSubnet("10.213.7.0/24", "10.213.7.1", "10.213.7.1/32");
    var network =
        new BridgeNetwork(
            "net1", "contract", "sk-21307", List.of(subnet), 1450, false, false, new TreeMap<>());
    get(engine().createNetwork(network));
    get(engine().createNetwork(network));
    assertThat(get(engine().networks())).containsExactly(network);

    var task = task("inside", lasting());
    var place = new NetworkAddress("contract", List.of("10.213.7.9"), false, List.of());
    get(engine().pull(task, _ -> {}));
    var made = get(engine().create(task, new TaskNetworks(List.of(place), List.of())));
    get(engine().start(made.containerId()));
    assertThat(failure(engine().removeNetwork(network)).kind())
        .isEqualTo(EngineException.Kind.REFUSED);

    get(engine().remove(made.containerId()));
    get(engine().removeNetwork(network));
    get(engine().removeNetwork(network));
    assertThat(get(engine().networks())).isEmpty();
  }

  @Test
  default void a_container_is_started_stopped_and_removed_however_often() throws Exception {
    var id = run(task("lifecycle", lasting()));
    get(engine().start(id));
    var running = get(engine().inspect(id));
    assertThat(running.phase()).isEqualTo(Phase.RUNNING);
    assertThat(running.pid()).isPositive();
    assertThat(get(engine().containers())).contains(running);

    get(engine().stop(id, GRACE));
    get(engine().stop(id, GRACE));
    assertThat(get(engine().inspect(id)).phase()).isEqualTo(Phase.EXITED);

    get(engine().remove(id));
    get(engine().remove(id));
    assertThat(failure(engine().inspect(id)).kind()).isEqualTo(EngineException.Kind.NOT_FOUND);
    assertThat(get(engine().containers())).noneMatch(found -> found.taskId().equals("lifecycle"));
  }

  @Test
  default void a_running_container_can_be_removed() throws Exception {
    var id = run(task("rude", lasting()));

    get(engine().remove(id));

    assertThat(failure(engine().inspect(id)).kind()).isEqualTo(EngineException.Kind.NOT_FOUND);
  }

  @Test
  default void the_watch_tells_of_a_container_that_ends() throws Exception {
    var changes = new LinkedBlockingQueue<String>();
    var listener =
        new Engine.EngineListener() {
          @Override
          public void changed(String taskId) {
            changes.add(taskId);
          }

          @Override
          public void reachable(boolean reachable) {}
        };
    try (var _ = engine().watch(listener)) {
      var id = run(task("crash", crashing()));
      long deadline = System.nanoTime() + Await.LIMIT.toNanos();
      while (get(engine().inspect(id)).phase() != Phase.EXITED) {
        assertThat(deadline - System.nanoTime()).isPositive();
        changes.poll(1, TimeUnit.SECONDS);
      }

      assertThat(get(engine().inspect(id)).exitCode()).isEqualTo(1);
      assertThat(get(engine().inspect(id)).pid()).isZero();
      changes.clear();
      get(engine().remove(id));
      assertThat(changes.poll(LIMIT_SECONDS, TimeUnit.SECONDS)).isEqualTo("crash");
    }
  }

  @Test
  default void a_missing_image_fails_in_the_registrys_words() {
    var error = failure(engine().pull(task("none", missing()), _ -> {}));

    assertThat(error.kind()).isNotEqualTo(EngineException.Kind.UNREACHABLE);
    assertThat(error.getMessage()).isNotBlank().doesNotContain("Status 4", "Status 5", "{");
  }

  @Test
  default void calls_on_a_container_that_is_gone_say_so() {
    for (var call : List.of(engine().start("0123456789ab"), engine().inspect("0123456789ab"))) {
      assertThat(failure(call).kind()).isEqualTo(EngineException.Kind.NOT_FOUND);
    }
    assertThatThrownBy(() -> get(engine().stop("0123456789ab", GRACE)))
        .hasRootCauseInstanceOf(EngineException.class);
  }

  @Test
  default void a_name_belongs_to_one_container_until_it_is_given_back() throws Exception {
    var name = Optional.of("contract-db-1");
    var old = run(task("named1", lasting()));
    var next = get(engine().create(task("named2", lasting()), TaskNetworks.NONE)).containerId();
    assertThat(get(engine().inspect(old)).name()).isEmpty();

    get(engine().rename(old, name));
    get(engine().rename(old, name));
    assertThat(get(engine().inspect(old)).name()).isEqualTo(name);
    assertThat(get(engine().inspect(old)).phase()).isEqualTo(Phase.RUNNING);
    assertThat(failure(engine().rename(next, name)).kind()).isEqualTo(EngineException.Kind.REFUSED);

    get(engine().rename(old, Optional.empty()));
    get(engine().rename(old, Optional.empty()));
    get(engine().rename(next, name));
    assertThat(get(engine().inspect(old)).name()).isEmpty();
    assertThat(get(engine().inspect(next)).name()).isEqualTo(name);
    get(engine().remove(old));
    get(engine().remove(next));
    assertThat(failure(engine().rename(next, name)).kind())
        .isEqualTo(EngineException.Kind.NOT_FOUND);
  }

  @Test
  default void the_engines_id_outlasts_a_volume() throws Exception {
    var volumes = engine().volumes();
    var before = get(volumes.engineId());
    get(volumes.create("skep-contract-brief", new TreeMap<>()));
    get(volumes.remove("skep-contract-brief"));

    assertThat(get(volumes.engineId())).isPresent().isEqualTo(before);
  }
}
