package skep.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/// The daily work of a first week with the stack `shop`, on two hosts with systemd: deploys, a
/// rollback, a drain, a nightly job, a reboot and a power cut, and the history that they leave.
/// Host 1 is the manager. Host 2 is a worker with the volume, and the colleague `lab-ann` has sudo
/// there.
@Tag("slow")
@TestMethodOrder(OrderAnnotation.class)
final class WeekTest {
  private static final Duration SOON = Duration.ofMinutes(3);

  private static final String ACCOUNT =
      """
      useradd -m -s /bin/sh -p '*' lab-ann; cp -r /root/.ssh ~lab-ann; chown -R lab-ann ~lab-ann
      echo 'lab-ann ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/lab-ann
      """;

  private static final String PROJECT =
      """
      echo hush-hush >password; echo first >banner
      cat >shop.yaml <<'END'
      services:
        web:
          image: REGISTRY/test/nginx:1
          environment: {TOKEN: hush-1}
          secrets: [password]
          configs: [{source: banner, target: /usr/share/nginx/html/banner}]
          deploy:
            replicas: 2
            labels: {skep.route.shop.lan: 80/https}
            update_config: {order: start-first, monitor: 3s}
            restart_policy: {delay: 1s}
        db:
          image: REGISTRY/test/nginx
          volumes: ["data:/data"]
          deploy: {restart_policy: {delay: 1s}, update_config: {monitor: 1s}}
      volumes: {data: }
      secrets: {password: {file: password}}
      configs: {banner: {file: banner}}
      END
      """;

  /// `shop PATH` requests a page over HTTPS.
  private static final String PRELUDE =
      "set -e; cd; shop() { curl -fsSk -m 10 --resolve shop.lan:443:127.0.0.1 https://shop.lan$1; }\n";

  private static final String ORDERS = "skep exec shop_db cat /data/orders";

  private static final List<String> NOTICES = new CopyOnWriteArrayList<>();

  private static Skep skep;
  private static Optional<HttpServer> receiver = Optional.empty();

  @BeforeAll
  static void deploy() throws IOException {
    assumeTrue(Files.isExecutable(Path.of("/lib/systemd/systemd")), "needs systemd");
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/sudo")), "needs sudo");
    skep = Skep.onNewHosts(2, "--systemd");
    skep.host(2).exec("sh", "-ec", ACCOUNT).ok();
    skep.form("worker");
    receiver = Optional.of(listen());

    int port = receiver.orElseThrow().getAddress().getPort();
    ok("skep swarm update --webhook http://%s:%d/hush".formatted(skep.lab().address(), port));
    // Its first time comes while the first tests run.
    ok(
        "skep service create --name nightly --schedule '* * * * *' "
            + skep.image("nginx")
            + " echo report");
    ok(PROJECT.replace("REGISTRY", skep.lab().registry()));
    ok("skep volume create --node docker-node02 shop_data");
    ok("skep stack deploy -c shop.yaml shop");
    ok("skep exec shop_db sh -c 'echo 1000 >/data/orders; sync -f /data'");
    awaitOutput("shop /banner", "first");
  }

  private static HttpServer listen() throws IOException {
    var server = HttpServer.create(new InetSocketAddress(skep.lab().address(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            NOTICES.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            exchange.sendResponseHeaders(204, -1);
          }
        });
    server.start();
    return server;
  }

  @AfterAll
  static void stopListening() {
    receiver.ifPresent(server -> server.stop(0));
    NOTICES.forEach(System.out::println);
  }

  @Test
  @Order(1)
  void a_new_version_and_config_lose_no_request() {
    var printed =
        ok(
            """
            sed -i 's/nginx:1/nginx:2/; s/hush-1/hush-2/' shop.yaml; echo second >banner
            (until test -e deployed; do shop /banner || echo lost; sleep 0.3; done >pages) &
            trap 'touch deployed' EXIT
            skep stack deploy -c shop.yaml shop >/dev/null
            touch deployed; wait; shop /banner >>pages; sort -u pages
            """);

    assertThat(printed).isEqualTo("first\nsecond");
  }

  @Test
  @Order(2)
  void a_crashing_version_is_explained_and_its_rollback_keeps_a_scaling() {
    var deploy =
        type("sed s/nginx:2/crash/ shop.yaml >bad.yaml; skep stack deploy -c bad.yaml shop");
    assertThat(deploy.exit()).isOne();
    assertThat(deploy.stdout() + deploy.stderr()).contains("about to crash", "rollback");
    ok("skep scale -d shop_web=1");

    assertThat(ok("skep stack rollback --to 2 shop"))
        .contains("test/crash")
        .doesNotContain("replicas");

    awaitOutput(
        "skep service ls --format '{{.Replicas}} {{.Image}}.'", "1/1 " + skep.image("nginx:2."));
    awaitOutput("shop /banner", "second");
  }

  @Test
  @Order(3)
  void the_database_waits_for_its_drained_host() {
    ok("skep node drain docker-node02");
    try {
      awaitOutput("skep why shop_db", "0 of 1 tasks run", "shop_data", "docker-node02");
    } finally {
      ok("skep node activate docker-node02");
    }

    awaitOutput(ORDERS, "1000");
    assertThat(skep.host(1).exec("docker", "volume", "ls").ok()).doesNotContain("shop_data");
  }

  @Test
  @Order(4)
  void a_colleague_on_a_worker_reads_and_is_named_when_allowed_to_write() {
    var scale =
        "env SUDO_USER=bob docker -H unix:///run/skep/skep.sock service scale -d shop_web=3";
    ok("skep swarm update --worker-access read");
    assertThat(onWorker("skep service ls").ok()).contains("shop_web");
    assertThat(onWorker(scale).exit()).isNotZero();

    ok("skep swarm update --worker-access full");
    onWorker(scale).ok();

    assertThat(ok("skep changes shop_web --format '{{.Who}}: {{.Details}}'"))
        .contains("lab-ann@docker-node02 as root: Replicas: 1 -> 3");
  }

  @Test
  @Order(5)
  void a_scheduled_job_runs_by_itself_and_a_failed_run_has_a_cause() {
    awaitOutput("skep logs nightly", "report");
    awaitOutput("skep job ls", "complete");

    ok("skep service update --schedule @yearly --args 'cat /nonsense' nightly");
    awaitOutput("skep job run nightly 2>&1", "non-zero exit (1)");
    assertThat(ok("skep service ls")).containsPattern("nightly .*failed");
    assertThat(ok("skep why nightly"))
        .contains("No such file", "problem: nightly fails")
        .doesNotContain("rollback");
    ok("skep service rm nightly");
  }

  @Test
  @Order(6)
  void a_reboot_and_a_power_cut_raise_no_false_alarm() {
    NOTICES.clear();
    var host = skep.host(2);
    host.shutDown();
    try {
      awaitOutput("skep why shop_db", "docker-node02 is down", "shut down");
      assertThat(type("skep why shop_db; skep node ls; skep doctor").stdout())
          .doesNotContain("node left the swarm", "rollback");
    } finally {
      host.start();
    }
    awaitOutput(ORDERS, "1000");

    skep.lab().hosts().forEach(Host::kill);
    Lab.up(2); // boots them together

    awaitOutput(ORDERS + "; shop /banner; skep service ls", "1000", "second", "3/3", "1/1");
    assertThat(ok("skep service ls; skep why shop")).doesNotContain("failing", "rollback");
    awaitOutput("skep doctor", "\n0 problems");
    assertThat(isNoticed("\"event\":\"failing\"", "\"kind\":\"service\"")).isFalse();
  }

  @Test
  @Order(7)
  void the_history_says_what_happened_and_who_did_it_also_under_a_new_leader() {
    var format = " --format '{{.Action}} {{.Name}} by {{.Who}}: {{.Details}}'";
    var history = ok("skep changes --since 1d" + format);

    assertThat(history)
        .containsPattern("update shop_web by root@docker-node01.*Env.TOKEN changed.*nginx:2")
        .containsPattern("update shop_banner by root@.*Data changed")
        .containsPattern("task failed shop_web by : non-zero exit \\(3\\)")
        .contains("update paused shop_web", "roll back shop_web by root@", "run failed nightly")
        .containsPattern("update docker-node02 by root@.*active -> drain")
        .contains("down docker-node02", "back docker-node02")
        .doesNotContain("hush", "unknown@");
    assertThat(ok("skep changes shop" + format)).contains("shop_db").doesNotContain("nightly");

    ok("skep node promote docker-node02");
    awaitOutput("skep swarm transfer-leader docker-node02 && echo leads", "leads");
    awaitOutput("skep changes --since 1d" + format, history);
  }

  private static boolean isNoticed(String... texts) {
    return NOTICES.stream().anyMatch(body -> Stream.of(texts).allMatch(body::contains));
  }

  private static Result onWorker(String command) {
    var config = Lab.run(SOON, List.of("ssh-config")).ok();
    return Result.of(
        SOON, List.of("ssh", "-F", config, "lab-ann@" + skep.host(2).address(), "sudo " + command));
  }

  /// Repeats a script until its output has all `texts`.
  private static void awaitOutput(String script, String... texts) {
    try {
      Await.within(
          SOON,
          script + " prints " + List.of(texts),
          () -> Stream.of(texts).allMatch(type("set +e; " + script).stdout()::contains));
    } catch (AssertionError timeout) {
      throw new AssertionError(timeout.getMessage() + "\n" + type("set +e; " + script), timeout);
    }
  }

  private static String ok(String script) {
    return type(script).ok();
  }

  /// Runs a script as root on the manager.
  private static Result type(String script) {
    return skep.shell(1, PRELUDE + script);
  }
}
