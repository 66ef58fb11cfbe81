package skep.shell.prompt;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import skep.health.EventLine;
import skep.health.problems.SwarmView;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.DaemonConnection.LossKind;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.Node;
import skep.shell.Views;
import skep.shell.context.SwarmPin;
import skep.shell.line.LiveNames;
import skep.shell.line.Names;

class PromptTest {
  private static String prompt(SwarmView view, boolean isAscii) {
    return PromptText.of(view, "prod", Views.NOW, isAscii).text();
  }

  private static String status(SwarmView view, int columns) {
    return StatusLine.of(view, "prod", Views.NOW, ZoneOffset.UTC, columns);
  }

  @Test
  void without_a_quorum_the_status_row_counts_nothing_as_ready() {
    var raft = ModelJson.read(Node.ManagerStatus.class, "{\"RaftID\":\"r2\"}");
    var view =
        Views.view(
            Views.status(1),
            Views.node("m1", "ready"),
            Views.node("m2", "ready").withManagerStatus(Optional.of(raft)),
            Views.service("web", 1),
            Views.service("db", 1),
            Views.task("web", 1, "m2", "running", "running", ""),
            Views.task("db", 1, "m1", "running", "running", ""));

    assertThat(status(view, 200))
        .contains("NO QUORUM  probably DOWN: web  ", "nodes ?/2", "services 2: unknown")
        .doesNotContain(" ok");
  }

  private static SwarmView lost(SwarmView before, String why, boolean isAnswered) {
    var since = Views.NOW.minusSeconds(4);
    var lost =
        new DaemonConnection.Lost(
            why, isAnswered ? LossKind.REFUSED : LossKind.UNREACHABLE, 1, since, Views.NOW);
    return before.after(List.of(new SwarmNews.Disconnected(lost)), Views.NOW);
  }

  /// What the prompt says when one view follows another.
  private static List<String> messages(SwarmView before, SwarmView after) {
    var status = after.status().orElseThrow();
    var objects = new ArrayList<ClusterObject>();
    after.objects().byKind().values().forEach(kind -> objects.addAll(kind.values()));
    return news(before, Views.updated(before, status, objects.toArray(ClusterObject[]::new)));
  }

  private static List<String> news(SwarmView before, SwarmView after) {
    long known = before.events().isEmpty() ? 0 : before.events().getLast().number();
    return after.events().stream()
        .filter(event -> event.number() > known && event.isNews())
        .map(EventLine::sentence)
        .toList();
  }

  @Test
  void the_prompt_says_how_the_managers_are_in_numbers_and_words() {
    assertThat(prompt(Views.managers(3), false)).isEqualTo("prod ●3/3 managers ›");
    assertThat(prompt(Views.managers(2), false)).isEqualTo("prod ◐2/3 managers, tolerates 0 ›");
    assertThat(prompt(Views.managers(1), false))
        .isEqualTo("prod ✖1/3 managers NO QUORUM read-only ›");
    assertThat(prompt(Views.managers(3), true)).isEqualTo("[prod 3/3 managers] >");
    assertThat(prompt(Views.managers(2), true)).isEqualTo("[prod 2/3 managers DEGRADED] >");
    assertThat(prompt(Views.managers(1), true)).isEqualTo("[prod 1/3 managers NO-QUORUM ro] >");
  }

  @Test
  void the_prompt_says_when_nobody_answers_and_for_how_long() {
    var lost = lost(Views.managers(3), "gone", false);
    var never = lost(SwarmView.UNKNOWN, "no such file", false);

    assertThat(prompt(lost, false)).isEqualTo("prod …  reconnecting 4s ›");
    assertThat(prompt(lost, true)).isEqualTo("[prod OFFLINE 4s] >");
    assertThat(prompt(never, false)).isEqualTo("prod no daemon ›");
    assertThat(prompt(lost(SwarmView.UNKNOWN, "no swarm here", true), false))
        .isEqualTo("prod no swarm ›");
    assertThat(prompt(SwarmView.UNKNOWN, false)).isEqualTo("prod … ›");
  }

  @Test
  void the_status_row_has_the_most_important_first_and_fits() {
    assertThat(status(Views.managers(3), 120))
        .isEqualTo(
            "prod  leader m1  managers 3/3 (tolerates 1)  nodes 4/4  services 1: 1 ok"
                + "  via m1 8ms  12:00:00");
    assertThat(status(Views.managers(1), 60)).isEqualTo("prod  NO QUORUM  no leader  12:00:00");
    for (int columns = 20; columns < 150; columns++) {
      assertThat(status(Views.managers(2), columns).length()).isLessThanOrEqualTo(columns);
    }
  }

  @Test
  void what_changed_is_reported_once() {
    assertThat(messages(Views.managers(3), Views.managers(3))).isEmpty();
    assertThat(messages(Views.managers(3), Views.managers(2)))
        .containsExactly("quorum DEGRADED 2/3, leader m1, m3 unreachable");
    assertThat(messages(Views.managers(2), Views.managers(1)))
        .containsExactly("quorum NO QUORUM 1/3, no leader, m2 unreachable, m3 unreachable");
    assertThat(messages(Views.managers(1), Views.managers(3)))
        .containsExactly("quorum HEALTHY 3/3, leader m1");
    assertThat(messages(SwarmView.UNKNOWN, Views.managers(2))).isEmpty();
  }

  @Test
  void nodes_that_go_and_come_are_news() {
    var down =
        Views.view(
            Views.status(3),
            Views.node("m1", "ready"),
            Views.node("n4", "down"),
            Views.node("n5", "ready"));

    assertThat(messages(Views.managers(3), down))
        .containsExactly(
            "node n4 DOWN: heartbeat failure",
            "node n5 joined as a worker",
            "node m2 removed from the swarm",
            "node m3 removed from the swarm");
  }

  @Test
  void a_service_that_fails_and_one_that_comes_up_are_news() {
    var good = Views.managers(3);
    var failing =
        Views.view(
            Views.status(3),
            Views.node("m1", "ready"),
            Views.node("m2", "ready"),
            Views.node("m3", "ready"),
            Views.node("n4", "ready"),
            Views.service("web", 2),
            Views.task("web", 1, "m1", "running", "running", ""),
            Views.task("web", 2, "n4", "shutdown", "failed", "exit code 137"),
            Views.task("web", 2, "n4", "running", "preparing", ""));

    assertThat(messages(good, failing))
        .containsExactly("service web FAILING 1/2: web.2 on n4: exit code 137");
    assertThat(messages(failing, good)).containsExactly("service web running 2/2");
    assertThat(messages(failing, failing)).isEmpty();
    assertThat(status(failing, 120)).contains("services 1: 1 FAILING");
  }

  @Test
  void a_daemon_that_goes_and_comes_back_is_news() {
    var online = Views.managers(3);
    var offline = lost(online, "refused", false);

    assertThat(news(online, offline)).containsExactly("connection lost: refused");
    assertThat(messages(offline, online)).containsExactly("connection is back via m1");
  }

  @Test
  void names_come_with_what_one_wants_to_know() {
    var contexts = new LinkedHashMap<String, String>();
    contexts.put("prod", "ssh://ops@m1");
    var names = LiveNames.of(Views.managers(3).objects(), contexts);

    assertThat(names.of(Names.Kind.NODE)).containsEntry("n4", "worker ready, 1 task");
    assertThat(names.of(Names.Kind.SERVICE)).containsEntry("web", "2/2 nginx:1.27 on m1,n4");
    assertThat(names.of(Names.Kind.TASK)).containsEntry("web.2", "running on n4");
    assertThat(names.of(Names.Kind.PORT)).containsEntry("8080", "web ->80/tcp");
    assertThat(names.of(Names.Kind.NODE_LABEL)).containsEntry("disk", "ssd");
    assertThat(names.of(Names.Kind.SERVICE_LABEL)).containsEntry("team", "a");
    assertThat(names.of(Names.Kind.CONTEXT)).containsEntry("prod", "ssh://ops@m1");
  }

  @Test
  void the_status_row_cuts_a_long_error_but_not_the_advice_for_another_swarm() {
    var why =
        "cannot connect to the skep daemon at prod: no manager can be reached\n      ssh://m1: ";
    var refusal = new SwarmPin("prod").refusal();

    assertThat(status(lost(Views.managers(3), why + refusal + "\n      ssh://m2: down", false), 80))
        .isEqualTo("prod  " + refusal + "  12:00:00");
    var down = lost(Views.managers(3), why + "down", false);
    assertThat(status(down, 80)).contains("no answer for 4s: cannot connect").hasSize(80);
    assertThat(status(down, 200)).contains("reached ssh://m1: down");
  }
}
