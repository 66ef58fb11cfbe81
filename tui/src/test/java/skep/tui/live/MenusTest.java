package skep.tui.live;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import skep.base.LoginProgress;
import skep.client.RouteInfo;
import skep.client.SwarmStatus;
import skep.health.SwarmObjects.ObjectChange;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.DaemonConnection.LossKind;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.ServiceSpec;
import skep.protocol.model.VolumeInfo;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.keys.KeyMap;
import skep.tui.keys.KeysFile;
import skep.tui.lists.Fetched;
import skep.tui.lists.Ref;
import skep.tui.model.DashCall;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.model.DashUpdate;
import skep.tui.model.DemoMode;
import skep.tui.model.DemoTour;
import skep.tui.model.LocalSetup;
import skep.tui.model.Popup;
import skep.tui.model.Transcript;
import skep.tui.model.View;
import skep.tui.resources.LocalProjects;

/// Each action fills in a command, shows it, and runs it only after a yes.
final class MenusTest {
  private static final Size SIZE = new Size(100, 30);
  private static final RouteInfo ROUTE =
      new RouteInfo(
          "shop.test",
          "s-web",
          "web",
          80,
          "",
          List.of(),
          RouteInfo.SERVING,
          List.of(),
          1,
          0,
          5,
          0,
          List.of(),
          List.of(),
          "",
          Optional.empty(),
          false);

  private final Typist dash = new Typist(SampleSwarm.dashboard(SIZE));

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          2 a h           | a@x b@y         | bootstrap add --role worker a@x b@y
          2 a g           | a@x;reboot      | bootstrap add --role manager 'a@x;reboot'
          2 a x           | a@x             | bootstrap replace m1 a@x
          2 a b           |                 | bootstrap reboot m1
          3 a l           | 81:80           | service update --detach --publish-add 81:80 api
          3 a h           | a.test:80/https | service update --detach --publish-add a.test:80/https api
          5 a w           | ""              | service update --detach --publish-rm 80 web
          5 Tab a h       | api a.test:1/http | service update --detach --publish-add a.test:1/http api
          """)
  void an_action_shows_its_command_and_asks(String keys, String answer, String command) {
    dash.send(keys.replace("Tab", "\t").split(" "));
    if (answer != null) {
      dash.paste(answer).send("\r");
    }

    assertThat(dash.screen()).contains("$ skep " + command);
    assertThat(dash.commands()).isEmpty();
    assertThat(dash.send("y").commands()).containsExactly(command);
  }

  @Test
  void a_dashboard_without_a_swarm_offers_to_make_one() {
    var start =
        DashModel.start(SIZE, KeyMap.DEFAULT, dash.model.settings(), SampleSwarm.NOW)
            .withSetup(new LocalSetup(false, false, List.of(), "skep"));
    var lost =
        new DaemonConnection.Lost(
            "no daemon", LossKind.UNREACHABLE, 1, SampleSwarm.NOW, SampleSwarm.NOW);
    var empty = new Typist(SampleSwarm.withNews(start, new SwarmNews.Disconnected(lost)));

    assertThat(new Typist(start).screen()).as("while it connects").doesNotContain("make a swarm");
    assertThat(empty.screen()).contains("Welcome to skep", "a make a swarm");
    assertThat(empty.send("a", "b", "root@one", "\r", "y").commands())
        .containsExactly("bootstrap apply root@one");
  }

  @Test
  void without_a_leader_the_ports_and_routes_are_unknown_and_not_absent() {
    var lost = new Typist(withStatus(dash.model, "NO QUORUM"));

    assertThat(lost.send("5").screen())
        .contains("not known without a leader")
        .doesNotContain("no service publishes", "nothing here", "ports 0", "routes 0");
  }

  @Test
  void the_tour_does_not_take_an_election_for_the_return_of_the_quorum() {
    var waiting = SampleSwarm.withoutQuorum(SIZE).withTour(Optional.of(DemoTour.Step.REGAIN));

    assertThat(withStatus(waiting, "DEGRADED").tour()).contains(DemoTour.Step.REGAIN);
  }

  /// A manager without a leader has reported this state, and neither ports nor routes.
  private static DashModel withStatus(DashModel model, String state) {
    var lost = ModelJson.write(SampleSwarm.withoutQuorum(SIZE).swarm().status().orElseThrow());
    var status = ModelJson.read(SwarmStatus.class, lost.replace("NO QUORUM", state));
    var live = (DaemonConnection.Live) model.swarm().connection();
    return SampleSwarm.withNews(
        model, new SwarmNews.Observed(status, List.of(), List.of(), List.of(), live));
  }

  @Test
  void an_empty_list_names_the_action_that_fills_it() {
    assertThat(dash.send("5", "\t").screen()).contains("a publish a host name for a service");
  }

  @Test
  void the_project_of_the_directory_is_deployed() {
    var projects = new LocalProjects(Optional.empty(), new TreeMap<>(), Optional.of("notes"));
    dash.happen(model -> SampleSwarm.after(model, new DashEvent.ProjectsFound(projects)));

    assertThat(dash.send("3", "a", "e").screen()).contains("deploy notes?");
    assertThat(dash.send("y").commands()).containsExactly("up");
  }

  @Test
  void a_project_that_is_found_after_its_first_deploy_does_not_move_the_view() {
    var here = Optional.of("notes");
    for (var deployed : List.of(Optional.<String>empty(), here)) {
      var found = new DashEvent.ProjectsFound(new LocalProjects(deployed, new TreeMap<>(), here));
      dash.happen(model -> SampleSwarm.after(model, found));
    }

    assertThat(dash.model.here().view()).isEqualTo(View.OVERVIEW);
  }

  @Test
  void a_port_leads_to_the_log_of_its_service() {
    assertThat(dash.send("5", "l").screen()).contains("logs web");
  }

  @ParameterizedTest
  @ValueSource(strings = {"1", "3"})
  void the_question_of_a_recovery_closes_when_the_quorum_is_back(String way) {
    var lost = new Typist(SampleSwarm.withoutQuorum(SIZE)).send(way);
    assertThat(lost.model.popup()).isInstanceOf(Popup.Confirm.class);

    lost.happen(model -> SampleSwarm.after(model, new DashEvent.SwarmChanged(dash.model.swarm())));

    assertThat(lost.model.popup()).isEqualTo(Popup.NONE);
    assertThat(lost.screen()).contains("the quorum is back");
  }

  @Test
  void a_field_completes_as_the_shell_does() {
    var line = "service update api --image ng";
    dash.send("3", "a", "i", "\025", "ng", "\t");
    assertThat(dash.calls).contains(new DashCall.Complete(line));

    var found = new DashEvent.Completed(line, List.of(new Popup.Candidate("nginx:1.27", "")));
    dash.happen(model -> SampleSwarm.after(model, found));

    assertThat(dash.send("\r", "y").commands())
        .containsExactly("service update --detach --image nginx:1.27 api");
  }

  @Test
  void a_forward_runs_beside_other_commands_until_the_user_ends_it() {
    var line = "forward web 0:80";
    dash.send("5", "\017", "y");
    var listening = new DashEvent.Streamed(line, List.of("127.0.0.1:4711 -> web:80"));
    dash.happen(model -> SampleSwarm.after(model, listening)).send(":", "scale web=2", "\r", "2");

    assertThat(streamed()).containsExactly(line);
    assertThat(dash.commands()).containsExactly("scale web=2");
    assertThat(dash.screen()).contains("127.0.0.1:4711 -> web:80  Ctrl-C ends");

    dash.send("5", "\017");
    assertThat(streamed()).isEmpty();
  }

  @Test
  void a_command_that_runs_on_shows_its_lines_and_ends_with_its_view() {
    var line = "service logs -f web";
    dash.send(":", line, "\r");
    var lines = IntStream.range(0, 99).mapToObj(number -> "line " + number).toList();
    dash.happen(model -> SampleSwarm.after(model, new DashEvent.Streamed(line, lines)));

    assertThat(dash.screen()).contains("line 98");
    assertThat(dash.send(":", "scale web=2", "\r").commands()).containsExactly("scale web=2");
    assertThat(streamed()).containsExactly(line);

    dash.send("\033");
    assertThat(streamed()).isEmpty();
  }

  @Test
  void a_reader_of_such_a_command_keeps_the_place_and_is_told_of_dropped_lines() {
    var line = "service logs -f web";
    dash.send(":", line, "\r");
    print(line, 0, 1000);
    var before =
        dash.send("\033[5~").screen().lines().filter(it -> it.startsWith("│ line ")).toList();

    print(line, 1000, 1200);

    assertThat(before).isNotEmpty();
    assertThat(dash.screen()).contains(before);
    assertThat(dash.send("g").screen()).contains("earlier lines were dropped", "line 201");
  }

  private void print(String line, int from, int to) {
    var lines = IntStream.range(from, to).mapToObj(number -> "line " + number).toList();
    dash.happen(model -> SampleSwarm.after(model, new DashEvent.Streamed(line, lines)));
  }

  @Test
  void an_own_command_keeps_a_quoted_hash_and_follows_only_one_row() {
    var keys = KeysFile.read("command F6: service logs -f --grep 'job #1' {name} # mine\n").map();
    assertThat(keys.commands()).containsValue("service logs -f --grep 'job #1' {name}");

    dash.happen(model -> model.withKeys(keys)).send("3", " ", " ", "\033[17~");

    assertThat(dash.screen()).contains("this is for one row");
  }

  @Test
  void a_route_has_a_url_and_live_requests() {
    dash.happen(model -> SampleSwarm.withNews(model, SampleSwarm.observed(List.of(ROUTE))));

    assertThat(dash.send("5", "\t", "\031").calls).contains(new DashCall.Copy("http://shop.test"));
    dash.send("\r");
    assertThat(streamed()).containsExactly("route logs -f --tail 50 shop.test");
  }

  @Test
  void a_port_has_a_url() {
    assertThat(dash.send("5", "\031").calls).contains(new DashCall.Copy("http://192.0.2.11:8080"));
  }

  @Test
  void a_shell_that_cannot_start_gets_advice() {
    var line = dash.send("3", "s").commands().getFirst();
    dash.happen(model -> SampleSwarm.after(model, new DashEvent.Returned(line, 127, "")));

    assertThat(line).contains("exec bash");
    assertThat(dash.screen()).contains("if the image has no shell");
  }

  @Test
  void a_context_is_chosen_from_a_list_and_leaves_an_open_question() {
    dash.send(":", "down", "\r", ":", "ctx", "\r");
    var contexts =
        Fetched.of(
            new Fetched.Request.Contexts(), List.of(new Fetched.Context("staging", "", false)));
    var question = new DashEvent.Asked(1, new Transcript.Question("Go on? [y/N] ", false));
    dash.happen(model -> SampleSwarm.after(model, new DashEvent.Polled(contexts)));
    dash.happen(model -> SampleSwarm.after(model, question)).send("\r");

    assertThat(dash.calls)
        .contains(new DashCall.Run(2, "use staging"))
        .doesNotContain(new DashCall.Stop(1));
  }

  @Test
  void a_command_of_the_keymap_file_asks_and_keeps_the_name_one_word() {
    var keys = KeysFile.read("command F6: service logs --tail 5 {name} | wc -l\r\n").map();
    dash.happen(model -> SampleSwarm.grown(model.withKeys(keys), "a b;c"))
        .send("3", "g", "\033[17~");

    assertThat(dash.commands()).isEmpty();
    assertThat(dash.send("y").commands()).containsExactly("service logs --tail 5 'a b;c' | wc -l");
    assertThat(KeysFile.read("command F6: exec web sh -c 'echo {name}'").complaints())
        .containsExactly("line 1: write {name} outside of quotes; skep quotes it");
  }

  @Test
  void help_begins_with_the_keys_of_the_view() {
    assertThat(dash.send("3", "?").screen()).containsPattern("Keys .*\\n.*In this view");
  }

  @Test
  void the_nodes_are_on_a_small_overview() {
    assertThat(new Typist(SampleSwarm.failing(new Size(80, 24))).screen()).contains("m1", "m2");
  }

  @Test
  void a_new_message_does_not_stand_beside_an_old_command() {
    dash.send(":", "scale web=2", "\r");
    dash.happen(model -> SampleSwarm.after(model, new DashEvent.Ran(1, 0, "", "")));

    assertThat(dash.send("m").screen()).contains("mouse on").doesNotContain("scale web=2");
  }

  @Test
  void a_long_error_is_shown_whole() {
    var error = "error: " + "a cause of many words ".repeat(8) + "and its end";
    dash.send(":", "up", "\r");
    dash.happen(model -> SampleSwarm.after(model, new DashEvent.Ran(1, 1, "", error)));

    assertThat(dash.screen()).contains("its end");
  }

  @Test
  void a_small_overview_says_that_another_swarm_answers() {
    var why =
        "cannot connect to the skep daemon at prod: no manager can be reached\n      ssh://m1: ";
    var refusal = "another swarm answers there now; `use prod` switches to it";
    var lost =
        new DaemonConnection.Lost(
            why + refusal, LossKind.UNREACHABLE, 1, SampleSwarm.NOW, SampleSwarm.NOW);
    var small = new Typist(SampleSwarm.dashboard(new Size(80, 24)));

    small.happen(model -> SampleSwarm.withNews(model, new SwarmNews.Disconnected(lost)));

    assertThat(small.screen()).contains(refusal);
  }

  @Test
  void a_small_header_names_the_hosts_that_are_tried() {
    var lost =
        new DaemonConnection.Lost(
            "gone", LossKind.UNREACHABLE, 1, SampleSwarm.NOW, SampleSwarm.NOW);
    var login = new LoginProgress(List.of("192.0.2.11", "192.0.2.12"), Optional.empty());
    var small = new Typist(SampleSwarm.dashboard(new Size(80, 24)).withLogin(login));

    small.happen(model -> SampleSwarm.withNews(model, new SwarmNews.Disconnected(lost)));

    assertThat(small.screen())
        .contains("OFFLINE", "trying 192.0.2.11, 192.0.2.12")
        .doesNotContain("in 0s");
  }

  @Test
  void why_on_a_node_names_its_problems_and_their_fixes() {
    var node = dash.model.swarm().objects().node("n4").orElseThrow();
    change(node.withDescription(node.description().withOutdatedManager(Optional.of(true))));

    assertThat(dash.send("2", "/", "n4", "\r", "w").screen())
        .contains("n4 was a manager before", "skep bootstrap apply")
        .doesNotContain("WireGuard");
  }

  private void change(ClusterObject object) {
    dash.happen(model ->
        SampleSwarm.changed(model, new ObjectChange(300, SampleSwarm.NOW, false, object, "")));
  }

  @Test
  void why_on_a_project_asks_the_command() {
    assertThat(dash.send(":", "stacks", "\r", "w").calls)
        .contains(new DashCall.Explain(Ref.stack("shop"), List.of("service", "why", "shop")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"1", "3"})
  void after_a_failed_update_a_row_names_the_image_that_runs(String view) {
    var api = dash.model.swarm().objects().service("s-api").orElseThrow();
    change(api.withUpdateStatus(api.updateStatus().map(status -> status.paused("a task failed"))));
    dash.happen(model -> model.withSize(new Size(200, 50)));

    assertThat(dash.send(view).screen()).containsPattern("6/6 .* api:1, not \\S*api:43");
  }

  @Test
  void the_overview_of_a_swarm_without_services_offers_to_add_hosts() {
    for (var service : dash.model.swarm().objects().services().values()) {
      dash.happen(model -> SampleSwarm.removed(model, service));
    }

    assertThat(dash.send("\t", "z").screen()).contains("a deploy this directory's project");
    assertThat(dash.send("a", "h", "a@x", "\r", "y").commands())
        .containsExactly("bootstrap add --role worker a@x");
  }

  @Test
  void a_switch_drops_the_rows_the_streams_and_the_question_of_the_old_swarm() {
    dash.send("5", "\017", "y", ":", "use staging", "\r", "3", "u");
    assertThat(dash.model.popup()).isInstanceOf(Popup.Confirm.class);
    var ran = new DashEvent.Ran(1, 0, "", "");

    var step =
        DashUpdate.update(dash.model, new DashEvent.Switched(ran, "staging", "", DemoMode.NONE));

    assertThat(step.calls()).contains(new DashCall.Streaming(List.of()));
    assertThat(dash.happen(_ -> step.model()).screen()).doesNotContain("api", "web", "m2");
    assertThat(dash.send("y").commands()).containsExactly("use staging");
  }

  @ParameterizedTest
  @CsvSource({"m, n4, volume mv pgdata n4", "b, my db.tar, volume backup pgdata 'my db.tar'"})
  void a_volume_is_moved_and_backed_up(String key, String answer, String command) {
    var volume =
        ModelJson.read(
            VolumeInfo.class, "{\"Name\":\"pgdata\",\"Type\":\"local\",\"State\":\"ok\"}");
    var data = new SwarmNews.DataRead(new SwarmData(List.of(volume), List.of(), List.of()));
    dash.happen(model -> SampleSwarm.withNews(model, data));

    dash.send(":", "vol", "\r", "a", key, answer, "\r");

    assertThat(dash.commands()).isEmpty();
    assertThat(dash.send("y").commands()).containsExactly(command);
  }

  @Test
  void a_description_has_the_command_and_the_mounts_but_no_password() {
    var json =
        """
        {"Name":"api","TaskTemplate":{"ContainerSpec":{"Image":"api:1",
         "Command":["serve"],"Args":["--port=80"],"Env":["DB_PASS=hunter2"],
         "Mounts":[{"Type":"volume","Source":"data","Target":"/data","ReadOnly":true}]}}}
        """;
    var api = dash.model.swarm().objects().service("s-api").orElseThrow();
    change(api.withSpec(ModelJson.read(ServiceSpec.class, json)));

    assertThat(dash.send("3", "d").screen())
        .contains("serve --port=80", "volume data at /data, read-only", "DB_PASS=[hidden]")
        .doesNotContain("hunter2");
  }

  @Test
  void the_demo_leaves_its_tour_and_kills_the_manager_under_the_cursor() {
    var demo = new DemoMode(DemoMode.Kind.FIRST_SCREEN, OptionalInt.empty());
    dash.happen(model ->
        model
            .withSettings(model.settings().withDemo(demo))
            .withTour(Optional.of(DemoTour.Step.KILL)));

    assertThat(dash.screen()).contains("Q ends tour");
    assertThat(dash.send("Q").screen()).doesNotContain("ends tour");
    assertThat(dash.send(":", "managers", "\r", "G", "K").calls)
        .contains(new DashCall.KillNode("m3"));
  }

  /// The endless commands that the loop would be running now.
  private List<String> streamed() {
    return dash.calls.reversed().stream()
        .flatMap(call ->
            call instanceof DashCall.Streaming(var lines) ? Stream.of(lines) : Stream.empty())
        .findFirst()
        .orElseThrow();
  }
}
