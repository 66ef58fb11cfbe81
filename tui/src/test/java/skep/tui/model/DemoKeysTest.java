package skep.tui.model;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import skep.model.ModelJson;
import skep.model.TaskSpec;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;

final class DemoKeysTest {
  @Test
  void a_node_with_data_is_spared_before_the_list_of_volumes_has_arrived() {
    var model = SampleSwarm.pressed(SampleSwarm.dashboard(new Size(80, 24)), "3");
    var usual = new DashCall.KillNode("n7");
    assertThat(DemoKeys.kill(model).calls()).containsExactly(usual);
    var task = model.sight().health().tasksOnNode("n7").getFirst().task();
    var spec =
        ModelJson.read(
            TaskSpec.class,
            """
            {"ContainerSpec":{"Image":"db","Mounts":[{"Type":"volume","Source":"d","Target":"/d"}]}}
            """);

    var withData = SampleSwarm.changed(model, SampleSwarm.change(500, task.withSpec(spec)));

    assertThat(DemoKeys.kill(withData).calls()).hasSize(1).doesNotContain(usual);
  }
}
