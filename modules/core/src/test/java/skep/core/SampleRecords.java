package skep.core;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import skep.model.ClusterObject.Version;
import skep.model.ClusterSpec;
import skep.model.NodeVolumes;
import skep.model.NodeVolumes.VolumeCopy;
import skep.model.ServiceMode;
import skep.model.ServiceMode.JobMode;
import skep.model.TaskSpec.NetworkTarget;
import skep.model.Volume.Marker;
import skep.model.Volume.Storage;
import skep.protocol.SwarmRequests.InitRequest;

/// Creates records that have no builder. Each component without a parameter is empty or false.
public final class SampleRecords {
  private SampleRecords() {}

  public static VolumeCopy volumeCopy(Storage storage) {
    return volumeCopy(storage, Optional.empty());
  }

  public static VolumeCopy volumeCopy(Storage storage, Optional<Marker> marker) {
    return new VolumeCopy(storage, marker, false, List.of(), false);
  }

  public static NodeVolumes nodeVolumes(
      String nodeId, Instant updatedAt, SortedMap<String, VolumeCopy> copies) {
    return new NodeVolumes(
        nodeId,
        Version.NONE,
        updatedAt,
        copies,
        false,
        Optional.empty(),
        new TreeMap<>(),
        List.of());
  }

  public static NetworkTarget networkTarget(String network, String... aliases) {
    return new NetworkTarget(
        network,
        List.of(aliases),
        new TreeMap<>(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /// A job of `total` tasks, of which at most `concurrent` run at a time.
  public static ServiceMode jobMode(long concurrent, long total) {
    var mode = new JobMode(Optional.of(concurrent), Optional.of(total));
    return new ServiceMode(Optional.empty(), Optional.empty(), Optional.of(mode), Optional.empty());
  }

  public static InitRequest initRequest(String address) {
    return initRequest(address, false, false, Optional.empty());
  }

  /// The node both listens on `address` and advertises it.
  public static InitRequest initRequest(
      String address, boolean forceNewCluster, boolean autoLock, Optional<ClusterSpec> spec) {
    return new InitRequest(
        address, address, forceNewCluster, autoLock, Optional.empty(), spec, List.of(), 0, "", 0);
  }
}
