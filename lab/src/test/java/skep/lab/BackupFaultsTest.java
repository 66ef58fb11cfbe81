package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;

/// Backups and restores of SQLite under load, while the leader is killed, the home loses its power
/// and disks are full. The methods run in order on three managers. Host 2 has the data, and host 3
/// is also the SFTP server.
@Tag("slow")
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
final class BackupFaultsTest {
  private static final String REPOSITORY = "/var/tmp/sftp";
  private static final String ARCHIVE = "/root/lite.tar";

  private final DataSwarm swarm = BackupSwarm.formed("manager", "manager");
  private final Skep skep = swarm.skep();
  private final SqliteService sqlite = SqliteService.create(swarm);

  @BeforeAll
  void plan_backups_over_sftp() {
    swarm
        .sh(
            3,
            """
            set -e; rm -rf %1$s /tmp/key*; ssh-keygen -q -N '' -t ed25519 -f /tmp/key
            cat /tmp/key.pub >>/root/.ssh/authorized_keys
            skep secret create key /tmp/key; ssh-keyscan -t ed25519 %2$s | skep secret create known -
            skep volume backup first --schedule '0 0 29 2 *' --max-pause 1m --repo sftp:root@%2$s:%1$s \\
              --password-secret pw --ssh-key-secret key --known-hosts-secret known
            """
                .formatted(REPOSITORY, skep.host(3).address()))
        .ok();
  }

  @Test
  @Order(1)
  void a_backup_outlives_its_leader_and_makes_one_snapshot() {
    swarm.awaitLeadOfFirst();
    var backup = swarm.inBackground(3, "skep volume backup first");
    var commandLines = "until pgrep -x restic; do sleep 0.02; done; ps -ww -e -o args";
    assertThat(swarm.sh(2, commandLines).ok()).doesNotContain(BackupSwarm.PASSWORD);
    swarm.killLeader();

    backup.join().ok();
    assertThat(snapshots()).isOne();
    swarm.startDaemon(1);
  }

  @Test
  @Order(2)
  void a_power_cut_fails_a_backup_and_an_upload_and_changes_no_data() {
    sqlite.writeBallast(2, "10M");
    swarm.sh(1, "rm -f %1$s; skep volume backup --max-pause 1m first %1$s".formatted(ARCHIVE)).ok();
    swarm.awaitLeadOfFirst();
    var upload =
        swarm.inBackground(
            1,
            "rm -f /run/cut; (head -c 5M %s; until [ -e /run/cut ]; do sleep 0.2; done) | skep volume restore --confirm first first -"
                .formatted(ARCHIVE));
    swarm.sh(2, "until pgrep -x tar; do sleep 0.1; done").ok();
    var backup = swarm.inBackground(1, "skep volume backup first");
    // restic gets no further once it has its lock.
    var block = "INPUT -p tcp --dport 22 -s %s -j DROP".formatted(skep.host(2).address());
    var locked = "ls %s/locks | grep -qxE '[0-9a-f]{64}'".formatted(REPOSITORY);
    swarm.sh(3, "until %s; do sleep 0.02; done; iptables -I %s".formatted(locked, block)).ok();
    skep.host(2).kill();
    swarm.sh(3, "iptables -D " + block).ok();

    assertThat(backup.join().stderr()).contains("docker-node02 went down");
    swarm.sh(1, "touch /run/cut").ok();
    assertThat(upload.join().stderr()).contains("nothing was changed");
    assertThat(swarm.sh(3, locked).exit()).as("a stale lock").isZero();
    swarm.boot(2);
    sqlite.assertHas(2, sqlite.acknowledged(2));
  }

  @Test
  @Order(3)
  void the_next_backup_removes_the_stale_lock_and_can_be_restored() {
    var rows = sqlite.acknowledged(2);
    swarm.typed("volume backup first").ok();
    assertThat(snapshots()).isEqualTo(2);
    // It takes an exclusive lock.
    swarm
        .sh(
            3,
            "RESTIC_PASSWORD=%s restic -r %s --no-cache check"
                .formatted(BackupSwarm.PASSWORD, REPOSITORY))
        .ok();

    swarm.in(2, "lite", "touch /first/later").ok();
    swarm.typed("volume restore --confirm first first").ok();
    sqlite.assertHas(2, rows);
    assertThat(swarm.in(2, "lite", "ls /first").ok()).doesNotContain("later");
  }

  @Test
  @Order(4)
  void a_full_repository_gets_no_snapshot() {
    swarm.sh(2, "mkdir -p /mnt/small && mount -t tmpfs -o size=1m none /mnt/small").ok();
    try {
      // Some versions of restic repeat a failed write for minutes.
      var backup = "volume backup first --timeout 12s --repo /mnt/small/repo --password-secret pw";
      assertThat(swarm.typed(backup).exit()).isEqualTo(1);
      assertThat(swarm.sh(2, "find /mnt/small -path '*/snapshots/*'").ok()).isEmpty();
    } finally {
      swarm.sh(2, "umount -l /mnt/small").ok();
    }
  }

  @Test
  @Order(5)
  void a_node_without_room_refuses_backups_and_restores() {
    var containers = skep.containers(2, "lite");
    var lines =
        List.of(
            "volume backup first",
            "volume backup first /root/full.tar",
            "volume restore --confirm first first",
            "volume restore --confirm first first " + ARCHIVE);
    swarm.withStoreOfSize(
        2,
        "4m",
        () -> {
          for (var line : lines) {
            var refused = swarm.typed(line);
            assertThat(refused.stderr()).as(line).containsIgnoringCase("space");
            assertThat(refused.exit()).as(line).isEqualTo(1);
          }
        });

    swarm.sh(1, "test ! -e /root/full.tar").ok();
    assertThat(skep.containers(2, "lite")).isEqualTo(containers);
  }

  @Test
  @Order(6)
  void no_node_has_kept_a_credential() {
    var leaks =
        "grep -rlsF -e %s -e 'OPENSSH PRIVATE' /var/log/skep.log /var/lib/skep /run/skep*"
            .formatted(BackupSwarm.PASSWORD);
    for (int host = 1; host <= 3; host++) {
      assertThat(swarm.sh(host, leaks).stdout()).isEmpty();
    }
  }

  private long snapshots() {
    return swarm.sh(3, "ls " + REPOSITORY + "/snapshots").ok().lines().count();
  }
}
