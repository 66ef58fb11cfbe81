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
    assertThat(api.calls).contains("GET /skep/changes?limit=0&name=web&since=1767265200");
  }

  @Test
  void a_deploy_is_one_row_with_its_pushes_and_a_failing_route_has_one() {
    var ann = "'Author':{'User':'ann','Node':'m1'}";
    var history =
        """
        {'ChangesSince':'2026-01-01T09:00:00Z','Entries':[
         {'Time':'2026-01-01T10:58:00Z','Type':'change','Kind':'pushed_image','Name':'tool:1',
          'Action':'push image',ANN},
         {'Time':'2026-01-01T10:59:00Z','Type':'change','Kind':'pushed_image','Name':'web:2',
          'Action':'push image',ANN},
         {'Time':'2026-01-01T11:00:00Z','Type':'change','Kind':'service','Name':'shop_web',
          'Stack':'shop','Action':'update','Details':['Image: web:1 -> web:2'],ANN},
         {'Time':'2026-01-01T11:00:12Z','StartedAt':'2026-01-01T11:00:00Z','Type':'info',
          'Kind':'deployment','Name':'shop','Stack':'shop','Action':'succeeded',
          'Details':['release 7 (1a2b3c4 by Ann) succeeded in 12s'],ANN}]}
        """;
    var incidents =
        """
        [{'Since':'2026-01-01T11:00:00Z','Until':'2026-01-01T11:05:00Z','Problem':
          {'Kind':'route','Name':'shop.test','Error':true,'Cause':'9 of 10 requests failed',
           'Services':['shop_web']}}]
        """;
    var api =
        api(history.replace("ANN", ann).replace('\'', '"'))
            .on("GET /skep/stats/incidents", incidents.replace('\'', '"'));

    assertThat(Run.of(api, "changes").out().replaceAll(" +", " ").lines().skip(1))
        .containsExactly(
            "2026-01-01 10:58:00 ann@m1 push image pushed image tool:1 ",
            "2026-01-01 11:00:00 ann@m1 succeeded release shop release 7 (1a2b3c4 by Ann) succeeded"
                + " in 12s; shop_web: image web:1 -> web:2",
            "2026-01-01 11:00:00 failing route shop.test 9 of 10 requests failed; for about 5m");
    assertThat(Run.of(api, "changes -n 2 blog").out()).hasLineCount(3).doesNotContain("failing");
    assertThat(Run.of(api, "changes --format {{.Kind}}").out())
        .isEqualTo("pushed image\npushed image\nservice\ndeployment\n");
  }

  @Test
  void an_outage_stands_between_its_cause_and_its_cure_in_the_same_minute() {
    var history =
        """
        {'ChangesSince':'2026-01-01T09:00:00Z','Entries':[
         {'Time':'2026-01-01T11:00:12Z','StartedAt':'2026-01-01T11:00:05Z','Type':'info',
          'Kind':'deployment','Name':'shop','Stack':'shop','Action':'succeeded',
          'Details':['release 7 (1a2b3c4 by Ann) succeeded in 7s']},
         {'Time':'2026-01-01T11:00:58Z','StartedAt':'2026-01-01T11:00:50Z','Type':'info',
          'Kind':'deployment','Name':'shop','Stack':'shop','Action':'succeeded',
          'Details':['release 8 (rollback) succeeded in 8s']}]}
        """;
    var incidents =
        """
        [{'Since':'2026-01-01T11:00:00Z','Until':'2026-01-01T11:02:00Z','Problem':
          {'Kind':'route','Name':'shop.test','Error':true,'Services':['shop_web'],
           'Cause':'9 of 10 requests failed; after release 7 (1a2b3c4)'}}]
        """;
    var api =
        api(history.replace('\'', '"'))
            .on("GET /skep/stats/incidents", incidents.replace('\'', '"'));

    assertThat(Run.of(api, "changes").out())
        .containsPattern("release 7 .*\n.* 11:00:05 +failing .*\n.* release 8 ");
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
  }
}
