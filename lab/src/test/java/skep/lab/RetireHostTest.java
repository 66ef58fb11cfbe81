package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static skep.lab.DataSwarm.TIMEOUT;
import static skep.lab.DataSwarm.node;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/// A worker with data leaves a bootstrapped swarm, and the data stays: by `bootstrap replace` and
/// `rm` with `--move-volumes`, and after its death by doing only what the dashboard says. The
/// methods run in order; host 1 is the manager, and hosts 2 and 3 replace each other.
@Tag("slow")
@TestInstance(Lifecycle.PER_CLASS)
@TestMethodOrder(OrderAnnotation.class)
final class RetireHostTest {
  @TempDir static Path home;

  @AutoClose private final BareHosts hosts = BareHosts.three();
  private final Skep skep = new Skep(hosts.lab());
  private final DataSwarm swarm = new DataSwarm(skep);

  @BeforeAll
  void start_a_service_with_data() {
    byOperator("bootstrap apply --yes %s %s".formatted(login(1), login(2)));
    swarm.typed("volume create --node %s data".formatted(node(2))).ok();
    swarm
        .typed("service create -d --name db --mount src=data,dst=/data " + skep.image("nginx"))
        .ok();
    swarm.awaitOutput("service ls", "1/1");
    swarm.in(2, "db", "echo kept >/data/row").ok();
    swarm.awaitMarked("data");
  }

  @AfterAll
  void disconnect() {
    Operator.at(home).disconnect();
  }

  @Test
  @Order(1)
  void the_data_goes_to_the_host_that_replaces_its_own() {
    swarm.typed("node pause " + node(1)).ok();

    byOperator("bootstrap replace --move-volumes --yes %s %s".formatted(node(2), login(3)));

    assertDataOn(3);
    swarm.typed("node activate " + node(1)).ok();
  }

  @Test
  @Order(2)
  void the_line_of_a_dead_host_leads_through_promotion_and_replacement() {
    assumeTrue(Tmux.isThere(), "no tmux on this machine");
    // The retired host stands in for a new one. skep would report its old copy as a leftover.
    hosts.host(2).exec("docker", "volume", "rm", "data").ok();
    try (var tmux = Tmux.open(120, 36, Map.of("LANG", "C.UTF-8"))) {
      tmux.type(String.join(" ", Operator.at(home).command("dash")) + "\n");
      swarm.makeStandbyCopy("data");
      hosts.host(3).kill();
      try {
        promoteAndReplace(tmux);
      } finally {
        System.out.println(tmux.screen());
        hosts.host(3).start();
      }
    }
    assertDataOn(1);
    assertThat(swarm.typed("changes").ok().replaceAll(" +", " "))
        .containsSubsequence(
            "down node " + node(3),
            "promote volume volume data",
            "promotion done volume data",
            "remove node " + node(3));
  }

  private void promoteAndReplace(Tmux tmux) {
    tmux.await(TIMEOUT, "i repair");
    tmux.press("i");
    tmux.await(TIMEOUT, "promote the standby copy");
    // Only a window that is opened again numbers its steps again.
    tmux.press("q", "i");
    assertThat(tmux.await(TIMEOUT, "3  promote the standby copy of data on " + node(1)))
        .contains("Later writes are lost");
    tmux.answer("3");
    assertThat(tmux.await(TIMEOUT, "Type the name of the volume")).contains("LOST: everything");
    tmux.type("data");
    tmux.answer("Enter");
    assertThat(tmux.await(TIMEOUT, "Enter close")).doesNotContain("FAILED: exit");
    tmux.press("Enter");

    var steps = tmux.await(TIMEOUT, "  replace " + node(3));
    int title = steps.indexOf("  replace " + node(3));
    tmux.answer(steps.substring(title - 1, title));
    tmux.type(hosts.host(2).address());
    tmux.answer("Enter");
    tmux.await(TIMEOUT, "[y/N]");
    tmux.answer("y");
    tmux.answer("Enter");
    assertThat(tmux.await(Operator.LIMIT, "Enter close")).doesNotContain("FAILED");
    tmux.press("Enter");
    tmux.await(TIMEOUT, node(2));
    assertThat(tmux.await(TIMEOUT, "HEALTHY")).doesNotContainPattern("worker +DOWN");
  }

  @Test
  @Order(3)
  void the_data_leaves_before_its_host_is_removed() {
    swarm.typed("volume mv data " + node(2)).ok();
    assertThat(byOperator("bootstrap rm --move-volumes --dry-run " + node(2)))
        .contains("first moves volume data");

    byOperator("bootstrap rm --move-volumes --yes " + node(2));

    assertDataOn(1);
  }

  private void assertDataOn(int host) {
    Await.within(TIMEOUT, "the task runs on h" + host, () -> skep.running("db", host) == 1);
    assertThat(swarm.in(host, "db", "cat /data/row").ok()).isEqualTo("kept");
  }

  private String login(int host) {
    return "root@" + hosts.host(host).address();
  }

  private static String byOperator(String line) {
    return Operator.at(home).skep(line.split(" ")).ok();
  }
}
