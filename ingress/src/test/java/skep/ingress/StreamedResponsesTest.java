package skep.ingress;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.base.testing.Await;
import skep.ingress.table.RouteOutcomes.Outcome;

/// Which responses an update waits for, and how their ends are counted.
class StreamedResponsesTest extends ScriptedRouteFixture {
  @ParameterizedTest
  @CsvSource({
    // method, type, task has left, end, awaited, failed, failed for the version that serves
    "POST, text/event-stream, true,  complete, true,  0, 0",
    "POST, text/event-stream, true,  closes,   true,  1, 0",
    "POST, text/event-stream, false, closes,   false, 1, 1",
    "PUT,  text/event-stream, true,  resets,   true,  1, 0",
    "POST, text/event-stream, true,  leaves,   true,  0, 0",
    "GET,  text/event-stream, true,  closes,   false, 0, 0",
    "GET,  text/html,         false, resets,   false, 1, 1",
    "GET,  text/html,         false, garbles,  false, 1, 1",
    "GET,  image/png,         false, garbles,  false, 1, 1"
  })
  void a_response_counts_once_by_its_end(
      String method,
      String type,
      boolean hasLeft,
      String end,
      boolean isAwaited,
      long failed,
      long blamed)
      throws IOException {
    var server = listen("80/http,compress");
    var client = request(method + " / HTTP/1.1|Accept-Encoding: gzip");
    var task = accept(server);
    send(task, "HTTP/1.1 200 OK|Content-Type: " + type + "|Transfer-Encoding: chunked||1|a|");
    head(client);
    if (hasLeft) {
      serveRoutes(httpRoute("*", "80/http,compress", "web"));
    }
    assertThat(path.awaited().contains("t1")).isEqualTo(isAwaited);

    switch (end) {
      case "complete" -> send(task, "0||");
      case "garbles" -> send(task, "nonsense");
      case "closes" -> task.close();
      default -> {
        var side = end.equals("leaves") ? client : task;
        side.setSoLinger(true, 0);
        side.close();
      }
    }

    Await.await("the request has ended", () -> path.routes().getFirst().active() == 0);
    var counters = path.routes().getFirst();
    assertThat(counters.requests()).isOne();
    assertThat(counters.errors()).isEqualTo(failed);
    assertThat(Outcome.of(Instant.EPOCH, counters).failed()).isEqualTo(blamed);
    assertThat(path.awaited()).isEmpty();
  }
}
