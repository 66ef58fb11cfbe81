package skep.core.certificates;

import static skep.core.certificates.CertificateReconciler.fits;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.core.store.ClusterState;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.CertificateChoice;
import skep.model.RouteSpec;

/// Describes whether the clients of a route get a certificate, and what prevents it.
public final class RouteCertificates {
  private final Collection<Certificate> all;
  private final CertificateChoice choice;
  private final SortedMap<String, CertificateSource> sources;
  private final String directory;
  private final Instant now;

  /// Whether clients get a valid certificate. The placeholder certificate does not count.
  public enum Coverage {
    /// They do, or the route is plain HTTP.
    COVERED,
    /// A certificate is on its way.
    ORDERING,
    /// There is no valid certificate, and something is in the way of one.
    MISSING
  }

  /// @param notes empty: all is as the route asks for it
  public record CertificateHealth(Coverage coverage, List<String> notes) {
    public CertificateHealth {
      notes = List.copyOf(notes);
    }
  }

  public RouteCertificates(ClusterState state, Instant now) {
    this.all = state.all(Certificate.KIND).values();
    this.choice = CertificateReconciler.choice(state);
    this.sources = CertificateReconciler.hosts(state);
    this.directory = CertificateReconciler.config(state).directory();
    this.now = now;
  }

  /// @param route one that nodes serve
  public CertificateHealth of(RouteSpec route) {
    var host = route.match().host();
    if (!route.wantsTls()) {
      return new CertificateHealth(Coverage.COVERED, List.of());
    }
    if (host.equals("*")) {
      return ofAnyHost();
    }
    var served = choice.among(all, host, now);
    boolean isValid = served.filter(each -> each.covers(host, now)).isPresent();
    var notes = new ArrayList<String>();
    if (served.isPresent() && !isValid) {
      notes.add("certificate %s has expired".formatted(served.get().name()));
    }
    if (route.namesCertificate() && served.filter(it -> it.name().equals(route.tls())).isEmpty()) {
      notes.add(whyNot(route.tls(), host));
      served.ifPresent(other -> notes.add("clients get certificate " + other.name()));
    }
    var source = sources.get(host);
    if (source == null) {
      return new CertificateHealth(isValid ? Coverage.COVERED : Coverage.MISSING, notes);
    }
    // The host's own certificate would not replace another one that a route names.
    var tls = choice.tlsOf(host);
    var replaceable = served.filter(it -> it.name().equals(host) || !it.name().equals(tls));
    if (isValid && replaceable.stream().allMatch(it -> fits(it, source, directory))) {
      problem(served).ifPresent(notes::add);
      return new CertificateHealth(Coverage.COVERED, notes);
    }
    if (isValid) {
      notes.add("clients still get the certificate of " + served.orElseThrow().issuer());
    }
    var obstacle =
        source == CertificateSource.ACME && host.startsWith("*")
            ? Optional.of(
                "skep orders no certificate for a name with *: use `skep certificate add`")
            : problem(named(host));
    notes.add(obstacle.orElse(progress(host)));
    var without = obstacle.isPresent() ? Coverage.MISSING : Coverage.ORDERING;
    return new CertificateHealth(isValid ? Coverage.COVERED : without, notes);
  }

  private String progress(String host) {
    boolean isSilent =
        named(host).filter(each -> each.isOrdering() && each.order().isEmpty()).isPresent();
    return isSilent
        ? "no response on port 80 of %s yet; a certificate is ordered after a few checks"
            .formatted(host)
        : "a certificate is being ordered";
  }

  /// No certificate is for every name. The route serves the names that have one.
  private CertificateHealth ofAnyHost() {
    return all.stream().anyMatch(each -> !each.name().equals("*") && each.covers(each.name(), now))
        ? new CertificateHealth(Coverage.COVERED, List.of())
        : new CertificateHealth(
            Coverage.MISSING, List.of("no host has a certificate: use `skep certificate add`"));
  }

  private String whyNot(String name, String host) {
    var named = named(name);
    if (named.isEmpty()) {
      return "certificate %s does not exist: use `skep certificate add`".formatted(name);
    }
    if (!named.get().isFor(host)) {
      return "certificate %s is not for %s".formatted(name, host);
    }
    return named.get().covers(host, now)
        ? "another route of %s chooses the certificate".formatted(host)
        : "certificate %s has expired".formatted(name);
  }

  private Optional<Certificate> named(String name) {
    return all.stream().filter(each -> each.name().equals(name)).findFirst();
  }

  private static Optional<String> problem(Optional<Certificate> certificate) {
    return certificate
        .map(Certificate::problem)
        .filter(text -> !text.isEmpty())
        .map(text -> "certificate: " + text);
  }
}
