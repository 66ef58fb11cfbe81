package skep.rehearse;

import io.avaje.jsonb.Json;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import skep.model.Volume;
import skep.store.ClusterState;
import skep.volumes.CopyFacts;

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
            .map(
                copy ->
                    new VolumeFallback(
                        name, home.nodeId(), false, copy.location().nodeId(), copy.asOf()))
            .forEach(all::add);
      }
    }
    return all;
  }
}
