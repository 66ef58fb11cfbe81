package skep.project.up;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import skep.model.Feature;
import skep.model.ModelJson;
import skep.model.Node;

class OlderNodesTest {
  private static Node node(String name, String state, int level) {
    var json =
        "{'ID': '%s', 'Spec': {}, 'Description': {'Hostname': '%s'}, 'Status': {'State': '%s'}}"
            .formatted(name, name, state);
    var node = ModelJson.read(Node.class, json.replace('\'', '"'));
    return node.withDescription(node.description().withLevel(level));
  }

  @Test
  void only_older_nodes_that_can_get_tasks_are_named() {
    var current = node("a", "ready", Feature.LEVEL);

    assertThat(new OlderNodes(List.of(current, node("b", "down", 18))).warning()).isEmpty();
    assertThat(new OlderNodes(List.of(current, node("c", "ready", 18))).warning().orElseThrow())
        .startsWith("warning: skep on c is too old");
  }
}
