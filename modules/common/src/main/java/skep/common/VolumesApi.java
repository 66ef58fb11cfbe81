package skep.common;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import skep.model.ModelJson;
import skep.model.Volume;
import skep.protocol.DataWarning;
import skep.protocol.MountSources;
import skep.protocol.MountSources.NodeSources;
import skep.protocol.OtherSide;
import skep.protocol.VolumeChanges.HomeChoice;
import skep.protocol.VolumeChanges.VolumeCreation;
import skep.protocol.VolumeChanges.VolumeUpdate;
import skep.protocol.model.VolumeInfo;
import skep.protocol.model.VolumeInfo.CopySize;

/// The routes about volumes and their copies.
public final class VolumesApi {
  private VolumesApi() {}

  /// The list is empty if a filter names an unknown object.
  public static ApiRead<List<VolumeInfo>> list() {
    return CallPath.of("skep", "volumes").list(VolumeInfo.class).orElse(List.of());
  }

  /// Also lists the single files that can be backed up.
  public static ApiRead<List<VolumeInfo>> withFiles() {
    return CallPath.of("skep", "volumes").flag("files", true).list(VolumeInfo.class);
  }

  /// Responds with 404 if a filter names an unknown object.
  public static ApiRead<List<VolumeInfo>> matching(Map<String, List<String>> filters) {
    return CallPath.of("skep", "volumes").filtered(filters).list(VolumeInfo.class);
  }

  public static ApiRead<VolumeInfo> get(String name) {
    return named(name).one(VolumeInfo.class);
  }

  public static ApiRead<List<Volume>> homes() {
    return CallPath.of("skep", "volume-homes").list(Volume.class);
  }

  /// Lists the warnings about data without a home, for the whole swarm.
  public static ApiRead<List<DataWarning>> dataWarnings() {
    return CallPath.of("skep", "data-warnings").list(DataWarning.class);
  }

  public static ApiRead<List<CopySize>> sizes(Optional<String> name) {
    return CallPath.of("skep", "volume-sizes").withIfPresent("name", name).list(CopySize.class);
  }

  /// Asks each node what it has at these paths and in these images.
  public static ApiRead<List<NodeSources>> mountSources(MountSources question) {
    return CallPath.of("skep", "mount-sources")
        .query(question)
        .map(body -> ModelJson.readList(NodeSources.class, body));
  }

  public static ApiWrite<String> create(VolumeCreation volume) {
    return CallPath.of("skep", "volumes", "create").post(volume);
  }

  public static ApiWrite<String> update(String name, VolumeUpdate update) {
    return CallPath.of("skep", "volumes", name, "update").post(update);
  }

  /// Has the daemon of a node without a leader stop the tasks of these volumes. The response comes
  /// when they have stopped.
  public static ApiWrite<String> raiseFence(String nodeId, Collection<String> volumes) {
    return CallPath.of("skep", "fence", nodeId).with("volumes", String.join(",", volumes)).post("");
  }

  /// Has that daemon start those tasks again.
  public static ApiWrite<String> liftFence(String nodeId, Collection<String> volumes) {
    return CallPath.of("skep", "fence", nodeId).with("volumes", String.join(",", volumes)).delete();
  }

  public static ApiWrite<String> chooseHome(String name, HomeChoice choice) {
    return CallPath.of("skep", "volumes", name, "home").post(choice);
  }

  public static ApiWrite<String> keepHomes(OtherSide other, boolean isDry) {
    return CallPath.of("skep", "volumes", "keep").with("dryRun", isDry ? 1 : 0).post(other);
  }

  /// The result of this and the other removals is false while nodes are still deleting.
  ///
  /// @param nodeId empty: on all nodes
  public static ApiWrite<Boolean> remove(String name, Optional<String> nodeId) {
    return deletion(named(name).withIfPresent("node", nodeId));
  }

  public static ApiWrite<Boolean> removeSetAside(String name, String nodeId, boolean isDiverged) {
    return deletion(
        named(name).with("node", nodeId).flag("setAside", true).flag("diverged", isDiverged));
  }

  public static ApiWrite<Boolean> removeReplaced(String copyId, boolean isDiverged) {
    return deletion(CallPath.of("skep", "replaced-data", copyId).flag("diverged", isDiverged));
  }

  private static ApiWrite<Boolean> deletion(CallPath data) {
    return data.delete().map(String::isBlank);
  }

  /// @throws UserError for a name that would address the list instead
  private static CallPath named(String name) {
    if (name.isEmpty() || name.contains("/") || name.startsWith(".")) {
      throw UserError.usage("invalid volume name \"%s\"".formatted(name), "see `skep volume ls`");
    }
    return CallPath.of("skep", "volumes", name);
  }
}
