package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A real PostgreSQL in place is backed up, deleted and restored with plain `docker`, as vendors'
/// manuals do it, and then rebooted under a systemd unit.
@Tag("lab")
@Tag("slow")
final class ColdRestoreTest {
  private static final String INSTALL =
      """
      cat >compose.yaml <<END
      services:
        db:
          image: IMAGE
          restart: always
          volumes: [pgdata:/var/lib/postgresql/data]
          healthcheck: {test: pg_isready -h 127.0.0.1, interval: 1s, start_period: 5m}
      volumes: {pgdata: {}}
      END
      cat >/etc/systemd/system/shop.service <<END
      [Unit]
      Requires=docker.service
      After=docker.service
      [Service]
      Type=oneshot
      RemainAfterExit=yes
      WorkingDirectory=/srv/shop
      ExecStart=$(command -v docker) compose up -d
      ExecStop=$(command -v docker) compose down
      [Install]
      WantedBy=multi-user.target
      END
      skep compose install --system
      docker compose up -d --wait
      """;

  /// The pause outlasts the delay of a restart. The volume is found by Compose's labels.
  private static final String BACK_UP =
      """
      docker stop shop-db-1
      sleep 8
      volume=$(docker volume ls -q -f label=com.docker.compose.project=shop -f label=com.docker.compose.volume=pgdata)
      test "$volume" = shop_pgdata
      docker run --rm -v "$volume":/data:ro -v /srv:/backup IMAGE tar cf /backup/pgdata.tar -C /data .
      test -z "$(docker ps -q)"
      tar tf /srv/pgdata.tar
      """;

  private static final String RESTORE =
      """
      docker compose down
      docker volume rm shop_pgdata
      docker volume create shop_pgdata
      docker run --rm -v shop_pgdata:/data -v /srv:/backup IMAGE tar xf /backup/pgdata.tar -C /data
      docker compose up -d 2>&1
      """;

  private static final String STATE =
      "docker ps -a; skep volume ls; skep changes; journalctl -n 80 -u shop -u skep";

  private static final String ROWS = "select count(*), sum(n) from orders";

  @Test
  void postgres_keeps_its_rows_through_a_cold_backup_a_restore_and_a_reboot() {
    assumeTrue(Files.isDirectory(Path.of("/usr/lib/postgresql")), "needs PostgreSQL");
    var skep = DataSwarm.hostsWithSystemd(1, "--systemd");
    var host = skep.host(1);
    try {
      skep.form();
      sh(host, INSTALL.replace("IMAGE", skep.image("postgres"))).ok();
      sql(host, "create table orders as select generate_series(1, 10000) n").ok();

      assertThat(sh(host, BACK_UP.replace("IMAGE", skep.image("nginx"))).ok())
          .as("the files of a database that was shut down")
          .contains("PG_VERSION")
          .doesNotContain("postmaster.pid");
      assertThat(sh(host, RESTORE.replace("IMAGE", skep.image("nginx"))).ok())
          .containsOnlyOnce("volume shop_pgdata was replaced");
      assertThat(awaitRows(host)).isEqualTo("10000|50005000");

      sql(host, "insert into orders select generate_series(10001, 20000)").ok();
      sh(host, "systemctl enable --now shop").ok();
      host.shutDown();
      host.start();

      assertThat(awaitRows(host)).isEqualTo("20000|200010000");
      Await.within(
          Skep.SOON, "the unit is active", () -> sh(host, "systemctl is-active shop").exit() == 0);
      assertThat(sh(host, "skep changes shop_db").ok())
          .as("the unit's down")
          .containsPattern("(?s)remove.*remove");
      assertThat(sh(host, "skep changes shop_pgdata").ok()).containsOnlyOnce("was replaced");
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + "\n" + host.exec("sh", "-c", STATE).stdout(), e);
    } finally {
      Skep.scrap(skep.lab());
    }
  }

  private static String awaitRows(Host host) {
    Await.within(DataSwarm.TIMEOUT, "PostgreSQL responds", () -> sql(host, "select 1").exit() == 0);
    return sql(host, ROWS).ok();
  }

  private static Result sql(Host host, String statement) {
    return host.exec("docker", "exec", "shop-db-1", "psql", "-XAth", "127.0.0.1", "-c", statement);
  }

  private static Result sh(Host host, String script) {
    return host.exec(
        Duration.ofMinutes(3), "sh", "-ec", "mkdir -p /srv/shop; cd /srv/shop\n" + script);
  }
}
