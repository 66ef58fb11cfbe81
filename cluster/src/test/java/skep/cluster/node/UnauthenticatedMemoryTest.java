package skep.cluster.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import skep.client.ApiClient;
import skep.cluster.ca.SwarmTls;
import skep.model.Limits;

/// The memory that a daemon with the options of `launch.sh` retains for hosts without a
/// certificate.
@Tag("slow")
final class UnauthenticatedMemoryTest {
  private static final int PEERS = 5_000;
  private static final int MEGABYTES_MAX = 30;

  @TempDir private Path directory;
  private final AtomicInteger admitted = new AtomicInteger();

  @Test
  @Timeout(360)
  void five_thousand_connections_with_the_largest_bodies_cost_a_fixed_small_sum() throws Exception {
    var daemon = start();
    try (var lines = daemon.inputReader(UTF_8)) {
      int port = Integer.parseInt(lines.readLine());
      long before = retainedKilobytes(daemon);
      long most = before;
      var isOver = new CountDownLatch(1);
      var isDone = new CountDownLatch(PEERS);
      try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
        for (int i = 0; i < PEERS; i++) {
          // Loopback is a network: as if from fifty hosts.
          var from = InetAddress.getByAddress(new byte[] {127, 0, 1, (byte) (i % 50 + 1)});
          threads.execute(() -> hold(from, port, isDone, isOver));
        }
        while (!isDone.await(1, TimeUnit.SECONDS)) {
          most = Math.max(most, retainedKilobytes(daemon));
        }
        most = Math.max(most, retainedKilobytes(daemon));
        isOver.countDown();
      }
      System.out.printf("%d kB before, %d kB at most%n", before, most);

      assertThat(admitted).as("peers that have sent their bodies").hasPositiveValue();
      assertThat(most - before).isLessThan(MEGABYTES_MAX << 10);
      var client = ApiClient.unix(directory.resolve("skep.sock"));
      assertThat(client.get("/nodes").status()).isEqualTo(200);
    } finally {
      daemon.destroyForcibly().waitFor();
    }
  }

  private Process start() throws IOException {
    var command = new ArrayList<>(List.of(ProcessHandle.current().info().command().orElseThrow()));
    try (var options = new ProcessBuilder("../lab/jvm-options", "daemon").start().inputReader()) {
      command.addAll(List.of(options.readLine().split(" ")));
    }
    command.add("-cp");
    command.addAll(List.of(System.getProperty("java.class.path"), LoneManager.class.getName()));
    command.add(directory.toString());
    return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
  }

  private static long retainedKilobytes(Process daemon) throws IOException {
    daemon.getOutputStream().write('\n');
    daemon.getOutputStream().flush();
    return Long.parseLong(daemon.inputReader(UTF_8).readLine()) >> 10;
  }

  /// Sends all of a request to join but its last byte, and waits.
  private void hold(InetAddress from, int port, CountDownLatch isDone, CountDownLatch isOver) {
    try (var plain = new Socket()) {
      try {
        plain.bind(new InetSocketAddress(from, 0));
        plain.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 10_000);
        plain.setSoTimeout(10_000);
        send(plain, port);
        admitted.incrementAndGet();
      } catch (IOException refused) {
        // As most are.
      } finally {
        isDone.countDown();
      }
      isOver.await();
    } catch (IOException | InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void send(Socket plain, int port) throws IOException {
    var head =
        "POST /ca/join HTTP/1.1\r\nHost: skep\r\nContent-Length: %d\r\n\r\n"
            .formatted(Limits.STRANGER_BODY_BYTES_MAX);
    var factory = SwarmTls.fetchingRoot().getSocketFactory();
    var secure = (SSLSocket) factory.createSocket(plain, "manager", port, false);
    secure.getOutputStream().write(head.getBytes(UTF_8));
    secure.getOutputStream().write(new byte[Limits.STRANGER_BODY_BYTES_MAX - 1]);
    secure.getOutputStream().flush();
  }
}
