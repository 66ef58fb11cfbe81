package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;

/// The HMAC key of the swarm's external account binding, stored apart from the settings because the
/// API must never return it. There is at most one.
///
/// @param hmacKey base64url, a secret; erased once an account has been registered with it
@Json
public record AcmeBinding(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("HMACKey") String hmacKey)
    implements ClusterObject {
  public static final ObjectKind<AcmeBinding> KIND =
      new ObjectKind<>("AcmeBinding", "ACME_BINDING", AcmeBinding.class, Access.HIDDEN);

  public static final String ID = "acme-binding";

  public AcmeBinding {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    hmacKey = Fields.text(hmacKey);
  }

  /// Whether an account has yet to be registered with it.
  public boolean isPending() {
    return !hmacKey.isEmpty();
  }

  @Override
  public ObjectKind<AcmeBinding> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public AcmeBinding redacted() {
    return new AcmeBinding(id, version, updatedAt, "");
  }

  @Override
  public AcmeBinding withVersion(Version version) {
    return new AcmeBinding(id, version, updatedAt, hmacKey);
  }

  @Override
  public String toString() {
    return "AcmeBinding[***]";
  }
}
