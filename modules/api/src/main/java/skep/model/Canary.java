package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;

/// Keeps a service's rollout at one new task until that has been compared with the old ones. It is
/// not part of its [Deployment], because that can end earlier, and then never changes again.
///
/// As a field of the service, each count would change the service's version, and updates would
/// conflict.
///
/// @param id the service's
/// @param specVersion of the service with the version on trial; it follows edits
@Json
public record Canary(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Stack") String stack,
    @Json.Property("SpecVersion") Version specVersion,
    @Json.Property("Progress") CanaryProgress progress)
    implements ClusterObject {
  public static final ObjectKind<Canary> KIND =
      new ObjectKind<>("Canary", "CANARY", Canary.class, Access.HIDDEN);

  public Canary {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    stack = Fields.text(stack);
    specVersion = Fields.or(specVersion, Version.NONE);
    progress = Fields.need(progress, "Progress");
  }

  /// For the current version of `service`.
  public static Canary begun(Service service, CanaryRule rule, Instant now) {
    return new Canary(
        service.id(),
        Version.NONE,
        now,
        service.stack(),
        service.specVersion(),
        CanaryProgress.begun(rule));
  }

  public Canary with(CanaryProgress next, Instant now) {
    return new Canary(id, version, now, stack, specVersion, next);
  }

  @Override
  public ObjectKind<Canary> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return stack;
  }

  @Override
  public Canary withVersion(Version version) {
    return new Canary(id, version, updatedAt, stack, specVersion, progress);
  }
}
