package skep.cluster.ca;

import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.time.Instant;
import java.util.Date;
import skep.ingress.pem.CaException;
import skep.model.Cluster.JoinTokens;
import skep.model.RootKey;
import skep.model.RootKey.RootRotation;
import skep.text.Failures;

/// Start of a rotation of the swarm's root CA: creates the next root, its key certified by the old
/// one, and join tokens that pin it. Everything is created before anything is written.
public final class NextRoot {
  private NextRoot() {}

  /// Generates a new root.
  ///
  /// @throws CaException when the old root cannot be read
  public static RootRotation generated(
      RootKey old, String clusterId, Instant now, SecureRandom random) throws CaException {
    return rotation(old, RootCa.create(clusterId, now, random), now, random);
  }

  /// Uses a root that the operator supplies.
  ///
  /// @param certificatePem one CA certificate
  /// @param keyPem its EC key, PKCS#8
  /// @throws CaException if the certificate is not a CA, does not match the key, or is not valid
  public static RootRotation given(
      RootKey old, String certificatePem, String keyPem, Instant now, SecureRandom random)
      throws CaException {
    var next = RootCa.fromPem(certificatePem, keyPem);
    try {
      next.certificate().checkValidity(Date.from(now));
    } catch (CertificateException e) {
      throw new CaException("the CA certificate is not valid now: " + Failures.message(e), e);
    }
    var usage = next.certificate().getKeyUsage();
    if (usage != null && !usage[RootCa.KEY_CERT_SIGN]) {
      throw new CaException("the CA certificate may not sign certificates");
    }
    if (next.certificate()
        .equals(RootCa.fromPem(old.certificatePem(), old.keyPem()).certificate())) {
      throw new CaException("this CA certificate is the swarm's root already");
    }
    return rotation(old, next, now, random);
  }

  private static RootRotation rotation(RootKey old, RootCa next, Instant now, SecureRandom random)
      throws CaException {
    var root = RootCa.fromPem(old.certificatePem(), old.keyPem());
    return new RootRotation(
        next.certificatePem(),
        next.keyPem(),
        root.crossSignedPem(next, now, random),
        next.tlsInfo(),
        new JoinTokens(
            JoinToken.random(next.digest(), random).text(),
            JoinToken.random(next.digest(), random).text()));
  }
}
