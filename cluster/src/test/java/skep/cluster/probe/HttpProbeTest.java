package skep.cluster.probe;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Await;
import skep.core.urls.ProbeReply;
import skep.core.urls.ProbeRequest;
import skep.core.urls.ProbeRequest.ProbeProtocol;
import skep.model.RouteLabels;

final class HttpProbeTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final Duration TIMEOUT = Await.LIMIT;

  private final List<String> requests = new CopyOnWriteArrayList<>();

  /// Asks a server that answers each connection with `response` and closes it.
  private ProbeReply ask(ServerSocket server, String response, ProbeProtocol protocol)
      throws IOException {
    try (server) {
      Thread.startVirtualThread(() -> {
        while (!server.isClosed()) {
          try (var client = server.accept()) {
            var buffer = new byte[8192];
            int length = Math.max(0, client.getInputStream().read(buffer));
            requests.add(new String(buffer, 0, length, ISO_8859_1));
            client.getOutputStream().write(response.getBytes(ISO_8859_1));
          } catch (IOException _) {
            // The client spoke another protocol, or the test is over.
          }
        }
      });
      return HttpProbe.ask(
          dialer(server),
          new ProbeRequest(
              "shop.test:81", "", "/app", "https", protocol, ProbeRequest.PathKind.URL),
          TIMEOUT);
    }
  }

  private static HttpProbe.Dialer dialer(ServerSocket server) {
    return () -> new Socket(LOOPBACK, server.getLocalPort());
  }

  private static ServerSocket plain() throws IOException {
    return new ServerSocket(0, 0, LOOPBACK);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          shop.test     | 80         | https://shop.test/       | true
          shop.test     | 80         | https://SHOP.test:443    | true
          shop.test     | 80         | /                        | true
          shop.test     | 80         | //shop.test/#top         | true
          shop.test     | 80         | http://shop.test/        | false
          shop.test     | 80,tls=off | https://shop.test/       | false
          shop.test     | 80,tls=off | http://shop.test/        | true
          shop.test     | 80         | https://shop.test/?l=en  | false
          shop.test     | 80         | https://shop.test:8443/  | false
          shop.test     | 80         | https://www.shop.test/   | false
          shop.test     | 80         | /login                   | false
          shop.test     | 80         | not a URL                | false
          shop.test     | 80         | mailto:ann@shop.test     | false
          my_shop.test  | 80         | https://my_shop.test:443 | true
          my_shop.test  | 80         | https://w.my_shop.test/  | false
          shop.test/app | 80         | /app/                    | false
          shop.test/app | 80         | https://shop.test/app    | true
          shop.test/app | 80,strip   | /                        | false
          shop.test/app | 80,strip   | https://shop.test/app/   | true
          """)
  void a_redirect_repeats_only_the_same_public_url(
      String route, String options, String location, boolean repeats) {
    var labels = new TreeMap<>(Map.of("skep.route." + route, options));
    var spec = RouteLabels.read(labels, new TreeMap<>()).routes().getFirst();

    assertThat(HttpProbe.repeats(ProbeRequest.of(spec, labels), location, false))
        .isEqualTo(repeats);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          301 | Location: https://shop.test:81/app                    | false
          308 | Server: a;location:/app                               | false
          302 | Location: https://shop.test:81/app;Set-Cookie: seen=1 | true
          302 | set-cookie: seen=1;Location: /app                     | true
          301 | Location: http://shop.test:81/app                     | true
          301 | Content-Location: /app                                | true
          302 | Server: a;;Location: /app                             | true
          201 | Location: /app                                        | true
          """)
  void a_redirect_to_the_same_url_without_a_cookie_is_not_good(
      int status, String headers, boolean isGood) throws IOException {
    var response = "HTTP/1.1 %d Moved;%s;;".formatted(status, headers).replace(";", "\r\n");

    var reply = ask(plain(), response, ProbeProtocol.PLAIN);

    assertThat(reply.isGood()).isEqualTo(isGood);
    assertThat(reply.text().equals("it redirects to itself")).isEqualTo(!isGood);
    assertThat(reply.hint(80).contains("X-Forwarded-Proto")).isEqualTo(!isGood);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          HTTP/1.1 200 OK          | PLAIN          | Status[code=200, isTls=false, isGood=true, subject=it]
          HTTP/1.0 503 Unavailable | PROBABLY_PLAIN | Status[code=503, isTls=false, isGood=false, subject=it]
          HTTP/1.1 400 Bad Request | PROBABLY_PLAIN | Status[code=400, isTls=false, isGood=true, subject=it]
          HTTP/1.1 302 Found       | PROBABLY_TLS   | Status[code=302, isTls=false, isGood=true, subject=it]
          HTTP/1.1 400 Bad Request | PROBABLY_TLS   | Closed[]
          220 mail.test ESMTP      | PROBABLY_PLAIN | NotHttp[]
          HELLO from a queue       | PROBABLY_PLAIN | NotHttp[]
          ''                       | PROBABLY_PLAIN | Closed[]
          HTTP/1.1 505 No          | HTTP2          | NotHttp[]
          """)
  void a_reply_is_told_from_its_first_bytes(String response, ProbeProtocol protocol, String reply)
      throws IOException {
    assertThat(ask(plain(), response, protocol)).hasToString(reply);
  }

  @Test
  void the_request_is_the_one_that_a_proxy_would_send() throws IOException {
    assertThat(ask(plain(), "HTTP/1.1 404 No", ProbeProtocol.PLAIN).isGood()).isTrue();
    assertThat(requests)
        .singleElement()
        .asString()
        .startsWith("GET /app HTTP/1.1\r\nHost: shop.test:81\r\nX-Forwarded-Proto: https\r\n");
    assertThat(ask(plain(), "\0\0\0\4\0\0\0\0\0", ProbeProtocol.HTTP2).isGood()).isTrue();
  }

  @Test
  void silence_ends_and_a_refusal_is_not_a_reply() throws IOException {
    var request =
        new ProbeRequest("a", "", "/", "", ProbeProtocol.PROBABLY_PLAIN, ProbeRequest.PathKind.URL);
    try (var server = plain()) {
      assertThat(HttpProbe.ask(dialer(server), request, Duration.ofMillis(50)))
          .isEqualTo(new ProbeReply.Silent());
    }
    HttpProbe.Dialer refused =
        () -> {
          throw new IOException("refused");
        };
    assertThat(HttpProbe.ask(refused, request, TIMEOUT))
        .isEqualTo(new ProbeReply.NoConnection("refused"));
  }

  @Test
  void tls_is_found_on_any_port_and_is_not_taken_for_https(@TempDir Path directory)
      throws Exception {
    var store = directory.resolve("store.p12");
    var keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
    var process =
        new ProcessBuilder(
                keytool,
                "-J-XX:TieredStopAtLevel=1",
                "-genkeypair",
                "-groupname",
                "secp256r1",
                "-keyalg",
                "EC",
                "-dname",
                "CN=other",
                "-storepass",
                "secret",
                "-keystore",
                store.toString())
            .start();
    assertThat(process.waitFor()).isZero();
    var keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(KeyStore.getInstance(store.toFile(), "secret".toCharArray()), "secret".toCharArray());
    var tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    var servers = tls.getServerSocketFactory();

    for (var protocol : List.of(ProbeProtocol.PROBABLY_PLAIN, ProbeProtocol.PROBABLY_TLS)) {
      assertThat(ask(servers.createServerSocket(0, 0, LOOPBACK), "HTTP/1.1 200 OK", protocol))
          .isEqualTo(new ProbeReply.Status(200, true));
      assertThat(ask(servers.createServerSocket(0, 0, LOOPBACK), "* OK IMAP", protocol))
          .isNotInstanceOf(ProbeReply.Status.class);
    }
  }
}
