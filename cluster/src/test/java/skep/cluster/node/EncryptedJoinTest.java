package skep.cluster.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static skep.base.testing.Await.LIMIT_SECONDS;

import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import skep.base.testing.Await;
import skep.cluster.api.Admission.JoinAsk;
import skep.cluster.api.http.JoinClient;
import skep.cluster.ca.NodeKey;
import skep.cluster.ca.SwarmTls;
import skep.core.SampleRecords;
import skep.model.ClusterSpec;
import skep.model.Feature;
import skep.model.ModelJson;

/// The admission of hosts without WireGuard.
final class EncryptedJoinTest extends NodesTest {
  private void found(String spec) throws Exception {
    start("m1");
    start("n2");
    var request =
        SampleRecords.initRequest(
            address("m1"), false, false, Optional.of(ModelJson.read(ClusterSpec.class, spec)));
    daemon("m1").node().init(request).get(LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  @Test
  void both_of_the_first_two_hosts_need_wireguard() throws Exception {
    withoutWireGuard.addAll(List.of("m1", "n2"));
    found("{}");

    assertThatThrownBy(() -> join("n2", tokens().worker()))
        .hasMessageContainingAll(
            "the joining host", "wireguard-tools", "`skep swarm update --encrypt=false`");
    withoutWireGuard.remove("n2");
    assertThatThrownBy(() -> join("n2", tokens().worker()))
        .hasMessageContainingAll(
            "its only node m1", "wireguard-tools", "`skep swarm update --encrypt=false`");
    assertThat(state("m1").nodes()).hasSize(1);

    withoutWireGuard.remove("m1");
    join("n2", tokens().worker());
    assertThat(state("m1").nodes()).hasSize(2);
  }

  @Test
  void a_swarm_without_encryption_admits_any_host() throws Exception {
    withoutWireGuard.addAll(List.of("m1", "n2"));
    found("{\"Labels\":{\"skep.encrypt\":\"false\"}}");

    join("n2", tokens().worker());

    assertThat(state("m1").nodes()).hasSize(2);
  }

  @Test
  void a_host_of_the_previous_release_does_not_tell_and_is_admitted() throws Exception {
    found("{}");
    var random = new SecureRandom();
    var csr = NodeKey.generate(random).csrPem(random);
    var ask =
        new JoinAsk(
            tokens().worker(),
            csr,
            Optional.empty(),
            "127.0.0.1:1",
            Feature.OLDEST_LEVEL,
            Optional.empty(),
            Optional.empty());

    try (var client = new JoinClient(SwarmTls.fetchingRoot(), Await.LIMIT)) {
      client.join(address("m1"), ask).join();
    }

    assertThat(state("m1").nodes()).hasSize(2);
  }
}
