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
/// A host without a route gets none, and its certificate is not renewed.
public final class CertificateReconciler {
  /// How long a node that is ready may take to serve the challenge responses.
  private static final Duration NODE_TIMEOUT = Duration.ofSeconds(30);

  /// Ends of names that no public CA knows (RFC 6761, RFC 6762, RFC 8375, and what routers use).
  private static final List<String> PRIVATE =
      List.of(
          "arpa",
          "corp",
          "home",
          "internal",
          "intranet",
          "invalid",
          "lan",
          "local",
          "localhost",
          "private",
          "test");

  private final ClusterState state;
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
    var known = new TreeMap<String, Certificate>();
    state.all(Certificate.KIND).values().forEach(each -> known.put(each.name(), each));
    hosts.forEach(
        (host, source) -> reconciler.next(host, source, Optional.ofNullable(known.get(host))));
    reconciler.account();
    return new CertificatePlan(reconciler.steps, reconciler.wakeAt);
  }

  /// Hosts of HTTPS routes, each with where its certificate comes from unless a user gives one.
  static SortedMap<String, CertificateSource> hosts(ClusterState state) {
    boolean isPublicOnly = config(state).url().isEmpty();
    var hosts = new TreeMap<String, CertificateSource>();
    for (var route : IngressRouter.httpRoutes(state)) {
      var tls = route.spec().tls();
      // Others name a certificate that is stored.
      if (tls.equals(RouteSpec.AUTOMATIC) || tls.equals(RouteSpec.LOCAL)) {
        var host = route.match().host();
        boolean isLocal = tls.equals(RouteSpec.LOCAL) || (isPublicOnly && !isPublic(host));
        hosts.merge(
            host,
            isLocal ? CertificateSource.LOCAL : CertificateSource.ACME,
            (a, b) -> a == b ? a : CertificateSource.LOCAL);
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

  /// Whether a CA on the Internet can know the host.
  static boolean isPublic(String host) {
    int dot = host.lastIndexOf('.');
    var end = host.substring(dot + 1);
    return dot > 0 && !PRIVATE.contains(end) && !end.matches("[0-9]+");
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
    boolean isFromOtherCa =
        CertificateChoice.best(all, host, RouteSpec.AUTOMATIC, now)
            .filter(best -> !fits(best, source, directory))
            .isPresent();
    var usable =
        all.stream()
            .filter(certificate -> fits(certificate, source, directory))
            .filter(certificate -> certificate.covers(host, now))
            .filter(
                certificate -> !certificate.renewAt().map(at -> !now.isBefore(at)).orElse(false))
            .findFirst();
    if (usable.isPresent() && !isFromOtherCa) {
      keep(usable.get(), host);
    } else if (waiting.isPresent()) {
      wake(waiting.get());
    } else if (source == CertificateSource.LOCAL) {
      steps.add(new Issue(host, known));
    } else if (!host.startsWith("*")) {
      steps.add(new PlaceOrder(host, known));
    }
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
