package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import java.util.SortedMap;

/// Writes on a host from the old side of a recovery, which the recovered swarm lacks.
///
/// @param id of the host's node, which may have been removed
/// @param name of that node
/// @param volumes those whose home the host was
/// @param changes the last changes in the host's log, for people, by the id of their history entry
@Json
public record KeptWrites(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Name") String name,
    @Json.Property("Volumes") List<String> volumes,
    @Json.Property("Changes") SortedMap<String, String> changes)
    implements ClusterObject {
  public static final ObjectKind<KeptWrites> KIND =
      new ObjectKind<>("KeptWrites", "KEPT_WRITES", KeptWrites.class, Access.HIDDEN);

  public KeptWrites {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    name = Fields.text(name);
    volumes = Fields.list(volumes);
    changes = Fields.map(changes);
  }

  @Override
  public ObjectKind<KeptWrites> kind() {
    return KIND;
  }

  @Override
  public KeptWrites withVersion(Version version) {
    return new KeptWrites(id, version, updatedAt, name, volumes, changes);
  }
}
