package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Backups of databases under load have each row from before their instant, also in a new swarm.
@Tag("slow")
final class VolumeBackupTest {
  private static final String ATTRIBUTES =
      """
      cd /var/lib/docker/volumes/second/_data
      stat -c '%n %u:%g %a %h %s' . odd hard; readlink soft; test $(stat -c %b odd) -lt 999
      getfattr -n trusted.note odd
      """;

  @Test
  void databases_are_restored_from_tar() {
    var swarm = BackupSwarm.formed("worker");
    swarm.createPostgres();
    swarm.createSqlite();
    sqliteToTarAndBack(swarm);
    swarm.typed("service rm lite").ok();
    swarm.sh(1, "rm -f /root/pg.tar").ok();
    postgresIntoNewSwarm(swarm, _ -> "/root/pg.tar");
  }

  @Test
  void databases_are_restored_into_a_new_swarm_from_s3_and_a_pipe() {
    var swarm = BackupSwarm.formed("worker");
    try (var s3 = S3Server.start(swarm.skep().host(3))) {
      swarm.createPostgres();
      swarm.createSqlite();
      var rows = swarm.awaitSqliteRows("second");
      swarm.awaitHome("first");
      swarm.awaitHome("second");
      swarm.typed("volume backup --max-pause 1m first - >/root/lite.tar").ok();
      s3.awaitReady();

      var next = postgresIntoNewSwarm(swarm, each -> repository(each, s3));

      next.typed("volume restore --yes --node docker-node02 first - </root/lite.tar").ok();
      next.createSqlite();
      assertThat(next.awaitSqliteRows("second")).containsAll(rows);
    }
  }

  /// @param destination the file, or the flags of the repository
  /// @return the new swarm
  private static BackupSwarm postgresIntoNewSwarm(
      BackupSwarm swarm, Function<BackupSwarm, String> destination) {
    swarm.initPgbench();
    long before = swarm.postgresRows();
    swarm.typed("volume backup --max-pause 1m pgdata " + destination.apply(swarm)).ok();
    swarm.awaitMorePostgresRows(swarm.postgresRows());
    long after = swarm.postgresRows();
    assertThat(swarm.column(1, "pgdata", "LastBackup")).matches("just now|\\w+ ago");

    var next = swarm.lostAndFormedAgain("worker");
    next.typed("volume restore --node docker-node02 pgdata " + destination.apply(next)).ok();
    next.createPostgres();
    assertThat(next.checkedPostgresRows()).isBetween(before, after - 1);
    return next;
  }

  private static String repository(BackupSwarm swarm, S3Server s3) {
    swarm.secret("id", S3Server.KEY_ID);
    swarm.secret("key", S3Server.KEY);
    return "--repo s3:%s/backups --password-secret pw --s3-key-id-secret id --s3-key-secret key"
        .formatted(s3.url());
  }

  private static void sqliteToTarAndBack(BackupSwarm swarm) {
    var rows = swarm.awaitSqliteRows("second");
    var prepare =
        """
        set -e; cd /var/lib/docker/volumes/second/_data
        truncate -s 4M odd; echo x >>odd; ln odd hard; ln -s /etc/passwd soft
        chown 1234:5678 . odd; chmod 2750 . odd
        setfattr -n trusted.note -v kept odd
        """;
    var attributes = swarm.sh(2, prepare + ATTRIBUTES).ok();
    swarm.awaitHome("first");
    swarm.awaitHome("second");
    assertThat(
            swarm
                .sh(
                    1,
                    "rm -f /root/lite.tgz; skep volume backup --max-pause 1m first /root/lite.tgz")
                .ok())
        .contains("first, second");
    swarm.in("lite", "touch /second/later").ok();

    var withoutSkep =
        """
        set -e; cd $(mktemp -d); tar -xf /root/lite.tgz
        sqlite3 first/db 'pragma integrity_check'; sqlite3 second/db 'pragma integrity_check'
        echo $(($(sqlite3 first/db 'select count(*) from t') - $(sqlite3 second/db 'select count(*) from t')))
        """;
    assertThat(swarm.sh(1, withoutSkep).ok()).as("one instant").matches("ok\nok\n[01]");

    swarm.typed("volume restore --confirm first first /root/lite.tgz").ok();
    assertThat(swarm.awaitSqliteRows("second")).containsAll(rows);
    assertThat(swarm.in("lite", "ls /second").ok()).doesNotContain("later");
    assertThat(swarm.sh(2, "set -e; " + ATTRIBUTES).ok()).isEqualTo(attributes);
    assertThat(swarm.sh(2, "find /var/lib/docker/skep-copies -name later").ok())
        .as("set aside")
        .isNotEmpty();
  }
}
