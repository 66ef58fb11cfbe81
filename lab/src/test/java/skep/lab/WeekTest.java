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
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/// The daily work of a first week with the stack `shop`, typed on a laptop by `ann`, who reaches
/// three hosts over SSH and has sudo there. Host 1 is the manager, host 2 has the database.
@Tag("lab")
@Tag("slow")
@TestMethodOrder(OrderAnnotation.class)
@DeletesHosts
final class WeekTest {
  private static final Duration SOON = Duration.ofMinutes(3);

  private static final String ACCOUNT =
      """
      useradd -m -s /bin/sh -p '*' ann; cp -r /root/.ssh ~ann; chown -R ann ~ann
      echo 'ann ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ann
      """;

  /// `/cgi-bin/order` responds with 500 in a task that has the file `/tmp/broken`.
  private static final String PROJECT =
      """
      echo hush-hush >password; echo first >banner
      cat >order <<'END'
      #!/bin/sh
      test -e /tmp/broken && status='500 Broken'
      printf 'Status: %s\\r\\nContent-Length: 2\\r\\n\\r\\nok' "${status:-200 OK}"
      END
      cat >shop.yaml <<'END'
      services:
        web:
          image: REGISTRY/test/nginx:1
          environment: {TOKEN: hush-1}
          secrets: [password]
          configs:
            - {source: banner, target: /usr/share/nginx/html/banner}
            - {source: order, target: /usr/share/nginx/html/cgi-bin/order, mode: 0555}
          deploy:
            replicas: 2
            labels: {skep.route.shop.lan: 80/https}
            update_config: {order: start-first, monitor: 3s}
            restart_policy: {delay: 1s}
        db:
          image: REGISTRY/test/postgres
          volumes: ["data:/var/lib/postgresql/data"]
          healthcheck: {test: pg_isready -h 127.0.0.1, interval: 2s, start_period: 2m}
          deploy: {restart_policy: {delay: 1s}}
      volumes: {data: }
      secrets: {password: {file: password}}
      configs: {banner: {file: banner}, order: {file: order}}
      END
      """;

  private static final String ROWS = "skep exec shop_db psql -Atc 'select count(*) from orders'";

  private static final List<String> NOTICES = new CopyOnWriteArrayList<>();

  @TempDir static Path home;
  private static Optional<Lab> rented = Optional.empty();
  private static Optional<HttpServer> receiver = Optional.empty();

  private static Lab lab() {
    return rented.orElseThrow();
  }

  @BeforeAll
  static void bootstrap_two_hosts_add_one_and_deploy() throws IOException {
    assumeTrue(Files.isExecutable(Path.of("/lib/systemd/systemd")), "needs systemd");
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/pg_restore")), "needs PostgreSQL");
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/sudo")), "needs sudo");
    rented = Optional.of(Lab.recreate(3, "--systemd"));
    lab().hosts().forEach(host -> host.exec("sh", "-ec", ACCOUNT).ok());
    receiver = Optional.of(listen());
    var operator = Operator.at(home);
    operator.write(
        "hosts.yaml",
        """
        ssh: {user: ann}
        hosts: [{name: m1, address: %s, role: manager}, {name: w2, address: %s, role: worker}]
        """
            .formatted(lab().host(1).address(), lab().host(2).address()));

    ok("skep bootstrap apply --yes -f hosts.yaml --ssh-config " + operator.sshConfig());
    assertThat(ok("skep bootstrap add --yes ann@" + lab().host(3).address()))
        .contains("3 of 3 nodes ready");

    int port = receiver.orElseThrow().getAddress().getPort();
    ok("skep swarm update --webhook http://%s:%d/hush".formatted(lab().address(), port));
    ok(PROJECT.replace("REGISTRY", lab().registry()));
    ok("skep volume create --node docker-node02 shop_data");
    ok("skep stack deploy -c shop.yaml shop");
    ok("skep exec shop_db psql -c 'create table orders as select generate_series(1, 1000) id'");
    awaitOutput("shop /banner", "first");
  }

  private static HttpServer listen() throws IOException {
    var server = HttpServer.create(new InetSocketAddress(lab().address(), 0), 0);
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
  static void return_hosts() {
    receiver.ifPresent(server -> server.stop(0));
    if (rented.isPresent()) {
      try {
        NOTICES.forEach(System.out::println);
        System.out.println(type("skep changes; skep service ls; skep stack ps shop").stdout());
      } finally {
        Skep.scrap(lab());
      }
    }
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
  void a_crashing_version_is_explained_and_rolled_back_past_a_scaling() {
    var deploy =
        type("sed s/nginx:2/crash/ shop.yaml >bad.yaml; skep stack deploy -c bad.yaml shop");
    assertThat(deploy.exit()).isOne();
    assertThat(deploy.stdout() + deploy.stderr()).contains("about to crash", "rollback");
    ok("skep scale -d shop_web=1");

    assertThat(ok("skep stack rollback --to 2 shop")).contains("test/crash", "replicas");

    awaitOutput("skep service ls --format '{{.Replicas}} {{.Image}}.'", "2/2 " + image("nginx:2."));
    assertThat(ok("shop /banner")).isEqualTo("second");
  }

  @Test
  @Order(3)
  void the_database_is_dumped_restored_and_reached_privately() {
    var printed =
        ok(
            """
            skep forward shop_db 25432:5432 >forward.log 2>&1 & trap "kill $!" EXIT
            skep run shop_db pg_dump -h db -Fc >run.dump
            skep exec shop_db sh -c 'pg_dump -Fc | tee /tmp/x.dump' >exec.dump
            skep cp shop_db:/tmp/x.dump copy.dump; cmp exec.dump copy.dump
            until test -s forward.log; do sleep 0.2; done
            export PGHOST=127.0.0.1 PGPORT=25432 PGUSER=postgres
            psql -qc 'drop table orders'; pg_restore -d postgres run.dump
            psql -Atc 'select sum(id) from orders'
            pg_restore -f - --clean exec.dump | gzip | skep exec -i shop_db sh -c 'gunzip | psql' >/dev/null
            skep cp run.dump shop_db:/tmp/back; skep exec shop_db cat /tmp/back | cmp - run.dump
            psql -Atc 'select sum(id) from orders'
            """);

    assertThat(printed).isEqualTo("500500\n500500");
  }

  @Test
  @Order(4)
  void a_scheduled_job_runs_by_itself_and_a_failed_run_has_a_cause() {
    ok(
        "skep service create --name nightly --network shop_default --schedule '* * * * *' "
            + image("postgres psql -h db -Atc 'select count(*) from orders'"));

    awaitOutput("skep logs nightly", "1000");
    awaitOutput("skep job ls", "complete");

    ok("skep service update --schedule @yearly --args 'psql -h db -c nonsense' nightly");
    awaitOutput("skep job run nightly 2>&1", "non-zero exit (1)");
    assertThat(ok("skep service ls")).containsPattern("nightly .*failed");
    assertThat(ok("skep why nightly"))
        .contains("syntax error", "problem: nightly fails")
        .doesNotContain("rollback");
    ok("skep service rm nightly");
  }

  @Test
  @Order(5)
  void a_route_that_responds_with_500_is_a_problem_until_it_works_again() {
    var eachTask =
        "for task in $(skep service ps -q -f desired-state=running shop_web); do skep exec $task %s /tmp/broken; done";
    var requests = "for i in $(seq 25); do shop /cgi-bin/order >/dev/null 2>&1 || :; done; ";
    assertThat(ok("shop /cgi-bin/order")).isEqualTo("ok");

    ok(eachTask.formatted("touch"));
    try {
      awaitOutput(requests + "skep why shop_web", "problem: ", "shop.lan");
      var doctor = type(requests + "skep doctor");
      assertThat(doctor.exit()).isOne();
      assertThat(doctor.stdout()).containsPattern("FAIL .*shop.lan");
      await(
          "a notice names the route",
          () -> type(requests).exit() == 0 && isNoticed("\"event\":\"failing\"", "shop.lan"));
    } finally {
      ok(eachTask.formatted("rm"));
    }

    awaitOutput(requests + "skep doctor", "\n0 problems");
  }

  @Test
  @Order(6)
  void the_database_waits_for_its_drained_host() {
    ok("skep node drain docker-node02");
    try {
      awaitOutput("skep why shop_db", "0 of 1 tasks run", "shop_data", "docker-node02");
    } finally {
      ok("skep node activate docker-node02");
    }

    awaitOutput(ROWS, "1000");
    assertThat(lab().host(1).exec("docker", "volume", "ls").ok()).doesNotContain("shop_data");
  }

  @Test
  @Order(7)
  void a_reboot_and_a_power_cut_raise_no_false_alarm() {
    NOTICES.clear();
    var host = lab().host(2);
    host.shutDown();
    try {
      awaitOutput("skep why shop_db", "docker-node02 is down", "shut down");
      assertThat(type("skep why shop_db; skep node ls; skep doctor").stdout())
          .doesNotContain("node left the swarm", "rollback");
    } finally {
      host.start();
    }
    awaitOutput(ROWS, "1000");

    lab().hosts().forEach(Host::kill);
    lab().hosts().forEach(Host::start);

    awaitOutput(ROWS + "; shop /banner; skep service ls", "1000", "second", "2/2", "1/1");
    assertThat(ok("skep service ls; skep why shop")).doesNotContain("failing", "rollback");
    awaitOutput("skep doctor", "\n0 problems");
    assertThat(isNoticed("\"event\":\"failing\"", "\"kind\":\"service\"")).isFalse();
  }

  @Test
  @Order(8)
  void a_colleague_on_a_worker_reads_and_is_named_when_allowed_to_write() {
    var scale =
        "env SUDO_USER=bob docker -H unix:///run/skep/skep.sock service scale -d shop_web=3";
    ok("skep swarm update --worker-access read");
    assertThat(onWorker("skep service ls").ok()).contains("shop_web");
    assertThat(onWorker(scale).exit()).isNotZero();

    ok("skep swarm update --worker-access full");
    onWorker(scale).ok();

    assertThat(ok("skep changes shop_web --format '{{.Who}}: {{.Details}}'"))
        .contains("ann@docker-node03 as root: Replicas: 2 -> 3");
  }

  @Test
  @Order(9)
  void the_history_says_what_happened_and_who_did_it_also_under_a_new_leader() {
    var format = " --format '{{.Action}} {{.Name}} by {{.Who}}: {{.Details}}'";
    var history = ok("skep changes --since 1d" + format);

    assertThat(history)
        .containsPattern("update shop_web by ann@docker-node01.*Env.TOKEN changed.*nginx:2")
        .containsPattern("update shop_banner by ann@.*Data changed")
        .containsPattern("task failed shop_web by : non-zero exit \\(3\\)")
        .contains("update paused shop_web", "roll back shop_web by ann@", "run failed nightly")
        .containsPattern("update docker-node02 by ann@.*active -> drain")
        .contains("down docker-node02", "back docker-node02")
        .doesNotContain("hush", "unknown@");
    assertThat(ok("skep changes shop" + format)).contains("shop_db").doesNotContain("nightly");

    ok("skep node promote docker-node03");
    awaitOutput("skep swarm transfer-leader docker-node03 && echo leads", "leads");
    awaitOutput("skep changes --since 1d" + format, history);
  }

  @Test
  @Order(10)
  void a_host_is_removed_and_stays_away() {
    ok("skep bootstrap rm --yes docker-node03");

    assertThat(ok("skep node ls")).doesNotContain("docker-node03");
    assertThat(ok("skep bootstrap plan")).doesNotContain(lab().host(3).address());
    assertThat(ok("skep changes docker-node03")).containsPattern("ann@.* remove +node");
    awaitOutput(ROWS + "; shop /banner", "1000", "second");
  }

  private static String image(String name) {
    return lab().registry() + "/test/" + name;
  }

  private static boolean isNoticed(String... texts) {
    return NOTICES.stream().anyMatch(body -> Stream.of(texts).allMatch(body::contains));
  }

  private static Result onWorker(String command) {
    return type(
        "ssh -F %s ann@%s sudo %s"
            .formatted(Operator.at(home).sshConfig(), lab().host(3).address(), command));
  }

  /// Repeats a script until its output has all `texts`.
  private static void awaitOutput(String script, String... texts) {
    try {
      await(
          script + " prints " + List.of(texts),
          () -> Stream.of(texts).allMatch(type("set +e; " + script).stdout()::contains));
    } catch (AssertionError timeout) {
      throw new AssertionError(timeout.getMessage() + "\n" + type("set +e; " + script), timeout);
    }
  }

  /// Each try starts a JVM, so tries are a second apart.
  private static void await(String what, BooleanSupplier condition) {
    Await.within(
        SOON,
        what,
        () -> {
          boolean holds = condition.getAsBoolean();
          LockSupport.parkNanos(holds ? 0 : Duration.ofSeconds(1).toNanos());
          return holds;
        });
  }

  private static String ok(String script) {
    return type(script).ok();
  }

  /// Runs a script in the operator's shell. `shop PATH` requests a page over HTTPS.
  private static Result type(String script) {
    var prelude =
        "set -e; cd; shop() { curl -fsSk -m 10 --noproxy '*' --resolve shop.lan:443:%s https://shop.lan$1; }\n"
            .formatted(lab().host(1).address());
    return Result.of(
        Operator.LIMIT,
        List.of(
            "env",
            "HOME=" + home,
            "JAVA_HOME=" + System.getProperty("java.home"),
            "PATH=" + Skep.program().getParent() + ":" + System.getenv("PATH"),
            "SKEP_CACHE=" + Path.of("target/aot").toAbsolutePath(),
            "SKEP_RUNTIME_MIRROR=off",
            "sh",
            "-c",
            prelude + script));
  }
}
