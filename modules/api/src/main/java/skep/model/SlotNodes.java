package skep.model;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.List;
import skep.model.ClusterObject.Access;
import skep.model.ClusterObject.ObjectKind;
import skep.model.ClusterObject.Version;

/// Where the slots of a service last ran, if they leave data there that has no home: in writable
/// bind mounts, or in volumes of which each node has its own. Unlike the task history, it survives
/// scaling and the removal of the service.
///
/// @param id the service's name
@Json
public record SlotNodes(
    @Json.Property("ID") String id,
    @Json.Property("Version") Version version,
    @Json.Property("UpdatedAt") Instant updatedAt,
    @Json.Property("Slots") List<SlotNode> slots)
    implements ClusterObject {
  public static final ObjectKind<SlotNodes> KIND =
      new ObjectKind<>("SlotNodes", "SLOT_NODES", SlotNodes.class, Access.HIDDEN);

  public SlotNodes {
    id = Fields.need(id, "ID");
    version = Fields.or(version, Version.NONE);
    updatedAt = Fields.or(updatedAt, Instant.EPOCH);
    slots = Fields.list(slots);
  }

  @Override
  public ObjectKind<SlotNodes> kind() {
    return KIND;
  }

  @Override
  public String name() {
    return id;
  }

  @Override
  public SlotNodes withVersion(Version version) {
    return new SlotNodes(id, version, updatedAt, slots);
  }

  /// The node on which a slot last ran.
  ///
  /// @param movedFrom name of its node before that; empty if it never moved
  @Json
  public record SlotNode(
      @Json.Property("Slot") int slot,
      @Json.Property("NodeID") String nodeId,
      @Json.Property("NodeName") String nodeName,
      @Json.Property("MovedFrom") String movedFrom,
      @Json.Property("Since") Instant since) {
    public SlotNode {
      nodeId = Fields.need(nodeId, "NodeID");
      nodeName = Fields.text(nodeName);
      movedFrom = Fields.text(movedFrom);
      since = Fields.or(since, Instant.EPOCH);
    }
  }
}
