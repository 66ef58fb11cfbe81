package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.MovingSwarm.TIMEOUT;
import static skep.lab.MovingSwarm.node;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// PostgreSQL and SQLite move between workers under load, and survive their host by a standby copy.
@Tag("lab")
final class VolumeMoveTest {
  @Test
  void a_move_loses_no_row_and_a_promoted_copy_has_those_from_before_its_instant() {
    try (var swarm = new MovingSwarm("worker", "true")) {
      var skep = swarm.skep;
      var moved = swarm.typed(1, "volume mv pgdata " + node(3));
      assertThat(moved.ok()).isEqualTo("litedata, pgdata is on " + node(3));
      System.out.println(swarm.inspect(1, "{{json .Move}}"));
      swarm.assertHas(3, swarm.acknowledged(2, 3), "a move");
      assertThat(skep.running("db", 1, 2)).isZero();

      swarm.startPgbench(3);
      var before = swarm.acknowledged(2, 3);
      swarm.typed(1, "volume update --standby 40s --max-pause 1m pgdata").ok();
      int standby = swarm.awaitCopyAfter(1, before.time());
      skep.host(3).cut();
      try {
        Await.within(
            TIMEOUT,
            "the way out is shown",
            () -> swarm.typed(1, "service why db").stdout().contains("skep volume promote"));
        var asked = swarm.typed(1, "volume promote pgdata");
        assertThat(asked.exit()).isEqualTo(9);
        assertThat(asked.stderr()).contains("LOST: everything", "only cut off");
        assertThat(skep.running("db", 1, 2)).as("no failover by itself").isZero();

        swarm.typed(1, "volume promote --confirm pgdata pgdata").ok();
        assertThat(skep.running("db", 3)).as("cut off, and still writing").isOne();
      } finally {
        skep.host(3).heal();
      }
      Await.within(
          TIMEOUT,
          "the old home stops",
          () -> skep.running("db", 3) + skep.running("lite", 3) == 0);
      swarm.assertHas(standby, before, "a promotion");
      assertThat(swarm.typed(1, "volume inspect --pretty pgdata").ok())
          .contains(node(3) + ": diverged");
    }
  }
}
