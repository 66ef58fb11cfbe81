package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.BackupSwarm.TIMEOUT;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Backups and restores of PostgreSQL under load, while hosts lose their power and disks fill up.
@Tag("slow")
final class BackupFaultsTest {
  private static final String LIST =
      "RESTIC_PASSWORD=%s restic -r /var/tmp/sftp --no-lock ".formatted(BackupSwarm.PASSWORD);

  /// Three managers. Host 3 also is the SFTP server.
  private static BackupSwarm withSftpServer() {
    var swarm = BackupSwarm.formed("manager", "manager");
    swarm.createPostgres();
    var server = swarm.skep().host(3).address();
    var script =
        """
        set -e; rm -rf /var/tmp/sftp /tmp/key*; ssh-keygen -q -N '' -t ed25519 -f /tmp/key
        cat /tmp/key.pub >>/root/.ssh/authorized_keys
        skep secret create key /tmp/key; ssh-keyscan %s | skep secret create known -
        """
            .formatted(server);
    swarm.sh(3, script).ok();
    swarm.initPgbench();
    return swarm;
  }

  private static String sftp(BackupSwarm swarm) {
    return "--repo sftp:root@%s:/var/tmp/sftp --password-secret pw --ssh-key-secret key --known-hosts-secret known"
        .formatted(swarm.skep().host(3).address());
  }

  private static CompletableFuture<Result> inBackground(BackupSwarm swarm, int host, String line) {
    return CompletableFuture.supplyAsync(() -> swarm.sh(host, line), Thread::startVirtualThread);
  }

  private static void awaitOnHome(BackupSwarm swarm, String test) {
    swarm.sh(2, "until %s; do sleep 0.02; done".formatted(test)).ok();
  }

  private static void reboot(BackupSwarm swarm, int host) {
    swarm.skep().host(host).start();
    swarm.skep().startDaemon(host);
    Await.within(
        TIMEOUT,
        "all nodes are ready",
        () -> swarm.typed("node ls --format {{.Status}}").stdout().equals("Ready\n".repeat(3)));
  }

  private static void lead(BackupSwarm swarm, int host) {
    Await.within(
        TIMEOUT,
        "host " + host + " leads",
        () -> {
          swarm.typed("swarm transfer-leader docker-node0" + host);
          return swarm
              .typed("node ls --format {{.Hostname}}={{.ManagerStatus}}")
              .stdout()
              .contains(host + "=Leader");
        });
  }

  private static List<String> snapshots(BackupSwarm swarm) {
    return swarm.sh(3, "skep volume snapshots -q pgdata").ok().lines().toList();
  }

  @Test
  void a_schedule_outlives_its_leader_and_its_node() {
    var swarm = withSftpServer();
    lead(swarm, 1);
    long before = swarm.postgresRows();
    // Once in this hour, in the next minute that is at least 5 s away.
    var minute = "\"$(date -d '+65 seconds' +%-M) * * * *\"";
    swarm.typed("volume backup pgdata --keep last=1 --schedule " + minute + " " + sftp(swarm)).ok();
    awaitOnHome(swarm, "pgrep -f '^[^ ]*restic .* (init|backup)' >/dev/null");
    assertThat(swarm.sh(2, "cat /proc/*/cmdline 2>/dev/null | tr '\\0' ' '").stdout())
        .doesNotContain(BackupSwarm.PASSWORD);
    swarm.skep().host(1).kill();
    Await.within(
        TIMEOUT,
        "the next leader has the result",
        () -> swarm.column(3, "pgdata", "LastBackup").matches("just now|\\w+ ago"));
    reboot(swarm, 1);
    assertThat(snapshots(swarm)).hasSize(1);

    var cut = inBackground(swarm, 1, "skep volume backup pgdata");
    awaitOnHome(swarm, "pgrep -f '^[^ ]*restic .* backup' >/dev/null");
    swarm
        .sh(3, "until ls /var/tmp/sftp/locks | grep -qxE '[0-9a-f]{64}'; do sleep 0.02; done")
        .ok();
    swarm.skep().host(2).kill();
    assertThat(cut.join().stderr()).contains("docker-node02 went down");
    assertThat(swarm.typed("doctor").stdout()).contains("no backups of pgdata");
    assertThat(swarm.sh(3, "ls /var/tmp/sftp/locks").ok()).as("a stale lock").isNotEmpty();
    reboot(swarm, 2);
    swarm.awaitPostgres();
    swarm.startPgbench();

    swarm.typed("volume backup pgdata").ok();
    var earlier = snapshots(swarm);
    assertThat(earlier).as("a backup on request removes nothing").hasSize(2);
    swarm.typed("volume backup pgdata --keep last=1 --schedule " + minute + " " + sftp(swarm)).ok();
    Await.within(
        TIMEOUT,
        "retention has removed the first scheduled snapshot",
        () -> !swarm.sh(3, "skep volume snapshots -q pgdata").ok().contains(earlier.getFirst()));
    Await.within(
        TIMEOUT,
        "the backup has ended",
        () -> !swarm.typed("volume inspect --pretty pgdata").ok().contains("one began"));
    assertThat(snapshots(swarm)).hasSize(2).contains(earlier.getLast());
    assertThat(swarm.typed("doctor").stdout()).doesNotContain("the backup of volume");
    swarm.sh(3, LIST + "check").ok();
    var plain = "restore latest --target /var/tmp/plain && cat /var/tmp/plain/pgdata/PG_VERSION";
    swarm.sh(3, LIST + plain + " && rm -rf /var/tmp/plain").ok();
    swarm.typed("volume restore --yes pgdata").ok();
    assertThat(swarm.checkedPostgresRows()).isGreaterThan(before);
    for (int host = 1; host <= 3; host++) {
      var leaks =
          "grep -rlsF -e %s -e 'OPENSSH PRIVATE' /var/log/skep.log /var/lib/skep /run/skep*"
              .formatted(BackupSwarm.PASSWORD);
      assertThat(swarm.sh(host, leaks).stdout()).isEmpty();
    }
  }

  @Test
  void an_interrupted_backup_or_restore_can_be_repeated() {
    var swarm = BackupSwarm.formed("manager", "manager");
    swarm.createPostgres();
    swarm.initPgbench();
    swarm.sh(3, "rm -rf /root/backups; mkdir /root/backups").ok();

    var export = inBackground(swarm, 3, "skep volume backup pgdata /root/backups/pg.tar");
    awaitOnHome(swarm, "pgrep -x rsync >/dev/null");
    swarm.skep().host(2).kill();
    assertThat(export.join().exit()).isNotZero();
    assertThat(swarm.sh(3, "ls -A /root/backups").ok()).isEmpty();
    reboot(swarm, 2);
    swarm.awaitPostgres();
    swarm.startPgbench();
    long before = swarm.postgresRows();
    swarm.sh(3, "skep volume backup pgdata /root/backups/pg.tar").ok();
    swarm.awaitMorePostgresRows(swarm.postgresRows());
    long after = swarm.postgresRows();

    var stalled =
        "(head -c 20M /root/backups/pg.tar; sleep 15) | skep volume restore --yes pgdata -";
    var unpacking = inBackground(swarm, 3, stalled);
    awaitOnHome(swarm, "pgrep -x tar >/dev/null");
    swarm.skep().host(2).kill();
    assertThat(unpacking.join().stderr()).contains("nothing was changed");
    reboot(swarm, 2);
    assertThat(swarm.checkedPostgresRows()).isGreaterThanOrEqualTo(after);

    // The leader, and then the home, lose their power once the service is held.
    for (int victim : List.of(1, 2)) {
      lead(swarm, 1);
      swarm.startPgbench();
      var restore = inBackground(swarm, 3, "skep volume restore --yes pgdata /root/backups/pg.tar");
      awaitOnHome(swarm, "! pgrep -x pgbench >/dev/null");
      swarm.skep().host(victim).kill();
      reboot(swarm, victim);
      var first = restore.join();
      System.out.println("after a power cut of host " + victim + ": " + first);
      if (first.exit() != 0) {
        swarm.checkedPostgresRows();
        swarm.sh(3, "skep volume restore --yes pgdata /root/backups/pg.tar").ok();
      }
      assertThat(swarm.checkedPostgresRows()).isBetween(before, after - 1);
    }
  }

  @Test
  void failures_leave_no_backup_and_change_no_data() {
    var swarm = BackupSwarm.formed("worker");
    swarm.createPostgres();
    swarm.initPgbench();
    var repository = " --repo /mnt/small/repo --password-secret pw";
    var store = "/var/lib/docker/skep-copies";
    swarm.sh(2, "mkdir -p /mnt/small && mount -t tmpfs -o size=1m none /mnt/small").ok();
    try {
      assertThat(swarm.typed("volume backup pgdata --timeout 20s" + repository).exit())
          .isEqualTo(1);
      swarm.sh(2, "mount -o remount,size=200m /mnt/small").ok();
      assertThat(swarm.typed("volume backup pgdata --max-pause 1ms" + repository).stderr())
          .contains("pause");
      assertThat(
              swarm
                  .typed("volume backup pgdata --command 'pg_dump no | cat'" + repository)
                  .stderr())
          .contains("exited with code 1", "does not exist");
      assertThat(swarm.typed("volume snapshots -q pgdata" + repository).ok()).isEmpty();

      swarm.typed("volume backup pgdata --command pg_dump" + repository).ok();
      var dump = swarm.typed("volume restore pgdata --output -" + repository).ok();
      assertThat(dump).contains("pgbench_history", "PostgreSQL database dump complete");

      swarm.sh(1, "rm -f /root/pg.tar; skep volume backup pgdata /root/pg.tar").ok();
      swarm.typed("volume backup pgdata" + repository).ok();
      long rows = swarm.postgresRows();
      swarm
          .sh(
              2,
              "cd %1$s; all=$(ls -d */); mount -t tmpfs -o size=20m none %1$s; cd %1$s; mkdir $all"
                  .formatted(store))
          .ok();
      for (var line :
          List.of(
              "volume backup pgdata" + repository,
              "volume backup pgdata /root/full.tar",
              "volume restore --yes pgdata" + repository,
              "volume restore --yes pgdata /root/pg.tar")) {
        var refused = swarm.typed(line);
        System.out.println(line + ": " + refused.stderr());
        assertThat(refused.exit()).as(line).isEqualTo(1);
        assertThat(refused.stderr()).as(line).containsIgnoringCase("space");
      }
      swarm.sh(1, "test ! -e /root/full.tar").ok();
      swarm.awaitMorePostgresRows(swarm.postgresRows());
      swarm.sh(2, "umount " + store).ok();

      swarm.typed("volume restore --yes pgdata" + repository).ok();
      assertThat(swarm.checkedPostgresRows()).isBetween(1L, rows);
    } finally {
      swarm.sh(2, "umount -l /mnt/small " + store);
    }
  }
}
