package skep.cluster.sim;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.client.DaemonInfo.Peer;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.MemberState;
import skep.cluster.api.NodeControl;
import skep.cluster.api.RejoinTicket;
import skep.cluster.api.VolumeGeneration;
import skep.cluster.overlay.Overlay;
import skep.model.Node;
import skep.model.Node.NodeState;
import skep.model.NodeDescription;
import skep.protocol.DryRun;
import skep.protocol.ManagerReport.Survey;
import skep.protocol.ReaddressRequest;
import skep.protocol.SwarmRequests.InitRequest;
import skep.protocol.SwarmRequests.JoinRequest;
import skep.protocol.SwarmRequests.Recovered;
import skep.protocol.SwarmRequests.RestoreRequest;
import skep.protocol.model.Backup;

/// The API's port to the membership of a [RaftNode], which changes only by a recovery.
record RaftControl(RaftNode node) implements NodeControl, NodeControl.RecoveryControl {
  @Override
  public CompletableFuture<Survey> survey() {
    return node.surveyor().survey();
  }

  @Override
  public CompletableFuture<Recovered> recover(boolean evenIfBehind, String advertiseAddr) {
    return node.surveyor().permitRecovery(evenIfBehind).thenCompose(_ -> beginEpoch());
  }

  @Override
  public CompletableFuture<String> init(InitRequest request) {
    return node.surveyor()
        .permitForcedCluster()
        .thenCompose(_ -> beginEpoch())
        .thenApply(Recovered::id);
  }

  private CompletableFuture<Recovered> beginEpoch() {
    return node.after(Duration.ZERO).thenApply(_ -> node.beginEpoch()).thenCompose(this::whenReady);
  }

  /// The API would wait for this in real time.
  private CompletableFuture<Recovered> whenReady(Recovered recovered) {
    var self =
        manager().filter(it -> it.group().isLeader()).flatMap(it -> it.state().node(node.id()));
    return self.filter(it -> it.status().state() == NodeState.READY).isPresent()
        ? CompletableFuture.completedFuture(recovered)
        : node.after(Duration.ofMillis(200)).thenCompose(_ -> whenReady(recovered));
  }

  @Override
  public CompletableFuture<NodeControl.NodeInfo> info() {
    var name = node.host.name;
    var description =
        manager()
            .flatMap(it -> it.state().node(node.id()))
            .map(Node::description)
            .orElse(NodeDescription.UNKNOWN.withHostname(name));
    var peers = node.knownManagers().stream().map(it -> new Peer("", it)).toList();
    return CompletableFuture.completedFuture(
        new NodeControl.NodeInfo(
            NodeControl.NodeInfo.LocalState.ACTIVE,
            node.id(),
            name,
            manager().isPresent(),
            "",
            peers,
            description));
  }

  @Override
  public Optional<ManagerAccess> manager() {
    return node.manager().map(ManagerAccess.class::cast);
  }

  @Override
  public NodeControl.RecoveryControl recoveryControl() {
    return this;
  }

  @Override
  public Optional<Overlay> overlay() {
    return Optional.empty();
  }

  @Override
  public List<String> failingJobs() {
    return List.of();
  }

  @Override
  public CompletableFuture<Void> join(JoinRequest request) {
    throw notSimulated();
  }

  @Override
  public CompletableFuture<String> leave(boolean force) {
    throw notSimulated();
  }

  @Override
  public CompletableFuture<DryRun> dryRun(NodeControl.Step step) {
    throw notSimulated();
  }

  @Override
  public CompletableFuture<Void> unlock(String key) {
    throw notSimulated();
  }

  @Override
  public CompletableFuture<Void> readdress(ReaddressRequest request) {
    throw notSimulated();
  }

  @Override
  public CompletableFuture<Backup> backup() {
    throw notSimulated();
  }

  @Override
  public CompletableFuture<Recovered> restore(RestoreRequest request) {
    throw notSimulated();
  }

  @Override
  public CompletableFuture<MemberState> memberState() {
    throw notSimulated();
  }

  @Override
  public CompletableFuture<List<VolumeGeneration>> ownVolumes() {
    throw notSimulated();
  }

  @Override
  public CompletableFuture<RejoinTicket> rejoinTicket(String nodeId) {
    throw notSimulated();
  }

  @Override
  public CompletableFuture<Void> rejoin(RejoinTicket ticket) {
    throw notSimulated();
  }

  private static UnsupportedOperationException notSimulated() {
    return new UnsupportedOperationException("this needs a real daemon");
  }
}
