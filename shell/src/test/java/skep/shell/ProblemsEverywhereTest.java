package skep.shell;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.shell.Views.NOW;

import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.client.ApiPath;
import skep.client.RouteInfo;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.TaskHealth;
import skep.health.Tone;
import skep.health.problems.SwarmView;
import skep.model.ResourceUse.ResourceKind;
import skep.model.ScheduleStatus.RunState;
import skep.model.Service.UpdateStatus;
import skep.model.StatusTexts;
import skep.model.Task.TaskState;
import skep.model.Webhook;
import skep.model.Webhook.Notice;
import skep.protocol.DataWarning;
import skep.protocol.NetworkProblem;
import skep.shell.prompt.PromptText;
import skep.shell.prompt.StatusLine;
import skep.tui.cells.Area.Size;
import skep.tui.keys.Key;
import skep.tui.keys.KeyMap;
import skep.tui.lists.Repairs;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.model.DashUpdate;
import skep.tui.model.DemoMode;
import skep.tui.model.Popup;
import skep.tui.screens.DashView;

/// Each fault is exactly one problem in every interface, and none once it is repaired.
final class ProblemsEverywhereTest {
  private static final String EXIT_1 = "task: non-zero exit (1)";
  private static final String EXIT_255 = "task: non-zero exit (255)";
  private static final String OOM = "out of memory (limit 16MiB)";
  private static final String OOM_EXIT = "task: non-zero exit (137): " + OOM;
  private static final String MORE_MEMORY = "skep service update --limit-memory 32M web";
  private static final String NO_PROXY = "the proxy does not run (exit 1)";
  private static final String LOGS = "skep service logs web";
  private static final String WHY = "skep service why web";
  private static final String ROLLBACK = "skep service rollback web";
  private static final String POWER = "skep node wait n2";
  private static final String ROUTE = "skep route inspect --pretty shop.lan";
  private static final String CERTIFICATE = "skep certificate inspect shop.lan";
  private static final String VOLUME = "skep volume inspect --pretty data";
  private static final String NODE_LOG = "on n2: the daemon's log says more";
  private static final NetworkProblem BLOCKED =
      new NetworkProblem("n2-id", "n2", "a", "no packet passes", "allow 4789/udp", List.of("web"));

  /// @param cause a text that every interface shows
  /// @param event of the webhook
  /// @param affectsWeb whether `why web` lists it
  record Fault(
      String title,
      Consumer<FaultySwarm> inject,
      Tone tone,
      String cause,
      String fix,
      String event,
      boolean affectsWeb) {
    @Override
    public String toString() {
      return title;
    }
  }

  private static Fault error(
      String title, Consumer<FaultySwarm> inject, String cause, String fix, String event) {
    return new Fault(title, inject, Tone.BAD, cause, fix, event, true);
  }

  private static Fault warning(
      String title, Consumer<FaultySwarm> inject, String cause, String fix, String event) {
    return new Fault(title, inject, Tone.WARNING, cause, fix, event, true);
  }

  static Stream<Fault> faults() {
    return Stream.of(
        error(
            "scheduled run hangs",
            s -> s.skipped(RunState.RUNNING),
            "skipped its time 2026-01-01 12:00",
            "skep stop web && skep scale web=1",
            "runs-skipped"),
        new Fault(
            "background job fails",
            s -> s.reported("background-job", "background-jobs", "m1: fetching files fails"),
            Tone.BAD,
            "fetching files fails",
            "see the log",
            "failing",
            false),
        new Fault(
            "a later version reports a new kind",
            s -> s.reported("moon-phase", "moon", "the moon is full"),
            Tone.BAD,
            "the moon is full",
            "see the log",
            "failing",
            false),
        new Fault(
            "data path address is gone",
            FaultySwarm::lostDataPath,
            Tone.WARNING,
            "no longer has its data path address",
            "skep swarm readdress --data-path-addr",
            "warning",
            false),
        new Fault(
            "Engine hangs",
            FaultySwarm::silentEngine,
            Tone.BAD,
            "its Docker Engine does not answer",
            "systemctl restart docker",
            "failing",
            false),
        new Fault(
            "disk is full",
            FaultySwarm::fullDisk,
            Tone.BAD,
            "nearly full disk at /data",
            "skep node df",
            "disk-full",
            false),
        new Fault(
            "disk has no inodes",
            s -> s.fullDisk().shortOf(ResourceKind.INODES, "/data"),
            Tone.BAD,
            "short of inodes at /data",
            "du --inodes",
            "disk-full",
            false),
        new Fault(
            "disk is read-only",
            s -> s.shortOf(ResourceKind.READ_ONLY_DISK, "/data"),
            Tone.BAD,
            "read-only disk at /data",
            "dmesg",
            "failing",
            false),
        new Fault(
            "conntrack table is full",
            s -> s.shortOf(ResourceKind.CONNTRACK, ""),
            Tone.BAD,
            "short of conntrack entries",
            "nf_conntrack_max",
            "failing",
            false),
        error(
            "task crashes", s -> s.task(TaskState.FAILED, EXIT_1), "exits with 1", LOGS, "failing"),
        error(
            "image is missing",
            s -> s.task(TaskState.REJECTED, "No such image"),
            "No such image",
            LOGS,
            "failing"),
        error(
            "update crashes",
            s -> s.updated(UpdateStatus.UPDATING, NOW).task(TaskState.FAILED, EXIT_1),
            "exits with 1",
            ROLLBACK,
            "failing"),
        error(
            "crash a day after an update",
            s ->
                s.updated(UpdateStatus.COMPLETED, NOW.minus(Duration.ofDays(1)))
                    .task(TaskState.FAILED, EXIT_1),
            "exits with 1",
            LOGS,
            "failing"),
        error(
            "crash after a rollback",
            s -> s.updated(UpdateStatus.ROLLED_BACK, NOW).task(TaskState.FAILED, EXIT_1),
            "exits with 1",
            LOGS,
            "failing"),
        error(
            "job fails",
            s -> s.job().task(TaskState.FAILED, EXIT_1),
            "exits with 1",
            LOGS,
            "failing"),
        error(
            "no node fits",
            s ->
                s.constraint("node.labels.gpu==yes")
                    .waiting("no suitable node (scheduling constraints not satisfied on 2 nodes)"),
            "no node fits",
            WHY,
            "pending"),
        error(
            "data waits for a decision",
            s ->
                s.volume("volume data has two copies", "home")
                    .waiting("volume data has two copies"),
            "two copies",
            WHY,
            "pending"),
        new Fault(
            "idle node dies",
            FaultySwarm::nodeDown,
            Tone.BAD,
            "heartbeat failure",
            POWER,
            "down",
            false),
        error(
            "node of a pinned task dies",
            s ->
                s.nodeDown()
                    .constraint("node.hostname==n2")
                    .waiting("no suitable node (1 node not available)"),
            "web waits for it",
            POWER,
            "down"),
        error(
            "node with the data dies after an update",
            s ->
                s.nodeDown()
                    .updated(UpdateStatus.COMPLETED, NOW)
                    .volume("volume data is on n2", "home")
                    .waiting("volume data is on n2"),
            "web waits for it",
            POWER,
            "down"),
        error(
            "most requests fail",
            s -> s.route("failing", "18 of the last 20 requests failed"),
            "18 of the last 20",
            LOGS,
            "failing"),
        error(
            "requests fail after an update",
            s ->
                s.updated(UpdateStatus.COMPLETED, NOW)
                    .route("failing", "18 of the last 20 requests failed"),
            "18 of the last 20",
            ROLLBACK,
            "failing"),
        error(
            "route is closed",
            s -> s.route("closed", "unknown middleware"),
            "unknown middleware",
            ROUTE,
            "failing"),
        error(
            "proxy does not run",
            s -> s.route("degraded", "").proxy(NO_PROXY).port("failed", NO_PROXY),
            NO_PROXY,
            "read that log on n2; its daemon keeps trying",
            "failing"),
        error(
            "port is taken",
            s -> s.port("failed", "nginx has it"),
            "nginx has it",
            "skep ingress inspect --pretty 8080/tcp",
            "failing"),
        error(
            "certificate is refused",
            s ->
                s.route("no certificate", "no DNS record")
                    .certificate("no DNS record", Optional.empty()),
            "no DNS record",
            CERTIFICATE,
            "failing"),
        error(
            "certificate has expired",
            s ->
                s.route("no certificate", "expired")
                    .certificate("", Optional.of(NOW.minusSeconds(1))),
            "expired",
            CERTIFICATE,
            "failing"),
        warning(
            "certificate expires soon",
            s -> s.certificate("", Optional.of(NOW.plus(Duration.ofHours(80)))),
            "expires in 3d",
            CERTIFICATE,
            "warning"),
        error(
            "a network is half-written",
            s -> {
              var text = StatusTexts.halfWrittenNetwork("/d");
              s.task(TaskState.REJECTED, text)
                  .networks
                  .add(new NetworkProblem("m1-id", "m1", "a", text, "", List.of()));
            },
            "half-written network",
            "sudo mv /d/network/files/local-kv.db",
            "failing"),
        new Fault(
            "two networks lack WireGuard",
            s ->
                s.networks.addAll(
                    List.of(
                        new NetworkProblem("n2-id", "n2", "a", "no WireGuard", "", List.of()),
                        new NetworkProblem("n2-id", "n2", "b", "no WireGuard", "", List.of()))),
            Tone.BAD,
            "no WireGuard",
            NODE_LOG,
            "failing",
            false),
        error(
            "a path is blocked",
            s -> s.networks.add(BLOCKED),
            "no packet passes",
            BLOCKED.fix(),
            "failing"),
        error(
            "data is missing",
            s -> s.volume("volume data is gone from n2", "home"),
            "is gone",
            VOLUME,
            "failing"),
        error(
            "task is killed for memory",
            s -> s.task(TaskState.FAILED, OOM_EXIT).oomKilled(1),
            OOM,
            MORE_MEMORY,
            "failing"),
        warning(
            "task was killed for memory, and runs again",
            s -> s.restartedAfter(OOM_EXIT).longAgo().oomKilled(1),
            OOM,
            MORE_MEMORY,
            "out-of-memory"),
        warning(
            "child is killed for memory", s -> s.oomKilled(2), OOM, MORE_MEMORY, "out-of-memory"),
        warning("leftover copy", s -> s.volume("", "leftover"), "leftover copy", VOLUME, "warning"),
        warning(
            "bind mount was left behind",
            s ->
                s.warnings.add(
                    new DataWarning("web-id", "web", "web.1 moved from n2", Optional.empty())),
            "moved from n2",
            WHY,
            "warning"));
  }

  @ParameterizedTest
  @MethodSource("faults")
  void a_fault_is_one_problem_until_it_is_repaired(Fault fault) {
    var swarm = new FaultySwarm();
    fault.inject().accept(swarm);
    boolean isError = fault.tone() == Tone.BAD;

    var dashboard = dashboard(swarm.view());
    var screen = screen(dashboard);
    assertThat(screen)
        .contains(fault.tone().mark() + " 1 PROBLEM ", fault.cause())
        .doesNotContain("HEALTHY");
    assertThat(screen.contains("b roll back")).isEqualTo(fault.fix().equals(ROLLBACK));
    assertThat(PromptText.of(swarm.view(), "prod", NOW, false))
        .isEqualTo(
            new PromptText(
                "prod 3/3 managers " + fault.tone().mark() + " 1 problem ›", fault.tone()));
    assertThat(StatusLine.of(swarm.view(), "prod", NOW, ZoneOffset.UTC, 80))
        .contains("1 problem (");
    assertThat(Run.of(swarm.api(), "doctor").exits(isError ? 1 : 0).out())
        .containsSubsequence(
            isError ? "1 problem, 0 notes" : "0 problems, 1 note", fault.cause(), fault.fix());
    var why = Run.of(swarm.api(), "service why web").exits(0).out();
    assertThat(why.lines().filter(line -> line.startsWith("problem: ")))
        .hasSize(fault.affectsWeb() ? 1 : 0)
        .allMatch(line -> line.contains(fault.cause()));
    assertThat(why.contains(ROLLBACK)).isEqualTo(fault.fix().equals(ROLLBACK));
    assertThat(swarm.metrics().lines().filter(line -> line.startsWith("skep_problem{")))
        .singleElement()
        .asString()
        .endsWith(isError ? "\"error\"} 1" : "\"warning\"} 1");
    var notified = swarm.notices(Webhook.of("http://hook", NOW, Long.MAX_VALUE));
    assertThat(notified.waiting()).extracting(Notice::event).containsExactly(fault.event());
    assertThat(notified.waiting().getFirst().text()).contains(fault.cause());

    var repaired = new FaultySwarm();
    var healed = DashUpdate.update(dashboard, new DashEvent.SwarmChanged(repaired.view())).model();
    assertThat(screen(healed)).contains("● HEALTHY").doesNotContain("Problems");
    var after = repaired.notices(notified);
    assertThat(after.waiting())
        .extracting(Notice::event)
        .containsExactly(fault.event(), "recovered");
    assertThat(after.waiting())
        .extracting(Notice::name)
        .containsOnly(notified.waiting().getFirst().name());
    assertThat(after.troubles()).isEmpty();
  }

  /// The interfaces without a memory, after each of the repairs above.
  @Test
  void the_repaired_swarm_has_no_problem() {
    assertHealthy(new FaultySwarm());
  }

  private static void assertHealthy(FaultySwarm swarm) {
    assertThat(screen(dashboard(swarm.view()))).contains("● HEALTHY").doesNotContain("Problems");
    assertThat(PromptText.of(swarm.view(), "prod", NOW, false).tone()).isEqualTo(Tone.GOOD);
    assertThat(StatusLine.of(swarm.view(), "prod", NOW, ZoneOffset.UTC, 80))
        .doesNotContain("problem");
    assertThat(Run.of(swarm.api(), "doctor").exits(0).out()).contains("0 problems, 0 notes");
    assertThat(Run.of(swarm.api(), "service why web").out()).doesNotContain("problem");
    assertThat(swarm.metrics())
        .contains("skep_problems{severity=\"error\"} 0")
        .doesNotContain("skep_problem{");
  }

  @Test
  void a_webhook_that_gets_no_notices_shows_everywhere_but_in_a_notice() {
    var swarm = new FaultySwarm().reported("webhook-failing", "webhook", "connection refused");
    var outgoing =
        "{'Node':'%s','Target':'webhook','URL':'http://hook','Tested':true,'Problem':'refused'}"
            .replace('\'', '"');
    var api =
        swarm
            .api()
            .on(
                "GET /skep/outgoing",
                "[%s,%s]".formatted(outgoing.formatted("m1"), outgoing.formatted("m2")));
    api.get(ApiPath.of("skep", "outgoing")); // the healthy response comes first

    var dashboard = dashboard(swarm.view());
    assertThat(screen(dashboard))
        .contains("1 PROBLEM", "connection refused")
        .doesNotContain("HEALTHY");
    assertThat(screen(pressed(dashboard, "i"))).containsIgnoringCase("see the log");
    assertThat(swarm.metrics()).contains("skep_problem{kind=\"swarm\",name=\"webhook\"");
    assertThat(Run.of(api, "doctor").exits(1).out())
        .contains("1 problem, 0 notes", "http://hook from m1, m2: refused");
    assertThat(swarm.notices(Webhook.of("http://hook", NOW, Long.MAX_VALUE)).waiting()).isEmpty();
  }

  @Test
  void a_blocked_path_explains_failing_requests_and_takes_the_blame_from_the_update() {
    var swarm =
        new FaultySwarm()
            .updated(UpdateStatus.COMPLETED, NOW)
            .route("failing", "18 of the last 20 requests failed");
    swarm.networks.add(BLOCKED);

    assertThat(Run.of(swarm.api(), "service why web").out())
        .contains("problem: an overlay path of n2 is blocked", BLOCKED.fix(), "18 of the last 20")
        .doesNotContain(ROLLBACK, "does not know why");
  }

  @Test
  void skipped_times_are_no_problem_once_the_run_has_ended() {
    assertHealthy(new FaultySwarm().skipped(RunState.COMPLETE));
  }

  @Test
  void a_new_route_gets_a_minute_for_the_firewalls_and_five_for_its_certificate() {
    var swarm = new FaultySwarm().route(RouteInfo.ORDERING, "").proxy("opening 443/tcp in ufw");

    assertHealthy(swarm.changedAt(NOW.minusSeconds(59)));
    assertThat(swarm.changedAt(NOW.minusSeconds(60)).view().problemList(NOW))
        .extracting(Problem::kind)
        .containsExactly(ProblemKind.PROXY_FAILING);
    assertThat(swarm.changedAt(NOW.minusSeconds(300)).view().problemList(NOW))
        .extracting(Problem::kind)
        .containsExactly(ProblemKind.PROXY_FAILING, ProblemKind.ROUTE_UNSERVED);
  }

  @Test
  void a_dead_node_takes_over_the_problems_that_it_explains_and_they_do_not_count_as_ended() {
    var before = new FaultySwarm().proxy(NO_PROXY).volume("", "home").backupFailed();
    var dead = new FaultySwarm().nodeDown().volume("", "home").backupFailed();

    assertThat(dead.view().problemList(NOW))
        .extracting(Problem::text)
        .containsExactly("n2 is down: heartbeat failure; no backups of data");
    assertThat(
            dead.notices(before.notices(Webhook.of("http://hook", NOW, Long.MAX_VALUE))).waiting())
        .extracting(Notice::event)
        .containsExactly("failing", "failing", "down");
  }

  @Test
  void tasks_that_run_again_after_a_restart_of_their_host_have_no_problem() {
    assertHealthy(new FaultySwarm().restartedAfter(EXIT_255));
    assertHealthy(new FaultySwarm().restartedAfter(TaskHealth.INTERRUPTED));
  }

  @Test
  void the_crashes_of_a_failed_update_are_not_blamed_for_a_later_restart_of_the_host() {
    assertHealthy(new FaultySwarm().restartedAfter(EXIT_255, EXIT_1).oldestEndedLast());
  }

  @Test
  void a_task_that_ended_with_its_host_has_no_error_to_fix() {
    for (var error : List.of(EXIT_255, TaskHealth.INTERRUPTED)) {
      var model = dashboard(new FaultySwarm().task(TaskState.FAILED, error).view());

      assertThat(model.dashRows().problemList())
          .singleElement()
          .satisfies(problem -> {
            assertThat(problem.cause()).contains("host", "restart");
            assertThat(Repairs.of(model.dashRows(), problem).advice())
                .contains("restart of its host");
          });
    }
  }

  @Test
  void a_task_that_starts_is_not_blamed_for_its_host_or_for_an_old_exit() {
    for (var swarm :
        List.of(
            new FaultySwarm().restartedAfter(TaskHealth.INTERRUPTED).starting(),
            new FaultySwarm().restartedAfter(EXIT_1).longAgo().starting())) {
      assertThat(Run.of(swarm.api(), "doctor").exits(0).out()).contains("0 problems");
    }
    Run.of(new FaultySwarm().restartedAfter(EXIT_1).starting().api(), "doctor").exits(1);
  }

  @Test
  void kills_of_a_child_show_with_its_task_and_in_the_metrics() {
    var swarm = new FaultySwarm().oomKilled(2);

    assertThat(Run.of(swarm.api(), "service ps web").out())
        .contains("Running", "2 processes were killed: " + OOM);
    assertThat(swarm.metrics())
        .contains(
            "skep_service_oom_kills{service=\"web\"} 2",
            "skep_service_memory_limit_bytes{service=\"web\"} 16777216");
  }

  @Test
  void a_program_that_keeps_exiting_with_255_is_a_problem() {
    var swarm = new FaultySwarm().restartedAfter(EXIT_255, EXIT_255);

    assertThat(Run.of(swarm.api(), "doctor").exits(1).out()).contains("exited twice (code 255)");
  }

  @Test
  void one_failure_of_a_task_that_runs_again_does_not_fail_doctor() {
    Run.of(new FaultySwarm().restartedAfter(EXIT_1).api(), "doctor").exits(0);
  }

  @Test
  void the_rollback_key_acts_on_the_line_that_offers_it_and_shows_the_difference() {
    var model = pressed(dashboard(new FaultySwarm().view()), "g");
    var swarm =
        new FaultySwarm()
            .updated(UpdateStatus.UPDATING, NOW)
            .constraint("node.hostname==m1")
            .task(TaskState.FAILED, EXIT_1);
    model = DashUpdate.update(model, new DashEvent.SwarmChanged(swarm.view())).model();
    assertThat(screen(model)).containsPattern("> db").containsPattern("web .* b roll back");

    assertThat(pressed(model, "b").popup())
        .isInstanceOfSatisfying(
            Popup.Confirm.class,
            confirm ->
                assertThat(String.join("\n", confirm.proposal().effects()))
                    .contains("web: image nginx:1.27 -> nginx:1.26", "node.hostname==m1")
                    .doesNotContain("db"));
  }

  @Test
  void after_three_silent_seconds_screens_show_the_age_of_their_data() {
    var view = new FaultySwarm().view();
    var later = NOW.plusSeconds(4);

    assertThat(screen(dashboard(view).at(NOW.plusSeconds(3)))).contains("HEALTHY");
    assertThat(screen(dashboard(view).at(later)))
        .contains("NO ANSWER", "4s old")
        .doesNotContain("HEALTHY");
    assertThat(PromptText.of(view, "prod", later, false).text()).isEqualTo("prod no answer 4s ›");
    assertThat(StatusLine.of(view, "prod", later, ZoneOffset.UTC, 80)).contains("no answer for 4s");
  }

  private static DashModel dashboard(SwarmView view) {
    var settings =
        new DashModel.Settings(false, false, false, false, ZoneOffset.UTC, "", "", DemoMode.NONE);
    var model = DashModel.start(new Size(120, 30), KeyMap.DEFAULT, settings, NOW);
    return DashUpdate.update(model, new DashEvent.SwarmChanged(view)).model();
  }

  private static DashModel pressed(DashModel model, String key) {
    return DashUpdate.update(model, new DashEvent.Pressed(new Key(key))).model();
  }

  private static String screen(DashModel model) {
    var frame = DashView.draw(model, false);
    return IntStream.range(0, frame.size().height())
        .mapToObj(y -> DashDriver.row(frame, y))
        .collect(joining("\n"));
  }
}
