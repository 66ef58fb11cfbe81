package skep.tui.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.health.problems.SwarmView;
import skep.health.problems.SwarmView.SwarmNews;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;

/// New failures alert the user; those found at the first load do not.
final class AlertTest {
  private final DashModel model = SampleSwarm.dashboard(new Size(80, 24));

  @Test
  void a_demo_that_forms_causes_no_alert() {
    var lost =
        model.swarm().after(List.of(new SwarmNews.Changed(SampleSwarm.down(2))), SampleSwarm.NOW);

    assertThat(alerts(model.withTour(Optional.of(DemoTour.Step.STARTING)), lost)).isEmpty();
  }

  @Test
  void a_node_that_is_lost_calls_once() {
    var lost =
        model.swarm().after(List.of(new SwarmNews.Changed(SampleSwarm.down(2))), SampleSwarm.NOW);

    assertThat(alerts(model, lost)).singleElement().asString().contains("node m2 DOWN");
    assertThat(alerts(model.withSwarm(lost), lost)).isEmpty();
  }

  @Test
  void the_first_load_causes_no_alert() {
    assertThat(alerts(model.withSwarm(SwarmView.UNKNOWN), model.swarm())).isEmpty();
  }

  private static List<DashCall> alerts(DashModel before, SwarmView after) {
    return DashUpdate.update(before, new DashEvent.SwarmChanged(after)).calls().stream()
        .filter(DashCall.Alert.class::isInstance)
        .toList();
  }
}
