package skep.shell.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import skep.model.ModelJson;
import skep.shell.FakeApi;
import skep.shell.Run;
import skep.shell.Views;

final class FirstNoticeTest {
  private static final String SET = "swarm update --webhook http://hook.test/TOKEN";
  private static final String WAITING = "'Health':{'Problems':[],'WaitingNotices':1},";
  private static final String ARRIVED = "'Health':{'Problems':[],'WaitingNotices':0},";
  private static final String REFUSED =
      "'Health':{'WaitingNotices':1,'Problems':[{'Kind':'webhook-failing','Text':'no notices: refused'}]},";

  /// @param statuses further fields of each status, in order
  private static FakeApi swarm(FakeApi api, String... statuses) {
    for (var fields : statuses) {
      api.on("GET /skep/status", status(fields));
    }
    return api.on(
            "GET /swarm",
            "{\"ID\":\"c1\",\"Version\":{\"Index\":7},\"Spec\":{\"SkepWebhook\":\"http://old.test\"}}")
        .on("POST /swarm/update", "");
  }

  private static FakeApi swarm(String... statuses) {
    return swarm(new FakeApi(), statuses);
  }

  private static String status(String fields) {
    return "{" + fields.replace('\'', '"') + ModelJson.write(Views.status(3)).substring(1);
  }

  @Test
  void it_waits_for_the_first_notice() {
    Run.of(swarm(WAITING, WAITING, ARRIVED), SET)
        .exits(0)
        .prints("Swarm updated.\nThe webhook has received its first notice.\n");
  }

  @Test
  void a_notice_that_fails_or_keeps_waiting_is_an_error() {
    assertThat(Run.of(swarm(WAITING, REFUSED), SET).exits(1).err())
        .contains("no notices: refused", "it is set");
    assertThat(Run.of(swarm(WAITING), SET).exits(1).err()).contains("not arrived within 30s");
  }

  @Test
  void the_result_of_the_previous_webhook_does_not_count() {
    var stale = status(ARRIVED).replace("\"Revision\":7", "\"Revision\":6");

    Run.of(swarm(new FakeApi().on("GET /skep/status", stale), REFUSED), SET).exits(1);
  }

  @Test
  void nothing_is_claimed_with_detach_a_removed_webhook_or_an_unchanged_address() {
    var notAwaited = "Swarm updated.\n" + FirstNotice.NOT_AWAITED + "\n";

    Run.of(swarm(REFUSED), SET + " --detach").exits(0).prints(notAwaited);
    Run.of(swarm("'Health':{},"), SET).exits(0).prints(notAwaited);
    assertThat(Run.of(swarm(ARRIVED), "swarm update --webhook http://old.test").exits(0).out())
        .contains("unchanged");
  }
}
