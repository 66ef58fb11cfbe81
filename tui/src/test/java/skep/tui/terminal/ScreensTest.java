package skep.tui.terminal;

import static skep.tui.SampleSwarm.pressed;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.DaemonConnection.LossKind;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.Task.TaskState;
import skep.tui.SampleLogs;
import skep.tui.SampleSwarm;
import skep.tui.SwarmOfSize;
import skep.tui.cells.Area.Size;
import skep.tui.keys.Key;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;

/// Every view at every size, as it is on a terminal: in colour, without, and in ASCII. Each is
/// reached by keys, as a person would.
final class ScreensTest {
  private static final List<Size> SIZES =
      List.of(new Size(80, 24), new Size(120, 40), new Size(200, 60));

  /// Name of the screen, and the keys that lead to it from the overview.
  private static final List<List<String>> WAYS =
      List.of(
          List.of("overview"),
          List.of("overview-services", "Tab", "j", "j"),
          List.of("overview-nodes", "Tab", "Tab", "j"),
          List.of("problems-only", "!"),
          List.of("roll-back", "Tab", "j", "j", "j", "b"),
          List.of("nodes", "2", "j"),
          List.of("services", "3"),
          List.of("tasks", "4", "j", "j"),
          List.of("tasks-ended", "4", "H"),
          List.of("ingress", "5"),
          List.of("port", "5", "Enter"),
          List.of("events", "6"),
          List.of("managers", "7"),
          List.of("operations", "8"),
          List.of("map", "9"),
          List.of("networks", ":", "n", "e", "t", "Enter", "j"),
          List.of("network", ":", "n", "e", "t", "Enter", "Enter"),
          List.of("network-described", ":", "n", "e", "t", "Enter", "j", "d"),
          List.of("stacks", ":", "s", "t", "a", "c", "k", "Enter"),
          List.of("stack", ":", "s", "t", "a", "c", "k", "Enter", "Enter"),
          List.of("stack-actions", ":", "s", "t", "a", "c", "k", "Enter", "a"),
          List.of("stack-removed", ":", "s", "t", "a", "c", "k", "Enter", "a", "r"),
          List.of("node", "2", "Enter"),
          List.of("service", "3", "j", "Enter"),
          List.of("rollout", "3", "Enter"),
          List.of("describe", "3", "j", "j", "j", "d"),
          List.of("describe-task", "2", "Enter", "j", "d"),
          List.of("search-logs", "F", "r", "e", "f"),
          List.of("yaml", "2", "Y"),
          List.of("why", "3", "j", "w"),
          List.of("split", "3", "v"),
          List.of("filter", "4", "/", "w", "e", "b"),
          List.of("filter-wrong", "4", "/", "w", "("),
          List.of("command", ":", "n", "o", "d", "e"),
          List.of("help", "?"),
          List.of("menu", "2", "a"),
          List.of("confirm", "2", "j", "a", "w"),
          List.of("confirm-severe", "3", "j", "a", "r"),
          List.of("sort", "3", "o"),
          List.of("leave", "q"));

  static Stream<Arguments> screens() {
    return SIZES.stream()
        .flatMap(
            size -> WAYS.stream().map(way -> Arguments.of(name(way.getFirst(), size), size, way)));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("screens")
  void a_screen_looks_as_it_did(String name, Size size, List<String> way) {
    var model = SampleSwarm.dashboard(size);

    for (var key : way.subList(1, way.size())) {
      model = SampleSwarm.after(model, new DashEvent.Pressed(new Key(key)));
    }

    Golden.check(name, model);
  }

  static Stream<Arguments> swarms() {
    return SIZES.stream()
        .flatMap(size ->
            Stream.of(
                Arguments.of(name("empty", size), SwarmOfSize.of0(size)),
                Arguments.of(name("tasks-3", size), SwarmOfSize.of3(size)),
                Arguments.of(name("tasks-200", size), SwarmOfSize.of200(size)),
                Arguments.of(name("tasks-5000", size), SwarmOfSize.of5000(size)),
                Arguments.of(name("failing", size), SampleSwarm.failing(size)),
                Arguments.of(name("map-200", size), pressed(SwarmOfSize.of200(size), "9")),
                Arguments.of(name("map-5000", size), pressed(SwarmOfSize.of5000(size), "9"))));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("swarms")
  void a_swarm_of_any_size_has_its_overview(String name, DashModel model) {
    Golden.check(name, model);
  }

  static Stream<Size> sizes() {
    return SIZES.stream();
  }

  @ParameterizedTest
  @MethodSource("sizes")
  void without_a_quorum_it_says_what_is_known_and_what_to_do(Size size) {
    Golden.check(name("no-quorum", size), SampleSwarm.withoutQuorum(size));
  }

  @ParameterizedTest
  @MethodSource("sizes")
  void without_a_connection_it_says_how_old_everything_is(Size size) {
    var lost =
        new DaemonConnection.Lost(
            "cannot connect to the skep daemon at /run/skep/skep.sock: No such file or directory",
            LossKind.UNREACHABLE,
            3,
            SampleSwarm.NOW,
            SampleSwarm.NOW.plusSeconds(16));
    var model = SampleSwarm.withNews(SampleSwarm.dashboard(size), new SwarmNews.Disconnected(lost));

    model = SampleSwarm.after(model, new DashEvent.Ticked(SampleSwarm.NOW.plusSeconds(12)));

    Golden.check(name("offline", size), model);
  }

  @ParameterizedTest
  @MethodSource("sizes")
  void a_dead_nodes_tasks_move_on_the_map(Size size) {
    var model = pressed(SampleSwarm.dashboard(size), "9");

    model =
        SampleSwarm.changed(
            model,
            SampleSwarm.down(5),
            SampleSwarm.moved("api", 5, "n7", TaskState.PREPARING),
            SampleSwarm.moved("web", 2, "n7", TaskState.RUNNING));

    Golden.check(name("map-moving", size), model);
  }

  @ParameterizedTest
  @MethodSource("sizes")
  void what_a_command_did_stays_on_the_screen(Size size) {
    var model = pressed(SampleSwarm.dashboard(size), "3");
    for (var key : List.of(":", "s", "c", "a", "l", "e", "Enter")) {
      model = pressed(model, key);
    }

    model =
        SampleSwarm.after(
            model, new DashEvent.Ran(1, 2, "", "error: unknown command: skep scale\n"));

    Golden.check(name("failed-command", size), model);
  }

  @ParameterizedTest
  @MethodSource("sizes")
  void before_the_first_response(Size size) {
    var full = SampleSwarm.dashboard(size);
    var model = DashModel.start(size, full.keys(), full.settings(), SampleSwarm.NOW);
    var lost =
        new DaemonConnection.Lost(
            "This node is not a swarm manager.",
            LossKind.REFUSED,
            1,
            SampleSwarm.NOW,
            SampleSwarm.NOW.plus(Duration.ofSeconds(2)));

    Golden.check(
        name("opening", size), SampleSwarm.withNews(model, new SwarmNews.Disconnected(lost)));
  }

  @ParameterizedTest
  @MethodSource("sizes")
  void logs_of_several_tasks_are_one_text(Size size) {
    var model = pressed(pressed(SampleSwarm.dashboard(size), "3"), "j");
    for (int i = 0; i < 2; i++) {
      model = pressed(model, "j");
    }
    model = pressed(model, "l");

    model = new SampleLogs(SampleSwarm.log()).served(model);

    Golden.check(name("logs", size), model);
    for (var key : List.of("t", "W", "/", "r", "e", "f", "u", "s", "e", "d", "Enter", "k")) {
      model = pressed(model, key);
    }
    Golden.check(name("logs-searched", size), model);
  }

  @ParameterizedTest
  @MethodSource("sizes")
  void a_search_shows_the_lines_of_all_tasks_that_match(Size size) {
    var model = SampleSwarm.dashboard(size);
    for (var key : List.of("F", "r", "e", "f", "u", "s", "e", "d", "|", "5", "0", "2", "Enter")) {
      model = pressed(model, key);
    }

    model = new SampleLogs(SampleSwarm.log()).served(model);

    Golden.check(name("logs-of-all", size), model);
  }

  private static String name(String screen, Size size) {
    return "%s-%dx%d".formatted(screen, size.width(), size.height());
  }
}
