package skep.model;

import io.avaje.jsonb.Json;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/// The routes of a project or a host name respond with 503. It is no part of any service, so
/// deployments neither end it nor are affected by it.
///
/// @param id the name of the project or host
/// @param createdAt when it was turned on
@Json
public record Maintenance(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("CreatedAt") Instant createdAt,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Scope") MaintenanceScope scope,
    @Json.Property("Spec") MaintenanceSpec spec)
    implements ClusterObject {
  public static final ObjectKind<Maintenance> KIND =
      new ObjectKind<>("Maintenance", "MAINTENANCE", Maintenance.class, Access.NONE);

  public Maintenance {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    createdAt = Fields.need(createdAt, "CreatedAt");
    updatedAt = Fields.or(updatedAt, createdAt);
    scope = Fields.need(scope, "Scope");
    spec = Fields.need(spec, "Spec");
  }

  /// What the name stands for.
  public enum MaintenanceScope {
    PROJECT,
    HOST;

    @Json.Value
    public String wire() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// What clients get.
  ///
  /// @param message plain text; empty: none
  /// @param allowed addresses and ranges whose clients still reach the tasks
  @Json
  public record MaintenanceSpec(
      @Json.Property("Message") String message,
      @Json.Property("Allow") List<String> allowed,
      @Json.Property("RetryAfter") Duration retryAfter) {
    public static final Duration DEFAULT_RETRY_AFTER = Duration.ofMinutes(5);

    public MaintenanceSpec {
      message = Fields.text(message);
      allowed = Fields.list(allowed);
      retryAfter = Fields.or(retryAfter, DEFAULT_RETRY_AFTER);
    }
  }

  /// Whether it applies to a route.
  ///
  /// @param stack of the route's service
  /// @param host as the route has it, perhaps a wildcard
  public boolean covers(String stack, String host) {
    return id.equals(scope == MaintenanceScope.PROJECT ? stack : host);
  }

  @Override
  public ObjectKind<Maintenance> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public String stack() {
    return scope == MaintenanceScope.PROJECT ? id : "";
  }

  @Override
  public Maintenance withVersion(Version version) {
    return new Maintenance(id, version, createdAt, updatedAt, scope, spec);
  }
}
