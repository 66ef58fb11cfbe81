package skep.cluster.ca;

import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXCertPathValidatorResult;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import skep.text.Failures;

/// Verifies that a chain leads to one of the swarm's roots. The JDK's CAs are not trusted.
final class TrustPath {
  private static final int MAX_LENGTH = 4;

  private TrustPath() {}

  /// A certificate is accepted from its creation, whatever its start date: a wrong clock on the
  /// leader or on this node shuts no node out.
  ///
  /// @param chain leaf first, each signed by the next, with or without the root
  /// @throws CertificateException when it leads to none of `roots`, or has expired at `at`
  static void check(List<X509Certificate> chain, Collection<X509Certificate> roots, Instant at)
      throws CertificateException {
    var path = chain.stream().filter(certificate -> !roots.contains(certificate)).toList();
    if (path.isEmpty() || path.size() > MAX_LENGTH) {
      throw new CertificateException("chain of " + chain.size() + " certificates is not a node's");
    }
    var anchors = new LinkedHashSet<TrustAnchor>();
    for (var root : roots) {
      anchors.add(new TrustAnchor(root, null));
    }
    // During a root rotation, a node sends more certificates than some peers need. The shortest
    // valid path is used.
    var failure = new CertificateException("no path");
    for (int length = 1; length <= path.size(); length++) {
      try {
        check(path.subList(0, length), anchors, at);
        return;
      } catch (CertificateException e) {
        failure = e;
      }
    }
    throw failure;
  }

  private static void check(List<X509Certificate> path, Set<TrustAnchor> anchors, Instant now)
      throws CertificateException {
    var at = now;
    for (var certificate : path) {
      var start = certificate.getNotBefore().toInstant();
      at = start.isAfter(at) ? start : at;
    }
    try {
      var parameters = new PKIXParameters(anchors);
      // Swarms publish no revocation lists; removed nodes are refused by their id.
      parameters.setRevocationEnabled(false);
      parameters.setDate(Date.from(at));
      var certPath = CertificateFactory.getInstance("X.509").generateCertPath(path);
      var result = CertPathValidator.getInstance("PKIX").validate(certPath, parameters);
      if (result instanceof PKIXCertPathValidatorResult pkix) {
        // PKIX does not check the anchor's own dates.
        pkix.getTrustAnchor().getTrustedCert().checkValidity(Date.from(at));
      }
    } catch (CertificateException e) {
      throw e;
    } catch (GeneralSecurityException e) {
      throw new CertificateException(
          "certificate is not trusted in this swarm: " + Failures.message(e), e);
    }
  }
}
