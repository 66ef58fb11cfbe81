package skep.shell.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.groups.Tuple.tuple;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.Inodes;
import skep.bootstrap.plan.Deletions;
import skep.client.ApiClient;
import skep.client.ApiPath;
import skep.client.IngressPort;
import skep.client.ReportedProblem;
import skep.client.SwarmStatus;
import skep.cluster.overlay.Overlay;
import skep.core.reconcile.World;
import skep.model.ModelJson;
import skep.model.TunnelUse;
import skep.protocol.Probe;
import skep.protocol.ProbeReport;
import skep.shell.FakeApi;
import skep.shell.FakePacer;
import skep.shell.Run;
import skep.shell.Views;
import skep.shell.context.DaemonApi;
import skep.shell.system.Finding.Grade;
import skep.shell.system.HostFindings.Dialled;
import skep.shell.system.HostFindings.LocalPort;
import skep.text.JsonText;

class DoctorCommandTest {
  private static FakeApi swarm(int reachable) {
    return swarm(reachable, "[]");
  }

  private static FakeApi swarm(int reachable, String routes) {
    return swarm(new FakeApi(), reachable, routes);
  }

  private static SwarmStatus status(int reachable) {
    return Views.expiring(Views.status(reachable), Duration.ofDays(30));
  }

  /// @param first its responses are given first
  private static FakeApi swarm(FakeApi first, int reachable, String routes) {
    return first
        .on("GET /version", "{\"Version\":\"1.2.3\",\"ApiVersion\":\"1.43\"}")
        .on("GET /info", "{\"Name\":\"m1\",\"Swarm\":{\"LocalNodeState\":\"active\"}}")
        .on("GET /skep/status", ModelJson.write(status(reachable)))
        .on("GET /skep/ingress", "[]")
        .on("GET /skep/routes", routes)
        .on("GET /skep/blocked-ports", "[]")
        .on("GET /skep/networks", "[]")
        .on("GET /skep/probes", "{\"NodeID\":\"%s\"}".formatted(Views.node("m1", "ready").id()))
        .on("GET /skep/networks/problems", "[]")
        .on("GET /skep/engine-sockets", "[]")
        .on("GET /skep/outgoing", "[]")
        .on("GET /services", "[]")
        .on("GET /tasks", "[]")
        .on("GET /nodes", ModelJson.write(List.of(Views.node("m1", "ready"))));
  }

  @Test
  void probes_end_when_the_leader_stops_responding() {
    var api = swarm(3).stalling();

    Run.of(api, "doctor").exits(0).prints(Run.of(swarm(3), "doctor").out());
  }

  @Test
  void a_check_that_could_not_run_is_no_success() {
    var api = swarm(new FakeApi().refuse("GET /skep/probes", 503, "busy"), 3, "[]");

    assertThat(Run.of(api, "doctor").exits(8).out()).containsPattern("probes +unknown +busy");
  }

  @Test
  void a_notice_that_waits_for_a_retry_is_a_note() {
    var status =
        "{\"Health\":{\"Problems\":[],\"WaitingNotices\":1},"
            + ModelJson.write(status(3)).substring(1);
    var api = swarm(new FakeApi().on("GET /skep/status", status), 3, "[]");

    assertThat(Run.of(api, "doctor").exits(0).out()).contains("notices on their way: 1");
  }

  @Test
  void a_context_is_called_a_context(@TempDir Path home) throws IOException {
    var contexts = Files.createDirectories(home.resolve(".config/skep/contexts"));
    Files.writeString(contexts.resolve("skep.json"), "{\"Name\":\"skep\",\"Managers\":[]}");

    assertThat(Run.in(Map.of("HOME", home.toString()), swarm(3).inContext("skep"), "doctor").out())
        .contains("skep 1.2.3, reached through the context \"skep\"");
  }

  @Test
  void a_healthy_swarm_has_nothing_to_fix() {
    Run.of(swarm(3), "doctor")
        .exits(0)
        .complains("")
        .prints(
            """
            CHECK          RESULT    FOUND
            daemon         ok        skep 1.2.3 at its socket
            program        ok        of the same version
            swarm          ok        m1 is a part of it
            host           skipped   engine, disk and boot: run skep doctor on the host
            quorum         ok        HEALTHY  3/3 managers, can lose 1
            clocks         ok        within a second of each other
            certificates   ok        good for more than 7 days
            nodes          ok        all 1 are ready
            ingress        ok        0 published, served by every node
            firewall       ok        no active ufw or firewalld was found
            names          skipped   not tested: no task runs in an overlay network

            0 problems, 0 notes, 2 not checked
            """);
  }

  @Test
  void the_managers_are_checked_for_the_report() {
    var api = swarm(3);

    Run.of(api, "doctor");

    assertThat(api.calls).contains("GET /skep/status?check=1");
  }

  @ParameterizedTest
  @CsvSource({
    "manager-unusable, managers",
    "clock-skew, clocks",
    "tunnel-missing, tunnels",
    "leader-stalled, quorum"
  })
  void a_listed_problem_has_one_row_with_the_advice_of_the_list(String kind, String check) {
    var problem =
        new ReportedProblem(kind, "id", "m2", true, "cause", "its text", "its fix", List.of());
    var status =
        "{\"Health\":{\"Problems\":[%s]},".formatted(ModelJson.write(problem))
            + ModelJson.write(status(3)).substring(1);
    var info =
        "{\"Name\":\"m1\",\"Swarm\":{\"LocalNodeState\":\"active\",\"Cluster\":{\"ID\":\"c\",\"Version\":{\"Index\":1},\"CreatedAt\":\"2026-01-01T00:00:00Z\",\"UpdatedAt\":\"2026-01-01T00:00:00Z\",\"Spec\":{\"SkepEncryptPorts\":%s}}}}"
            .formatted(check.equals("tunnels"));
    var fields = Map.of("managers", ",\"Problem\":\"its text\"", "clocks", ",\"ClockSkewMs\":9000");
    var m2 = "\"Hostname\":\"m2\"";
    var api = new FakeApi();
    IntStream.range(0, 5).forEach(_ -> api.on("GET /info", info));
    api.on(
        "GET /skep/status",
        status.replaceFirst(m2 + "([^}]*)", m2 + "$1" + fields.getOrDefault(check, "")));

    var rows =
        Run.of(swarm(api, 3, "[]"), "doctor --format '{{.Name}}|{{.Result}}|{{.Fix}}'")
            .exits(1)
            .out();

    assertThat(rows.lines())
        .filteredOn(row -> row.contains("|FAIL|"))
        .containsExactly(check + "|FAIL|its fix");
    assertThat(rows).doesNotContain(kind.equals("leader-stalled") ? "quorum|note" : check + "|ok");
  }

  @Test
  void a_stalled_quorum_fails_even_if_the_daemon_lists_no_problem() {
    var status = ModelJson.write(Views.status(3)).replace("HEALTHY", "STALLED");
    var api = swarm(new FakeApi().on("GET /skep/status", status), 3, "[]");

    assertThat(Run.of(api, "doctor").exits(1).out()).containsPattern("quorum +FAIL +STALLED");
  }

  @Test
  void a_proxy_that_does_not_run_is_named_once() {
    var nodes =
        """
        [{"NodeID":"n1","Node":"m1","Text":""},
         {"NodeID":"n2","Node":"m2","Text":"the proxy does not run (it has not started)"}]\
        """;
    var routes =
        "[{\"Route\":\"a.lan\",%2$s,\"Nodes\":%1$s},{\"Route\":\"b.lan\",%2$s,\"Nodes\":%1$s}]"
            .formatted(nodes, "\"Service\":\"web\",\"State\":\"degraded\"");

    var run = Run.of(swarm(3, routes), "doctor").exits(1);

    assertThat(run.out())
        .contains("m2 serves no routes: the proxy does not run (it has not started)", "1 problem,")
        .doesNotContain("served by every node");
  }

  @Test
  void each_problem_comes_with_its_fix() {
    var down = List.of(Views.node("m1", "ready"), Views.node("n4", "down"));
    var api =
        new FakeApi()
            .on("GET /version", "{\"Version\":\"1.2.2\"}")
            .on("GET /info", "{\"Name\":\"m1\",\"Swarm\":{\"LocalNodeState\":\"active\"}}")
            .on("GET /skep/status", ModelJson.write(Views.status(2)))
            .on("GET /nodes", ModelJson.write(down))
            .on("GET /services", "[]")
            .on("GET /tasks", "[]")
            .on(
                "GET /skep/networks/problems",
                """
                [{"NodeID":"n","Node":"m1","Network":"","Text":"nft is missing"},
                 {"NodeID":"n","Node":"m1","Network":"app","Text":"ip link add: exit 2"}]\
                """)
            .on("GET /skep/outgoing", "[]")
            .on(
                "GET /skep/engine-sockets",
                """
                [{"TaskID":"t2","Service":"proxy","Node":"n2"},
                 {"TaskID":"t1","Service":"proxy","Node":"m1"}]\
                """)
            .on("GET /skep/networks", "[]")
            .refuse("GET /skep/probes", 503, "no manager answers")
            .refuse("GET /skep/ingress", 503, "an election is under way");

    Run.of(api, "doctor")
        .exits(1)
        .prints(
            """
            CHECK          RESULT    FOUND
            daemon         ok        skep 1.2.2 at its socket
            program        note      this is skep 1.2.3, the daemon 1.2.2
            swarm          ok        m1 is a part of it
            host           skipped   engine, disk and boot: run skep doctor on the host
            quorum         note      DEGRADED  2/3 managers, can lose 0
            clocks         unknown   not measured on m3, n4; the others are within a second of each other
            certificates   unknown   no manager has told when its expires
            ingress        unknown   an election is under way
            nodes          FAIL      n4 is down: heartbeat failure
            manager        FAIL      m3 does not take part
            networks       FAIL      app on m1: ip link add: exit 2
            networks       note      m1: names lead to tasks, not to virtual addresses: nft is missing
            sockets        note      proxy has the Docker Engine's socket on m1, n2: it controls the host and sees no swarm
            probes         unknown   no manager answers

            3 problems, 4 notes, 5 not checked
             X nodes: n4 is down: heartbeat failure
                 Start n4 if you can, and wait for it. If the host of n4 runs, repair it over SSH: `skep bootstrap apply`.
                 skep node wait n4
             X manager: m3 does not take part
                 Start its host if that is off, or else ask its daemon.
                 on m3: skep info
             X networks: app on m1: ip link add: exit 2
                 on m1: the daemon's log says more
             i program: this is skep 1.2.3, the daemon 1.2.2
                 `skep bootstrap apply` brings all hosts to one version
             i quorum: DEGRADED  2/3 managers, can lose 0
                 skep swarm status
             i networks: m1: names lead to tasks, not to virtual addresses: nft is missing
                 on m1: the daemon's log says more
             i sockets: proxy has the Docker Engine's socket on m1, n2: it controls the host and sees no swarm
                 skep service update --force proxy
            """);
  }

  @Test
  void who_was_kept_from_a_task_is_named() {
    var node =
        new IngressPort.OnNode(
            "n1",
            "n1",
            "",
            "serving",
            "",
            0,
            0,
            0,
            0,
            0,
            0,
            List.of(new IngressPort.Stranger("203.0.113.9", 4)),
            Optional.empty());
    var port =
        new IngressPort(8080, "tcp", "s1", "web", 80, List.of(), 0, 0, List.of(), List.of(node));

    assertThat(SwarmFindings.ingress(List.of(port)))
        .containsExactly(
            Finding.note(
                DoctorCheck.INGRESS,
                "203.0.113.9, which is not a node, was blocked from the task behind 8080/tcp on n1"
                    + " (4 packets dropped)",
                "if it is a node: skep node update --label-add skep.address=203.0.113.9 NODE"));
  }

  @Test
  void the_tunnels_are_not_called_ok_while_a_node_lacks_one() {
    var able = World.node("m1");
    able = able.withDescription(able.description().withDataPath(Overlay.SIMULATED.dataPath()));

    assertThat(SwarmFindings.tunnels(TunnelUse.ALL, List.of(able, Views.node("m2", "ready"))))
        .isEmpty();
    assertThat(SwarmFindings.tunnels(TunnelUse.IDLE, List.of(able, able))).isEmpty();
    assertThat(SwarmFindings.tunnels(TunnelUse.ALL, List.of(able, Views.node("m2", "down"))))
        .extracting(Finding::grade)
        .containsExactly(Finding.Grade.OK);
  }

  @Test
  void a_lost_quorum_has_its_own_code() {
    var run = Run.of(swarm(1), "doctor").exits(6);

    assertThat(run.out())
        .contains("quorum", "NO QUORUM  1/3 managers, 2 needed", "swarm recover")
        .doesNotContain("no leader: ");
  }

  @Test
  void without_a_daemon_the_rest_is_left_out() {
    var nowhere = new DaemonApi(ApiClient.unix(Path.of("/nowhere/skep.sock")), _ -> {});
    var api = new FakeApi().on("GET /version", () -> nowhere.get(ApiPath.of("version")));

    var run = Run.of(api, "doctor").exits(7);

    assertThat(run.out())
        .contains("daemon    FAIL", "1 problem, 0 notes", "     is the daemon running?");
    assertThat(api.calls).containsExactly("GET /version");
  }

  @Test
  void outside_a_swarm_it_says_how_to_begin() {
    var api =
        new FakeApi()
            .on("GET /version", "{\"Version\":\"1.2.3\"}")
            .on("GET /info", "{\"Name\":\"m1\",\"Swarm\":{\"LocalNodeState\":\"inactive\"}}");

    var run = Run.of(api, "doctor").exits(0);

    assertThat(run.out()).contains("m1 is in none\n     skep swarm init, or skep swarm join");
  }

  @Test
  void programs_read_it_too() {
    var json = Run.of(swarm(2), "doctor --format json").exits(1).out();

    var rows = json.lines().map(JsonText::read).toList();
    assertThat(rows).hasSize(12);
    assertThat(rows.get(8).get("Result").text()).isEqualTo("FAIL");
    assertThat(rows.get(8).get("Fix").text()).isEqualTo("on m3: skep info");
    Run.of(swarm(2), "doctor --format '{{.Name}}={{.Result}}'").exits(1);
    assertThat(Run.of(swarm(3), "doctor --format wide").out()).contains("FOUND", "FIX");
  }

  @Test
  void it_only_reads_and_has_the_logins_checked() {
    var api = swarm(3);

    Run.of(api, "doctor");

    assertThat(api.calls)
        .filteredOn(call -> !call.startsWith("GET "))
        .containsExactly("POST /skep/registry-check {}");
  }

  @Test
  void an_engine_in_the_way_is_named() {
    assertThat(HostFindings.engine(new HostFindings.Engine.Answers("/s", "28.0", "inactive")))
        .extracting(Finding::grade)
        .containsExactly(Grade.OK, Grade.OK);
    assertThat(HostFindings.engine(new HostFindings.Engine.Answers("/s", "28.0", "active")))
        .last()
        .isEqualTo(
            Finding.fail(
                DoctorCheck.SWARM_MODE,
                "Docker's own is active; two swarms would run on this host",
                Deletions.SWARM_MODE));
    assertThat(
            HostFindings.engine(
                new HostFindings.Engine.Silent("no answer", "systemctl start docker")))
        .containsExactly(Finding.fail(DoctorCheck.ENGINE, "no answer", "systemctl start docker"));
  }

  @Test
  void disks_and_ports() {
    assertThat(HostFindings.disk("/s", 5000L << 20, new Inodes(0, 9000)))
        .extracting(Finding::grade, Finding::found)
        .containsExactly(Grade.FAIL, "0 of 9000 inodes free for /s");
    assertThat(HostFindings.disk("/s", 99L << 20, Inodes.UNLIMITED).grade()).isEqualTo(Grade.FAIL);
    assertThat(HostFindings.disk("/s", 500L << 20, Inodes.UNLIMITED).grade()).isEqualTo(Grade.NOTE);
    assertThat(HostFindings.disk("/s", 5000L << 20, Inodes.UNLIMITED).grade()).isEqualTo(Grade.OK);
    assertThat(HostFindings.ports(List.of(new LocalPort(2377, false), new LocalPort(7800, true))))
        .isEqualTo(
            Finding.fail(
                DoctorCheck.OWN_PORTS,
                "2377/tcp is held by another program",
                "ss -ltnp 'sport = :2377'"));
    assertThat(HostFindings.dialled(List.of(new Dialled("m2", "10.0.0.2:7800", "timed out"))))
        .containsExactly(
            Finding.fail(
                DoctorCheck.OWN_PORTS,
                "m2 cannot be reached at 10.0.0.2:7800: timed out",
                "on m2: let this host in to 7800/tcp" + HostFindings.READDRESS));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ok      | 2592000000 | clocks +FAIL +n4 is 30d ahead
          ok      | -2000      | clocks +note +n4 is 2s behind
          ok      | 3          | clocks +ok +within a second of each other
          not run | too old    | clocks +unknown +not measured on n4; the others are within
          """)
  void a_worker_s_clock_is_ok_only_if_it_was_measured(String outcome, String detail, String row) {
    var worker = Views.node("n4", "ready");
    var clock = new Probe("clock", "", "", "", 0, 0).result(outcome, detail);
    var api =
        new FakeApi()
            .on(
                "GET /skep/probes",
                ModelJson.write(
                    new ProbeReport(worker.id(), "", Optional.empty(), List.of(clock))));
    IntStream.range(0, 20).forEach(_ -> api.on("GET /nodes", ModelJson.write(List.of(worker))));

    assertThat(Run.of(swarm(api, 3, "[]"), "doctor").out().lines())
        .filteredOn(line -> line.startsWith("clocks"))
        .singleElement()
        .asString()
        .containsPattern(row);
  }

  @Test
  void a_slow_status_is_no_difference_between_clocks() {
    var pacer = new FakePacer(Views.NOW);
    var api =
        new FakeApi()
            .on(
                "GET /skep/status",
                () -> {
                  pacer.pause(Duration.ofSeconds(8));
                  return ModelJson.write(Views.status(3));
                });

    assertThat(Run.paced(pacer, swarm(api, 3, "[]"), Map.of(), "doctor").out())
        .contains("within a second")
        .doesNotContain("this machine is");
  }

  @Test
  void clocks_and_certificates_are_measured_against_the_managers() {
    var status = Views.status(3);
    var nodes = List.of(Views.node("m1", "ready"));

    assertThat(SwarmFindings.clocks(status, status.now(), List.of(), Map.of(), Grade.UNKNOWN))
        .extracting(Finding::grade)
        .containsExactly(Grade.UNKNOWN);
    assertThat(
            SwarmFindings.clocks(
                status, status.now().plus(Duration.ofSeconds(2)), nodes, Map.of(), Grade.UNKNOWN))
        .extracting(Finding::grade, Finding::found)
        .containsExactly(tuple(Grade.NOTE, "this machine is 2s ahead"));
    assertThat(
            SwarmFindings.clocks(
                status, status.now().minus(Duration.ofSeconds(41)), nodes, Map.of(), Grade.UNKNOWN))
        .extracting(Finding::grade, Finding::fix)
        .containsExactly(tuple(Grade.FAIL, "on this machine: timedatectl set-ntp true"));
    var expired = ModelJson.write(Views.expiring(status, Duration.ofDays(-1)));
    var api = swarm(3).on("GET /skep/status", expired);
    api.get(ApiPath.of("skep", "status")); // the healthy response comes first
    assertThat(Run.of(api, "doctor").exits(1).out())
        .contains("m1 has an expired certificate", "on m1: skep info")
        .doesNotContain("good for more");
    assertThat(SwarmFindings.certificates(Views.expiring(status, Duration.ofDays(60))))
        .extracting(Finding::grade)
        .containsExactly(Grade.OK);
  }

  @Test
  void volumes_are_named_and_only_those_that_hold_a_service_are_problems() {
    var api =
        swarm(3)
            .on(
                "GET /skep/volumes",
                """
                [{"Name":"db","Type":"local","State":"unavailable","Services":["db"],
                  "Problem":"volume db is on n2, which is down"},
                 {"Name":"old","Type":"local","State":"unavailable",
                  "Problem":"volume old is on n2, which is down"},
                 {"Name":"sound","Type":"local","State":"ok"},
                 {"Name":"files","Type":"local","State":"ok","Copies":[
                  {"NodeID":"1","Node":"m1","NodeState":"ready","Role":"home"},
                  {"NodeID":"3","Node":"n3","NodeState":"ready","Role":"leftover"}]}]
                """)
            .on(
                "GET /skep/data-warnings",
                """
                [{"ServiceID":"s","Service":"app","Text":"app.1 moved from n2 to m1"}]
                """);

    assertThat(Run.of(api, "doctor").exits(1).out())
        .containsSubsequence(
            "1 problem, 3 notes",
            "X volumes: volume db is on n2, which is down",
            "skep volume inspect --pretty db",
            "volume old is on n2, which is down",
            "volume files is on m1, but a leftover copy on n3 may have other data",
            "app.1 moved from n2 to m1",
            "skep service why app")
        .doesNotContain("sound");
  }
}
