package skep.tui.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.client.RouteInfo;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.SwarmNews;
import skep.model.ModelJson;
import skep.tui.SampleRecord;
import skep.tui.SampleSwarm;
import skep.tui.cells.Area.Size;
import skep.tui.cells.FrameText;
import skep.tui.model.DashModel;
import skep.tui.screens.DashView;

/// The last recorded minute has 1.2k requests per second, no errors, 50 ms and 50 % CPU.
final class PlotHeadingsTest {
  private static final DashModel SAMPLE = SampleSwarm.dashboard(new Size(200, 60));

  private static final List<RouteInfo> ROUTES =
      ModelJson.readList(
          RouteInfo.class,
          """
          [{"Route":"shop.example.com","ServiceID":"s-web","Service":"web","State":"serving",
            "Tls":"","RequestsPerSecond":22,"ErrorsPerSecond":11,"P95Millis":200}]
          """);

  @ParameterizedTest
  @CsvSource({
    "1, shop .* 22/s +50% +200ms",
    "1, REQUESTS 22/s +ERRORS 50% +LATENCY 200ms p95",
    "1, CPU 56% +MEMORY 20G of 40G",
    "2 Enter, CPU 31% .*MEMORY 2G of 8.0G",
    "2 Enter %, REQUESTS -",
    "3 / w e b Enter Enter, (?s)REQUESTS 22/s .*CPU 12% of a core +MEMORY 48M",
    "1 <, REQUESTS 1.\\dk/s"
  })
  void a_heading_has_the_figure_of_the_tables(String keys, String pattern) {
    var model = SampleRecord.read(SampleSwarm.withNews(SAMPLE, SampleSwarm.observed(ROUTES)));
    for (var key : keys.split(" ", -1)) {
      model = SampleRecord.read(SampleSwarm.pressed(model, key));
    }

    assertThat(screen(model)).containsPattern(pattern);
  }

  @Test
  void the_heading_names_the_connections_that_the_table_adds_to_the_requests() {
    var swarm = SAMPLE.swarm();
    var news =
        new SwarmNews.Observed(
            SampleSwarm.status(),
            swarm.ports(),
            ROUTES,
            List.of(),
            (DaemonConnection.Live) swarm.connection());

    assertThat(screen(SampleRecord.read(SampleSwarm.withNews(SAMPLE, news))))
        .containsPattern("shop .* 97/s")
        .contains("REQUESTS 22/s + 75 conn/s");
  }

  private static String screen(DashModel model) {
    return FrameText.of(DashView.draw(model, false));
  }
}
