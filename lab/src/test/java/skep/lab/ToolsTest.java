package skep.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/// Looking into tasks on three real hosts, a manager and two workers, always from a worker: logs of
/// all of them in one, commands in a task elsewhere, usage, notices, draining, and what a killed
/// host leaves.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("lab")
final class ToolsTest {
  private static final Duration SOON = Duration.ofMinutes(2);
  private static final int WORKER = 2;
  private static final Pattern TIME = Pattern.compile("(?m)^(\\S+Z) ");
  private static final String SCRIPT =
      "i=0; while :; do i=$((i+1)); echo \"line $i of $HOSTNAME\"; sleep 1; done";
  private static Skep skep;

  @BeforeAll
  static void form() {
    skep = Skep.onFreshHosts(3);
    skep.form("worker", "worker");
    skep.ok(1, "swarm", "update", "--worker-access", "full");
    skep.run(
            WORKER,
            "service",
            "create",
            "--name",
            "talk",
            "--mode",
            "global",
            "--stop-grace-period",
            "1s",
            skep.image("nginx"),
            "sh",
            "-c",
            SCRIPT)
        .ok();
  }

  @Test
  @Order(1)
  void logs_of_three_hosts_are_one_in_the_order_of_time() {
    Await.within(SOON, "each host has written", () -> typedLogs("").stdout().lines().count() > 12);

    var logs = logs("-t --tail 3");

    assertThat(logs).contains("@docker-node01 ", "@docker-node02 ", "@docker-node03 ");
    assertThat(logs.lines()).hasSize(9);
    assertThat(TIME.matcher(logs).results().map(found -> found.group(1))).isSorted();
  }

  private static String logs(String flags) {
    return typedLogs(flags).ok();
  }

  private static Result typedLogs(String flags) {
    return skep.typed(WORKER, ("service logs talk " + flags).strip());
  }

  @Test
  @Order(2)
  void followed_logs_go_on() {
    var followed = skep.shell(WORKER, "skep service logs -f --since 1s --raw talk | head -20").ok();

    assertThat(followed.lines()).hasSize(20);
  }

  @Test
  @Order(3)
  void a_command_runs_where_the_task_is_and_its_exit_code_comes_back() {
    var task = task("docker-node03");

    var run =
        skep.shell(WORKER, "skep service exec " + task + " sh -c 'echo out; echo err >&2; exit 7'");
    assertThat(run).isEqualTo(new Result(7, "out\n", "err\n"));
    assertThat(skep.shell(WORKER, "seq 1 20000 | skep service exec -i " + task + " md5sum").ok())
        .isEqualTo(skep.shell(WORKER, "seq 1 20000 | md5sum").ok());
    assertThat(skep.typed(WORKER, "service exec " + task + " /nosuch").exit()).isIn(126, 127);
    assertThat(skep.typed(WORKER, "service exec -t " + task + " tty").ok()).contains("/dev/pts/");
  }

  /// Id of the task of `talk` on a node.
  private static String task(String node) {
    return skep.shell(
            WORKER, "skep node ps " + node + " --filter desired-state=running -q | head -1")
        .ok()
        .strip();
  }

  @Test
  @Order(4)
  void every_node_and_task_says_what_it_uses() {
    var stats =
        skep.shell(WORKER, "curl -s --unix-socket /run/skep/skep.sock http://x/skep/stats").ok();

    assertThat(stats)
        .contains("docker-node01", "docker-node02", "docker-node03", "\"Task\":\"talk.")
        .doesNotContain("\"MemoryBytes\":0", "did not answer");
  }

  @Test
  @Order(5)
  @Tag("slow")
  void the_webhook_gets_a_failure_and_a_finished_update_once_each() throws IOException {
    var notices = new CopyOnWriteArrayList<String>();
    var receiver = HttpServer.create(new InetSocketAddress(skep.lab().address(), 0), 0);
    receiver.createContext(
        "/hook",
        exchange -> {
          notices.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    receiver.start();
    try {
      var address = receiver.getAddress();
      var url = "http://%s:%d/hook".formatted(address.getHostString(), address.getPort());
      skep.typed(1, "swarm update --webhook " + url).ok();
      skep.typed(1, "service create -d --name pay " + skep.image("crash")).ok();
      skep.typed(1, "service create --name shop " + skep.image("nginx:1")).ok();

      skep.typed(1, "service update --image " + skep.image("nginx:2") + " shop").ok();
      Await.within(Duration.ofMinutes(1), "the failure is told", () -> notices.size() == 3);
      skep.typed(1, "service rm pay").ok();
      // Notices arrive in order: a duplicate would come before this one.
      skep.typed(1, "service update --image " + skep.image("nginx:1") + " shop").ok();
      Await.within(SOON, "another update is told", () -> notices.size() > 3);

      assertThat(notices).hasSize(4);
      assertThat(notices.get(0)).contains("this address gets the notices");
      assertThat(notices.get(1)).contains("service shop is updated", "nginx:2");
      assertThat(notices.get(2))
          .containsPattern("service pay fails: (exits with 3|exited .* \\(code 3\\))")
          .contains("\"failing\"");
      assertThat(notices.get(3)).contains("service shop is updated", "nginx:1");
    } finally {
      receiver.stop(0);
      skep.run(1, "swarm", "update", "--webhook", "");
      skep.typed(1, "service rm shop");
    }
  }

  @Test
  @Order(6)
  void a_drained_node_is_waited_for() {
    skep.run(
            WORKER,
            "service",
            "create",
            "--name",
            "web",
            "--replicas",
            "3",
            "--stop-grace-period",
            "1s",
            skep.image("nginx"))
        .ok();

    var drained = skep.typed(WORKER, "node drain docker-node03 --wait --deadline 60s");

    assertThat(drained.exit()).as(drained.stderr()).isZero();
    assertThat(drained.stderr()).contains("drained: ");
    assertThat(skep.running("web", 3)).isZero();
    assertThat(skep.running("web", 1, 2)).isEqualTo(3);
    skep.typed(WORKER, "node activate docker-node03").ok();
    skep.typed(WORKER, "service wait talk").ok();
  }

  @Test
  @Order(7)
  void a_killed_host_is_named_under_the_logs() {
    Await.within(SOON, "all have written", () -> logs("").contains("@docker-node03 "));
    skep.host(3).kill();
    Await.within(
        SOON, "the host is down", () -> skep.typed(WORKER, "node ls").ok().contains("Down"));

    var logs = skep.typed(WORKER, "service logs --tail 1 talk");

    assertThat(logs.exit()).isEqualTo(8);
    assertThat(logs.stdout()).contains("@docker-node01 ", "@docker-node02 ");
    assertThat(logs.stderr())
        .contains(
            "warning: incomplete log stream: node docker-node03 is missing: the node is down");
    assertThat(skep.typed(WORKER, "events --filter type=node --filter node=docker-node03").ok())
        .contains("state=down");
  }
}
