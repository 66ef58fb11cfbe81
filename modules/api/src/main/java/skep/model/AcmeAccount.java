package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.Optional;

/// The swarm's account at an ACME CA. There is one for each CA that was ever used. The API never
/// returns it.
///
/// @param id the CA's directory URL
/// @param url by which the CA knows the account
/// @param keyPem that signs all requests; a secret
/// @param email that the CA has, `""` for none; absent: not known
/// @param nextTry after the CA has not taken a new address
@Json
public record AcmeAccount(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("URL") String url,
    @Json.Property("KeyPem") String keyPem,
    @Json.Property("Email") Optional<String> email,
    @Json.Property("NextTry") Optional<Instant> nextTry)
    implements ClusterObject {
  public static final ObjectKind<AcmeAccount> KIND =
      new ObjectKind<>("AcmeAccount", "ACME_ACCOUNT", AcmeAccount.class, Access.HIDDEN);

  public AcmeAccount {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    url = Fields.need(url, "URL");
    keyPem = Fields.text(keyPem);
    email = Fields.option(email);
    nextTry = Fields.option(nextTry);
  }

  /// @param directory URL of the CA
  public static AcmeAccount of(String directory, Instant now, String url, String keyPem) {
    return new AcmeAccount(
        directory, Version.NONE, now, url, keyPem, Optional.empty(), Optional.empty());
  }

  /// The CA has taken this address.
  public AcmeAccount withEmail(String taken, Instant now) {
    return new AcmeAccount(id, version, now, url, keyPem, Optional.of(taken), Optional.empty());
  }

  /// A change of the address has failed. The CA may have either address.
  public AcmeAccount withNextTry(Instant at) {
    return new AcmeAccount(id, version, updatedAt, url, keyPem, Optional.empty(), Optional.of(at));
  }

  @Override
  public ObjectKind<AcmeAccount> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public AcmeAccount redacted() {
    return of(id, updatedAt, url, "");
  }

  @Override
  public AcmeAccount withVersion(Version version) {
    return new AcmeAccount(id, version, updatedAt, url, keyPem, email, nextTry);
  }

  @Override
  public String toString() {
    return "AcmeAccount[" + url + ", keyPem=***]";
  }
}
