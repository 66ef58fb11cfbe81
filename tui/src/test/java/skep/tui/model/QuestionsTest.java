package skep.tui.model;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.tui.SampleSwarm.after;
import static skep.tui.SampleSwarm.pressed;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.SwarmStatus;
import skep.model.ModelJson;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.cells.FrameText;
import skep.tui.cells.Style;
import skep.tui.keys.Key;
import skep.tui.model.Transcript.Question;
import skep.tui.screens.DashView;

/// A command asks in the dashboard, and its result is never better than the truth.
final class QuestionsTest {
  private static final String LINE = "volume promote data";
  private final DashModel idle = SampleSwarm.dashboard(new Size(80, 24));
  private final DashModel running = pressed(typed(idle, ":" + LINE), "Enter");

  @Test
  void the_question_has_its_text_and_gets_what_is_typed() {
    var model = asked(printed(running, "LOST: a row"), "Keys:\n  SHA256:ab\nTheirs? [y/N] ", false);

    assertThat(screen(model)).containsSubsequence(LINE, "LOST: a row", "SHA256:ab", "Theirs?");
    assertThat(calls(model, "y")).isEmpty();
    assertThat(calls(typed(model, "yes"), "Enter")).containsExactly(new DashCall.Answer(1, "yes"));
    assertThat(calls(model, "Enter")).containsExactly(new DashCall.Answer(1, ""));
    assertThat(calls(typed(model, "y"), "Esc")).containsExactly(new DashCall.Stop(1));
    assertThat(calls(model, "Ctrl-C")).containsExactly(new DashCall.Stop(1));
  }

  @Test
  void a_secret_is_neither_shown_nor_kept_and_early_keys_reach_no_view() {
    var model = typed(asked(running, "Password: ", true), "hunter2");
    assertThat(screen(model)).doesNotContain("hunter2");
    assertThat(calls(model, "Enter")).containsExactly(new DashCall.Answer(1, "hunter2"));

    var answered = pressed(model, "Enter");
    assertThat(answered.toString()).doesNotContain("hunter2");
    assertThat(pressed(typed(answered, "qy"), "Enter")).isEqualTo(answered);
  }

  @Test
  void a_question_does_not_take_the_keys_of_a_user_who_has_moved_on() {
    var model = asked(pressed(running, "2"), "Go on? [y/N] ", false);

    assertThat(model.popup()).isEqualTo(Popup.NONE);
    assertThat(screen(model)).contains("waits for your answer", "x ANSWER");
    assertThat(screen(pressed(model, "x"))).contains("Go on? [y/N]");
  }

  @Test
  void all_of_a_long_text_can_be_read_above_the_question() {
    var lines = IntStream.range(0, 60).mapToObj(i -> "row " + i + ".").toArray(String[]::new);
    var model = asked(printed(running, lines), "Go on? ", false);

    assertThat(screen(model)).contains("row 59.", "Go on?", "lines above").doesNotContain("row 0.");
    for (int page = 0; page < 9; page++) {
      model = pressed(model, "PageUp");
    }
    assertThat(screen(model)).contains("row 0.", "row 9.", "Go on?");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          9   | ''         | It continues on n1.;error: not confirmed;hint: x | exit 9: error: not confirmed
          1   | web        | Error response from daemon: no | exit 1: Error response from daemon: no
          1   | web is up  | ''                             | exit 1: failed
          8   | ''         | n2 has joined                  | exit 8: failed
          130 | ''         | It continues on n1.            | exit 130: failed
          0   | web        | error: no such node            | error: no such node
          """)
  void a_failure_never_reads_like_success(int exit, String out, String err, String shown) {
    var model = after(running, new DashEvent.Ran(1, exit, out, err.replace(';', '\n')));

    assertThat(model.echo().text()).isEqualTo(shown);
    assertThat(model.echo().style()).isIn(Style.BAD, Style.WARN);
    assertThat(pressed(model, "x").here().text().lines()).isNotEmpty();
  }

  @Test
  void read_only_mode_also_holds_for_what_was_begun_before_it() {
    var locked = pressed(running, "Ctrl-R");
    var question = typed(pressed(asked(locked, "Go on? [y/N] ", false), "x"), "y");

    assertThat(calls(question, "Enter")).isEmpty();
    assertThat(calls(question, "Esc")).containsExactly(new DashCall.Stop(1));
  }

  @Test
  void a_question_about_many_rows_counts_its_commands_and_keeps_its_answers_in_sight() {
    var many = idle;
    for (int number = 0; number < 25; number++) {
      many = SampleSwarm.grown(many, "extra" + number);
    }

    assertThat(screen(pressed(many, "3", "Space", "End", "Ctrl-Space", "u")))
        .containsPattern("of \\d\\d commands in all")
        .contains("y do it");
  }

  @Test
  void an_action_on_several_objects_ends_at_its_first_failure() {
    assertThat(calls(pressed(idle, "2", "Space", "Space", "a", "p"), "y"))
        .containsExactly(
            new DashCall.Run(
                1, "node update --availability pause m1 && node update --availability pause m2"));
  }

  @Test
  void a_recovery_cannot_be_started_from_a_read_only_dashboard() {
    var locked = idle.withSettings(idle.settings().withIsReadOnly(true));

    assertThat(calls(typed(locked, ":swarm recover"), "Enter")).isEmpty();
    assertThat(calls(typed(locked, ":swarm recover --dry-run"), "Enter")).hasSize(1);
  }

  @Test
  void a_recovery_asks_for_the_name_in_the_header_and_shows_its_output() {
    var lost = SampleSwarm.withoutQuorum(new Size(80, 24));
    var asked = pressed(lost.withSettings(lost.settings().withContext("prod")), "3");

    assertThat(screen(asked)).contains("Type prod");
    assertThat(calls(typed(asked, "prod"), "Enter"))
        .containsExactly(new DashCall.Run(1, "swarm recover --from m1 --confirm prod"));
    assertThat(pressed(typed(asked, "prod"), "Enter").popup()).isEqualTo(Popup.CommandWindow.of(1));
    assertThat(pressed(lost, "2", "y").popup()).isEqualTo(Popup.CommandWindow.of(1));
  }

  @Test
  void no_recovery_is_offered_while_other_managers_have_a_leader() {
    var size = new Size(80, 24);
    var lost = ModelJson.write(SampleSwarm.withoutQuorum(size).swarm().status().orElseThrow());
    var json = lost.replaceFirst("(\"Hostname\":\"m2\".*?)voter", "$1leader");
    var model = SampleSwarm.dashboard(size, ModelJson.read(SwarmStatus.class, json));

    assertThat(screen(model))
        .contains("m2 leads a majority")
        .doesNotContain("recover", "Nothing is scheduled");
  }

  @Test
  void advice_opens_unless_the_user_has_moved_on() {
    var done = new DashEvent.Ran(1, 0, "done\nNext: skep up\n", "");

    assertThat(screen(after(running, done))).contains("Next: skep up");
    assertThat(screen(after(pressed(running, "2"), done))).doesNotContain("Next: skep up");
  }

  @Test
  void without_a_quorum_nothing_is_said_to_answer_and_lost_services_are_named() {
    var lost = SampleSwarm.withoutQuorum(new Size(120, 36));

    assertThat(lost.swarm().servicesOutOfReach()).isNotEmpty();
    assertThat(screen(lost)).contains("PROBABLY DOWN").doesNotContain("ports answer");
  }

  private static DashModel printed(DashModel model, String... lines) {
    return after(model, new DashEvent.Printed(1, List.of(lines)));
  }

  private static DashModel asked(DashModel model, String prompt, boolean isSecret) {
    return after(model, new DashEvent.Asked(1, new Question(prompt, isSecret)));
  }

  private static DashModel typed(DashModel model, String text) {
    return pressed(model, text.chars().mapToObj(c -> Key.of(c).name()).toArray(String[]::new));
  }

  private static List<DashCall> calls(DashModel model, String key) {
    return DashUpdate.update(model, new DashEvent.Pressed(new Key(key))).calls();
  }

  private static String screen(DashModel model) {
    var frame = DashView.draw(model, false);
    return IntStream.range(0, frame.size().height())
        .mapToObj(y -> FrameText.row(frame, y))
        .collect(joining("\n"));
  }
}
