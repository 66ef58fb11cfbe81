package skep.core.certificates;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.core.certificates.CertificateStep.Advise;
import skep.core.certificates.CertificateStep.Ask;
import skep.core.certificates.CertificateStep.Issue;
import skep.core.certificates.CertificateStep.PlaceOrder;
import skep.core.certificates.CertificateStep.UpdateAccount;
import skep.core.routing.IngressRouter;
import skep.core.store.ClusterState;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.model.AcmeAccount;
import skep.model.AcmeBinding;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.CertificateChoice;
import skep.model.Cluster;
import skep.model.ClusterSpec;
import skep.model.ClusterSpec.AcmeConfig;
import skep.model.RouteSpec;

/// Decides what is to be done for the certificates that HTTPS routes need:
///
///     no certificate, or time to renew -> PlaceOrder -> (all nodes serve the challenge) Ask
///
/// A host's own certificate is renewed whatever else covers the host. A host without a route gets
/// none, and its certificate is not renewed.
public final class CertificateReconciler {
  /// How long a node that is ready may take to serve the challenge responses.
  private static final Duration NODE_TIMEOUT = Duration.ofSeconds(30);

  /// This long before its expiry, a certificate is renewed even if that leaves its other hosts
  /// without one. The coming expiry has been reported as a problem for some days by then.
  private static final Duration LAST_DAYS = Duration.ofDays(3);

  private final ClusterState state;
  private final CertificateChoice choice;
  private final long served;
  private final Instant now;
  private final ArrayList<CertificateStep> steps = new ArrayList<>();
  private Optional<Instant> wakeAt = Optional.empty();

  /// What to do now.
  ///
  /// @param steps one for each host at most
  /// @param wakeAt when to decide again even if nothing changes
  public record CertificatePlan(List<CertificateStep> steps, Optional<Instant> wakeAt) {
    public CertificatePlan {
      steps = List.copyOf(steps);
    }
  }

  private CertificateReconciler(ClusterState state, long served, Instant now) {
    this.state = state;
    this.choice = choice(state);
    this.served = served;
    this.now = now;
  }

  /// @param served revision of the state whose certificates and answers every node serves
  public static CertificatePlan plan(ClusterState state, long served, Instant now) {
    return plan(state, hosts(state), served, now);
  }

  static CertificatePlan plan(
      ClusterState state, SortedMap<String, CertificateSource> hosts, long served, Instant now) {
    var reconciler = new CertificateReconciler(state, served, now);
    var known = byName(state);
    hosts.forEach(
        (host, source) -> reconciler.next(host, source, Optional.ofNullable(known.get(host))));
    reconciler.account();
    return new CertificatePlan(reconciler.steps, reconciler.wakeAt);
  }

  static CertificateChoice choice(ClusterState state) {
    return new CertificateChoice(
        IngressRouter.httpRoutes(state).stream().map(HttpRoute::spec).toList());
  }

  private static SortedMap<String, Certificate> byName(ClusterState state) {
    var known = new TreeMap<String, Certificate>();
    state.all(Certificate.KIND).values().forEach(each -> known.put(each.name(), each));
    return known;
  }

  /// Hosts of HTTPS routes, each with where its certificate comes from unless a user gives one. A
  /// route that names a certificate counts only if its host already has an automatic one.
  static SortedMap<String, CertificateSource> hosts(ClusterState state) {
    boolean isPublicOnly = config(state).url().isEmpty();
    var choice = choice(state);
    var known = byName(state);
    var hosts = new TreeMap<String, CertificateSource>();
    for (var route : IngressRouter.httpRoutes(state)) {
      var host = route.match().host();
      var tls = choice.tlsOf(host);
      var kept =
          Optional.ofNullable(known.getOrDefault(host, known.get(tls)))
              .filter(each -> each.name().equals(host) || each.isFor(host))
              .map(Certificate::source)
              .orElse(CertificateSource.GIVEN);
      var spec = route.spec();
      if (spec.namesCertificate() ? kept != CertificateSource.GIVEN : spec.wantsTls()) {
        boolean isLocal =
            tls.equals(RouteSpec.LOCAL)
                || (!tls.equals(RouteSpec.AUTOMATIC) && kept == CertificateSource.LOCAL)
                || (isPublicOnly && !CertificateChoice.isPublic(host));
        hosts.put(host, isLocal ? CertificateSource.LOCAL : CertificateSource.ACME);
      }
    }
    return hosts;
  }

  /// The swarm's settings for its ACME CA.
  public static AcmeConfig config(ClusterState state) {
    return state
        .cluster()
        .map(Cluster::spec)
        .flatMap(ClusterSpec::acme)
        .orElse(AcmeConfig.DEFAULTS);
  }

  /// The account at the swarm's CA. Empty if one must be registered first, also to replace an
  /// account that is older than the external account binding.
  public static Optional<AcmeAccount> usableAccount(ClusterState state) {
    return state
        .object(AcmeAccount.KIND, config(state).directory())
        .filter(_ -> pendingBinding(state).isEmpty());
  }

  public static Optional<AcmeBinding> pendingBinding(ClusterState state) {
    return state.object(AcmeBinding.KIND, AcmeBinding.ID).filter(AcmeBinding::isPending);
  }

  /// Whether the operator has chosen a CA, or the swarm needs the default one and has already
  /// contacted it.
  public static boolean isCaInUse(ClusterState state) {
    var config = config(state);
    boolean wasContacted =
        state.object(AcmeAccount.KIND, config.directory()).isPresent()
            || state.all(Certificate.KIND).values().stream()
                .anyMatch(certificate -> certificate.problem().startsWith(config.directory()));
    return !config.url().isEmpty()
        || (wasContacted && hosts(state).containsValue(CertificateSource.ACME));
  }

  /// Whether a certificate may stay until its renewal. One that a user has added or imported may.
  ///
  /// @param wanted where the host's certificates come from
  /// @param directory of the swarm's CA
  static boolean fits(Certificate certificate, CertificateSource wanted, String directory) {
    return wanted == CertificateSource.LOCAL
        || (certificate.source() != CertificateSource.LOCAL
            && certificate.directory().map(directory::equals).orElse(true));
  }

  private void next(String host, CertificateSource source, Optional<Certificate> known) {
    var waiting = known.flatMap(Certificate::nextTry).filter(now::isBefore);
    if (known.isPresent() && known.get().order().isPresent()) {
      if (waiting.isPresent()) {
        wake(waiting.get());
      } else {
        resume(known.get());
      }
      return;
    }
    var all = state.all(Certificate.KIND).values();
    var directory = config(state).directory();
    boolean mayShare = !choice.tlsOf(host).equals(RouteSpec.LOCAL);
    var shared = choice.among(all, host, now).filter(it -> mayShare || it.source() == source);
    var usable =
        known
            .filter(own -> own.source() != CertificateSource.GIVEN || own.covers(host, now))
            .or(() -> shared)
            .filter(it -> fits(it, source, directory) && it.covers(host, now))
            .filter(it -> it.renewAt().map(now::isBefore).orElse(true));
    var lastDays = known.flatMap(Certificate::notAfter).orElse(now).minus(LAST_DAYS);
    if (usable.isPresent()) {
      keep(usable.get(), host);
    } else if (now.isBefore(lastDays) && isNeededByOthers(known.orElseThrow())) {
      wake(lastDays);
    } else if (waiting.isPresent()) {
      wake(waiting.get());
    } else if (source == CertificateSource.LOCAL) {
      steps.add(new Issue(host, known));
    } else if (!host.startsWith("*")) {
      steps.add(new PlaceOrder(host, known));
    }
  }

  /// A renewal is for one name, so it takes an imported certificate away from its other hosts.
  private boolean isNeededByOthers(Certificate own) {
    var rest = state.all(Certificate.KIND).values().stream().filter(it -> !it.equals(own)).toList();
    var renewed = own.withHosts(List.of(own.name()));
    return choice.hosts().stream()
        .filter(host -> own.isFor(host) && !renewed.isFor(host))
        .anyMatch(host -> rest.stream().noneMatch(other -> other.covers(host, now)));
  }

  private void resume(Certificate certificate) {
    var deadline = certificate.updatedAt().plus(NODE_TIMEOUT);
    if (served >= certificate.version().index() || !now.isBefore(deadline)) {
      steps.add(new Ask(certificate));
    } else {
      wake(deadline);
    }
  }

  private void keep(Certificate certificate, String host) {
    certificate.notAfter().ifPresent(this::wake);
    certificate.renewAt().ifPresent(this::wake);
    if (certificate.source() == CertificateSource.ACME
        && fits(certificate, CertificateSource.ACME, config(state).directory())) {
      certificate
          .nextTry()
          .or(certificate::adviceAt)
          .ifPresent(at -> schedule(new Advise(certificate), at));
    } else if (certificate.source() == CertificateSource.LOCAL && certificate.name().equals(host)) {
      // An order has failed and is no longer wanted. A new certificate clears its problem.
      certificate
          .nextTry()
          .ifPresent(at -> schedule(new Issue(host, Optional.of(certificate)), at));
    }
  }

  private void account() {
    var config = config(state);
    usableAccount(state)
        .filter(account -> !account.email().equals(Optional.of(config.email())))
        .ifPresent(account -> schedule(new UpdateAccount(account), account.nextTry().orElse(now)));
  }

  private void schedule(CertificateStep step, Instant at) {
    if (now.isBefore(at)) {
      wake(at);
    } else if (steps.stream().noneMatch(other -> other.host().equals(step.host()))) {
      steps.add(step);
    }
  }

  private void wake(Instant at) {
    wakeAt = wakeAt.filter(at::isAfter).or(() -> Optional.of(at));
  }
}
