package skep.shell;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import skep.cluster.sim.VirtualSwarm;

/// A real receiver of the notices of a virtual swarm.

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
    try (var swarm = new VirtualSwarm()) {
      var api = swarm.client();
      var set =
          "swarm update --webhook http://127.0.0.1:%d/TOKEN"
              .formatted(receiver.getAddress().getPort());
      var metric = "skep_problem{kind=\"swarm\",name=\"webhook\",severity=\"error\"} 1";

      assertThat(swarm.skep(set).exits(1).err())
          .contains("does not get its notices", "500")
          .doesNotContain("TOKEN");
      assertThat(api.get("/metrics").body()).contains(metric);
      assertThat(swarm.skep("swarm status").exits(0).err()).contains("does not get its notices");
      assertThat(swarm.skep("doctor").exits(1).out()).containsOnlyOnce(" X webhook");

      status.set(204);
      assertThat(swarm.skep(set).exits(0).out()).contains("has received its first notice");
      assertThat(api.get("/metrics").body()).doesNotContain(metric);
    } finally {
      receiver.stop(0);
    }
  }
}
