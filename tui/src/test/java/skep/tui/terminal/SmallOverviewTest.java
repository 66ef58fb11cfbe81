package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.tui.SampleSwarm.pressed;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import skep.tui.SampleShop;
import skep.tui.cells.Area.Size;
import skep.tui.cells.FrameText;
import skep.tui.model.DashModel;
import skep.tui.screens.DashView;

/// At 80x24, lists and their names come before plots.
final class SmallOverviewTest {
  private static final Size SIZE = new Size(80, 24);

  @Test
  void the_place_of_the_data_is_not_cut() {
    assertThat(screen(SampleShop.after(SIZE, "1"))).contains("shared storage");
  }

  @Test
  void plots_yield_to_the_nodes() throws IOException {
    assertThat(screen(pressed(ProjectPageTest.page("healthy", SIZE), "1")))
        .contains("ROLE", "data on docker-node01")
        .doesNotContain("Last hour");
  }

  private static String screen(DashModel model) {
    return FrameText.of(DashView.draw(model, false));
  }
}
