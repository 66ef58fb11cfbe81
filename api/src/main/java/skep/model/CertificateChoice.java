package skep.model;

import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import skep.model.Certificate.CertificateSource;

/// Decides which certificate the clients of a host get. Nodes serve by it, and screens report by
/// it.
public final class CertificateChoice {
  private final TreeMap<String, String> tlsByHost = new TreeMap<>();

  /// A handshake has no path. So the first route of a host that is not automatic decides for all.
  ///
  /// @param routes in order of host name and path
  public CertificateChoice(List<RouteSpec> routes) {
    for (var route : routes) {
      if (route.wantsTls()) {
        tlsByHost.merge(
            route.match().host(),
            route.tls(),
            (first, next) -> first.equals(RouteSpec.AUTOMATIC) ? next : first);
      }
    }
  }

  /// The certificate for `host`, as the routes ask for it.
  public Optional<Certificate> among(Collection<Certificate> all, String host, Instant now) {
    var ofAny = tlsByHost.getOrDefault("*", RouteSpec.AUTOMATIC);
    var ofWildcard = tlsByHost.getOrDefault(Certificate.wildcard(host), ofAny);
    return best(all, host, tlsByHost.getOrDefault(host, ofWildcard), now);
  }

  /// The best certificate for `host`. It has expired only if all have.
  ///
  /// @param tls as {@link RouteSpec#tls}
  public static Optional<Certificate> best(
      Collection<Certificate> all, String host, String tls, Instant now) {
    boolean wantsLocal = tls.equals(RouteSpec.LOCAL);
    return all.stream()
        .filter(each -> each.isFor(host))
        .max(
            Comparator.comparing((Certificate each) -> each.covers(host, now))
                .thenComparing(each -> each.name().equals(tls))
                .thenComparing(each -> (each.source() == CertificateSource.LOCAL) == wantsLocal)
                .thenComparing(each -> each.notAfter().orElse(Instant.EPOCH))
                .thenComparing(Certificate::name));
  }
}
