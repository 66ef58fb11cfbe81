package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.DataSwarm.node;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// PostgreSQL and SQLite, whose volumes belong together, move between workers under load. Then they
/// lose their host, and continue from a standby copy.
@Tag("lab")
final class VolumeMoveTest {
  private final DataSwarm swarm = DataSwarm.formed("worker", "worker");
  private final Skep skep = swarm.skep();

  @Test
  void a_move_loses_no_row_and_a_promoted_copy_has_those_from_before_its_instant() {
    var postgres =
        PostgresService.create(
            swarm, "-p 5432:5432 --label skep.public-ports=5432 --constraint node.role==worker");
    var sqlite = SqliteService.create(swarm, "--mount=src=pgdata,dst=/pg,readonly,volume-nocopy");
    postgres.initPgbench();
    try (var client = new RowWriter(skep.host(1))) {
      client.awaitRow();
      assertThat(swarm.typed("volume mv pgdata " + node(3)).ok())
          .isEqualTo("first, pgdata, second is on " + node(3));
      postgres.on(3).assertWhole();
      postgres.on(3).startPgbench();
      var postgresRows = client.awaitRow();
      var sqliteRows = sqlite.acknowledged(2, 3);
      client.assertHas(postgresRows);
      sqlite.assertHas(3, sqliteRows);
      assertThat(skep.running("db", 1, 2)).isZero();

      swarm.makeStandbyCopy("pgdata");
      promoteWhileTheHomeIsCutOff();
      postgres.assertWhole();
      client.assertHas(postgresRows);
      sqlite.assertHas(2, sqliteRows);
    }
    Await.within(
        Skep.SOON,
        "the old home stops",
        () -> skep.running("db", 3) + skep.running("lite", 3) == 0);
    swarm.awaitOutput("volume inspect --pretty pgdata", node(3) + ": diverged");
  }

  private void promoteWhileTheHomeIsCutOff() {
    skep.host(3).cut();
    try {
      swarm.awaitOutput("service why db", "skep volume promote");
      var asked = swarm.typed("volume promote pgdata");
      assertThat(asked.exit()).isEqualTo(9);
      assertThat(asked.stderr()).contains("LOST: everything", "may still be running");
      assertThat(skep.running("db", 1, 2)).as("no failover by itself").isZero();

      swarm.typed("volume promote --confirm pgdata pgdata").ok();
      assertThat(skep.running("db", 3)).as("cut off, and still writing").isOne();
    } finally {
      skep.host(3).heal();
    }
  }
}
