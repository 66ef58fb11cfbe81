package skep.shell.compose;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;
import skep.text.JsonText;

/// `skep compose` against a virtual swarm, whose containers are simulated.
@Tag("lab")
@Tag("slow")
final class ComposeCommandsTest {
  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
  }

  private Run skep(String line) {
    var environment = Map.of("HOME", "/nowhere", "PWD", directory.toString());
    return swarm.skep(environment, line);
  }

  private void project(String text) throws IOException {
    Files.writeString(directory.resolve("compose.yaml"), text);
  }

  @Test
  void services_stop_start_and_leave_in_the_order_of_their_dependencies() throws IOException {
    project(
        """
        name: shop
        services:
          db: {image: registry.test/db, volumes: ["data:/data", /cache, "theirs:/theirs"]}
          web: {image: registry.test/web, depends_on: {db: {condition: service_started, restart: true}}}
          tool: {image: registry.test/web, profiles: [tools]}
        volumes: {data: {}, theirs: {external: true, name: shop_theirs}}
        """);
    skep("volume create shop_theirs").exits(0);
    assertThat(skep("compose ps").exits(0).err()).contains("shop is not deployed", "`skep up`");
    assertThat(skep("compose start").exits(1).err()).contains("shop is not deployed");
    assertThat(skep("compose logs wbe").exits(1).err()).contains("shop has: db, tool, web");

    skep("compose --profile tools up -d --scale web=2").exits(0).prints("");
    assertThat(skep("compose ps --format '{{.Name}} {{.State}}' web").out())
        .matches("shop_web\\.1\\.\\w+ running\nshop_web\\.2\\.\\w+ running\n");
    skep("compose ps --format {{.Name}} db").prints("shop-db-1\n");
    skep("exec shop-web-2 echo hi").prints("hi\n");
    skep("stop shop-web-2").exits(3);
    assertThat(JsonText.read(skep("compose ls --format json --filter name=shop").out()).items())
        .singleElement()
        .satisfies(row -> assertThat(row.get("Status").text()).isEqualTo("running(4)"));
    assertThat(skep("compose exec --index 3 web true").exits(1).err()).contains("container #3");

    assertThat(skep("compose stop -t 60").exits(0).err())
        .containsSubsequence("Stopping shop_web", "Stopping shop_db");
    skep("compose ps --services").prints("tool\n");
    skep("compose ps --services --status exited").prints("db\nweb\n");
    assertThat(skep("compose start web").exits(0).err())
        .containsSubsequence("Starting shop_db", "Starting shop_web");

    var tasks = skep("compose ps -q web").out().lines().toList();
    assertThat(tasks).hasSize(2);
    skep("compose restart --no-deps db").exits(2);
    skep("compose restart db").exits(0);
    assertThat(skep("compose ps -q web").out().lines())
        .hasSize(2)
        .doesNotContainAnyElementsOf(tasks);

    assertThat(skep("compose down -v").exits(9).err()).contains("shop_data", "--confirm shop");
    skep("compose down db").exits(0);
    skep("compose ps --services").prints("tool\n");
    skep("compose down -v --confirm shop").exits(0);
    assertThat(skep("volume ls -q").out().lines().filter(name -> name.startsWith("shop_")))
        .containsExactly("shop_theirs");
  }

  @Test
  void run_deploys_only_the_dependencies_and_down_removes_its_jobs() throws IOException {
    var text =
        """
        name: blog
        services:
          db: {image: registry.test/db}
          web: {image: registry.test/web, depends_on: [db], secrets: [key], volumes: ["data:/data"], environment: {A: %s}}
          fails: {image: crash, profiles: [tools]}
        volumes: {data: {}}
        secrets: {key: {environment: HOME}}
        """;
    project(text.formatted("one"));
    assertThat(skep("compose run --dry-run web").exits(0).err()).contains("WOULD", "would run");
    skep("compose run --rm fails").exits(1);
    skep("compose ps -a -q").prints("");

    skep("compose run -d --name blog-job -e B={{b}} -p 0.0.0.0:18491:80 -p [::1]:18491:80 web")
        .exits(0);
    assertThat(skep("service ls").out()).contains("0.0.0.0:18491->80/tcp, [::1]:18491->80/tcp");
    skep("compose ps --services").prints("db\n");
    assertThat(skep("service inspect blog-job").out())
        .contains("A=one", "blog_key", "blog_data", "18491");
    assertThat(skep("ps --format {{.Node}} blog-job").out())
        .isEqualTo(skep("ps --format {{.Node}} blog_db").out());

    skep("compose up -d").exits(0);
    var tasks = skep("compose ps -q").out();
    project(text.formatted("two"));
    skep("compose run -d --remove-orphans --name blog-next web").exits(0);
    skep("compose up -d --no-recreate --remove-orphans").exits(0);
    assertThat(skep("service inspect blog-next").out()).contains("A=two");
    skep("compose ps -q").prints(tasks);

    skep("compose down").exits(0);
    assertThat(skep("service ls").out() + skep("network ls").out() + skep("secret ls").out())
        .doesNotContain("blog");
  }

  @Test
  void an_attached_up_ends_with_the_code_of_the_chosen_service() throws IOException {
    project(
        """
        name: tests
        services:
          server: {image: registry.test/web}
          check: {image: crash, restart: "no", depends_on: [server]}
        """);

    for (int run = 0; run < 2; run++) {
      var up = skep("compose up --exit-code-from check").exits(1);
      assertThat(up.out() + up.err())
          .contains("server-1  | ", "tests_check.1 exited with code 1; aborting")
          .doesNotContain("error:");
      skep("compose ps -q").prints("");
    }
  }

  @Test
  void created_containers_are_those_that_up_starts_and_rm_removes_only_stopped_ones()
      throws IOException {
    project(
        """
        name: photos
        services:
          db: {image: registry.test/db, container_name: photos_postgres, volumes: ["data:/data", /cache]}
          web: {image: registry.test/web, depends_on: {db: {condition: service_healthy}}}
        volumes: {data: {}}
        """);
    skep("compose create").exits(0);
    skep("compose ps -a --format '{{.Name}} {{.State}}'")
        .prints("photos_postgres created\nphotos-web-1 created\n");
    assertThat(skep("service ls --filter name=photos").out()).contains("0/0");
    skep("network inspect --format {{.Attachable}} photos_default").prints("true\n");
    var ids = skep("compose ps -a -q").out();
    skep("compose create").exits(0);

    skep("compose start db").exits(0);
    skep("compose ps --services").prints("db\n");
    assertThat(skep("compose up -d").exits(0).err()).doesNotContain("warning");
    skep("compose create").exits(0);
    skep("compose ps -q").prints(ids);

    var elsewhere = swarm.client();
    for (var name : List.of("photos_postgres", "photos-db-1", ids.substring(0, 12))) {
      skep("exec %s echo hi".formatted(name)).prints("hi\n");
      swarm.skep(elsewhere, "exec %s echo hi".formatted(name)).prints("hi\n");
      swarm.skep(elsewhere, "logs " + name).exits(0);
    }
    swarm.skep(elsewhere, "restart photos-web-1").exits(0);
    skep("compose ps --format {{.Name}} web").prints("photos-web-1\n");

    assertThat(skep("compose rm -f").exits(0).err()).contains("No stopped containers");
    skep("compose stop db").exits(0);
    skep("compose rm").exits(9);
    skep("compose rm -f -v").exits(0);
    skep("compose ps -a --services").prints("web\n");
    assertThat(skep("volume ls -q").out().lines().filter(name -> name.startsWith("photos_")))
        .containsExactly("photos_data");
    skep("compose rm -s -f").exits(0);
    skep("compose ps -a -q").prints("");
  }
}
