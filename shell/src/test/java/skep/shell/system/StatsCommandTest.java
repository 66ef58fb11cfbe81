package skep.shell.system;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import skep.shell.FakeApi;
import skep.shell.Run;

class StatsCommandTest {
  private static final String PATH = "GET /skep/stats/history";
  private static final String HISTORY =
      """
      {"Since":"2026-01-01T11:00:00Z","Until":"2026-01-01T12:00:00Z","Step":1200000000000,
       "RecordedSince":"2026-01-01T11:05:00Z","Series":[
       {"Kind":"service","Name":"web","Total":{"Time":"2026-01-01T11:00:00Z","Minutes":35,
         "Partial":true,"CPUPercent":12.5,"MemoryBytes":62914560,"MemoryLimitBytes":67108864,
         "Restarts":0,"MemoryKills":0},
        "Points":[{"Time":"2026-01-01T11:00:00Z","Minutes":15,"MemoryBytes":20971520,"Restarts":0},
         {"Time":"2026-01-01T11:40:00Z","Minutes":20,"MemoryBytes":62914560,"Restarts":0}]},
       {"Kind":"route","Name":"a.test","Total":{"Time":"2026-01-01T11:00:00Z","Minutes":35,
         "Requests":12345,"Errors":7,"P95Millis":20}}]}
      """;

  private static FakeApi api(String history) {
    return new FakeApi().on(PATH, history);
  }

  @Test
  void totals_are_a_table_and_the_named_subject_has_plots() {
    var api = api(HISTORY);

    var run = Run.of(api, "stats web");

    run.exits(0)
        .complains(
            """
            The record begins at 2026-01-01 11:05.
            * Minutes or nodes are missing between 2026-01-01 11:20 and 2026-01-01 11:40; true numbers may be higher.
            """);
    assertThat(run.out())
        .startsWith(
            """
            NAME       KIND      CPU       MEMORY    RESTARTS   OOM       REQUESTS   ERRORS    P95
            web *      service   13%       60M/64M   0          0         -          -         -
            a.test     route     -         -         -          -         12345      7         20ms

            MEMORY of service web, highest 60M at 2026-01-01 11:40
            """)
        .as("one plot, whose axis is dotted at the gap")
        .hasLineCount(12)
        .contains("─┬············┬···········┬─");
    assertThat(api.calls.getLast())
        .isEqualTo(PATH + "?name=web&points=500&since=1767265200&until=1767268800");
  }

  @Test
  void a_time_of_day_that_has_not_come_yet_ends_the_range_today() {
    var api = api(HISTORY);

    Run.of(api, "stats --since 11:30 --until 12:30").exits(0);

    assertThat(api.calls.getLast()).endsWith("since=1767267000&until=1767270600");
  }

  @Test
  void json_has_numbers_and_leaves_out_what_was_not_measured() {
    assertThat(Run.of(api(HISTORY), "stats --format json").exits(0).out())
        .contains("\"Requests\":12345", "\"Partial\":true")
        .doesNotContain("DiskFreeBytes", "11:20:00");
  }

  @Test
  void an_empty_record_and_an_empty_range_are_explained() {
    var empty =
        "{\"Since\":\"2026-01-01T11:00:00Z\",\"Until\":\"2026-01-01T12:00:00Z\",\"Step\":60000000000}";

    assertThat(Run.of(api(empty), "stats").exits(0).err()).startsWith("Nothing is recorded yet");
    assertThat(Run.of(api(HISTORY), "stats --since 1h --until 2h").exits(2).err())
        .contains("the range is empty");
  }

  @Test
  void a_wrong_name_fails_also_while_nothing_is_recorded() {
    var api =
        api("{\"Since\":\"2026-01-01T11:00:00Z\",\"Until\":\"2026-01-01T12:00:00Z\",\"Step\":60000000000}")
            .on(
                "GET /services",
"""
[{"ID":"s1","CreatedAt":"2026-01-01T00:00:00Z","UpdatedAt":"2026-01-01T00:00:00Z",
  "Spec":{"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"web"}}}}]
""")
            .on("GET /nodes", "[]")
            .on("GET /skep/routes", "[]");

    assertThat(Run.of(api, "stats web").exits(0).err()).startsWith("Nothing is recorded yet");
    assertThat(Run.of(api, "stats wbe").exits(3).err())
        .contains("no such stack, service, node or route: wbe", "did you mean web?");
  }
}
