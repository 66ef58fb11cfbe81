package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static skep.lab.DatabaseSwarm.VOLUME;
import static skep.lab.DatabaseSwarm.node;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `bootstrap rm` and `replace` take PostgreSQL along, on systemd hosts.
@Tag("slow")
@DeletesHosts
final class RetireHostTest {
  @TempDir Path directory;

  @Test
  void the_data_leaves_before_its_host() {
    try (var swarm = DatabaseSwarm.up(directory)) {
      var lab = swarm.lab();
      var operator = swarm.operator();
      swarm.bootstrap(operator, "worker");
      swarm.skep("node pause " + node(lab.host(1))).ok();
      swarm.skep("volume create --node %s %s".formatted(node(lab.host(2)), VOLUME)).ok();
      swarm.deploy("stop-first").ok();
      try (var rows = new RowWriter(lab.hosts())) {
        rows.assertNothingLost("the first deploy");
        assertThat(operator.skep("bootstrap", "rm", "--move-volumes", "--dry-run", "h2").ok())
            .contains("first moves volume " + VOLUME);

        operator.skep("bootstrap", "rm", "--move-volumes", "--yes", "h2").ok();
        swarm.awaitOn(lab.host(3));
        rows.assertNothingLost("bootstrap rm");

        var again = "root@" + lab.host(2).address();
        operator.skep("bootstrap", "replace", "--move-volumes", "--yes", "h3", again).ok();
        swarm.awaitOn(lab.host(2));
        rows.assertNothingLost("bootstrap replace");
      }
    }
  }
}
