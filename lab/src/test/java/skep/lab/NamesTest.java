package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/// Services that find each other by name on three real hosts: web and api are in the network
/// `front`, api and db in the network `back`. The class also writes the {@link FootprintReport}.
@Tag("lab")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class NamesTest {
  private static final String DOCKER = "docker -H unix:///run/skep/skep.sock ";
  private static final Duration CONVERGED = Duration.ofMinutes(2);
  private static Skep skep;

  @BeforeAll
  static void form() throws IOException {
    skep = Skep.onFreshHosts();
    skep.form("manager", "manager");
    // Here, because a swarm of its own would double the report's time.
    FootprintReport.write(skep);
    for (var network : List.of("front", "back")) {
      skep.shell(1, DOCKER + "network create -d overlay " + network).ok();
    }
    create("web", "--network front --constraint node.hostname==docker-node01");
    create("db", "--network back --constraint node.hostname==docker-node02");
    create("api", "--replicas 3 --network front --network back");
    skep.typed(1, "service wait web db api").ok();
  }

  @Test
  @Order(1)
  void web_reaches_api_and_api_reaches_db() {
    var tasks = new TreeSet<String>();
    int hostOfApi = 0;
    for (int host : List.of(1, 2, 3)) {
      for (var id : skep.containers(host, "api")) {
        tasks.add(id.substring(0, 12));
        hostOfApi = host;
      }
    }

    Await.within(
        Skep.SOON,
        "web reaches all tasks of api in turn",
        () -> {
          var responses = inside(1, "web", "for i in 1 2 3; do curl -sm 3 http://api/; done");
          return responses.size() == 3 && tasks.equals(new TreeSet<>(responses));
        });
    var db = new ServiceContainers(skep).id(2, "db").substring(0, 12);
    assertThat(inside(hostOfApi, "api", "curl -sm 3 http://db/")).containsExactly(db);
    assertThat(inside(1, "web", "getent hosts db")).as("db is in another network").isEmpty();
    assertThat(inside(1, "web", "getent ahostsv4 TASKS.api.front | grep -c STREAM"))
        .containsExactly("3");
  }

  @Test
  void lookups_are_answered_while_the_daemon_is_dead() {
    var lookups =
        """
        export RES_OPTIONS='timeout:2 attempts:1'
        getent ahostsv4 api | grep -c STREAM
        RES_OPTIONS="$RES_OPTIONS use-vc" getent ahostsv4 api | grep -c STREAM
        busybox nslookup -type=a api 127.0.0.11 | grep -c ^Name
        """;
    Await.within(
        CONVERGED,
        "the standby resolver listens",
        () -> skep.shell(1, "ip netns exec skep ss -ltn").ok().contains(":15353 "));
    inside(1, "web", "true");

    skep.killDaemon(1);
    var found = inside(1, "web", lookups);
    skep.launchDaemon(1);

    assertThat(found)
        .as("by UDP, by TCP and through Docker's resolver")
        .containsExactly("1", "1", "1");
    assertThat(inside(1, "web", "for i in 1 2 3; do curl -sm 30 http://api/ || echo failed; done"))
        .hasSize(3)
        .doesNotContain("failed");
    Await.within(Skep.SOON, "the daemon answers", () -> skep.isAnswering(1));
  }

  @Test
  void a_task_that_moved_is_reached_at_once() {
    create("moving", "--network front --constraint node.hostname!=docker-node01");
    Await.within(
        CONVERGED,
        "it is reached",
        () -> inside(1, "web", "curl -sm 1 http://moving/").size() == 1);
    int from = skep.running("moving", 2) == 1 ? 2 : 3;
    var old = inside(1, "web", "curl -sm 1 http://moving/").getFirst();

    skep.typed(1, "node update --availability drain docker-node0" + from).ok();
    var reached =
        inside(
            1,
            "web",
            "while ! curl -sm 1 http://moving/ | grep -v %s; do sleep 0.02; done; date +%%s%%3N"
                .formatted(old));
    skep.typed(1, "node update --availability active docker-node0" + from).ok();

    var runs =
        skep.shell(
                1,
                DOCKER
                    + "inspect -f '{{.Status.Timestamp}}' $("
                    + DOCKER
                    + "service ps -qf desired-state=running moving)")
            .ok()
            .strip()
            .replaceFirst("^(\\S+) (\\S+) .*$", "$1T$2Z");
    long after = Long.parseLong(reached.getLast()) - Instant.parse(runs).toEpochMilli();
    System.out.printf("a task that moved is reached %d ms after it runs%n", after);
    assertThat(after).isLessThan(Await.onThisMachine(Duration.ofSeconds(1)).toMillis());
  }

  @Test
  @Order(Integer.MAX_VALUE) // it leaves the host dead
  void tasks_of_a_dead_host_leave_the_names() {
    create("each", "--mode global --network front");
    // An earlier test has caused an election. The death of the leader would add another one to the
    // 5 s after which a host is down.
    int follower = skep.leader() == 3 ? 2 : 3;
    var dead = new ServiceContainers(skep).address(follower, "each");
    BooleanSupplier isListed = () -> inside(1, "web", "lookup tasks.each").contains(dead);
    Await.within(Skep.SOON, "the task is listed", isListed);

    skep.host(follower).kill();
    long killed = System.nanoTime();

    Await.within(Duration.ofSeconds(6), "the task is not listed", () -> !isListed.getAsBoolean());
    System.out.printf("a dead task left after %d ms%n", (System.nanoTime() - killed) / 1_000_000);
  }

  @Test
  void a_container_started_by_hand_finds_services_and_is_found() {
    skep.ok(1, "network", "create", "--attachable", "tools");
    create("asked", "--network tools --constraint node.hostname==docker-node01");
    var run = "docker run -d --name %s --network %s --network-alias db " + skep.image("nginx");
    Await.within(
        CONVERGED, "it starts", () -> skep.shell(2, run.formatted("pg", "tools")).exit() == 0);
    var page = "printf 'GET / HTTP/1.0\\r\\n\\r\\n' | timeout 3 nc asked 80 | tail -1";

    Await.within(
        Skep.SOON,
        "it finds the service",
        () -> skep.host(2).exec("docker", "exec", "pg", "sh", "-c", page).ok().contains("this"));
    Await.within(
        Skep.SOON, "it is found", () -> inside(1, "asked", "curl -sm 3 http://db/").size() == 1);
    var first =
        "docker run --rm --network tools " + skep.image("nginx") + " wget -qO- http://asked";
    Await.within(
        Skep.SOON,
        "a program finds it at its first try",
        () -> skep.shell(2, first).stdout().contains("this"));
    assertThat(skep.run(2, "network", "connect", "front", "pg").stderr())
        .contains("network front not manually attachable");

    skep.ok(2, "network", "disconnect", "tools", "pg");
    Await.within(
        Skep.SOON, "its name is gone", () -> inside(1, "asked", "getent hosts db").isEmpty());
    skep.shell(2, "docker rm -f pg").ok();
  }

  private static void create(String name, String options) {
    skep.shell(
            1,
            "%s service create -d --no-resolve-image --update-monitor 1ms --name %s %s %s"
                .formatted(DOCKER, name, options, skep.image("nginx:latest")))
        .ok();
  }

  /// The lines that a script prints in a container's network. Of a page of the test image only the
  /// container's id is left.
  private static List<String> inside(int host, String service, String script) {
    return new ServiceContainers(skep)
        .inNetwork(host, service, script)
        .stdout()
        .lines()
        .map(line -> line.replaceFirst("^this is (\\S+) index page$", "$1"))
        .toList();
  }
}
