package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import skep.client.ApiClient;
import skep.cluster.api.CommandHandler;
import skep.cluster.node.Demo;

/// A real receiver, and a swarm of five nodes in this process.
@Tag("lab")
@Timeout(120)
final class WebhookInSwarmTest {

  @Test
  void a_failing_receiver_is_a_problem_until_a_first_notice_arrives() throws IOException {
    var status = new AtomicInteger(500);
    var receiver =
        HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    receiver.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(status.get(), -1);
          exchange.close();
        });
    receiver.start();
    try (var demo = Demo.start(false, "test", CommandHandler.NONE)) {
      var api = ApiClient.unix(demo.socket());
      var set =
          "swarm update --webhook http://127.0.0.1:%d/TOKEN"
              .formatted(receiver.getAddress().getPort());
      var metric = "skep_problem{kind=\"swarm\",name=\"webhook\",severity=\"error\"} 1";

      assertThat(Run.live(api, set).exits(1).err())
          .contains("does not get its notices", "500")
          .doesNotContain("TOKEN");
      assertThat(api.get("/metrics").body()).contains(metric);
      assertThat(Run.live(api, "swarm status").exits(0).err()).contains("does not get its notices");
      assertThat(Run.live(api, "doctor").exits(1).out()).containsOnlyOnce(" X webhook");

      status.set(204);
      assertThat(Run.live(api, set).exits(0).out()).contains("has received its first notice");
      assertThat(api.get("/metrics").body()).doesNotContain(metric);
    } finally {
      receiver.stop(0);
    }
  }
}
