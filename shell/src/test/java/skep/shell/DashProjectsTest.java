package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.Subprocess;
import skep.cluster.sim.VirtualSwarm;
import skep.common.watch.SwarmWatch;
import skep.health.problems.SwarmView;
import skep.tui.cells.Area.Size;
import skep.tui.keys.Key;
import skep.tui.model.DashEvent;

/// A project is run with the dashboard's keys alone, from outside of its directory. The commands
/// that they start run against a virtual swarm.
final class DashProjectsTest {
  private final AtomicReference<SwarmView> view = new AtomicReference<>(SwarmView.UNKNOWN);
  @AutoClose private VirtualSwarm swarm;
  @AutoClose private SwarmWatch watch;
  @TempDir private Path home;
  private DashOperator operator;
  private DashDriver dash;

  @BeforeEach
  void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
    watch = SwarmWatch.of(swarm.client(), false, view::set);
    watch.start();
    operator = new DashOperator(swarm, view::get, Map.of("HOME", home.toString()));
    dash = operator.dash;
  }

  private void up(String flags, String compose) throws IOException {
    var directory = Files.createDirectories(home.resolve("shop"));
    Files.writeString(directory.resolve("compose.yaml"), compose);
    swarm.skep("up --pull never %s --project-directory %s".formatted(flags, directory)).exits(0);
  }

  private static String web(String image) {
    return """
    services:
      web:
        image: %s
        environment: {TOKEN: '${TOKEN:-}'}
        deploy:
          update_config: {monitor: 1ms, order: stop-first, failure_action: pause}
          rollback_config: {monitor: 1ms}
          restart_policy: {delay: 1s}
    """
        .formatted(image);
  }

  @ParameterizedTest
  @CsvSource({"80,24"})
  void a_bad_release_is_found_and_rolled_back(int width, int height) throws IOException {
    dash.handle(new DashEvent.Resized(new Size(width, height)));
    var commit =
        "git init -q shop; git -C shop -c user.name=Ann -c user.email=a@b commit -q --allow-empty -m 'Add tax'";
    assertThat(Subprocess.of("sh", "-ec", commit).in(home).run().isOk()).isTrue();
    up("", web("web"));
    up("--no-wait", web("crash"));
    operator.awaitScreen("1 PROBLEM");
    // The release that can be blamed comes with the next status of the swarm.
    swarm.await(
        () -> "the problem's line offers a rollback in\n" + dash.screen(),
        () ->
            operator
                .refresh()
                .screen()
                .lines()
                .anyMatch(it -> it.matches(".*shop_web .* b roll back.*")));

    dash.type("!b");

    assertThat(operator.refresh().screen())
        .contains("shop_web", "crash", "-> web", "$ skep rollback --detach -p shop")
        .containsPattern("Returning shop to release 1 \\(\\p{XDigit}{7}\\S* \"Add tax\"\\), ")
        .doesNotContain("WOULD", "revision", "sha256");
    dash.type("n1");
    dash.type(":stack\n\n").handle(new DashEvent.Pressed(new Key("Tab")));
    assertThat(operator.refresh().screen())
        .containsPattern("> +2 ")
        .contains("\"Add tax\" ", "Enter roll back to this release");
    assertThat(swarm.skep("releases -p shop").out()).as("a pipe").doesNotContain("SUBJECT");

    dash.type("j\n");
    assertThat(operator.refresh().screen())
        .contains("-> web", "$ skep rollback --to 1 --detach -p shop")
        .as("the page behind the dialog")
        .doesNotContain("Releases 0");
    operator.press("y");

    assertThat(dash.model().runs().all().getLast().exit()).as(dash.screen()).contains(0);
    operator.awaitScreen("release 3 of shop succeeded");
    operator.awaitScreen("HEALTHY");
    assertThat(dash.screen()).containsPattern(" 3 +yes .*succeeded");
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"120,36"})
  void a_bad_release_is_rolled_back_on_a_larger_screen(int width, int height) throws IOException {
    a_bad_release_is_found_and_rolled_back(width, height);
  }

  @ParameterizedTest
  @CsvSource({"80,24"})
  void a_dead_database_host_is_repaired(int width, int height) throws IOException {
    dash.handle(new DashEvent.Resized(new Size(width, height)));
    swarm.skep("volume create --node node4 --label skep.standby=1h data").exits(0);
    up(
        "",
        "{services: {db: {image: db, volumes: ['data:/data']}}, volumes: {data: {external: true}}}");
    var copied = "volume inspect -f '{{if .Standby}}{{if .Standby.AsOf}}whole{{end}}{{end}}' data";
    swarm.await("a standby copy", () -> swarm.skep(copied).out().contains("whole"));

    swarm.killHost(4);

    operator.awaitScreen("node4  DOWN");
    swarm.await(
        dash::screen,
        // Only a window that is opened again numbers its steps again.
        () -> operator.refresh().type("iqi").screen().contains("3  promote the standby copy"));
    assertThat(operator.press("3", "data")).contains("Type the name");
    dash.type("\n");
    swarm.await(
        dash::screen, () -> operator.refresh().type("iqi").screen().contains("4  remove node4"));
    operator.press("4node4\n");
    swarm.skep("service wait shop_db").exits(0);
    operator.awaitScreen("HEALTHY");
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"120,36"})
  void a_dead_database_host_is_repaired_on_a_larger_screen(int width, int height)
      throws IOException {
    a_dead_database_host_is_repaired(width, height);
  }

  @Test
  void the_menu_of_a_project_runs_its_commands() throws IOException {
    up("", web("web") + "    labels: {skep.route.shop.test: 80/http}\n");
    dash.type(":route\n");
    operator.awaitScreen("shop.test");
    dash.type(":stack\n");

    operator.press("amy");
    operator.awaitScreen("running   maintenance");
    assertThat(dash.screen()).doesNotContain("HEALTHY");
    operator.press("\namy");
    assertThat(dash.screen()).contains("the maintenance of shop has ended");

    operator.press("\nacy");
    assertThat(dash.screen()).contains("project shop writes no volume");

    operator.press("\nafy");
    assertThat(dash.model().runs().all().getLast().exit()).as(dash.screen()).contains(0);

    dash.type("\nasTOKEN\n");
    assertThat(operator.refresh().screen()).contains("These services get it now: shop_web.");
    assertThat(operator.press("y", "hunter2")).contains("Value of TOKEN");
    assertThat(dash.type("\nav").screen()).doesNotContain("hunter2");
    assertThat(operator.refresh().screen()).containsPattern("TOKEN +web").doesNotContain("hunter2");

    operator.press("axTOKEN\n");
    swarm.skep("env ls -q -p shop").prints("");
  }
}
