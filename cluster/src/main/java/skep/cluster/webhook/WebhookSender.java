package skep.cluster.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import skep.base.outgoing.OutgoingHttp;
import skep.base.outgoing.RetryAfter;
import skep.cluster.manager.jobs.Notifier.Delivery;
import skep.cluster.manager.jobs.Notifier.NoticeSender;
import skep.core.notices.WebhookKind;
import skep.model.Webhook.Notice;
import skep.text.Failures;

/// Sends a notice as JSON in a POST request. Any status from 200 to 299 means that it has arrived.
/// Problems never contain the address, which is a secret.
public final class WebhookSender implements NoticeSender {
  private final Duration timeout;

  /// @param timeout for one request, until the end of its response
  public WebhookSender(Duration timeout) {
    this.timeout = timeout;
  }

  @Override
  public CompletableFuture<Delivery> send(String url, Notice notice) {
    var result = new CompletableFuture<Delivery>();
    Thread.ofVirtual()
        .name("skep-webhook")
        .start(() -> {
          try {
            result.complete(post(URI.create(url), notice));
          } finally {
            result.complete(new Delivery("the sender has failed"));
          }
        });
    return result;
  }

  /// Each notice gets a new connection, because a receiver may close one that is kept alive.
  private Delivery post(URI url, Notice notice) {
    try (var http = new OutgoingHttp(System.getenv(), timeout)) {
      var response = http.send(request(url, notice), BodyHandlers.discarding());
      int status = response.statusCode();
      if (status / 100 == 2) {
        return new Delivery("");
      }
      return new Delivery(
          "it answers with status " + status,
          status / 100 == 4 && status != 408 && status != 429,
          RetryAfter.of(response.headers()).orElse(Duration.ZERO));
    } catch (IOException e) {
      return new Delivery(Failures.message(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Delivery("interrupted");
    }
  }

  private static HttpRequest request(URI url, Notice notice) {
    var request =
        HttpRequest.newBuilder(url)
            .header("Content-Type", "application/json")
            .POST(
                BodyPublishers.ofString(NoticePayload.of(WebhookKind.of(url.toString()), notice)));
    if (url.getUserInfo() != null) {
      var login = Base64.getEncoder().encodeToString(url.getUserInfo().getBytes(UTF_8));
      request.header("Authorization", "Basic " + login);
    }
    return request.build();
  }
}
