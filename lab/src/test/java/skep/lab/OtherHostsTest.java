package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The hosts of a swarm change: some are added, replaced and reinstalled, one is dead.
@Tag("slow")
@Timeout(400)
final class OtherHostsTest {
  @TempDir Path home;

  private static String login(BareHosts bare, int number) {
    return "root@" + bare.host(number).address();
  }

  @Test
  void hosts_are_added_and_replaced_and_a_dead_one_blocks_nobody() {
    try (var bare = BareHosts.three()) {
      var operator = Operator.at(home);
      operator.skep("bootstrap", "apply", "--yes", login(bare, 1)).ok();

      var second = operator.skep("bootstrap", "apply", "--yes", login(bare, 2));
      assertThat(second.exit()).isEqualTo(9);
      assertThat(second.stderr()).contains("skep bootstrap add " + login(bare, 2));
      var label = "disk=ssd";
      operator.skep("bootstrap", "add", "--yes", "--label", label, login(bare, 2)).ok();
      assertThat(operator.skep("node", "ls", "-q").ok().lines()).hasSize(2);

      // the only manager, which lives: the new one has its vote before the old one goes
      operator.skep("bootstrap", "replace", "--yes", "m1", login(bare, 3)).ok();
      assertThat(operator.skep("node", "ls", "--format", "{{.Hostname}} {{.ManagerStatus}}").ok())
          .contains("docker-node03 Leader")
          .doesNotContain("docker-node01");
      assertThat(bare.host(1).exec("ls", "/opt/skep").exit()).isNotZero();

      // a dead worker whose place a new host takes, with its labels
      bare.host(2).kill();
      operator.skep("node", "wait", "--for", "down", "docker-node02").ok();
      var partly = operator.skep("bootstrap", "apply", "--yes");
      assertThat(partly.exit()).as(partly.stderr()).isEqualTo(8);
      assertThat(partly.stdout()).contains("0 changes");
      assertThat(partly.stderr()).contains("was left out: cannot connect");
      var stillDead = operator.skep("bootstrap", "replace", "--yes", "n2", login(bare, 2));
      assertThat(stillDead.exit()).as(stillDead.stderr()).isEqualTo(4);
      assertThat(operator.skep("node", "ls", "-q").ok().lines()).hasSize(2);
      operator.skep("bootstrap", "replace", "--yes", "n2", login(bare, 1)).ok();
      assertThat(operator.skep("node", "ls", "-q").ok().lines()).hasSize(2);
      assertThat(operator.skep("node", "inspect", "docker-node01").ok())
          .contains("\"disk\": \"ssd\"");
      bare.host(2).start();
    }
  }
}
