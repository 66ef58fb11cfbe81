package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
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
    return skep("up --project-directory " + directory + " " + flags);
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
