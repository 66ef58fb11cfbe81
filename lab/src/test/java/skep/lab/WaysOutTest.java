package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/// One of two managers loses its power. The other one forces a new cluster and keeps its
/// containers. Then the swarm is given up, and restored from a backup.
@Tag("slow")
@TestMethodOrder(OrderAnnotation.class)
final class WaysOutTest {
  private static final String KEY_AND_FILE = "--key-file /root/backup.key /root/swarm.backup";
  private static Skep skep;

  @BeforeAll
  static void form() {
    skep = Skep.onFreshHosts(2);
    skep.form("manager");
    skep.typed(1, "service create -d --replicas 2 --name web " + skep.image("nginx")).ok();
    Await.within(Skep.SOON, "web runs", () -> skep.running("web", 1, 2) == 2);
  }

  @Test
  @Order(1)
  void a_new_cluster_is_forced_as_in_the_tutorial() {
    var before = skep.containers(1, "web");
    var token = skep.ok(1, "swarm", "join-token", "-q", "worker");
    var self = skep.ok(1, "info", "--format", "{{.Swarm.NodeID}}");
    skep.host(2).kill();
    Await.within(Skep.SOON, "the quorum is lost", () -> skep.typed(1, "swarm status").exit() == 6);
    assertThat(skep.typed(1, "service rm web").stderr())
        .contains(
            "Error response from daemon: The swarm does not have a leader. It's possible that too"
                + " few managers are online. Make sure more than half of the managers are online.",
            "docker-node02 unreachable",
            "skep swarm status");

    var forced = skep.typed(1, "swarm init --force-new-cluster").ok();

    assertThat(forced)
        .startsWith("Swarm initialized: current node (" + self + ") is now a manager.")
        .contains("skep swarm join --token " + token + " " + skep.host(1).address() + ":2377");
    Await.within(Skep.SOON, "web runs on the survivor", () -> skep.running("web", 1) == 2);
    assertThat(skep.containers(1, "web")).containsAll(before);
    assertThat(skep.ok(1, "node", "ls"))
        .containsPattern("docker-node01 +Ready +Active +Leader")
        .containsPattern("docker-node02 +Down +Active +\\d");
  }

  @Test
  @Order(2)
  void the_dead_manager_is_removed_and_leaves_when_it_returns() {
    skep.ok(1, "node", "rm", "docker-node02");

    skep.host(2).start();
    skep.startDaemon(2);

    Await.within(
        Skep.SOON, "it has left", () -> skep.typed(2, "info").stdout().contains("Swarm: inactive"));
  }

  @Test
  @Order(3)
  void a_swarm_that_is_gone_is_restored_and_its_tokens_work() {
    skep.shell(1, "head -c 32 /dev/urandom >/root/backup.key").ok();
    skep.typed(1, "swarm backup " + KEY_AND_FILE).ok();
    var token = skep.ok(1, "swarm", "join-token", "-q", "manager");
    assertThat(skep.typed(1, "swarm restore " + KEY_AND_FILE).stderr())
        .contains("This node is already part of a swarm.");
    skep.typed(1, "swarm leave -f").ok();
    assertThat(skep.running("web", 1)).isZero();

    var restored = skep.typed(1, "swarm restore " + KEY_AND_FILE);

    assertThat(restored.ok()).contains("it goes on in epoch 3 with this node");
    Await.within(Skep.SOON, "web runs again", () -> skep.running("web", 1) == 2);
    skep.ok(2, "swarm", "join", "--token", token, skep.host(1).address());
    assertThat(skep.ok(1, "node", "ls")).containsPattern("docker-node02 +Ready +Active +Reachable");
  }
}
