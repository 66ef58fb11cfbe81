package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.tui.SampleSwarm.pressed;

import java.util.List;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.tui.SampleShop;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.cells.FrameText;
import skep.tui.keys.Action;
import skep.tui.keys.Key;
import skep.tui.keys.KeyMap;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.model.Popup;
import skep.tui.screens.DashView;

/// The row that names the views.
final class ViewRowTest {
  private static final Pattern TAB = Pattern.compile("(\\d) \\w+|:\\w+");

  @ParameterizedTest
  @CsvSource({"60, 15", "80, 24", "120, 36"})
  void keys_and_clicks_open_the_view_that_is_named(int width, int height) {
    var size = new Size(width, height);
    var healthy = SampleSwarm.dashboard(size);
    for (var model :
        List.of(
            healthy,
            pressed(healthy, "7"),
            pressed(healthy, "3", "l"),
            SampleShop.after(size, "<"),
            SampleSwarm.withoutQuorum(size))) {
      assertThat(row(model)).contains("overview", "0 more").endsWith("┘");
      for (var tab : TAB.matcher(row(model)).results().toList()) {
        var target = DashView.draw(model, false).clicked(tab.start(), height - 1).orElseThrow();
        var clicked = SampleSwarm.after(model, new DashEvent.Clicked(target));
        var typed =
            tab.group(1) == null
                ? pressed(pressed(model, tab.group().split("")), "Enter")
                : pressed(model, tab.group(1));

        assertThat(typed.popup()).as(tab.group()).isEqualTo(Popup.NONE);
        assertThat(typed.here().view()).as(tab.group()).isEqualTo(clicked.here().view());
        int x = row(clicked).indexOf(tab.group().substring(2));
        assertThat(DashView.draw(clicked, false).isChosen(x, height - 1)).isTrue();
      }
    }
  }

  @Test
  void it_has_the_keys_of_the_user_and_none_while_a_window_takes_them() {
    var model = SampleSwarm.dashboard(new Size(80, 24));
    var actions = new TreeMap<>(model.keys().actions());
    actions.remove(new Key("2"));
    actions.put(new Key("X"), Action.Go.VIEW_2);

    assertThat(row(model.withKeys(new KeyMap(actions, new TreeMap<>()))))
        .contains("X nodes", ":volumes", ":contexts");
    assertThat(row(pressed(model, "i"))).doesNotContain("nodes");
  }

  private static String row(DashModel model) {
    return FrameText.row(DashView.draw(model, false), model.size().height() - 1);
  }
}
