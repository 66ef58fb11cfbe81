package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import skep.model.Task.TaskState;
import skep.tui.BadUpdate;
import skep.tui.SampleShop;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.cells.Frame;
import skep.tui.cells.Style;
import skep.tui.keys.Key;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.screens.DashView;

/// The pictures in docs/ are what the dashboard draws. `-Dskep.rewrite=true` writes them again.
final class ScreenshotsTest {
  private static final Path DIRECTORY = Path.of("..", "docs", "screens");
  private static final Size SIZE = new Size(100, 30);
  private static final Size WIDE = new Size(140, 35);

  @Test
  void the_overview() throws IOException {
    compare("overview", SampleShop.after(WIDE, "1"));
  }

  @Test
  void the_welcome() throws IOException {
    compare("welcome", StartScreenTest.welcome(SIZE));
  }

  @Test
  void the_past() throws IOException {
    compare("past", SampleShop.after(WIDE, "< < <"));
  }

  @Test
  void the_map_while_tasks_move_away_from_a_dead_node() throws IOException {
    var model = SampleSwarm.after(SampleSwarm.dashboard(SIZE), new DashEvent.Pressed(new Key("9")));

    model =
        SampleSwarm.changed(
            model, SampleSwarm.down(5), SampleSwarm.moved("api", 5, "n7", TaskState.PREPARING));

    compare("map", model);
  }

  @Test
  void a_service_page() throws IOException {
    compare("service", SampleShop.after(new Size(100, 40), "3 / w e b Enter Enter"));
  }

  @Test
  void a_project_page() throws IOException {
    // The route gets the request rate of the recorded numbers that the page plots.
    var page =
        ProjectPageTest.page("gaps", new Size(120, 36), json -> json.replace(":42.0,", ":1200.0,"));
    compare("project", SampleSwarm.pressed(page, "_"));
  }

  @Test
  void a_log() throws IOException {
    compare("logs", LogScreensTest.after(new Size(120, 30), "l"));
  }

  @Test
  void the_history() throws IOException {
    compare("history", SampleShop.after(new Size(100, 15), ": h i s t o r y Enter"));
  }

  @Test
  void the_repair_of_a_dead_host() throws IOException {
    compare("repair", RepairScreenTest.steps(SIZE));
  }

  @Test
  void a_lost_quorum() throws IOException {
    compare("no-quorum", SampleSwarm.withoutQuorum(SIZE));
  }

  /// The picture at the top of the README.
  @Test
  void a_node_dies_and_its_tasks_move() throws IOException {
    var quiet = SampleShop.after(WIDE, "1");
    var dead = SampleSwarm.changed(quiet, SampleSwarm.down(5));
    var map = SampleSwarm.after(dead, new DashEvent.Pressed(new Key("9")));
    var moving = SampleSwarm.changed(map, SampleSwarm.moved("api", 5, "n7", TaskState.PREPARING));
    var moved = SampleSwarm.changed(moving, SampleSwarm.moved("api", 5, "n7", TaskState.RUNNING));

    compare(
        "moving",
        Svg.moving(
            Stream.of(quiet, dead, moving, moved, SampleShop.after(WIDE, "< < <"))
                .map(model -> DashView.draw(model, false))
                .toList()));
  }

  @Test
  void an_update_that_breaks_a_service_is_taken_back() throws IOException {
    compare(
        "bad-update",
        Svg.moving(
            BadUpdate.screens(SIZE).stream().map(model -> DashView.draw(model, false)).toList()));
  }

  /// `LiveTableTest` of the shell records these frames of a real `up`.
  @Test
  void a_project_is_deployed() throws IOException {
    var recorded = Files.readString(Path.of("src", "test", "resources", "up-frames.txt"));
    var screens =
        Stream.of(recorded.split("---\n", -1)).map(text -> text.lines().toList()).toList();
    var size = new Size(100, screens.stream().mapToInt(List::size).max().orElseThrow());
    var frames = new ArrayList<Frame>();
    for (var lines : screens) {
      var frame = new Frame(size, false);
      for (int y = 0; y < lines.size(); y++) {
        frame.put(0, y, lines.get(y), Style.PLAIN);
      }
      frames.add(frame);
    }

    compare("up", Svg.moving(frames));
  }

  private static void compare(String name, DashModel model) throws IOException {
    compare(name, Svg.of(DashView.draw(model, false), false));
  }

  private static void compare(String name, String picture) throws IOException {
    var file = DIRECTORY.resolve(name + ".svg");
    if (Boolean.getBoolean("skep.rewrite")) {
      Files.createDirectories(DIRECTORY);
      Files.writeString(file, picture);
    }
    assertThat(picture).isEqualTo(Files.readString(file));
  }
}
