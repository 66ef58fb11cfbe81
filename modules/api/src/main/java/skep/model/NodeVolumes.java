package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;
import skep.model.Volume.Marker;
import skep.model.Volume.Storage;

/// The named volumes of a node's Engine, as last reported. The list is kept while the node is Down.
/// Sizes and times are not in it, because they change all the time.
///
/// @param id of the node
/// @param copies by volume name
/// @param isOutdated whether the log may have gone back since the report
/// @param engineId changes when the Engine gets another data root, or loses its data; absent if
///   unknown
/// @param deleted when this Engine reported the volume of a home as gone, by name
/// @param rounds of the whole copies in the node's copy store
@Json
public record NodeVolumes(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Copies") SortedMap<String, VolumeCopy> copies,
    @Json.Property("Outdated") boolean isOutdated,
    @Json.Property("EngineID") Optional<String> engineId,
    @Json.Property("Deleted") SortedMap<String, Instant> deleted,
    @Json.Property("Rounds") List<VolumeRound> rounds)
    implements ClusterObject {
  public static final ObjectKind<NodeVolumes> KIND =
      new ObjectKind<>("NodeVolumes", "NODE_VOLUMES", NodeVolumes.class, Access.HIDDEN);

  public NodeVolumes {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    copies = Fields.map(copies);
    engineId = Fields.option(engineId);
    deleted = Fields.map(deleted);
    rounds = Fields.list(rounds);
  }

  @Override
  public ObjectKind<NodeVolumes> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public NodeVolumes withVersion(Version version) {
    return new NodeVolumes(id, version, updatedAt, copies, isOutdated, engineId, deleted, rounds);
  }

  /// A volume in one node's Engine.
  ///
  /// @param reachesHost whether its options bind a directory or mount a disk of the host
  /// @param rounds the record beside the marker; empty if an earlier version wrote the marker
  /// @param isBehind whether the node has found that its claim names a newer copy
  @Json
  public record VolumeCopy(
      @Json.Property("Storage") Storage storage,
      @Json.Property("Marker") Optional<Marker> marker,
      @Json.Property("ReachesHost") boolean reachesHost,
      @Json.Property("Rounds") List<VolumeRound> rounds,
      @Json.Property("Behind") boolean isBehind) {
    public VolumeCopy {
      storage = Fields.or(storage, Storage.LOCAL);
      marker = Fields.option(marker);
      rounds = Fields.list(rounds);
    }

    public VolumeCopy asBehind() {
      return new VolumeCopy(storage, marker, reachesHost, rounds, true);
    }
  }
}
