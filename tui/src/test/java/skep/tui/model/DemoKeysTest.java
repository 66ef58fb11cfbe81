package skep.tui.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.ModelJson;
import skep.model.TaskSpec;
import skep.protocol.NodeUsage.UsageReport;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;

final class DemoKeysTest {
  @Test
  void the_tour_ends_with_the_command_for_real_hosts() {
    var model = SampleSwarm.dashboard(new Size(80, 24)).withTour(Optional.of(DemoTour.Step.END));

    var line = DemoTour.line(DemoTour.advanced(model)).orElseThrow();

    assertThat(line.text()).contains("5/5", "skep bootstrap apply root@HOST");
    assertThat(line.width()).isLessThanOrEqualTo(78);
  }

  @Test
  void the_tour_waits_for_the_load_of_the_nodes() {
    var sample = SampleSwarm.dashboard(new Size(80, 24));
    var unmeasured = new SwarmNews.Measured(new UsageReport(SampleSwarm.NOW, List.of()));
    var model =
        SampleSwarm.withNews(sample, unmeasured).withTour(Optional.of(DemoTour.Step.STARTING));

    assertThat(DemoTour.advanced(model).tour()).contains(DemoTour.Step.STARTING);
  }

  @Test
  void a_node_with_data_is_spared_before_the_list_of_volumes_has_arrived() {
    var model = SampleSwarm.pressed(SampleSwarm.dashboard(new Size(80, 24)), "3");
    var usual = new DashCall.KillNode("n7");
    assertThat(DemoKeys.kill(model).calls()).containsExactly(usual);
    var task = model.dashRows().health().tasksOnNode("n7").getFirst().task();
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
