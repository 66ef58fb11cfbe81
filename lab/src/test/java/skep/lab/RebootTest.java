package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Three managers with systemd are rebooted under load, and then two of them are installed again.
/// The second host has a login with sudo.
@Tag("slow")
@OrderedSteps
final class RebootTest {
  private static final Duration LIMIT = Duration.ofMinutes(8);

  /// Each request to `web` calls `api` by name. Both finish their requests when they are stopped.
  private static final String PROJECT =
      """
      x-server: &server
        image: NGINX
        deploy: {replicas: 2}
        healthcheck: {test: [CMD, wget, -qO/dev/null, "http://127.0.0.1/"], interval: 2s, retries: 30}
        command:
          - sh
          - -c
          - |
            mkdir -p /www/cgi-bin && cd /www && echo ok >index.html
            cat >cgi-bin/call <<'END'
            #!/bin/sh
            if wget -qO/dev/null http://api/; then status='200 OK'; else status='502 No api'; fi
            printf 'HTTP/1.1 %s\\r\\nContent-Length: 0\\r\\nConnection: close\\r\\n\\r\\n' "$$status"
            END
            chmod +x cgi-bin/call
            httpd -f -p 80 &
            trap 'kill $$!; sleep 2; exit 0' TERM
            wait
      services:
        api: {<<: *server}
        web:
          <<: *server
          ports: ["8080:80"]
          deploy: {replicas: 2, labels: {skep.route.web: 80/http}}
        db:
          image: POSTGRES
          ports: ["5432:5432"]
          volumes: ["data:/var/lib/postgresql/data"]
      volumes: {data: {}}
      """;

  private static final String SUDO_LOGIN =
      """
      useradd --create-home --skel /dev/null --password '*' ops
      cp -r /root/.ssh /home/ops/ && chown -R ops: /home/ops
      echo 'ops ALL=(ALL) NOPASSWD:ALL' >/etc/sudoers.d/ops
      """;

  @AutoClose private final BareHosts hosts = BareHosts.withSystemd(3);

  @AutoClose("disconnect")
  private Operator ann;

  private final List<Future<SteadyClient.Report>> reports = new ArrayList<>();
  private int database;

  @BeforeAll
  void deploy(@TempDir Path home) throws IOException {
    assumeTrue(Files.isDirectory(Path.of("/usr/lib/postgresql")), "needs PostgreSQL");
    ann = Operator.at(home);
    hosts.sh(2, SUDO_LOGIN);
    var second = "ops@" + hosts.host(2).address();
    ann.skep("bootstrap", "apply", "--yes", hosts.login(1), second, hosts.login(3)).ok();
    Files.createDirectory(home.resolve("shop"));
    var lab = hosts.lab();
    var file =
        ann.write(
            "shop/compose.yaml",
            PROJECT
                .replace("NGINX", lab.image("nginx"))
                .replace("POSTGRES", lab.image("postgres")));
    ann.type("up -q -f " + file).ok();
    var node = ann.type("service ps -f desired-state=running --format {{.Node}} shop_db").ok();
    database = Integer.parseInt(node.replace("docker-node", ""));
  }

  @Test
  @Order(1)
  void only_a_host_that_asks_for_a_reboot_is_planned_and_nothing_happens_without_a_yes() {
    hosts.sh(database, "touch /run/reboot-required");

    var asked = ann.type("bootstrap reboot --if-required");

    assertThat(asked.stdout().strip())
        .as(asked.stderr())
        .matches(
            ".*\n  " + name(database) + " +shop_db is down\n +does not wait for load balancers .*");
    assertThat(asked.stderr()).contains("reboot is required on", "use --yes");
  }

  @Test
  @Order(2)
  void all_hosts_reboot_under_load_and_the_database_keeps_its_rows() throws Exception {
    hosts.sh(
        1, "curl -sf --noproxy '*' http://%s:8080/cgi-bin/call".formatted(hosts.host(1).address()));
    var before = bootIds();
    var leader = ann.type("node ls --format {{.ManagerStatus}}:{{.Hostname}}").ok().lines();
    var last = leader.filter(line -> line.startsWith("Leader:")).findFirst().orElseThrow();
    var clients = List.of(client(80), client(8080));
    var isOver = new AtomicBoolean();
    var command = ManualBlock.under("runbooks.md", "Rebooting the hosts").getFirst().text();
    var words = (command.strip().replaceFirst("^skep ", "") + " --yes --timeout 3m").split(" ");
    Result run;
    try (var writer = new RowWriter(hosts.host(database));
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        writer.awaitRow();
        clients.forEach(each -> reports.add(threads.submit(() -> each.run(10, isOver::get))));
        hosts.lab().hosts().forEach(host -> threads.execute(() -> host.startAtReboot(isOver::get)));
        run = Result.of(LIMIT, ann.command(words));
      } finally {
        isOver.set(true);
      }
      System.out.println(run.stdout());
      run.ok();
      writer.assertHas(writer.awaitRow());
    }

    assertThat(bootIds()).doesNotContainAnyElementsOf(before);
    assertThat(run.stdout().lines().toList().getLast())
        .startsWith(last.replace("Leader:", "") + "  ok: rebooted");
    reports.forEach(report -> System.out.println(report.resultNow()));
    assertWhole();
    assertThat(ann.type("node inspect " + name(database)).ok()).doesNotContain("skep.reboot");
  }

  @Test
  @Order(3)
  void apply_gives_a_reinstalled_manager_its_old_place() {
    int host = database % 3 + 1;
    wipe(host);

    assertThat(ann.type("bootstrap apply --yes").ok())
        .contains("first remove the old node of " + name(host), "quorum 3/3, tolerates 1");

    assertWhole();
  }

  @Test
  @Order(4)
  void only_replace_removes_the_home_of_a_volume_and_it_repairs_a_host_beside_its_dead_self() {
    int other = database % 3 + 1;
    wipe(database);

    var refused = ann.type("bootstrap apply --yes");
    assertThat(refused.exit()).isEqualTo(4);
    assertThat(refused.stderr()).contains("home of shop_data", "promote", "bootstrap replace");

    // What `apply` of earlier versions did.
    var token = hosts.sh(other, "skep swarm join-token -q manager");
    hosts.sh(
        database, "skep swarm join --token %s %s".formatted(token, hosts.host(other).address()));
    assertThat(ann.type("swarm status").stdout()).contains("3/4");
    var replace =
        "bootstrap replace --yes " + name(database) + " " + hosts.host(database).address();
    assertThat(ann.type(replace).ok()).contains("quorum 3/3, tolerates 1");

    assertWhole();
  }

  /// Comes last, so that a failure does not skip the other steps.
  @Test
  @Order(5)
  void no_request_and_no_call_between_services_failed_during_the_reboots() {
    assertThat(reports)
        .extracting(Future::resultNow)
        .hasSize(2)
        .allMatch(report -> report.asked() > 100 && report.failed() == 0);
  }

  /// The host's daemon starts again without its state, and the swarm calls its node Down.
  private void wipe(int host) {
    hosts.sh(host, "mv /var/lib/skep/certificates /root/; systemctl kill -s KILL skep");
    hosts.await(host % 3 + 1, "skep node ls | grep Down");
    hosts.await(host, "skep info | grep 'Swarm: inactive'");
  }

  private void assertWhole() {
    assertThat(ann.type("node ls --format {{.Status}}{{.Availability}}").ok().lines())
        .containsExactly("ReadyActive", "ReadyActive", "ReadyActive");
  }

  private SteadyClient client(int port) {
    var addresses =
        hosts.lab().hosts().stream().map(host -> new InetSocketAddress(host.address(), port));
    var request = SteadyClient.GET.replace("GET / ", "GET /cgi-bin/call ");
    return new SteadyClient(addresses.toList(), Duration.ofSeconds(15), request);
  }

  private List<String> bootIds() {
    return IntStream.rangeClosed(1, 3)
        .mapToObj(host -> hosts.sh(host, "cat /proc/sys/kernel/random/boot_id"))
        .toList();
  }

  private static String name(int host) {
    return "docker-node0" + host;
  }
}
