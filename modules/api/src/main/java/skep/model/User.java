package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;

/// A person or program that logs in to the swarm with an SSH key.
///
/// @param id the name
/// @param keys each belongs to one user only
/// @param grants empty for an administrator, who needs none
@Json
public record User(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Role") UserRole role,
    @Json.Property("Keys") List<UserKey> keys,
    @Json.Property("Grants") UserGrants grants)
    implements ClusterObject {
  public static final ObjectKind<User> KIND =
      new ObjectKind<>("User", "USER", User.class, Access.NONE);

  /// The account on managers that all users log in to.
  public static final String ACCOUNT = "skep-access";

  public User {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    role = Fields.need(role, "Role");
    keys = Fields.list(keys);
    grants = Fields.or(grants, UserGrants.NONE);
  }

  /// What a user may do. Each role includes the ones before it.
  public enum UserRole {
    /// Sees names, states and history of the whole swarm, and the logs of granted stacks.
    VIEW,
    /// Also reads, changes and enters granted stacks.
    DEPLOY,
    /// Has the whole API of the swarm.
    ADMIN;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }

    public boolean includes(UserRole other) {
      return compareTo(other) >= 0;
    }
  }

  /// Whether the user has `needed` for this stack. An object without a stack has the empty name,
  /// which only administrators have.
  public boolean has(UserRole needed, String stack) {
    return role == UserRole.ADMIN || (role.includes(needed) && grants.hasStack(stack));
  }

  /// The key with this fingerprint, expired or not.
  public Optional<UserKey> key(String fingerprint) {
    return keys.stream().filter(key -> key.fingerprint().equals(fingerprint)).findFirst();
  }

  @Override
  public ObjectKind<User> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public User withVersion(Version version) {
    return new User(id, version, updatedAt, role, keys, grants);
  }
}
