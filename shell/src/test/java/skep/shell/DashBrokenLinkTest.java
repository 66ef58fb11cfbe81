package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import skep.cluster.sim.VirtualSwarm;
import skep.common.ManagersApi;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmView;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.protocol.model.VolumeInfo;

/// The leader is node1, and the database is on node3.
final class DashBrokenLinkTest {
  private static <T> List<T> list(VirtualSwarm swarm, String path, Class<T> type) {
    return ModelJson.readList(type, swarm.client(1).get(path).bytes());
  }

  private static SwarmView view(VirtualSwarm swarm) {
    var status = ManagersApi.status().from(swarm.client(1));
    var objects = new ArrayList<ClusterObject>(list(swarm, "/nodes", Node.class));
    objects.addAll(list(swarm, "/services", Service.class));
    objects.addAll(list(swarm, "/tasks", Task.class));
    var data = new SwarmData(list(swarm, "/skep/volumes", VolumeInfo.class), List.of(), List.of());
    return Views.view(status, objects.toArray(ClusterObject[]::new))
        .after(List.of(new SwarmView.SwarmNews.DataRead(data)), status.now());
  }

  @Test
  void the_views_say_that_a_database_runs_behind_a_broken_link() throws IOException {
    try (var swarm = new VirtualSwarm("manager", "manager")) {
      swarm.skep("volume create --node node3 data").exits(0);
      swarm
          .skep(
              "service create --name db -l com.docker.stack.namespace=shop --mount src=data,dst=/data app")
          .exits(0);
      swarm.pass(Duration.ofSeconds(15));
      swarm.breakLink(1, 3);
      swarm.pass(Duration.ofSeconds(40));
      var operator = new DashOperator(swarm, () -> view(swarm), Map.of("HOME", "/nowhere"));

      var runs = "runs on node3 behind a broken link";
      assertThat(operator.refresh().screen())
          .contains("db " + runs, "CUT OFF")
          .doesNotContain("waits for it", "UNAVAILABLE");
      assertThat(operator.dash.type(":services\n").screen())
          .contains(runs)
          .doesNotContain("is down");
      assertThat(operator.dash.type("\n").screen()).contains(runs, "on node3  CUT OFF");
      assertThat(operator.dash.type(":volumes\n").screen()).contains("CUT OFF");
    }
  }
}
