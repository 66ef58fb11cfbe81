package skep.cluster.api.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.FakeManager;
import skep.cluster.api.FakeNode;
import skep.cluster.api.PeerCalls;
import skep.cluster.api.SampleSwarm;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.model.AcmeAccount;
import skep.model.ClusterSpec.AcmeConfig;
import skep.model.ModelJson;
import skep.model.Webhook;
import skep.protocol.OutgoingCheck;

class OutgoingEndpointTest {
  private final FakeNode node = new FakeNode();
  private final FakeManager manager = new FakeManager(SampleSwarm.ledBy("n1"));

  @BeforeEach
  void lead() {
    manager.write(SampleSwarm::fill);
    node.manager = Optional.of(manager);
  }

  @Test
  void the_default_ca_is_a_target_only_while_the_swarm_orders_from_it() {
    route("app.example.com");
    assertThat(OutgoingTarget.of(manager.state())).isEmpty();

    manager.write(
        draft -> draft.put(AcmeAccount.of(AcmeConfig.LETS_ENCRYPT, SampleSwarm.T, "url", "key")));
    assertThat(OutgoingTarget.of(manager.state()))
        .extracting(OutgoingTarget::url)
        .containsExactly(AcmeConfig.LETS_ENCRYPT);

    route("wiki.lan");
    assertThat(OutgoingTarget.of(manager.state())).isEmpty();
  }

  @Test
  void the_webhook_is_tested_without_its_secrets() throws IOException {
    var requests = new CopyOnWriteArrayList<String>();
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
          requests.addAll(exchange.getRequestHeaders().getOrDefault("Authorization", List.of()));
          exchange.sendResponseHeaders(404, -1);
          exchange.close();
        });
    server.start();
    var origin = "http://127.0.0.1:" + server.getAddress().getPort();
    var url = origin.replace("//", "//ann:secret@") + "/secret?secret";
    manager.write(draft -> draft.put(Webhook.of(url, SampleSwarm.T, 1)));
    try {
      assertThat(checks())
          .containsExactly(
              new OutgoingCheck("alpha", "webhook", origin, true, ""),
              new OutgoingCheck("beta", "webhook", origin, false, "it responds with status 503"));
      assertThat(requests).containsExactly("HEAD /");
      assertThat(new OutgoingTarget("acme", origin, "").test())
          .isEqualTo("not an ACME directory (status 404)");
    } finally {
      server.stop(0);
    }
    assertThat(checks().getFirst().problem()).isEqualTo("nothing answers at its address");
  }

  private List<OutgoingCheck> checks() {
    PeerCalls failing = (_, _, _) -> CompletableFuture.completedFuture(ApiResponse.empty(503));
    var api =
        new SwarmApi(
            node, failing, InstantSource.system(), Runnable::run, "test", LoginAccount.NONE);
    var response = api.handle(SampleSwarm.request("GET", "/skep/outgoing", "")).join();
    return ModelJson.readList(OutgoingCheck.class, response.text());
  }

  private void route(String host) {
    var service = manager.state().services().values().iterator().next();
    var labels = new TreeMap<>(Map.of("skep.route." + host, "80"));
    manager.write(draft -> draft.put(service.withSpec(service.spec().withLabels(labels))));
  }
}
