package skep.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// This machine, which is not a node, polls the host ports of tasks on a manager and on a worker
/// while host 3 joins and leaves, and never gets through. `-Dskep.rounds` raises the number of
/// joins. It also polls while tasks start.
@Tag("slow")
@SharedSwarm("worker")
final class PortGuardTest {
  /// Short, because the guard drops packets, and a gap could open and close during one attempt.
  private static final int CONNECT_MILLIS = 20;

  private static final int ROUNDS = Integer.getInteger("skep.rounds", 3);

  private record Attempts(int all, int connected) {}

  @AfterEach
  void removeService(Skep skep) {
    skep.run(1, "service", "rm", "web");
    for (int host : List.of(1, 2)) {
      Await.within(
          Skep.SOON,
          "the containers are gone",
          () -> skep.shell(host, "docker ps -aq").ok().isBlank());
    }
  }

  @Test
  void a_guarded_port_stays_closed_while_nodes_join_and_leave(Skep skep) {
    skep.typed(
            1,
            "service create --name web --mode global --update-monitor 1ms -p 8080:80 "
                + skep.image("nginx"))
        .ok();
    var ports = List.of(taskPort(skep, 1), taskPort(skep, 2));
    var tokens = new ArrayList<String>();
    for (var role : List.of("worker", "manager")) {
      tokens.add(skep.ok(1, "swarm", "join-token", "-q", role));
    }

    for (int host : List.of(1, 2)) {
      var port = ports.get(host - 1);
      Await.within(
          Skep.SOON,
          "the client gets through without the guard",
          () -> {
            skep.shell(host, "nft delete table inet skep");
            return connects(port);
          });
    }
    for (int host : List.of(1, 2)) {
      Await.within(
          Skep.SOON,
          "the guard is back",
          () -> skep.shell(host, "nft list table inet skep").exit() == 0);
    }

    var isOver = new AtomicBoolean();
    var clients =
        ports.stream()
            .map(port ->
                CompletableFuture.supplyAsync(
                    () -> poll(() -> port, isOver), Thread::startVirtualThread))
            .toList();
    try {
      for (int round = 0; round < ROUNDS; round++) {
        skep.ok(3, "swarm", "join", "--token", tokens.get(round % 2), skep.host(1).address());
        skep.ok(3, "swarm", "leave", "--force");
        // Every third node stays in the list, as down.
        if (round % 3 != 0 || round == ROUNDS - 1) {
          skep.shell(1, "skep node rm --force $(skep node ls -q -f name=docker-node03)").ok();
        }
      }
    } finally {
      isOver.set(true);
    }

    for (var client : clients) {
      assertThat(client.join().connected()).isZero();
      assertThat(client.join().all()).isGreaterThan(100);
    }
    assertThat(List.of(taskPort(skep, 1), taskPort(skep, 2))).isEqualTo(ports);
    var page = "curl -sm 5 %s:%d".formatted(ports.get(1).getHostString(), ports.get(1).getPort());
    assertThat(skep.shell(1, page).ok()).as("a node gets through").startsWith("this is");
    skep.stopDaemon(3);
  }

  @Test
  void a_client_that_tries_the_host_ports_through_ten_restarts_never_connects(Skep skep) {
    createOnWorker(skep, "").ok();
    var last = new AtomicReference<>(taskPort(skep, 2));
    var isOver = new AtomicBoolean();
    // The agent counts down in steps of two, and Docker counts up.
    var clients =
        Stream.of(0, -2, -4, 1, 2)
            .map(step ->
                CompletableFuture.supplyAsync(
                    () ->
                        poll(
                            () ->
                                new InetSocketAddress(
                                    last.get().getAddress(), last.get().getPort() + step),
                            isOver),
                    Thread::startVirtualThread))
            .toList();
    var steps = new ArrayList<Integer>();
    try {
      for (int round = 0; round < 10; round++) {
        skep.ok(1, "restart", "web");
        var port = taskPort(skep, 2);
        steps.add(port.getPort() - last.getAndSet(port).getPort());
      }
    } finally {
      isOver.set(true);
    }

    for (var client : clients) {
      assertThat(client.join().connected()).isZero();
      assertThat(client.join().all()).isGreaterThan(100);
    }
    assertThat(steps).as("the client has tried each port in advance").isSubsetOf(-2, -4);
    assertThat(skep.shell(1, "curl -sm 5 127.0.0.1:8080").ok()).startsWith("this is");
  }

  @Test
  void a_connection_from_a_time_without_the_guard_is_cut(Skep skep) throws IOException {
    createOnWorker(skep, "").ok();
    var port = taskPort(skep, 2);
    try (var socket = new Socket()) {
      skep.pauseDaemon(2);
      try {
        skep.shell(2, "nft delete table inet skep").ok();
        socket.connect(port, 5_000);
      } finally {
        skep.resumeDaemon(2);
      }
      Await.within(
          Skep.SOON,
          "the guard is back",
          () -> skep.shell(2, "nft list table inet skep").exit() == 0);

      socket.setSoTimeout(2_000);
      socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(US_ASCII));
      assertThatThrownBy(() -> socket.getInputStream().read())
          .isInstanceOf(SocketTimeoutException.class);
    }
  }

  @Test
  void a_task_fails_with_the_cause_if_the_kernel_refuses_the_guard(Skep skep) {
    // The guard cannot be loaded over a set of another type.
    skep.shell(
            2,
            "nft 'add table inet skep; delete table inet skep; add table inet skep;"
                + " add set inet skep task_ports { type ipv4_addr; }'")
        .ok();
    try {
      createOnWorker(skep, "--detach --restart-condition none ").ok();

      Await.within(
          Skep.SOON,
          "the task has failed",
          () ->
              skep.ok(1, "service", "ps", "--no-trunc", "web")
                  .contains("starting container failed: cannot guard its host port: "));

      assertThat(skep.shell(2, "docker ps -a --format '{{.State}}'").ok().strip())
          .isEqualTo("created");
    } finally {
      skep.shell(2, "nft delete table inet skep");
    }
  }

  private static Result createOnWorker(Skep skep, String options) {
    return skep.typed(
        1,
        "service create --name web --constraint node.role==worker --update-monitor 1ms -p 8080:80 "
            + options
            + skep.image("nginx"));
  }

  private static InetSocketAddress taskPort(Skep skep, int host) {
    var ports = skep.shell(host, "docker ps --format '{{.Ports}}'").ok();
    var port = ports.replaceFirst("(?s).*?0\\.0\\.0\\.0:(\\d+)->80.*", "$1");
    return new InetSocketAddress(skep.host(host).address(), Integer.parseInt(port));
  }

  private static Attempts poll(Supplier<InetSocketAddress> port, AtomicBoolean isOver) {
    int all = 0;
    int connected = 0;
    for (; !isOver.get(); all++) {
      connected += connects(port.get()) ? 1 : 0;
    }
    return new Attempts(all, connected);
  }

  private static boolean connects(InetSocketAddress port) {
    try (var socket = new Socket()) {
      socket.connect(port, CONNECT_MILLIS);
      return true;
    } catch (IOException _) {
      return false;
    }
  }
}
