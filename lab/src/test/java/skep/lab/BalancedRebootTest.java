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
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Obeys;

/// A manager and a worker with systemd are rebooted behind a slow load balancer, and then the
/// command is killed in the middle of a reboot.
@Tag("slow")
@OrderedSteps
final class BalancedRebootTest {
  private static final Duration LIMIT = Duration.ofMinutes(14);
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final String HAPROXY = "/usr/sbin/haproxy";
  private static final String WORKER = "docker-node02";

  /// Hetzner's timing. No retry hides a request to a host that is gone.
  private static final String BALANCER =
      """
      defaults
        mode tcp
        retries 0
        timeout connect 10s
        timeout client 1m
        timeout server 1m
      listen skep
        bind 127.0.0.1:PORT
        option httpchk GET /.well-known/skep/health
        default-server check inter 15s fall 3 rise 3
        server n1 FIRST:80
        server n2 SECOND:80
      """;

  private static final String PROJECT =
      """
      services:
        web:
          image: NGINX
          stop_grace_period: 1s
          deploy: {replicas: 2, labels: {skep.route.web: 80/http}}
      """;

  @AutoClose private final BareHosts hosts = BareHosts.withSystemd(2);

  @AutoClose("disconnect")
  private Operator ann;

  @BeforeAll
  void deploy(@TempDir Path home) throws IOException {
    assumeTrue(Files.exists(Path.of(HAPROXY)), "apt install haproxy");
    ann = Operator.at(home);
    ann.skep("bootstrap", "apply", "--yes", hosts.login(1), hosts.login(2)).ok();
    Files.createDirectory(home.resolve("shop"));
    var file = ann.write("shop/compose.yaml", PROJECT.replace("NGINX", hosts.lab().image("nginx")));
    ann.type("up -q -f " + file).ok();
    for (int host : List.of(1, 2)) {
      hosts.await(host, "curl -sf --noproxy '*' -H 'Host: web' http://127.0.0.1/");
    }
  }

  @Test
  @Order(1)
  void a_newer_kernel_requires_a_reboot_and_a_host_without_kernels_cannot_tell() {
    hosts.sh(2, "mkdir -p /lib/modules/99$(uname -r)/kernel");

    var planned = ann.type("bootstrap reboot --if-required --dry-run");
    hosts.sh(2, "rm -r /lib/modules/99$(uname -r)");

    assertThat(planned.ok())
        .contains(WORKER, "does not wait for load balancers")
        .doesNotContain("docker-node01");
    // The lab's hosts have the files of this machine, which may include its kernels.
    boolean hasKernels = Files.exists(Path.of("/lib/modules"));
    assertThat(planned.stderr())
        .contains(
            (hasKernels ? "" : "cannot tell whether a ") + "reboot is required on docker-node01");
  }

  @Test
  @Order(2)
  @Timeout(1200)
  void no_request_fails_behind_a_balancer_that_is_slow_and_does_not_retry() throws Exception {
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
    var isOver = new AtomicBoolean();
    Future<SteadyClient.Report> report;
    Result run;
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        hosts.await(
            1,
            "skep node inspect docker-node01 %s | grep -c SkepHealthCheckSeconds | grep 2"
                .formatted(WORKER));
        var client = new SteadyClient(address, Duration.ofSeconds(15), SteadyClient.GET);
        report = threads.submit(() -> client.run(5, isOver::get));
        hosts.lab().hosts().forEach(host -> threads.execute(() -> host.startAtReboot(isOver::get)));
        run = Result.of(LIMIT, ann.command("bootstrap", "reboot", "--yes", "--timeout", "3m"));
      } finally {
        isOver.set(true);
      }
    } finally {
      balancer.destroy();
    }

    System.out.println(run.stdout() + Files.readString(log) + report.resultNow());
    assertThat(run.ok()).contains("for load balancers, before and after (its health path");
    assertThat(List.of(bootId(1), bootId(2))).doesNotContainAnyElementsOf(before);
    assertThat(Files.readString(log)).contains("skep/n1 is UP", "skep/n2 is UP");
    assertThat(report.resultNow()).matches(it -> it.asked() > 1000 && it.failed() == 0);
  }

  @Obeys("reboot-unfinished")
  @Test
  @Order(3)
  @Timeout(600)
  void a_turn_that_never_began_is_a_problem_and_one_that_did_needs_no_command() throws IOException {
    var before = bootId(2);
    assertThat(ann.type("node inspect " + WORKER).ok()).contains(before);
    var first = start("bootstrap reboot --yes --balancer-wait 40s " + WORKER);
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

    hosts.await(1, "skep node ls | grep -c 'Ready  *Active' | grep 2");
    hosts.await(2, "curl -sf --noproxy '*' http://127.0.0.1/.well-known/skep/health");
    assertThat(bootId(2)).isNotEqualTo(before);
    assertThat(ann.type("doctor").stdout()).doesNotContain("reboot");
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
}
