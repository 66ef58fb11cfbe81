package skep.cluster.sim;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import skep.client.ReportedProblem;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.manager.StoreException;
import skep.cluster.node.manager.EpochWatch;
import skep.cluster.raft.GroupStore;
import skep.core.store.ClusterState;
import skep.model.Cluster.JoinTokens;
import skep.protocol.ManagerReport.HeardNodes;
import skep.protocol.model.Epoch;

/// The API's port to a manager of a [RaftSwarm].
final class RaftManager extends InstantManager {
  final EpochWatch epochs;

  private final GroupStore store;
  private final SwarmApi api;
  private final ClusterState logged;
  private int requests;

  RaftManager(
      RaftSwarm swarm,
      SimCluster.Manager parts,
      ClusterState logged,
      SwarmApi api,
      EpochWatch.Peers peers,
      Consumer<Epoch> onYield) {
    super(swarm.world, swarm.cluster, parts);
    this.store = (GroupStore) parts.store();
    this.api = api;
    this.logged = logged;
    epochs =
        new EpochWatch(
            parts.loop(),
            this,
            peers,
            (newer, address) -> {
              parts.dispatcher().yieldTo(newer, address);
              onYield.accept(newer);
            });
    epochs.start();
    parts.dispatcher().contacts().start(api::reportOf);
    var prefix = swarm.world.eventCount() + "-" + parts.host() + "-";
    checkUrls(
        (task, request, timeout) -> swarm.tasks.get(task, request, timeout),
        () -> prefix + ++requests);
  }

  @Override
  public Instant asOf() {
    var view = group();
    return super.asOf().minus(view.sinceConfirmed().orElse(view.leaderless()));
  }

  @Override
  public HeardNodes contacts() {
    return manager.dispatcher().contacts().report();
  }

  @Override
  public List<String> rivals() {
    return epochs.rivals();
  }

  @Override
  public ClusterState knownState() {
    return state().revision() < logged.revision() ? logged : state();
  }

  /// Trusts the last heartbeats, because a read must not take an event.
  @Override
  public CompletableFuture<ClusterState> readBarrier() {
    return manager.leader().isReady() && group().hasQuorum()
        ? CompletableFuture.completedFuture(state())
        : CompletableFuture.failedFuture(new StoreException.NotLeader(manager.host()));
  }

  @Override
  public CompletableFuture<List<ReportedProblem>> reportedProblems() {
    return api.problems(this);
  }

  @Override
  public CompletableFuture<Void> transferLeadership(String raftId) {
    return store.transferLeadership(raftId);
  }

  @Override
  public Optional<String> mostAdvancedFollower() {
    return store.mostAdvancedFollower();
  }

  @Override
  public JoinTokens newJoinTokens() {
    return new JoinTokens("worker-token", "manager-token");
  }
}
