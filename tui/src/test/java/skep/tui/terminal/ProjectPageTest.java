package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.client.RouteInfo;
import skep.client.SwarmStatus;
import skep.health.SwarmObjects;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.Certificate;
import skep.model.ClusterObject;
import skep.model.ModelJson;
import skep.model.Node;
import skep.model.Service;
import skep.model.Task;
import skep.protocol.RevisionInfo;
import skep.protocol.StatsHistory;
import skep.protocol.StatsSeries;
import skep.protocol.model.VolumeInfo;
import skep.text.JsonText;
import skep.text.Value;
import skep.tui.SampleRecord;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.keys.KeyMap;
import skep.tui.lists.Fetched;
import skep.tui.lists.RecordedData;
import skep.tui.model.DashEvent;
import skep.tui.model.DashModel;
import skep.tui.model.DemoMode;
import skep.tui.screens.DashView;
import skep.tui.terminal.Palette.Colours;
import skep.tui.terminal.Palette.Theme;

/// The page of the sample project of `ProjectCheckTest`.
final class ProjectPageTest {
  private static final Path SAMPLES = Path.of("../modules/health/src/test/resources/status");
  private static final Size SMALL = new Size(80, 24);
  private static final Size USUAL = new Size(120, 36);

  static DashModel page(String sample, Size size) throws IOException {
    return page(sample, size, UnaryOperator.identity());
  }

  /// @param edit changes the responses
  static DashModel page(String sample, Size size, UnaryOperator<String> edit) throws IOException {
    var json = new LinkedHashMap<String, Value>();
    for (var name : List.of("healthy", sample)) {
      var file = Files.readString(SAMPLES.resolve(name + ".json"));
      json.putAll(((Value.Fields) JsonText.read(edit.apply(file))).values());
    }
    var objects = new ArrayList<ClusterObject>(list(json, "/nodes", Node.class));
    objects.addAll(list(json, "/services", Service.class));
    objects.addAll(list(json, "/tasks", Task.class));
    objects.addAll(list(json, "/certificates", Certificate.class));
    var settings =
        new DashModel.Settings(false, false, false, false, ZoneOffset.UTC, "", "", DemoMode.NONE);
    var model =
        SampleSwarm.withNews(
            DashModel.start(size, KeyMap.DEFAULT, settings, SampleSwarm.NOW),
            new SwarmNews.Observed(
                ModelJson.read(SwarmStatus.class, text(json, "/skep/status")),
                List.of(),
                list(json, "/skep/routes", RouteInfo.class),
                List.of(),
                new DaemonConnection.Live("docker-node01", Duration.ofMillis(8), "")),
            new SwarmNews.Loaded(SwarmObjects.of(1, objects)),
            new SwarmNews.DataRead(
                new SwarmData(
                    list(json, "/skep/volumes", VolumeInfo.class), List.of(), List.of())));
    model = SampleRecord.read(SampleSwarm.pressed(model, ": s t a c k Enter Enter".split(" ")));
    var revisions = list(json, "/skep/stacks/shop/revisions", RevisionInfo.class);
    return SampleSwarm.after(
        model, new DashEvent.Polled(Fetched.of(new Fetched.Request.Revisions("shop"), revisions)));
  }

  private static String text(Map<String, Value> json, String path) {
    return JsonText.write(json.getOrDefault(path, Value.nothing()));
  }

  private static <T> List<T> list(Map<String, Value> json, String path, Class<T> type) {
    return ModelJson.readList(type, text(json, path));
  }

  private static String screen(DashModel model) {
    return Golden.rows(DashView.draw(model, false), new Theme(Colours.NONE, false));
  }

  /// The page when only the last minutes have numbers.
  private static DashModel recordedFor(int minutes) throws IOException {
    var model = SampleSwarm.pressed(page("healthy", USUAL), "_");
    var data = model.time().data();
    var all = data.histories().getFirst();
    var series =
        all.series().stream()
            .map(one ->
                new StatsSeries(
                    one.kind(),
                    one.name(),
                    "",
                    "",
                    one.total(),
                    one.points().subList(all.steps() - minutes, all.steps())))
            .toList();
    var history =
        new StatsHistory(all.since(), all.until(), all.step(), Optional.empty(), List.of(), series);
    return SampleSwarm.after(
        model,
        new DashEvent.RecordRead(
            new RecordedData(
                data.query(),
                List.of(history),
                data.minute(),
                List.of(),
                List.of(),
                data.revisions(),
                "")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"healthy", "gaps", "failing"})
  void the_page_looks_as_it_did(String sample) throws IOException {
    for (var size : List.of(SMALL, USUAL)) {
      Golden.check(
          "project-%s-%dx%d".formatted(sample, size.width(), size.height()), page(sample, size));
    }
  }

  @Test
  void a_new_project_has_no_empty_plots() throws IOException {
    assertThat(screen(recordedFor(2))).doesNotContain("Last hour", "REQUESTS");
    assertThat(screen(SampleSwarm.pressed(recordedFor(2), "%"))).contains("plots begin after 3");
    Golden.check("project-new-120x36", recordedFor(5));
  }

  @Test
  void the_smallest_terminal_keeps_the_worst_line_and_the_lists() throws IOException {
    assertThat(screen(page("failing", DashModel.SMALLEST)))
        .contains("FAILING", "more with :status shop", "> shop_db", "Releases");
  }

  @Test
  void the_overview_has_the_ages_before_the_place() throws IOException {
    assertThat(screen(SampleSwarm.pressed(page("healthy", USUAL), "1")))
        .contains("standby 52s, backup 35m");
  }

  @Test
  void the_help_of_a_deployed_project_begins_with_actions() throws IOException {
    assertThat(screen(SampleSwarm.pressed(page("healthy", SMALL), "?")))
        .contains("what can be done with it", "roll back the project")
        .doesNotContain("service create", "one row up");
  }
}
