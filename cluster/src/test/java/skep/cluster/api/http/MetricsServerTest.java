package skep.cluster.api.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.spec.MetricsAddress;

class MetricsServerTest {
  private final List<ApiRequest> asked = new CopyOnWriteArrayList<>();

  private CompletableFuture<ApiResponse> answer(ApiRequest request) {
    asked.add(request);
    return CompletableFuture.completedFuture(ApiResponse.rawJson(200, "skep_quorum 1\n"));
  }

  private static HttpResponse<String> ask(int port, String method, String target)
      throws IOException, InterruptedException {
    try (var client = HttpClient.newHttpClient()) {
      var request =
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + target))
              .method(method, BodyPublishers.noBody())
              .header("Skep-Scope", "x");
      return client.send(request.build(), BodyHandlers.ofString());
    }
  }

  @Test
  void only_metrics_are_answered_and_nothing_of_a_request_is_passed_on() throws Exception {
    int port;
    try (var taken = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      port = taken.getLocalPort();
      var address = new MetricsAddress("127.0.0.1", port);
      assertThatThrownBy(() -> new MetricsServer(address, this::answer))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("cannot listen on 127.0.0.1:" + port)
          .hasMessageContaining("Address already in use");
    }
    try (var _ = new MetricsServer(new MetricsAddress("127.0.0.1", port), this::answer)) {
      var metrics = ask(port, "GET", "/metrics?local=1");

      assertThat(metrics.body()).isEqualTo("skep_quorum 1\n");
      assertThat(metrics.headers().firstValue("Content-Type"))
          .contains("text/plain; version=0.0.4; charset=utf-8");
      assertThat(asked).singleElement().satisfies(one -> assertThat(one.query()).isEmpty());
      assertThat(asked.getFirst().headers()).isEmpty();

      assertThat(ask(port, "GET", "/services").statusCode()).isEqualTo(404);
      assertThat(ask(port, "GET", "/metrics/../services").statusCode()).isEqualTo(404);
      assertThat(ask(port, "POST", "/metrics").statusCode()).isEqualTo(405);
      assertThat(asked).hasSize(1);
    }
  }
}
