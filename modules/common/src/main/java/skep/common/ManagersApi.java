package skep.common;

import java.util.List;
import java.util.Optional;
import skep.client.SwarmStatus;
import skep.model.Cluster;
import skep.protocol.ManagerReport.Survey;
import skep.protocol.ReaddressRequest;
import skep.protocol.SwarmRequests.LeaderTransferred;
import skep.protocol.SwarmRequests.Recovered;
import skep.protocol.SwarmRequests.RestoreRequest;
import skep.protocol.SwarmRequests.UnlockKeyBody;
import skep.protocol.model.Backup;
import skep.text.Value;

/// The routes about the swarm itself, its managers, and this node's place in it.
public final class ManagersApi {
  private ManagersApi() {}

  /// The settings, root CA and join tokens. [SpecUpdate] changes them.
  public static ApiRead<Cluster> swarm() {
    return CallPath.of("swarm").one(Cluster.class);
  }

  /// The swarm's id as this node knows it.
  public static ApiRead<String> localId() {
    return CallPath.of("swarm")
        .flag("local", true)
        .text()
        .json()
        .map(swarm -> swarm.get("ID").text());
  }

  public static ApiRead<SwarmStatus> status() {
    return CallPath.of("skep", "status").one(SwarmStatus.class);
  }

  /// Requests the status after the leader has attempted a test write.
  public static ApiRead<SwarmStatus> checkedStatus() {
    return CallPath.of("skep", "status").flag("check", true).one(SwarmStatus.class);
  }

  public static ApiWrite<String> init(String request) {
    return CallPath.of("swarm", "init").post(request);
  }

  public static ApiWrite<String> join(Value request) {
    return CallPath.of("swarm", "join").post(request);
  }

  public static ApiWrite<String> update(long version, Value spec) {
    return CallPath.of("swarm", "update").with("version", Long.toString(version)).post(spec);
  }

  public static ApiWrite<String> leave(boolean force) {
    return CallPath.of("swarm", "leave").with("force", force).post("");
  }

  public static ApiWrite<String> unlock(String key) {
    return CallPath.of("swarm", "unlock").post(new UnlockKeyBody(key));
  }

  public static ApiRead<UnlockKeyBody> unlockKey() {
    return CallPath.of("swarm", "unlockkey").one(UnlockKeyBody.class);
  }

  public static ApiWrite<LeaderTransferred> transferLeader(Optional<String> to) {
    return CallPath.of("skep", "transfer-leader")
        .withIfPresent("to", to)
        .post("", LeaderTransferred.class);
  }

  public static ApiWrite<String> readdress(ReaddressRequest request) {
    return CallPath.of("skep", "readdress").post(request);
  }

  public static ApiRead<Survey> survey() {
    return CallPath.of("skep", "survey").one(Survey.class);
  }

  public static ApiWrite<Recovered> recover(Optional<String> address, boolean mayBeBehind) {
    return CallPath.of("skep", "recover")
        .withIfPresent("advertise-addr", address)
        .withIfPresent("even-if-behind", mayBeBehind ? Optional.of(true) : Optional.empty())
        .post("", Recovered.class);
  }

  public static ApiWrite<String> rejoin(String ticket) {
    return CallPath.of("skep", "rejoin").post(ticket);
  }

  public static ApiRead<Backup> backup() {
    return CallPath.of("skep", "backup").one(Backup.class);
  }

  public static ApiWrite<Recovered> restore(RestoreRequest request) {
    return CallPath.of("skep", "restore").post(request, Recovered.class);
  }

  public static ApiRead<String> rehearsalState() {
    return CallPath.of("skep", "rehearsal-state").text();
  }

  /// @param type the daemon's `MemberState`, which this module cannot import
  public static <T> ApiRead<T> member(Class<T> type) {
    return CallPath.of("skep", "member").one(type);
  }

  /// @param type the daemon's `VolumeGeneration`, which this module cannot import
  public static <T> ApiRead<List<T>> memberVolumes(Class<T> type) {
    return CallPath.of("skep", "member", "volumes").list(type);
  }
}
