package skep.acme;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import skep.acme.NameProbe.NameResult;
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
                "DNS of app.test leads to 127.0.0.1, which is no node of this swarm"));
  }

  @Test
  void an_address_that_never_responds_does_not() throws Exception {
    InetSocketAddress address;
    try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      address = new InetSocketAddress(silent.getInetAddress(), silent.getLocalPort());
      assertThat(check(address, nodeOf("ours"))).isEqualTo(new NameResult.Ours());
    }
    assertThat(check(address)).isInstanceOf(NameResult.Silent.class);
  }

  private static NameResult check(InetSocketAddress... addresses) throws InterruptedException {
    return new HostCheck(new SecureRandom()).askAll(List.of(addresses), "app.test", "ours");
  }

  private InetSocketAddress nodeOf(String swarmId) throws IOException {
    var certificates = HostCertificates.none();
    certificates.replace(swarmId, List.of());
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          var body = certificates.answer(exchange.getRequestURI().getPath()).orElseThrow();
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().write(body.getBytes(US_ASCII));
          exchange.close();
        });
    server.start();
    servers.add(server);
    return server.getAddress();
  }
}
