package skep.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// This machine, which is not a node, polls the host ports of tasks on a manager and on a worker
/// while host 3 joins and leaves, and never gets through. `-Dskep.rounds` raises the number of
/// joins.
@Tag("slow")
@SharedSwarm("worker")
final class PortGuardTest {
  /// Short, because the guard drops packets, and a gap could open and close during one attempt.
  private static final int CONNECT_MILLIS = 20;

  private static final int ROUNDS = Integer.getInteger("skep.rounds", 3);

  private record Attempts(int all, int connected) {}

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
                CompletableFuture.supplyAsync(() -> poll(port, isOver), Thread::startVirtualThread))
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

  private static InetSocketAddress taskPort(Skep skep, int host) {
    var ports = skep.shell(host, "docker ps --format '{{.Ports}}'").ok();
    var port = ports.replaceFirst("(?s).*?0\\.0\\.0\\.0:(\\d+)->80.*", "$1");
    return new InetSocketAddress(skep.host(host).address(), Integer.parseInt(port));
  }

  private static Attempts poll(InetSocketAddress port, AtomicBoolean isOver) {
    int all = 0;
    int connected = 0;
    for (; !isOver.get(); all++) {
      connected += connects(port) ? 1 : 0;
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
