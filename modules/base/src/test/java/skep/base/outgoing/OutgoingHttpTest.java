package skep.base.outgoing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OutgoingHttpTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private static HttpsServer server;
  private static String certificate;

  private final Map<String, String> environment = new HashMap<>();

  /// The server responds with the names of the request's headers.
  @BeforeAll
  static void serve(@TempDir Path directory) throws Exception {
    var command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/keytool"));
    command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-groupname", "secp256r1"));
    command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-dname", "CN=test", "-alias", "test"));
    command.addAll(List.of("-ext", "san=dns:localhost,dns:ca.test"));
    command.addAll(List.of("-keystore", "keys", "-storepass", "password"));
    assertThat(new ProcessBuilder(command).directory(directory.toFile()).start().waitFor())
        .isZero();
    var store = KeyStore.getInstance(directory.resolve("keys").toFile(), "password".toCharArray());
    certificate = pem(store.getCertificate("test").getEncoded());
    var keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(store, "password".toCharArray());
    var tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    server = HttpsServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    server.createContext(
        "/",
        exchange -> {
          var names = exchange.getRequestHeaders().keySet().toString().getBytes(UTF_8);
          exchange.sendResponseHeaders(200, names.length);
          exchange.getResponseBody().write(names);
          exchange.close();
        });
    server.start();
  }

  @AfterAll
  static void stop() {
    server.stop(0);
  }

  @Test
  void a_root_added_to_the_bundle_is_trusted_without_a_restart(@TempDir Path directory)
      throws Exception {
    var malformed = "# Főtanúsítvány\n" + pem(new byte[] {1, 2, 3});
    var bundle = Files.writeString(directory.resolve("bundle"), malformed);
    environment.put("SSL_CERT_FILE", bundle.toString());
    assertThatIOException()
        .isThrownBy(() -> get("localhost", ""))
        .withMessageStartingWith("its TLS certificate is not signed by a trusted CA");

    Files.writeString(bundle, malformed + certificate);
    assertThat(get("localhost", "")).contains("Host");

    var otherCa = pem(TrustedRoots.ofRuntime().getFirst().getEncoded());
    assertThatIOException()
        .isThrownBy(() -> get("localhost", otherCa))
        .withMessage("its TLS certificate is not signed by the configured CA");
  }

  @Test
  void a_process_can_refuse_all_requests_for_a_while() throws Exception {
    OutgoingHttp.refuseAll("this is a demo");
    try {
      assertThatIOException()
          .isThrownBy(() -> get("localhost", certificate))
          .withMessage("this is a demo");
    } finally {
      OutgoingHttp.allowAll();
    }
    assertThat(get("localhost", certificate)).contains("Host");
  }

  @Test
  void the_host_name_is_verified() {
    assertThatIOException()
        .isThrownBy(() -> get("127.0.0.1", certificate))
        .withMessageStartingWith("No subject alternative names matching");
  }

  @Test
  void credentials_go_to_the_proxy_and_not_to_the_server() throws Exception {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor();
        var proxy = new ServerSocket(0, 1, LOOPBACK)) {
      var address = "localhost:" + proxy.getLocalPort();
      environment.put("HTTPS_PROXY", "http://ann:pw@" + address);
      var requestLine = threads.submit(() -> tunnel(proxy));
      assertThat(get("ca.test", certificate)).contains("Host").doesNotContain("Proxy");
      assertThat(requestLine.get()).startsWith("CONNECT ca.test:");

      environment.put("HTTPS_PROXY", "http://ann:wrong@" + address);
      var _ = threads.submit(() -> tunnel(proxy));
      assertThatIOException()
          .isThrownBy(() -> get("ca.test", certificate))
          .withMessage("proxy %s requires a valid user name and password (status 407)", address);
    }
    assertThatIOException()
        .isThrownBy(() -> get("ca.test", certificate))
        .withMessageMatching("proxy localhost:\\d+: nothing answers at its address");
  }

  /// Serves one CONNECT request and returns its first line.
  private static String tunnel(ServerSocket proxy) throws IOException {
    try (var client = proxy.accept();
        var target = new Socket(LOOPBACK, server.getAddress().getPort())) {
      var reader = new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8));
      var head = reader.lines().takeWhile(line -> !line.isEmpty()).toList();
      int status = head.contains("Proxy-Authorization: Basic YW5uOnB3") ? 200 : 407;
      client
          .getOutputStream()
          .write(("HTTP/1.1 " + status + " X\r\nContent-Length: 0\r\n\r\n").getBytes(UTF_8));
      Thread.startVirtualThread(() -> copy(target, client));
      copy(client, target);
      return head.getFirst();
    }
  }

  private static void copy(Socket from, Socket to) {
    try {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException _) {
      // One end has closed the tunnel.
    }
  }

  private String get(String host, String caPem) throws IOException, InterruptedException {
    var url = URI.create("https://%s:%d/".formatted(host, server.getAddress().getPort()));
    try (var http = new OutgoingHttp(environment, Duration.ofMinutes(1), caPem)) {
      return http.send(HttpRequest.newBuilder(url).build(), BodyHandlers.ofString()).body();
    }
  }

  private static String pem(byte[] der) {
    return "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n"
        .formatted(Base64.getMimeEncoder().encodeToString(der));
  }
}
