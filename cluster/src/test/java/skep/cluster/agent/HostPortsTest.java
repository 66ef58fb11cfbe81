package skep.cluster.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.cluster.engine.TaskContainer;
import skep.cluster.engine.TaskContainer.Phase;
import skep.cluster.engine.TaskNetworks;
import skep.cluster.session.AgentMessage;
import skep.core.firewall.PortRange;
import skep.ingress.table.IngressFacts.PortCounters;
import skep.ingress.table.IngressFacts.PortFault;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.model.PortConfig;
import skep.model.ServiceSpec.EndpointSpec;
import skep.model.Task;
import skep.model.Task.TaskState;
import skep.model.Task.TaskStatus;
import skep.protocol.model.Epoch;

/// The agent against a host with three usable ports, on which loading the guard takes a second.
class HostPortsTest extends AgentFixture {
  private static final Duration LONG = Duration.ofMinutes(2);

  /// The ports that each container was created with, by task id.
  private final Map<String, List<PortConfig>> created = new TreeMap<>();

  private final Set<Integer> taken = new TreeSet<>();
  private final List<Ingress.Guard> loads = new ArrayList<>();
  private Ingress.Guard inKernel = Ingress.Guard.NONE;
  private Optional<String> refusal = Optional.empty();
  private boolean wasEverOpen;

  private final Agent agent;

  HostPortsTest() {
    ingress = new Host();
    agent = newAgent(Epoch.FIRST);
  }

  private final class Host implements Ingress {
    @Override
    public CompletableFuture<Optional<String>> guard(Guard guard) {
      if (!guard.taskPorts().isEmpty() && !loads.contains(guard)) {
        loads.add(guard);
      }
      return after(Duration.ofSeconds(1))
          .thenApply(_ -> {
            inKernel = refusal.isEmpty() ? guard : inKernel;
            return refusal;
          });
    }

    @Override
    public Optional<PortRange> hostPortRange() {
      return Optional.of(new PortRange("tcp", 40_000, 40_005));
    }

    @Override
    public boolean isFree(PublishedPort port) {
      return !taken.contains(port.port());
    }

    @Override
    public CompletableFuture<List<PortFault>> serve(IngressTable table) {
      return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public List<PortCounters> traffic() {
      return List.of();
    }
  }

  @BeforeEach
  // The gate's results have no types, and it returns the futures to its caller.
  @SuppressWarnings({"unchecked", "FutureReturnValueIgnored"})
  void start() {
    rules.put(
        "create",
        call -> {
          created.put(
              call.argument(0, Task.class).id(), call.argument(1, TaskNetworks.class).hostPorts());
          return ((CompletableFuture<TaskContainer>) call.pass()).thenApply(this::withPorts);
        });
    rules.put(
        "inspect",
        call -> ((CompletableFuture<TaskContainer>) call.pass()).thenApply(this::withPorts));
    rules.put(
        "containers",
        _ -> engine.containers().thenApply(all -> all.stream().map(this::withPorts).toList()));
    agent.start();
    await(() -> managers.session.isPresent());
  }

  private TaskContainer withPorts(TaskContainer container) {
    return container.withPorts(created.getOrDefault(container.taskId(), List.of()));
  }

  /// Runs until the condition holds, and checks that no container runs unguarded meanwhile.
  private void await(BooleanSupplier condition) {
    BooleanSupplier checked =
        () -> {
          for (var id : created.keySet()) {
            wasEverOpen |=
                phase(id).equals(Optional.of(Phase.RUNNING))
                    && !created.get(id).stream()
                        .allMatch(port ->
                            inKernel.taskPorts().contains(PublishedPort.tcp(port.publishedPort())));
          }
          return condition.getAsBoolean();
        };
    assertThat(world.runUntil(checked, LONG)).isTrue();
    assertThat(wasEverOpen).as("a container ran unguarded").isFalse();
  }

  private TaskStatus await(String id, TaskState state) {
    await(() -> managers.statuses.containsKey(id) && status(id).state() == state);
    return status(id);
  }

  private TaskStatus status(String id) {
    return Objects.requireNonNull(managers.statuses.get(id));
  }

  private int port(String id) {
    return Objects.requireNonNull(created.get(id)).getFirst().publishedPort();
  }

  private static Task web(String id) {
    var task = Tasks.assigned(id, "nginx:1");
    var ports =
        List.of(
            PortConfig.of("tcp", 80, 8080, "ingress"), PortConfig.of("tcp", 80, 8081, "ingress"));
    return task.withEndpoint(new EndpointSpec(task.endpoint().mode(), ports));
  }

  /// Returns the port of a new task, whose container is created and not started.
  private int prepare(String id) {
    managers.assign(web(id).withDesiredState(TaskState.READY));
    await(id, TaskState.READY);
    return port(id);
  }

  @Test
  void a_batch_gets_free_odd_ports_and_starts_after_one_load() {
    taken.add(40_003);
    managers.assign(web("t1"));
    managers.assign(web("t2"));

    await("t1", TaskState.RUNNING);
    await("t2", TaskState.RUNNING);

    assertThat(List.of(port("t1"), port("t2"))).containsExactlyInAnyOrder(40_001, 40_005);
    assertThat(loads).hasSize(1);

    managers.assign(web("t3"));
    assertThat(await("t3", TaskState.REJECTED).err()).contains("no host port is free");
  }

  @Test
  void without_a_guard_only_tasks_without_such_ports_start() {
    managers.assign(web("old"));
    await("old", TaskState.RUNNING);
    refusal = Optional.of("nft: not found");

    managers.assign(web("t1"));
    managers.assign(Tasks.assigned("plain", "nginx:1"));

    assertThat(await("t1", TaskState.FAILED).err())
        .contains("cannot guard its host port: nft: not found; the node needs nftables");
    assertThat(phase("t1")).contains(Phase.CREATED);
    assertThat(phase("plain")).contains(Phase.RUNNING);
    assertThat(phase("old")).contains(Phase.RUNNING);
  }

  @Test
  void a_start_waits_for_a_port_that_is_taken_for_a_moment() {
    taken.add(prepare("t1"));
    managers.assign(web("t1"));
    await(() -> status("t1").err().contains("is in use"));

    taken.clear();

    assertThat(await("t1", TaskState.RUNNING).err()).isEmpty();
  }

  @Test
  void a_new_container_gives_way_if_its_port_stays_taken() {
    taken.add(prepare("t1"));
    managers.assign(web("t1"));

    assertThat(await("t1", TaskState.FAILED).err()).contains(port("t1") + "/tcp is in use");
  }

  @Test
  void a_container_that_has_run_waits_for_its_port() {
    taken.add(prepare("t1"));
    engine.start(containerId("t1")).join();
    exit("t1", 0);
    world.runFor(Duration.ofSeconds(5));
    managers.assign(web("t1"));
    world.runFor(LONG);
    assertThat(status("t1").state()).isEqualTo(TaskState.STARTING);

    taken.clear();

    await("t1", TaskState.RUNNING);
  }

  @Test
  void a_restarted_agent_keeps_the_port_of_a_created_container() {
    int port = prepare("t1");
    killAgent();
    newAgent(Epoch.FIRST).start();
    taken.addAll(List.of(40_001, 40_003, 40_005));
    taken.remove(port);

    managers.assign(web("t2"));

    await("t2", TaskState.REJECTED);
    await(() -> inKernel.taskPorts().equals(Set.of(PublishedPort.tcp(port))));
  }

  @Test
  void a_node_that_leaves_keeps_the_guard_until_its_containers_have_stopped() {
    managers.tell(new AgentMessage.NodeAddresses(List.of("192.0.2.1")));
    managers.assign(web("t1"));
    await("t1", TaskState.RUNNING);

    agent.leave(() -> {});

    await(() -> inKernel.equals(Ingress.Guard.NONE));
    assertThat(phase("t1")).isEmpty();
  }
}
