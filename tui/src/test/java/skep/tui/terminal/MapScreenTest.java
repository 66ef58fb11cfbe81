package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.tui.SampleSwarm.pressed;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.tui.SwarmOfSize;
import skep.tui.cells.Area.Size;
import skep.tui.cells.FrameText;
import skep.tui.model.DashModel;
import skep.tui.screens.DashView;

/// The map of a swarm of any size.
final class MapScreenTest {
  @ParameterizedTest
  @CsvSource({"60, 15", "80, 24", "120, 36"})
  void the_last_node_can_be_reached(int width, int height) {
    for (int nodes : List.of(1, 2, 3, 4, 5, 7, 10, 13, 25, 40, 100)) {
      var map = pressed(SwarmOfSize.dashboard(new Size(width, height), nodes, 3, nodes), "9", "G");
      assertThat(screen(map)).containsPattern(">.? [mn]" + nodes + " ");
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 80, 24", "5, 80, 24", "5, 120, 36", "24, 120, 36", "100, 120, 36"})
  void it_uses_its_room(int nodes, int width, int height) {
    var map = pressed(SwarmOfSize.dashboard(new Size(width, height), nodes, 3, nodes), "9");
    assertThat(screen(map).lines().filter(row -> row.matches("│ +│"))).hasSizeLessThan(4);
    Golden.check("map-of-%d-%dx%d".formatted(nodes, width, height), map);
  }

  private static String screen(DashModel model) {
    return FrameText.of(DashView.draw(model, false));
  }
}
