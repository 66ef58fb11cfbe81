package skep.cluster.acme;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.SecureRandom;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import skep.cluster.acme.NameProbe.NameResult;
import skep.core.certificates.CertificateStep;
import skep.core.certificates.RouteCertificates;
import skep.core.certificates.RouteCertificates.CertificateHealth;
import skep.core.certificates.RouteCertificates.Coverage;
import skep.core.reconcile.World;
import skep.core.routing.IngressRouter;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.ClusterBuilder;
import skep.model.ClusterSpec;
import skep.model.ClusterSpec.AcmeConfig;

/// What a route shows after the checks of its name.
final class FirstCertificateTest {
  private static final String HOST = "app.example.com";
  private static final NameResult SILENT = new NameResult.Silent("nobody answers");

  private final World world = new World();
  private Certificate certificate = Certificate.of("c1", world.now(), HOST, CertificateSource.ACME);

  @BeforeEach
  void swarm() {
    var acme = new AcmeConfig("", "https://127.0.0.1:0/directory", "", Optional.empty(), false);
    world.put(
        ClusterBuilder.builder()
            .id("swarm1")
            .createdAt(world.now())
            .updatedAt(world.now())
            .spec(ClusterSpec.defaults().withAcme(Optional.of(acme)))
            .build());
    world.service(
        World.spec("web", World.global())
            .withLabels(new TreeMap<>(Map.of("skep.route." + HOST, "80"))));
  }

  private CertificateHealth after(NameResult result) {
    var worker = new AcmeWorker(new SecureRandom(), world::now, (_, _) -> result);
    var step = new CertificateStep.PlaceOrder(HOST, Optional.of(certificate));
    certificate = (Certificate) worker.carryOut(step, world.state()).join().getLast();
    world.put(certificate);
    return new RouteCertificates(world.state(), world.now())
        .of(IngressRouter.httpRoutes(world.state()).getFirst().spec());
  }

  @Test
  void the_route_is_ordering_through_the_silent_checks() {
    for (int check = 0; check < 3; check++) {
      var health = after(SILENT);

      assertThat(health.coverage()).isEqualTo(Coverage.ORDERING);
      assertThat(health.notes()).singleElement().asString().contains("no response on port 80");
      assertThat(certificate.status(world.now())).isEqualTo("ordering");
      assertThat(certificate.nextTry().orElseThrow()).isAfter(world.now());
    }
  }

  @Test
  void a_name_that_leads_elsewhere_fails_at_once() {
    assertThat(after(new NameResult.Elsewhere("DNS leads to 192.0.2.1")).coverage())
        .isEqualTo(Coverage.MISSING);
  }

  @Test
  void a_silent_check_for_a_renewal_is_a_problem() {
    certificate = certificate.withNotAfter(Optional.of(world.now().plusSeconds(60)));
    var _ = after(SILENT);

    assertThat(certificate.problem()).isEqualTo("nobody answers; nothing is ordered yet");
  }
}
