package skep.core.rehearse;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import skep.core.store.ClusterState;
import skep.core.volumes.CopyFacts;
import skep.core.volumes.VolumeFacts;
import skep.model.BackupResult;
import skep.model.Node;
import skep.model.Volume;
import skep.model.VolumeBackup;

/// A standby copy or a backup of the data at a home. It is exported in place of the stored objects,
/// whose repository addresses and commands may hold passwords.
///
/// @param homeId node of the home
/// @param nodeId that has the copy; empty if it is outside the swarm
/// @param asOf instant of its data
@Json
public record VolumeFallback(
    @Json.Property("Volume") String volume,
    @Json.Property("HomeID") String homeId,
    @Json.Property("Backup") boolean isBackup,
    @Json.Property("NodeID") String nodeId,
    @Json.Property("AsOf") Instant asOf) {

  static List<VolumeFallback> of(ClusterState state) {
    var copies = new CopyFacts(state);
    var all = new ArrayList<VolumeFallback>();
    for (var volume : state.all(Volume.KIND).values()) {
      var name = volume.name();
      for (var home : volume.homes()) {
        copies.standby(name, home).stream()
            .flatMap(standby -> standby.copy().stream())
            .filter(copy -> copy.volumes().contains(name))
            .map(copy ->
                new VolumeFallback(
                    name, home.nodeId(), false, copy.location().nodeId(), copy.asOf()))
            .forEach(all::add);
      }
    }
    state.all(VolumeBackup.KIND).values().stream()
        .flatMap(
            backup -> Stream.concat(backup.lastBackup().stream(), backup.lastPlanned().stream()))
        .distinct()
        .forEach(result -> all.addAll(of(state, result)));
    return all;
  }

  /// A backup names its node, so of several homes of one name it counts for that one only.
  private static List<VolumeFallback> of(ClusterState state, BackupResult result) {
    var holder = result.isOnNode() ? idOf(state, result.node()) : "";
    var all = new ArrayList<VolumeFallback>();
    for (var name : result.volumes()) {
      var homes = new VolumeFacts(state).homes(name);
      for (var home : homes) {
        if (homes.size() == 1 || home.nodeName().equals(result.node())) {
          result
              .takenAt()
              .ifPresent(at -> all.add(new VolumeFallback(name, home.nodeId(), true, holder, at)));
        }
      }
    }
    return all;
  }

  /// The newest node of that name; the name itself if it was removed.
  private static String idOf(ClusterState state, String nodeName) {
    return state.nodes().values().stream()
        .filter(node -> node.name().equals(nodeName))
        .max(Comparator.comparing(Node::createdAt))
        .map(Node::id)
        .orElse(nodeName);
  }
}
