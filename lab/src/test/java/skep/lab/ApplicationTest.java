package skep.lab;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// An application of three services, web -> api -> db, in one overlay network. It answers at a
/// published port while each host in turn loses what networks are made of, its Docker Engine, its
/// daemon and its power.
@Tag("slow")
final class ApplicationTest {
  private static final List<Integer> HOSTS = List.of(1, 2, 3);
  private static final int PORT = 8080;
  private static final int IN_A_ROW = 5;

  /// Deleted rules are back within ten seconds. Containers resolve names through their Engine, so
  /// those of a crashed one are replaced elsewhere, after five seconds.
  private static final Duration ANSWERS_AGAIN = Duration.ofSeconds(20);

  private static final Duration RECOVERED = Duration.ofMinutes(2);

  private Skep skep;

  @BeforeEach
  void form() {
    skep = Skep.onFreshHosts();
    skep.form("manager", "manager");
  }

  @Test
  void an_application_answers_while_all_parts_of_each_host_fail_in_turn() {
    skep.ok(1, "network", "create", "app");
    skep.ok(1, "network", "create", "--attachable", "tools");
    create("db", List.of(), List.of());
    create("api", List.of("--replicas", "2"), forwardTo("db", "api"));
    create(
        "web",
        List.of("--replicas", "2", "--publish", PORT + ":80"),
        forwardTo("api/cgi-bin/page", "web"));
    awaitAnswers("the application is new", HOSTS);

    for (int host : HOSTS) {
      var others = HOSTS.stream().filter(other -> other != host).toList();

      skep.shell(host, "docker network prune -f").ok();
      awaitAnswers("networks were pruned on h" + host, HOSTS);
      Await.within(
          RECOVERED,
          "a network without containers is there again",
          () -> skep.shell(host, "docker network inspect tools").exit() == 0);

      skep.shell(host, "nft flush ruleset; nsenter --net=/run/netns/skep nft flush ruleset").ok();
      awaitAnswers("all firewall rules were deleted on h" + host, HOSTS);

      skep.host(host).crashEngine();
      awaitAnswers("the Engine of h%d crashed".formatted(host), HOSTS);
      skep.host(host).startEngine();
      awaitAnswers("the Engine of h%d is back".formatted(host), HOSTS);

      skep.killDaemon(host);
      awaitAnswers("the daemon of h%d was killed".formatted(host), others);
      skep.startDaemon(host);
      awaitRecovery();

      skep.host(host).kill();
      awaitAnswers("h%d lost its power".formatted(host), others);
      skep.host(host).start();
      skep.startDaemon(host);
      awaitRecovery();
    }
  }

  /// Creates a service whose tasks end at once when they are told to.
  private void create(String name, List<String> options, List<String> command) {
    var words = new ArrayList<>(List.of("service", "create", "--name", name, "--network", "app"));
    words.addAll(List.of("--stop-signal", "KILL"));
    words.addAll(options);
    words.add(skep.image("nginx"));
    words.addAll(command);
    skep.ok(1, words.toArray(String[]::new));
  }

  /// A web server whose page is its name and the page of `next`.
  private static List<String> forwardTo(String next, String name) {
    var script =
        """
        mkdir -p /www/cgi-bin
        echo '#!/bin/sh
        echo
        echo "%s: $(wget -qO- http://%s)"' >/www/cgi-bin/page
        chmod 755 /www/cgi-bin/page
        exec httpd -f -p 80 -h /www
        """
            .formatted(name, next);
    return List.of("sh", "-c", script);
  }

  private void awaitAnswers(String event, List<Integer> hosts) {
    long begun = System.nanoTime();
    Await.within(ANSWERS_AGAIN, event + ", the application answers", () -> isSteady(hosts));
    System.out.printf(
        "%s: steady answers after %d ms%n", event, (System.nanoTime() - begun) / 1_000_000);
  }

  private boolean isSteady(List<Integer> hosts) {
    for (int i = 0; i < IN_A_ROW; i++) {
      for (int host : hosts) {
        var url = "http://%s:%d/cgi-bin/page".formatted(skep.host(host).address(), PORT);
        var page = Result.of(Duration.ofMinutes(1), List.of("curl", "-sm", "2", url)).stdout();
        if (!page.startsWith("web: api: this is")) {
          return false;
        }
      }
    }
    return true;
  }

  private void awaitRecovery() {
    Await.within(
        RECOVERED,
        "all managers take part",
        () ->
            skep.run(1, "swarm", "status", "--format", "json")
                .stdout()
                .contains("\"State\":\"HEALTHY\""));
    awaitAnswers("all hosts are back", HOSTS);
  }
}
