package skep.ingress;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.TreeMap;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import skep.base.testing.Await;
import skep.ingress.DataPath.DataPathSettings;
import skep.ingress.linux.LinuxDataPath;
import skep.ingress.linux.ListeningSockets;
import skep.ingress.table.IngressTable;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.tls.HostCertificates;
import skep.model.RouteLabels;
import skep.model.TrustedProxies;

/// The health path for load balancers, over real sockets.
class HealthPathTest extends DataPathFixture {
  private static final String CHECK = "GET /.well-known/skep/health HTTP/1.0\r\n\r\n";
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  @TempDir private static Path directory;

  private RequestLog requests = new RequestLog();
  private int tlsPort;

  @Override
  DataPath open(DataPathSettings settings) {
    requests = settings.requests();
    return new LinuxDataPath(
        SampleSettings.withCertificates(settings, new HostCertificates(() -> boringTls(directory))),
        new ListeningSockets());
  }

  @BeforeEach
  void choosePort() throws IOException {
    tlsPort = Client.freePort();
  }

  private static HttpRoute route(String host, int taskPort) {
    var tasks = List.of(TcpTask.backend("t" + taskPort, taskPort));
    return SampleRoutes.of(RouteLabels.route(host, "80,tls=off"), "s1", "web", tasks);
  }

  private int application() throws IOException {
    var web =
        new LoopbackWeb(exchange -> {
          exchange.sendResponseHeaders(418, -1);
          exchange.close();
        });
    return started(web).port();
  }

  private void serve(List<String> drained, HttpRoute... routes) {
    var ports = new HttpPorts(port, tlsPort, TrustedProxies.NONE, drained);
    path.apply(new IngressTable(1, List.of(), ports, List.of(routes), new TreeMap<>()));
  }

  private String ask(String request) throws IOException {
    return ask(new Socket(LOOPBACK, port), request);
  }

  private static String ask(Socket opened, String request) throws IOException {
    try (var socket = opened) {
      socket.setSoTimeout((int) Await.LIMIT.toMillis());
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  private String get(String host, String target) throws IOException {
    return ask("GET %s HTTP/1.0\r\nHost: %s\r\n\r\n".formatted(target, host));
  }

  @Test
  void any_check_gets_a_response_and_none_is_counted() throws Exception {
    serve(List.of("other"), route("a.test", application()));
    var counters = path.routes();

    for (var method : List.of("GET", "HEAD", "OPTIONS")) {
      for (var host : List.of("", "Host: \r\n", "Host: 10.0.0.1:80\r\n", "Host: a.test\r\n")) {
        assertThat(
                ask(
                    "%s /.well-known/skep/health?a HTTP/1.1\r\n%sConnection: close\r\n\r\n"
                        .formatted(method, host)))
            .startsWith("HTTP/1.1 200");
      }
    }
    assertThat(requests.from(0, 0).requests()).isEmpty();
    assertThat(path.routes()).isEqualTo(counters);

    assertThat(get("a.test", "/health")).startsWith("HTTP/1.1 418");
    assertThat(ask("GET /health HTTP/1.1\r\n\r\n")).startsWith("HTTP/1.1 400");
  }

  @Test
  void a_drained_node_fails_the_check_and_still_serves() throws Exception {
    var route = route("a.test", application());
    serve(List.of("here"), route);
    assertThat(ask(CHECK)).startsWith("HTTP/1.1 503").contains("drained");
    assertThat(get("a.test", "/")).startsWith("HTTP/1.1 418");

    serve(List.of(), route);
    assertThat(ask(CHECK)).startsWith("HTTP/1.1 200");
  }

  @Test
  void a_node_fails_only_while_it_reaches_no_task_and_recovers_without_clients() throws Exception {
    int closed = Client.freePort();
    serve(List.of(), route("a.test", closed), route("b.test", application()));
    assertThat(get("a.test", "/")).startsWith("HTTP/1.1 502");
    assertThat(ask(CHECK)).startsWith("HTTP/1.1 200");

    serve(List.of(), route("a.test", closed));
    assertThat(ask(CHECK)).startsWith("HTTP/1.1 503").contains("reaches no task");

    started(new ServerSocket(closed, 50, LOOPBACK));
    long end = System.nanoTime() + Await.LIMIT.toNanos();
    while (!ask(CHECK).startsWith("HTTP/1.1 200")) {
      assertThat(end - System.nanoTime()).as("time left to recover").isPositive();
    }
  }

  @Test
  void a_node_whose_https_port_is_taken_fails_on_the_other() throws Exception {
    started(new ServerSocket(tlsPort));
    serve(List.of(), SampleRoutes.of(RouteLabels.route("a.test", "80"), "s1", "web", List.of()));

    assertThat(ask(CHECK)).startsWith("HTTP/1.1 503").contains("cannot open");
  }

  @Test
  void the_check_works_over_tls_with_a_foreign_name_or_none() throws Exception {
    serve(List.of(), SampleRoutes.of(RouteLabels.route("a.test", "80"), "s1", "web", List.of()));
    var context = SSLContext.getInstance("TLS");
    context.init(null, new TrustManager[] {new BalancerTrust()}, null);

    for (var name : List.of("", "node7.internal")) {
      var socket = (SSLSocket) context.getSocketFactory().createSocket(LOOPBACK, tlsPort);
      var parameters = socket.getSSLParameters();
      parameters.setServerNames(name.isEmpty() ? List.of() : List.of(new SNIHostName(name)));
      socket.setSSLParameters(parameters);
      assertThat(ask(socket, CHECK)).startsWith("HTTP/1.1 200");
    }
  }

  /// Balancers do not verify the certificate of a check. It must not reveal a route's name.
  private static final class BalancerTrust implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {
      assertThat(chain[0].getSubjectX500Principal().getName()).contains("skep.invalid");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }

  @Test
  void repeated_checks_are_noticed() throws Exception {
    serve(List.of(), route("a.test", application()));
    for (int i = 0; i < 3; i++) {
      get("a.test", "/");
      assertThat(path.healthCheckSeconds()).isEmpty();
      ask(CHECK);
    }

    assertThat(path.healthCheckSeconds()).isPresent();
  }
}
