package skep.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpHandler;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.ca.WebKey;
import skep.ingress.jdktls.JdkTls;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.Backend;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.tls.HostCertificates;
import skep.ingress.tls.TlsLibrary;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.Certificate.Challenge;
import skep.model.Certificate.Order;
import skep.model.RouteLabels;
import skep.model.WebAuthority;

/// HTTPS over real sockets, seen by the JDK's client.
class HttpsRoutesTest extends DataPathFixture {
  private static final WebKey KEYS = new WebKey(new SecureRandom());
  static final WebAuthority CA = KEYS.createCa("swarm1", Instant.parse("2026-01-01T00:00:00Z"));

  @TempDir private static Path directory;

  private final HostCertificates certificates = new HostCertificates(() -> boringTls(directory));

  private int tlsPort;

  @Override
  DataPath open(DataPathSettings settings) {
    return new LinuxDataPath(
        SampleSettings.withCertificates(settings, certificates), new ListeningSockets());
  }

  static Certificate certificate(String host) throws Exception {
    var issued = KEYS.issue(CA, host, Instant.now());
    return Certificate.of(host, Instant.now(), host, CertificateSource.LOCAL)
        .withHosts(issued.hosts())
        .withChainPem(issued.chainPem())
        .withKeyPem(issued.keyPem())
        .withNotAfter(Optional.of(issued.notAfter()));
  }

  /// Sends back the body of a POST, and otherwise the protocol that the client used.
  private Backend echo() throws IOException {
    HttpHandler handler =
        exchange -> {
          var body = exchange.getRequestBody().readAllBytes();
          var response =
              exchange.getRequestMethod().equals("POST")
                  ? body
                  : exchange.getRequestHeaders().getFirst("X-Forwarded-Proto").getBytes(UTF_8);
          exchange.sendResponseHeaders(200, response.length);
          exchange.getResponseBody().write(response);
          exchange.close();
        };
    return TcpTask.backend("t1", started(new LoopbackWeb(handler)).port());
  }

  private void serve(String... hosts) throws IOException {
    var task = echo();
    var routes =
        Arrays.stream(hosts)
            .map(host -> SampleRoutes.of(RouteLabels.route(host, "80"), "s1", "web", List.of(task)))
            .toList();
    tlsPort = Client.freePort();
    var table =
        new IngressTable(7, List.of(), new HttpPorts(port, tlsPort), routes, new TreeMap<>());
    assertThat(path.apply(table).problems()).isEmpty();
  }

  /// Trusts the certificates of these tests.
  static SSLContext trusting() throws Exception {
    var trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    trusted.setCertificateEntry(
        "root",
        CertificateFactory.getInstance("X.509")
            .generateCertificate(new ByteArrayInputStream(CA.certificatePem().getBytes(UTF_8))));
    var trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(trusted);
    var context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context;
  }

  private SSLSocket connect(String host, String... protocols) throws Exception {
    return connect(trusting(), host, protocols);
  }

  private SSLSocket connect(SSLContext client, String host, String... protocols) throws Exception {
    // The client keeps its sessions by host and port.
    var below =
        new Socket(InetAddress.ofLiteral("127.0.0.1"), tlsPort) {
          @Override
          public int getPort() {
            return 443;
          }
        };
    below.setSoTimeout((int) Await.LIMIT.toMillis());
    var socket = (SSLSocket) client.getSocketFactory().createSocket(below, host, 443, true);
    var parameters = socket.getSSLParameters();
    parameters.setServerNames(List.of(new SNIHostName(host)));
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    parameters.setApplicationProtocols(protocols);
    socket.setSSLParameters(parameters);
    return socket;
  }

  private static byte[] body(SSLSocket socket, String method, String host, byte[] sent)
      throws Exception {
    var head =
        "%s / HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\nConnection: close\r\n\r\n"
            .formatted(method, host, sent.length);
    // Writes while it reads: the task answers only when it has everything.
    socket.startHandshake();
    var out = socket.getOutputStream();
    out.write(head.getBytes(UTF_8));
    out.write(sent);
    out.flush();
    var response = socket.getInputStream().readAllBytes();
    int end =
        new String(response, java.nio.charset.StandardCharsets.ISO_8859_1).indexOf("\r\n\r\n");
    return Arrays.copyOfRange(response, end + 4, response.length);
  }

  @Test
  void each_host_has_its_certificate() throws Exception {
    certificates.replace("swarm1", List.of(certificate("a.test"), certificate("*.b.test")));
    serve("a.test", "x.b.test", "c.test");

    for (var host : List.of("a.test", "x.b.test")) {
      try (var socket = connect(host, "http/1.1")) {
        assertThat(new String(body(socket, "GET", host, new byte[0]), UTF_8)).isEqualTo("https");
        assertThat(socket.getApplicationProtocol()).isEqualTo("http/1.1");
      }
    }
    try (var socket = connect("c.test")) {
      assertThatThrownBy(socket::startHandshake)
          .isInstanceOf(SSLException.class)
          .hasMessageContaining("certification path");
    }
  }

  @Test
  void a_route_chooses_its_certificate_by_name() throws Exception {
    certificates.replace("swarm1", List.of(certificate("x.b.test"), certificate("*.b.test")));
    tlsPort = Client.freePort();

    for (var name : List.of("x.b.test", "*.b.test")) {
      var route =
          SampleRoutes.of(RouteLabels.route("x.b.test", "80,cert=" + name), "s1", "web", List.of());
      var table =
          new IngressTable(
              7, List.of(), new HttpPorts(port, tlsPort), List.of(route), new TreeMap<>());
      assertThat(path.apply(table).problems()).isEmpty();
      try (var socket = connect("x.b.test")) {
        var served = (X509Certificate) socket.getSession().getPeerCertificates()[0];
        assertThat(served.getSubjectAlternativeNames()).containsExactly(List.of(2, name));
      }
    }
  }

  @Test
  void large_bodies_pass_in_both_directions() throws Exception {
    certificates.replace("swarm1", List.of(certificate("a.test")));
    serve("a.test");
    var data = new byte[8 * 1024 * 1024];
    new Random(1).nextBytes(data);

    try (var socket = connect("a.test")) {
      assertThat(Arrays.mismatch(body(socket, "POST", "a.test", data), data)).isEqualTo(-1);
    }
  }

  @Test
  void plain_http_is_redirected_and_acme_challenges_are_answered() throws Exception {
    var order =
        new Order(
            "url",
            "directory",
            "",
            List.of(
                new Challenge(Challenge.HTTP, "a.test", "url", "token", "token.thumbprint"),
                new Challenge(Challenge.ALPN, "a.test", "url", "token", "token.thumbprint")));
    certificates.replace("swarm1", List.of(certificate("a.test").withOrder(Optional.of(order))));
    serve("a.test");

    assertThat(plain("/x")).startsWith("HTTP/1.1 308 ").contains("Location: https://a.test:");
    assertThat(plain("/.well-known/acme-challenge/token"))
        .startsWith("HTTP/1.1 200 ")
        .endsWith("\r\n\r\ntoken.thumbprint");
    assertThat(plain(HostCertificates.question("x")))
        .endsWith(HostCertificates.proof("swarm1", "x"));
    try (var socket = connect("a.test", "acme-tls/1")) {
      var parameters = socket.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("");
      // The certificate proves something to the CA only, so nobody trusts it.
      assertThatThrownBy(socket::startHandshake).hasMessageContaining("PKIX");
    }
  }

  /// A socket that keeps what follows its first message, to send it at once.
  private static final class HoldingSocket extends Socket {
    private final ByteArrayOutputStream held = new ByteArrayOutputStream();
    private boolean isBegun;

    HoldingSocket(int port) throws IOException {
      super(InetAddress.ofLiteral("127.0.0.1"), port);
      setSoTimeout((int) Await.LIMIT.toMillis());
    }

    @Override
    public OutputStream getOutputStream() throws IOException {
      var out = super.getOutputStream();
      return new OutputStream() {
        @Override
        public void write(int one) throws IOException {
          write(new byte[] {(byte) one}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int from, int length) throws IOException {
          (isBegun ? held : out).write(bytes, from, length);
          isBegun = true;
        }
      };
    }

    void release() throws IOException {
      super.getOutputStream().write(held.toByteArray());
    }
  }

  /// Resets connections in the first message of the handshake, before and in the response to it,
  /// and after a wrong last message.
  private void cut(int connections) throws Exception {
    var random = new Random(7);
    var client = trusting().createSSLEngine("a.test", 443);
    client.setUseClientMode(true);
    var parameters = client.getSSLParameters();
    parameters.setServerNames(List.of(new SNIHostName("a.test")));
    client.setSSLParameters(parameters);
    var hello = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
    client.wrap(ByteBuffer.allocate(0), hello);
    for (int i = 0; i < connections; i++) {
      try (var socket = Client.connect(tlsPort)) {
        socket.setSoLinger(true, 0);
        int length = Math.min(1 + random.nextInt(3 * hello.position()), hello.position());
        socket.getOutputStream().write(hello.array(), 0, length);
        if (length == hello.position() && random.nextBoolean()) {
          assertThat(socket.getInputStream().readNBytes(1 + random.nextInt(400))).isNotEmpty();
          socket.getOutputStream().write(new byte[] {23, 3, 3, 0, 40});
          socket.getOutputStream().write(new byte[random.nextInt(60)]);
        }
      }
    }
  }

  @Tag("slow")
  @Test
  void connections_that_are_cut_at_any_stage_leave_nothing_behind() throws Exception {
    certificates.replace("swarm1", List.of(certificate("a.test")));
    serve("a.test");
    cut(10_000); // until all code is compiled and the heap has its size
    var before = Use.now();

    cut(20_000);

    var after = Use.now();
    assertThat(after.files()).as("open files").isLessThanOrEqualTo(before.files() + 10);
    assertThat(after.nativeKb()).as("memory").isLessThan(before.nativeKb() + 20_000);
    ask(trusting());
  }

  /// What this process uses.
  ///
  /// @param nativeKb memory besides Java's heap
  private record Use(int files, long nativeKb) {
    static Use now() throws Exception {
      System.gc();
      Thread.sleep(3_000); // idle connections to tasks are closed after 2 s
      var status = Files.readString(Path.of("/proc/self/status"));
      var resident = Pattern.compile("VmRSS:\\s+([0-9]+)").matcher(status);
      assertThat(resident.find()).isTrue();
      try (var files = Files.list(Path.of("/proc/self/fd"))) {
        long heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getCommitted();
        return new Use((int) files.count(), Long.parseLong(resident.group(1)) - heap / 1024);
      }
    }
  }

  /// Serves `a.test` as systems do that BoringSSL is not there for.
  private void serveByJdk() throws Exception {
    serveByAnother(JdkTls::new, certificate("a.test"));
  }

  /// Serves `a.test` as another node does.
  private void serveByAnother(Supplier<TlsLibrary> library, Certificate certificate)
      throws Exception {
    var own = new HostCertificates(library);
    own.replace("swarm1", List.of(certificate));
    tlsPort = Client.freePort();
    var route = SampleRoutes.of(RouteLabels.route("a.test", "80"), "s1", "web", List.of(echo()));
    var ports = new HttpPorts(Client.freePort(), tlsPort);
    started(new LinuxDataPath(DataPathSettings.of("other", bug -> {}, own), new ListeningSockets()))
        .apply(new IngressTable(7, List.of(), ports, List.of(route), new TreeMap<>()));
  }

  @Test
  void a_client_resumes_its_session_at_every_node_with_the_same_certificate() throws Exception {
    var trust = new CountingTrust();
    var client = SSLContext.getInstance("TLSv1.3");
    client.init(null, new TrustManager[] {trust}, null);
    var certificate = certificate("a.test");
    certificates.replace("swarm1", List.of(certificate));
    serve("a.test");
    ask(client);

    serveByAnother(() -> boringTls(directory), certificate);
    ask(client);
    assertThat(trust.shown).as("certificates shown").isEqualTo(1);

    serveByAnother(() -> boringTls(directory), certificate("a.test"));
    ask(client);
    assertThat(trust.shown).as("certificates shown").isEqualTo(2);
  }

  private void ask(SSLContext client) throws Exception {
    try (var socket = connect(client, "a.test")) {
      assertThat(body(socket, "GET", "a.test", new byte[0])).asString(UTF_8).isEqualTo("https");
    }
  }

  /// A client's trust in all certificates. A server shows none when a session is resumed.
  private static final class CountingTrust extends X509ExtendedTrustManager {
    private int shown;

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) {
      shown++;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) {
      shown++;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {
      shown++;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }

  @Test
  void large_bodies_pass_without_boringssl() throws Exception {
    serveByJdk();
    var data = new byte[2 * 1024 * 1024];
    new Random(1).nextBytes(data);

    try (var socket = connect("a.test")) {
      assertThat(Arrays.mismatch(body(socket, "POST", "a.test", data), data)).isEqualTo(-1);
    }
  }

  @Test
  void a_request_may_arrive_with_the_end_of_the_handshake() throws Exception {
    serveByJdk();
    try (var below = new HoldingSocket(tlsPort);
        var socket =
            (SSLSocket) trusting().getSocketFactory().createSocket(below, "a.test", 443, true)) {
      socket.startHandshake();
      var request = "GET / HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(UTF_8));
      below.release();

      assertThat(socket.getInputStream().readAllBytes()).asString(UTF_8).endsWith("https");
    }
  }

  private String plain(String place) throws IOException {
    try (var socket = Client.connect(port)) {
      var request = "GET %s HTTP/1.1\r\nHost: a.test\r\nConnection: close\r\n\r\n".formatted(place);
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }
}
