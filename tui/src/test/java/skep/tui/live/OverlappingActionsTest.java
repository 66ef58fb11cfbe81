package skep.tui.live;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.keys.Key;
import skep.tui.model.DashCall;
import skep.tui.model.DashEvent;
import skep.tui.model.DemoMode;
import skep.tui.model.LocalSetup;
import skep.tui.model.Popup;
import skep.tui.model.Transcript;
import skep.tui.resources.LocalProjects;

/// Actions run beside each other, and none leaves the screen unseen.
final class OverlappingActionsTest {
  private static final String SLOW = "bootstrap add ann@host";
  private final Typist dash = new Typist(SampleSwarm.dashboard(new Size(80, 24)));

  @Test
  void an_action_starts_beside_another_whose_failure_stays_until_it_is_read() {
    type(SLOW).send("3", "a", "s", "\025", "9", "\r", "y");
    assertThat(dash.commands()).containsExactly(SLOW, "service scale --detach api=9");
    assertThat(dash.screen()).contains(SLOW + "  running", "api=9  running");

    happen(new DashEvent.Ran(1, 1, "", "error: no route"));
    happen(new DashEvent.Ran(2, 0, "scaled", ""));
    happen(new DashEvent.Ticked(SampleSwarm.NOW.plusSeconds(3600)));

    assertThat(dash.send("2", "m").screen()).contains(SLOW + "  exit 1: error: no route");
    assertThat(dash.send("x").screen()).contains("FAILED: exit 1");
    assertThat(dash.send("\r").screen()).doesNotContain(SLOW);
  }

  @ParameterizedTest
  @CsvSource({
    "service update --force api, scale api=2, service api",
    "restart api.1, service rollback api, service api",
    "up, rollback -p shop, service ",
    "backup -p shop, rollback, service ",
    "bootstrap reboot n4, node drain n4, node n4",
    "bootstrap add a@x, bootstrap add a@y, the hosts",
    "service update --image web:2 api, scale web=2,",
    "service ps api, scale api=2,",
    "scale api=2, service ps api,",
    "node drain n4, node drain n5,"
  })
  void an_action_on_a_busy_object_says_so_first_and_then_does_not_wait(
      String first, String second, String shared) {
    dash.happen(it -> it.withProjects(new LocalProjects(Optional.of("shop"), new TreeMap<>())));
    type(first);
    type(second);

    if (shared != null) {
      assertThat(dash.screen()).contains("Another action is still running on " + shared);
      assertThat(dash.commands()).containsExactly(first);
      dash.send("y");
    }
    assertThat(dash.commands()).containsExactly(first, second);
  }

  @Test
  void the_question_of_a_menu_has_the_warning_while_it_is_true() {
    assertThat(type("scale api=2").send("3", "u").screen())
        .contains("still running on service api");

    happen(new DashEvent.Ran(1, 0, "", ""));

    assertThat(dash.screen()).contains("y do it").doesNotContain("still running");
  }

  @Test
  void a_question_names_an_update_that_goes_on() {
    assertThat(dash.send("3", "u").screen()).contains("api is still being updated");
    assertThat(dash.send("n", "j", "u").screen()).doesNotContain("still being updated");
  }

  @Test
  void the_editor_of_a_busy_service_opens_after_a_warning() {
    assertThat(type("scale api=2").send("3", "E").screen()).contains("another action");
    assertThat(dash.send("E").commands())
        .containsExactly("scale api=2", "service edit --detach api");
  }

  @Test
  void an_answer_and_a_stop_reach_only_the_command_whose_window_is_open() {
    type(SLOW);
    type("down");
    happen(new DashEvent.Asked(2, new Transcript.Question("Remove it? ", false)));
    dash.send("n");
    happen(new DashEvent.Asked(1, new Transcript.Question("Add it? ", false)));
    assertThat(dash.screen()).contains("Remove it?", SLOW + "  waits").doesNotContain("Add it?");

    assertThat(dash.send("\r", "\t").screen()).contains("Add it?");

    assertThat(dash.send("\003").calls)
        .filteredOn(it -> it instanceof DashCall.Answer || it instanceof DashCall.Stop)
        .containsExactly(new DashCall.Answer(2, "n"), new DashCall.Stop(1));
  }

  @Test
  void after_a_switch_an_action_names_its_swarm_and_overlaps_with_nothing() {
    dash.happen(it -> it.withSetup(inContext("prod")));
    type("down");
    type("use staging");
    dash.happen(it -> it.withSetup(inContext("staging")));
    happen(new DashEvent.Switched(new DashEvent.Ran(2, 0, "", ""), "staging", "", DemoMode.NONE));

    assertThat(type("down").commands()).containsExactly("down", "use staging", "down");
    assertThat(dash.screen())
        .contains("$ skep --context prod down  running", "$ skep down  running");
    assertThat(dash.send("y").calls).contains(new DashCall.Copy("skep --context staging down"));
  }

  private static LocalSetup inContext(String name) {
    return new LocalSetup(true, true, List.of(), "skep --context " + name);
  }

  @Test
  void the_footer_returns_to_the_running_command_after_a_shell() {
    var shell = type(SLOW).send("3", "s").commands().getLast();

    happen(new DashEvent.Returned(shell, 0, ""));

    assertThat(dash.screen()).contains(SLOW + "  running").doesNotContain("exec");
  }

  @Test
  void output_is_not_replaced_by_the_result_of_another_command() {
    type("swarm join-token --rotate worker");
    type(SLOW);
    happen(new DashEvent.Ran(1, 0, "rotated\nthe new token\n", ""));
    happen(new DashEvent.Ran(2, 0, "", ""));

    assertThat(dash.send("x").screen()).contains("the new token");
  }

  @Test
  void many_commands_are_counted_and_leaving_asks() {
    for (int i = 0; i < 9; i++) {
      type("image push app" + i);
    }

    assertThat(dash.screen()).contains("6 more commands");
    assertThat(type("q").model.popup()).isEqualTo(new Popup.Leave(new DashCall.Quit()));
  }

  @Test
  void no_action_goes_on_unseen_after_the_dashboard_is_left() {
    assertThat(type(SLOW).send("\003", "\003").screen())
        .contains("This stops the running", "on the hosts may go on")
        .doesNotContain("once more");

    assertThat(dash.send("y").calls).containsSubsequence(new DashCall.Stop(1), new DashCall.Quit());
  }

  @ParameterizedTest
  @CsvSource({
    "NONE, 80, F2",
    "NONE, 40, F2",
    "NONE, 40, q",
    "FIRST_SCREEN, 80, F2",
    "FIRST_SCREEN, 80, P"
  })
  void every_key_that_leaves_asks_while_a_command_runs(DemoMode.Kind kind, int width, String key) {
    var demo = new DemoMode(kind, OptionalInt.empty());
    type(SLOW).happen(model -> model.withSettings(model.settings().withDemo(demo)));
    happen(new DashEvent.Resized(new Size(width, 24)));

    happen(new DashEvent.Pressed(new Key(key)));
    assertThat(dash.calls).doesNotContain(new DashCall.Quit(), new DashCall.ToPrompt());
    assertThat(dash.screen()).contains("running commands");
    assertThat(dash.send("y").calls)
        .containsSubsequence(
            new DashCall.Stop(1), key.equals("q") ? new DashCall.Quit() : new DashCall.ToPrompt());
  }

  @Test
  void only_a_command_that_the_user_has_stopped_leaves_without_being_read() {
    type("service ps api");
    type("exec db dump");
    type(SLOW).send("x", "\003");
    happen(new DashEvent.Ran(1, 5, "", "error: timed out"));
    happen(new DashEvent.Ran(2, 130, "", ""));
    happen(new DashEvent.Ran(3, 130, "", ""));
    assertThat(dash.screen()).contains(SLOW + "  stopped");

    assertThat(dash.send("m").screen()).contains("timed out", "exit 130").doesNotContain(SLOW);
  }

  @Test
  void the_output_key_prefers_a_running_command_to_a_plain_success() {
    type(SLOW);
    type("scale api=2");
    happen(new DashEvent.Ran(2, 0, "", ""));

    assertThat(dash.send("x").model.openRun()).map(Transcript::command).contains(SLOW);
  }

  private Typist type(String line) {
    return dash.send(":", line, "\r");
  }

  private void happen(DashEvent event) {
    dash.happen(model -> SampleSwarm.after(model, event));
  }
}
