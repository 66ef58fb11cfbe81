package skep.shell.prompt;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.client.RouteInfo;
import skep.cluster.sim.VirtualSwarm;
import skep.common.StacksApi;
import skep.common.watch.SwarmWatch;
import skep.health.problems.SwarmView;
import skep.health.problems.SwarmView.DaemonConnection;
import skep.health.problems.SwarmView.SwarmNews;
import skep.shell.CommandsForTests;
import skep.shell.Views;
import skep.shell.line.Completer;
import skep.shell.line.Names;
import skep.shell.rules.SampleGit;

/// What the shell announces, shows and completes of a project.
final class ProjectNewsTest {
  @TempDir Path directory;

  private static SwarmView withRoutes(String... states) {
    var routes = Stream.of(states).map(ProjectNewsTest::route).toList();
    var live = new DaemonConnection.Live("m1", Duration.ZERO, "");
    var observed = new SwarmNews.Observed(Views.status(3), List.of(), routes, List.of(), live);
    return Views.managers(3).after(List.of(observed), Views.NOW);
  }

  private static RouteInfo route(String state) {
    var notes = state.equals(RouteInfo.FAILING) ? List.of("9 of 9 failed") : List.<String>of();
    var maintenance = state.equals(RouteInfo.MAINTENANCE) ? "shop" : "";
    return new RouteInfo(
        "shop.test",
        "web-id",
        "web",
        80,
        "",
        List.of(),
        state,
        notes,
        0,
        0,
        0,
        0,
        List.of(),
        List.of(),
        maintenance,
        Optional.empty(),
        false);
  }

  @Test
  void a_route_that_begins_to_fail_or_recovers_is_announced_once() {
    var news = new ProjectNews(Views.NOW, _ -> List.of());

    assertThat(news.after(withRoutes(RouteInfo.FAILING), Views.NOW)).as("not new").isEmpty();
    assertThat(news.after(withRoutes(), Views.NOW)).as("no leader").isEmpty();
    assertThat(news.after(withRoutes(RouteInfo.SERVING), Views.NOW))
        .containsExactly("route shop.test is no longer failing");
    assertThat(news.after(withRoutes(RouteInfo.SERVING), Views.NOW)).isEmpty();
    assertThat(news.after(withRoutes(RouteInfo.FAILING), Views.NOW))
        .containsExactly("route shop.test is failing: 9 of 9 failed");
    assertThat(news.after(withRoutes(RouteInfo.FAILING), Views.NOW)).isEmpty();
  }

  @Test
  void the_prompt_shows_maintenance() {
    assertThat(PromptText.of(withRoutes(RouteInfo.MAINTENANCE), "prod", Views.NOW, false).text())
        .isEqualTo("prod ●3/3 managers, shop in maintenance ›");
  }

  private void up(VirtualSwarm swarm, String command, int exit) throws IOException {
    Files.writeString(
        directory.resolve("compose.yaml"),
        """
        name: shop
        services:
          web: {image: registry.test/app, command: %s, deploy: {update_config: {monitor: 5s}}}
        """
            .formatted(command));
    swarm.skep("up --project-directory " + directory).exits(exit);
  }

  private static List<String> heard(VirtualSwarm swarm, ProjectNews news) {
    var all = new ArrayList<String>();
    for (int i = 0; i < 3; i++) {
      var loaded = new SwarmNews.Loaded(SwarmWatch.objects(swarm.client()));
      all.addAll(news.after(SwarmView.UNKNOWN.after(List.of(loaded), swarm.now()), swarm.now()));
      swarm.pass(Duration.ofSeconds(3));
    }
    return all;
  }

  @Test
  void verdicts_are_announced_once_and_tab_offers_releases_and_variables() throws IOException {
    try (var swarm = new VirtualSwarm()) {
      up(swarm, "idle", 0);
      var news =
          new ProjectNews(swarm.now(), stack -> StacksApi.revisions(stack).from(swarm.client()));
      assertThat(heard(swarm, news)).as("before the shell started").isEmpty();

      up(swarm, "smtp 25", 0);
      assertThat(heard(swarm, news)).containsExactly("release 2 of shop succeeded");

      up(swarm, "exit 3", 1);
      assertThat(heard(swarm, news))
          .containsExactly(
              "release 3 of shop was rolled back: shop_web: shop_web.1 failed: non-zero exit (3)");

      swarm.skep("env set -p shop LEVEL=secret MODE=secret").exits(0);
      var names = Names.NONE.withStored(wanted -> wanted.read(swarm.client()));
      var inShop = names.withProject(() -> Optional.of("shop"));
      assertThat(offered("env set ", inShop)).containsExactly("LEVEL= ", "MODE= ");
      assertThat(offered("env set LEVEL=", inShop)).containsExactly("LEVEL= ");
      assertThat(offered("env rm -p shop LEVEL ", names)).containsExactly("MODE ");
      assertThat(offered("env rm ", names)).isEmpty();
      assertThat(offered("env rm -p bank ", inShop)).isEmpty();
      assertThat(offered("env rm -f other.yaml ", inShop)).isEmpty();
      var releases = offered("rollback --to ", inShop);
      assertThat(releases.getFirst()).contains(" current");
      assertThat(releases.getLast()).startsWith("1 succeeded in ");
      assertThat(offered("stack rollback shop --to ", names)).isEqualTo(releases);
    }
  }

  @Test
  void an_up_that_changes_no_service_gives_the_release_no_other_commit() throws IOException {
    try (var swarm = new VirtualSwarm()) {
      up(swarm, "idle", 0);
      up(swarm, "exit 3", 1);
      var news =
          new ProjectNews(swarm.now(), stack -> StacksApi.revisions(stack).from(swarm.client()));
      swarm.pass(Duration.ofSeconds(5));
      SampleGit.git(directory, "init -q -b main");
      SampleGit.git(directory, "add .");
      SampleGit.git(directory, "commit -qm first");

      up(swarm, "idle", 0);

      assertThat(heard(swarm, news)).containsExactly("release 2 of shop succeeded");
    }
  }

  private static List<String> offered(String line, Names names) {
    return new Completer(CommandsForTests.table(), new LinkedHashMap<>())
        .complete(line, line.length(), names).stream()
            .map(each -> each.value() + " " + each.description())
            .toList();
  }
}
