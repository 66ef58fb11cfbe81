package skep.cluster.overlay.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.net.DatagramPacket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;
import skep.core.overlay.table.OverlayTable;
import skep.core.overlay.table.OverlayTable.OverlayNetwork;
import skep.core.overlay.table.OverlayTable.OverlayService;

/// Prints what 1,000 lookups a second cost a node that has 100 networks with 50 services each. As a
/// daemon runs: with the options of `lab/jvm-options daemon`.
@Tag("slow")
@Tag("long")
final class OverlayResolverBenchmark {
  private static final int NETWORKS = 100;
  private static final int SERVICES = 50;
  private static final int LOOKUPS_PER_SECOND = 1_000;
  private static final int SECONDS = 3;
  private static final int ROUNDS = 8;
  private static final int ANSWER_COUNT_OFFSET = 6;

  private static final ThreadMXBean CPU = ManagementFactory.getThreadMXBean();

  @Test
  void a_thousand_lookups_a_second() throws IOException {
    int port = OverlayResolverTest.freePort();
    try (var resolver =
        new OverlayResolver(
            "n1",
            OverlayResolverTest.HERE,
            port,
            new Forwarder(Path.of("/dev/null"), port, Await.LIMIT),
            bug -> {
              throw new AssertionError(bug);
            })) {
      long started = System.nanoTime();
      assertThat(resolver.serve(table(), NameClients.NONE, true)).isEmpty();
      System.out.printf("%d legs: %d ms%n", NETWORKS, (System.nanoTime() - started) / 1_000_000);
      for (int round = 0; round < ROUNDS; round++) {
        double share = measure(port);
        System.out.printf("%d lookups/s: %.1f %% of a core%n", LOOKUPS_PER_SECOND, share * 100);
      }
    }
  }

  private static double measure(int port) throws IOException {
    long thread =
        Thread.getAllStackTraces().keySet().stream()
            .filter(each -> each.getName().equals("skep-names"))
            .findFirst()
            .orElseThrow()
            .threadId();
    long cpuBefore = CPU.getThreadCpuTime(thread);
    long started = System.nanoTime();
    int count = LOOKUPS_PER_SECOND * SECONDS;
    try (var client = OverlayResolverTest.client("127.77.7.21")) {
      client.connect(new InetSocketAddress(InetAddress.ofLiteral("127.77.7.254"), port));
      var packet = new DatagramPacket(new byte[512], 512);
      for (int i = 0; i < count; i++) {
        var query = OverlayResolverTest.query("service" + i % SERVICES, DnsQuery.A);
        client.send(new DatagramPacket(query, query.length));
        packet.setLength(512);
        client.receive(packet);
        assertThat(ByteBuffer.wrap(packet.getData()).getShort(ANSWER_COUNT_OFFSET)).isOne();
        LockSupport.parkNanos(
            started + i * 1_000_000_000L / LOOKUPS_PER_SECOND - System.nanoTime());
      }
    }
    double perLookup = (double) (CPU.getThreadCpuTime(thread) - cpuBefore) / count;
    return perLookup * LOOKUPS_PER_SECOND / 1e9;
  }

  private static OverlayTable table() {
    var networks = new ArrayList<OverlayNetwork>();
    for (int n = 0; n < NETWORKS; n++) {
      var prefix = "127.77." + n + ".";
      var services = new ArrayList<OverlayService>();
      for (int s = 0; s < SERVICES; s++) {
        var tasks = List.of(OverlayResolverTest.task("t" + s, "1", prefix + (100 + s)));
        services.add(
            new OverlayService(
                "s" + s,
                "service" + s,
                List.of(),
                List.of(prefix + (2 + s)),
                tasks,
                "",
                List.of(),
                List.of(),
                false,
                List.of(),
                List.of()));
      }
      networks.add(
          OverlayResolverTest.network(
              "net%03d".formatted(n), "app" + n, prefix, services, List.of()));
    }
    return new OverlayTable(1, List.of(), networks);
  }
}
