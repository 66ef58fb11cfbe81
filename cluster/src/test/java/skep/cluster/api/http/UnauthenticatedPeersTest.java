package skep.cluster.api.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import skep.base.testing.Await;
import skep.cluster.api.SampleSwarm;
import skep.cluster.ca.SwarmTls;
import skep.model.Limits;
import skep.model.Node.NodeRole;

/// What hosts that show no certificate can do to the swarm port.
@Timeout(60)
class UnauthenticatedPeersTest {

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final List<HttpClient> clients = new ArrayList<>();
  private NodePair pair;
  private HttpClient outsider;

  @BeforeEach
  void serve() throws Exception {
    pair = new NodePair();
    outsider = client(outsiderTls());
  }

  @AfterEach
  void stop() {
    // The server would wait a second for their idle connections.
    clients.forEach(HttpClient::shutdownNow);
    pair.close();
    threads.shutdownNow();
  }

  private SSLContext outsiderTls() {
    return SwarmTls.trusting(pair.ca.certificate(), NodePair.CLOCK);
  }

  private HttpClient client(SSLContext tls) {
    var client =
        HttpClient.newBuilder()
            .sslContext(tls)
            .version(HttpClient.Version.HTTP_1_1)
            .executor(threads)
            .connectTimeout(Await.LIMIT)
            .build();
    clients.add(client);
    return client;
  }

  private HttpResponse<String> join(HttpClient client, String body, String... headers)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("https://" + pair.address() + "/ca/join"))
            .POST(BodyPublishers.ofString(body));
    if (headers.length > 0) {
      request.headers(headers);
    }
    return client.send(request.build(), BodyHandlers.ofString());
  }

  private static List<String> badRequests() {
    return List.of(
        "",
        "{\"Token\":null}",
        "{\"Token\":\"\\ud800\",\"CSR\":\"\",\"AdvertiseAddr\":\"\"}",
        "{\"x\":" + "[".repeat(4000) + "]".repeat(4000) + "}",
        "[".repeat(Limits.STRANGER_BODY_BYTES_MAX + 1));
  }

  @ParameterizedTest
  @MethodSource("badRequests")
  void a_bad_request_to_join_gets_one_line_and_counts_as_a_failed_attempt(String body)
      throws Exception {
    for (int i = 0; i < 10; i++) {
      var response = join(outsider, body);

      assertThat(response.statusCode()).isIn(400, 413);
      assertThat(response.body()).startsWith("{\"message\":\"").hasSizeLessThan(200);
    }
    assertThat(join(outsider, body).statusCode()).isEqualTo(429);
  }

  /// A follower hands requests on to the leader, under its own certificate and address.
  @Test
  void wrong_tokens_sent_through_another_manager_count_for_who_sent_them() throws Exception {
    var follower =
        client(
            new SwarmTls(pair.identity(pair.ca, "n2", NodeRole.MANAGER), _ -> false, NodePair.CLOCK)
                .mutual(Set.of(NodeRole.MANAGER)));
    var wrong = "{\"Token\":\"bad\"}";
    for (int i = 0; i < 10; i++) {
      assertThat(join(follower, wrong, AdmissionHandler.CLIENT, "10.0.0.66").statusCode())
          .isEqualTo(400);
    }

    assertThat(join(follower, wrong, AdmissionHandler.CLIENT, "10.0.0.66").statusCode())
        .isEqualTo(429);
    assertThat(join(follower, "{\"Token\":\"good\"}", AdmissionHandler.CLIENT, "10.0.0.7"))
        .extracting(HttpResponse::statusCode)
        .isEqualTo(200);
    assertThat(join(outsider, "{\"Token\":\"good\"}").statusCode()).isEqualTo(200);
  }

  @Test
  void an_unauthenticated_peer_cannot_blame_another_address() throws Exception {
    for (int i = 0; i < 10; i++) {
      join(outsider, "{}", AdmissionHandler.CLIENT, "10.0.0." + i);
    }

    assertThat(join(outsider, "{}", AdmissionHandler.CLIENT, "10.0.0.99").statusCode())
        .isEqualTo(429);
  }

  /// Otherwise the client's next request goes to a connection that closes.
  @Test
  void a_refusal_before_the_body_arrives_says_that_the_connection_closes() throws Exception {
    for (int i = 0; i < 10; i++) {
      assertThat(join(outsider, "{}").headers().map()).doesNotContainKey("Connection");
    }

    try (var socket =
        outsiderTls()
            .getSocketFactory()
            .createSocket(InetAddress.getLoopbackAddress(), pair.port())) {
      var head = "POST /ca/join HTTP/1.1\r\nHost: n1\r\nContent-Length: 2\r\n\r\n";
      socket.getOutputStream().write(head.getBytes(US_ASCII));

      assertThat(new String(socket.getInputStream().readAllBytes(), US_ASCII))
          .startsWith("HTTP/1.1 429 ")
          .containsOnlyOnce("Connection: close\r\n");
    }
  }

  private static boolean isOpen(Socket socket) {
    try {
      socket.setSoTimeout(1);
      return socket.getInputStream().read() >= 0;
    } catch (SocketTimeoutException e) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  void silent_connections_are_limited_and_keep_no_node_out() throws Exception {
    var silent = new ArrayList<Socket>();
    try {
      for (int i = 0; i < Limits.STRANGERS_PER_ADDRESS_MAX + 20; i++) {
        silent.add(new Socket(InetAddress.getLoopbackAddress(), pair.port()));
      }
      while (silent.stream().filter(UnauthenticatedPeersTest::isOpen).count()
          > Limits.STRANGERS_PER_ADDRESS_MAX) {
        Thread.sleep(10);
      }

      // Each has had its time after two seconds, and makes room.
      var request = SampleSwarm.request("GET", "/nodes", "");
      try (var member = new ForwardClient(pair.workerTls("w1")::forManagers)) {
        int status = 0;
        while (status != 200) {
          status =
              member
                  .call(pair.address(), request, Duration.ofSeconds(4))
                  .handle((response, failure) -> failure == null ? response.status() : 0)
                  .get();
        }
      }
    } finally {
      for (var socket : silent) {
        socket.close();
      }
    }
  }
}
