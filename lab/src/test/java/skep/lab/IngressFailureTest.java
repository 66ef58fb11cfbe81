package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Published ports under a steady load of new connections while what is behind them fails. The load
/// comes from host 1, and goes to its own port or to that of host 3.
@Tag("slow")
final class IngressFailureTest {
  private static final int PER_SECOND = 300;
  private static final String STOP = "/tmp/stop-asking";
  private static final int CYCLES = 20;

  /// For a request that is on a host when it dies: until the node is down, and a few seconds more.
  private static final Duration FAILOVER = Duration.ofSeconds(20);

  private static Optional<Skep> hosts = Optional.empty();

  @BeforeEach
  void form() {
    var skep = Skep.onFreshHosts();
    hosts = Optional.of(skep);
    skep.form("worker", "manager");
  }

  @AfterEach
  void report() {
    hosts.ifPresent(skep -> skep.run(1, "service", "rm", "web"));
  }

  @Test
  void no_request_fails_when_a_task_is_killed() {
    publish("");
    var load = ask(1);

    for (int host : List.of(2, 3, 1)) {
      var victim = skep().containers(host, "web").getFirst();
      skep().host(host).exec("docker", "kill", "-s", "KILL", victim).ok();
      Await.within(
          Duration.ofSeconds(30),
          "it is replaced",
          () ->
              skep().running("web", 1, 2, 3) == 3
                  && !skep().containers(host, "web").contains(victim));
    }

    assertThat(load.stop().failed()).as(load.text()).isZero();
  }

  @Test
  void no_request_fails_when_a_host_vanishes() {
    publish("");
    var load = new Load(1, 8080, FAILOVER);

    skep().host(2).kill();
    Await.within(
        Duration.ofSeconds(30), "its task runs elsewhere", () -> skep().running("web", 1, 3) == 3);

    var result = load.stop();
    assertThat(result.failed()).as(load.text()).isZero();
    // Until the first connect timeout, after 300 ms, a third of the requests go to the dead host.
    assertThat(result.slow()).as(load.text()).isBetween(1, PER_SECOND / 4);
  }

  /// A route keeps connections to its tasks open, so it sends requests to the dead host.
  @Test
  void no_request_to_a_route_fails_when_a_host_vanishes() {
    route();
    var load = new Load(1, 80, FAILOVER);

    skep().host(2).kill();
    Await.within(
        Duration.ofSeconds(30), "its task runs elsewhere", () -> skep().running("web", 1, 3) == 3);

    assertThat(load.stop().failed()).as(load.text()).isZero();
  }

  /// The host has acknowledged these requests, so no retransmission shows that it is gone.
  @ParameterizedTest
  @ValueSource(ints = {80, 8080})
  void requests_that_wait_for_a_host_when_it_vanishes_go_to_another(int port) {
    route();
    skep().host(2).exec("docker", "pause", skep().containers(2, "web").getFirst()).ok();
    skep()
        .shell(
            1,
            """
            : >/tmp/statuses
            for request in 1 2 3 4 5 6; do
              curl -s -m 60 -o /dev/null -w '%%{http_code}\\n' -H 'Host: web' http://%s:%d/ \\
                >>/tmp/statuses 2>/dev/null </dev/null &
            done
            """
                .formatted(skep().host(1).address(), port))
        .ok();
    Await.within(Skep.SOON, "the other two tasks respond", () -> statuses().size() == 4);

    skep().host(2).kill();

    Await.within(FAILOVER, "all requests end", () -> statuses().size() == 6);
    assertThat(statuses()).containsOnly("200");
  }

  private static List<String> statuses() {
    return skep().shell(1, "cat /tmp/statuses").ok().lines().toList();
  }

  @Test
  void no_request_fails_while_nodes_are_drained_and_services_updated_in_turn() {
    publish("");
    var load = ask(3);

    for (int cycle = 1; cycle <= CYCLES; cycle++) {
      if (cycle % 2 == 0) {
        skep().typed(1, "service update --env-add CYCLE=" + cycle + " web").ok();
      } else {
        skep().typed(1, "node update --availability drain docker-node02").ok();
        Await.within(Skep.SOON, "nothing runs there", () -> skep().running("web", 2) == 0);
        skep().typed(1, "node update --availability active docker-node02").ok();
        skep().typed(1, "service update --force web").ok();
      }
    }

    var result = load.stop();
    assertThat(result.asked()).isGreaterThan(5000);
    assertThat(result.failed()).as(load.text()).isZero();
  }

  @Test
  void no_request_fails_when_the_kernel_s_table_is_deleted() {
    publish(",accelerate=nft");
    Await.within(
        Skep.SOON,
        "the kernel has rules",
        () -> skep().shell(1, "nft list tables | grep -q skep").exit() == 0);
    var load = ask(1);

    skep().shell(1, "nft list tables | grep skep | while read t; do nft delete $t; done").ok();

    Await.within(
        Skep.SOON,
        "the rules are back",
        () -> skep().shell(1, "nft list tables | grep -q skep").exit() == 0);
    assertThat(load.stop().failed()).as(load.text()).isZero();
  }

  /// GET and POST in turn, by host name, through a node whose tasks come and go.
  @Test
  @Tag("long")
  void no_request_of_a_million_fails_in_updates_and_drains() {
    assumeTrue(skep().shell(1, "command -v wrk nginx").exit() == 0, "apt install wrk nginx-light");
    long memory = residentMegabytes(2);
    skep()
        .ok(
            1,
            "service",
            "create",
            "--replicas",
            "3",
            "-p",
            "app.test:80/http",
            "--name",
            "web",
            skep().image("real-nginx:latest"));
    skep().shell(1, "rm -f " + STOP).ok();
    Await.within(
        Skep.SOON,
        "the route answers",
        () ->
            skep().shell(1, "curl -sfH 'Host: app.test' http://" + skep().host(2).address()).exit()
                == 0);
    skep()
        .shell(
            1,
            """
            cat >/tmp/mixed.lua <<'END'
            local count = 0
            request = function()
              count = count + 1
              if count %% 2 == 0 then return wrk.format("GET") end
              return wrk.format("POST", nil, nil, "item=1")
            end
            END
            rm -f /tmp/loads
            while [ ! -e %s ]; do
              wrk -t1 -c32 -d5s -s /tmp/mixed.lua -H 'Host: app.test' http://%s/ >>/tmp/loads 2>&1
            done </dev/null >/dev/null 2>&1 &
            """
                .formatted(STOP, skep().host(2).address()))
        .ok();

    for (int cycle = 0; cycle < CYCLES; cycle++) {
      if (cycle % 2 == 0) {
        skep().typed(1, "service update --env-add CYCLE=" + cycle + " web").ok();
      } else {
        var node = "docker-node0" + (1 + cycle / 2 % 3);
        skep().typed(1, "node update --availability drain " + node).ok();
        skep().typed(1, "node update --availability active " + node).ok();
      }
    }
    Await.within(Duration.ofMinutes(15), "a million requests", () -> requests() >= 1_000_000);

    skep().shell(1, "touch " + STOP).ok();
    System.out.printf(
        "%d requests; the worker's daemon and proxy had %d MB before the route, and have %d MB%n",
        requests(), memory, residentMegabytes(2));
    assertThat(skep().shell(1, "grep -E 'Socket errors|Non-2xx|unable' /tmp/loads").stdout())
        .isEmpty();
  }

  private static long residentMegabytes(int host) {
    var script = "ps -o rss= -p $(pgrep -d, -f '[s]kep.Main (daemon|__proxy)')";
    return skep()
            .shell(host, script)
            .ok()
            .lines()
            .map(String::strip)
            .mapToLong(Long::parseLong)
            .sum()
        / 1024;
  }

  private static long requests() {
    return skep()
        .shell(1, "cat /tmp/loads")
        .stdout()
        .lines()
        .filter(line -> line.contains(" requests in "))
        .mapToLong(line -> Long.parseLong(line.strip().split(" ")[0]))
        .sum();
  }

  @Test
  void no_request_fails_while_a_daemon_restarts() {
    publish("");
    var load = ask(2);

    for (int round = 0; round < 3; round++) {
      skep().stopDaemon(2);
      skep().startDaemon(2);
    }

    assertThat(load.stop().failed()).as(load.text()).isZero();
  }

  private static void publish(String options) {
    skep()
        .ok(
            1,
            "service",
            "create",
            "--replicas",
            "3",
            "-p",
            "published=8080,target=80" + options,
            "--name",
            "web",
            skep().image("nginx:latest"));
  }

  /// The same with a route as well, and a server that keeps connections open.
  private static void route() {
    assumeTrue(skep().shell(1, "command -v nginx").exit() == 0, "apt install nginx-light");
    var image = skep().image("real-nginx:latest");
    skep()
        .typed(1, "service create --replicas 3 -p web:80/http -p 8080:80 --name web " + image)
        .ok();
    var request = "curl -sfH 'Host: web' http://" + skep().host(1).address();
    Await.within(Skep.SOON, "the route responds", () -> skep().shell(1, request).exit() == 0);
  }

  private static Load ask(int host) {
    return new Load(host, 8080, Duration.ofSeconds(5));
  }

  private static Skep skep() {
    return hosts.orElseThrow();
  }

  /// What a steady client counted.
  private record Count(int asked, int failed, int slow, String failures) {}

  /// A steady client on host 1.
  private static final class Load {
    private Count count = new Count(0, 0, 0, "");

    Load(int host, int port, Duration timeout) {
      // Hosts have a /tmp of their own: this build's classes may be out of their sight.
      var classes = "/root/client";
      for (var type : SteadyClient.class.getNestMembers()) {
        var file = fileOf(type);
        skep().host(1).install(file, classes + "/skep/lab/" + file.getFileName());
      }
      var java = ProcessHandle.current().info().command().orElse("java");
      skep()
          .shell(
              1,
              """
              rm -f %1$s %1$s.steady /tmp/asked
              (%2$s -XX:+UseSerialGC -Xmx128m -Dtimeout=%3$d -cp '%4$s' \\
                skep.lab.SteadyClient %5$s %6$d %7$d %1$s >/tmp/asked.new 2>&1
              mv /tmp/asked.new /tmp/asked) >/dev/null 2>&1 &
              """
                  .formatted(
                      STOP,
                      java,
                      timeout.toSeconds(),
                      classes,
                      skep().host(host).address(),
                      port,
                      PER_SECOND))
          .ok();
      Await.within(
          Skep.SOON,
          "the load is steady",
          () -> skep().shell(1, "test -e " + STOP + ".steady").exit() == 0);
    }

    private static Path fileOf(Class<?> type) {
      var root = type.getProtectionDomain().getCodeSource().getLocation().getPath();
      return Path.of(root, type.getName().replace('.', '/') + ".class");
    }

    Count stop() {
      skep().shell(1, "touch " + STOP).ok();
      Await.within(
          FAILOVER.plusSeconds(5),
          "the client stopped",
          () -> skep().shell(1, "test -s /tmp/asked").exit() == 0);
      var words = skep().shell(1, "cat /tmp/asked").ok().strip().split(" ", 4);
      count =
          new Count(
              Integer.parseInt(words[0]),
              Integer.parseInt(words[1]),
              Integer.parseInt(words[2]),
              words.length > 3 ? words[3] : "");
      System.out.println("ingress under load: " + text());
      return count;
    }

    String text() {
      return "%d asked, %d failed, %d slower than 300 ms %s"
          .formatted(count.asked(), count.failed(), count.slow(), count.failures());
    }
  }
}
