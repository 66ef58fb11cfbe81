package skep.cluster.raft;

import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Set;
import javax.net.ssl.SSLContext;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.ca.NodeKey;
import skep.cluster.ca.PeerIdentity;
import skep.cluster.ca.RootCa;
import skep.cluster.ca.SwarmTls;
import skep.ingress.pem.CaException;
import skep.model.Node.NodeRole;

/// A swarm's CA that lives for one test and issues managers' certificates.
final class TestCa {
  private static final SecureRandom RANDOM = new SecureRandom();

  private final String clusterId;
  private final RootCa root;

  TestCa(String clusterId) {
    this.clusterId = clusterId;
    this.root = RootCa.create(clusterId, Instant.now().minus(Duration.ofDays(1)), RANDOM);
  }

  /// A context that shows a certificate of this CA and trusts this CA only.
  SSLContext contextFor(String nodeId) {
    return new SwarmTls(identity(nodeId, Instant.now()), _ -> false, InstantSource.system())
        .mutual(Set.of(NodeRole.MANAGER));
  }

  NodeIdentity identity(String nodeId, Instant issuedAt) {
    var key = NodeKey.generate(RANDOM);
    var subject = new PeerIdentity(nodeId, NodeRole.MANAGER, clusterId);
    try {
      return NodeIdentity.of(
          key, root.sign(key.csrPem(RANDOM), subject, Duration.ofDays(90), issuedAt, RANDOM));
    } catch (CaException e) {
      throw new IllegalStateException(e);
    }
  }
}
