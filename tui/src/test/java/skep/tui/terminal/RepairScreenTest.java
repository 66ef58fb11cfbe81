package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.tui.SampleSwarm.after;
import static skep.tui.SampleSwarm.pressed;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.ModelJson;
import skep.protocol.model.VolumeInfo;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.cells.FrameText;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.model.RightsTest;
import skep.tui.model.Transcript.Question;
import skep.tui.screens.DashView;

/// The repair of a dead host: its steps, a step's question, and a step that fails.
final class RepairScreenTest {
  private static final String VOLUMES =
      """
      [{"Name":"pgdata","Type":"local","State":"unavailable","Services":["db"],
        "Problem":"volume pgdata is on n5, which is down",
        "Copies":[{"NodeID":"n5","Node":"n5","NodeState":"down","Role":"home","Exists":true}],
        "Standby":{"Interval":300000000000,"MaxPause":5000000000,"Volumes":["pgdata"],
          "Node":"n7","NodeState":"ready","AsOf":"2026-01-01T14:01:00Z",
          "Since":"2026-01-01T09:00:00Z"}},
       {"Name":"uploads","Type":"local","State":"unavailable","Services":["api"],
        "Problem":"volume uploads is on n5, which is down",
        "Copies":[{"NodeID":"n5","Node":"n5","NodeState":"down","Role":"home","Exists":true}],
        "Backup":{"Volume":"uploads","Last":{"TakenAt":"2026-01-01T03:00:00Z",
          "Snapshot":"1a2b3c4d","Destination":"s3:host/bucket","Volumes":["uploads"]}}}]
      """;

  static DashModel steps(Size size) {
    return steps(size, VOLUMES);
  }

  private static DashModel steps(Size size, String volumes) {
    var data = new SwarmData(ModelJson.readList(VolumeInfo.class, volumes), List.of(), List.of());
    var dead = SampleSwarm.changed(SampleSwarm.dashboard(size), SampleSwarm.down(5));
    return pressed(SampleSwarm.withNews(dead, new SwarmNews.DataRead(data)), "g", "i");
  }

  static DashModel question(Size size) {
    var warning =
        List.of(
            "Volume pgdata continues from the standby copy on n7.",
            "LOST: everything that was written after 2026-01-01T14:01:00Z (2m ago).",
            "If n5 is only cut off, it may still be running the services and accepting writes."
                + " Turn it off first if you can.");
    var question = new Question("Type the name of the volume (pgdata) to go on: ", false);
    var printed = after(pressed(steps(size), "3"), new DashEvent.Printed(1, warning));
    return pressed(after(printed, new DashEvent.Asked(1, question)), "p", "g");
  }

  static DashModel failure(Size size) {
    var error = "error: not confirmed; nothing was changed";
    var printed = after(pressed(question(size), "Enter"), new DashEvent.Printed(1, List.of(error)));
    return after(printed, new DashEvent.Ran(1, 9, "", error));
  }

  @Test
  void a_backup_that_is_newer_than_the_standby_copy_comes_first() {
    var volumes =
        VOLUMES.replace(
            "\"Standby\":",
            """
            "Backup":{"Volume":"pgdata","Last":{"TakenAt":"2026-01-01T14:02:00Z",
              "Snapshot":"5e6f","Destination":"s3:host/bucket","Volumes":["pgdata"]}},"Standby":
            """);

    Golden.check("repair-newer-backup-160x45", steps(new Size(160, 45), volumes));

    var hold = "\"Retention\":{\"Hold\":\"the data has shrunk since snapshot 1a2b\"},\"Last\":";
    Golden.check(
        "repair-distrusted-backup-160x45",
        steps(new Size(160, 45), volumes.replace("\"Last\":", hold)));
  }

  @Test
  void what_follows_from_a_dead_host_stands_below_it() {
    var volume =
"""
[{"Name":"mail","Type":"local","State":"ok","Services":["db"],
  "Copies":[{"NodeID":"n4","Node":"n4","NodeState":"ready","Role":"home","Exists":true}],
  "Standby":{"Interval":300000000000,"MaxPause":5000000000,"Volumes":["mail"],"NodeID":"n5",
    "Node":"n5","NodeState":"down","AsOf":"2026-01-01T12:00:00Z","Since":"2026-01-01T09:00:00Z"}}]
""";

    Golden.check("effects-80x24", pressed(steps(new Size(80, 24), volume), "Esc"));
  }

  @ParameterizedTest
  @CsvSource({"80, 24", "160, 45"})
  void each_step_says_what_it_loses(int width, int height) {
    var size = new Size(width, height);
    var suffix = "-%dx%d".formatted(width, height);

    Golden.check("repair" + suffix, steps(size));
    Golden.check("repair-question" + suffix, question(size));
    Golden.check("repair-failed" + suffix, failure(size));
    Golden.check("repair-viewer" + suffix, RightsTest.as(steps(size), "view", "shop"));
  }

  @Test
  void a_step_keeps_its_key_while_others_come_and_go() {
    var open = steps(new Size(160, 60));
    var volumes = ModelJson.readList(VolumeInfo.class, VOLUMES.replace("pgdata", "orders"));
    var changed =
        SampleSwarm.withNews(
            open, new SwarmNews.DataRead(new SwarmData(volumes, List.of(), List.of())));

    var titles =
        screen(open)
            .lines()
            .filter(row -> row.matches(".*│ \\d  \\w.*"))
            .map(row -> row.replaceAll(".*│ (\\d  [^│]*)│.*", "$1").strip())
            .toList();
    assertThat(titles).hasSizeGreaterThan(3);
    assertThat(screen(changed))
        .contains(titles)
        .contains(
            (titles.size() + 1) + "  promote the standby copy of orders", "no longer applies");
    assertThat(screen(changed))
        .containsSubsequence("promote the standby copy of orders", "remove n5");
    var gone = titles.stream().filter(title -> title.contains("pgdata")).findFirst().orElseThrow();
    assertThat(screen(pressed(changed, gone.substring(0, 1))))
        .contains("not possible: this step no longer applies");
    assertThat(screen(pressed(changed, String.valueOf(titles.size()))))
        .contains("node rm n5")
        .doesNotContain("Repair n5");
  }

  @Test
  void an_old_copy_says_which_writes_it_lacks() {
    var volumes =
        """
        [{"Name":"pg","Type":"local","State":"unavailable","Services":["db"],"Problem":"n5 is down",
          "Copies":[{"NodeID":"n5","Node":"n5","NodeState":"down","Role":"home","Exists":true},
            {"NodeID":"m2","Node":"m2","NodeState":"ready","Role":"set-aside","Exists":true}]}]
        """;
    var size = new Size(160, 45);
    var dated =
        volumes.replace("\"set-aside\"", "\"set-aside\",\"SetAsideAt\":\"2026-01-01T12:00:00Z\"");

    assertThat(screen(steps(size, volumes)))
        .contains("lacks the writes that only other copies have");
    assertThat(screen(steps(size, dated)))
        .contains("lacks what was written elsewhere after 2026-01-01T12:00:00Z");
  }

  @Test
  void the_row_of_a_dead_host_names_its_fallback_in_full() {
    assertThat(screen(pressed(steps(new Size(80, 24)), "Esc")))
        .containsSubsequence("fallback: promote the standby copy of pgdata on", "which is 2m old");
  }

  @Test
  void advice_that_no_key_follows_comes_with_its_command() {
    assertThat(screen(pressed(SampleSwarm.dashboard(new Size(160, 45)), "g", "i")))
        .containsSubsequence("Free the port on that host", "skep ingress inspect");
  }

  private static String screen(DashModel model) {
    return FrameText.of(DashView.draw(model, false));
  }
}
