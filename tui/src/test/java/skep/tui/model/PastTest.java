package skep.tui.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import skep.health.SwarmObjects.ObjectChange;
import skep.tui.SampleLogs;
import skep.tui.SampleRecord;
import skep.tui.SampleShop;
import skep.tui.SampleSwarm;
import skep.tui.SwarmOfSize;
import skep.tui.cells.Area.Size;
import skep.tui.cells.ClickTarget;
import skep.tui.cells.FrameText;
import skep.tui.keys.Key;
import skep.tui.lists.PlotRange;
import skep.tui.lists.Ref;
import skep.tui.lists.TimelineTable;
import skep.tui.screens.DashView;

/// Moving through time, and what the past shows and refuses.
final class PastTest {
  private static final Size SIZE = new Size(120, 40);

  private static DashModel after(String keys) {
    return SampleShop.after(SIZE, keys);
  }

  private static DashModel at(DashModel model, Instant time) {
    return SampleRecord.read(TimeKeys.to(model, time));
  }

  private static String screen(DashModel model) {
    var frame = DashView.draw(model, false);
    return IntStream.range(0, model.size().height())
        .mapToObj(y -> FrameText.row(frame, y))
        .collect(Collectors.joining("\n"));
  }

  private static String minute(String keys) {
    return after(keys).time().at().map(at -> at.toString().substring(5, 16)).orElse("now");
  }

  @Test
  void keys_jump_between_incidents_and_step_by_the_range() {
    assertThat(minute("<")).isEqualTo("01-01T13:40");
    assertThat(minute("< <")).isEqualTo("01-01T11:00");
    assertThat(minute("< < <")).isEqualTo("01-01T03:00");
    assertThat(minute("< < < < >")).isEqualTo("01-01T03:00");
    assertThat(minute("< >")).isEqualTo("01-01T13:40");
    assertThat(minute(",")).isEqualTo("01-01T14:02");
    assertThat(minute("+ ,")).isEqualTo("01-01T13:43");
    assertThat(minute(", .")).isEqualTo("now");
    assertThat(minute("< =")).isEqualTo("now");
    assertThat(minute("< Esc")).isEqualTo("now");
    assertThat(minute("< Enter Esc")).isEqualTo("01-01T13:40");
    assertThat(minute("Shift-Tab j Enter")).isEqualTo("01-01T11:00");
  }

  @Test
  void steps_end_where_the_record_begins() {
    var first = SampleSwarm.pressed(at(after("1"), SampleRecord.BEGIN), ",");
    assertThat(first.time().at()).contains(SampleRecord.BEGIN);
    assertThat(first.echo().text()).isEqualTo("the record begins here");
    assertThat(screen(at(first, SampleRecord.BEGIN.minusSeconds(60))))
        .contains("the record begins at Dec 27 12:00");
  }

  @Test
  void plots_say_which_minute_lacks_a_node() {
    assertThat(screen(at(after("1"), SampleRecord.PARTIAL)))
        .contains("data of n4 missing at 08:01");
    assertThat(screen(at(after("1"), SampleRecord.BURST))).doesNotContain(" lack ");
  }

  @Test
  void the_first_minutes_of_a_node_lack_nothing() {
    var model = after("1");
    var node = model.swarm().objects().nodes().firstEntry().getValue();
    var joined = node.withCreatedAt(SampleRecord.PARTIAL.minusSeconds(20));
    var change = new ObjectChange(300, SampleSwarm.NOW, false, joined, "");

    assertThat(screen(at(SampleSwarm.changed(model, change), SampleRecord.PARTIAL)))
        .contains("REQUESTS")
        .doesNotContain(" lack ");
  }

  @Test
  void the_past_shows_nothing_of_the_present() {
    var model = at(after("1"), SampleRecord.BURST.plusSeconds(130));
    assertThat(screen(model))
        .contains("PAST: 03:00", "2 problems then", "out of memory", "retired", "nginx:1.26")
        .doesNotContain("api:43", "1a2b3c4", "batch", "n7", "https://", "HEALTHY");
    for (var view : View.values()) {
      var place = Place.of(view, view == View.NODE ? Ref.node("n4") : Ref.service("s-web"));
      assertThat(screen(model.withTrail(model.trail().down(place))))
          .as(view.name())
          .contains("PAST: 03:00", "THE PAST")
          .doesNotContain("web.1", "batch", "n7", "uploads", "api_token", "8080");
    }
    assertThat(screen(SampleSwarm.pressed(model, "4"))).contains("not recorded");
  }

  @Test
  void the_problems_of_the_past_are_listed_when_all_is_well_now() {
    assertThat(screen(at(SwarmOfSize.of3(SIZE), SampleRecord.BURST)))
        .contains("─ Problems 1 ─")
        .doesNotContain("now:", "HEALTHY");
  }

  @Test
  void a_minute_without_a_record_is_not_a_minute_without_problems() {
    assertThat(screen(at(after("1"), SampleRecord.GAP)))
        .contains("nothing was recorded in this minute", "state not known")
        .doesNotContain("no problem", "running");
  }

  @Test
  void the_header_names_the_minute_that_has_been_read() {
    var stepped = SampleSwarm.pressed(after("<"), ",");
    assertThat(screen(stepped)).contains("PAST: 13:40");
    assertThat(screen(SampleRecord.read(stepped))).contains("PAST: 13:39");
  }

  @Test
  void a_page_asks_for_the_log_of_its_minute_and_then_follows_again() {
    var page = after("3 / w e b Enter Enter");
    var web = Ref.service("s-web");
    var back = DashUpdate.update(page, new DashEvent.Pressed(new Key("<")));
    var end = Instant.parse("2026-01-01T13:41:00Z");
    var logs =
        new SampleLogs(
            List.of(
                SampleLogs.line(end.minusSeconds(1), "web.1", "in that minute"),
                SampleLogs.line(end, "web.1", "after it")));
    var then = logs.served(back.model());
    assertThat(screen(SampleRecord.read(then)))
        .contains("13:40:59 web.1 │ in that minute")
        .doesNotContain("after it");
    assertThat(logs.requests).noneMatch(request -> request.isFollowing());

    var now = logs.served(SampleSwarm.pressed(then, "="));
    assertThat(now.logs().about()).contains(web);
    assertThat(screen(now)).contains("after it");
  }

  @Test
  void no_key_click_or_command_acts_in_the_past() {
    var random = new Random(1);
    var keys = NothingWritesByAccidentTest.keys();
    for (var start : List.of(SampleSwarm.failing(SIZE), SampleSwarm.withoutQuorum(SIZE))) {
      var demo =
          start.withSettings(
              start
                  .settings()
                  .withContext("demo")
                  .withDemo(new DemoMode(DemoMode.Kind.FIRST_SCREEN, OptionalInt.empty())));
      var model = at(demo, SampleRecord.BURST);
      for (int i = 0; i < 3000; i++) {
        var key = keys.get(random.nextInt(keys.size()));
        var step =
            DashUpdate.update(
                model,
                random.nextBoolean()
                    ? new DashEvent.Pressed(random.nextInt(4) == 0 ? Key.ENTER : key)
                    : new DashEvent.Clicked(new ClickTarget.KeyHint(key.name())));
        assertThat(step.calls())
            .doesNotHaveAnyElementsOfTypes(
                DashCall.Run.class,
                DashCall.Lend.class,
                DashCall.KillNode.class,
                DashCall.ReviveNodes.class);
        assertThat(step.model().popup())
            .isNotInstanceOfAny(Popup.Menu.class, Popup.Confirm.class, Popup.Repair.class);
        model = step.model().time().isPast() ? step.model() : at(demo, SampleRecord.BURST);
      }
    }
    assertThat(after("< : r m Space w e b Enter").echo().text())
        .isEqualTo("not in the past; = returns to now");
  }

  @Test
  void a_window_contains_its_minute() {
    for (var range : PlotRange.values()) {
      for (int minutes = 1; minutes < 30_000; minutes += 7) {
        var at = SampleSwarm.NOW.minus(Duration.ofMinutes(minutes));
        Optional<Instant> end = PlotRange.windowEnd(range.length(), at, SampleSwarm.NOW);
        var until = end.orElse(SampleSwarm.NOW);
        assertThat(at).isBetween(until.minus(range.length()), until);
        assertThat(until).isBeforeOrEqualTo(SampleSwarm.NOW);
      }
    }
  }

  @Test
  void a_paused_screen_is_not_healthy_while_the_swarm_has_problems() {
    var paused = SampleSwarm.pressed(SwarmOfSize.of3(SIZE), "p");
    var broken = SampleSwarm.changed(paused, SampleSwarm.down(5));
    assertThat(screen(paused)).contains("HEALTHY");
    assertThat(screen(broken)).contains("PAUSED", "1 PROBLEM").doesNotContain("HEALTHY");
  }

  @Test
  void the_return_to_now_shows_the_newest_row_of_the_time_line() {
    var now = after("< < < < =");
    int pane = 3;
    var newest = TimelineTable.moments(now.dashRows(), "").getFirst();

    assertThat(Panes.chosen(now.dashRows(), now.here().focused(pane))).contains(newest.ref());
    assertThat(screen(now)).contains("13:40");
  }
}
