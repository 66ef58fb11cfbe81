package skep.lab;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// An application of three services, web -> api -> db, in one overlay network. It answers at a
/// published port while hosts lose what networks are made of, their Docker Engine, their daemon and
/// their power.
@Tag("slow")
@SharedSwarm({"worker", "worker"})
final class ApplicationTest {
  private static final List<Integer> HOSTS = List.of(1, 2, 3);
  private static final int PORT = 8080;
  private static final int IN_A_ROW = 5;

  /// Deleted rules are back within ten seconds. Containers resolve names through their Engine, so
  /// those of a crashed one are replaced elsewhere, after five seconds.
  private static final Duration ANSWERS_AGAIN = Duration.ofSeconds(20);

  private static final Duration RECOVERED = Duration.ofMinutes(2);

  private static Skep skep;

  @BeforeAll
  static void deploy(Skep shared) {
    skep = shared;
    skep.ok(1, "network", "create", "app");
    skep.ok(1, "network", "create", "--attachable", "tools");
    create("db", List.of("--constraint", "node.role==worker"), List.of());
    create("api", List.of("--replicas", "2"), forwardTo("db", "api"));
    create(
        "web",
        List.of("--mode", "global", "--publish", PORT + ":80"),
        forwardTo("api/cgi-bin/page", "web"));
    awaitRecovery();
  }

  @Test
  void it_answers_after_networks_are_pruned() {
    HOSTS.forEach(host -> skep.shell(host, "docker network prune -f").ok());

    awaitAnswers("networks were pruned", HOSTS);
    Await.within(
        RECOVERED,
        "a network without containers is there again",
        () -> HOSTS.stream().allMatch(host -> succeeds(host, "docker network inspect tools")));
  }

  /// The Engine's restart also brings back its own rules.
  @Test
  void it_answers_when_a_host_loses_its_rules_and_devices_and_then_its_engine() {
    int host = hostOfDatabase();

    skep.shell(
            host,
            """
            set -e
            nft flush ruleset; nsenter --net=/run/netns/skep nft flush ruleset
            for device in $(ip -br link | grep -o '^skx-[0-9]*'); do ip link del $device; done
            """)
        .ok();
    awaitAnswers("all rules and VXLAN devices were deleted", HOSTS);
    Await.within(
        ANSWERS_AGAIN,
        "the rules are back",
        () -> succeeds(host, "nft list table bridge skep && nft list table inet skep_vxlan"));

    skep.host(host).crashEngine();
    awaitAnswers("the Engine crashed", HOSTS);
    skep.host(host).startEngine();
    awaitAnswers("the Engine is back", HOSTS);
    awaitRecovery();
  }

  @Test
  void it_answers_while_the_daemon_of_the_leader_is_dead() {
    skep.killDaemon(1);

    awaitAnswers("the daemon was killed", HOSTS);
    skep.startDaemon(1);
    awaitRecovery();
  }

  @Test
  void it_answers_after_a_power_cut_and_the_host_gets_its_networks_back() {
    int host = hostOfDatabase();

    skep.host(host).kill();

    awaitAnswers("the power was cut", HOSTS.stream().filter(other -> other != host).toList());
    skep.host(host).start();
    skep.startDaemon(host);
    awaitRecovery();
  }

  private static int hostOfDatabase() {
    return skep.running("db", 2) > 0 ? 2 : 3;
  }

  private static boolean succeeds(int host, String script) {
    return skep.shell(host, script).exit() == 0;
  }

  /// Creates a service whose tasks end at once when they are told to.
  private static void create(String name, List<String> options, List<String> command) {
    var words =
        new ArrayList<>(List.of("service", "create", "-d", "--name", name, "--network", "app"));
    words.addAll(List.of("--stop-signal", "KILL", "--restart-delay", "1s"));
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

  private static void awaitAnswers(String event, List<Integer> hosts) {
    long begun = System.nanoTime();
    Await.within(ANSWERS_AGAIN, event + ", the application answers", () -> isSteady(hosts));
    System.out.printf(
        "%s: steady answers after %d ms%n", event, (System.nanoTime() - begun) / 1_000_000);
  }

  private static boolean isSteady(List<Integer> hosts) {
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

  /// Each host has a task of web again, and requests go to all of them in turn.
  private static void awaitRecovery() {
    Await.within(
        RECOVERED,
        "all hosts serve",
        () ->
            skep.running("web", 1, 2, 3) == 3 && skep.running("db", 2, 3) == 1 && isSteady(HOSTS));
  }
}
