package skep.shell.system;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import skep.shell.FakeApi;
import skep.shell.Run;

class ChangesCommandTest {
  private static final String HISTORY =
      """
      {"ChangesSince":"2026-01-01T09:00:00Z","FailuresSince":"2026-01-01T10:00:00Z","Entries":[
       {"Time":"2026-01-01T11:00:00Z","Count":1,"Type":"change","Kind":"service","Name":"web",
        "Action":"update","Details":["Image: a:1 -> a:2","Env.PW changed"],
        "Author":{"User":"root","Login":"ann","Node":"m1"}},
       {"Time":"2026-01-01T11:00:05Z","LastTime":"2026-01-01T11:09:00Z","Count":7,"Type":"failure",
        "Kind":"service","Name":"web","Nodes":["w1","w2"],"Action":"task failed",
        "Details":["non-zero exit (1)"]}]}
      """;

  private static FakeApi api(String history) {
    return new FakeApi().on("GET /skep/changes", history);
  }

  @Test
  void changes_and_failures_are_one_table() {
    var api = api(HISTORY);

    Run.of(api, "changes --since 1h -n 5 web")
        .exits(0)
        .complains("")
        .prints(
            """
            TIME                  WHO              ACTION        KIND      NAME      DETAILS
            2026-01-01 11:00:00   ann@m1 as root   update        service   web       image a:1 -> a:2; environment PW changed
            2026-01-01 11:00:05                    task failed   service   web       non-zero exit (1); 7 times until 2026-01-01 11:09:00 on w1, w2
            """);
    assertThat(api.calls.getLast())
        .isEqualTo("GET /skep/changes?limit=5&name=web&since=1767265200");
  }

  @Test
  void programs_get_the_paths_and_the_claimed_name_apart() {
    var api = api(HISTORY.replace("\"Login\":\"ann\"", "\"Person\":\"bob\""));

    assertThat(Run.of(api, "changes --format json").out())
        .contains("a:2; Env.PW changed", "\"Person\":\"bob\"", "\"User\":\"root\"");
    assertThat(Run.of(api, "changes").out()).contains("bob as root@m1");
  }

  @Test
  void it_says_where_the_history_begins() {
    Run.of(api(HISTORY), "changes --since 1d --format '{{.Type}} {{.Login}}'")
        .prints("change ann\nfailure \n")
        .complains(
            "The history begins at 2026-01-01 09:00:00 for changes and at 2026-01-01 10:00:00 for"
                + " failures.\n");
    Run.of(api("{}"), "changes")
        .complains("The history is empty. It begins with the next change.\n");
    assertThat(Run.of(api("{\"WaitsFor\":[\"m2\"]}"), "changes").err())
        .startsWith("Nothing is recorded until m2 has a newer version");
  }

  @Test
  void an_earlier_version_is_named_as_the_cause() {
    var api = new FakeApi().refuse("GET /skep/changes", 404, "page not found");

    assertThat(Run.of(api, "changes").exits(1).err()).contains("does not know history");
  }
}
