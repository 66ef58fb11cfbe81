package skep.client;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import skep.model.Cluster;
import skep.model.Fields;

/// Response to `GET /info`: the fields that Docker's clients read, filled in by a skep daemon.
///
/// @param id the node's id, empty outside a swarm
/// @param name the host's name
/// @param serverVersion of the Docker Engine of this node
/// @param memTotal bytes
@Json
public record DaemonInfo(
    @Json.Property("ID") String id,
    @Json.Property("Name") String name,
    @Json.Property("ServerVersion") String serverVersion,
    @Json.Property("OSType") String osType,
    @Json.Property("Architecture") String architecture,
    @Json.Property("NCPU") long cpuCount,
    @Json.Property("MemTotal") long memTotal,
    @Json.Property("Swarm") Optional<SwarmInfo> swarm,
    @Json.Property("Warnings") List<String> warnings) {

  public DaemonInfo {
    id = Fields.text(id);
    name = Fields.text(name);
    serverVersion = Fields.text(serverVersion);
    osType = Fields.text(osType);
    architecture = Fields.text(architecture);
    swarm = Fields.option(swarm);
    warnings = Fields.list(warnings);
  }

  /// The `Swarm` section of `GET /info`: this node's state in the swarm.
  ///
  /// @param nodeAddr this node's address, without port
  /// @param localNodeState inactive, pending, active, error or locked
  /// @param controlAvailable whether this node is a manager
  /// @param nodes known to this manager; 0 on a worker
  /// @param managers how many of the nodes are managers
  /// @param cluster set on managers; never contains join tokens
  @Json
  public record SwarmInfo(
      @Json.Property("NodeID") String nodeId,
      @Json.Property("NodeAddr") String nodeAddr,
      @Json.Property("LocalNodeState") String localNodeState,
      @Json.Property("ControlAvailable") boolean controlAvailable,
      @Json.Property("Error") String error,
      @Json.Property("RemoteManagers") List<Peer> remoteManagers,
      @Json.Property("Nodes") int nodes,
      @Json.Property("Managers") int managers,
      @Json.Property("Cluster") Optional<Cluster> cluster) {

    public SwarmInfo {
      nodeId = Fields.text(nodeId);
      nodeAddr = Fields.text(nodeAddr);
      localNodeState = Fields.or(localNodeState, "inactive");
      error = Fields.text(error);
      remoteManagers = Fields.list(remoteManagers);
      cluster = Fields.option(cluster);
    }

    public boolean isActive() {
      return localNodeState.equals("active");
    }
  }

  /// A manager, as another node knows it.
  ///
  /// @param addr `host:port`
  @Json
  public record Peer(@Json.Property("NodeID") String nodeId, @Json.Property("Addr") String addr) {

    public Peer {
      nodeId = Fields.text(nodeId);
      addr = Fields.text(addr);
    }
  }

  /// Response to `GET /version`.
  ///
  /// @param version of skep
  /// @param apiVersion newest supported version of Docker's API
  /// @param minApiVersion oldest supported version
  @Json
  public record DaemonVersion(
      @Json.Property("Version") String version,
      @Json.Property("ApiVersion") String apiVersion,
      @Json.Property("MinAPIVersion") String minApiVersion,
      @Json.Property("Os") String os,
      @Json.Property("Arch") String arch) {

    public DaemonVersion {
      version = Fields.text(version);
      apiVersion = Fields.text(apiVersion);
      minApiVersion = Fields.text(minApiVersion);
      os = Fields.text(os);
      arch = Fields.text(arch);
    }
  }
}
