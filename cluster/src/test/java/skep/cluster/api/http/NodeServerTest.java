package skep.cluster.api.http;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.base.testing.Await.LIMIT;
import static skep.base.testing.Await.LIMIT_SECONDS;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;
import skep.cluster.api.Admission.JoinAsk;
import skep.cluster.api.Admission.RenewAsk;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.SampleSwarm;
import skep.cluster.ca.RootCa;
import skep.cluster.ca.SwarmTls;
import skep.cluster.loop.ThreadLoop;
import skep.cluster.transport.WebSocketConnector;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.model.ClusterSpec.WorkerAccess;
import skep.model.Node.NodeRole;

/// The swarm port with real TLS on loopback.
class NodeServerTest {
  private static final RenewAsk RENEWAL = new RenewAsk("csr", "10.0.0.9:2377", "");

  @AutoClose private NodePair pair;

  @BeforeEach
  void serve() throws Exception {
    pair = new NodePair();
  }

  private static JoinAsk ask(String token) {
    return new JoinAsk(
        token, "csr", Optional.empty(), "10.0.0.9:2377", 0, Optional.empty(), Optional.empty());
  }

  @Test
  void a_host_without_a_certificate_may_join_and_nothing_else() throws Exception {
    var tls = SwarmTls.trusting(pair.ca.certificate(), NodePair.CLOCK);
    try (var join = new JoinClient(tls, LIMIT);
        var forward = new ForwardClient(() -> tls, LIMIT)) {
      assertThat(join.rootPem(pair.address()).get(LIMIT_SECONDS, SECONDS)).isEqualTo("the root");
      assertThat(join.join(pair.address(), ask("good")).get(LIMIT_SECONDS, SECONDS).nodeId())
          .isEqualTo("new");
      assertThat(kind(join.renew(pair.address(), RENEWAL))).isEqualTo(Kind.UNAUTHENTICATED);
      assertThat(forwarded(forward, "GET", "/nodes").status()).isEqualTo(401);
    }
  }

  /// The kind of refusal a future fails with.
  private static Kind kind(CompletableFuture<?> refused) throws Exception {
    try {
      throw new AssertionError("not refused but " + refused.get(LIMIT_SECONDS, SECONDS));
    } catch (ExecutionException e) {
      if (e.getCause() instanceof ControlException refusal) {
        return refusal.kind();
      }
      throw e;
    }
  }

  private ApiResponse forwarded(ForwardClient client, String method, String path) throws Exception {
    return client
        .call(pair.address(), SampleSwarm.request(method, path, ""), LIMIT)
        .get(LIMIT_SECONDS, SECONDS);
  }

  @Test
  void tokens_cannot_be_guessed_by_trying() throws Exception {
    try (var join =
        new JoinClient(SwarmTls.trusting(pair.ca.certificate(), NodePair.CLOCK), LIMIT)) {
      for (int i = 0; i < 10; i++) {
        assertThat(refusal(join)).contains("A valid join token is necessary");
      }
      assertThat(refusal(join)).contains("too many failed attempts");
    }
  }

  private String refusal(JoinClient join) throws Exception {
    try {
      join.join(pair.address(), ask("bad")).get(LIMIT_SECONDS, SECONDS);
      return "let in";
    } catch (ExecutionException e) {
      return String.valueOf(e.getCause());
    }
  }

  @Test
  void a_member_renews_its_own_certificate() throws Exception {
    try (var join = new JoinClient(pair.worker("w1"), LIMIT)) {
      assertThat(join.renew(pair.address(), RENEWAL).get(LIMIT_SECONDS, SECONDS).nodeId())
          .isEqualTo("w1");
    }
  }

  @Test
  void requests_are_handed_on_with_their_responses() throws Exception {
    try (var client = new ForwardClient(pair.workerTls("w1")::forManagers, LIMIT)) {
      var read = forwarded(client, "GET", "/v1.51/nodes/alpha");
      var filtered = forwarded(client, "GET", "/nodes?filters={\"role\":[\"worker\"]}");
      var refused = forwarded(client, "POST", "/swarm/leave");

      assertThat(read.text()).contains("\"Hostname\":\"alpha\"");
      assertThat(read.headers()).containsEntry("Skep-Linearizable", "true");
      assertThat(filtered.text()).contains("gamma").doesNotContain("alpha");
      assertThat(refused.status()).isEqualTo(403);
    }
  }

  @Test
  void only_managers_are_believed_about_whose_request_it_is() throws Exception {
    closeToWorkers();
    var manager =
        new SwarmTls(pair.identity(pair.ca, "n2", NodeRole.MANAGER), _ -> false, NodePair.CLOCK);

    try (var fromManager = new ForwardClient(manager::forManagers, LIMIT);
        var fromWorker = new ForwardClient(pair.workerTls("w1")::forManagers, LIMIT)) {
      assertThat(forwarded(fromManager, "GET", "/swarm").text()).contains("manager-token");
      assertThat(of("w1", NodeRole.WORKER, fromManager, "/swarm")).isEqualTo(503);
      assertThat(of("w1", NodeRole.WORKER, fromManager, "/nodes/w1")).isEqualTo(200);
      assertThat(of("w1", NodeRole.MANAGER, fromManager, "/swarm")).as("demoted").isEqualTo(503);
      assertThat(of("n1", NodeRole.MANAGER, fromManager, "/swarm")).isEqualTo(200);
      assertThat(of("n1", NodeRole.MANAGER, fromWorker, "/swarm")).isEqualTo(503);
      assertThat(of("n1", NodeRole.WORKER, fromWorker, "/nodes/n1")).isEqualTo(503);
    }
  }

  @Test
  void a_new_certificate_is_used_at_once_and_open_streams_continue() throws Exception {
    var tls = pair.workerTls("w1");
    try (var client = new ForwardClient(tls::forManagers, LIMIT);
        var events =
            ((ApiResponse.Body.Lines) forwarded(client, "GET", "/skep/events?since=1").body())
                .source()) {
      assertThat(forwarded(client, "GET", "/swarm/unlockkey").status()).isEqualTo(200);
      closeToWorkers();
      assertThat(forwarded(client, "GET", "/swarm/unlockkey").status()).isEqualTo(503);

      tls.update(pair.identity(pair.ca, "n2", NodeRole.MANAGER));

      assertThat(forwarded(client, "GET", "/swarm/unlockkey").status()).isEqualTo(200);
      pair.manager.write(d -> d.put(SampleSwarm.service("s2", "two", 1)));
      var lines = new ArrayList<String>();
      while (lines.stream().noneMatch(line -> line.contains("\"id\":\"s2\""))) {
        var next = events.next(Await.LIMIT).orElseThrow();
        assertThat(next).isNotEmpty();
        lines.addAll(next);
      }
    }
  }

  private void closeToWorkers() {
    pair.manager.write(draft -> {
      var cluster = draft.state().cluster().orElseThrow();
      var spec = cluster.spec().withWorkerAccess(Optional.of(WorkerAccess.NONE));
      draft.put(cluster.withSpec(spec));
    });
  }

  /// Status of a request that claims to come from the node `id`.
  private int of(String id, NodeRole role, ForwardClient client, String path) throws Exception {
    var request = SampleSwarm.request("GET", path, "");
    return client
        .call(
            pair.address(),
            new ApiRequest(
                "GET",
                path,
                request.query(),
                request.headers(),
                "",
                new Origin.Forwarded(id, role)),
            LIMIT)
        .get(Await.LIMIT_SECONDS, SECONDS)
        .status();
  }

  @Test
  void a_stream_is_handed_on_as_it_comes() throws Exception {
    try (var client = new ForwardClient(pair.workerTls("w1")::forManagers, LIMIT)) {
      var response = forwarded(client, "GET", "/skep/events?since=1");
      pair.manager.write(d -> d.put(SampleSwarm.service("s2", "two", 1)));

      assertThat(response.body()).isInstanceOf(ApiResponse.Body.Lines.class);
      try (var source = ((ApiResponse.Body.Lines) response.body()).source()) {
        assertThat(source.next(Await.LIMIT).orElseThrow())
            .singleElement()
            .asString()
            .contains("\"id\":\"s2\"");
      }
    }
  }

  @Test
  void a_manager_that_is_not_there_did_not_see_the_request() throws Exception {
    var request = SampleSwarm.request("GET", "/_ping", "");
    try (var client = new ForwardClient(pair.workerTls("w1")::forManagers, LIMIT)) {
      assertThat(kind(client.call("127.0.0.1:1", request, LIMIT))).isEqualTo(Kind.NO_MANAGER);
    }
  }

  /// A process that is stopped: the kernel takes the connection and nobody shakes hands.
  @Test
  void a_manager_that_is_stopped_did_not_see_the_request() throws Exception {
    var request = SampleSwarm.request("GET", "/_ping", "");
    try (var silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
        var client = new ForwardClient(pair.workerTls("w1")::forManagers)) {
      var address = "127.0.0.1:" + silent.getLocalPort();

      assertThat(kind(client.call(address, request, LIMIT))).isEqualTo(Kind.NO_MANAGER);
    }
  }

  @Test
  void a_removed_node_and_a_node_of_another_swarm_are_not_let_in() throws Exception {
    pair.removed.add("w2");
    var foreignCa = RootCa.create("c1", pair.now, NodePair.RANDOM);
    var outsider =
        new SwarmTls(pair.identity(foreignCa, "w3", NodeRole.WORKER), _ -> false, NodePair.CLOCK)
            .mutual(java.util.Set.of(NodeRole.MANAGER));
    try (var removed = new ForwardClient(pair.workerTls("w2")::forManagers, LIMIT);
        var foreign = new ForwardClient(() -> outsider, LIMIT)) {
      assertThat(forwarded(removed, "GET", "/nodes").status()).isEqualTo(401);
      assertThatThrownBy(() -> forwarded(foreign, "GET", "/nodes"))
          .cause()
          .isInstanceOf(ControlException.class);
    }
  }

  @Test
  void a_session_needs_a_certificate() throws Exception {
    var tls = SwarmTls.trusting(pair.ca.certificate(), NodePair.CLOCK);
    try (var loop = new ThreadLoop("client", Throwable::printStackTrace);
        var connector = new WebSocketConnector(tls, loop)) {
      assertThatThrownBy(() ->
              connector.connect(pair.address(), new IgnoredSessions()).get(LIMIT_SECONDS, SECONDS))
          .isInstanceOf(ExecutionException.class);
    }
  }

  @Test
  void the_server_chooses_the_cipher() throws Exception {
    var worker = pair.worker("w1").getSocketFactory();
    var offered = List.of(SwarmTls.cipherSuites()).reversed().toArray(String[]::new);
    try (var socket = (SSLSocket) worker.createSocket("127.0.0.1", pair.port())) {
      socket.setEnabledCipherSuites(offered);
      socket.startHandshake();

      assertThat(socket.getSession().getCipherSuite()).isEqualTo(SwarmTls.cipherSuites()[0]);
    }
  }

  @Test
  void an_address_that_is_taken_is_named() {
    assertThatThrownBy(
            () -> new NodeServer("127.0.0.1", pair.port(), pair.worker("n1"), pair.routes))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("cannot listen on " + pair.address() + ": ")
        .hasMessageContaining("in use");
  }
}
