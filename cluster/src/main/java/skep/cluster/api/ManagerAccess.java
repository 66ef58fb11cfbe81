package skep.cluster.api;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.client.ReportedProblem;
import skep.cluster.manager.LeaderLoop.Preview;
import skep.cluster.stats.StatsStore;
import skep.core.requests.ControlRequest;
import skep.core.store.ClusterState;
import skep.health.GroupView;
import skep.ingress.table.IngressFacts;
import skep.model.Cluster.JoinTokens;
import skep.model.HistoryEntry.Author;
import skep.protocol.ManagerReport.HeardNodes;
import skep.protocol.ManagerReport.PeerReport;
import skep.protocol.NetworkProblem;
import skep.protocol.model.Epoch;

/// The API's port to this manager. Never blocks; any thread may call it.
public interface ManagerAccess {

  /// The state as last applied on this manager.
  ClusterState state();

  /// The state to show and to back up. After a start, Raft applies most of the log only when a
  /// leader confirms it; until then, this is the state of the whole log. That may include entries
  /// that will never be committed, so nothing may act on it. The first call may wait for the
  /// replay.
  default ClusterState knownState() {
    return state();
  }

  /// When {@link #knownState} was last known to be up to date.
  Instant asOf();

  /// The epoch of the swarm that this manager belongs to.
  default Epoch epoch() {
    return Epoch.FIRST;
  }

  /// The addresses of the managers that run a second swarm with this swarm's identity.
  default List<String> rivals() {
    return List.of();
  }

  /// The group as this manager sees it.
  GroupView group();

  /// The nodes that this manager hears.
  default HeardNodes contacts() {
    return HeardNodes.NONE;
  }

  /// This manager's own certificate.
  CertificateValidity certificate();

  /// @param issued start of its validity
  /// @param expires end of its validity
  record CertificateValidity(Instant issued, Instant expires) {}

  /// Sends a request to the leader loop; for the leader only. Completes with the id of the created
  /// object, or another text. Fails with {@link skep.core.requests.ControlException} when refused,
  /// and with {@link skep.cluster.manager.StoreException} when the log did not accept it.
  ///
  /// @param requestId the same for a retry, which gets the first response again
  /// @param author with one, the history records what the request changes
  CompletableFuture<String> submit(
      String requestId, ControlRequest request, Optional<Author> author);

  /// Submits a request of a daemon, which the history does not record.
  default CompletableFuture<String> submit(String requestId, ControlRequest request) {
    return submit(requestId, request, Optional.empty());
  }

  /// Submits the request of a user.
  default CompletableFuture<String> submit(Call call, ControlRequest request) {
    var timed =
        call.stopTimeout()
            .<ControlRequest>map(timeout -> new ControlRequest.WithStopTimeout(request, timeout));
    return submit(call.requestId(), timed.orElse(request), Optional.of(call.author(this)));
  }

  /// Like {@link skep.cluster.manager.LeaderLoop#preview}; for the leader only.
  CompletableFuture<Preview> preview(ControlRequest request, Optional<Author> author);

  /// Previews the request of a user.
  default CompletableFuture<Preview> preview(Call call, ControlRequest request) {
    return preview(request, Optional.of(call.author(this)));
  }

  /// Like {@link skep.cluster.manager.Store#readBarrier}.
  CompletableFuture<ClusterState> readBarrier();

  /// Transfers leadership to another voter; for the leader only. Completes when this manager no
  /// longer leads.
  CompletableFuture<Void> transferLeadership(String raftId);

  /// The reachable voter with the longest log, without this leader.
  Optional<String> mostAdvancedFollower();

  /// Recent and new changes of the state.
  EventLog events();

  /// The nodes' ingress reports; empty unless this manager leads.
  CompletableFuture<IngressFacts> ingress();

  /// Problems of overlay networks; empty unless this manager leads.
  CompletableFuture<List<NetworkProblem>> networkProblems();

  /// The problems that only managers can see. Asks each of the others.
  default CompletableFuture<List<ReportedProblem>> reportedProblems() {
    return CompletableFuture.completedFuture(List.of());
  }

  /// Sends requests to nodes; for the leader only.
  NodeCalls nodeCalls();

  /// This manager's recorded numbers. Unlike this port, the store blocks.
  default Optional<StatsStore> stats() {
    return Optional.empty();
  }

  /// Creates two new tokens for this swarm; not stored yet.
  JoinTokens newJoinTokens();

  /// A manager's report for other managers, with or without a leader. Thread-safe; never blocks.
  interface GroupReporter {

    /// @param asker epoch of the manager that asks; this manager may learn of a newer one
    CompletableFuture<PeerReport> report(Epoch asker);
  }

  /// Sends a node requests about its containers. Never blocks; any thread may call it.
  @FunctionalInterface
  interface NodeCalls {

    /// Completes with the node's response. Fails with {@link skep.core.requests.ControlException}
    /// of kind `PRECONDITION` when the node has no session with this manager, or does not begin to
    /// answer within `limit`.
    ///
    /// @param request with one of the paths in package `containers`
    CompletableFuture<ApiResponse> call(String nodeId, ApiRequest request, Duration limit);
  }
}
