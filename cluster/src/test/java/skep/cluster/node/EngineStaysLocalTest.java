package skep.cluster.node;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static skep.base.testing.Await.LIMIT_SECONDS;

import java.io.IOException;
import java.time.Duration;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.http.ForwardClient;
import skep.cluster.engine.EngineDialer;

/// Requests that come over the swarm port, whatever certificate they have, never reach the Docker
/// Engine of the node that receives them.
class EngineStaysLocalTest extends NodesTest {
  private final AtomicInteger dials = new AtomicInteger();

  @Override
  EngineDialer dialer() {
    return () -> {
      dials.incrementAndGet();
      throw new IOException("not started");
    };
  }

  private int ask(String node, String method, String path) throws Exception {
    var tls = daemon(node).node().tls().orElseThrow();
    try (var client = new ForwardClient(tls::forManagers)) {
      var request =
          new ApiRequest(
              method,
              path,
              new TreeMap<>(),
              new TreeMap<>(),
              "{\"Name\":\"n\",\"Driver\":\"bridge\"}",
              new ApiRequest.Origin.Local());
      return client
          .call(address("m1"), request, Duration.ofSeconds(LIMIT_SECONDS))
          .get(LIMIT_SECONDS, SECONDS)
          .status();
    }
  }

  @Test
  void neither_a_worker_nor_a_manager_reaches_the_engine_of_another_node() throws Exception {
    start("m1");
    daemon("m1").node().init(init("m1", false)).get(LIMIT_SECONDS, SECONDS);
    start("w1");
    join("w1", tokens().worker());

    for (var node : new String[] {"m1", "w1"}) {
      assertThat(ask(node, "GET", "/containers/json")).as(node).isEqualTo(404);
      assertThat(ask(node, "POST", "/v1.41/containers/create")).as(node).isEqualTo(404);
      assertThat(ask(node, "POST", "/exec/e1/start")).as(node).isEqualTo(404);
      assertThat(ask(node, "GET", "/info")).as(node).isEqualTo(403);
      // What the swarm itself answers, if it may.
      ask(node, "GET", "/networks/bridge");
      ask(node, "GET", "/networks");
      ask(node, "POST", "/networks/create");
    }
    assertThat(dials).hasValue(0);
  }
}
