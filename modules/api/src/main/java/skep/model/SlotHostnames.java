package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.SortedMap;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;

/// Says that the slots of a service keep their host names. A slot's name is computed, unless the
/// slot had a container before this record existed. Such names survive scaling and the removal of
/// the service.
///
/// @param id the service's name
/// @param serviceId of the service that has or last had this name
/// @param adopted short ids of those containers, by slot number, or by node id in a global service
@Json
public record SlotHostnames(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("ServiceID") String serviceId,
    @Json.Property("Adopted") SortedMap<String, String> adopted)
    implements ClusterObject {
  public static final ObjectKind<SlotHostnames> KIND =
      new ObjectKind<>("SlotHostnames", "SLOT_HOSTNAMES", SlotHostnames.class, Access.HIDDEN);

  public SlotHostnames {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    serviceId = Fields.text(serviceId);
    adopted = Fields.map(adopted);
  }

  @Override
  public ObjectKind<SlotHostnames> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public SlotHostnames withVersion(Version version) {
    return new SlotHostnames(id, version, updatedAt, serviceId, adopted);
  }
}
