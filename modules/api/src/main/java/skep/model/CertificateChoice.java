package skep.model;

import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import skep.model.Certificate.CertificateSource;

/// Decides which certificate the clients of a host get. Nodes serve by it, the leader orders by it,
/// and screens report by it.
public final class CertificateChoice {
  /// Ends of names that no public CA knows (RFC 6761, RFC 6762, RFC 8375, and what routers use).
  private static final Pattern PRIVATE =
      Pattern.compile(
          "arpa|corp|home|internal|intranet|invalid|lan|local|localhost|private|test|[0-9]+");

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
    return best(all, host, tlsOf(host), now);
  }

  /// The hosts of the HTTPS routes.
  public List<String> hosts() {
    return List.copyOf(tlsByHost.keySet());
  }

  /// The [RouteSpec#tls] of the route that decides for `host`.
  public String tlsOf(String host) {
    var ofAny = tlsByHost.getOrDefault("*", RouteSpec.AUTOMATIC);
    var ofWildcard = tlsByHost.getOrDefault(Certificate.wildcard(host), ofAny);
    return tlsByHost.getOrDefault(host, ofWildcard);
  }

  /// Whether a CA on the Internet can know the host.
  public static boolean isPublic(String host) {
    int dot = host.lastIndexOf('.');
    return dot > 0 && !PRIVATE.matcher(host.substring(dot + 1)).matches();
  }

  /// The best certificate for `host`. It has expired only if all have. Among valid ones, `tls`
  /// decides first, then the host's own name, then its wildcard's. A public host gets a local
  /// certificate only on request or for lack of another, because its visitors do not trust it.
  ///
  /// @param tls as {@link RouteSpec#tls}
  public static Optional<Certificate> best(
      Collection<Certificate> all, String host, String tls, Instant now) {
    boolean wantsLocal = tls.equals(RouteSpec.LOCAL);
    Predicate<Certificate> hasSource = it -> (it.source() == CertificateSource.LOCAL) == wantsLocal;
    return all.stream()
        .filter(each -> each.isFor(host))
        .max(
            Comparator.comparing((Certificate each) -> each.covers(host, now))
                .thenComparing(each -> each.name().equals(tls))
                .thenComparing(each -> (wantsLocal || isPublic(host)) && hasSource.test(each))
                .thenComparing(each -> each.name().equals(host))
                .thenComparing(each -> each.name().equals(Certificate.wildcard(host)))
                .thenComparing(hasSource::test)
                .thenComparing(each -> each.notAfter().orElse(Instant.EPOCH))
                .thenComparing(Certificate::name));
  }
}
