package skep.tui.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.client.RouteInfo;
import skep.model.ModelJson;
import skep.tui.SampleShop;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.cells.FrameText;
import skep.tui.cells.Style;
import skep.tui.keys.Key;
import skep.tui.lists.Ref;
import skep.tui.logs.ErrorLines;
import skep.tui.resources.LocalProjects;
import skep.tui.screens.DashView;

/// What the dashboard shows beside a project's rows, and for how long.
final class ProjectKeysTest {
  private static final Size SMALL = new Size(80, 24);
  private static final Size WIDE = new Size(120, 36);

  private static String screen(DashModel model) {
    var frame = DashView.draw(model, false);
    return IntStream.range(0, frame.size().height())
        .mapToObj(y -> FrameText.row(frame, y))
        .collect(Collectors.joining("\n"));
  }

  private static DashModel typed(DashModel model, String text) {
    var after = model;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      after = SampleSwarm.after(after, new DashEvent.Pressed(c == '\n' ? Key.ENTER : Key.of(c)));
    }
    return after;
  }

  private static DashModel later(DashModel model, Duration time) {
    return SampleSwarm.after(model, new DashEvent.Ticked(model.now().plus(time)));
  }

  @Test
  void a_wide_terminal_follows_the_log_of_the_row_until_a_key_hides_it() {
    var project = SampleShop.after(WIDE, ": s t a c k Enter");
    assertThat(project.logs().subject().orElseThrow().ids())
        .containsExactly("s-api", "s-db", "s-web");
    assertThat(screen(project)).contains("Log of shop").doesNotContain("no lines yet");

    var service = SampleSwarm.pressed(project, "Enter");
    var passed = SampleSwarm.pressed(service, "j").logs().stream().orElseThrow();
    assertThat(passed.subject().about()).isEqualTo(Ref.service("s-db"));
    assertThat(passed.isDelayed()).isTrue();
    var opened = SampleSwarm.pressed(service, "l").logs().stream().orElseThrow();
    assertThat(opened.subject().about()).isEqualTo(Ref.service("s-api"));
    assertThat(opened.isDelayed()).isFalse();

    var hidden = DashUpdate.update(service, new DashEvent.Pressed(new Key("_")));
    assertThat(hidden.calls()).containsExactly(new DashCall.ReadLogs(List.of()));
    assertThat(screen(hidden.model())).doesNotContain("Log of");
    assertThat(SampleShop.after(SMALL, "3").logs().about()).isEmpty();
  }

  @Test
  void lines_that_differ_in_numbers_and_ids_are_one_error() {
    var lines =
        List.of(
            "ERROR cache is cold",
            "ERROR cache is cold",
            "12:00:01 error: order 7 (a1b2-ffff) has no column price",
            "GET / 500 12",
            "GET / 500 12",
            "GET / 500 12",
            "GET / 500 12",
            "12:00:02 error: order 18 (9c9c-0abc) has no column price",
            "12:00:03 error: order 9 (dead-77aa) has no column price",
            "GET /errors.html 200 1500");

    assertThat(ErrorLines.commonest(lines)).startsWith("12:00:03 error");
    assertThat(ErrorLines.commonest(List.of("GET / 500 12", "GET / 200 1")))
        .isEqualTo("GET / 500 12");
    assertThat(ErrorLines.commonest(List.of("listening on 5000"))).isEmpty();
  }

  @Test
  void a_failing_route_shows_its_error_line_and_reads_it_again() {
    var routes =
        ModelJson.readList(
            RouteInfo.class,
            """
            [{"Route":"shop.test","ServiceID":"s-db","Service":"db","TargetPort":80,"Tls":"",
              "State":"failing","Worse":true,"ErrorsPerSecond":1,"Notes":["38% of the requests got 500"]}]
            """);
    var failing = SampleSwarm.withNews(SampleSwarm.dashboard(SMALL), SampleSwarm.observed(routes));

    var read =
        SampleSwarm.after(failing, new DashEvent.LastWords("s-db", "error: no column price"));

    assertThat(screen(read)).containsSubsequence("got 500", "\"error: no column price\"");
    assertThat(screen(typed(read, ":stack\n\n"))).contains("db logs \"error: no column price\"");
    assertThat(screen(typed(read, "5"))).contains("shop.test");
    assertThat(DashUpdate.update(read, new DashEvent.Ticked(read.now().plusSeconds(20))).calls())
        .containsExactly(new DashCall.ReadErrorLine("s-db"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "env set -p shop A=hunter2",
        "env set --project-name=shop 'A=a hunter2' B=hunter2",
        "env set A='hunter2 B=1' && ps",
        "--context=prod env set =hunter2"
      })
  void the_value_of_a_variable_leaves_the_screen_with_enter(String line) {
    var start = SampleSwarm.dashboard(WIDE);
    var running = typed(start, ":" + line + "\n");
    var repeated = typed(running, ":" + line + "\n");
    var failed = SampleSwarm.after(repeated, new DashEvent.Ran(1, 1, "a\nb", "error: no"));
    var refused =
        typed(start.withSettings(start.settings().withIsReadOnly(true)), ":" + line + "\n");

    assertThat(running.runs().all().getLast().command()).isEqualTo(line);
    assertThat(failed.history()).isEmpty();
    for (var model :
        List.of(running, typed(running, "x"), repeated, failed, typed(failed, "x"), refused)) {
      assertThat(screen(model)).doesNotContain("hunter2");
    }
  }

  @Test
  void an_old_failure_leaves_once_it_was_read() {
    var running =
        later(typed(SampleSwarm.dashboard(SMALL), ":node rm n9\n"), Duration.ofMinutes(9));
    assertThat(screen(running)).contains("running ...");
    var failed = SampleSwarm.after(running, new DashEvent.Ran(1, 3, "", "error: no n9"));
    assertThat(later(failed, Duration.ofMinutes(1)).echo().style()).isEqualTo(Style.BAD);

    var old = later(typed(failed, "xq"), Duration.ofMinutes(3));

    assertThat(screen(old)).doesNotContain("n9");
    assertThat(screen(typed(old, "x"))).contains("error: no n9");
  }

  @Test
  void q_on_the_opening_page_asks_to_leave() {
    var found =
        new DashEvent.ProjectsFound(new LocalProjects(Optional.of("shop"), new TreeMap<>()));
    var page = SampleSwarm.after(SampleSwarm.dashboard(SMALL), found);

    assertThat(typed(page, "q").popup()).isInstanceOf(Popup.Leave.class);
    assertThat(SampleSwarm.pressed(page, "Esc").here().view()).isEqualTo(View.OVERVIEW);
  }

  @Test
  void a_service_s_menu_leads_to_the_releases_of_its_project() {
    assertThat(screen(SampleShop.after(WIDE, "3 a o l")))
        .contains("Releases 3", "rollback to 1 \"Show prices with tax\"");
  }

  @Test
  void the_page_shows_the_newest_release_after_a_visit_to_an_older_one() {
    var page = ": s t a c k Enter Enter";

    assertThat(screen(SampleShop.after(SMALL, page + " Tab G Tab")))
        .isEqualTo(screen(SampleShop.after(SMALL, page)));
  }
}
