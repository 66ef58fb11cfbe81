package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.sim.VirtualSwarm;
import skep.common.watch.SwarmWatch;
import skep.health.problems.SwarmView;
import skep.tui.cells.Area.Size;
import skep.tui.cells.Style;
import skep.tui.lists.Fetched;
import skep.tui.model.CommandRuns;
import skep.tui.model.DashCall;
import skep.tui.model.DashEvent;
import skep.tui.model.Popup;

/// The dashboard says who gets a variable, and follows the release that an action has begun.
final class DashReleasesTest {
  private static final String SHOP =
      """
      services:
        web:
          image: web
          command: http 80 ${STATUS:-200} page
          environment: {LEVEL: '${LEVEL:-info}'}
          labels: {skep.route.shop.test: 80/http}
        worker:
          image: worker
          environment: {LEVEL: '${LEVEL:-info}', QUEUE: '${QUEUE:-a}', DATA: '${DATA:-/data}'}
          tmpfs: ['${DATA:-/data}']
      """;

  private final AtomicReference<SwarmView> view = new AtomicReference<>(SwarmView.UNKNOWN);
  @AutoClose private VirtualSwarm swarm;
  @AutoClose private SwarmWatch watch;
  private DashOperator operator;
  private DashDriver dash;

  @BeforeEach
  void start(@TempDir Path home) throws IOException {
    swarm = new VirtualSwarm();
    watch = SwarmWatch.of(swarm.client(), false, view::set);
    watch.start();
    var directory = Files.createDirectories(home.resolve("shop"));
    Files.writeString(directory.resolve("compose.yaml"), SHOP);
    swarm.skep("up --pull never --project-directory " + directory).exits(0);
    operator = new DashOperator(swarm, view::get, Map.of("HOME", home.toString()));
    dash = operator.dash.handle(new DashEvent.Resized(new Size(80, 24))).type("3");
    operator.awaitScreen("shop_worker");
    dash.type("g");
  }

  private String question(String keys) {
    dash.type(keys + "\n");
    return operator.refresh().screen();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          LEVEL | for the project shop | These services get it now: shop_web, shop_worker.  | LEVEL
          QUEUE | for the project shop | shop_web does not get it from the project's files. | QUEUE
          OTHER | only for shop_web    | The value is not stored for the project            | ''
          DATA  | only for shop_web    | The value is not stored for the project            | ''
          """)
  void the_question_says_who_gets_a_variable(
      String name, String title, String effect, String stored) {
    assertThat(question("av" + name + "=/x")).contains("set " + name + " " + title + "?", effect);

    operator.press("y");

    assertThat(swarm.skep("env ls -q -p shop").out().strip()).isEqualTo(stored);
    assertThat(swarm.skep("service inspect shop_web").out().contains(name + "=/x"))
        .isEqualTo(!name.equals("QUEUE"));
  }

  @Test
  void a_project_stores_a_variable_that_nothing_uses() {
    assertThat(question("aosOTHER=hunter2"))
        .contains("for the project shop?", "No service gets it before the next `skep up`.")
        .doesNotContain("hunter2");

    operator.press("y");

    swarm.skep("env ls -q -p shop").prints("OTHER\n");
  }

  @Test
  void nothing_is_confirmed_before_the_files_were_read_and_a_failure_narrows_the_change() {
    assertThat(dash.type("avLEVEL=debug\ny").takeCommands()).isEmpty();

    dash.handle(new DashEvent.Polled(Fetched.failed(dash.polled().orElseThrow(), "no leader")));

    assertThat(dash.screen())
        .contains("set LEVEL only for shop_web?", "cannot be read now: no leader");
    assertThat(dash.type("y").takeCommands())
        .containsExactly("service update --detach --env-add LEVEL=debug shop_web");
  }

  @ParameterizedTest
  @CsvSource({
    "avLEVEL=debug, succeeded in, GOOD",
    "avOTHER=1, succeeded in, GOOD",
    "avSTATUS=500, rolled back after, BAD",
    "ai-crash, rolled back after, BAD"
  })
  void a_release_stays_in_sight_until_its_verdict(String keys, String verdict, Style style) {
    assertThat(dash.screen()).as("an earlier verdict is no news").doesNotContain("release 1");
    question(keys);
    operator.press("y");
    assertThat(dash.model().popup()).isEqualTo(Popup.NONE);

    assertThat(operator.refresh().type("2").screen())
        .contains("release 2 of shop is running: shop_web");
    assertThat(CommandRuns.rows(dash.model())).noneMatch(row -> row.style() == Style.GOOD);

    operator.awaitScreen(" of shop " + verdict);
    var echo = dash.model().echo();
    assertThat(echo.style()).isEqualTo(style);
    assertThat(echo.text()).matches("release 2 of shop .*s: .+");
    assertThat(operator.refresh().screen()).doesNotContain("is running");
    assertThat(dash.calls).containsOnlyOnce(new DashCall.Alert(echo.text()));
  }

  @Test
  void a_change_without_a_trial_is_listed_and_does_not_hide_the_last_verdict() {
    swarm.skep("service update --image crash shop_web").exits(1);
    swarm.skep("service scale shop_worker=2").exits(0);

    dash.handle(new DashEvent.Resized(new Size(160, 45))).type("1");

    assertThat(operator.refresh().screen()).containsPattern("shop .* no\\. \\d, .*rolled back");
    dash.type(":stack\n\n");
    assertThat(operator.refresh().screen()).containsPattern(" 3 +yes .* applied ");
  }

  @Test
  void a_stored_value_stays_when_its_release_is_taken_back() {
    assertThat(question("avSTATUS=500")).contains("even if the release fails");
    operator.press("y");

    operator.awaitScreen(" of shop rolled back");

    assertThat(swarm.skep("env ls -p shop --show-values").out()).containsPattern("STATUS .* 500");
  }
}
