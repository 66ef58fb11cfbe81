package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import skep.base.testing.Await;
import skep.client.ApiClient;
import skep.client.ApiException;
import skep.cluster.node.address.HostPort;
import skep.cluster.transfer.TransferDialer;
import skep.cluster.transfer.Transfers;
import skep.model.ModelJson;
import skep.protocol.TransferGrant;
import skep.protocol.TransferRequest;
import skep.protocol.TransferStream;

/// Transfers in a swarm of three managers (nodes 1 to 3) and two workers. [DemoTest] runs these
/// tests on its swarm.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class TransferCases {
  private final Demo demo;

  TransferCases(Demo demo) {
    this.demo = demo;
  }

  @BeforeAll
  void register() {
    for (int number = 1; number <= 5; number++) {
      transfers(number)
          .register(
              "echo",
              (grant, stream) -> {
                stream.writeText(grant.sourceName() + " " + grant.param("object"));
                stream.in().transferTo(stream.out());
              });
      transfers(number)
          .register(
              "refuse",
              (_, _) -> {
                throw new IOException("no such object");
              });
    }
  }

  private SwarmNode node(int number) {
    return demo.daemon(number).node();
  }

  private Transfers transfers(int number) {
    return node(number).transfers().orElseThrow();
  }

  private ApiClient client(int number) {
    return ApiClient.unix(demo.socket(number)).withTimeout(Await.LIMIT);
  }

  private static TransferRequest request(String node, String kind) {
    return new TransferRequest(node, kind, Map.of("object", "x"));
  }

  private static void assertEchoes(TransferStream opened, int source, int bytes)
      throws IOException {
    var data = new byte[bytes];
    new Random(source).nextBytes(data);
    try (var stream = opened) {
      assertThat(stream.readText()).isEqualTo("node" + source + " x");
      var written =
          CompletableFuture.runAsync(
              () -> {
                try (var out = stream.out()) {
                  out.write(data);
                } catch (IOException e) {
                  throw new UncheckedIOException(e);
                }
              },
              Thread::startVirtualThread);
      assertThat(stream.in().readAllBytes()).isEqualTo(data);
      written.join();
    }
  }

  @Test
  void clients_and_nodes_reach_managers_workers_and_their_own_node() throws IOException {
    for (var pair : new int[][] {{1, 1}, {2, 3}, {2, 4}, {4, 1}, {4, 5}, {5, 5}}) {
      var request = request(pair[0] == pair[1] ? "" : "node" + pair[1], "echo");
      assertEchoes(TransferStream.open(client(pair[0]), request), pair[0], 100_000);
      assertEchoes(transfers(pair[0]).open(request), pair[0], 100_000);
    }
  }

  @Test
  void megabytes_flow_in_both_directions_at_once_between_two_workers() throws IOException {
    assertEchoes(TransferStream.open(client(4), request("node5", "echo")), 4, 3 << 20);
  }

  @Test
  void a_handlers_error_reaches_a_client_that_is_writing() {
    try (var stream = TransferStream.open(client(4), request("node5", "refuse"))) {
      assertThatThrownBy(() -> stream.out().write(new byte[8 << 20])).hasMessage("no such object");
    }
  }

  @Test
  void an_unknown_node_or_kind_is_refused() {
    assertThatThrownBy(() -> TransferStream.open(client(1), request("node9", "echo")))
        .isInstanceOf(ApiException.class)
        .hasMessageContaining("node9");
    assertThatThrownBy(() -> TransferStream.open(client(1), request("node4", "other")))
        .hasMessageContaining("node node4: unknown kind of transfer \"other\"");
  }

  @Test
  void a_grant_works_once_and_only_for_its_source() throws IOException {
    var response =
        client(4).post(TransferGrant.PATH, ModelJson.write(request("node2", "echo")), "");
    var grant = ModelJson.read(TransferGrant.class, response.body());

    assertThatThrownBy(() -> dialer(5).dial(grant)).hasMessageContaining("no valid grant");
    assertEchoes(TransferStream.over(dialer(4).dial(grant), "node2"), 4, 100_000);
    assertThatThrownBy(() -> dialer(4).dial(grant)).hasMessageContaining("no valid grant");
  }

  private TransferDialer dialer(int number) {
    return new TransferDialer(
        node(number).tls().orElseThrow(),
        address -> {
          var parsed = HostPort.parse(address, 0);
          return new InetSocketAddress(parsed.host(), parsed.port());
        });
  }
}
