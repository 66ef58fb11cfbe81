package skep.model;

import io.avaje.jsonb.Json;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.Volume.Marker;

/// The standby copy of volumes that belong together. The leader derives it from their labels.
///
/// @param createdAt or when it has lost its copy
/// @param volumes by name, with the markers of their homes
/// @param homeId node of their homes
/// @param copy the last whole copy
/// @param target where rounds go; not the node of `copy` while that is being replaced
/// @param roundId of the running round; empty: none
/// @param triedAt start of the running round or of the last good one; end of a failed one
/// @param error why the last round failed, or why none can start
@Json
@RecordBuilder
public record Standby(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("CreatedAt") Instant createdAt,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Volumes") SortedMap<String, Marker> volumes,
    @Json.Property("HomeID") String homeId,
    @Json.Property("Policy") StandbyPolicy policy,
    @Json.Property("Copy") Optional<StandbyCopy> copy,
    @Json.Property("Target") Optional<CopyLocation> target,
    @Json.Property("RoundID") String roundId,
    @Json.Property("TriedAt") Instant triedAt,
    @Json.Property("Error") String error)
    implements ClusterObject, StandbyBuilder.With {
  public static final ObjectKind<Standby> KIND =
      new ObjectKind<>("Standby", "STANDBY", Standby.class, Access.HIDDEN);

  public Standby {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    createdAt = Fields.or(createdAt, Instant.EPOCH);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    volumes = Fields.map(volumes);
    homeId = Fields.text(homeId);
    policy = Fields.need(policy, "Policy");
    copy = Fields.option(copy);
    target = Fields.option(target);
    roundId = Fields.text(roundId);
    triedAt = Fields.or(triedAt, Instant.EPOCH);
    error = Fields.text(error);
  }

  @Override
  public ObjectKind<Standby> kind() {
    return KIND;
  }

  /// The names of its volumes.
  @Override
  public String name() {
    return String.join(", ", volumes.keySet());
  }

  @Override
  public Standby withVersion(Version version) {
    return StandbyBuilder.With.super.withVersion(version);
  }

  /// Volumes as they were at one instant.
  ///
  /// @param asOf the copy has everything that was written before
  @Json
  public record StandbyCopy(
      @Json.Property("Location") CopyLocation location,
      @Json.Property("Volumes") List<String> volumes,
      @Json.Property("AsOf") Instant asOf) {
    public StandbyCopy {
      location = Fields.need(location, "Location");
      volumes = Fields.list(volumes);
      asOf = Fields.need(asOf, "AsOf");
    }
  }
}
