package skep.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.base.Failures;
import skep.manager.jobs.Notifier.Delivery;
import skep.manager.jobs.Notifier.NoticeSender;
import skep.model.ModelJson;
import skep.model.Webhook.Notice;
import skep.outgoing.OutgoingHttp;
import skep.outgoing.RetryAfter;

/// Sends each notice as JSON in a POST request. Any status from 200 to 299 means that it has
/// arrived. Problems never contain the address, which is a secret.
public final class WebhookSender implements NoticeSender {
  private final Duration timeout;

  /// @param timeout for one request, until the end of its response
  public WebhookSender(Duration timeout) {
    this.timeout = timeout;
  }

  @Override
  public CompletableFuture<Delivery> send(String url, List<Notice> notices) {
    var result = new CompletableFuture<Delivery>();
    Thread.ofVirtual()
        .name("skep-webhook")
        .start(
            () -> {
              try {
                result.complete(sendAll(URI.create(url), notices));
              } finally {
                result.complete(new Delivery(List.of(), "the sender has failed"));
              }
            });
    return result;
  }

  /// Stops at the first problem, so that notices arrive in order.
  private Delivery sendAll(URI url, List<Notice> notices) {
    var received = new ArrayList<String>();
    try (var http = new OutgoingHttp(System.getenv(), timeout)) {
      for (var notice : notices) {
        var response = http.send(request(url, notice), BodyHandlers.discarding());
        int status = response.statusCode();
        if (status < 200 || status > 299) {
          boolean isRejected = status / 100 == 4 && status != 408 && status != 429;
          return new Delivery(
              received,
              "it answers with status " + status,
              isRejected ? Optional.of(notice.id()) : Optional.empty(),
              RetryAfter.of(response.headers()).orElse(Duration.ZERO));
        }
        received.add(notice.id());
      }
      return new Delivery(received, "");
    } catch (IOException e) {
      return new Delivery(received, Failures.message(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Delivery(received, "interrupted");
    }
  }

  private static HttpRequest request(URI url, Notice notice) {
    var request =
        HttpRequest.newBuilder(url)
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(ModelJson.write(notice)));
    if (url.getUserInfo() != null) {
      var login = Base64.getEncoder().encodeToString(url.getUserInfo().getBytes(UTF_8));
      request.header("Authorization", "Basic " + login);
    }
    return request.build();
  }
}
