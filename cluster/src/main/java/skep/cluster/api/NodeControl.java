package skep.cluster.api;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.client.DaemonInfo.Peer;
import skep.cluster.overlay.Overlay;
import skep.cluster.transfer.Transfers;
import skep.model.NodeDescription;
import skep.protocol.DryRun;
import skep.protocol.ManagerReport.Survey;
import skep.protocol.ReaddressRequest;
import skep.protocol.SwarmRequests.InitRequest;
import skep.protocol.SwarmRequests.JoinRequest;
import skep.protocol.SwarmRequests.Recovered;
import skep.protocol.SwarmRequests.RestoreRequest;
import skep.protocol.model.Backup;

/// The API's port to this node's membership. Never blocks; any thread may call it. Refusals are
/// {@link skep.core.requests.ControlException}s with Docker's text.
public interface NodeControl {

  /// Creates a swarm with this node as its first manager; completes with the node's id.
  CompletableFuture<String> init(InitRequest request);

  /// Completes when this node is a member.
  CompletableFuture<Void> join(JoinRequest request);

  /// Completes with the directory that now holds this manager's data; empty if there was none.
  ///
  /// @param force leave even if that harms the swarm
  CompletableFuture<String> leave(boolean force);

  /// Why background jobs of this node fail, one sentence each.
  List<String> failingJobs();

  /// A change of this node's membership that supports a dry run.
  sealed interface Step {
    record Init(InitRequest request) implements Step {}

    record Join(JoinRequest request) implements Step {}

    record Leave(boolean force) implements Step {}
  }

  /// Checks a step and describes its effect, without doing it.
  CompletableFuture<DryRun> dryRun(Step step);

  /// Unlocks this manager after a restart.
  ///
  /// @param key the operator's unlock key
  CompletableFuture<Void> unlock(String key);

  /// Changes this member's addresses, or tells it those of managers that have moved.
  CompletableFuture<Void> readdress(ReaddressRequest request);

  CompletableFuture<NodeInfo> info();

  /// Operations for a swarm that has lost its majority or its hosts.
  RecoveryControl recoveryControl();

  /// This node's part in overlay networks; empty outside a swarm.
  Optional<Overlay> overlay();

  /// This node's transfers; empty outside a swarm.
  default Optional<Transfers> transfers() {
    return Optional.empty();
  }

  /// Answers requests to stop the tasks of volumes that get another home; empty without an agent.
  default Optional<Route.NodeHandler> fence() {
    return Optional.empty();
  }

  /// Operations of a manager; empty on a worker.
  Optional<ManagerAccess> manager();

  /// Disaster recovery by an operator on this host. Never blocks; any thread may call it. Refusals
  /// are {@link skep.core.requests.ControlException}s.
  interface RecoveryControl {

    /// Asks every known manager for its state. Refused on a node that is not a manager.
    CompletableFuture<Survey> survey();

    /// Begins a new epoch with this manager alone. Refused while there is a majority, or while a
    /// manager with newer data answers.
    ///
    /// @param evenIfBehind proceed although a manager with newer data answers
    /// @param advertiseAddr what other nodes dial from now on; empty: unchanged
    CompletableFuture<Recovered> recover(boolean evenIfBehind, String advertiseAddr);

    /// The complete state of the swarm at one revision, secrets included.
    CompletableFuture<Backup> backup();

    /// Makes this host, which must not be in a swarm, the only manager of the swarm in the backup,
    /// in a new epoch.
    CompletableFuture<Recovered> restore(RestoreRequest request);

    /// Refused outside a swarm, and on a locked manager.
    CompletableFuture<MemberState> memberState();

    /// The volumes of which this node has marked data. No manager is asked.
    CompletableFuture<List<VolumeGeneration>> ownVolumes();

    /// Issues the ticket for a node that the swarm has left behind. Refused on a worker.
    CompletableFuture<RejoinTicket> rejoinTicket(String nodeId);

    /// Completes when this node takes part in its swarm again.
    CompletableFuture<Void> rejoin(RejoinTicket ticket);
  }

  /// This node's knowledge of its own membership.
  ///
  /// @param nodeId empty outside a swarm
  /// @param nodeAddr without port; empty outside a swarm
  /// @param controlAvailable whether this node is a manager
  /// @param error reason for the state `ERROR`
  /// @param remoteManagers last known addresses
  /// @param description of this host and its engine
  record NodeInfo(
      LocalState state,
      String nodeId,
      String nodeAddr,
      boolean controlAvailable,
      String error,
      List<Peer> remoteManagers,
      NodeDescription description) {

    public NodeInfo {
      remoteManagers = List.copyOf(remoteManagers);
    }

    /// Docker's LocalNodeState.
    public enum LocalState {
      /// Not in a swarm.
      INACTIVE,
      /// Joining.
      PENDING,
      /// Member of a swarm.
      ACTIVE,
      /// Member of a swarm, but unable to take part.
      ERROR,
      /// Waiting for the unlock key.
      LOCKED;

      public String wire() {
        return name().toLowerCase(Locale.ROOT);
      }
    }
  }
}
