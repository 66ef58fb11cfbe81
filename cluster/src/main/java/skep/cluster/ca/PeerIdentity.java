package skep.cluster.ca;

import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x500.style.IETFUtils;
import org.jspecify.annotations.Nullable;
import skep.ingress.pem.CaException;
import skep.model.Node.NodeRole;

/// Identity of a certificate's holder. In a session of {@link SwarmTls} it is verified; from a
/// certificate alone it is only a claim.
///
/// @param nodeId CN, also valid as a DNS name
/// @param clusterId O
public record PeerIdentity(String nodeId, NodeRole role, String clusterId) {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9.-]{0,62}");

  public PeerIdentity {
    requireName("node id", nodeId);
    requireName("cluster id", clusterId);
  }

  /// The peer of a completed handshake.
  ///
  /// @throws CaException when the peer sent no certificate, or not a node's certificate
  public static PeerIdentity of(SSLSession session) throws CaException {
    try {
      if (session.getPeerCertificates()[0] instanceof X509Certificate leaf) {
        return of(leaf);
      }
      throw new CaException("the peer's certificate is not X.509");
    } catch (SSLPeerUnverifiedException e) {
      throw new CaException("the peer showed no certificate", e);
    }
  }

  /// The peer of a connection whose TLS context has verified the certificate.
  ///
  /// @param chain leaf first; null without a certificate
  /// @return empty if the peer sent no certificate, or not a node's
  public static Optional<PeerIdentity> verified(X509Certificate @Nullable [] chain) {
    try {
      return chain == null || chain.length == 0 ? Optional.empty() : Optional.of(of(chain[0]));
    } catch (CaException e) {
      return Optional.empty();
    }
  }

  static PeerIdentity of(X509Certificate leaf) throws CaException {
    var subject = X500Name.getInstance(leaf.getSubjectX500Principal().getEncoded());
    var nodeId = single(subject, BCStyle.CN, "CN");
    var role = roleOf(single(subject, BCStyle.OU, "OU"));
    var clusterId = single(subject, BCStyle.O, "O");
    try {
      return new PeerIdentity(nodeId, role, clusterId);
    } catch (IllegalArgumentException e) {
      throw new CaException("not a node's certificate: " + e.getMessage(), e);
    }
  }

  /// The role as an organizational unit, named as in Swarm.
  String unit() {
    return unitOf(role);
  }

  X500Name toSubject() {
    return new X500NameBuilder()
        .addRDN(BCStyle.O, clusterId)
        .addRDN(BCStyle.OU, unitOf(role))
        .addRDN(BCStyle.CN, nodeId)
        .build();
  }

  private static String unitOf(NodeRole role) {
    return switch (role) {
      case WORKER -> "swarm-worker";
      case MANAGER -> "swarm-manager";
    };
  }

  private static NodeRole roleOf(String unit) throws CaException {
    for (var role : NodeRole.values()) {
      if (unitOf(role).equals(unit)) {
        return role;
      }
    }
    throw new CaException("certificate has no known role: OU=" + unit);
  }

  /// Refuses two values of one attribute: two readers could see two identities.
  private static String single(X500Name subject, ASN1ObjectIdentifier attribute, String name)
      throws CaException {
    var values = subject.getRDNs(attribute);
    if (values.length != 1 || values[0].isMultiValued()) {
      throw new CaException("not a node's certificate: expected one " + name + " in its subject");
    }
    return IETFUtils.valueToString(values[0].getFirst().getValue());
  }

  private static void requireName(String what, String value) {
    if (!NAME.matcher(value).matches()) {
      throw new IllegalArgumentException(what + " is not a name: " + value);
    }
  }
}
