package skep.shell.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.StringJoiner;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.ModelJson;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.Views;

/// `service why` for each state that a slot can be in.
final class ServiceWhyTest {
  /// @param tasks of one slot, oldest first, each `STATE>DESIRED[:ERROR]`
  private static String why(String mode, String policy, String tasks) {
    var restart =
        "{'Condition':'%s','MaxAttempts':%d}"
            .formatted(policy.replace("twice", "any"), policy.equals("twice") ? 1 : 0);
    var template = "{'ContainerSpec':{'Image':'web'},'RestartPolicy':" + restart + "}";
    var modes =
        switch (mode) {
          case "global" -> "{'Global':{}}";
          case "job" -> "{'ReplicatedJob':{'TotalCompletions':1,'MaxConcurrent':1}}";
          default -> "{'Replicated':{'Replicas':1}}";
        };
    var list = new StringJoiner(",", "[", "]");
    int count = 0;
    for (var task : tasks.equals("-") ? new String[0] : tasks.split(", ")) {
      var parts = (task + ":").split("[>:]", -1);
      count++;
      list.add(
          """
          {'ID':'t%d','ServiceID':'s1','ServiceName':'web','Slot':%d,'NodeID':'%s','DesiredState':'%s',
           'CreatedAt':'2026-01-01T11:0%1$d:00Z','StartAfter':'2026-01-01T%s','Spec':%s,
           'Status':{'Timestamp':'2026-01-01T11:55:00Z','State':'%s','Err':'%s'}}\
          """
              .formatted(
                  count,
                  mode.equals("global") ? 0 : 1,
                  parts[2].equals("lost") ? "n2" : "n1",
                  parts[1],
                  parts[2].equals("delayed") ? "12:00:04Z" : "11:00:00Z",
                  template,
                  parts[0],
                  parts[2].replaceFirst("lost|delayed", "")));
    }
    var nodes =
        "[{'ID':'n1','Spec':{},'Description':{'Hostname':'one'},'Status':{'State':'ready'}},"
            + "{'ID':'n2','Spec':{},'Description':{'Hostname':'two'},'Status':{'State':'down'}}]";
    var service =
        "{'ID':'s1','Spec':{'Name':'web','TaskTemplate':%s,'Mode':%s}}".formatted(template, modes);
    var api =
        new FakeApi()
            .on("GET /services/web", service.replace('\'', '"'))
            .on("GET /skep/status", ModelJson.write(Views.status(3)))
            .on("GET /nodes", nodes.replace('\'', '"'))
            .on("GET /tasks", list.toString().replace('\'', '"'));
    var lines =
        Run.of(api, "service why web")
            .exits(0)
            .out()
            .lines()
            .skip(1)
            .takeWhile(line -> !line.startsWith("problem: "));
    return String.join(
        " / ",
        lines
            .map(String::strip)
            .filter(line -> !line.matches("node two is down|it is in no network.*"))
            .toList());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          replicated | any | - | 1 tasks are not made yet; the leader makes them
          replicated | any | running>running | ~~
          replicated | any | pending>running:no suitable node | web.1  pending for 5 minutes: no suitable node
          replicated | any | preparing>running | web.1  preparing for 5 minutes
          replicated | any | running>running:lost | web.1  lost for 5 minutes
          replicated | any | running>shutdown, ready>ready | web.1  ready for 5 minutes / it starts when the task before it has stopped on one
          replicated | any | failed>shutdown:boom, ready>ready:delayed | web.1  ready for 5 minutes / held back for 4 seconds more: the delay doubles with each failure in a row / 1 of its tasks failed; the last 5 minutes ago on one: boom
          replicated | any | complete>shutdown, ready>ready:delayed | web.1  ready for 5 minutes / held back for 4 seconds more: the restart delay after the last task ended
          replicated | any | running>shutdown | web.1  is stopping on one / the leader is about to replace it
          replicated | on-failure | complete>shutdown | web.1  completed 5 minutes ago on one / not restarted: its restart condition is on-failure / start it again with: skep service update --force web
          replicated | none | failed>shutdown:boom | web.1  failed 5 minutes ago on one: boom / not restarted: its restart condition is none / start it again with: skep service update --force web
          replicated | none | rejected>shutdown:no image | web.1  was rejected 5 minutes ago on one: no image / not restarted: its restart condition is none / start it again with: skep service update --force web
          replicated | none | shutdown>shutdown | web.1  was stopped 5 minutes ago on one / not restarted: its restart condition is none / start it again with: skep service update --force web
          replicated | none | running>shutdown:lost | web.1  was lost with its node two / not restarted: its restart condition is none / start it again with: skep service update --force web
          replicated | twice | failed>shutdown:boom, failed>shutdown:bang | web.1  failed 5 minutes ago on one: bang / not restarted: it has used its 1 restart attempts / start it again with: skep service update --force web
          replicated | any | shutdown>remove | 1 tasks are not made yet; the leader makes them
          global | on-failure | complete>shutdown | web.one  completed 5 minutes ago on one / not restarted: its restart condition is on-failure / start it again with: skep service update --force web
          global | any | running>shutdown:lost | the service is global, and no node meets its constraints
          job | on-failure | complete>shutdown | ~~
          job | none | failed>shutdown:boom | web.1  failed 5 minutes ago on one: boom / not restarted: its restart condition is none / start it again with: skep service update --force web
          """)
  void each_state_of_a_slot_is_explained(
      String mode, String policy, String tasks, String expected) {
    assertThat(why(mode, policy, tasks)).isEqualTo(expected);
  }
}
