package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.base.testing.Await.await;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Scanner;
import java.util.TreeMap;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.http2.HeadEncoder;
import skep.ingress.http2.Http2Session;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.PublishedPort;
import skep.ingress.table.IngressTable.RouteOptions;
import skep.ingress.tls.HostCertificates;
import skep.model.RouteLabels;

/// Floods of each protocol against a small memory budget. Their connections are closed before any
/// timeout, a quiet connection from before survives, and a new visitor is served.
@EnabledOnOs(OS.LINUX)
class FloodTest extends DataPathFixture {
  private static final int LOOPS = Math.min(Runtime.getRuntime().availableProcessors(), 8);
  private static final int BUDGET = LOOPS * 128 * 1024;
  private static final String DOWNLOAD = "GET /endless HTTP/1.1\r\nHost: a.test\r\n\r\n";

  @TempDir private static Path directory;

  private final HostCertificates certificates = new HostCertificates(() -> boringTls(directory));
  private final List<SocketChannel> flood = new ArrayList<>();
  private int tlsPort;
  private int tcpPort;
  private int udpPort;
  private Socket quiet;

  @Override
  DataPath open(DataPathSettings settings) {
    return new LinuxDataPath(
        SampleSettings.withCertificates(settings, certificates), BUDGET, new ListeningSockets());
  }

  private static void respond(Socket client) throws IOException {
    var in = new BufferedReader(new InputStreamReader(client.getInputStream(), ISO_8859_1));
    var out = client.getOutputStream();
    var line = String.valueOf(in.readLine());
    if (line.startsWith("POST")) {
      in.transferTo(Writer.nullWriter());
      return;
    }
    out.write("HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nhello".getBytes(ISO_8859_1));
    if (line.contains("/endless")) {
      var piece = new byte[64 * 1024];
      while (true) {
        out.write(piece);
      }
    }
  }

  @BeforeEach
  void serve() throws Exception {
    tlsPort = Client.freePort();
    tcpPort = Client.freePort();
    udpPort = Client.freePort();
    var web = List.of(started(new TcpTask("web", FloodTest::respond)).backend());
    var sink = started(new DatagramSocket(0, InetAddress.getLoopbackAddress()));
    var udp = List.of(TcpTask.backend("sink", sink.getLocalPort()));
    var routes =
        List.of(
            SampleRoutes.of(RouteLabels.route("a.test", "80/http"), "s1", "web", web),
            SampleRoutes.of(RouteLabels.route("b.test", "80"), "s1", "web", web));
    var ports =
        List.of(
            route(PublishedPort.tcp(tcpPort), RouteOptions.NONE, web),
            route(new PublishedPort(udpPort, "udp"), RouteOptions.NONE, udp));
    certificates.replace("swarm1", List.of(HttpsRoutesTest.certificate("b.test")));
    var applied =
        path.apply(
            new IngressTable(1, ports, new HttpPorts(port, tlsPort), routes, new TreeMap<>()));
    assertThat(applied.problems()).isEmpty();
    quiet = started(Client.connect(tcpPort));
    await("it is connected", () -> traffic().active() == 1);
  }

  /// Opens connections that send `bytes` and then neither send nor read.
  private void flood(int to, int count, byte[] bytes) throws IOException {
    for (int i = 0; i < count; i++) {
      var channel = started(SocketChannel.open());
      channel.socket().setReceiveBufferSize(4096);
      channel.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), to));
      flood.add(channel);
      try {
        channel.write(ByteBuffer.wrap(bytes));
      } catch (IOException _) {
        // closed already
      }
      channel.configureBlocking(false);
    }
  }

  /// How many of the flood's connections have not been reset.
  private int stillOpen() {
    flood.removeIf(FloodTest::isReset);
    return flood.size();
  }

  private static boolean isReset(SocketChannel channel) {
    try {
      return channel.read(ByteBuffer.allocate(64 * 1024)) < 0;
    } catch (IOException _) {
      return true;
    }
  }

  private void assertOthersAreServed() throws IOException {
    assertThat(Client.ask(port, "GET / HTTP/1.1\r\nHost: a.test\r\n\r\n")).endsWith("hello");
    quiet.getOutputStream().write("GET /\n".getBytes(ISO_8859_1));
    assertThat(new String(quiet.getInputStream().readAllBytes(), ISO_8859_1)).endsWith("hello");
  }

  @Test
  void unfinished_heads() throws IOException {
    var head = "GET / HTTP/1.1\r\nHost: a.test\r\nX: " + "x".repeat(30_000);
    flood(port, 20 * LOOPS, head.getBytes(ISO_8859_1));

    awaitAtMost(BUDGET / 30_000);
    assertOthersAreServed();
  }

  @Test
  void unfinished_tls_handshakes() throws Exception {
    var engine = SSLContext.getDefault().createSSLEngine();
    var parameters = engine.getSSLParameters();
    parameters.setServerNames(List.of(new SNIHostName("b.test")));
    engine.setSSLParameters(parameters);
    engine.setUseClientMode(true);
    var hello = ByteBuffer.allocate(32 * 1024);
    engine.wrap(ByteBuffer.allocate(0), hello);
    flood(tlsPort, 20 * LOOPS, Arrays.copyOf(hello.array(), hello.position()));

    awaitAtMost(BUDGET / 20_000);
    assertOthersAreServed();
  }

  /// The timeout for a head would close all of them; the budget leaves those that fit.
  private void awaitAtMost(int connections) {
    await("the budget holds", () -> stillOpen() <= connections);
    assertThat(stillOpen()).isPositive();
  }

  @Test
  void slow_downloads() throws IOException {
    flood(port, 50 * LOOPS, DOWNLOAD.getBytes(ISO_8859_1));

    awaitRequestsCut(50 * LOOPS);
    assertOthersAreServed();
  }

  @Test
  void slow_downloads_over_http2() throws Exception {
    var session = Http2Session.client(new HeadEncoder());
    var request = DOWNLOAD.getBytes(ISO_8859_1);
    for (int i = 0; i < 20; i++) {
      session.open().write(request, 0, request.length);
    }
    flood(port, 4 * LOOPS, Arrays.copyOf(session.unsent(), session.unsentLength()));

    awaitRequestsCut(80 * LOOPS);
  }

  /// The first POST puts a header of 4 kB into the HPACK table, and each names it seven times.
  @Test
  void large_heads_from_few_bytes_of_http2() throws IOException {
    var post = "838684 0106612e74657374";
    var frames = new StringBuilder("000fb7 01 05 00000001" + post + "400178 7fa11e");
    frames.append("61".repeat(4000)).append("be".repeat(6));
    for (int i = 1; i < Http2Session.STREAMS_MAX; i++) {
      frames.append("000012 01 05 %08x".formatted(2 * i + 1)).append(post).append("be".repeat(7));
    }
    var peer = new Http2Peer(started(Client.connect(port)), Http2Session.client(new HeadEncoder()));
    // The reply to a last PING, with the text "finished", shows that all requests have begun.
    peer.writeFrames(frames + "000008 06 00 00000000 66696e6973686564");
    var replies = started(new Scanner(peer.socket().getInputStream(), ISO_8859_1));
    assertThat(replies.findWithinHorizon("finished", 0)).isNotNull();

    await("the budget holds", () -> path.routes().getFirst().active() <= BUDGET / LOOPS / 28_000);
    assertOthersAreServed();
  }

  private void awaitRequestsCut(int sent) {
    await(
        "some are cut",
        () -> {
          var counters = path.routes().getFirst();
          return begun(counters) > counters.active() && counters.active() < sent;
        });
  }

  @Test
  void slow_readers_of_a_tcp_port() throws IOException {
    flood(tcpPort, 25 * LOOPS, DOWNLOAD.getBytes(ISO_8859_1));

    await(
        "some are cut",
        () -> traffic().accepted() > 25L * LOOPS && traffic().active() < 25L * LOOPS);
    assertOthersAreServed();
  }

  @Test
  void udp_clients() throws IOException {
    var to = new InetSocketAddress(InetAddress.getLoopbackAddress(), udpPort);
    for (int i = 1; i <= 200; i++) {
      started(new DatagramSocket()).send(new DatagramPacket(new byte[1], 1, to));
      int sent = i;
      if (sent % 50 == 0) {
        await("they have arrived", () -> path.traffic().getLast().accepted() == sent);
      }
    }

    // the loop enforces the budget after a batch of datagrams, not after each
    await("the budget holds", () -> path.traffic().getLast().active() <= 129);
    assertOthersAreServed();
  }
}
