package skep.cluster.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.core.requests.ControlRequest;
import skep.model.ModelJson;
import skep.model.Node.NodeState;
import skep.model.ServiceSpec;
import skep.model.Task;

/// A service with a replica on each of eight hosts, of which three are managers.
class SilentNodesTest {

  private final SimScheduler world = new SimScheduler(1);
  private final SimCluster cluster = new SimCluster(world, 8);
  private List<String> before = List.of();

  @BeforeEach
  void start() {
    run(20);
    var json =
        "{'Name':'web','Mode':{'Replicated':{'Replicas':8}},'TaskTemplate':{'ContainerSpec':{'Image':'web'}}}";
    var spec = ModelJson.read(ServiceSpec.class, json.replace('\'', '"'));
    var _ = cluster.submit("create", new ControlRequest.CreateService(spec));
    run(60);
    before = live();
  }

  private void run(int seconds) {
    world.runFor(Duration.ofSeconds(seconds));
  }

  private List<String> live() {
    return cluster.committed().tasks().values().stream()
        .filter(Task::isLive)
        .map(Task::id)
        .toList();
  }

  private long nodes(NodeState state) {
    return cluster.committed().nodes().values().stream()
        .filter(node -> node.status().state() == state)
        .count();
  }

  private void cutOffWorkers() {
    var hosts = cluster.hosts().values();
    for (var worker : hosts.stream().filter(host -> !host.isManager).toList()) {
      for (var other : hosts) {
        cluster.network().cut(worker.name, other.name);
        cluster.network().cut(other.name, worker.name);
      }
    }
  }

  @Test
  void nothing_moves_if_most_nodes_return_within_a_minute() {
    cutOffWorkers();
    run(40);
    assertThat(nodes(NodeState.DISCONNECTED)).isEqualTo(5);

    cluster.network().healAll();
    run(60);
    assertThat(nodes(NodeState.READY)).isEqualTo(8);
    assertThat(cluster.committed().tasks().keySet()).containsExactlyElementsOf(before);
  }

  @Test
  void most_nodes_are_down_after_a_minute() {
    cluster.hosts().values().stream().filter(it -> !it.isManager).forEach(it -> it.die(true));
    run(55);
    assertThat(nodes(NodeState.DISCONNECTED)).isEqualTo(5);
    run(10);
    assertThat(nodes(NodeState.DOWN)).isEqualTo(5);

    run(40);
    assertThat(live()).hasSize(8).filteredOn(before::contains).hasSize(3);
  }

  @Test
  void half_of_the_nodes_are_down_as_soon_as_one_would_be() {
    cluster.hosts().values().stream()
        .filter(it -> !it.isManager)
        .limit(4)
        .forEach(it -> it.die(true));
    run(6);

    assertThat(nodes(NodeState.DOWN)).isEqualTo(4);
    assertThat(cluster.committed().tasks()).hasSize(12);
  }
}
