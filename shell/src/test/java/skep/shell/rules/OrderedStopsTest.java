package skep.shell.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.cluster.sim.VirtualSwarm;

/// A worker that is still saving its work keeps its database.
final class OrderedStopsTest {
  private static final String PROJECT =
      """
      services:
        db: {<<: *base}
        worker: {<<: *base, command: linger, depends_on: [db]}
      """;

  @TempDir Path directory;

  @Test
  void the_database_is_told_to_stop_when_the_worker_has_ended() throws IOException {
    var shop = ComposeDirectory.create(directory, "shop").compose(PROJECT);
    try (var swarm = new VirtualSwarm()) {
      for (var line :
          List.of(
              shop.line("down"),
              "service stop shop_db shop_worker",
              "service rm shop_db shop_worker")) {
        swarm.skep(shop.line("up")).exits(0);
        var db = swarm.container("shop_db");
        var worker = swarm.container("shop_worker");

        var stop = swarm.inBackground(line);
        swarm.await("the worker is told to stop", worker::isToldToStop);
        swarm.await(
            "the command has sent all its requests",
            () -> !swarm.skep("service ls --format {{.Replicas}}").out().contains("/1"));
        assertThat(swarm.skep("ps --format {{.Name}}").out()).as(line).isEqualTo("shop_db.1\n");
        assertThat(db.isToldToStop()).as(line).isFalse();

        worker.run("exit 0");
        stop.join().exits(0);
        swarm.await("the database ends", () -> swarm.running("shop_db").isEmpty());
        if (line.startsWith("service stop")) {
          swarm.skep(shop.line("down")).exits(0);
        }
      }
    }
  }
}
