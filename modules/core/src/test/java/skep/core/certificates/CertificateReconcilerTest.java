package skep.core.certificates;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import skep.core.reconcile.World;
import skep.model.AcmeAccount;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.Certificate.Order;
import skep.model.CertificateChoice;
import skep.model.ClusterSpec.AcmeConfig;

class CertificateReconcilerTest {
  private static final String HOST = "app.example.com";
  private static final Order ORDER = new Order("url", "directory", "key", List.of());

  private final World world = new World();
  private final TreeMap<String, CertificateSource> hosts = new TreeMap<>();

  private Certificate certificate(CertificateSource source, int daysLeft) {
    var end = world.now().plus(Duration.ofDays(daysLeft));
    var certificate =
        Certificate.of("c1", world.now(), HOST, source)
            .withHosts(List.of(HOST))
            .withNotAfter(Optional.of(end));
    return source == CertificateSource.GIVEN
        ? certificate
        : certificate.withRenewAt(Optional.of(end.minus(Duration.ofDays(30))));
  }

  /// The steps, and the delay until the next check.
  private String plan(long served) {
    var plan = CertificateReconciler.plan(world.state(), hosts, served, world.now());
    var steps =
        plan.steps().stream()
            .map(step -> step.getClass().getSimpleName() + " " + step.host())
            .collect(joining(", "));
    return steps + plan.wakeAt().map(at -> " @" + Duration.between(world.now(), at)).orElse("");
  }

  private String plan() {
    return plan(world.state().revision());
  }

  @Test
  void a_route_without_a_certificate_gets_one() {
    assertThat(plan()).isEmpty();
    hosts.put(HOST, CertificateSource.ACME);
    hosts.put("wiki.lan", CertificateSource.LOCAL);

    assertThat(plan()).isEqualTo("PlaceOrder app.example.com, Issue wiki.lan");
  }

  @Test
  void nothing_is_ordered_for_a_name_with_a_star() {
    hosts.put("*.example.com", CertificateSource.ACME);

    assertThat(plan()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "ACME,  90, ' @PT1440H'",
    "ACME,  30, PlaceOrder app.example.com",
    "ACME,  -1, PlaceOrder app.example.com",
    "LOCAL, 20, Issue app.example.com",
    "GIVEN, 20, ' @PT480H'",
    "GIVEN, -1, PlaceOrder app.example.com"
  })
  void a_certificate_is_renewed_in_time(CertificateSource source, int daysLeft, String expected) {
    hosts.put(HOST, source == CertificateSource.LOCAL ? source : CertificateSource.ACME);
    world.put(certificate(source, daysLeft));

    assertThat(plan()).isEqualTo(expected);
  }

  @Test
  void a_certificate_for_all_names_beside_it_is_enough() {
    hosts.put(HOST, CertificateSource.ACME);
    world.put(certificate(CertificateSource.GIVEN, 20).withHosts(List.of("*.example.com")));

    assertThat(plan()).isEqualTo(" @PT480H");
  }

  @Test
  void the_ca_is_asked_when_every_node_serves_the_challenge() {
    hosts.put(HOST, CertificateSource.ACME);
    world.put(
        Certificate.of("c1", world.now(), HOST, CertificateSource.ACME)
            .withOrder(Optional.of(ORDER)));

    assertThat(plan(0)).isEqualTo(" @PT30S");
    assertThat(plan()).isEqualTo("Ask app.example.com");
    world.pass(Duration.ofSeconds(30));
    assertThat(plan(0)).as("a node does not answer").isEqualTo("Ask app.example.com");
  }

  @Test
  void a_failure_is_waited_out() {
    hosts.put(HOST, CertificateSource.ACME);
    var failed =
        Certificate.of("c1", world.now(), HOST, CertificateSource.ACME)
            .withProblem("no")
            .withNextTry(Optional.of(world.now().plusSeconds(60)));
    world.put(failed);

    assertThat(plan()).isEqualTo(" @PT1M");
    world.put(failed.withOrder(Optional.of(ORDER)));
    assertThat(plan()).isEqualTo(" @PT1M");
    world.pass(Duration.ofSeconds(60));
    assertThat(plan()).isEqualTo("Ask app.example.com");
  }

  @Test
  void the_ca_is_asked_for_advice_daily() {
    hosts.put(HOST, CertificateSource.ACME);
    var advised = certificate(CertificateSource.ACME, 90);
    world.put(advised.withAdviceAt(Optional.of(world.now().plus(Duration.ofHours(1)))));

    assertThat(plan()).isEqualTo(" @PT1H");
    world.pass(Duration.ofHours(1));
    assertThat(plan()).startsWith("Advise app.example.com");
  }

  @Test
  void a_host_without_a_route_is_left_alone() {
    world.put(certificate(CertificateSource.ACME, 1));

    assertThat(plan()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "app.example.com, true",
    "example.com, true",
    "wiki.lan, false",
    "wiki, false",
    "printer.local, false",
    "a.home.arpa, false",
    "10.0.0.1, false"
  })
  void a_name_is_public_or_not(String host, boolean isPublic) {
    assertThat(CertificateChoice.isPublic(host)).isEqualTo(isPublic);
  }

  @Test
  void failed_advice_is_waited_out() {
    hosts.put(HOST, CertificateSource.ACME);
    world.put(
        certificate(CertificateSource.ACME, 90)
            .withAdviceAt(Optional.of(world.now()))
            .withNextTry(Optional.of(world.now().plusSeconds(60))));

    assertThat(plan()).isEqualTo(" @PT1M");
    world.pass(Duration.ofSeconds(60));
    assertThat(plan()).startsWith("Advise");
  }

  @Test
  void a_certificate_of_another_ca_is_replaced() {
    hosts.put(HOST, CertificateSource.ACME);
    var ordered = certificate(CertificateSource.ACME, 90);

    world.put(certificate(CertificateSource.LOCAL, 90));
    assertThat(plan()).isEqualTo("PlaceOrder app.example.com");
    world.put(ordered.withDirectory(Optional.of("https://staging.test")));
    assertThat(plan()).isEqualTo("PlaceOrder app.example.com");
    world.put(ordered.withDirectory(Optional.of(AcmeConfig.LETS_ENCRYPT)));
    assertThat(plan()).isEqualTo(" @PT1440H");
  }

  @Test
  void a_host_that_is_local_again_loses_the_problem_of_its_order() {
    hosts.put(HOST, CertificateSource.LOCAL);
    world.put(
        certificate(CertificateSource.LOCAL, 90)
            .withProblem("no")
            .withNextTry(Optional.of(world.now())));

    assertThat(plan()).startsWith("Issue");
  }

  @Test
  void an_account_follows_the_swarms_address() {
    var account = AcmeAccount.of(AcmeConfig.LETS_ENCRYPT, world.now(), "url", "key");

    world.put(account.withEmail("", world.now()));
    assertThat(plan()).isEmpty();
    world.put(account.withEmail("old@example.com", world.now()));
    assertThat(plan()).startsWith("UpdateAccount");
    world.put(account.withNextTry(world.now().plusSeconds(60)));
    assertThat(plan()).isEqualTo(" @PT1M");
  }
}
