package skep.cluster.ca;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import skep.ingress.pem.CaException;
import skep.ingress.pem.Pem;

/// A node's certificate and the roots that verify it. Contains no secret.
///
/// @param chain leaf first, without the root; never empty
/// @param roots that the node must trust: one, or two during a rotation
public record NodeCertificate(List<X509Certificate> chain, List<X509Certificate> roots) {

  /// Certificates are valid from this long before their creation, for hosts whose clocks are
  /// behind.
  public static final Duration BACKDATE = Duration.ofHours(1);

  public NodeCertificate {
    chain = List.copyOf(chain);
    roots = List.copyOf(roots);
    if (chain.isEmpty() || roots.isEmpty()) {
      throw new IllegalArgumentException("a node certificate needs a leaf and a root");
    }
  }

  /// @throws CaException when a text contains no certificate or a damaged one
  public static NodeCertificate fromPem(String chainPem, String rootsPem) throws CaException {
    return new NodeCertificate(Pem.certificates(chainPem), Pem.certificates(rootsPem));
  }

  public X509Certificate leaf() {
    return chain.getFirst();
  }

  public String chainPem() {
    return Pem.write(chain);
  }

  public String rootsPem() {
    return Pem.write(roots);
  }

  /// Time of its creation. Its validity begins earlier.
  Instant issuedAt() {
    return issuedAt(leaf());
  }

  /// When a node's certificate was issued, by the issuer's clock and rounded down to a second.
  public static Instant issuedAt(X509Certificate leaf) {
    return leaf.getNotBefore().toInstant().plus(BACKDATE);
  }
}
