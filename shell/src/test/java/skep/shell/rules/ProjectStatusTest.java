package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.client.ApiClient;
import skep.cluster.node.ScriptedSwarm;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.shell.context.DaemonApi;
import skep.shell.user.SampleKeys;

/// `skep status` in a virtual swarm.
final class ProjectStatusTest {
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = new VirtualSwarm();
  }

  private static Map<String, String> in(ComposeDirectory project) {
    return Map.of("HOME", "/nowhere", "PWD", project.path().toString());
  }

  @Test
  void an_operator_and_a_viewer_see_the_same_of_the_project_here() throws IOException {
    var project =
        ComposeDirectory.create(directory, "shop")
            .write("password", "secret")
            .compose(
                """
                services:
                  web: {<<: *base, command: http 80 200 hi, labels: {skep.route.shop.test: 80/http}}
                  db: {<<: *base, volumes: ["data:/data", "cache:/cache"]}
                volumes: {data: {}, cache: {}}
                secrets: {restic: {file: ./password}}
                x-skep-backup:
                  {repo: %s, password-secret: restic, schedule: "0 0 29 2 *", exclude: [cache]}
                """
                    .formatted(directory.resolve("repository")));
    assertThat(swarm.skep(in(project), "status").exits(3).err()).contains("shop is not deployed");
    swarm.skep(in(project), "up").exits(0);
    var key = Files.writeString(directory.resolve("key.pub"), SampleKeys.line(1));
    swarm.skep("user add ann --role view --stack shop --key " + key).exits(0);
    var viewer = swarm.userClient(1, 1);

    for (var run :
        new Run[] {swarm.skep(in(project), "status"), swarm.skep(in(project), viewer, "status")}) {
      assertThat(run.exits(10).out())
          .startsWith("shop: 2 gaps\n")
          .containsPattern("url +ok +http://shop.test\n")
          .containsPattern("release +ok +1.*: succeeded")
          .containsPattern("health +ok +2/2 tasks run")
          .containsPattern("data +note +shop_cache: on node1; excluded from backups")
          .containsPattern("data +GAP +shop_data: no backup")
          .containsPattern("alerts +GAP +no webhook");
    }
  }

  @Test
  void a_failed_release_is_failing_until_the_next_one() throws IOException {
    var project = ComposeDirectory.create(directory, "blog").compose("services: {web: *base}");
    swarm.skep(in(project), "up").exits(0);

    project.compose("services: {web: {<<: *base, command: exit 1, deploy: *pausing}}");
    swarm.skep(in(project), "up").exits(1);
    assertThat(swarm.skep("status blog").exits(1).out())
        .containsPattern("release +FAILING +2.*: failed")
        .containsOnlyOnce("skep rollback")
        .contains("$ skep rollback -p blog\n");

    swarm.skep("stack rollback blog").exits(0);
    assertThat(swarm.skep("status blog").exits(10).out())
        .containsPattern("release +ok +3 \\(rollback to 1");

    project.compose(
        "services: {web: {<<: *base, command: exit 1, deploy: {<<: *deploy, update_config: {failure_action: rollback}}}}");
    swarm.skep(in(project), "up").exits(1);
    assertThat(swarm.skep("status blog").exits(1).out())
        .containsPattern("release +FAILING +.*: rolled back")
        .contains("$ skep releases -p blog\n");
  }

  @Test
  void a_stopped_service_is_failing_until_it_is_started() throws IOException {
    var project =
        ComposeDirectory.create(directory, "wiki").compose("services: {web: *base, db: *base}");
    swarm.skep(in(project), "up").exits(0);

    for (var stop : new String[] {"stop web", "compose stop web"}) {
      swarm.skep(in(project), stop).exits(0);
      assertThat(swarm.skep("status wiki").exits(1).out())
          .containsPattern("health +FAILING +wiki_web is stopped")
          .contains("$ skep start wiki_web\n");

      swarm.skep("start wiki_web").exits(0);
      assertThat(swarm.skep("status wiki").exits(10).out()).containsPattern("health +ok +2/2");
    }
  }

  @Test
  void it_waits_for_few_round_trips() throws IOException {
    var project = ComposeDirectory.create(directory, "daily").compose("services: {web: *base}");
    swarm.skep(in(project), "up").exits(0);

    Map.of("status daily", 1, "status", 2, "status --all", 2)
        .forEach((line, limit) -> {
          var trips = new RoundTrips(swarm.socket(1));
          var client = ApiClient.over("", "", trips).withTimeout(ScriptedSwarm.REQUEST_TIMEOUT);
          var run = swarm.skep(in(project), new DaemonApi(client, _ -> {}), line);
          assertThat(run.out()).contains("daily: ");
          assertThat(trips.count()).as("%s%n%s", line, trips).isEqualTo(limit);
        });
  }
}
