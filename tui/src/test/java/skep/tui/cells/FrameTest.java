package skep.tui.cells;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import skep.tui.cells.Area.Size;

class FrameTest {
  @Test
  void no_cell_holds_a_control_character() {
    var frame = new Frame(new Size(40, 1), false);

    frame.put(0, 0, "web\u001b[2J\u009b\u202e\u2066\u2028\r\n\t\u007f.", Style.PLAIN);

    assertThat(FrameText.row(frame, 0)).isEqualTo("web[2J.");
  }
}
