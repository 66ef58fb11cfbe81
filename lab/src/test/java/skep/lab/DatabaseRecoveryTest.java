package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.DatabaseSwarm.SERVICE;
import static skep.lab.DatabaseSwarm.VOLUME;
import static skep.lab.DatabaseSwarm.container;
import static skep.lab.DatabaseSwarm.node;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// PostgreSQL keeps its rows when the log and the disks disagree about its volume.
@Tag("slow")
@DeletesHosts
final class DatabaseRecoveryTest {
  private static final String CHOOSE = "volume home " + VOLUME + " ";

  @TempDir Path directory;

  @Test
  void an_upgrade_adopts_the_running_copy_and_its_loss_stops_the_task() {
    try (var swarm = DatabaseSwarm.up(directory)) {
      swarm.bootstrap(swarm.operator().with(new Release(1)), "manager");
      swarm.deploy("stop-first").ok();
      var home = swarm.running().getFirst();
      var other = swarm.lab().host(home.equals(swarm.lab().host(1)) ? 2 : 1);
      other.exec("docker", "volume", "create", VOLUME).ok();
      try (var rows = new RowWriter(swarm.lab().hosts())) {
        rows.assertNothingLost("the first deploy");
        var before = container(home);

        swarm.bootstrap(swarm.operator(), "manager");
        swarm.awaitOutput(other, "volume ls --format {{.Home}}", node(home));
        swarm.awaitOutput(other, "volume ls", node(other));
        rows.assertNothingLost("the upgrade");
        assertThat(container(home)).isEqualTo(before);
        swarm.skep("restart " + SERVICE).ok();
        rows.assertNothingLost("a restart");

        loseVolumeAndRestoreIt(swarm, home);
        rows.assertNothingLost("a lost volume");
        swarm.skep("volume prune --yes").ok();
        assertThat(swarm.copies()).containsExactly(home);
      }
    }
  }

  /// Host 2 has its data root where the daemon's unit hides it.
  @Test
  void the_newest_copy_is_found_after_a_rejoin_and_a_restore() {
    try (var swarm = DatabaseSwarm.up(directory)) {
      var manager = swarm.lab().host(1);
      var first = swarm.lab().host(3);
      var second = swarm.lab().host(2);
      shell(
          second,
          """
          systemctl stop docker
          mkdir /home/docker
          mount --bind /var/lib/docker /home/docker
          sed -i '1s|{|{"data-root": "/home/docker",|' /etc/docker/daemon.json
          systemctl start docker
          """);
      List.of(first, second).forEach(host -> shell(host, "docker volume create " + VOLUME));
      swarm.bootstrap(swarm.operator(), "worker");

      swarm.deploy("stop-first", "--detach").ok();
      swarm.awaitWaiting(manager, first);
      swarm.awaitWaiting(manager, second);
      swarm.skep(CHOOSE + node(first) + " --confirm " + VOLUME).ok();
      try (var rows = new RowWriter(swarm.lab().hosts())) {
        rows.assertNothingLost("the choice of a copy");
        shell(manager, "head -c 32 /dev/urandom >/root/key");
        swarm.skep("swarm backup --key-file /root/key /root/backup").ok();

        swarm.stop();
        second.install(archive(first), "/root/data.tar");
        unpack(second);
        swarm.skep(CHOOSE + node(second)).ok();
        swarm.skep("scale " + SERVICE + "=1").ok();
        swarm.awaitOn(second);
        rows.assertNothingLost("a move by hand");
        assertThat(shell(second, "docker volume ls")).contains("skep-marker-");

        restoreWithout(swarm, second);
        rows.assertNothingLost("the restore of a backup from before the move");

        swarm.skep(second, "swarm leave").ok();
        shell(second, "systemctl restart docker");
        swarm.awaitWaiting(manager, second);
        var token = swarm.skep("swarm join-token -q worker").ok();
        swarm
            .skep(second, "swarm join --token %s %s:2377".formatted(token, manager.address()))
            .ok();
        swarm.awaitOn(second);
        rows.assertNothingLost("a rejoin under a new id");
      }
    }
  }

  private static void restoreWithout(DatabaseSwarm swarm, Host newest) {
    newest.cut();
    swarm.skep("swarm leave --force").ok();
    swarm.skep("swarm restore --key-file /root/key /root/backup").ok();
    swarm.awaitOutput(swarm.lab().host(1), "node ls", "Down");
    swarm.awaitWaiting(swarm.lab().host(1), newest);
    assertThat(swarm.running()).containsExactly(newest);
    newest.heal();
    swarm.awaitOutput(swarm.lab().host(1), "service ls", "1/1");
    swarm.awaitOn(newest);
  }

  private static void loseVolumeAndRestoreIt(DatabaseSwarm swarm, Host home) {
    swarm.stop();
    archive(home);
    shell(home, "docker container prune -f; docker volume rm " + VOLUME);
    swarm.skep("scale --detach " + SERVICE + "=1").ok();
    swarm.awaitWaiting(home, home);
    assertThat(swarm.copies()).doesNotContain(home);

    shell(home, "docker volume create " + VOLUME);
    assertThat(swarm.skep("service wait --timeout 12s " + SERVICE).exit()).isNotZero();
    assertThat(swarm.running()).isEmpty();

    unpack(home);
    swarm.skep(CHOOSE + node(home)).ok();
  }

  private static Path archive(Host host) {
    host.exec("tar", "-C", mountpoint(host), "--numeric-owner", "-cf", "/root/data.tar", ".").ok();
    return host.root().resolve("root/data.tar");
  }

  private static void unpack(Host host) {
    host.exec("tar", "-C", mountpoint(host), "--numeric-owner", "-xf", "/root/data.tar").ok();
  }

  private static String mountpoint(Host host) {
    return shell(host, "docker volume inspect -f {{.Mountpoint}} " + VOLUME);
  }

  private static String shell(Host host, String script) {
    return host.exec("sh", "-ec", script).ok();
  }
}
