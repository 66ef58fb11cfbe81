package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;

/// A copy in a node's copy store that nothing updates: data that an installed copy has replaced, a
/// copy that only its node knows, or a copy that is to be deleted. Nodes never delete a copy only
/// because the log does not know it, since the log may have been restored from a backup.
///
/// @param id of the copy
/// @param volumes names of the volumes whose replaced data it has
/// @param isObsolete whether the node has to delete it
/// @param divergedAt present if the copy may hold writes that exist nowhere else
/// @param asOf the time of the copy's data, which for a standby copy is its last round; absent if
///   unknown
@Json
public record RetiredCopy(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("NodeID") String nodeId,
    @Json.Property("NodeName") String nodeName,
    @Json.Property("Volumes") List<String> volumes,
    @Json.Property("Obsolete") boolean isObsolete,
    @Json.Property("DivergedAt") Optional<Instant> divergedAt,
    @Json.Property("AsOf") Optional<Instant> asOf)
    implements ClusterObject {
  public static final ObjectKind<RetiredCopy> KIND =
      new ObjectKind<>("RetiredCopy", "RETIRED_COPY", RetiredCopy.class, Access.HIDDEN);

  public RetiredCopy {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    nodeId = Fields.need(nodeId, "NodeID");
    nodeName = Fields.text(nodeName);
    volumes = Fields.list(volumes);
    divergedAt = Fields.option(divergedAt);
    asOf = Fields.option(asOf);
  }

  public static RetiredCopy obsolete(CopyLocation copy, Instant now) {
    return new RetiredCopy(
        copy.id(),
        Version.NONE,
        now,
        copy.nodeId(),
        copy.nodeName(),
        List.of(),
        true,
        Optional.empty(),
        Optional.empty());
  }

  public CopyLocation location() {
    return new CopyLocation(id, nodeId, nodeName);
  }

  @Override
  public ObjectKind<RetiredCopy> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public RetiredCopy withVersion(Version version) {
    return new RetiredCopy(
        id, version, updatedAt, nodeId, nodeName, volumes, isObsolete, divergedAt, asOf);
  }
}
