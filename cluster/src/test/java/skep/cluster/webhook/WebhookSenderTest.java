package skep.cluster.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Await;
import skep.cluster.manager.jobs.Notifier.Delivery;
import skep.model.Webhook.Notice;

class WebhookSenderTest {
  private final List<String> got = new CopyOnWriteArrayList<>();
  private HttpServer server;
  private int responsesBeforeFailure = Integer.MAX_VALUE;

  @BeforeEach
  void listen() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          var login = exchange.getRequestHeaders().getFirst("Authorization");
          var body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
          got.add((login == null ? "" : login + " ") + exchange.getRequestURI() + " " + body);
          exchange.sendResponseHeaders(got.size() > responsesBeforeFailure ? 500 : 200, -1);
          exchange.close();
        });
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private static Notice notice(String id) {
    return new Notice(
        "service web fails", id, Instant.EPOCH, "c1", "failing", "service", "s1", "web");
  }

  private static Delivery send(String url, Duration timeout) throws Exception {
    return new WebhookSender(timeout)
        .send(url, notice("1"))
        .get(Await.LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  private String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  @Test
  void a_notice_arrives_as_json_with_a_text() throws Exception {
    assertThat(send(url() + "/hook?token=x", Await.LIMIT)).isEqualTo(new Delivery(""));

    assertThat(got).hasSize(1);
    assertThat(got.getFirst())
        .isEqualTo(
            """
            /hook?token=x {"text":"service web fails","id":"1","time":"1970-01-01T00:00:00Z",\
            "swarm":"c1","event":"failing","kind":"service","object":"s1","name":"web"}\
            """);
  }

  @Test
  void discord_gets_content_without_mentions_unless_its_url_asks_for_slacks_format()
      throws Exception {
    var discord = url() + "/api/webhooks/123456789012345678/a-b_c";
    send(discord + "?thread_id=1", Await.LIMIT);
    send(discord + "/slack", Await.LIMIT);

    assertThat(got.getFirst())
        .endsWith(" {\"content\":\"service web fails\",\"allowed_mentions\":{\"parse\":[]}}");
    assertThat(got.getLast()).contains("{\"text\":\"service web fails\"");
  }

  @Test
  void teams_gets_an_adaptive_card_beside_the_fields() throws Exception {
    send(url() + "/powerautomate/automations/direct/workflows/1/triggers/manual", Await.LIMIT);

    assertThat(got.getFirst())
        .endsWith(
            """
            "name":"web","type":"message","attachments":[{\
            "contentType":"application/vnd.microsoft.card.adaptive",\
            "content":{"type":"AdaptiveCard","version":"1.2",\
            "body":[{"type":"TextBlock","text":"service web fails","wrap":true}]}}]}\
            """);
  }

  @Test
  void a_receiver_that_serves_one_request_a_connection_gets_every_notice() throws Exception {
    var sender = new WebhookSender(Await.LIMIT);
    try (var receiver = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      receiver.setSoTimeout((int) Await.LIMIT.toMillis());
      for (var id : List.of("1", "2")) {
        var delivery = sender.send("http://127.0.0.1:" + receiver.getLocalPort(), notice(id));
        try (var client = receiver.accept()) {
          while (client.getInputStream().read() != '}') {
            // The body ends the request.
          }
          client.getOutputStream().write("HTTP/1.1 204 OK\r\n\r\n".getBytes(UTF_8));
          assertThat(delivery.get().problem()).isEmpty();
        }
      }
    }
  }

  @Test
  void a_user_name_in_the_address_logs_in() throws Exception {
    send(url().replace("http://", "http://ann:pw@"), Await.LIMIT);

    assertThat(got.getFirst()).startsWith("Basic YW5uOnB3 / ");
  }

  @Test
  void what_a_receiver_refuses_has_not_arrived() throws Exception {
    responsesBeforeFailure = 0;

    assertThat(send(url(), Await.LIMIT)).isEqualTo(new Delivery("it answers with status 500"));
  }

  @Test
  void a_receiver_that_never_answers_is_given_up() throws Exception {
    try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThat(send("http://127.0.0.1:" + silent.getLocalPort(), Duration.ofSeconds(1)))
          .isEqualTo(new Delivery("no answer within 1 s"));
    }
  }

  @Test
  void a_receiver_that_is_not_there_is_a_problem_in_plain_words() throws Exception {
    server.stop(0);

    assertThat(send(url(), Await.LIMIT).problem()).isEqualTo("nothing answers at its address");
    assertThat(send("http://nobody.invalid/secret", Await.LIMIT).problem())
        .isEqualTo("no address is known for its host");
  }

  @ParameterizedTest
  @CsvSource({"400, soon, true, 0", "408, -1, false, 0", "429, 30, false, 30", "503, 7, false, 7"})
  void a_rejection_is_distinguished_from_a_request_to_wait(
      int status, String retryAfter, boolean isRejected, int seconds) throws Exception {
    var delivery = sendTo(status, retryAfter);
    assertThat(delivery.isRejected()).isEqualTo(isRejected);
    assertThat(delivery.retryAfter()).hasSeconds(seconds);
  }

  @Test
  void retry_after_may_be_a_date() throws Exception {
    var date = Instant.now().plusSeconds(600).atOffset(ZoneOffset.UTC);
    assertThat(sendTo(429, DateTimeFormatter.RFC_1123_DATE_TIME.format(date)).retryAfter())
        .isBetween(Duration.ofMinutes(8), Duration.ofMinutes(10));
  }

  @Test
  void no_upgrade_to_h2c_is_offered() throws Exception {
    sendTo(200, "0");
    assertThat(got).contains("Content-type").doesNotContain("Upgrade");
  }

  /// Records the names of the request headers.
  private Delivery sendTo(int status, String retryAfter) throws Exception {
    server.createContext(
        "/fixed",
        exchange -> {
          got.addAll(exchange.getRequestHeaders().keySet());
          exchange.getResponseHeaders().set("Retry-After", retryAfter);
          exchange.sendResponseHeaders(status, -1);
          exchange.close();
        });
    return send(url() + "/fixed", Await.LIMIT);
  }

  @Test
  void only_slack_gets_its_control_characters_escaped() throws Exception {
    var notice =
        new Notice("<!channel> a&b", "1", Instant.EPOCH, "c1", "failing", "service", "s1", "web");
    for (var path : List.of("/services/T01/B02/token", "/hook")) {
      new WebhookSender(Await.LIMIT)
          .send(url() + path, notice)
          .get(Await.LIMIT_SECONDS, TimeUnit.SECONDS);
    }

    assertThat(got.getFirst()).contains("{\"text\":\"&lt;!channel&gt; a&amp;b\",\"id\":\"1\"");
    assertThat(got.getLast()).contains("{\"text\":\"<!channel> a&b\"");
  }
}
