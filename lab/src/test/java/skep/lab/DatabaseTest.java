package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.DatabaseSwarm.SERVICE;
import static skep.lab.DatabaseSwarm.VOLUME;
import static skep.lab.DatabaseSwarm.container;
import static skep.lab.DatabaseSwarm.node;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// PostgreSQL without any constraint keeps every acknowledged row through daily work and failures.
@Tag("lab")
@Tag("slow")
@DeletesHosts
final class DatabaseTest {
  @TempDir Path directory;

  @Test
  void every_acknowledged_row_is_kept() {
    try (var swarm = DatabaseSwarm.up(directory)) {
      swarm.bootstrap(swarm.operator(), "manager");
      swarm.deploy("stop-first").ok();
      var home = swarm.running().getFirst();
      var other = swarm.lab().host(home.equals(swarm.lab().host(1)) ? 2 : 1);
      try (var rows = new RowWriter(swarm.lab().hosts())) {
        rows.assertNothingLost("the first deploy");
        swarm.awaitOutput(other, "volume ls", VOLUME, node(home), "MiB");

        replaceTask(swarm, home, rows);
        drain(swarm, home, other);
        rows.assertNothingLost("a drain");
        cutCable(swarm, home, other);
        rows.assertNothingLost("a cut cable");
        cutPowerOfLeader(swarm, home, other);
        rows.assertNothingLost("a power cut and a leader change");
      }
      assertThat(swarm.copies()).containsExactly(home);

      assertThat(swarm.skep("volume rm --yes " + VOLUME).exit()).isNotZero();
      swarm.skep("stack rm shop").ok();
      swarm.skep("volume rm --yes " + VOLUME).ok();
      assertThat(swarm.copies()).isEmpty();
    }
  }

  private static void replaceTask(DatabaseSwarm swarm, Host home, RowWriter rows) {
    var first = container(home);
    var redeployed = swarm.deploy("start-first");
    assertThat(redeployed.ok() + redeployed.stderr()).contains("stop-first");
    assertThat(container(home)).isNotEqualTo(first);
    rows.assertNothingLost("a redeploy");

    swarm.skep("restart " + SERVICE).ok();
    rows.assertNothingLost("a restart");

    swarm.skep("stack rm --detach shop").ok();
    swarm.deploy("stop-first").ok();
    rows.assertNothingLost("stack rm and deploy");

    var events =
        home.exec(
            "sh",
            "-c",
            "docker events --since 1h --until 0s -f event=start -f event=die --format {{.Action}}");
    assertThat(events.ok()).as("one server at a time").endsWith("start\ndie\n".repeat(3) + "start");
  }

  private static void drain(DatabaseSwarm swarm, Host home, Host other) {
    var refused = swarm.skep("node drain --wait " + node(home));
    assertThat(refused.exit()).isNotZero();
    assertThat(refused.stderr()).contains(VOLUME);

    swarm.skep("node drain " + node(home)).ok();
    swarm.awaitWaiting(other, home);
    swarm.skep("node activate " + node(home)).ok();
    swarm.awaitOutput(other, "service ls", "1/1");
  }

  private static void cutCable(DatabaseSwarm swarm, Host home, Host other) {
    var before = container(home);
    home.cut();
    swarm.awaitOutput(other, "node ls", "Down");
    swarm.awaitWaiting(other, home);
    home.heal();
    swarm.awaitOutput(other, "service ls", "1/1");
    assertThat(container(home)).isEqualTo(before);
  }

  private static void cutPowerOfLeader(DatabaseSwarm swarm, Host home, Host other) {
    Await.within(
        Duration.ofMinutes(2),
        "the home leads",
        () -> {
          swarm.skep("swarm transfer-leader " + node(home));
          return swarm
              .skep("node ls --format {{.Hostname}}={{.ManagerStatus}}")
              .stdout()
              .contains(node(home) + "=Leader");
        });
    home.kill();
    swarm.awaitOutput(other, "node ls", "Down");
    swarm.awaitWaiting(other, home);
    home.start();
  }
}
