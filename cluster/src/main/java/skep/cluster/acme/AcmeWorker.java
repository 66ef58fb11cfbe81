package skep.cluster.acme;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import skep.cluster.acme.NameProbe.NameResult;
import skep.cluster.ca.RandomIds;
import skep.cluster.manager.jobs.CertificateIssuer.CertificateWorker;
import skep.core.certificates.CertificateReconciler;
import skep.core.certificates.CertificateStep;
import skep.core.store.ClusterState;
import skep.ingress.ca.WebCertificate;
import skep.ingress.ca.WebKey;
import skep.ingress.pem.CaException;
import skep.ingress.pem.Pem;
import skep.model.AcmeAccount;
import skep.model.AcmeBinding;
import skep.model.Certificate;
import skep.model.Certificate.CertificateSource;
import skep.model.Certificate.Challenge;
import skep.model.Certificate.Order;
import skep.model.Cluster;
import skep.model.ClusterObject;
import skep.model.ClusterSpec.AcmeConfig;
import skep.model.ClusterSpec.ExternalAccount;
import skep.model.WebAuthority;
import skep.text.Failures;
import skep.text.Value;

/// Gets certificates from the swarm's ACME CA, or from its own one. Each step ends with a
/// certificate to be stored: with its progress, or with what went wrong and when to try again.
/// Thread-safe.
public final class AcmeWorker implements CertificateWorker {
  private static final System.Logger LOG = System.getLogger(AcmeWorker.class.getName());

  private static final Duration ORDER_TIMEOUT = Duration.ofSeconds(90);

  /// Behind a router without hairpin NAT, the check fails although the host is reachable. After
  /// this many checks, the CA tries anyway.
  private static final int SILENT_CHECKS = 3;

  private static final Duration ACCOUNT_PAUSE = Duration.ofMinutes(10);

  /// An order that the log has missed is among the last ones. Each costs a request.
  private static final int RECENT_ORDERS = 20;

  private static final String NO_ACCOUNT = "accountDoesNotExist";

  private final NameProbe check;
  private final SecureRandom random;
  private final WebKey keys;
  private final Supplier<String> ids;
  private final InstantSource clock;

  public AcmeWorker(SecureRandom random, InstantSource clock) {
    this(random, clock, new HostCheck(random));
  }

  /// @param check whether a host leads to the swarm
  AcmeWorker(SecureRandom random, InstantSource clock, NameProbe check) {
    this.check = check;
    this.random = random;
    this.keys = new WebKey(random);
    this.ids = new RandomIds(random);
    this.clock = clock;
  }

  @Override
  public CompletableFuture<List<ClusterObject>> carryOut(CertificateStep step, ClusterState state) {
    var result = new CompletableFuture<List<ClusterObject>>();
    Thread.ofVirtual()
        .name("skep-certificate")
        .start(() -> {
          try {
            result.complete(new Work(state, step.host()).run(step));
          } catch (InterruptedException | RuntimeException | Error e) {
            result.completeExceptionally(e);
          }
        });
    return result;
  }

  /// What a step makes of a certificate.
  @FunctionalInterface
  private interface Progress {
    Certificate of(Certificate before) throws IOException, InterruptedException, CaException;
  }

  /// One step.
  private final class Work {
    private final ClusterState state;
    private final String host;
    private final AcmeConfig config;
    private final ArrayList<ClusterObject> results = new ArrayList<>();

    Work(ClusterState state, String host) {
      this.state = state;
      this.host = host;
      this.config = CertificateReconciler.config(state);
    }

    List<ClusterObject> run(CertificateStep step) throws InterruptedException {
      switch (step) {
        case CertificateStep.Issue(var _, var known) ->
            advance(orNew(known, CertificateSource.LOCAL), this::issued);
        case CertificateStep.PlaceOrder(var _, var known) ->
            advance(orNew(known, CertificateSource.ACME), this::ordered);
        case CertificateStep.Ask(var certificate) -> advance(certificate, this::asked);
        case CertificateStep.Advise(var certificate) -> advance(certificate, this::advised);
        case CertificateStep.UpdateAccount(var account) -> update(account);
      }
      return List.copyOf(results);
    }

    private void advance(Certificate before, Progress progress) throws InterruptedException {
      Certificate after;
      try {
        after = progress.of(before);
      } catch (AcmeException refused) {
        after =
            refused.is(NO_ACCOUNT)
                ? failed(before.withOrder(Optional.empty()), replaceAccount())
                : refused(before, refused);
      } catch (IOException | CaException e) {
        after = failed(before, reason(e));
      }
      if (!after.equals(before)) {
        results.add(after.withUpdatedAt(clock.instant()));
      }
    }

    private void update(AcmeAccount account) throws InterruptedException {
      try (var client = client()) {
        client.changeEmail(config.email());
        results.add(account.withEmail(config.email(), clock.instant()));
      } catch (IOException | CaException e) {
        var why =
            e instanceof AcmeException refused && refused.is(NO_ACCOUNT)
                ? replaceAccount()
                : reason(e);
        LOG.log(Level.WARNING, () -> "the CA did not accept --acme-email: " + why);
        if (results.isEmpty()) {
          results.add(account.withNextTry(clock.instant().plus(ACCOUNT_PAUSE)));
        }
      }
    }

    /// Registers again at a CA that has lost the account, as after a reset. With the same key, so
    /// that steps for several hosts get one account.
    ///
    /// @return what happened, for the operator
    private String replaceAccount() throws InterruptedException {
      var lost = "the CA no longer knows the swarm's account";
      var known = CertificateReconciler.usableAccount(state);
      if (known.isEmpty()) {
        return lost;
      }
      try {
        var key = keys.pair(known.get().keyPem());
        try (var client = new AcmeClient(config.directory(), config.caPem(), key)) {
          register(client, key);
        }
        return lost + "; a new one was registered";
      } catch (IOException | CaException e) {
        return lost + ", and registers no new one: " + reason(e);
      }
    }

    /// A known certificate keeps its source until its content is replaced.
    private Certificate orNew(Optional<Certificate> known, CertificateSource source) {
      return known.orElseGet(() -> Certificate.of(ids.get(), clock.instant(), host, source));
    }

    private String reason(Exception e) {
      return config.directory() + ": " + Failures.message(e);
    }

    /// Something is in the way that may be gone soon; the order stays.
    private Certificate failed(Certificate certificate, String problem) {
      return AcmeSchedule.afterFailure(withProblem(certificate, problem), clock.instant());
    }

    /// A name that does not respond proves nothing, so it is no problem of a first certificate: the
    /// order follows within a minute, and the CA then reports what is wrong.
    private Certificate unanswered(Certificate certificate, String text) {
      if (certificate.notAfter().isPresent()) {
        return failed(certificate, text);
      }
      LOG.log(Level.INFO, () -> "certificate of " + host + ": " + text);
      return AcmeSchedule.afterFailure(certificate, clock.instant());
    }

    /// The CA refused, which ends the order.
    private Certificate refused(Certificate certificate, AcmeException refusal)
        throws InterruptedException {
      var problem = Failures.message(refusal);
      var ended = certificate.withOrder(Optional.empty());
      if (refusal.is("connection") && checkName() instanceof NameResult.Partly(var text)) {
        var explained =
            "%s: repair that host or remove its record. The CA says: %s".formatted(text, problem);
        return AcmeSchedule.afterSilentAddress(
            withProblem(ended, explained), refusal.retryAfter(), clock.instant());
      }
      return AcmeSchedule.afterRefusal(
          withProblem(ended, problem), refusal.retryAfter(), clock.instant());
    }

    private NameResult checkName() throws InterruptedException {
      return config.skipsHostCheck()
          ? new NameResult.Ours()
          : check.find(host, state.cluster().map(Cluster::id).orElse(""));
    }

    private Certificate withProblem(Certificate certificate, String problem) {
      LOG.log(Level.WARNING, () -> "certificate of " + host + ": " + problem);
      return certificate.withProblem(problem);
    }

    private Certificate issued(Certificate certificate) throws CaException {
      var now = clock.instant();
      var ca =
          state.all(WebAuthority.KIND).values().stream()
              .findFirst()
              .orElseGet(() -> {
                var made = keys.createCa(state.cluster().map(Cluster::id).orElse(""), now);
                results.add(made);
                return made;
              });
      return holding(certificate, keys.issue(ca, host, now))
          .withSource(CertificateSource.LOCAL)
          .withDirectory(Optional.empty());
    }

    /// The certificate with new content; nothing is in the way any more.
    private Certificate holding(Certificate certificate, WebCertificate content) {
      var validity = Duration.between(content.notBefore(), content.notAfter());
      return withoutProblem(certificate)
          .withHosts(content.hosts())
          .withChainPem(content.chainPem())
          .withKeyPem(content.keyPem())
          .withIssuer(content.issuer())
          .withRenewalId(content.renewalId())
          .withNotBefore(Optional.of(content.notBefore()))
          .withNotAfter(Optional.of(content.notAfter()))
          .withRenewAt(Optional.of(content.notBefore().plus(validity.multipliedBy(2).dividedBy(3))))
          .withOrder(Optional.empty());
    }

    private Certificate withoutProblem(Certificate certificate) {
      return certificate.withProblem("").withFailures(0).withNextTry(Optional.empty());
    }

    private Certificate ordered(Certificate certificate)
        throws IOException, InterruptedException, CaException {
      boolean isSilent = false;
      switch (checkName()) {
        // The silent address may be one that only the leader cannot reach.
        case NameResult.Ours _, NameResult.Partly _ -> {}
        case NameResult.Elsewhere(var text) -> {
          // Behind split DNS or a CDN's bot filter the CA may see something else than a manager,
          // and a certificate in use must not expire over that.
          if (certificate.notAfter().filter(clock.instant()::isBefore).isEmpty()) {
            return failed(
                certificate,
                text
                    + "; nothing is ordered until it leads here (for split DNS: skep swarm update"
                    + " --acme-host-check=false)");
          }
          if (certificate.failures() < SILENT_CHECKS) {
            return failed(certificate, text + "; nothing is ordered yet");
          }
        }
        case NameResult.Silent(var text) -> {
          if (certificate.failures() < SILENT_CHECKS) {
            return unanswered(certificate, text + "; nothing is ordered yet");
          }
          isSilent = true;
        }
      }
      try (var client = client()) {
        if (CertificateReconciler.usableAccount(state).isEmpty()) {
          return certificate; // The new account goes into the log first.
        }
        var wanted =
            Value.noFields()
                .with(
                    "identifiers",
                    Value.list(
                        List.of(host),
                        name -> Value.noFields().with("type", "dns").with("value", name)));
        if (!certificate.renewalId().isEmpty() && !client.url("renewalInfo").isEmpty()) {
          wanted = wanted.with("replaces", certificate.renewalId());
        }
        var open = openOrder(client);
        var orderUrl = open.isPresent() ? open.get() : newOrder(client, wanted).location();
        var challenges = new ArrayList<Challenge>();
        for (var url : client.read(orderUrl).json().get("authorizations").texts()) {
          var authorization = client.read(url).json();
          if (!authorization.get("status").text().equals("valid")) {
            // Port 443 may be open where port 80 is not.
            boolean isByTls = isSilent && certificate.failures() % 2 == 0;
            challenges.add(
                challenge(client, authorization, isByTls ? Challenge.ALPN : Challenge.HTTP));
          }
        }
        return certificate
            .withOrder(
                Optional.of(
                    new Order(
                        orderUrl,
                        config.directory(),
                        Pem.write(keys.generate().getPrivate()),
                        challenges)))
            .withNextTry(Optional.empty());
      }
    }

    /// The URL of an order for the host that the CA has and the log has missed. Let's Encrypt lists
    /// no orders. It answers a repeated order with the first one.
    private Optional<String> openOrder(AcmeClient client) throws InterruptedException {
      try {
        for (var url : client.orders().reversed().stream().limit(RECENT_ORDERS).toList()) {
          var order = client.read(url).json();
          var names =
              order.get("identifiers").items().stream()
                  .map(each -> each.get("value").text())
                  .toList();
          if (names.equals(List.of(host))
              && List.of("pending", "ready").contains(order.get("status").text())) {
            return Optional.of(url);
          }
        }
      } catch (IOException e) { // A second order is better than no certificate.
        LOG.log(Level.INFO, () -> "the CA does not list its orders: " + reason(e));
      }
      return Optional.empty();
    }

    private AcmeClient.Response newOrder(AcmeClient client, Value wanted)
        throws IOException, InterruptedException {
      try {
        return client.post(client.url("newOrder"), wanted);
      } catch (AcmeException refused) {
        // The certificate is from another CA, or was already replaced.
        if (refused.is("rateLimited") || !wanted.get("replaces").isPresent()) {
          throw refused;
        }
        return client.post(client.url("newOrder"), wanted.with("replaces", Value.nothing()));
      }
    }

    private Challenge challenge(AcmeClient client, Value authorization, String type)
        throws IOException {
      for (var offered : authorization.get("challenges").items()) {
        if (offered.get("type").text().equals(type)) {
          var token = offered.get("token").text();
          return new Challenge(
              type, host, offered.get("url").text(), token, client.keyAuthorization(token));
        }
      }
      throw new AcmeException(
          "unsupported", "the CA does not offer " + type + " for " + host, Optional.empty());
    }

    private Certificate asked(Certificate certificate)
        throws IOException, InterruptedException, CaException {
      var order = certificate.order().orElseThrow();
      try (var client = client(order)) {
        for (var challenge : order.challenges()) {
          requestValidation(client, challenge);
        }
        return collected(certificate, order, client);
      }
    }

    /// The previous leader may have asked already, and a CA may refuse a challenge that it has
    /// decided. That can happen at any moment, so the status is read only after a refusal.
    private void requestValidation(AcmeClient client, Challenge challenge)
        throws IOException, InterruptedException {
      try {
        client.post(challenge.url(), Value.noFields());
      } catch (AcmeException refused) {
        if (client.read(challenge.url()).json().get("status").text().equals("pending")) {
          throw refused;
        }
      }
    }

    /// Waits for the CA's verdict.
    private Certificate collected(Certificate certificate, Order order, AcmeClient client)
        throws IOException, InterruptedException, CaException {
      var key = keys.pair(order.keyPem());
      var deadline = clock.instant().plus(ORDER_TIMEOUT);
      while (true) {
        var response = client.read(order.url());
        var document = response.json();
        switch (document.get("status").text()) {
          case "ready" -> {
            var request = AcmeClient.base64(keys.request(key, List.of(host)));
            client.post(document.get("finalize").text(), Value.noFields().with("csr", request));
          }
          case "valid" -> {
            var chain = client.read(document.get("certificate").text()).body();
            return withAdvice(
                holding(certificate, WebCertificate.read(chain, order.keyPem()))
                    .withSource(CertificateSource.ACME)
                    .withDirectory(Optional.of(order.directory())),
                client);
          }
          case "invalid" -> throw verdict(client, document);
          default -> {} // pending, processing
        }
        if (clock.instant().isAfter(deadline)) {
          throw new IOException(
              "the order is still " + document.get("status").text() + "; it will be checked again");
        }
        Thread.sleep(AcmeSchedule.orderPoll(response.retryAfter()));
      }
    }

    /// Why an order failed, in the CA's words.
    private AcmeException verdict(AcmeClient client, Value order)
        throws IOException, InterruptedException {
      for (var url : order.get("authorizations").texts()) {
        for (var challenge : client.read(url).json().get("challenges").items()) {
          var detail = challenge.at("error.detail").text();
          if (!detail.isEmpty()) {
            return new AcmeException(challenge.at("error.type").text(), detail, Optional.empty());
          }
        }
      }
      var detail = order.at("error.detail").text();
      return new AcmeException(
          order.at("error.type").text(),
          detail.isEmpty() ? "the CA refused the order" : detail,
          Optional.empty());
    }

    private Certificate advised(Certificate certificate)
        throws IOException, InterruptedException, CaException {
      try (var client = client()) {
        return withAdvice(withoutProblem(certificate), client);
      }
    }

    /// The certificate with the time that the CA suggests for its renewal (RFC 9773).
    private Certificate withAdvice(Certificate certificate, AcmeClient client)
        throws InterruptedException {
      var next = certificate.withAdviceAt(nextAdvice(Optional.empty()));
      var address = client.url("renewalInfo");
      if (address.isEmpty() || certificate.renewalId().isEmpty()) {
        return next.withAdviceAt(Optional.empty());
      }
      try {
        var response = client.get(address + "/" + certificate.renewalId());
        next = next.withAdviceAt(nextAdvice(response.retryAfter()));
        var window = response.json().get("suggestedWindow");
        var start = Instant.parse(window.get("start").text());
        var end = Instant.parse(window.get("end").text());
        long span = Math.max(1, Duration.between(start, end).toSeconds());
        boolean isKnown =
            certificate.renewAt().filter(at -> !at.isBefore(start) && at.isBefore(end)).isPresent();
        return isKnown
            ? next
            : next.withRenewAt(Optional.of(start.plusSeconds(random.nextLong(span))));
      } catch (IOException | RuntimeException e) { // by default, renew after 2/3 of the validity
        LOG.log(Level.INFO, () -> "no renewal advice for " + host + ": " + Failures.message(e));
        return next;
      }
    }

    private Optional<Instant> nextAdvice(Optional<Duration> retryAfter) {
      return Optional.of(clock.instant().plus(AcmeSchedule.renewalInfoPoll(retryAfter)));
    }

    /// A client with the swarm's account; the first use of a CA makes one.
    private AcmeClient client() throws IOException, InterruptedException, CaException {
      var known = CertificateReconciler.usableAccount(state);
      KeyPair key = known.isPresent() ? keys.pair(known.get().keyPem()) : keys.generate();
      var client = new AcmeClient(config.directory(), config.caPem(), key);
      try {
        if (known.isPresent()) {
          client.use(known.get().url());
        } else {
          register(client, key);
        }
        return client;
      } catch (IOException | InterruptedException | RuntimeException e) {
        client.close();
        throw e;
      }
    }

    private void register(AcmeClient client, KeyPair key) throws IOException, InterruptedException {
      var binding = CertificateReconciler.pendingBinding(state);
      var keyId = config.externalAccount().map(ExternalAccount::keyId).orElse("");
      var url =
          client.register(
              config.email(),
              binding.map(pending -> new ExternalAccount(keyId, pending.hmacKey())));
      LOG.log(
          Level.INFO,
          () ->
              "account %s at %s; terms of service: %s"
                  .formatted(url, config.directory(), client.terms()));
      var replaced = state.object(AcmeAccount.KIND, config.directory());
      binding.map(AcmeBinding::redacted).ifPresent(results::add);
      results.add(
          AcmeAccount.of(config.directory(), clock.instant(), url, Pem.write(key.getPrivate()))
              .withEmail(config.email(), clock.instant())
              .withVersion(replaced.map(AcmeAccount::version).orElse(ClusterObject.Version.NONE)));
    }

    /// A client for an order that was begun.
    private AcmeClient client(Order order) throws IOException, InterruptedException, CaException {
      if (!order.directory().equals(config.directory())) {
        throw new AcmeException(
            "changed", "the swarm's CA has changed since the order", Optional.empty());
      }
      return client();
    }
  }
}
