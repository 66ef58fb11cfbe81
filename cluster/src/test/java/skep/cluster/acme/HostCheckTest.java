package skep.cluster.acme;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.Filter;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Await;
import skep.cluster.acme.NameProbe.NameResult;
import skep.ingress.ca.WebKey;
import skep.ingress.jdktls.JdkTls;
import skep.ingress.table.IngressTable.HttpPorts;
import skep.ingress.tls.HostCertificates;

class HostCheckTest {
  private final List<HttpServer> servers = new ArrayList<>();

  @AfterEach
  void stop() {
    servers.forEach(server -> server.stop(0));
  }

  @Test
  void a_foreign_server_at_any_address_fails_the_check() throws Exception {
    assertThat(check(nodeOf("ours"), nodeOf("other")))
        .isEqualTo(
            new NameResult.Elsewhere(
                "DNS of app.test leads to 127.0.0.1, which is not a node of this swarm"));
  }

  @Test
  void an_address_that_never_responds_is_given_up() throws Exception {
    try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var impatient = new HostCheck(new SecureRandom(), HttpPorts.DEFAULT, Duration.ofMillis(100));

      assertThat(impatient.askAll(List.of(addressOf(silent)), "app.test", "ours"))
          .isInstanceOf(NameResult.Silent.class);
    }
  }

  /// The first address hangs until the second one is asked, and then closes its port.
  @Test
  void a_silent_address_holds_up_no_other_and_is_named() throws Exception {
    try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      var ours =
          serve(server, "ours", Filter.beforeHandler("ends the silence", _ -> close(silent)));

      assertThat(check(addressOf(silent), ours))
          .isEqualTo(
              new NameResult.Partly(
                  "DNS of app.test also leads to 127.0.0.1, where the leader gets no response"));
    }
  }

  private static InetSocketAddress addressOf(ServerSocket socket) {
    return new InetSocketAddress(socket.getInetAddress(), socket.getLocalPort());
  }

  private static void close(ServerSocket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "https://app.test%s, true",
    "https://app.test:443%s, true",
    "https://app.test/, false",
    "https://app.test:8443%s, false",
    "http://app.test%s, false",
    "ftp://app.test%s, false"
  })
  void a_redirect_is_followed_like_a_ca_does(String location, boolean isOurs) throws Exception {
    var front = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    front.createContext(
        "/",
        exchange -> {
          exchange
              .getResponseHeaders()
              .add("Location", location.replace("%s", exchange.getRequestURI().getPath()));
          exchange.sendResponseHeaders(301, -1);
          exchange.close();
        });
    front.start();
    servers.add(front);
    var ports = new HttpPorts(front.getAddress().getPort(), serve(httpsServer(), "ours").getPort());

    var result =
        new HostCheck(new SecureRandom(), ports, Await.LIMIT)
            .askAll(List.of(front.getAddress()), "app.test", "ours");

    assertThat(result).isInstanceOf(isOurs ? NameResult.Ours.class : NameResult.Elsewhere.class);
  }

  /// With a certificate that nobody trusts.
  private static HttpsServer httpsServer() throws Exception {
    var keys = new WebKey(new SecureRandom());
    var issued = keys.issue(keys.createCa("x", Instant.now()), "other.test", Instant.now());
    var chain =
        CertificateFactory.getInstance("X.509")
            .generateCertificates(new ByteArrayInputStream(issued.chainPem().getBytes(US_ASCII)));
    var store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setKeyEntry(
        "key",
        keys.pair(issued.keyPem()).getPrivate(),
        new char[0],
        chain.toArray(Certificate[]::new));
    var managers = KeyManagerFactory.getInstance("SunX509");
    managers.init(store, new char[0]);
    var context = SSLContext.getInstance("TLS");
    context.init(managers.getKeyManagers(), null, null);
    var server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(context));
    return server;
  }

  private static NameResult check(InetSocketAddress... addresses) throws InterruptedException {
    return new HostCheck(new SecureRandom(), HttpPorts.DEFAULT, Await.LIMIT)
        .askAll(List.of(addresses), "app.test", "ours");
  }

  private InetSocketAddress nodeOf(String swarmId) throws IOException {
    return serve(
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0), swarmId);
  }

  private InetSocketAddress serve(HttpServer server, String swarmId, Filter... filters) {
    var certificates = new HostCertificates(JdkTls::new);
    certificates.replace(swarmId, List.of());
    var context =
        server.createContext(
            "/",
            exchange -> {
              var body = certificates.answer(exchange.getRequestURI().getPath()).orElseThrow();
              exchange.sendResponseHeaders(200, 0);
              exchange.getResponseBody().write(body.getBytes(US_ASCII));
              exchange.close();
            });
    context.getFilters().addAll(List.of(filters));
    server.start();
    servers.add(server);
    return server.getAddress();
  }
}
