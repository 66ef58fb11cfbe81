package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;

/// The result of the leader's checks of registry logins. A swarm has at most one.
///
/// @param keys a short hash of each repository together with the logins that were all refused
@Json
public record RefusedLogins(
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Keys") List<String> keys)
    implements ClusterObject {
  public static final String ID = "refused-logins";
  public static final ObjectKind<RefusedLogins> KIND =
      new ObjectKind<>("RefusedLogins", "REFUSED_LOGINS", RefusedLogins.class, Access.HIDDEN);

  public RefusedLogins {
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    keys = Fields.list(keys);
  }

  @Override
  public String id() {
    return ID;
  }

  @Override
  public String name() {
    return ID;
  }

  @Override
  public ObjectKind<RefusedLogins> kind() {
    return KIND;
  }

  @Override
  public RefusedLogins withVersion(Version version) {
    return new RefusedLogins(version, updatedAt, keys);
  }
}
