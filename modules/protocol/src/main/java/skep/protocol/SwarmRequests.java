package skep.protocol;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Optional;
import skep.model.ClusterSpec;
import skep.model.Fields;
import skep.model.Node.Availability;
import skep.protocol.model.Backup;
import skep.protocol.model.Epoch;

/// Requests that create, join, unlock and recover a swarm, and their responses.
public final class SwarmRequests {
  private SwarmRequests() {}

  /// Body of `POST /swarm/init`. An empty text means the daemon's default.
  ///
  /// @param listenAddr ip or interface, optionally with a port
  /// @param advertiseAddr what other nodes dial
  /// @param forceNewCluster restart the swarm with this manager alone, from its copy of the state
  /// @param autoLockManagers whether a restarted manager needs the unlock key
  /// @param defaultAddrPool that subnets of networks come from
  /// @param subnetSize length of their prefixes; 0: the default
  /// @param dataPathAddr ip or interface that overlay networks use; empty: the advertised address
  /// @param dataPathPort UDP port of overlay networks on all nodes; 0: the default
  @Json
  public record InitRequest(
      @Json.Property("ListenAddr") String listenAddr,
      @Json.Property("AdvertiseAddr") String advertiseAddr,
      @Json.Property("ForceNewCluster") boolean forceNewCluster,
      @Json.Property("AutoLockManagers") boolean autoLockManagers,
      @Json.Property("Availability") Optional<Availability> availability,
      @Json.Property("Spec") Optional<ClusterSpec> spec,
      @Json.Property("DefaultAddrPool") List<String> defaultAddrPool,
      @Json.Property("SubnetSize") int subnetSize,
      @Json.Property("DataPathAddr") String dataPathAddr,
      @Json.Property("DataPathPort") int dataPathPort) {

    public InitRequest {
      listenAddr = Fields.text(listenAddr);
      advertiseAddr = Fields.text(advertiseAddr);
      availability = Fields.option(availability);
      spec = Fields.option(spec);
      defaultAddrPool = Fields.list(defaultAddrPool);
      dataPathAddr = Fields.text(dataPathAddr);
    }
  }

  /// Body of `POST /swarm/join`. An empty text means the daemon's default.
  ///
  /// @param remoteAddrs `host:port` of managers, tried in order
  /// @param joinToken a secret; determines the role
  /// @param dataPathAddr ip or interface that overlay networks use; empty: the advertised address
  @Json
  public record JoinRequest(
      @Json.Property("ListenAddr") String listenAddr,
      @Json.Property("AdvertiseAddr") String advertiseAddr,
      @Json.Property("RemoteAddrs") List<String> remoteAddrs,
      @Json.Property("JoinToken") String joinToken,
      @Json.Property("Availability") Optional<Availability> availability,
      @Json.Property("DataPathAddr") String dataPathAddr) {

    public JoinRequest {
      dataPathAddr = Fields.text(dataPathAddr);
      listenAddr = Fields.text(listenAddr);
      advertiseAddr = Fields.text(advertiseAddr);
      remoteAddrs = Fields.list(remoteAddrs);
      joinToken = Fields.text(joinToken);
      availability = Fields.option(availability);
    }

    @Override
    public String toString() {
      return "JoinRequest[remoteAddrs=" + remoteAddrs + ", joinToken=***]";
    }
  }

  /// Response to `GET /swarm/unlockkey`, and body of `POST /swarm/unlock`. A secret.
  ///
  /// @param unlockKey empty when autolock is off
  @Json
  public record UnlockKeyBody(@Json.Property("UnlockKey") String unlockKey) {

    public UnlockKeyBody {
      unlockKey = Fields.text(unlockKey);
    }

    @Override
    public String toString() {
      return "UnlockKey[***]";
    }
  }

  /// Body of `POST /skep/restore`.
  ///
  /// @param listenAddr ip or interface, optionally with a port
  /// @param advertiseAddr what other nodes dial; empty: the daemon chooses
  @Json
  public record RestoreRequest(
      @Json.Property("ListenAddr") String listenAddr,
      @Json.Property("AdvertiseAddr") String advertiseAddr,
      @Json.Property("Backup") Backup backup) {

    public RestoreRequest {
      listenAddr = Fields.text(listenAddr);
      advertiseAddr = Fields.text(advertiseAddr);
    }

    @Override
    public String toString() {
      return "RestoreRequest[advertiseAddr=" + advertiseAddr + ", backup=" + backup + "]";
    }
  }

  /// Response to `POST /skep/recover` and `POST /skep/restore`.
  ///
  /// @param id of the node, now the only manager
  /// @param epoch of the swarm, newly begun
  /// @param kept directory with this manager's previous data; empty if there was none
  @Json
  public record Recovered(
      @Json.Property("ID") String id,
      @Json.Property("Epoch") Epoch epoch,
      @Json.Property("Kept") String kept) {}

  /// Response to `POST /skep/transfer-leader`. Both ids are the same if the named manager was
  /// already the leader.
  ///
  /// @param from node id of the previous leader
  /// @param to node id of the manager that was asked to lead
  @Json
  public record LeaderTransferred(
      @Json.Property("From") String from, @Json.Property("To") String to) {}
}
