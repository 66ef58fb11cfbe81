package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.cluster.sim.VirtualSwarm;

/// Plans, revisions and the history of a project, as a real leader writes them.
final class PlanWordsTest {
  private static final String FIRST =
      """
      name: shop
      services:
        db: {image: registry.test/db, volumes: ['data:/data']}
        web: {image: registry.test/web, ports: ['18591:80']}
        cache: {image: registry.test/cache}
      volumes: {data: {}}
      """;

  private static final String SECOND =
      """
      name: shop
      services:
        db: {image: registry.test/db, volumes: ['data:/data'], mem_limit: 512m}
        web:
          image: registry.test/web:2
          ports: ['18591:80']
          environment: {LOG_LEVEL: hush}
          deploy: {labels: {skep.route.app.test: '80'}}
        cache: {image: registry.test/cache}
      volumes: {data: {labels: {skep.standby: 5m}}}
      x-skep-backup: {repo: /mnt/backups, password-secret: restic, schedule: 0 3 * * *}
      """;

  @AutoClose private static VirtualSwarm swarm;

  @TempDir Path directory;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
  }

  private static String skep(String line) {
    return swarm.skep(line).exits(0).out();
  }

  private String up(String file, String flags) throws IOException {
    Files.writeString(directory.resolve("compose.yaml"), file);
    return skep("up --yes --project-directory " + directory + " " + flags);
  }

  /// Returns a plan's detail lines for one service, except those about its restart.
  private static String details(String plan, String service) {
    var own = plan.replaceFirst("(?s).*?service +" + service + " +", " ").lines();
    return own.takeWhile(line -> line.startsWith(" "))
        .map(String::strip)
        .filter(line -> !line.equals("no restart") && !line.startsWith(service))
        .collect(Collectors.joining("; "));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          app  |  | deploy: {update_config: {order: start-first}} | update_config order start-first | update_config order start-first -> none
          app  |  | deploy: {update_config: {order: stop-first}}  | update_config order stop-first  | update_config order stop-first -> none
          app  |  | deploy: {update_config: {parallelism: 2}}     | update_config parallelism 2     | update_config parallelism 2 -> none
          app  |  | deploy: {update_config: {parallelism: 0}}     | update_config parallelism 0     | update_config parallelism 0 -> none
          app  |  | deploy: {update_config: {parallelism: 1}}     | update_config added             | update_config removed
          app  |  | deploy: {update_config: {delay: 9s, failure_action: rollback}} | update_config delay 9s; update_config failure action rollback | update_config delay removed; update_config failure action rollback -> none
          app  |  | deploy: {rollback_config: {monitor: 9s}}      | rollback_config monitor 9s      | rollback_config monitor removed
          app  | deploy: {update_config: {delay: 1s}} | deploy: {update_config: {delay: 1s, order: start-first}} | update_config order start-first | update_config order start-first -> none
          app  | deploy: {update_config: {delay: 1s}} | deploy: {update_config: {delay: 1s, order: stop-first}}  | update_config order added | update_config order removed
          app  |  | depends_on: {db: {condition: service_started, required: false}} | depends_on with required: false added: edits_db; depends on edits_db added: service_started | depends_on with required: false removed; depends on edits_db removed
          app  |  | links: [db] | dependency by links, volumes_from or network_mode added: edits_db; restart with dependencies added: edits_db | dependency by links, volumes_from or network_mode removed; restart with dependencies removed
          app  |  | stop_grace_period: 9s | stop grace period 9s               | stop grace period removed
          once |  | restart: always       | restart policy on-failure -> any   | restart policy any -> on-failure
          once |  | restart: on-failure   | restart policy added               | restart policy removed
          """)
  void an_edit_and_its_undoing_read_as_they_were_written(
      String service, String before, String after, String done, String undone) throws IOException {
    var file =
        """
        name: edits
        services:
          db: {image: registry.test/db}
          once: {image: hello-world, APP_OR_ONCE}
          app: {image: registry.test/app, APP_OR_ONCE}
          web:
            image: registry.test/web
            depends_on: {once: {condition: service_completed_successfully}}
        """
            .replaceFirst("(" + service + ": .*)APP_OR_ONCE", "$1%s")
            .replace("APP_OR_ONCE", "");
    var first = file.formatted(before == null ? "" : before);
    up(first, "");

    assertThat(details(up(file.formatted(after), ""), "edits_" + service)).isEqualTo(done);
    assertThat(details(up(first, ""), "edits_" + service)).isEqualTo(undone);
  }

  @Test
  void a_start_after_a_stop_and_a_new_one_shot_are_one_line_each() throws IOException {
    var file =
        "name: back\nservices: {once: {image: hello-world}, web: {image: registry.test/web%s}}";
    up(file.formatted(""), "");
    skep("stop back_web");
    assertThat(details(up(file.formatted(""), ""), "back_web")).isEqualTo("replicas 0 -> 1");

    var awaiting = ", depends_on: {once: {condition: service_completed_successfully}}";
    assertThat(details(up(file.formatted(awaiting), ""), "back_once"))
        .isEqualTo("dependents with service_completed_successfully added");
  }

  @Test
  void no_path_of_the_api_is_shown_and_a_forwarded_change_names_its_person() throws IOException {
    up(FIRST, "");
    var follower = swarm.client(2).withPerson("Zoë");
    var password = Files.writeString(directory.resolve("password"), "hush");
    swarm.skep(follower, "secret create restic " + password).exits(0);

    var dry = up(SECOND, "--dry-run");
    var forced = up(SECOND, "--dry-run --force-recreate");
    var plan = up(SECOND, "--no-wait");
    var revisions = skep("stack revisions shop") + skep("stack revisions --format wide shop");
    var history = skep("changes");

    assertThat(dry)
        .containsSubsequence("shop_cache", "backup daily at 03:00 to /mnt/backups", "no restart")
        .contains("memory limit", "volume /data: standby every 5m", "shop_db restarts")
        .contains(
            "environment LOG_LEVEL added", "route app.test", "shop_web gets a rolling update");
    assertThat(forced).doesNotContain("no restart");
    assertThat(history).containsPattern("Zoë (as|via) \\S+@node2.* create +secret +restic");
    assertThat(dry + plan + revisions + history)
        .doesNotContain("hush", "skep.", "Labels", "Mounts", "Env", "Image", "Resources");
  }
}
