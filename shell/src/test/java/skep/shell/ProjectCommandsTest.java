package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;

/// `skep up` and `skep down` against a virtual swarm, whose containers are simulated.
final class ProjectCommandsTest {
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
  }

  private static Run skep(String line) {
    return swarm.skep(line);
  }

  private Run project(String command, String text) throws IOException {
    Files.writeString(directory.resolve("compose.yaml"), text);
    return skep(command + " --project-directory " + directory);
  }

  @Test
  void a_project_goes_up_once_ends_with_its_url_and_keeps_its_data() throws IOException {
    var text =
        """
        name: shop
        services:
          web: {image: registry.test/web, ports: ["18481:80", "18482:9999"]}
          db: {image: registry.test/db, ports: ["18483:5432"], volumes: [/data]}
        """;

    assertThat(project("up --dry-run", text).exits(0).out()).contains("WOULD", "shop_web");
    assertThat(skep("service ls").out()).doesNotContain("shop_");
    var first = project("up -d", text).exits(0).out();
    assertThat(first).startsWith("PLAN").containsPattern("shop_db +[\\d.]+:18483/tcp");
    assertThat(first.lines().toList().getLast()).matches("http://[\\d.]+:18481");

    var tasks = skep("stack ps -q shop").out();
    assertThat(project("up", text).exits(0).out())
        .startsWith("shop is up to date")
        .endsWith(":18481\n");
    assertThat(skep("stack ps -q shop").out()).isEqualTo(tasks);

    assertThat(project("down -v", text).exits(2).err()).contains("never deletes data");
    assertThat(project("down", "name: shop\nservices: {web: {image: '${NONE:?}'}}").exits(0).out())
        .contains("Removing service shop_db", "skep volume rm shop_db-data-");
    assertThat(skep("volume ls").out()).contains("shop_db-data-");
  }

  @Test
  void a_task_that_is_not_healthy_in_time_fails_up_and_is_kept_if_it_has_data() throws IOException {
    var text =
        """
        name: slow
        services:
          db:
            image: registry.test/db
            volumes: [/data]
            healthcheck: {test: [CMD, "false"]}
            labels: {skep.compose.start-timeout: %s}
          web:
            image: registry.test/web
            healthcheck: {test: [CMD, "false"]}
            deploy: {labels: {skep.compose.start-timeout: 2s}}
        """;
    var check = ": health check exited with 1";
    assertThat(project("up", text.formatted("soon")).exits(1).err())
        .contains("compose.yaml:7", "invalid value \"soon\"");

    assertThat(project("up", text.formatted("2s")).exits(1).out())
        .contains("slow_db.1: not healthy within 2s" + check + "; left running because it has data")
        .contains("slow_web.1: not healthy within 2s" + check);
    var task = skep("service ps -q slow_db").out();
    assertThat(task).hasLineCount(1);
    assertThat(skep("why slow_db").out()).contains("problem: slow_db fails: not healthy within 2s");

    assertThat(project("up db --timeout 20s", text.formatted("1h")).exits(5).out())
        .contains("not healthy yet" + check);
    assertThat(skep("ps --no-trunc slow_db").out()).contains("not healthy yet" + check);
    assertThat(skep("service ps -q slow_db").out()).isEqualTo(task);
    project("down", text.formatted("1h")).exits(0);
  }

  @Test
  void an_up_that_is_refused_for_changed_variables_removes_no_renamed_service() throws IOException {
    var text =
        "name: kept\nservices: {%s: {image: registry.test/db, volumes: [/data], environment: {A: '${A:-}'}}}";
    project("up", text.formatted("old")).exits(0);
    Files.writeString(directory.resolve("compose.yaml"), text.formatted("new"));
    // In every attempt, a colleague sets a variable just before the first or the second dry run.
    for (int before : List.of(1, 2)) {
      var dryRuns = new AtomicInteger();
      var up =
          swarm.skep(
              Map.of("HOME", "/nowhere"),
              new ClientApi(
                  swarm.client(),
                  write -> {
                    if (write.startsWith("POST /skep/stacks/kept?")
                        && dryRuns.incrementAndGet() % before == 0) {
                      skep("env set -p kept B=%d-%d".formatted(before, dryRuns.get())).exits(0);
                    }
                  }),
              "up --keep-data --project-directory " + directory);
      assertThat(up.exits(4).err()).contains("kept has changed during each of 5 attempts");
      skep("stack services --format {{.Name}} kept").prints("kept_old\n");
    }
  }

  @Test
  void a_host_name_outlasts_a_restart_and_down() throws IOException {
    var text = "name: named\nservices: {mq: {image: registry.test/mq}}";
    project("up", text).exits(0);
    var name = skep("exec named_mq hostname").exits(0).out();

    skep("restart named_mq").exits(0);
    assertThat(skep("exec named_mq hostname").out()).isEqualTo(name);
    project("down", text).exits(0);
    project("up", text).exits(0);
    assertThat(skep("exec named_mq hostname").out()).isEqualTo(name);
  }

  @Test
  void without_its_dependencies_a_service_starts_also_if_they_never_ran() throws IOException {
    var text =
        """
        name: alone
        services:
          db: {image: registry.test/db, volumes: ["data:/data"]}
          web: {image: registry.test/web, volumes_from: [db], depends_on: [db], links: [db]}
        volumes: {data: {}}
        """;

    project("up --no-deps --timeout 30s web", text).exits(0);
    assertThat(skep("stack services alone").out()).doesNotContain("alone_db");
  }

  @Test
  void orphans_stay_until_asked_for_and_other_profiles_are_not_orphans() throws IOException {
    var start = "name: orphans\nservices:\n  a: {image: registry.test/a}\n";
    var tool = "  tool: {image: registry.test/a, profiles: [tools]}\n";
    project("up --profile tools", start + tool + "  b: {image: registry.test/a}").exits(0);

    assertThat(project("up", start + tool).exits(0).err())
        .contains("no longer in the files: orphans_b;");
    project("up --remove-orphans", start + tool).exits(0);
    project("up --remove-orphans tool", start + tool).exits(0);
    assertThat(skep("stack services orphans").out())
        .contains("orphans_tool", "orphans_a")
        .doesNotContain("orphans_b");
  }

  @Test
  void a_service_that_has_exited_runs_again_and_one_that_fails_ends_the_wait() throws IOException {
    var text =
        "name: once\nservices: {a: {image: %s, restart: 'no', deploy: {update_config: {monitor: 1m}}}}";

    assertThat(project("up", text.formatted("hello-world")).exits(0).out())
        .endsWith("once is up\n");
    assertThat(project("up", text.formatted("hello-world")).exits(0).out())
        .contains("restarting once_a");
    assertThat(skep("service ps -q once_a").out()).hasLineCount(2);
    assertThat(project("up -p fails", text.formatted("crash")).exits(1).err()).contains("fails_a");
  }
}
