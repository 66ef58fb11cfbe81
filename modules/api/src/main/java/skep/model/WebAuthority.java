package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;

/// The swarm's own CA for web certificates of names that are not public. Its root is not the one
/// that nodes trust: there, a certificate is membership. The API shows its certificate only.
///
/// @param certificatePem for browsers
/// @param keyPem a secret
@Json
public record WebAuthority(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("CertificatePem") String certificatePem,
    @Json.Property("KeyPem") String keyPem)
    implements ClusterObject {
  public static final ObjectKind<WebAuthority> KIND =
      new ObjectKind<>("WebAuthority", "WEB_AUTHORITY", WebAuthority.class, Access.HIDDEN);

  public WebAuthority {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    certificatePem = Fields.need(certificatePem, "CertificatePem");
    keyPem = Fields.text(keyPem);
  }

  public static WebAuthority of(Instant now, String certificatePem, String keyPem) {
    return new WebAuthority("web", Version.NONE, now, certificatePem, keyPem);
  }

  @Override
  public ObjectKind<WebAuthority> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public WebAuthority redacted() {
    return of(updatedAt, certificatePem, "");
  }

  @Override
  public WebAuthority withVersion(Version version) {
    return new WebAuthority(id, version, updatedAt, certificatePem, keyPem);
  }

  @Override
  public String toString() {
    return "WebAuthority[keyPem=***]";
  }
}
