package skep.lab;

import static java.util.concurrent.CompletableFuture.supplyAsync;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static skep.lab.SteadyClient.GET;
import static skep.lab.SteadyClient.POST;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.lab.SteadyClient.Report;

/// No request to a route or a published port fails when a host vanishes, a node is drained, a
/// service is updated, a daemon restarts or the kernel's rules are deleted. The server is a real
/// nginx, to which a route keeps its connections open.
///
/// `-Dskep.requests` raises the number of requests during drains and updates, and `-Dskep.rate` the
/// requests that each client sends in a second.
@Tag("slow")
@SharedSwarm({"worker", "worker"})
final class IngressFailureTest {
  private static final int PER_SECOND = Integer.getInteger("skep.rate", 100);
  private static final int REQUESTS = Integer.getInteger("skep.requests", 500);
  private static final int ROUTE = 80;
  private static final int PORT = 8080;
  private static final int ACCELERATED_PORT = 8082;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /// For a request that is on a host when it dies: until the node is down, and a few seconds more.
  private static final Duration FAILOVER = Duration.ofSeconds(20);

  private final Skep skep;
  private boolean isHostDead;

  IngressFailureTest(Skep shared) {
    skep = shared;
  }

  @BeforeEach
  void requireNginx() {
    assumeTrue(skep.shell(1, "command -v nginx").exit() == 0, "apt install nginx-light");
  }

  @AfterEach
  void restore() {
    if (isHostDead) {
      skep.host(2).start();
      skep.startDaemon(2);
      skep.typed(1, "node wait docker-node02").ok();
    }
    skep.shell(1, "skep service ls -q | xargs -r skep service rm").ok();
    Await.within(Skep.SOON, "the tasks are gone", () -> skep.running("web", 1, 2, 3) == 0);
  }

  /// One power cut meets three kinds of requests: new connections to a port, requests on the open
  /// connections of a route, and requests that the host has acknowledged, so that no retransmission
  /// shows that it is gone.
  @Test
  void no_request_fails_when_a_host_vanishes() {
    publish("web", PORT + ":80");
    publish("paused", "8081:80");
    skep.host(2).exec("docker", "pause", skep.containers(2, "paused").getFirst()).ok();
    var requests = new ArrayList<CompletableFuture<String>>();
    for (int port : List.of(ROUTE, 8081)) {
      var curl = "curl -s -m 90 -o /dev/null -w '%{http_code}' -H Host:paused localhost:" + port;
      for (int i = 0; i < 3; i++) {
        requests.add(supplyAsync(() -> skep.shell(1, curl).stdout(), Thread::startVirtualThread));
      }
      Await.within(
          Skep.SOON,
          "the two other tasks respond",
          () -> requests.stream().filter(Future::isDone).count() == requests.size() / 3 * 2L);
    }

    var reports =
        underLoad(
            List.of(client(1, PORT, FAILOVER, GET), client(1, ROUTE, FAILOVER, GET)),
            () -> {
              assertThat(requests).filteredOn(request -> !request.isDone()).hasSize(2);
              skep.host(2).kill();
              isHostDead = true;
              Await.within(
                  FAILOVER, "all requests end", () -> requests.stream().allMatch(Future::isDone));
              Await.within(
                  Skep.SOON, "its task runs elsewhere", () -> skep.running("web", 1, 3) == 3);
            });

    assertThat(requests).map(CompletableFuture::join).containsOnly("200");
    // Until the first connect timeout, after 300 ms, a third of the requests go to the dead host.
    assertThat(reports.getFirst().slow()).isBetween(1, PER_SECOND / 4);
  }

  @Test
  void no_request_fails_while_a_node_is_drained_and_the_service_updated() {
    publish("web", PORT + ":80");
    var toRoute = client(2, ROUTE, TIMEOUT, GET, POST);

    underLoad(
        List.of(toRoute, client(3, PORT, TIMEOUT, GET, POST)),
        () -> {
          do {
            skep.typed(1, "node update --availability drain docker-node02").ok();
            Await.within(Skep.SOON, "nothing runs there", () -> skep.running("web", 2) == 0);
            skep.typed(1, "node update --availability active docker-node02").ok();
            skep.typed(1, "service update --force web").ok();
          } while (toRoute.asked() < REQUESTS);
        });
  }

  @Test
  void no_request_fails_when_the_rules_of_an_accelerated_port_are_deleted() {
    publish("web", "published=%d,target=80,accelerate=nft".formatted(ACCELERATED_PORT));
    awaitAcceleration();

    underLoad(
        List.of(client(1, ACCELERATED_PORT, TIMEOUT, GET)),
        () -> {
          skep.shell(1, "nft list tables | grep skep | while read t; do nft delete $t; done").ok();
          awaitAcceleration();
        });
  }

  @Test
  void no_request_fails_while_a_daemon_restarts() {
    publish("web", PORT + ":80");

    underLoad(
        List.of(client(2, PORT, TIMEOUT, GET), client(2, ROUTE, TIMEOUT, GET)),
        () -> {
          skep.stopDaemon(2);
          skep.startDaemon(2);
          // The new daemon has taken over the proxy when that follows an update.
          skep.typed(1, "service update --force web").ok();
        });
  }

  private void awaitAcceleration() {
    Await.within(
        Skep.SOON,
        "the kernel has rules for the port",
        () ->
            skep.shell(1, "nft list ruleset | grep -q '%d : '".formatted(ACCELERATED_PORT)).exit()
                == 0);
  }

  /// Creates a service with a task on each node, a port, and a route for its name.
  private void publish(String name, String port) {
    skep.typed(
            1,
            "service create --name %1$s --replicas 3 --update-monitor 1ms -p %1$s:80/http -p %2$s %3$s"
                .formatted(name, port, skep.image("real-nginx")))
        .ok();
    var request = "curl -sf -m 3 -H Host:%s localhost".formatted(name);
    for (int host : List.of(1, 2, 3)) {
      assertThat(skep.running(name, host)).as("tasks on h%d", host).isOne();
      Await.within(Skep.SOON, "the route responds", () -> skep.shell(host, request).exit() == 0);
    }
  }

  private SteadyClient client(int host, int port, Duration timeout, String... requests) {
    return new SteadyClient(
        new InetSocketAddress(skep.host(host).address(), port), timeout, requests);
  }

  /// Runs `fault` while the clients send requests, and asserts that none of them failed.
  private static List<Report> underLoad(List<SteadyClient> clients, Runnable fault) {
    var isOver = new AtomicBoolean();
    var running = new ArrayList<Future<Report>>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        clients.forEach(
            client -> running.add(threads.submit(() -> client.run(PER_SECOND, isOver::get))));
        Await.within(
            Skep.SOON,
            "the load is steady",
            () -> clients.stream().allMatch(SteadyClient::isSteady));
        fault.run();
      } finally {
        isOver.set(true);
      }
    }
    var reports = running.stream().map(Future::resultNow).toList();
    System.out.println("ingress under load: " + reports);
    assertThat(reports).allMatch(report -> report.failed() == 0, "no request failed");
    return reports;
  }
}
