package skep.shell.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import skep.base.testing.Obeys;
import skep.cluster.sim.VirtualSwarm;

/// `RaftSimulationTest` shows when a manager is behind, and that another leader helps.
final class ManagerBehindTest {
  @Obeys("manager-behind")
  @Test
  void a_manager_that_is_behind_is_no_reserve_until_another_one_leads() throws IOException {
    try (var swarm = new VirtualSwarm("manager", "manager")) {
      swarm.holdBackLog(3);
      var fix = "swarm transfer-leader node2";

      var status = swarm.skep("swarm status");
      assertThat(status.out() + status.err()).contains("DEGRADED", "can lose 0", "node3 is behind");
      assertThat(swarm.skep("doctor").out()).contains("skep " + fix).doesNotContain("recover");
      assertThat(swarm.skep("node demote node2").err()).contains("loss of quorum");

      swarm.skep(fix).exits(0);
      swarm.pass(Duration.ofSeconds(5));

      assertThat(swarm.skep("swarm status").out()).contains("HEALTHY", "can lose 1");
      assertThat(swarm.skep("doctor").out()).doesNotContain("is behind");
    }
  }
}
