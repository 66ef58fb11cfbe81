package skep.model;

import io.avaje.jsonb.Json;
import java.util.List;

/// A cluster of services that replicate their own data: an item of `GET /skep/clusters`.
///
/// @param name the value of the label [#LABEL], which is unique in the stack
@Json
public record ClusterInfo(
    @Json.Property("Stack") String stack,
    @Json.Property("Name") String name,
    @Json.Property("Members") List<MemberInfo> members) {

  /// Label of a service: the cluster of its stack to which its tasks belong.
  public static final String LABEL = "skep.cluster";

  public ClusterInfo {
    members = Fields.list(members);
  }

  /// Whether `count` members are more than half of `all`.
  public static boolean isMajority(long count, long all) {
    return 2 * count > all;
  }

  public long healthy() {
    return members.stream().filter(MemberInfo::isHealthy).count();
  }

  public boolean hasMajority() {
    return isMajority(healthy(), members.size());
  }

  /// One slot of a service in a cluster. Texts that do not apply are empty.
  ///
  /// @param name that of its tasks
  /// @param taskId of the task whose container runs
  /// @param nodeId of the node that has its task or its data
  /// @param volumes names of those that have its data
  /// @param trouble why the others have to keep running, as a sentence
  /// @param repair what ends that trouble, unless it ends by itself
  /// @param waitsFor name of the member because of which it may not be stopped now
  /// @param isDue whether an update, a drain or a move is to stop it
  @Json
  public record MemberInfo(
      @Json.Property("Name") String name,
      @Json.Property("Service") String service,
      @Json.Property("TaskID") String taskId,
      @Json.Property("NodeID") String nodeId,
      @Json.Property("Volumes") List<String> volumes,
      @Json.Property("Healthy") boolean isHealthy,
      @Json.Property("Trouble") String trouble,
      @Json.Property("Repair") String repair,
      @Json.Property("WaitsFor") String waitsFor,
      @Json.Property("Due") boolean isDue) {

    public MemberInfo {
      taskId = Fields.text(taskId);
      nodeId = Fields.text(nodeId);
      volumes = Fields.list(volumes);
      trouble = Fields.text(trouble);
      repair = Fields.text(repair);
      waitsFor = Fields.text(waitsFor);
    }
  }
}
