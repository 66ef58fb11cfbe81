package skep.tui.model;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.tui.SampleSwarm.pressed;

import java.util.List;
import org.junit.jupiter.api.Test;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.keys.Key;

/// What a command has printed does not take the screen from a person who has moved on.
final class CommandOutputTest {
  private static final String LINES = "NAME  STATE\nm1    ready\n";
  private final DashModel map = pressed(SampleSwarm.dashboard(new Size(100, 30)), "9");

  @Test
  void what_only_reads_is_shown_to_a_person_who_waits_for_it() {
    var model = ran(typed("node ls"), 0, LINES, "");

    assertThat(model.here().view()).isEqualTo(View.OUTPUT);
    assertThat(model.here().text().lines()).containsExactly("NAME  STATE", "m1    ready");
  }

  @Test
  void it_waits_for_a_person_who_has_pressed_a_key_since() {
    var model = ran(pressed(typed("node ls"), "j"), 0, LINES, "");

    assertThat(model.here().view()).isEqualTo(View.MAP);
    assertThat(pressed(model, "x").here().view()).isEqualTo(View.OUTPUT);
  }

  @Test
  void a_command_with_several_lines_of_output_ends_with_done() {
    var line = "bootstrap add ann@host";
    var model = ran(typed(line), 0, "inspecting 1 host\n3 changes\n", "");

    assertThat(model.echo().text()).isEqualTo("done");
  }

  @Test
  void it_waits_when_it_has_taken_long() {
    var later = SampleSwarm.NOW.plusSeconds(20);
    var model = SampleSwarm.after(typed("node ls"), new DashEvent.Ticked(later));

    assertThat(ran(model, 0, LINES, "").here().view()).isEqualTo(View.MAP);
  }

  @Test
  void a_warning_beside_a_change_is_one_line() {
    var line = "service scale web=9";
    var model = ran(typed(line), 0, "web scaled to 9\n", "warning: 2 tasks fit nowhere\n");

    assertThat(model.here().view()).isEqualTo(View.MAP);
    assertThat(model.echo().text()).isEqualTo("warning: 2 tasks fit nowhere");
    assertThat(pressed(model, "x").here().text().lines())
        .containsExactly("web scaled to 9", "", "warning: 2 tasks fit nowhere");
  }

  @Test
  void f2_closes_the_dashboard_also_over_a_dialog() {
    for (var key : List.of("j", ":", "/", "?", "a", ",")) {
      var step = DashUpdate.update(pressed(map, key), new DashEvent.Pressed(new Key("F2")));

      assertThat(step.calls()).as(key).containsExactly(new DashCall.ToPrompt());
    }
  }

  @Test
  void f2_asks_before_it_stops_a_running_command() {
    var step = DashUpdate.update(typed("up"), new DashEvent.Pressed(new Key("F2")));

    assertThat(step.calls()).isEmpty();
    assertThat(step.model().popup()).isEqualTo(new Popup.Leave(new DashCall.ToPrompt()));
  }

  private DashModel typed(String line) {
    var model = pressed(map, ":");
    for (int i = 0; i < line.length(); i++) {
      model = pressed(model, Key.of(line.charAt(i)).name());
    }
    return pressed(model, "Enter");
  }

  private static DashModel ran(DashModel model, int exit, String out, String err) {
    return SampleSwarm.after(model, new DashEvent.Ran(1, exit, out, err));
  }
}
