package skep.cluster.ca;

import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import skep.ingress.pem.CaException;
import skep.ingress.pem.Pem;
import skep.model.RootKey;

/// Signer of node certificates: the swarm's root CA. During a rotation it is the next root, whose
/// key the old root has certified for nodes that know only the old one.
///
/// @param intermediates sent by a node with its certificate: empty, or the cross-signed certificate
/// @param roots that nodes must trust
public record Issuer(
    RootCa signer, List<X509Certificate> intermediates, List<X509Certificate> roots) {

  public Issuer {
    intermediates = List.copyOf(intermediates);
    roots = List.copyOf(roots);
  }

  /// @throws CaException when the stored keys cannot be read
  public static Issuer of(RootKey key) throws CaException {
    var root = RootCa.fromPem(key.certificatePem(), key.keyPem());
    if (key.rotation().isEmpty()) {
      return new Issuer(root, List.of(), List.of(root.certificate()));
    }
    var rotation = key.rotation().get();
    var next = RootCa.fromPem(rotation.certificatePem(), rotation.keyPem());
    return new Issuer(
        next,
        Pem.certificates(rotation.crossSignedPem()),
        List.of(root.certificate(), next.certificate()));
  }

  /// Signs like {@link RootCa#sign}, and adds the certificates that peers need for verification.
  public NodeCertificate sign(
      String csrPem, PeerIdentity subject, Duration validity, Instant now, SecureRandom random)
      throws CaException {
    var signed = signer.sign(csrPem, subject, validity, now, random);
    return new NodeCertificate(
        Stream.concat(signed.chain().stream(), intermediates.stream()).toList(), roots);
  }
}
