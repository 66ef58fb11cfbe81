package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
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
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Obeys;

/// Three managers with systemd are rebooted under load, and then two of them are installed again.
/// Next, two become workers. A worker and the only manager are rebooted behind a load balancer, and
/// the command is killed in the middle of a reboot. The second host has a login with sudo.
@Tag("slow")
@OrderedSteps
final class RebootTest {
  private static final Duration LIMIT = Duration.ofMinutes(8);
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final String HAPROXY = "/usr/sbin/haproxy";
  private static final String WORKER = "docker-node02";

  /// No retry hides a request to a host that is gone.
  private static final String BALANCER =
      """
      defaults
        mode tcp
        retries 0
        timeout connect 10s
        timeout check 10s
        timeout client 1m
        timeout server 1m
      listen skep
        bind 127.0.0.1:PORT
        option httpchk GET /.well-known/skep/health
        default-server check inter 1s fall 3 rise 2
        server n1 FIRST:80
        server n2 SECOND:80
      """;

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
          labels: {skep.public-ports: "5432"}
          volumes: ["data:/var/lib/postgresql/data"]
      volumes: {data: {}}
      """;

  private static final String SUDO_LOGIN =
      """
      useradd --create-home --skel /dev/null --password '*' lab-ops
      cp -r /root/.ssh /home/lab-ops/ && chown -R lab-ops: /home/lab-ops
      echo 'lab-ops ALL=(ALL) NOPASSWD:ALL' >/etc/sudoers.d/lab-ops
      """;

  @AutoClose private final BareHosts hosts = BareHosts.withSystemd(3);

  @AutoClose("disconnect")
  private Operator ann;

  private final List<Future<SteadyClient.Report>> reports = new ArrayList<>();
  private int database;

  @BeforeAll
  void deploy(@TempDir Path home) throws IOException {
    assumeTrue(Files.isDirectory(Path.of("/usr/lib/postgresql")), "needs PostgreSQL");
    assumeTrue(Files.exists(Path.of(HAPROXY)), "apt install haproxy");
    ann = Operator.at(home);
    hosts.sh(2, SUDO_LOGIN);
    var second = "lab-ops@" + hosts.host(2).address();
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
  void a_newer_kernel_requires_a_reboot_and_a_host_without_kernels_cannot_tell() {
    hosts.sh(2, "mkdir -p /lib/modules/99$(uname -r)/kernel");

    var planned = ann.type("bootstrap reboot --if-required --dry-run");
    hosts.sh(2, "rm -r /lib/modules/99$(uname -r)");

    assertThat(planned.ok())
        .contains(name(2), "does not wait for load balancers")
        .doesNotContain(name(1), name(3));
    // The lab's hosts have the files of this machine, which may include its kernels.
    boolean hasKernels = Files.exists(Path.of("/lib/modules"));
    assertThat(planned.stderr())
        .contains(
            (hasKernels ? "" : "cannot tell whether a ") + "reboot is required on docker-node01");
  }

  @Test
  @Order(2)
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
  @Order(3)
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
  @Order(4)
  void apply_gives_a_reinstalled_manager_its_old_place() {
    int host = database % 3 + 1;
    wipe(host);

    assertThat(ann.type("bootstrap apply --yes").ok())
        .contains("first remove the old node of " + name(host), "quorum 3/3, tolerates 1");

    assertWhole();
  }

  @Test
  @Order(5)
  void only_replace_removes_the_home_of_a_volume_and_it_repairs_a_host_beside_its_dead_self() {
    int other = database % 3 + 1;
    wipe(database);

    var refused = ann.type("bootstrap apply --yes");
    assertThat(refused.exit()).isEqualTo(4);
    assertThat(refused.stderr())
        .contains("home of shop_data", "volume inspect --pretty shop_data", "bootstrap replace");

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

  /// The default waits take minutes, so they are only planned here. `RebootRunnerTest` runs them in
  /// virtual time.
  @Test
  @Order(6)
  void no_request_fails_behind_a_balancer_that_does_not_retry() throws Exception {
    var address = freeAddress();
    var config =
        BALANCER
            .replace("PORT", Integer.toString(address.getPort()))
            .replace("FIRST", hosts.host(1).address())
            .replace("SECOND", hosts.host(2).address());
    var log = ann.home().resolve("haproxy.log");
    var balancer =
        new ProcessBuilder(HAPROXY, "-db", "-f", ann.write("haproxy.cfg", config).toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    var before = List.of(bootId(1), bootId(2));
    var reboot = "bootstrap reboot %s %s".formatted(name(1), WORKER);
    var words = (reboot + " --yes --timeout 3m --balancer-wait 5s").split(" ");
    var isOver = new AtomicBoolean();
    Future<SteadyClient.Report> report;
    Result run;
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        demoteAllButFirst();
        hosts.await(
            1,
            "skep node inspect docker-node01 %s | grep -c SkepHealthCheckSeconds | grep 2"
                .formatted(WORKER));
        assertThat(ann.type(reboot + " --dry-run").ok())
            .contains(
                "the swarm has no quorum", "for load balancers, before and after (its health path");
        var client = new SteadyClient(address, Duration.ofSeconds(15), SteadyClient.GET);
        report = threads.submit(() -> client.run(20, isOver::get));
        hosts.lab().hosts().forEach(host -> threads.execute(() -> host.startAtReboot(isOver::get)));
        run = Result.of(LIMIT, ann.command(words));
      } finally {
        isOver.set(true);
      }
    } finally {
      balancer.destroy();
    }

    System.out.println(run.stdout() + Files.readString(log) + report.resultNow());
    assertThat(run.ok()).contains("for load balancers to take it out");
    assertThat(List.of(bootId(1), bootId(2))).doesNotContainAnyElementsOf(before);
    assertThat(Files.readString(log))
        .containsPattern("skep/n1 is DOWN.*code: 503")
        .containsPattern("skep/n2 is DOWN.*code: 503")
        .contains("skep/n1 is UP", "skep/n2 is UP");
    assertThat(report.resultNow()).matches(it -> it.asked() > 400 && it.failed() == 0);
  }

  @Obeys("reboot-unfinished")
  @Test
  @Order(7)
  @Timeout(600)
  void a_turn_that_never_began_is_a_problem_and_one_that_did_needs_no_command() throws IOException {
    var before = bootId(2);
    assertThat(ann.type("node inspect " + WORKER).ok()).contains(before);
    var first = start("bootstrap reboot --yes --balancer-wait 20s " + WORKER);
    try {
      hosts.await(1, "skep node ls | grep Pause");
    } finally {
      kill(first);
    }
    var earlier = Instant.now().minus(Duration.ofMinutes(16));
    hosts.sh(
        1,
        "skep node label %s 'skep.rebooting=active boot=%s since=%s'"
            .formatted(WORKER, before, earlier));
    var advice = "bootstrap reboot --if-required " + WORKER;
    assertThat(ann.type("doctor").stdout()).contains("skep " + advice);

    var root = hosts.host(2).root();
    var second = start(advice + " --yes --balancer-wait 0s");
    try {
      Await.within(SOON, "the worker is off", () -> !Files.exists(root));
    } finally {
      kill(second);
    }
    hosts.host(2).start();

    hosts.await(1, "skep node ls | grep -c 'Ready  *Active' | grep 3");
    hosts.await(2, "curl -sf --noproxy '*' http://127.0.0.1/.well-known/skep/health");
    assertThat(bootId(2)).isNotEqualTo(before);
    assertThat(ann.type("doctor").stdout()).doesNotContain("reboot");
  }

  /// Comes last, so that a failure does not skip the other steps.
  @Test
  @Order(8)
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

  private void demoteAllButFirst() {
    for (int host : List.of(3, 2)) {
      hosts.sh(1, "skep node demote " + name(host));
      hosts.await(1, "skep swarm status | grep %1$d/%1$d".formatted(host - 1));
    }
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
    return IntStream.rangeClosed(1, 3).mapToObj(this::bootId).toList();
  }

  private Process start(String line) throws IOException {
    return new ProcessBuilder(ann.command(line.split(" ")))
        .redirectErrorStream(true)
        .redirectOutput(Redirect.appendTo(ann.home().resolve("killed.log").toFile()))
        .start();
  }

  private static void kill(Process command) {
    command.descendants().forEach(ProcessHandle::destroyForcibly);
    command.destroyForcibly().onExit().join();
  }

  private String bootId(int host) {
    return hosts.sh(host, "cat /proc/sys/kernel/random/boot_id");
  }

  private static InetSocketAddress freeAddress() throws IOException {
    try (var socket = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      return new InetSocketAddress(socket.getInetAddress(), socket.getLocalPort());
    }
  }

  private static String name(int host) {
    return "docker-node0" + host;
  }
}
