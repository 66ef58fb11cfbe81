package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// A certificate by which every node serves HTTPS for a host, and its key. The API never returns
/// the key.
///
/// An automatic one is also the state of its order, so that a new leader resumes the same order.
///
/// @param name the host that it was made for, or `*.example.com`
/// @param hosts all names in the certificate; empty until there is one
/// @param chainPem the certificate, then those of its issuers; empty until there is one
/// @param keyPem a secret
/// @param directory URL of the ACME CA that has issued it; empty: none, or not known
/// @param renewAt when an automatic certificate is replaced
/// @param adviceAt when the CA is asked again for the best time to renew
/// @param order at an ACME CA, while there is one
/// @param problem the CA's last refusal, or what is in the way of an order; empty: none
/// @param failures in a row; they delay the next attempt
/// @param nextTry after a failure
@Json
@RecordBuilder
public record Certificate(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("CreatedAt") Instant createdAt,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Name") String name,
    @Json.Property("Source") CertificateSource source,
    @Json.Property("Hosts") List<String> hosts,
    @Json.Property("ChainPem") String chainPem,
    @Json.Property("KeyPem") String keyPem,
    @Json.Property("Issuer") String issuer,
    @Json.Property("Directory") Optional<String> directory,
    @Json.Property("RenewalID") String renewalId,
    @Json.Property("NotBefore") Optional<Instant> notBefore,
    @Json.Property("NotAfter") Optional<Instant> notAfter,
    @Json.Property("RenewAt") Optional<Instant> renewAt,
    @Json.Property("AdviceAt") Optional<Instant> adviceAt,
    @Json.Property("Order") Optional<Order> order,
    @Json.Property("Problem") String problem,
    @Json.Property("Failures") int failures,
    @Json.Property("NextTry") Optional<Instant> nextTry)
    implements ClusterObject, CertificateBuilder.With {
  public static final ObjectKind<Certificate> KIND =
      new ObjectKind<>("Certificate", "CERTIFICATE", Certificate.class, Access.FULL)
          .filteredBy("source", certificate -> certificate.source.wire(), "given", "acme", "local");

  public Certificate {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    createdAt = Fields.or(createdAt, Instant.EPOCH);
    updatedAt = Fields.or(updatedAt, createdAt);
    name = Fields.need(name, "Name");
    source = Fields.or(source, CertificateSource.GIVEN);
    hosts = Fields.list(hosts);
    chainPem = Fields.text(chainPem);
    keyPem = Fields.text(keyPem);
    issuer = Fields.text(issuer);
    directory = Fields.option(directory);
    renewalId = Fields.text(renewalId);
    notBefore = Fields.option(notBefore);
    notAfter = Fields.option(notAfter);
    renewAt = Fields.option(renewAt);
    adviceAt = Fields.option(adviceAt);
    order = Fields.option(order);
    problem = Fields.text(problem);
    nextTry = Fields.option(nextTry);
  }

  /// One that holds nothing yet.
  public static Certificate of(String id, Instant now, String name, CertificateSource source) {
    return CertificateBuilder.builder()
        .id(id)
        .createdAt(now)
        .updatedAt(now)
        .name(name)
        .source(source)
        .build();
  }

  /// Whether clients accept it for `host` at this time, if they trust its issuer.
  public boolean covers(String host, Instant now) {
    return isFor(host) && notAfter.filter(now::isBefore).isPresent();
  }

  /// Whether one of its names is `host`, or stands for it.
  public boolean isFor(String host) {
    return hosts.contains(host) || hosts.contains(wildcard(host));
  }

  /// The name that stands for all hosts beside `host`: `*.example.com` for `app.example.com`.
  public static String wildcard(String host) {
    return "*" + host.substring(Math.max(0, host.indexOf('.')));
  }

  /// Whether an order is open or the name is being checked for the first one, without a problem.
  public boolean isOrdering() {
    return problem.isEmpty() && (order.isPresent() || (notAfter.isEmpty() && nextTry.isPresent()));
  }

  /// How the certificate is doing, for people: `valid`, `ordering`, `expired`, or the problem.
  public String status(Instant now) {
    boolean isValid = notAfter.filter(now::isBefore).isPresent();
    if (!problem.isEmpty()) {
      return isValid ? "valid, not renewed: " + problem : problem;
    }
    if (isOrdering()) {
      return isValid ? "valid, being renewed" : "ordering";
    }
    return isValid ? "valid" : "expired";
  }

  @Override
  public ObjectKind<Certificate> kind() {
    return KIND;
  }

  @Override
  public String reason() {
    return problem;
  }

  @Override
  public Certificate withVersion(Version version) {
    return CertificateBuilder.With.super.withVersion(version);
  }

  @Override
  public Certificate redacted() {
    return withKeyPem("").withOrder(order.map(Order::redacted));
  }

  /// What nodes need to serve the host: without the key of what is only ordered yet.
  public Certificate forNodes() {
    return withOrder(order.map(Order::forNodes));
  }

  @Override
  public String toString() {
    return "Certificate[name=%s, source=%s, keyPem=***]".formatted(name, source);
  }

  /// A request to store a certificate.
  ///
  /// @param name a host that it is for; empty: the first of its names
  /// @param source {@link CertificateSource#ACME} for one that is to be renewed automatically
  /// @param keyPem a secret
  @Json
  public record CertificateSpec(
      @Json.Property("Name") String name,
      @Json.Property("Source") CertificateSource source,
      @Json.Property("ChainPem") String chainPem,
      @Json.Property("KeyPem") String keyPem) {
    public CertificateSpec {
      name = Fields.text(name).toLowerCase(Locale.ROOT);
      source = Fields.or(source, CertificateSource.GIVEN);
      chainPem = Fields.text(chainPem);
      keyPem = Fields.text(keyPem);
    }

    @Override
    public String toString() {
      return "CertificateSpec[name=" + name + ", keyPem=***]";
    }
  }

  /// Origin of a certificate.
  public enum CertificateSource {
    /// A user has added it, and replaces it.
    GIVEN,
    /// Ordered and renewed at an ACME CA.
    ACME,
    /// Issued and renewed by the swarm's own {@link WebAuthority}.
    LOCAL;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// An order at an ACME CA. Its steps can be repeated by any leader.
  ///
  /// @param url of the order, at the CA
  /// @param directory URL of the CA
  /// @param keyPem of the certificate that is ordered; a secret
  /// @param challenges that nodes answer
  @Json
  public record Order(
      @Json.Property("URL") String url,
      @Json.Property("Directory") String directory,
      @Json.Property("KeyPem") String keyPem,
      @Json.Property("Challenges") List<Challenge> challenges) {
    public Order {
      url = Fields.need(url, "URL");
      directory = Fields.text(directory);
      keyPem = Fields.text(keyPem);
      challenges = Fields.list(challenges);
    }

    private Order forNodes() {
      return new Order(url, directory, "", challenges);
    }

    private Order redacted() {
      return new Order(url, directory, "", List.of());
    }

    @Override
    public String toString() {
      return "Order[" + url + ", keyPem=***]";
    }
  }

  /// A challenge by which a CA verifies that a host is ours.
  ///
  /// @param type `http-01` or `tls-alpn-01`
  /// @param host that is asked
  /// @param url to tell the CA that the challenge is ready
  /// @param token of the challenge
  /// @param answer the key authorization
  @Json
  public record Challenge(
      @Json.Property("Type") String type,
      @Json.Property("Host") String host,
      @Json.Property("URL") String url,
      @Json.Property("Token") String token,
      @Json.Property("Answer") String answer) {
    public static final String HTTP = "http-01";
    public static final String ALPN = "tls-alpn-01";

    public Challenge {
      type = Fields.text(type);
      host = Fields.text(host);
      url = Fields.text(url);
      token = Fields.text(token);
      answer = Fields.text(answer);
    }
  }
}
