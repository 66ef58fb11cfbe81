package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Services that find each other by name on three real hosts: web and api are in the network
/// `front`, api and db in the network `back`.
@Tag("lab")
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
    create("web", 1, "--network front --constraint node.hostname==docker-node01");
    create("db", 1, "--network back --constraint node.hostname==docker-node02");
    create("api", 3, "--network front --network back");
  }

  @Test
  void web_reaches_api_and_api_reaches_db() {
    Await.within(CONVERGED, "api runs", () -> skep.running("api", 1, 2, 3) == 3);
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
    assertThat(inside(hostOfApi, "api", "curl -sm 3 http://db/"))
        .containsExactly(skep.containers(2, "db").getFirst().substring(0, 12));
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
    create("moving", 1, "--network front --constraint node.hostname!=docker-node01");
    int from = skep.running("moving", 2) == 1 ? 2 : 3;
    Await.within(
        Skep.SOON,
        "it is reached",
        () -> inside(1, "web", "curl -sm 1 http://moving/").size() == 1);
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
  void tasks_of_a_dead_host_leave_the_names() {
    Await.within(CONVERGED, "three tasks", () -> skep.running("api", 3) > 0);
    var address = "'{{(index .NetworkSettings.Networks \"front\").IPAddress}}' ";
    var dead =
        skep.shell(3, "docker inspect -f " + address + skep.containers(3, "api").getFirst())
            .ok()
            .strip();
    skep.host(3).kill();
    long killed = System.nanoTime();

    Await.within(
        Duration.ofSeconds(6),
        "names lead to live tasks only",
        () ->
            inside(1, "web", "getent ahostsv4 tasks.api | grep STREAM").stream()
                .noneMatch(line -> line.startsWith(dead + " ")));
    System.out.printf("a dead task left after %d ms%n", (System.nanoTime() - killed) / 1_000_000);

    skep.host(3).start();
    skep.startDaemon(3);
  }

  @Test
  void a_container_started_by_hand_finds_services_and_is_found() {
    skep.ok(1, "network", "create", "--attachable", "tools");
    create("asked", 1, "--network tools --constraint node.hostname==docker-node01");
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

  private static void create(String name, int replicas, String options) {
    skep.shell(
            1,
            "%s service create -d --no-resolve-image --name %s --replicas %d %s %s"
                .formatted(DOCKER, name, replicas, options, skep.image("nginx:latest")))
        .ok();
    Await.within(CONVERGED, name + " runs", () -> skep.running(name, 1, 2, 3) == replicas);
  }

  /// Runs a script with the network and the resolver of a service's container, and this machine's
  /// programs. Of a page of the test image only the container's id is left.
  private static List<String> inside(int host, String service, String script) {
    // A slow machine starts a daemon so late that its node counted as down: tasks are new then.
    var running = new ArrayList<String>();
    Await.within(
        CONVERGED, service + " runs", () -> running.addAll(skep.containers(host, service)));
    var id = running.getFirst();
    return skep.shell(
            host,
            """
            cat >/tmp/inside <<'END'
            %2$s
            END
            file=$(docker inspect -f '{{.ResolvConfPath}}' %1$s)
            nsenter -n -t $(docker inspect -f '{{.State.Pid}}' %1$s) \\
              unshare -m sh -c "mount --bind $file /etc/resolv.conf; . /tmp/inside"
            """
                .formatted(id, script))
        .stdout()
        .lines()
        .map(line -> line.replaceFirst("^this is (\\S+) index page$", "$1"))
        .toList();
  }
}
