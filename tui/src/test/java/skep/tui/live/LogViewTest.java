package skep.tui.live;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import skep.health.TaskHealth;
import skep.protocol.LogLine;
import skep.tui.SampleLogs;
import skep.tui.SampleRecord;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.cells.FrameText;
import skep.tui.logs.LogMarks;
import skep.tui.logs.LogWindow;
import skep.tui.model.DashCall;
import skep.tui.model.DashEvent;
import skep.tui.model.TimeKeys;
import skep.tui.screens.DashView;

/// The log view, driven by the bytes that a terminal sends.
final class LogViewTest {
  private static final String PAGE_UP = "\033[5~";
  private static final String PAGE_DOWN = "\033[6~";
  private static final String ESC = "\033";
  private static final Instant START = SampleSwarm.NOW.minusSeconds(600);
  private static final Pattern NUMBER = Pattern.compile("│ line (\\d+)");

  /// Rows of the log at 80 x 24.
  private static final int ROWS = 16;

  private final SampleLogs logs = new SampleLogs(List.of());
  private final Typist dash =
      new Typist(SampleRecord.read(SampleSwarm.dashboard(new Size(80, 24))));

  /// Two tasks take turns, with a line every 10 ms.
  private static List<LogLine> numbered(int from, int to) {
    return IntStream.range(from, to)
        .mapToObj(
            i -> SampleLogs.line(START.plusMillis(10L * i), "web." + (1 + i % 2), "line " + i))
        .toList();
  }

  private void open(List<LogLine> lines) {
    logs.lines.addAll(lines);
    send("3", "/", "web", "\r", "l");
  }

  private void send(String... blocks) {
    for (var block : blocks) {
      dash.send(block).happen(logs::served);
    }
  }

  private void write(List<LogLine> lines) {
    logs.write(lines);
    dash.happen(logs::served);
  }

  private List<Integer> shown() {
    return NUMBER.matcher(dash.screen()).results().map(it -> Integer.valueOf(it.group(1))).toList();
  }

  private static List<Integer> page(int first) {
    return IntStream.range(first, first + ROWS).boxed().toList();
  }

  private String current() {
    return dash.model.logs().current().orElseThrow().text();
  }

  private List<String> rows() {
    return dash.screen().lines().skip(3).limit(ROWS).toList();
  }

  @Test
  void ctrl_y_moves_up_as_in_less() {
    open(numbered(0, 400));
    send(PAGE_UP);

    for (int i = 0; i < ROWS; i++) {
      send("\031");
    }

    assertThat(shown().getFirst()).isLessThan(400 - 2 * ROWS);
    assertThat(dash.calls).noneMatch(DashCall.Copy.class::isInstance);
  }

  @Test
  void nothing_moves_until_the_user_follows_again() {
    open(numbered(0, 400));
    write(numbered(400, 12_000));
    send(PAGE_UP);
    assertThat(shown()).isEqualTo(page(12_000 - 2 * ROWS));

    write(numbered(12_000, 37_000));
    assertThat(shown()).isEqualTo(page(12_000 - 2 * ROWS));
    assertThat(dash.screen()).contains("25000 new lines");
    assertThat(dash.model.logs().window().lines()).hasSizeLessThanOrEqualTo(LogWindow.LINES);

    send("f");
    assertThat(shown()).isEqualTo(page(37_000 - ROWS));
    assertThat(dash.screen()).contains("following").doesNotContain("new lines");
  }

  @Test
  void a_paused_screen_holds_the_log() {
    open(numbered(0, 400));
    send("p");
    write(numbered(400, 15_000));
    assertThat(shown()).isEqualTo(page(400 - ROWS));
    assertThat(dash.screen()).contains("paused  14600 new lines");

    send("p");
    assertThat(shown()).isEqualTo(page(15_000 - ROWS));
  }

  @Test
  void pages_go_through_a_log_that_is_larger_than_the_memory() {
    open(numbered(0, 12_000));
    dash.happen(model -> SampleSwarm.after(model, new DashEvent.Resized(new Size(60, 138))));
    int first = 12_000 - 130;
    for (; first >= 130; first -= 130) {
      assertThat(shown()).hasSize(130).startsWith(first).endsWith(first + 129);
      send(PAGE_UP);
    }
    for (; first + 130 < 12_000; first += 130) {
      assertThat(shown()).hasSize(130).startsWith(first).endsWith(first + 129);
      send(PAGE_DOWN);
    }
    send(PAGE_DOWN);
    write(numbered(12_000, 12_001));
    assertThat(shown()).endsWith(11_999, 12_000);
  }

  @Test
  void huge_lines_take_a_fixed_amount_of_memory() {
    open(numbered(0, 1));
    var huge = "x".repeat(50_000);
    write(
        IntStream.range(1, 400)
            .mapToObj(i -> SampleLogs.line(START.plusSeconds(i), "web.1", huge))
            .toList());

    assertThat(dash.model.logs().window().lines()).hasSizeBetween(100, 200);
  }

  @Test
  void g_shows_a_full_first_page() {
    open(numbered(0, 3000));
    send("g");

    assertThat(rows().getFirst()).contains("no earlier lines are kept");
    assertThat(rows()).allMatch(row -> row.contains("line") || row.contains("---"));
    assertThat(shown()).startsWith(0, 1, 2);
  }

  @Test
  void the_last_lines_of_a_quiet_task_hide_no_hole_in_those_of_a_busy_one() {
    logs.lines.add(SampleLogs.line(START.minusSeconds(1), "web.3", "quiet"));
    open(numbered(0, 1000));
    for (int i = 0; i < 30; i++) {
      send(PAGE_UP);
    }

    assertThat(shown()).isEqualTo(page(1000 - 31 * ROWS));
  }

  @Test
  void the_wheel_moves_the_page_and_a_click_chooses_a_line() {
    open(numbered(0, 400));
    send("\033[<64;9;9M");
    assertThat(shown()).isEqualTo(page(400 - ROWS - 3));

    send("\033[<0;20;4M");
    assertThat(current()).isEqualTo("line " + (400 - ROWS - 3));
    send(" ", " ");
    assertThat(dash.screen()).contains("following");
  }

  @Test
  void a_match_stands_in_the_middle_also_if_it_has_to_be_loaded() {
    open(numbered(0, 5000));
    send("/", "line (4900|77)$", "\r");
    assertThat(shown()).isEqualTo(page(4900 - ROWS / 2));

    send("N");
    assertThat(shown()).isEqualTo(page(77 - ROWS / 2));
    send("N");
    assertThat(dash.screen()).contains("no earlier match");
    send("n");
    assertThat(current()).isEqualTo("line 4900");
  }

  @Test
  void a_match_at_the_end_of_a_long_line_is_scrolled_into_sight() {
    open(List.of(SampleLogs.line(START, "web.1", "a".repeat(300) + " needle")));
    assertThat(dash.screen()).doesNotContain("aaa needle");

    send("/", "needle", "\r");
    assertThat(dash.screen()).contains("aaa needle");
  }

  @Test
  void a_filter_reaches_back_and_the_cursor_stays_when_it_ends() {
    open(numbered(0, 5000));
    send("&");
    dash.paste("line \\d000$\n");
    send("\r");
    assertThat(shown()).containsExactly(1000, 2000, 3000, 4000);

    send("#");
    assertThat(shown()).endsWith(3003, 3997, 3998, 3999, 4000, 4001, 4002, 4003);
    send("#", "#", "/", "2000", "\r", ESC, ESC);
    assertThat(current()).isEqualTo("line 2000");
    assertThat(shown()).hasSize(ROWS).contains(2001);

    send("&", "![1-9]$", "\r");
    assertThat(shown()).contains(2000, 2010).allMatch(number -> number % 10 == 0);
    send("&", "(", "\r");
    assertThat(dash.screen()).contains("is not a regular");
  }

  @Test
  void one_key_shows_errors_with_their_traces_and_one_a_single_task() {
    open(SampleLogs.ofShop());
    send("!");
    assertThat(dash.screen())
        .contains(
            "DETAIL:",
            "STATEMENT:",
            "PSQLException",
            "OrderStore.add",
            "41 more",
            "[error]",
            "retrying")
        .doesNotContain("checkpoint", "14:02:03", "14:02:11", "order accepted", "14:02:19");

    send("/", "PSQL", "\r", "*");
    assertThat(dash.screen())
        .contains("only api.1, warnings and errors", "41 more")
        .doesNotContain("db.1", "api.2");
  }

  @Test
  void enter_shows_a_whole_line_and_the_log_keeps_its_place() {
    open(SampleLogs.ofShop());
    send("/", "payment", "\r", "\r");
    assertThat(dash.screen()).contains("line of api.2 on m1", "│ err.type: Error", "at pay (/app");

    send(ESC);
    assertThat(current()).startsWith("ERROR payment failed");
  }

  @Test
  void an_incident_opens_the_log_of_a_removed_task_at_its_crash() {
    var crash = Instant.parse("2026-01-01T13:40:00Z");
    logs.removed.add("old");
    logs.lines.add(
        SampleLogs.line(crash.minusSeconds(2), "web.1", "old", true, "FATAL out of memory"));
    logs.lines.addAll(numbered(0, 1000));
    send("\033[Z", "/", "exits with 137", "\r", "l");

    assertThat(
            rows()
                .get(
                    rows()
                            .indexOf(
                                rows().stream()
                                    .filter(row -> row.contains("FATAL"))
                                    .findFirst()
                                    .orElseThrow())
                        + 1))
        .contains("13:40:00 --- web: task failed: exits with 137, 3 times until 13:42");
    assertThat(current()).contains("task failed");
    assertThat(dash.screen()).contains("web: service updated");
  }

  @Test
  void a_crash_and_a_restart_stand_between_the_lines() {
    dash.happen(model -> SampleRecord.read(SampleSwarm.failing(model.size())));
    var failed =
        dash.model.dashRows().tasks().stream()
            .filter(TaskHealth::isFailed)
            .findFirst()
            .orElseThrow();
    var next = failed.task().withId("t-next").withCreatedAt(SampleSwarm.NOW);
    dash.happen(model -> SampleSwarm.changed(model, SampleSwarm.change(300, next)));
    var time = failed.task().status().timestamp();
    logs.lines.add(SampleLogs.line(time.minusMillis(1), failed.name(), "last words"));
    logs.lines.add(SampleLogs.line(time.plusMillis(1), failed.name(), "first words"));
    send("3", "/", LogMarks.serviceOf(failed.name()), "\r", "l");

    assertThat(dash.screen())
        .containsSubsequence(
            "last words", failed.name() + " on " + failed.node() + " failed", "first words")
        .contains("restart: new task " + failed.name());
  }

  @Test
  void a_past_minute_opens_the_log_there_and_does_not_follow() {
    logs.lines.addAll(numbered(0, 20_000));
    send("3", "/", "web", "\r");
    dash.happen(
        model -> SampleRecord.read(TimeKeys.to(model, Instant.parse("2026-01-01T13:55:00Z"))));
    send("l");

    assertThat(current()).isEqualTo("line 9800");
    send("G", "j");
    assertThat(logs.requests).noneMatch(request -> request.isFollowing());
  }

  @Test
  void one_key_goes_to_a_time_and_a_dead_node_is_marked_there() {
    logs.down.add("n5");
    open(numbered(0, 20_000));
    send("@", "soon", "\r");
    assertThat(dash.screen()).contains("no time: write 14:03");

    send("\025", "2026-01-01T13:53:32Z", "\r");
    assertThat(shown()).contains(999, 1000, 1001);
    assertThat(dash.screen()).contains("13:53:32 --- n5: the node is down, logs missing from here");
  }

  @Test
  void a_broken_stream_loses_and_repeats_nothing() {
    var same =
        IntStream.range(0, 6).mapToObj(i -> SampleLogs.line(START, "web.1", "line " + i)).toList();
    open(same.subList(0, 3));
    logs.reconnect(same.subList(3, 6));
    dash.happen(logs::served);

    assertThat(shown()).containsExactly(0, 1, 2, 3, 4, 5);
  }

  @Test
  void a_search_says_what_it_has_read_and_can_read_all() {
    logs.lines.addAll(numbered(0, 6000));
    send("F", "line \\d500$", "\r");
    assertThat(shown()).containsExactly(2500, 3500, 4500, 5500);
    assertThat(dash.screen()).contains("the last 2000 lines of each task were searched");

    send(PAGE_UP, "k");
    assertThat(shown()).containsExactly(1500, 2500, 3500, 4500, 5500);
    assertThat(dash.screen()).doesNotContain("2000 lines");
  }

  @Test
  void text_gets_out() {
    open(numbered(0, 400));
    send("k", "c", "v", "k", "c", "$", "S");

    assertThat(dash.calls)
        .filteredOn(DashCall.Copy.class::isInstance)
        .containsExactly(
            new DashCall.Copy("line 399"),
            new DashCall.Copy(
                "2026-01-01T13:53:25.980Z web.1@m1 | line 398\n2026-01-01T13:53:25.990Z web.2@m1 | line 399"),
            new DashCall.Copy("skep logs --since 2026-01-01T13:53:25.840Z web"));
    assertThat(((DashCall.Save) dash.calls.getLast()).lines())
        .contains(
            "--- earlier lines were not loaded ---",
            "2026-01-01T13:53:25.990Z web.2@m1 | line 399");

    send("f", "&", "a b", "\r");
    assertThat(dash.screen()).contains("skep logs -f --tail 200 --grep='a b' web");
    send("!");
    assertThat(dash.screen()).doesNotContain("skep logs");
  }

  @Test
  void long_names_that_differ_in_the_middle_stay_apart_and_keep_their_slots() {
    for (var task : List.of("eu.1", "eu.2", "us.1", "us.2")) {
      var name = "shop_background_" + task.replace(".", "_invoice_and_reminder_worker.");
      logs.lines.add(SampleLogs.line(START, name, "hello"));
    }
    send(":", "stacks", "\r", "l");

    assertThat(rows()).filteredOn(row -> row.contains("hello")).hasSize(4).doesNotHaveDuplicates();
  }

  @Test
  void removed_services_have_their_own_colours() {
    for (var task : List.of("web.1", "old.1", "older.1")) {
      logs.lines.add(SampleLogs.line(START, task, "hello"));
    }
    send(":", "stacks", "\r", "l");

    var frame = DashView.draw(dash.model, false);
    assertThat(
            IntStream.range(0, 24)
                .filter(y -> FrameText.row(frame, y).contains("hello"))
                .mapToObj(y -> frame.style(2, y)))
        .hasSize(3)
        .doesNotHaveDuplicates();
  }
}
