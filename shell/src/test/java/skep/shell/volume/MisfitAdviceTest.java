package skep.shell.volume;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.model.BackupResultBuilder;
import skep.model.ModelJson;
import skep.model.ServiceSpec;

final class MisfitAdviceTest {
  private static String advice(String image, String target, long pauseMillis) {
    var service =
        ModelJson.read(
            ServiceSpec.class,
            """
            {"Name": "shop_%s", "Labels": {"com.docker.stack.namespace": "shop"},
             "TaskTemplate": {"ContainerSpec": {"Image": "%s",
               "Mounts": [{"Type": "volume", "Source": "shop_data", "Target": "%s"}]}}}\
            """
                .formatted(target.startsWith("/app") ? "web" : "db", image, target));
    var failed = BackupResultBuilder.builder().volumes(List.of("shop_data")).build();
    return new MisfitAdvice(failed.withMisfitMillis(Optional.of(pauseMillis)), List.of(service))
        .text(true);
  }

  @ParameterizedTest
  @CsvSource({
    "postgres:17, /var/lib/postgresql/data",
    "postgis/postgis, /var/lib/postgresql",
    "mariadb:11, /var/lib/mysql"
  })
  void a_database_gets_the_lines_of_the_manual(String image, String target) throws IOException {
    var lines = advice(image, target, 0).lines().skip(1).collect(joining("\n"));

    assertThat(Path.of("../docs/data/large-backups.md"))
        .content()
        .contains("x-skep-backup:\n" + lines + "\n```");
  }

  @ParameterizedTest
  @CsvSource({
    "mysql:8, /var/lib/mysql, 0",
    "mongo, /data/db, 0",
    "redis, /data, 0",
    "shop, /app/data, 9000"
  })
  void live_is_never_advised_for_what_may_be_a_database(String image, String target, long pause) {
    assertThat(advice(image, target, pause))
        .contains("dump:")
        .doesNotContain("live", "mariadb-dump");
  }

  @Test
  void uploads_that_fill_the_disk_are_read_live() {
    assertThat(advice("shop", "/app/media", 0))
        .contains("  live: [\"data\"]")
        .doesNotContain("dump", "max-pause");
    assertThat(advice("shop", "/app/media", 9000)).contains("live:").doesNotContain("dump:");
  }

  @Test
  void a_longer_freeze_is_advised_only_if_it_is_allowed() {
    assertThat(advice("shop", "/app/data", 173_000))
        .contains("`max-pause: 5m46s`", "--standby off shop_data");
    assertThat(advice("shop", "/app/data", 400_000)).doesNotContain("max-pause:");
  }
}
