package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.PostgresService.DATA;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;

/// Backups of databases under load, to tar, a pipe, a directory and S3, have each row from before
/// their instant. They pass a verification, and restore the data and the swarm's state after the
/// swarm is lost. The methods run in order; host 2 has the data, and host 3 only the S3 server.
@Tag("slow")
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
final class VolumeBackupTest {
  private static final String IN_DIRECTORY = " --repo /srv/dumps --password-secret pw ";
  private static final String ATTRIBUTES =
      """
      stat -c '%n %u:%g %a %h %s' . odd hard; readlink soft; test $(stat -c %b odd) -lt 999
      getfattr -n trusted.note odd
      """;

  private final DataSwarm swarm = BackupSwarm.formed("worker");
  @AutoClose private final S3Server s3 = S3Server.start(swarm.skep().host(3));
  private final PostgresService postgres = PostgresService.create(swarm, "--secret pw");
  private final SqliteService sqlite = SqliteService.create(swarm);

  /// The rows of PostgreSQL before and after its backup to S3.
  private long rowsBefore;

  private long rowsAfter;

  @Test
  @Order(1)
  void an_archive_has_two_volumes_from_one_instant_with_their_owners() {
    var rows = sqlite.acknowledged(2);
    var inSecond = "set -e; cd " + DataSwarm.dataOf("second") + "\n";
    var prepare =
        """
        truncate -s 4M odd; echo x >>odd; ln odd hard; ln -s /etc/passwd soft
        chown 1234:5678 . odd; chmod 2750 . odd; setfattr -n trusted.note -v kept odd
        """;
    var attributes = swarm.sh(2, inSecond + prepare + ATTRIBUTES).ok();
    var backup = "rm -f /root/lite.tgz; skep volume backup --max-pause 1m first /root/lite.tgz";
    assertThat(swarm.sh(1, backup).ok()).contains("first, second");
    swarm.in(2, "lite", "touch /second/later").ok();

    var withoutSkep =
        """
        set -e; cd $(mktemp -d); tar -xf /root/lite.tgz
        sqlite3 first/db 'pragma integrity_check'; sqlite3 second/db 'pragma integrity_check'
        echo $(($(sqlite3 first/db 'select count(*) from t') - $(sqlite3 second/db 'select count(*) from t')))
        """;
    assertThat(swarm.sh(1, withoutSkep).ok()).as("one instant").matches("ok\nok\n[01]");

    swarm.typed("volume restore --confirm first first /root/lite.tgz").ok();
    sqlite.assertHas(2, rows);
    assertThat(swarm.sh(2, inSecond + "test ! -e later\n" + ATTRIBUTES).ok()).isEqualTo(attributes);
    assertThat(swarm.sh(2, "find " + DataSwarm.STORE + " -name later").ok())
        .as("set aside")
        .isNotEmpty();
  }

  /// It also schedules a backup of SQLite, whose minute comes while the next methods run.
  @Test
  @Order(2)
  void a_plan_backs_up_to_s3_on_request() {
    swarm.sh(2, "rm -rf /srv/dumps /srv/nightly").ok();
    var nextMinute = "\"$(date -d '+65 seconds' +%-M) * * * *\"";
    var nightly = " --max-pause 1m --repo /srv/nightly --password-secret pw";
    swarm.typed("volume backup first --schedule " + nextMinute + nightly).ok();

    postgres.initPgbench();
    s3.awaitReady();
    createS3Secrets(swarm);
    swarm.typed("volume backup pgdata --max-pause 1m --schedule '0 0 29 2 *' " + inS3("data")).ok();
    rowsBefore = postgres.rows();
    swarm.typed("volume backup pgdata").ok();
    postgres.awaitMoreRows();
    rowsAfter = postgres.rows();
    assertThat(column("LastBackup")).matches("just now|\\w+ ago");
  }

  @Test
  @Order(3)
  void a_failed_verification_is_a_problem_until_a_second_server_starts_on_the_backup() {
    var failed = swarm.typed("volume verify --command 'echo no rows; exit 3' pgdata");
    assertThat(failed.stderr()).contains("exited with code 3: no rows");
    assertThat(failed.exit()).isEqualTo(1);
    assertThat(swarm.typed("volume ls 2>&1").ok())
        .contains("none yet, FAILED", "failed verification");

    var check =
        """
        set -e; test -s /run/secrets/pw; test $(ls /sys/class/net | grep -c eth) = 0; touch %s/trial
        postgres-entrypoint & until pg_isready -q -h 127.0.0.1; do sleep 0.3; done
        psql -h 127.0.0.1 -c "select count(*) from pgbench_history"
        """
            .formatted(DATA);
    swarm.typed("volume verify --schedule @yearly --command '" + check + "' pgdata").ok();
    assertThat(swarm.typed("volume verify pgdata").ok()).contains("verified snapshot");
    assertThat(column("Verified")).matches("just now|\\w+ ago");
    assertThat(postgres.sh("ls " + DATA).ok()).contains("postmaster.pid").doesNotContain("trial");
  }

  @Test
  @Order(4)
  void a_dump_is_verified_and_printed() {
    swarm.typed("volume backup pgdata --command 'pg_dump --schema-only'" + IN_DIRECTORY).ok();
    var check = "'grep pgbench /dump && test ! -e %s/PG_VERSION'".formatted(DATA);
    swarm.typed("volume verify pgdata --command " + check + IN_DIRECTORY).ok();

    var restored = swarm.typed("volume restore pgdata --snapshot latest --output -" + IN_DIRECTORY);
    assertThat(restored.ok()).contains("pgbench_history", "PostgreSQL database dump complete");
    assertThat(restored.stderr()).contains("made by this swarm");
  }

  @Test
  @Order(5)
  void the_scheduled_backup_has_run() {
    swarm.sh(2, "until ls /srv/nightly/snapshots/*; do sleep 0.5; done").ok();

    assertThat(swarm.typed("volume snapshots first").ok()).contains("first, second", "plan");
  }

  @Test
  @Order(6)
  void a_new_swarm_restores_from_s3_and_from_a_pipe() {
    var rows =
        swarm
            .in(2, "lite", "/usr/bin/sqlite3 -cmd \".timeout 9000\" /second/db \"select n from t\"")
            .ok()
            .lines()
            .toList();
    swarm.typed("volume backup --max-pause 1m first - >/root/lite.tar").ok();
    swarm.typed("swarm backup --schedule @yearly " + inS3("state") + " && skep swarm backup").ok();

    var next = BackupSwarm.formed("worker");
    assertThat(next.typed("volume ls -q").ok()).doesNotContain("pgdata", "first");
    createS3Secrets(next);
    next.typed("volume restore --node docker-node02 pgdata " + inS3("data")).ok();
    var restored = PostgresService.create(next, "");
    next.typed("volume restore --confirm first --node docker-node02 first - </root/lite.tar").ok();

    SqliteService.create(next).assertHas(2, rows);
    restored.assertWhole();
    assertThat(restored.rows()).isBetween(rowsBefore, rowsAfter - 1);
  }

  @Test
  @Order(7)
  void the_state_of_the_lost_swarm_is_restored_from_s3() {
    var script =
        """
        set -e; skep swarm leave --force; echo %s >/root/password
        export AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s
        skep swarm restore --repo s3:%s/state --passphrase-file /root/password --advertise-addr %s
        """
            .formatted(
                BackupSwarm.PASSWORD,
                S3Server.KEY_ID,
                S3Server.KEY,
                s3.url(),
                swarm.skep().host(1).address());
    swarm.sh(1, script).ok();

    // Only the lost swarm's database had a secret.
    assertThat(swarm.typed("service inspect db").ok()).contains("SecretName");
  }

  private static void createS3Secrets(DataSwarm swarm) {
    swarm
        .sh(
            1,
            "echo %s | skep secret create id - && echo %s | skep secret create key -"
                .formatted(S3Server.KEY_ID, S3Server.KEY))
        .ok();
  }

  private String inS3(String bucket) {
    return "--repo s3:%s/%s --password-secret pw --s3-key-id-secret id --s3-key-secret key"
        .formatted(s3.url(), bucket);
  }

  /// A column of `skep volume ls`.
  private String column(String name) {
    return swarm.typed("volume ls --filter name=pgdata --format {{.%s}}".formatted(name)).ok();
  }
}
