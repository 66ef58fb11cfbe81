package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/// Nodes change their roles, their certificates and their keys, and are removed, while real
/// containers run. Joins that fail on the network are reported and cleaned up. The tests are steps
/// of one story, which begins with a manager, a worker and a manager.
@TestMethodOrder(OrderAnnotation.class)
@Tag("slow")
final class MembershipTest {
  private static final String ID = "[0-9a-z]{25}";
  private static final String REFUSED = "Error response from daemon: ";

  private static Skep skep;

  @BeforeAll
  static void form() {
    skep = Skep.onFreshHosts();
    skep.form("worker", "manager");
    // The nodes are asked as managers and as workers.
    skep.ok(1, "swarm", "update", "--worker-access", "full");
    skep.typed(1, "service create -d --name web --replicas 3 " + skep.image("nginx")).ok();
    Await.within(Skep.SOON, "the service runs", () -> skep.running("web", 1, 2, 3) == 3);
  }

  @Test
  @Order(1)
  void roles_change_down_to_the_last_manager_and_back_and_all_containers_stay() {
    var before = containers();
    var promoted = skep.typed(1, "node promote docker-node02");
    assertThat(promoted.ok()).isEqualTo("Node docker-node02 promoted to a manager in the swarm.");
    assertThat(promoted.stderr()).isEqualTo("managers 2 -> 3, can lose 0 -> 1\n");

    // The leader is asked to demote itself too.
    assertThat(skep.typed(1, "node demote docker-node02 docker-node01").ok()).hasLineCount(2);

    awaitWorker(1);
    awaitWorker(2);
    assertThat(skep.ok(2, "info", "--format", "{{.Swarm.ControlAvailable}}")).isEqualTo("false");
    assertThat(row("docker-node03")).contains(" Leader ");
    assertThat(skep.typed(3, "node promote docker-node01 docker-node02").ok()).hasLineCount(2);
    assertThat(rows().filter(line -> line.contains(" Reachable "))).hasSize(2);
    assertThat(containers()).isEqualTo(before);
  }

  @Test
  @Order(2)
  void a_manager_that_was_demoted_while_it_was_away_comes_back_as_a_worker() {
    skep.killDaemon(3);
    // It was the leader, and a piped listing exits with 6 until the others have elected a new one.
    Await.within(
        Skep.SOON,
        "another manager leads",
        () -> {
          var listing = skep.typed(1, "node ls");
          return listing.exit() == 0
              && listing
                  .stdout()
                  .lines()
                  .anyMatch(it -> it.matches(".* docker-node0[12] .* Leader .*"));
        });
    Await.within(
        Skep.SOON, "it is missed", () -> row("docker-node03").matches(".* Down .* Unreachable .*"));
    var demoted = skep.typed(1, "node demote docker-node03");
    assertThat(demoted.ok()).isEqualTo("Manager docker-node03 demoted in the swarm.");
    assertThat(demoted.stderr()).startsWith("managers 3 -> 2, can lose 0 -> 0\n");

    skep.startDaemon(3);

    awaitWorker(3);
    Await.within(Skep.SOON, "it is ready", () -> row("docker-node03").contains(" Ready "));
    assertThat(row("docker-node03")).matches(ID + " +docker-node03 +Ready +Active +\\d.*");
  }

  @Test
  @Order(3)
  void the_root_is_rotated_and_no_container_notices() {
    Await.within(Skep.SOON, "the service runs", () -> skep.running("web", 1, 2, 3) == 3);
    var before = containers();
    var root = skep.ok(1, "swarm", "ca");
    var token = skep.ok(1, "swarm", "join-token", "-q", "worker");

    var rotated = skep.ok(1, "swarm", "ca", "--rotate");

    assertThat(rotated)
        .contains("desired root digest: sha256:")
        .contains("rotated CA certificates:   3/3 nodes")
        .endsWith("-----END CERTIFICATE-----");
    assertThat(skep.ok(2, "swarm", "ca")).isNotEqualTo(root).contains("BEGIN CERTIFICATE");
    assertThat(skep.ok(1, "swarm", "join-token", "-q", "worker")).isNotEqualTo(token);
    awaitReady(3);
    assertThat(containers()).isEqualTo(before);
  }

  @Test
  @Order(4)
  void a_removed_node_ends_its_containers_and_cannot_join_with_a_rotated_token() {
    var old = skep.ok(1, "swarm", "join-token", "-q", "worker");
    skep.ok(1, "swarm", "join-token", "--rotate", "worker");

    skep.ok(1, "node", "rm", "--force", "docker-node03");

    Await.within(Skep.SOON, "the node knows", () -> skep.ok(3, "info").contains("Swarm: inactive"));
    Await.within(Skep.SOON, "the service moves", () -> skep.running("web", 1, 2) == 3);
    assertThat(skep.containers(3, "web")).isEmpty();
    assertThat(skep.run(3, "swarm", "join", "--token", old, skep.host(1).address()).stderr())
        .contains("A valid join token is necessary to join this cluster");
  }

  @Test
  @Order(5)
  void a_locked_manager_comes_back_with_its_key_only() {
    var nodeKey = skep.shell(2, "cat /var/lib/skep/certificates/node.key").ok();
    var output = skep.ok(1, "swarm", "update", "--autolock");
    var key = skep.ok(1, "swarm", "unlock-key", "-q");
    assertThat(output).startsWith("Swarm updated.").contains(key);
    Await.within(
        Skep.SOON,
        "the key is on no disk",
        () -> skep.shell(2, "grep -c '\"Wrapping\":\"\"' /var/lib/skep/data.key").exit() == 0);
    Await.within(
        Skep.SOON,
        "the file wraps one key again",
        () ->
            skep.shell(2, "grep -E '\"Wrapped\":\"[^\"]{80}\"' /var/lib/skep/data.key").exit()
                == 0);
    assertThat(skep.shell(2, "cat /var/lib/skep/certificates/node.key").ok()).isNotEqualTo(nodeKey);
    skep.killDaemon(2);
    skep.startDaemon(2);

    assertThat(skep.ok(2, "info")).contains("Swarm: locked");
    assertThat(skep.run(2, "swarm", "leave").stderr()).contains("Please unlock it first");
    skep.shell(2, "echo '" + key + "' | skep swarm unlock").ok();

    awaitReady(2);
    assertThat(skep.shell(2, "grep -rl 'BEGIN PRIVATE KEY' /var/lib/skep").stdout()).isEmpty();
  }

  @Test
  @Order(6)
  void a_manager_that_cannot_be_dialled_has_no_vote_and_everybody_is_told() {
    var nowhere = skep.host(3).address() + "9";
    var token = skep.ok(1, "swarm", "join-token", "-q", "manager");

    var joined =
        skep.run(
            3,
            "swarm",
            "join",
            "--advertise-addr",
            nowhere,
            "--token",
            token,
            skep.host(1).address() + ":2377");

    var why = "could not connect to prospective new cluster member using its advertised address: ";
    assertThat(joined.exit()).isEqualTo(5);
    assertThat(joined.stderr()).contains(why + nowhere + ":");
    assertThat(row("docker-node03")).contains(" Ready ", " Unreachable ");
    assertThat(skep.ok(1, "node", "inspect", "--pretty", "docker-node03"))
        .contains(why + nowhere + ":");
    assertThat(skep.shell(3, "grep -c '" + why + "' /var/log/skep.log").exit()).isZero();
    assertThat(skep.typed(1, "node demote docker-node03").ok())
        .isEqualTo("Manager docker-node03 demoted in the swarm.");
    awaitWorker(3);
    assertThat(skep.typed(3, "swarm leave").ok()).isEqualTo("Node left the swarm.");
    Await.within(Skep.SOON, "it is down", () -> row("docker-node03").contains(" Down "));
    skep.ok(1, "node", "rm", "docker-node03");
  }

  @Test
  @Order(7)
  void a_join_that_failed_half_way_is_cleaned_up() {
    var token = skep.ok(1, "swarm", "join-token", "-q", "manager");
    // Its row is written before it finds that something else has the managers' port.
    skep.shell(3, "busybox httpd -p 7800").ok();

    var joined = skep.run(3, "swarm", "join", "--token", token, skep.host(1).address() + ":2377");

    assertThat(joined.exit()).isNotZero();
    Await.within(Skep.SOON, "its row is down", () -> rows().anyMatch(r -> r.contains(" Down ")));
    var id = rows().filter(r -> r.contains(" Down ")).findFirst().orElseThrow().substring(0, 25);
    assertThat(skep.typed(1, "node rm " + id).stderr())
        .startsWith(REFUSED + "node " + id + " is a manager but cannot access node information")
        .endsWith("hint:  skep node demote " + id + "\n");
    assertThat(skep.typed(1, "node demote " + id).ok())
        .isEqualTo("Manager " + id + " demoted in the swarm.");
    assertThat(skep.typed(1, "node rm " + id).ok()).isEqualTo(id);
    skep.shell(3, "kill $(pgrep -f '[b]usybox httpd')").ok();
    skep.join(3, "manager");
    assertThat(row("docker-node03")).contains(" Ready ", " Reachable ");
  }

  private static List<List<String>> containers() {
    return Stream.of(1, 2, 3).map(host -> skep.containers(host, "web")).toList();
  }

  private static void awaitReady(int nodes) {
    Await.within(
        Skep.SOON,
        nodes + " nodes are ready",
        () ->
            skep.typed(1, "node ls --format {{.Status}}").stdout().equals("Ready\n".repeat(nodes))
                && skep.typed(1, "swarm status").exit() == 0);
  }

  /// `node demote` returns when the group has dropped the node, which may learn that later. Until
  /// then it answers from its own outdated log, and refuses to leave as a manager does.
  private static void awaitWorker(int host) {
    Await.within(
        Skep.SOON,
        "the log of h" + host + " is gone",
        () -> skep.shell(host, "test -e /var/lib/skep/raft").exit() != 0);
  }

  private static Stream<String> rows() {
    return skep.ok(1, "node", "ls").lines().skip(1);
  }

  /// The line of `node ls` for one node.
  private static String row(String hostname) {
    return rows().filter(line -> line.contains(hostname)).findFirst().orElse("");
  }
}
