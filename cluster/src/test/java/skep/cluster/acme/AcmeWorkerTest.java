package skep.cluster.acme;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import skep.cluster.acme.NameProbe.NameResult;
import skep.core.certificates.CertificateReconciler;
import skep.core.certificates.CertificateStep;
import skep.core.reconcile.World;
import skep.ingress.ca.WebCertificate;
import skep.ingress.ca.WebKey;
import skep.ingress.jdktls.JdkTls;
import skep.ingress.pem.Pem;
import skep.ingress.tls.HostCertificates;
import skep.model.AcmeAccount;
import skep.model.AcmeBinding;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.ClusterBuilder;
import skep.model.ClusterObject;
import skep.model.ClusterObject.Version;
import skep.model.ClusterSpec;
import skep.model.ClusterSpec.AcmeConfig;
import skep.model.ClusterSpec.ExternalAccount;
import skep.model.ModelJson;
import skep.text.Value;

/// The protocol, against Let's Encrypt's test CA.
@Tag("lab")
class AcmeWorkerTest {
  private static final String HOST = "app.example.com";

  /// The CA gets no response for this name.
  private static final String DEAD_HOST = "dead.example.com";

  @TempDir private static Path directory;
  private static Pebble pebble;
  private static HttpServer node;
  private static final HostCertificates CHALLENGES = new HostCertificates(JdkTls::new);

  private final World world = new World();
  private NameResult finding = new NameResult.Ours();

  @BeforeAll
  static void start() throws Exception {
    assumeTrue(Files.exists(Pebble.PROGRAM), "apt install pebble");
    pebble = Pebble.start(directory);
    node =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), pebble.httpPort()), 0);
    node.createContext(
        "/",
        exchange -> {
          if (exchange.getRequestHeaders().getFirst("Host").startsWith(DEAD_HOST)) {
            exchange.close();
            return;
          }
          var body =
              CHALLENGES.answer(exchange.getRequestURI().getPath()).orElse("").getBytes(US_ASCII);
          exchange.sendResponseHeaders(body.length == 0 ? 404 : 200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    node.start();
  }

  @AfterAll
  static void stop() {
    if (pebble != null) {
      pebble.close();
      node.stop(0);
    }
  }

  @BeforeEach
  void swarm() {
    configure(pebble.config());
  }

  private void configure(AcmeConfig config) {
    world.put(
        ClusterBuilder.builder()
            .id("swarm1")
            .createdAt(world.now())
            .updatedAt(world.now())
            .spec(ClusterSpec.defaults().withAcme(Optional.of(config)))
            .build());
  }

  /// Each step by another leader, which knows only what is in the log.
  private List<ClusterObject> carryOut(CertificateStep step) throws Exception {
    var worker = new AcmeWorker(new SecureRandom(), InstantSource.system(), (_, _) -> finding);
    return worker.carryOut(step, world.state()).get(60, TimeUnit.SECONDS);
  }

  private void store(List<ClusterObject> results) {
    world.put(results.toArray(ClusterObject[]::new));
    CHALLENGES.replace("swarm1", List.copyOf(world.state().all(Certificate.KIND).values()));
  }

  /// Repeats a step that has only made the account.
  private Certificate step(CertificateStep step) throws Exception {
    var results = carryOut(step);
    store(results);
    return results.getLast() instanceof AcmeAccount ? step(step) : stored(step.host());
  }

  private Certificate stored(String host) {
    return world.state().all(Certificate.KIND).values().stream()
        .filter(each -> each.name().equals(host))
        .findFirst()
        .orElseThrow();
  }

  private void route(String label) {
    world.service(
        World.spec("web", World.global())
            .withLabels(new TreeMap<>(Map.of("skep.route." + HOST, label))));
  }

  private List<CertificateStep> planned() {
    return CertificateReconciler.plan(world.state(), world.state().revision(), Instant.now())
        .steps();
  }

  private void settle() throws Exception {
    for (int i = 0; i < 5 && !planned().isEmpty(); i++) {
      store(carryOut(planned().getFirst()));
    }
    assertThat(planned()).isEmpty();
  }

  private AcmeAccount account() {
    return world.state().object(AcmeAccount.KIND, pebble.config().directory()).orElseThrow();
  }

  private AcmeClient client() throws Exception {
    var key = new WebKey(new SecureRandom()).pair(account().keyPem());
    var client = new AcmeClient(pebble.config().directory(), pebble.config().caPem(), key);
    client.use(account().url());
    return client;
  }

  @Test
  void a_certificate_is_ordered_once_and_renewed() throws Exception {
    long before = pebble.orders();
    var ordered = step(new CertificateStep.PlaceOrder(HOST, Optional.empty()));
    assertThat(ordered.problem()).isEmpty();
    var _ = step(new CertificateStep.Ask(ordered));
    // A leader that was killed before it stored the certificate: the next one gets the same
    // order's.
    var valid = step(new CertificateStep.Ask(ordered));

    assertThat(valid.problem()).isEmpty();
    assertThat(valid.hosts()).containsExactly(HOST);
    assertThat(valid.order()).isEmpty();
    assertThat(valid.covers(HOST, InstantSource.system().instant())).isTrue();
    assertThat(valid.renewAt().orElseThrow()).isBefore(valid.notAfter().orElseThrow());
    assertThat(WebCertificate.read(valid.chainPem(), valid.keyPem()).hosts()).containsExactly(HOST);
    assertThat(pebble.orders()).isEqualTo(before + 1);
    assertThat(world.state().all(AcmeAccount.KIND)).hasSize(1);

    var again = step(new CertificateStep.PlaceOrder(HOST, Optional.of(valid)));
    var renewed = step(new CertificateStep.Ask(again));

    assertThat(again.chainPem()).as("the old one serves on").isEqualTo(valid.chainPem());
    assertThat(renewed.problem()).isEmpty();
    assertThat(renewed.chainPem()).isNotEqualTo(valid.chainPem());
    assertThat(world.state().all(AcmeAccount.KIND)).hasSize(1);
  }

  @Test
  void nothing_is_ordered_while_the_name_leads_elsewhere() throws Exception {
    long before = pebble.orders();
    finding = new NameResult.Elsewhere("DNS does not know " + HOST);
    var failed = step(new CertificateStep.PlaceOrder(HOST, Optional.empty()));

    assertThat(failed.problem())
        .startsWith("DNS does not know app.example.com; nothing is ordered until it leads here")
        .contains("--acme-host-check=false");
    assertThat(failed.nextTry()).isPresent();
    assertThat(pebble.orders()).isEqualTo(before);
  }

  @Test
  void behind_split_dns_the_check_can_be_skipped_and_never_stops_a_renewal() throws Exception {
    finding = new NameResult.Elsewhere("DNS does not know " + HOST);
    var config = pebble.config();
    configure(new AcmeConfig(config.email(), config.url(), config.caPem(), Optional.empty(), true));
    var valid =
        step(new CertificateStep.Ask(step(new CertificateStep.PlaceOrder(HOST, Optional.empty()))));
    assertThat(valid.hosts()).containsExactly(HOST);

    configure(config);
    var renewal = valid;
    for (int check = 0; check < 4; check++) {
      assertThat(renewal.order()).isEmpty();
      renewal = step(new CertificateStep.PlaceOrder(HOST, Optional.of(renewal)));
    }

    assertThat(step(new CertificateStep.Ask(renewal)).chainPem()).isNotEqualTo(valid.chainPem());
  }

  @Test
  void a_failed_check_is_reported_in_the_cas_words_and_waits() throws Exception {
    var silent = step(new CertificateStep.PlaceOrder("silent.example.com", Optional.empty()));
    CHALLENGES.replace("swarm1", List.of());
    var failed = step(new CertificateStep.Ask(silent));

    assertThat(failed.problem()).containsIgnoringCase("silent.example.com");
    assertThat(failed.order()).isEmpty();
    assertThat(Duration.between(InstantSource.system().instant(), failed.nextTry().orElseThrow()))
        .isBetween(Duration.ofSeconds(50), Duration.ofSeconds(60));
  }

  @Test
  void a_silent_address_is_named_when_the_ca_cannot_connect_and_is_tried_sooner() throws Exception {
    finding = new NameResult.Partly("DNS also leads to 192.0.2.3");
    var ordered = step(new CertificateStep.PlaceOrder(DEAD_HOST, Optional.empty()));

    var failed = step(new CertificateStep.Ask(ordered.withFailures(1)));

    assertThat(failed.status(Instant.now()))
        .startsWith("DNS also leads to 192.0.2.3: repair that host")
        .contains("The CA says: ", DEAD_HOST);
    assertThat(Duration.between(Instant.now(), failed.nextTry().orElseThrow()))
        .isBetween(Duration.ofSeconds(100), Duration.ofMinutes(2));
  }

  /// The steps make the account, the order and the certificate.
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void a_leader_that_dies_before_it_stores_a_step_costs_no_order(int storedSteps) throws Exception {
    long before = pebble.orders();
    route("80");
    for (int i = 0; i < storedSteps; i++) {
      store(carryOut(planned().getFirst()));
    }
    var _ = carryOut(planned().getFirst());
    settle();

    assertThat(stored(HOST).status(Instant.now())).isEqualTo("valid");
    assertThat(pebble.orders()).isEqualTo(before + 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"asked", "ready", "finalized"})
  void a_leader_that_dies_while_the_ca_works_costs_no_order(String last) throws Exception {
    long before = pebble.orders();
    route("80");
    var order = step(planned().getFirst()).order().orElseThrow();
    try (var client = client()) {
      client.post(order.challenges().getFirst().url(), Value.noFields());
      for (int i = 0;
          !last.equals("asked")
              && !client.read(order.url()).json().get("status").text().equals("ready");
          i++) {
        assertThat(i).isLessThan(200);
        Thread.sleep(50); // until the CA has validated
      }
      if (last.equals("finalized")) {
        var keys = new WebKey(new SecureRandom());
        var request = AcmeClient.base64(keys.request(keys.pair(order.keyPem()), List.of(HOST)));
        client.post(
            client.read(order.url()).json().get("finalize").text(),
            Value.noFields().with("csr", request));
      }
    }
    settle();

    assertThat(stored(HOST).status(Instant.now())).isEqualTo("valid");
    assertThat(pebble.orders()).isEqualTo(before + 1);
  }

  /// Pebble lists three orders on a page.
  @Test
  void a_lost_order_is_found_among_those_of_other_hosts() throws Exception {
    long before = pebble.orders();
    for (int i = 0; i < 4; i++) {
      var _ = step(new CertificateStep.PlaceOrder(i + HOST, Optional.empty()));
    }
    route("80");
    var _ = carryOut(planned().getFirst());
    settle();

    assertThat(stored(HOST).status(Instant.now())).isEqualTo("valid");
    assertThat(pebble.orders()).isEqualTo(before + 5);
  }

  @Test
  void a_local_certificate_serves_until_the_ordered_one_is_there() throws Exception {
    route("80,tls=local");
    var local = step(planned().getFirst());
    route("80");
    finding = new NameResult.Elsewhere("DNS does not know " + HOST);
    var failed = step(planned().getFirst());
    assertThat(failed.chainPem()).isEqualTo(local.chainPem());

    finding = new NameResult.Ours();
    world.put(failed.withNextTry(Optional.empty()));
    settle();

    assertThat(stored(HOST).issuer()).contains("Pebble");
    assertThat(stored(HOST).source()).isEqualTo(CertificateSource.ACME);
    configure(AcmeConfig.DEFAULTS);
    assertThat(planned()).singleElement().isInstanceOf(CertificateStep.PlaceOrder.class);
  }

  @Test
  void advice_waits_after_a_failure_and_then_clears_it() throws Exception {
    route("80");
    settle();
    world.put(stored(HOST).withAdviceAt(Optional.of(Instant.EPOCH)));
    configure(
        new AcmeConfig(
            pebble.config().email(), pebble.config().url(), "", Optional.empty(), false));
    var failed = step(planned().getFirst());
    assertThat(failed.problem()).isNotEmpty();
    assertThat(planned()).isEmpty();

    configure(pebble.config());
    var advised = step(new CertificateStep.Advise(failed));

    assertThat(advised.problem()).isEmpty();
    assertThat(advised.failures()).isZero();
    assertThat(advised.nextTry()).isEmpty();
  }

  @Test
  void the_ca_gets_a_new_address() throws Exception {
    var _ = step(new CertificateStep.PlaceOrder(HOST, Optional.empty()));
    for (var email : List.of("new@example.com", "")) {
      configure(
          new AcmeConfig(
              email, pebble.config().url(), pebble.config().caPem(), Optional.empty(), false));
      settle();
      try (var client = client()) {
        assertThat(client.read(account().url()).json().get("contact").texts())
            .isEqualTo(email.isEmpty() ? List.of() : List.of("mailto:" + email));
      }
      assertThat(ModelJson.read(AcmeAccount.class, ModelJson.write(account())).email())
          .contains(email);
    }

    configure(
        new AcmeConfig(
            "no address", pebble.config().url(), pebble.config().caPem(), Optional.empty(), false));
    settle();
    assertThat(account().nextTry()).isPresent();
  }

  @Test
  void a_ca_that_requires_a_binding_takes_orders_only_with_the_right_key(@TempDir Path files)
      throws Exception {
    try (var strict = Pebble.start(files, true)) {
      configure(strict.config());
      assertThat(order("a.example.com").problem()).contains("--acme-eab-kid");

      bind(strict, "first", Pebble.HMAC_KEY);
      assertThat(order("b.example.com").order()).isPresent();
      assertThat(CertificateReconciler.pendingBinding(world.state())).as("key erased").isEmpty();
      var first = CertificateReconciler.usableAccount(world.state()).orElseThrow();

      bind(strict, "second", "b".repeat(64));
      assertThat(order("c.example.com").problem()).containsIgnoringCase("external account binding");
      assertThat(world.state().all(AcmeAccount.KIND).values()).containsExactly(first);

      bind(strict, "second", Pebble.HMAC_KEY);
      assertThat(order("d.example.com").order()).isPresent();
      assertThat(CertificateReconciler.usableAccount(world.state()).orElseThrow().url())
          .isNotEqualTo(first.url());
    }
  }

  private Certificate order(String host) throws Exception {
    return step(new CertificateStep.PlaceOrder(host, Optional.empty()));
  }

  private void bind(Pebble ca, String keyId, String hmacKey) {
    configure(ca.config().withExternalAccount(Optional.of(new ExternalAccount(keyId, ""))));
    world.put(new AcmeBinding(AcmeBinding.ID, Version.NONE, world.now(), hmacKey));
  }

  private void loseAccount() {
    var key = Pem.write(new WebKey(new SecureRandom()).generate().getPrivate());
    var lost = account().url().replaceFirst("[^/]+$", "fffffff");
    world.put(
        AcmeAccount.of(account().id(), world.now(), lost, key).withVersion(account().version()));
  }

  @Test
  void an_account_that_the_ca_has_lost_is_registered_again() throws Exception {
    var host = "reset.example.com";
    var begun = step(new CertificateStep.PlaceOrder(host, Optional.empty()));
    loseAccount();

    var failed = step(new CertificateStep.Ask(begun));
    assertThat(failed.problem()).endsWith("a new one was registered");
    assertThat(failed.order()).isEmpty();
    var ordered = step(new CertificateStep.PlaceOrder(host, Optional.of(failed)));
    assertThat(step(new CertificateStep.Ask(ordered)).covers(host, Instant.now())).isTrue();

    loseAccount();
    store(carryOut(new CertificateStep.UpdateAccount(account())));
    assertThat(account().url()).doesNotEndWith("fffffff");
    assertThat(account().email()).contains("admin@example.com");
  }
}
