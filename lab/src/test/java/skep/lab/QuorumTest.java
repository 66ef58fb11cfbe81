package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Three managers and a worker; two managers are killed and stopped. Nothing hangs and nothing is
/// hidden: not that the quorum is lost, not how old a response is, not what can be done. A power
/// cut of all three loses nothing. Each test leaves three managers.
@Tag("lab")
final class QuorumTest {
  private static final Duration NOTICED = Duration.ofSeconds(15);
  private static final Duration BACK = Duration.ofMinutes(2);
  private static final int LEFT = 1;
  private static final int WORKER = 4;
  private static final Pattern CURL = Pattern.compile("(\\d+) ([0-9.]+)");
  private static Skep skep;

  @BeforeAll
  static void form() {
    skep = Skep.onFreshHosts(4);
    skep.form("manager", "manager", "worker");
    skep.ok(1, "swarm", "update", "--worker-access", "full");
  }

  @Test
  void two_of_three_managers_killed_and_stopped() {
    awaitState(WORKER, 0, "HEALTHY  3/3 managers, can lose 1");

    skep.killDaemon(2);
    skep.pauseDaemon(3);

    everyNodeTells();
    skep.resumeDaemon(3);
    awaitState(LEFT, 0, "DEGRADED  2/3 managers, can lose 0");
    awaitState(WORKER, 0, "DEGRADED  2/3 managers, can lose 0");
    everyNodeWrites();
    skep.startDaemon(2);
    awaitState(2, 0, "HEALTHY  3/3 managers, can lose 1");
    assertThat(skep.shell(LEFT, "grep -a 'quorum ' /var/log/skep.log").ok())
        .contains("quorum NO QUORUM 1/3: docker-node0")
        .contains("unreachable (last seen ");
  }

  @Test
  void acknowledged_writes_survive_a_power_cut_of_all_managers() {
    awaitState(WORKER, 0, "HEALTHY  3/3 managers, can lose 1");
    var names = IntStream.range(0, 20).mapToObj(number -> "written-" + number).toList();
    var client = skep.socket(LEFT);
    names.forEach(name -> client.create(name, 0, skep.image("nginx")));

    IntStream.rangeClosed(1, 3).forEach(manager -> skep.host(manager).kill());
    Lab.up(3); // boots them together
    IntStream.rangeClosed(1, 3).parallel().forEach(skep::startDaemon);

    awaitState(LEFT, 0, "HEALTHY  3/3 managers, can lose 1");
    assertThat(skep.typed(LEFT, "service ls --format {{.Name}}").ok().lines())
        .containsExactlyInAnyOrderElementsOf(names);
    names.forEach(skep.socket(LEFT)::remove);
  }

  @Test
  void a_crashed_container_serves_again_without_a_quorum() {
    awaitState(WORKER, 0, "HEALTHY  3/3 managers, can lose 1");
    skep.typed(LEFT, "network create inner").ok();
    var create = "service create -q --network inner --constraint node.hostname==docker-node0";
    var image = skep.image("nginx");
    skep.typed(LEFT, create + LEFT + " --name caller " + image).ok();
    skep.typed(
            LEFT,
            create + WORKER + " --name site -p 8080:80 -l skep.route.site.test=80/http " + image)
        .ok();
    var site = skep.containers(WORKER, "site").getFirst();
    var call =
        "docker exec %s timeout 3 wget -qO- http://site"
            .formatted(skep.containers(LEFT, "caller").getFirst());
    var port = "curl -fsS -m 2 http://127.0.0.1:8080";
    awaitPage(LEFT, call);
    skep.killDaemon(2);
    skep.killDaemon(3);
    awaitState(WORKER, 6, "NO QUORUM");

    skep.shell(WORKER, "kill -9 $(docker inspect -f '{{.State.Pid}}' %s)".formatted(site)).ok();
    skep.shell(WORKER, "docker wait " + site).ok();

    awaitPage(WORKER, port);
    awaitPage(WORKER, "curl -fsS -m 2 -H 'Host: site.test' http://127.0.0.1");
    // An ARP entry of the container's old MAC address would last for over 20 s.
    Await.within(
        NOTICED,
        "the page by its name",
        () -> skep.shell(LEFT, call).stdout().contains("index page"));
    skep.startDaemon(2);
    skep.startDaemon(3);
    awaitPage(LEFT, port);
    awaitState(LEFT, 0, "HEALTHY  3/3 managers, can lose 1");
    assertThat(skep.containers(WORKER, "site")).containsExactly(site);
    assertThat(skep.typed(LEFT, "changes site").ok())
        .contains("restarted without a leader", "non-zero exit (137)");
    skep.typed(LEFT, "service rm site caller").ok();
  }

  private static void awaitPage(int node, String command) {
    Await.within(
        Duration.ofSeconds(40),
        "h" + node + " gets the page by " + command,
        () -> skep.shell(node, command).stdout().contains("index page"));
  }

  private static void everyNodeTells() {
    for (int node : new int[] {LEFT, WORKER}) {
      awaitState(node, 6, "NO QUORUM  1/3 managers, 2 needed");
      var rows = skep.typed(node, "node ls --require-quorum=false");
      assertThat(rows.ok()).contains("docker-node01", "docker-node04");
      assertThat(rows.stderr())
          .matches("warning: no quorum: as of [0-9.]+[sm] ago, from docker-node01\n");
      assertThat(seconds(node, "GET", "/nodes", 200)).as("a read").isLessThan(1.5);
      assertThat(seconds(node, "DELETE", "/services/x", 503)).as("a refusal").isLessThan(1.0);
      var refused = skep.typed(node, "service rm x");
      assertThat(refused.exit()).isEqualTo(6);
      assertThat(refused.stderr())
          .contains("1 of 3 managers answer, 2 are needed: docker-node0")
          .contains("Nothing was done.")
          .contains("hint:  `skep swarm status`");
    }
  }

  private static void everyNodeWrites() {
    for (int node : new int[] {LEFT, WORKER}) {
      skep.typed(node, "node update --label-add from=h" + node + " docker-node04").ok();
    }
  }

  private static void awaitState(int node, int exit, String words) {
    Await.within(
        exit == 0 ? BACK : NOTICED,
        "h" + node + " says " + words,
        () -> {
          var status = skep.typed(node, "swarm status");
          return status.exit() == exit && status.stdout().contains(words);
        });
  }

  /// How long the daemon of a node took to answer, without a command's own start.
  private static double seconds(int node, String method, String path, int status) {
    var response =
        skep.shell(
                node,
                "curl -s -m 20 -o /dev/null -w '%{http_code} %{time_total}' -X "
                    + method
                    + " --unix-socket /run/skep/skep.sock http://skep"
                    + path)
            .ok();
    var matcher = CURL.matcher(response);
    assertThat(matcher.matches()).as(response).isTrue();
    assertThat(matcher.group(1)).isEqualTo(String.valueOf(status));
    return Double.parseDouble(matcher.group(2));
  }
}
