package skep.cluster.api.ingress;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import skep.base.testing.Seeds;
import skep.client.RouteInfo;
import skep.core.certificates.CertificateReconciler;
import skep.core.certificates.CertificateStep;
import skep.core.routing.IngressRouter;
import skep.core.store.ClusterState;
import skep.core.store.Draft;
import skep.core.store.StoredObjects;
import skep.health.Problem;
import skep.health.ProblemKind;
import skep.health.problems.ProblemList;
import skep.health.problems.SwarmData;
import skep.health.problems.SwarmReports;
import skep.ingress.http.ClientHello;
import skep.ingress.table.IngressFacts;
import skep.ingress.table.IngressTable.HttpRoute;
import skep.ingress.tls.HostCertificates;
import skep.ingress.tls.TlsConnection;
import skep.ingress.tls.TlsException;
import skep.ingress.tls.TlsLibrary;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;

/// Nodes, the reconciler and the reports agree on the certificate of each host.
final class CertificateAgreementTest {
  private static final List<String> HOSTS =
      List.of("a.z.com", "b.z.com", "*.z.com", "a.z.lan", "b.z.lan", "*.z.lan");

  /// Nodes read the real clock. All times here are whole days away from it.
  private final Instant now = Instant.now();

  private final Draft draft = new Draft(ClusterState.EMPTY);
  private final HostCertificates node = new HostCertificates(NamingTls::new);

  private record NamedChain(String name) implements TlsLibrary.TlsCertificate {}

  /// Ends each handshake with the name of the certificate that it was given.
  private static final class NamingTls implements TlsLibrary {
    @Override
    public TlsCertificate load(String chainPem, String keyPem) {
      return new NamedChain(chainPem.contains("BEGIN") ? "placeholder" : chainPem);
    }

    @Override
    public TlsConnection accept(
        TlsCertificate certificate, List<String> protocols, boolean isVersion13)
        throws TlsException {
      throw new TlsException(((NamedChain) certificate).name());
    }

    @Override
    public String version() {
      return "a stand-in";
    }
  }

  /// @param kind a source, or `STAGING`, or `REFUSED` for a failed renewal, or `EMPTY` for an entry
  ///   that awaits its first order
  private void store(String name, String kind, int daysLeft, boolean hasWildcard) {
    var source =
        kind.matches("GIVEN|LOCAL") ? CertificateSource.valueOf(kind) : CertificateSource.ACME;
    var entry = Certificate.of(name, now, name, source);
    var end = now.plus(Duration.ofDays(daysLeft));
    draft.put(
        kind.equals("EMPTY")
            ? entry.withNextTry(Optional.of(now))
            : entry
                .withChainPem(name)
                .withHosts(List.of(hasWildcard ? Certificate.wildcard(name) : name))
                .withProblem(kind.equals("REFUSED") ? "the CA refuses" : "")
                .withDirectory(
                    Optional.of("https://staging.test").filter(_ -> kind.equals("STAGING")))
                .withNotAfter(Optional.of(end))
                .withRenewAt(
                    Optional.of(end.minus(Duration.ofDays(30)))
                        .filter(_ -> !kind.equals("GIVEN"))));
  }

  private void route(String route, String option) {
    var name = "s" + draft.state().services().size();
    var service = StoredObjects.service(name, name);
    var labels = new TreeMap<String, String>();
    labels.put("skep.route." + route, "80," + option);
    draft.put(service.withSpec(service.spec().withLabels(labels)));
  }

  private List<Certificate> all() {
    return List.copyOf(draft.state().all(Certificate.KIND).values());
  }

  private String served(String host) {
    node.replace("swarm", all());
    node.chooseFor(IngressRouter.httpRoutes(draft.state()).stream().map(HttpRoute::spec).toList());
    try {
      var _ = node.accept(new ClientHello(host.replace("*", "any"), List.of(), true));
    } catch (TlsException named) {
      return String.valueOf(named.getMessage());
    }
    throw new AssertionError("the stand-in accepts no connection");
  }

  private boolean isCovered(String host) {
    return draft
        .state()
        .object(Certificate.KIND, served(host))
        .filter(it -> it.covers(host, now))
        .isPresent();
  }

  private List<CertificateStep> steps() {
    return CertificateReconciler.plan(draft.state(), Long.MAX_VALUE, now).steps();
  }

  private List<RouteInfo> routes() {
    return new RouteView(draft.state(), new IngressFacts(1, new TreeMap<>(), new TreeMap<>()))
        .routes(now);
  }

  private List<Problem> problems() {
    var reports =
        new SwarmReports(
            List.of(), List.of(), routes(), List.of(), SwarmData.NONE, List.of(), Optional.empty());
    return ProblemList.of(List.of(), List.of(), all(), reports, now).stream()
        .filter(it -> it.kind() == ProblemKind.CERTIFICATE_FAILING)
        .toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a.z.com | tls=auto     | ACME    | 60 | a.z.com | ''
          a.z.com | tls=auto     | ACME    | 20 | a.z.com | PlaceOrder
          a.z.com | tls=auto     | ACME    | -1 | b.z.com | PlaceOrder
          a.z.com | tls=auto     | STAGING | 60 | a.z.com | PlaceOrder
          a.z.com | tls=auto     | LOCAL   | 60 | b.z.com | PlaceOrder
          a.z.com | tls=auto     | EMPTY   | 0  | b.z.com | PlaceOrder
          a.z.com | tls=auto     | NONE    | 0  | b.z.com | ''
          a.z.com | tls=auto     | GIVEN   | 1  | a.z.com | ''
          a.z.com | tls=auto     | GIVEN   | -1 | b.z.com | ''
          a.z.com | tls=local    | NONE    | 0  | b.z.com | Issue
          a.z.com | tls=local    | ACME    | 60 | a.z.com | ''
          a.z.com | cert=a.z.com | ACME    | 20 | a.z.com | PlaceOrder
          a.z.com | cert=a.z.com | LOCAL   | 60 | a.z.com | ''
          a.z.com | cert=a.z.com | LOCAL   | 20 | a.z.com | Issue
          a.z.com | cert=b.z.com | ACME    | 20 | b.z.com | PlaceOrder
          a.z.com | cert=b.z.com | NONE    | 0  | b.z.com | ''
          a.z.lan | tls=auto     | LOCAL   | 60 | a.z.lan | ''
          a.z.lan | tls=auto     | LOCAL   | -1 | b.z.lan | Issue
          a.z.lan | tls=auto     | NONE    | 0  | b.z.lan | ''
          """)
  void a_neighbour_gets_a_lasting_wildcard(
      String host, String option, String own, int daysLeft, String served, String step) {
    route(host, option);
    if (!own.equals("NONE")) {
      store(host, own, daysLeft, false);
    }
    store("b" + host.substring(1), "GIVEN", 5000, true);

    assertThat(served(host)).isEqualTo(served);
    assertThat(steps().stream().map(it -> it.getClass().getSimpleName()).collect(joining()))
        .isEqualTo(step);
  }

  @Test
  void a_failed_renewal_is_a_warning_while_a_wildcard_serves() {
    route("a.z.com", "tls=auto");
    store("a.z.com", "REFUSED", -1, false);
    assertThat(problems()).singleElement().matches(Problem::isError);

    store("*.z.com", "GIVEN", 60, true);

    assertThat(problems()).singleElement().matches(it -> !it.isError());
    assertThat(problems().getFirst().text()).contains("the CA refuses", "another certificate");
  }

  @Test
  void an_imported_certificate_stays_until_its_last_days_for_a_host_that_has_no_other() {
    route("a.z.com", "cert=a.z.com");
    route("b.z.com", "cert=a.z.com");

    store("a.z.com", "ACME", 20, true);
    assertThat(steps()).map(CertificateStep::host).containsExactly("b.z.com");
    store("a.z.com", "ACME", 2, true);
    assertThat(steps()).map(CertificateStep::host).containsExactly("a.z.com", "b.z.com");
  }

  static LongStream seeds() {
    return Seeds.from(1, 150);
  }

  private static <T> T pick(Random random, List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void all_agree_after_each_step_and_no_host_loses_its_certificate(long seed) {
    var random = new Random(seed);
    for (int i = 0; i < 7; i++) {
      var host = pick(random, HOSTS);
      var options =
          List.of(
              "tls=auto",
              "tls=auto",
              "tls=local",
              "tls=off",
              "cert=" + host,
              "cert=" + pick(random, HOSTS));
      route(host + pick(random, List.of("", "/x", "/y")), pick(random, options));
    }
    for (int i = 0; i < 5; i++) {
      var kind = pick(random, List.of("GIVEN", "ACME", "LOCAL", "STAGING", "EMPTY"));
      store(
          pick(random, HOSTS),
          kind,
          pick(random, List.of(-5, 20, 60, 5000)),
          kind.matches("GIVEN|ACME") && random.nextBoolean());
    }
    var secure =
        routes().stream().filter(CertificateAgreementTest::isSecure).map(RouteInfo::host).toList();

    for (int round = 0; round < 20 && !steps().isEmpty(); round++) {
      checkReports();
      var covered = secure.stream().filter(this::isCovered).toList();
      var step = pick(random, steps());
      assertThat(all())
          .as("a valid added certificate is never replaced")
          .noneMatch(it ->
              it.name().equals(step.host())
                  && it.source() == CertificateSource.GIVEN
                  && it.covers(it.name(), now));
      store(step.host(), step instanceof CertificateStep.Issue ? "LOCAL" : "ACME", 90, false);
      assertThat(covered).allMatch(this::isCovered);
    }

    checkReports();
    assertThat(steps()).isEmpty();
    assertThat(all())
        .filteredOn(it -> secure.contains(it.name()) && it.source() != CertificateSource.GIVEN)
        .filteredOn(it -> !it.name().startsWith("*") && !it.isFor(Certificate.wildcard(it.name())))
        .as("the hosts' own certificates are renewed")
        .allMatch(it -> it.renewAt().filter(now::isBefore).isPresent());
  }

  private static boolean isSecure(RouteInfo route) {
    return !route.tls().isEmpty() && !route.state().equals(RouteInfo.UNUSED);
  }

  private void checkReports() {
    var routes = routes();
    var ordered = steps().stream().map(CertificateStep::host).toList();
    var broken =
        problems().stream().filter(Problem::isError).flatMap(it -> it.services().stream()).toList();
    for (var route : routes.stream().filter(CertificateAgreementTest::isSecure).toList()) {
      var host = route.host();
      assertThat(route.certificate(routes, all(), now).map(Certificate::name).orElse("placeholder"))
          .isEqualTo(served(host));
      if (isCovered(host)) {
        assertThat(route.state()).as(route.route()).isEqualTo(RouteInfo.SERVING);
        assertThat(broken).doesNotContain(route.service());
      } else {
        assertThat(route.state())
            .as(route.route())
            .isEqualTo(ordered.contains(host) ? RouteInfo.ORDERING : RouteInfo.NO_CERTIFICATE);
      }
      if (route.notes().contains("a certificate is being ordered")) {
        assertThat(ordered).contains(host);
      }
    }
  }
}
