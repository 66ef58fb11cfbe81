package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.cluster.sim.VirtualSwarm;

/// What `node drain` says of the tasks that it takes from a node.
@SuppressWarnings("NullAway.Init") // set before each test
final class DrainResultTest {
  @AutoClose private VirtualSwarm swarm;

  @BeforeEach
  void start() throws IOException {
    swarm = new VirtualSwarm("manager");
    swarm.skep("node pause node1").exits(0);
  }

  /// Starts a service on node2.
  private void create(String name, String flags) {
    swarm
        .skep("service create -d --no-resolve-image --name %s %s app".formatted(name, flags))
        .exits(0);
    swarm.await(name + " runs", () -> !swarm.running(name).isEmpty());
    swarm.pass(Duration.ofSeconds(2));
  }

  @Test
  void jobs_are_named_and_only_replicas_count_as_moved() {
    create("web", "");
    create("agent", "--mode global");
    create("import", "--mode replicated-job --restart-condition none");
    swarm.skep("node activate node1").exits(0);

    assertThat(swarm.skep("node drain node2 --wait").exits(0).err())
        .startsWith("warning: the drain of node2 interrupts the job import.1\n")
        .containsPattern("drained: 1 tasks moved in \\w+; interrupted: import.1\n");

    assertThat(swarm.skep("doctor").out())
        .contains("import.1 was stopped on node2, and has no successor");
  }

  @Test
  void a_replica_without_another_node_fails_the_drain_also_when_it_is_repeated() {
    create("web", "");
    create("pinned", "--constraint node.hostname==node2");
    swarm.skep("node activate node1").exits(0);

    assertThat(swarm.skep("node drain node2 --wait").exits(1).err())
        .contains("1 tasks moved", "pinned.1 does not run elsewhere: no node")
        .doesNotContain("web.1 does not run elsewhere");
    assertThat(swarm.skep("node drain node2 --wait").exits(1).err()).contains("pinned.1");
  }
}
