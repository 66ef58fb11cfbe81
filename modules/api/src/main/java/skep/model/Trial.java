package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;

/// A version of a stack's service that has not replaced the version before it yet: it is held, has
/// a canary, is being rolled out, or its update is paused.
///
/// @param id the service's
/// @param specVersion of the service with the version on trial; it follows edits
/// @param previousServes whether the service's previous spec is the version that serves. No change
///   of the service replaces that spec meanwhile
/// @param comparison present if the requests of the old and the new tasks are compared
/// @param healthyMembers if the service belongs to a cluster, the names of its members that may
///   have been healthy when this version was requested. A rollback or a restart has a trial only to
///   record them
@Json
@RecordBuilder
public record Trial(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Stack") String stack,
    @Json.Property("SpecVersion") Version specVersion,
    @Json.Property("PreviousServes") boolean previousServes,
    @Json.Property("Comparison") Optional<Comparison> comparison,
    @Json.Property("HealthyMembers") List<String> healthyMembers)
    implements ClusterObject, TrialBuilder.With {
  public static final ObjectKind<Trial> KIND =
      new ObjectKind<>("Trial", "TRIAL", Trial.class, Access.HIDDEN);

  public Trial {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    stack = Fields.text(stack);
    specVersion = Fields.or(specVersion, Version.NONE);
    comparison = Fields.option(comparison);
    healthyMembers = Fields.list(healthyMembers);
  }

  /// The trial of the version that `service` has, with nothing known about it yet.
  public static Trial of(Service service, Instant now) {
    return TrialBuilder.builder()
        .id(service.id())
        .updatedAt(now)
        .stack(service.stack())
        .specVersion(service.specVersion())
        .build();
  }

  public Trial with(Comparison next, Instant now) {
    return withComparison(Optional.of(next)).withUpdatedAt(now);
  }

  @Override
  public ObjectKind<Trial> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return stack;
  }

  @Override
  public Trial withVersion(Version version) {
    return TrialBuilder.With.super.withVersion(version);
  }
}
