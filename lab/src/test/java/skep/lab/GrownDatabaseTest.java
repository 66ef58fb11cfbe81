package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A busy PostgreSQL gets too large to back up within `max-pause`, and uploads get too large for
/// the disk. The settings that skep prints make the backups work again. `-Dskep.scale=N` multiplies
/// the size of both volumes.
@Tag("slow")
@Tag("long")
final class GrownDatabaseTest {
  private static final int SCALE = Integer.getInteger("skep.scale", 1);

  private static final String SERVICES =
      """
      services:
        db:
          image: REGISTRY/apps/postgres
          environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: hush}
          volumes: ["data:/var/lib/postgresql/data"]
          healthcheck: {test: pg_isready -h 127.0.0.1, interval: 1s, start_period: 3m}
        web:
          image: IMAGES/nginx
          volumes: ["./uploads:/uploads"]
      volumes: {data: {}}
      """;

  private static final String SETUP =
      "skep backup --setup --write --repo /srv/repo --password-file pw --max-pause 10ms 2>&1";

  private static final String CONTENT =
      "psql -U shop -XAtc 'select count(*) from pgbench_accounts';"
          + " PGPASSWORD=read psql -h $(hostname) -U reader -d archive -XAtc 'table years'";

  /// Runs `skep backup`, and prints the peak size of the node's copy store in KiB.
  private static final String WATCHED =
      "skep backup & most=0; while kill -0 $! 2>/dev/null; do"
          + " now=$(du -s --exclude=home "
          + DataSwarm.STORE
          + " 2>/dev/null | cut -f1); test \"${now:-0}\" -gt $most && most=$now;"
          + " sleep 0.2; done; wait $! && echo $most";

  @Test
  void the_printed_lines_back_up_what_no_longer_fits(@TempDir Path scratch) {
    DataSwarm.requireProgram("restic");
    assumeTrue(
        Result.of(Operator.LIMIT, List.of("./application-images", "missing", "postgres"))
            .ok()
            .isEmpty(),
        "needs `lab/application-images fetch postgres`");
    var skep = Skep.onNewHosts(1, "--systemd");
    try (var _ = new ProjectSwarm(skep.lab(), scratch)) {
      var registry = skep.lab().registry();
      Result.of(Operator.LIMIT, List.of("./application-images", "push", registry, "postgres")).ok();
      skep.form();
      var shop = Project.create(skep.lab(), "shop", SERVICES.replace("REGISTRY", registry));
      shop.type("mkdir uploads; echo hush >pw; skep up -q").ok();
      shop.in(
          "db",
          """
          set -e; pgbench -U shop -iqs %d shop 2>&1; createdb -U shop archive
          psql -U shop -d archive -c "create role reader login password 'read'; create table years as select 2026; grant select on years to reader"
          pgbench -U shop -R 150 -T 3600 shop >/dev/null 2>&1 &
          """
              .formatted(10 * SCALE));
      shop.in(
          "web",
          "for n in $(seq %d); do head -c 1000000 /dev/urandom >/uploads/$n; done"
              .formatted(100 * SCALE));
      var photos = shop.in("web", "cd /uploads; sha256sum * | sha256sum");

      var swarm = new DataSwarm(skep);
      var setup = shop.type(SETUP);
      assertThat(setup.exit()).isEqualTo(8);
      var ofDatabase = setup.stdout().substring(setup.stdout().indexOf("volume shop_data failed"));
      assertThat(ofDatabase)
          .contains("needs a freeze", "--standby off shop_data")
          .doesNotContain("live:");
      obey(shop, ofDatabase);
      swarm.withStoreOfSize(
          1,
          "80M",
          () -> {
            shop.type("sed -i 's/max-pause: 10ms/max-pause: 1m/' compose.yaml; skep up -q").ok();
            obey(shop, shop.type("skep backup ./uploads 2>&1").stdout());
            shop.type("sed -i 's/max-pause: 1m/max-pause: 1ms/' compose.yaml; skep up -q").ok();
            var most = shop.type(WATCHED).ok().lines().toList().getLast();
            assertThat(Long.parseLong(most)).as("KiB in the store").isLessThan(1024);
          });
      shop.type("skep backup --verify").ok();

      shop.type("skep down && skep volume rm --yes $(skep volume ls -q) && skep up -q --restore")
          .ok();
      assertThat(shop.in("db", CONTENT)).isEqualTo(1_000_000 * SCALE + "\n2026");
      assertThat(shop.in("web", "cd /uploads; sha256sum * | sha256sum")).isEqualTo(photos);
    }
  }

  /// Appends the indented lines after the hint to the file, whose last key is `x-skep-backup`.
  private static void obey(Project shop, String output) {
    assertThat(output).contains("add these lines to x-skep-backup");
    var lines =
        output
            .substring(output.indexOf("add these lines"))
            .lines()
            .skip(1)
            .takeWhile(line -> line.startsWith("  "))
            .toList();
    shop.type("cat >>compose.yaml <<'END'\n%s\nEND\nskep up -q".formatted(String.join("\n", lines)))
        .ok();
  }
}
