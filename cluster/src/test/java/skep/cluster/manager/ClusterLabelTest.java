package skep.cluster.manager;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import skep.core.requests.ControlRequest;
import skep.model.ClusterInfo;
import skep.model.ComposeLabels;
import skep.model.ContainerSpec.HealthConfig;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.Node;

/// A manager that does not know clusters would stop their members together.
class ClusterLabelTest {
  @Test
  void the_label_is_refused_while_a_manager_is_older() {
    var swarm = new DataWorld();
    swarm.change("n1", node -> node.withSpec(node.spec().withRole(Node.NodeRole.MANAGER)));
    swarm.level(Feature.CLUSTERS.level() - 1, "n1");
    swarm.world.lowerLevel(Feature.CLUSTERS.level() - 1);
    var spec = DataWorld.spec("pg", 1, "data");
    var check = ModelJson.read(HealthConfig.class, "{\"Test\": [\"CMD\", \"true\"]}");
    var container = spec.taskTemplate().containerSpec().withHealthcheck(Optional.of(check));
    var member =
        spec.withLabels(new TreeMap<>(Map.of(ComposeLabels.MARK, "true", ClusterInfo.LABEL, "pg")))
            .withTaskTemplate(spec.taskTemplate().withContainerSpec(container));

    assertThatThrownBy(() -> swarm.ask(new ControlRequest.CreateService(member)))
        .hasMessageContaining("the label skep.cluster needs a newer version of skep on n1");
  }
}
