package skep.tui.live;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.tui.SampleShop;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.lists.Fetched;
import skep.tui.model.DashCall;
import skep.tui.model.DashEvent;
import skep.tui.model.Place;
import skep.tui.model.Transcript;
import skep.tui.model.View;

/// Input that is not a person's answer to a question on the screen changes nothing.
final class StrayInputTest {
  private static final Size SIZE = new Size(100, 30);

  private final Typist services = new Typist(SampleSwarm.failing(SIZE)).send("3", "/", "pay", "\r");
  private final Typist tasks = new Typist(SampleSwarm.dashboard(SIZE)).send("4");

  @Test
  void a_paste_outside_a_field_does_nothing() {
    var before = services.model;

    assertThat(services.paste("Sent by Ann").model).isEqualTo(before);
    assertThat(services.send("b").paste("y").commands()).isEmpty();
    assertThat(services.send("y").commands()).containsExactly("service rollback --detach pay");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"Sent by Ann", "by", "uy", "stop it", "Edit", "Note: stop pay\n", "arpay\r"})
  void a_paste_without_marks_runs_nothing(String text) {
    assertThat(services.send(text).commands()).isEmpty();
  }

  @Test
  void neither_does_text_that_trickles_in_or_comes_in_parts() {
    services.pause(200);
    "by".chars().forEach(c -> services.arrive(Character.toString(c)).pause(5).handle());
    assertThat(services.commands()).isEmpty();

    assertThat(services.send("y Ann").commands()).isEmpty();
  }

  @Test
  void a_paste_into_a_field_is_one_line_of_text() {
    services.send(":").paste("stop\npay\033\003\n");

    assertThat(services.commands()).isEmpty();
    assertThat(services.send("\r").commands()).containsExactly("stop pay");
  }

  @Test
  void several_lines_without_marks_do_not_run_as_one_command() {
    assertThat(services.send(":", "stop pay\rroll\r").commands()).isEmpty();
  }

  @Test
  void a_rollback_takes_no_answer_before_its_changes_are_shown() {
    var project = new Typist(SampleShop.after(SIZE, ": s t a c k Enter")).send("b", "y");
    assertThat(project.commands()).isEmpty();
    assertThat(project.screen()).contains("loading", "roll back shop?");

    var request = Fetched.Request.Printout.of("shop", "rollback --dry-run");
    project.pause(200).arrive("y").pause(200);
    project.happen(model -> model.withFetched(Fetched.of(request, List.of("api:2 -> api:1"))));
    assertThat(project.handle().commands()).isEmpty();

    assertThat(project.send("y").commands()).containsExactly("rollback -p shop");
  }

  @Test
  void a_name_may_be_pasted_but_a_huge_paste_is_refused() {
    services.send("a", "r").paste("x".repeat(5000));
    assertThat(services.screen()).contains("not pasted");

    assertThat(services.paste("pay\n").send("\r").commands()).containsExactly("service rm pay");
  }

  @Test
  void an_answer_that_overtakes_its_question_leaves_the_question_open() {
    tasks.pause(200).arrive("u").pause(80).arrive("y").pause(80).handle();

    assertThat(tasks.commands()).isEmpty();
    assertThat(tasks.screen()).contains("restart api.1?");
    assertThat(tasks.send("Y").commands()).containsExactly("service restart --detach api.1");
  }

  @Test
  void the_rest_of_yes_is_not_taken_for_keys() {
    tasks.send("u", "y", "e", "s", "\r");

    assertThat(tasks.commands()).containsExactly("service restart --detach api.1");
    assertThat(tasks.model.here().view()).isEqualTo(View.TASKS);
  }

  @Test
  void a_commands_question_takes_no_enter_that_was_typed_before_it() {
    tasks.send(":", "down", "\r", "x").pause(200).arrive("y").pause(80).arrive("\r");
    var asked = new DashEvent.Asked(1, new Transcript.Question("Go on? [y/N] ", false));
    tasks.happen(model -> SampleSwarm.after(model, asked)).handle();

    assertThat(tasks.calls).noneMatch(DashCall.Answer.class::isInstance);
    assertThat(tasks.send("\r").calls).contains(new DashCall.Answer(1, "y"));
  }

  @Test
  void a_window_that_is_too_small_takes_only_the_keys_that_leave() {
    tasks.send("u").happen(model -> model.withSize(new Size(59, 14))).send("y", "s", ":");

    assertThat(tasks.commands()).isEmpty();
    assertThat(tasks.send("q").calls).contains(new DashCall.Quit());
  }

  @Test
  void a_click_selects_a_row_and_the_wheel_moves() {
    int row = tasks.screen().lines().takeWhile(line -> !line.contains("api.3")).toList().size();

    tasks.send("\033[<0;6;%dM\033[<0;6;%<dm".formatted(row + 1));
    assertThat(tasks.screen()).contains("> api.3");

    assertThat(tasks.send("\033[<65;6;6M").screen()).contains("> api.6");
  }

  @Test
  void keys_move_by_words_in_a_field() {
    tasks.send(":", "ls web", "\033[1;3D", "\033[1;5D", "service ", "\033[7~", "\033[8~", "!");

    assertThat(tasks.screen()).contains(":service ls web!");
  }

  @Test
  void the_cursor_goes_to_the_successor_of_a_task_and_stays_there() {
    tasks.send("/", "web.1", "\r", "\033");
    var old = tasks.model.swarm().objects().task("t-web-1").orElseThrow();

    tasks.happen(model -> SampleSwarm.grown(SampleSwarm.replaced(model, old, "next"), "aaa"));

    assertThat(tasks.send("s").commands()).singleElement().asString().contains(" web.1 ");
  }

  @Test
  void the_cursor_of_a_removed_service_takes_a_neighbour_and_stays_there() {
    var list = new Typist(SampleSwarm.dashboard(SIZE)).send("3", "j");
    var batch = list.model.swarm().objects().service("s-batch").orElseThrow();

    list.happen(model -> SampleSwarm.grown(SampleSwarm.removed(model, batch), "aaa"));

    assertThat(list.screen()).contains("> db");
  }

  @Test
  void every_action_is_for_the_marked_rows() {
    tasks.send(" ", " ");

    assertThat(tasks.send("s").screen()).contains("this is for one row");
    assertThat(tasks.send("c").calls).contains(new DashCall.Copy("t-api-1 t-api-2"));
    assertThat(tasks.send("u", "y").commands())
        .containsExactly("service restart --detach api.1 api.2");
  }

  @Test
  void a_filter_unmarks_the_rows_that_it_hides_and_says_so() {
    var list = new Typist(SampleSwarm.dashboard(SIZE)).send("3", " ", "/", "web", "\r");

    assertThat(list.screen()).contains("unmarked 1 row that is hidden");
    assertThat(list.send("a", "p", "y").commands()).containsExactly("service stop --detach web");
  }

  @ParameterizedTest
  @ValueSource(strings = {"%s-%s%s", "%2$s%1$s-%3$s", "%2$s%3$s-%1$s"})
  void long_names_still_differ_and_leave_room_for_the_state(String form) {
    var list = new Typist(SampleSwarm.dashboard(new Size(80, 24)));
    for (var part : List.of("one", "two")) {
      var name = form.formatted(part, "a".repeat(45), "b".repeat(45));
      list.happen(model -> SampleSwarm.grown(model, name));
    }

    assertThat(list.send("3").screen())
        .containsPattern("one.* 1/1 +running")
        .containsPattern("two.* 1/1 +running");
  }

  @Test
  void combining_marks_and_long_lines_are_shown_whole() {
    var text =
        new Place.Text("text", List.of("x\u0301 \u0e19\u0e49\u0e33 " + "y".repeat(300) + " end"));

    tasks.happen(model -> model.withTrail(model.trail().down(Place.of(View.OUTPUT, text))));

    assertThat(tasks.screen()).contains("x\u0301 \u0e19\u0e49\u0e33", " end");
    assertThat(tasks.screen().chars().filter(c -> c == 'y').count()).isGreaterThan(299);
  }
}
