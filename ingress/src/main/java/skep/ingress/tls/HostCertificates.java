package skep.ingress.tls;

import java.lang.System.Logger.Level;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import skep.ingress.ca.WebKey;
import skep.ingress.http.ClientHello;
import skep.ingress.pem.CaException;
import skep.ingress.tls.TlsLibrary.TlsCertificate;
import skep.model.Certificate;
import skep.model.Certificate.Challenge;
import skep.model.CertificateChoice;
import skep.model.RouteSpec;
import skep.text.Hashes;

/// The certificates by which this node serves HTTPS, and its responses for CAs. A change takes
/// effect with the next connection. Thread-safe.
public final class HostCertificates {
  private static final System.Logger LOG = System.getLogger(HostCertificates.class.getName());

  /// Under this path a CA asks for proof that a host is ours (RFC 8555).
  private static final String ACME_PATH = "/.well-known/acme-challenge/";

  /// Under this path the leader asks whether a host leads to the swarm.
  private static final String OWN_PATH = "/.well-known/skep/";

  private static final List<String> PROTOCOLS = List.of("h2", "http/1.1");

  private final Supplier<TlsLibrary> loader;
  private final boolean isAble;
  private @Nullable TlsLibrary library;
  private @Nullable TlsCertificate placeholder;
  private volatile Known known = new Known("", new TreeMap<>(), new TreeMap<>(), List.of());
  private volatile CertificateChoice choice = new CertificateChoice(List.of());

  /// @param byHost by the names in certificates, such as `*.example.com`
  private record Known(
      String swarmId,
      TreeMap<String, Usable> byId,
      TreeMap<String, List<Certificate>> byHost,
      List<Challenge> challenges) {}

  /// @param loader called once, before the first connection
  public HostCertificates(Supplier<TlsLibrary> loader) {
    this(loader, true);
  }

  HostCertificates(Supplier<TlsLibrary> loader, boolean isAble) {
    this.loader = loader;
    this.isAble = isAble;
  }

  /// Whether this node has a TLS library.
  public boolean isAble() {
    return isAble;
  }

  /// Uses these certificates instead of all others.
  public void replace(String swarmId, List<Certificate> certificates) {
    var before = known.byId();
    var byId = new TreeMap<String, Usable>();
    var byHost = new TreeMap<String, List<Certificate>>();
    for (var certificate : certificates) {
      var old = before.get(certificate.id());
      byId.put(
          certificate.id(),
          old != null && old.certificate.chainPem().equals(certificate.chainPem())
              ? old
              : new Usable(certificate));
      for (var host : certificate.hosts()) {
        byHost.computeIfAbsent(host, _ -> new ArrayList<>()).add(certificate);
      }
    }
    var challenges =
        certificates.stream()
            .flatMap(certificate -> certificate.order().stream())
            .flatMap(order -> order.challenges().stream())
            .toList();
    known = new Known(swarmId, byId, byHost, challenges);
  }

  /// Chooses among the certificates of a host as these routes ask for it.
  public void chooseFor(List<RouteSpec> routes) {
    choice = new CertificateChoice(routes);
  }

  /// Loads the TLS library. The first connection would have to wait for that otherwise.
  public synchronized TlsLibrary library() {
    var loaded = library;
    if (loaded == null) {
      loaded = loader.get();
      library = loaded;
      LOG.log(Level.INFO, "HTTPS is served by " + loaded.version());
    }
    return loaded;
  }

  /// What this node says about itself on plain HTTP, for any host; empty for all other paths.
  public Optional<String> answer(String path) {
    if (path.startsWith(OWN_PATH)) {
      return Optional.of(proof(known.swarmId(), path.substring(OWN_PATH.length())));
    }
    return path.startsWith(ACME_PATH)
        ? challenge(Challenge.HTTP, path.substring(ACME_PATH.length())).map(Challenge::answer)
        : Optional.empty();
  }

  /// Path of a question that only a node of the swarm can answer, with {@link #proof}.
  public static String question(String random) {
    return OWN_PATH + random;
  }

  public static String proof(String swarmId, String random) {
    return "skep "
        + Base64.getUrlEncoder().withoutPadding().encodeToString(Hashes.sha256(swarmId + random));
  }

  private Optional<Challenge> challenge(String type, String token) {
    return known.challenges().stream()
        .filter(challenge -> challenge.type().equals(type) && challenge.token().equals(token))
        .findFirst();
  }

  /// Begins a connection.
  ///
  /// @throws TlsException when a certificate cannot be loaded, or a CA asks without an order
  public TlsConnection accept(ClientHello hello) throws TlsException {
    if (hello.isAcme()) {
      return library()
          .accept(proofOf(hello.host()), List.of(ClientHello.ACME), hello.isVersion13());
    }
    var current = known;
    var candidates = new ArrayList<>(current.byHost().getOrDefault(hello.host(), List.of()));
    candidates.addAll(current.byHost().getOrDefault(Certificate.wildcard(hello.host()), List.of()));
    var usable =
        choice
            .among(candidates, hello.host(), InstantSource.system().instant())
            .map(chosen -> current.byId().get(chosen.id()))
            .orElse(null);
    var certificate = usable == null ? placeholder() : usable.loaded(library());
    return library().accept(certificate, PROTOCOLS, hello.isVersion13());
  }

  /// Returns the certificate for names that have none. No client trusts it, but it is enough for
  /// those that skip verification, such as a balancer's health check or a CDN that forwards a CA's
  /// challenge.
  private synchronized TlsCertificate placeholder() throws TlsException {
    var loaded = placeholder;
    if (loaded == null) {
      try {
        var keys = new WebKey(new SecureRandom());
        var now = InstantSource.system().instant();
        var made = keys.issue(keys.createCa("placeholder", now), "skep.invalid", now);
        loaded = library().load(made.chainPem(), made.keyPem());
      } catch (CaException e) {
        throw new TlsException("no placeholder certificate", e);
      }
      placeholder = loaded;
    }
    return loaded;
  }

  /// Made for this connection: a CA asks a few times in all.
  private TlsCertificate proofOf(String host) throws TlsException {
    for (var challenge : known.challenges()) {
      if (challenge.type().equals(Challenge.ALPN) && challenge.host().equals(host)) {
        try {
          var made =
              new WebKey(new SecureRandom())
                  .challenge(
                      host, Hashes.sha256(challenge.answer()), InstantSource.system().instant());
          return library().load(made.chainPem(), made.keyPem());
        } catch (CaException e) {
          throw new TlsException("no proof for " + host, e);
        }
      }
    }
    throw new TlsException("no certificate is ordered for " + host);
  }

  /// A certificate that is loaded when it is first needed.
  private static final class Usable {
    private final Certificate certificate;
    private @Nullable TlsCertificate loaded;

    Usable(Certificate certificate) {
      this.certificate = certificate;
    }

    synchronized TlsCertificate loaded(TlsLibrary library) throws TlsException {
      var ready = loaded;
      if (ready == null) {
        ready = library.load(certificate.chainPem(), certificate.keyPem());
        loaded = ready;
      }
      return ready;
    }
  }
}
