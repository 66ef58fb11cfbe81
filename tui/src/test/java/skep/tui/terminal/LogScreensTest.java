package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.tui.SampleLogs;
import skep.tui.SampleRecord;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.cells.Frame;
import skep.tui.cells.FrameText;
import skep.tui.cells.Style;
import skep.tui.model.DashModel;
import skep.tui.model.Place;
import skep.tui.model.View;
import skep.tui.screens.DashView;

/// The log of a project, with lines of nginx, PostgreSQL, Java and Node.js.
final class LogScreensTest {
  static List<Size> sizes() {
    return List.of(new Size(80, 24), new Size(120, 36));
  }

  static DashModel after(Size size, String keys) {
    var logs = new SampleLogs(SampleLogs.ofShop());
    var start = SampleRecord.read(SampleSwarm.dashboard(size));
    var model = start.withTrail(start.trail().down(Place.of(View.STACKS)));
    for (var key : keys.split(" ", -1)) {
      model = logs.served(SampleSwarm.pressed(model, key));
    }
    return model;
  }

  @ParameterizedTest
  @MethodSource("sizes")
  void a_project_has_one_log(Size size) {
    var suffix = "-%dx%d".formatted(size.width(), size.height());
    Golden.check("logs-project" + suffix, after(size, "l"));
    Golden.check("logs-errors" + suffix, after(size, "l ! W / P S Q L Enter"));
  }

  @Test
  void services_have_different_colours_and_the_tasks_of_one_have_the_same() {
    var frame = DashView.draw(after(new Size(120, 36), "l"), false);
    var styles = new TreeMap<String, Set<Style>>();
    var rows = FrameText.of(frame).lines().toList();
    for (int y = 0; y < rows.size(); y++) {
      if (rows.get(y).matches("│ \\w+\\.\\d +│.*")) {
        var service = rows.get(y).substring(2, rows.get(y).indexOf('.'));
        styles.computeIfAbsent(service, _ -> new TreeSet<>()).add(frame.style(2, y));
      }
    }

    assertThat(styles.values()).hasSize(3).allMatch(own -> own.size() == 1).doesNotHaveDuplicates();
  }

  @Test
  void every_colour_of_a_log_can_be_read() {
    for (var style : EnumSet.range(Style.RED, Style.PINK)) {
      var frame = new Frame(new Size(1, 1), false);
      frame.put(0, 0, "x", style);
      Contrast.check("colours", frame);
    }
  }
}
