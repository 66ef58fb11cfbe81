package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// `skep volume verify` beside a running PostgreSQL.
@Tag("slow")
final class BackupVerifyTest {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final String DATA = "/var/lib/postgresql/data";
  private static final String REPOSITORY = " --repo /srv/repo --password-secret pw ";
  private static final String LEFTOVERS =
      "docker ps -aq -f label=skep.scratch-of; ls /var/lib/docker/skep-copies/tmp";

  /// Starts a second server on the restored data, and writes there.
  private static final String CHECK =
      ("set -e; test $(cat /run/secrets/pw) = %s; test $(ls /sys/class/net | grep -c eth) = 0; cd %s; test -e before; test ! -e after; touch trial;"
              + " postgres-entrypoint & until pg_isready -q -h 127.0.0.1; do sleep 1; done; psql -h 127.0.0.1 -c \"select * from t\"")
          .formatted(BackupSwarm.PASSWORD, DATA);

  @Test
  void a_snapshot_is_checked_apart_from_the_live_data_and_nothing_is_left() {
    var swarm = BackupSwarm.formed("worker");
    swarm
        .typed(
            "service create -d --name db --constraint node.hostname==docker-node02 --secret pw --mount src=pgdata,dst=%s %s"
                .formatted(DATA, swarm.skep().image("postgres")))
        .ok();
    swarm.awaitPostgres();
    swarm.awaitHome("pgdata");
    swarm.in("db", "psql -h 127.0.0.1 -c \"create table t ()\" && touch " + DATA + "/before").ok();
    swarm.typed("volume backup --max-pause 1m --schedule @yearly" + REPOSITORY + "pgdata").ok();
    swarm.typed("volume backup pgdata").ok();
    swarm.in("db", "touch " + DATA + "/after").ok();

    var failed = swarm.typed("volume verify --command 'echo no rows; exit 3' pgdata");
    assertThat(failed.stderr()).contains("exited with code 3: no rows");
    assertThat(failed.exit()).isEqualTo(1);
    assertThat(swarm.typed("volume ls 2>&1").ok())
        .contains("none yet, FAILED", "failed verification");

    swarm
        .typed("volume verify --schedule @yearly --timeout 40s --command '" + CHECK + "' pgdata")
        .ok();
    assertThat(swarm.typed("volume verify pgdata").ok()).contains("verified snapshot");
    assertThat(swarm.column(1, "pgdata", "Verified")).matches("just now|\\w+ ago");
    assertThat(swarm.in("db", "ls " + DATA).ok())
        .contains("postmaster.pid")
        .doesNotContain("trial");

    swarm.typed("volume verify --schedule '* * * * *' --command 'sleep 600' pgdata").ok();
    Await.within(
        SOON,
        "the scheduled command runs",
        () ->
            swarm
                .sh(2, "docker ps --no-trunc -f label=skep.scratch-of")
                .ok()
                .contains("sleep 600"));
    swarm.typed("volume verify --schedule off pgdata").ok();
    swarm.skep().host(2).kill();
    swarm.typed("volume backup --cancel pgdata");
    swarm.skep().host(2).start();
    swarm.skep().startDaemon(2);
    Await.within(SOON, "nothing is left", () -> swarm.sh(2, LEFTOVERS).ok().isEmpty());

    Await.within(
        SOON,
        "the new task runs",
        () ->
            swarm.typed("volume backup --command 'echo rows'" + REPOSITORY + "pgdata").exit() == 0);
    swarm
        .typed(
            "volume verify --command 'grep rows /dump && test ! -e %s/before'%spgdata"
                .formatted(DATA, REPOSITORY))
        .ok();
    assertThat(swarm.typed("volume restore --snapshot latest -o - pgdata 2>&1").ok())
        .contains("5B, made by this swarm");
  }
}
