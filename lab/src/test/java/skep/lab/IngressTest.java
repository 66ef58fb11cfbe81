package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Published ports on three real hosts: every node balances over all tasks, the tasks' own ports
/// are closed to outsiders, and no request fails while tasks come and go.
@Tag("lab")
@SharedSwarm({"worker", "worker"})
final class IngressTest {
  private static final String WEB = "myweb";
  private static final List<Integer> HOSTS = List.of(1, 2, 3);

  /// Prints a line for each request: curl's exit code, and how far it came.
  private static final String CLIENT =
      """
      for port in 80 8080; do
        curl -sf -m 3 -o /dev/null -H Host:app.test http://ADDRESS:$port/ -w \
          "curl %{exitcode} HTTP %{http_code} port $port bytes %{size_download} connected %{time_connect} end %{time_total}\\n"
      done
      sleep 0.05
      """;

  private final Skep skep;

  IngressTest(Skep shared) {
    skep = shared;
  }

  @AfterEach
  void removed() {
    skep.run(1, "service", "rm", WEB);
    Await.within(Skep.SOON, "it is gone", () -> skep.running(WEB, 1, 2, 3) == 0);
  }

  @Test
  void a_port_added_to_a_service_is_answered_by_every_node_in_strict_turns() {
    create("--replicas 3", "nginx");

    assertThat(skep.typed(1, "service update --publish-add 80:80 myweb").ok())
        .startsWith(WEB)
        .endsWith("converged");

    assertThat(skep.ok(1, "service", "ls", "--format", "{{.Ports}}")).isEqualTo("*:80->80/tcp");
    writePages();
    for (var at : List.of("10.0.0.0", "localhost", "[::1]")) {
      for (int host : HOSTS) {
        var address = at.equals("10.0.0.0") ? skep.host(host).address() : at;
        var responses = curl(host, "http://" + address + "/", 10);
        assertThat(responses).as("%s of h%d", address, host).hasSize(10);
        assertThat(responses.subList(0, 3))
            .containsExactlyInAnyOrder("this is h1 page", "this is h2 page", "this is h3 page");
        assertThat(responses.subList(3, 10)).isEqualTo(responses.subList(0, 7));
      }
    }
    assertThat(skep.ok(1, "ingress", "test", "80").lines().skip(1))
        .hasSize(3)
        .allMatch(line -> line.contains("200 this is h"));
  }

  @Test
  void the_host_port_of_a_task_is_closed_to_all_but_nodes() {
    create("--replicas 3 -p 8080:80", "nginx");
    var ports = skep.shell(2, "docker ps --format '{{.Ports}}'").ok();
    var port = ports.replaceFirst("(?s).*?0\\.0\\.0\\.0:(\\d+)->80.*", "$1");
    var task = new InetSocketAddress(skep.host(2).address(), Integer.parseInt(port));

    Await.within(Skep.SOON, "this machine is kept out", () -> !isOpen(task));

    assertThat(isOpen(new InetSocketAddress(task.getHostString(), 8080))).isTrue();
    assertThat(curl(1, "http://%s:%s/".formatted(task.getHostString(), port), 3)).hasSize(3);
    Await.within(
        Skep.SOON,
        "doctor says who it was",
        () ->
            skep.run(1, "doctor")
                .stdout()
                .contains("which is not a node, was blocked from the task"));
    skep.shell(2, "nft delete table inet skep").ok();
    Await.within(Skep.SOON, "rules that are taken away come back", () -> !isOpen(task));
  }

  /// Whether it lets this machine in, which is not a node of the swarm.
  private static boolean isOpen(InetSocketAddress address) {
    try (var socket = new Socket()) {
      socket.connect(address, 1_000);
      return true;
    } catch (IOException closed) {
      return false;
    }
  }

  @Test
  void no_request_fails_while_tasks_are_killed_replaced_scaled_and_drained() {
    create("--replicas 3 -p 8080:80 -p app.test:80/http --restart-delay 1ms", "nginx");
    for (int host : HOSTS) {
      assertThat(curl(host, "-HHost:app.test' 'http://" + skep.host(host).address(), 1)).hasSize(1);
    }
    var clients =
        HOSTS.stream()
            .map(skep::host)
            .map(host -> ShellLoop.start(host, CLIENT.replace("ADDRESS", host.address())))
            .toList();
    List<String> cutByKill;
    try {
      var victim = skep.containers(2, WEB).getFirst();
      skep.host(2).exec("docker", "kill", "-s", "KILL", victim).ok();
      Await.within(Duration.ofMinutes(2), "it is replaced", () -> skep.running(WEB, 1, 2, 3) == 3);
      cutByKill = failures(clients);
      skep.typed(1, "service update --env-add A=1 myweb").ok();
      skep.typed(1, "service scale myweb=1").ok();
      skep.typed(1, "service scale myweb=3").ok();
      skep.typed(1, "node update --availability drain docker-node02").ok();
      Await.within(Skep.SOON, "nothing runs there", () -> skep.running(WEB, 2) == 0);
      skep.typed(1, "node update --availability active docker-node02").ok();
    } finally {
      clients.forEach(ShellLoop::close);
    }

    assertThat(clients).allMatch(client -> client.lines().size() > 30);
    // Nobody can repair a response that its task had begun when it was killed.
    assertThat(cutByKill).allMatch(failure -> failure.contains("HTTP 200"));
    assertThat(failures(clients)).isEqualTo(cutByKill);
  }

  private static List<String> failures(List<ShellLoop> clients) {
    return clients.stream()
        .flatMap(client -> client.lines().stream())
        .filter(line -> !line.startsWith("curl 0 "))
        .toList();
  }

  @Test
  @Tag("slow")
  void a_real_nginx_is_told_the_client_s_own_address() {
    assumeTrue(skep.shell(1, "command -v nginx").exit() == 0, "no nginx on this machine");
    create(
        "--constraint node.hostname==docker-node02 -p published=8090,target=81,proxy-protocol=v2"
            + " -p published=8091,target=80,client-address=keep",
        "real-nginx");
    var client = skep.host(1).address();

    assertThat(curl(1, "http://" + skep.host(3).address() + ":8090/", 1)).containsExactly(client);
    assertThat(curl(1, "http://" + skep.host(2).address() + ":8091/", 1)).containsExactly(client);
  }

  @Test
  @Tag("slow")
  void a_node_serves_a_port_from_when_another_program_frees_it_until_it_is_removed() {
    skep.shell(2, "busybox httpd -f -p 8081 -h /tmp >/dev/null 2>&1 & echo $! >/tmp/holder").ok();
    try {
      create("-p 8081:80 --constraint node.hostname==docker-node03", "nginx");

      Await.within(
          Skep.SOON,
          "h2 is named",
          () ->
              skep.typed(1, "service ps myweb")
                  .stderr()
                  .contains("port 8081/tcp on docker-node02"));
      assertThat(curl(1, "http://localhost:8081/", 1)).hasSize(1);
      assertThat(curl(3, "http://localhost:8081/", 1)).hasSize(1);
    } finally {
      skep.shell(2, "kill $(cat /tmp/holder)");
    }
    Await.within(
        Skep.SOON,
        "h2 serves it by itself once it is free",
        () -> !curl(2, "http://localhost:8081/", 1).isEmpty());

    skep.typed(1, "service update --publish-rm 80 myweb").ok();

    assertThat(curl(2, "http://localhost:8081/", 1)).isEmpty();
    assertThat(skep.ok(1, "service", "ls", "--format", "{{.Ports}}")).isEmpty();
  }

  private void create(String options, String image) {
    skep.typed(
            1,
            "service create --name %s --update-monitor 1ms %s %s"
                .formatted(WEB, options, skep.image(image)))
        .ok();
  }

  /// Each host's container says which host it is on, as the tutorial has its reader write it.
  private void writePages() {
    for (int host : HOSTS) {
      for (var id : skep.containers(host, WEB)) {
        var page = "/usr/share/nginx/html/index.html";
        var write = "echo \"this is h%d page\" > %s".formatted(host, page);
        skep.host(host).exec("docker", "exec", id, "sh", "-c", write).ok();
      }
    }
  }

  /// The responses that came, a line each.
  private List<String> curl(int host, String url, int times) {
    var script = "for i in $(seq %d); do curl -sf -m 3 '%s'; done; true".formatted(times, url);
    return skep.shell(host, script).ok().lines().toList();
  }
}
