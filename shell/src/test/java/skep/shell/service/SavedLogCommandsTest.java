package skep.shell.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;
import skep.shell.Run;

/// Logs of removed tasks in a virtual swarm.
@Timeout(120)
final class SavedLogCommandsTest {
  @TempDir static Path directory;
  @AutoClose private static VirtualSwarm swarm;

  @BeforeAll
  static void start() throws IOException {
    swarm = VirtualSwarm.likeDemo();
  }

  private static Run skep(String line) {
    return swarm.skep(line);
  }

  private static void awaitSaved(String name, int count) {
    swarm.await(
        "the logs are saved",
        () ->
            skep("service purge-logs --dry-run " + name)
                    .out()
                    .lines()
                    .filter(line -> line.startsWith("would"))
                    .mapToInt(line -> Integer.parseInt(line.split(" ", -1)[2]))
                    .sum()
                >= count);
  }

  @Test
  void the_log_of_a_removed_service_is_found_once_until_it_is_purged() {
    var create =
        "service create --name gone --replicas 2 --update-monitor 1ms --no-resolve-image web";
    skep(create).exits(0);
    skep("service rm gone").exits(0);
    assertThat(skep("logs --grep LISTENS gone").exits(0).out()).hasLineCount(2);
    awaitSaved("gone", 2);

    var found = skep("logs --since 1h --grep LISTENS gone").exits(0);
    assertThat(found.out()).hasLineCount(2).contains("gone.1.", "gone.2.");
    assertThat(found.err()).matches("note: the record begins at [-0-9]+ [:0-9]+\n");
    assertThat(skep("logs --until 1h gone").exits(0).out()).isEmpty();
    assertThat(skep("logs --since 1h --format json gone.2").exits(0).out())
        .hasLineCount(2)
        .doesNotContain("begin");
    assertThat(skep("logs gone").exits(3).err()).contains("skep logs --since 14d gone");
    skep("logs --since 1h never").exits(3);
    assertThat(skep("logs -f --since 1h gone").exits(0).out()).hasLineCount(4);
    assertThat(skep("logs --since 1h --tail 1 gone").exits(0).out()).hasLineCount(2);

    skep(create).exits(0);
    assertThat(skep("logs gone").exits(0).out()).hasLineCount(2);
    assertThat(
            skep("logs -t --grep listens gone")
                .out()
                .lines()
                .map(line -> Instant.parse(line.split(" ", -1)[0]))
                .toList())
        .hasSize(4)
        .isSorted();

    assertThat(skep("service purge-logs gone").exits(0).out())
        .contains("deleted", "of gone on node");
    var purged = skep("logs --grep listens gone").exits(0);
    assertThat(purged.out()).hasLineCount(2);
    assertThat(purged.err()).contains("note: logs of gone were purged before ");
    skep("service purge-logs").exits(2);
    skep("service purge-logs never").exits(3);
  }

  @Test
  void a_project_keeps_its_logs_after_down_with_its_volumes() throws Exception {
    var file =
        Files.writeString(
            directory.resolve("compose.yaml"),
            """
            services:
              db: {image: registry.test/db:1, volumes: ["data:/data"]}
              web: {image: registry.test/web:1}
            volumes: {data: {}}
            """);
    var project = "-p shop -f " + file;
    skep("up " + project).exits(0);
    skep("compose " + project + " down -v --confirm shop").exits(0);
    awaitSaved("shop", 2);

    assertThat(skep("compose " + project + " logs --grep listens db").exits(0).out())
        .startsWith("db-1  | shop_db.1 listens")
        .hasLineCount(1);
    assertThat(skep("logs --grep listens shop").exits(0).out()).hasLineCount(2);
    assertThat(skep("compose " + project + " logs").exits(0).out()).isEmpty();
  }
}
