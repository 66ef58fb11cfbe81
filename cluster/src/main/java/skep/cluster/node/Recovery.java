package skep.cluster.node;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.MemberState;
import skep.cluster.api.NodeControl.RecoveryControl;
import skep.cluster.api.RejoinTicket;
import skep.cluster.api.VolumeGeneration;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.ca.RandomIds;
import skep.cluster.node.Membership.Parts;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.address.HostPort;
import skep.cluster.node.join.Founding;
import skep.cluster.node.join.Restoring;
import skep.cluster.node.manager.ManagerRuntime;
import skep.cluster.node.manager.Surveyor;
import skep.cluster.node.manager.SwarmAdmission;
import skep.cluster.node.manager.SwarmBackups;
import skep.cluster.node.state.ReplayedState;
import skep.cluster.node.state.SavedNode;
import skep.cluster.node.state.StateDirectory;
import skep.cluster.raft.RaftLog;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.NewEpoch;
import skep.core.store.ClusterState;
import skep.core.store.StoreCodec;
import skep.protocol.ManagerReport.Survey;
import skep.protocol.SwarmRequests.InitRequest;
import skep.protocol.SwarmRequests.Recovered;
import skep.protocol.SwarmRequests.RestoreRequest;
import skep.protocol.model.Backup;
import skep.protocol.model.Epoch;

/// The ways out of a lost majority. A new epoch of the swarm begins in one place: offline, on the
/// log of a manager that is stopped for it, in one forced write: the new epoch, the rows of the
/// other managers, and the members: this one alone. An expired certificate is then replaced with
/// the CA in that log. Containers are not touched.
///
/// What stops or starts this node's parts runs on its own thread ({@link NodeThread}).
final class Recovery implements RecoveryControl {
  private static final System.Logger LOG = System.getLogger(Recovery.class.getName());

  private final StateDirectory directory;
  private final NodeThread thread;
  private final Membership member;
  private final InstantSource clock = InstantSource.system();

  Recovery(StateDirectory directory, NodeThread thread, Membership member) {
    this.directory = directory;
    this.thread = thread;
    this.member = member;
  }

  /// Docker's `init --force-new-cluster`.
  CompletableFuture<Recovered> forceNewCluster(InitRequest request) {
    if (request.dataPathPort() != 0 || !request.dataPathAddr().isEmpty()) {
      return CompletableFuture.failedFuture(
          ControlException.invalid(
              "the data path of a swarm cannot be changed by --force-new-cluster"));
    }
    return surveyor()
        .thenCompose(Surveyor::permitForcedCluster)
        .thenCompose(_ -> recoverAt(request.advertiseAddr()));
  }

  @Override
  public CompletableFuture<Survey> survey() {
    return surveyor().thenCompose(Surveyor::survey);
  }

  private CompletableFuture<Surveyor> surveyor() {
    return thread.run(() -> manager(recoverable())).thenApply(Surveyor::of);
  }

  @Override
  public CompletableFuture<Recovered> recover(boolean evenIfBehind, String advertiseAddr) {
    return surveyor()
        .thenCompose(surveyor -> surveyor.permitRecovery(evenIfBehind))
        .thenCompose(_ -> recoverAt(advertiseAddr));
  }

  private CompletableFuture<Recovered> recoverAt(String advertiseAddr) {
    return thread.run(() -> {
      var running = running();
      var saved = running.saved();
      return beginNewEpoch(
          running,
          advertiseAddr.isEmpty()
              ? saved.advertiseAddress()
              : Addresses.ofThisHost().advertise(advertiseAddr, saved.listenAddress()));
    });
  }

  @Override
  public CompletableFuture<Backup> backup() {
    return thread
        .run(this::running)
        .thenCompose(running -> SwarmBackups.of(manager(running), clock.instant()));
  }

  @Override
  public CompletableFuture<Recovered> restore(RestoreRequest request) {
    return thread.run(() -> {
      member.requireOutside();
      var restoring = Restoring.of(request, Addresses.ofThisHost(), clock);
      member.begin(
          restoring.identity(),
          restoring.saved(),
          restoring.epoch(),
          () -> {
            try (var log = RaftLog.open(directory.logStorage(member.keys()))) {
              log.found(
                  restoring.saved().raftId(),
                  restoring.epoch(),
                  StoreCodec.snapshot(restoring.state()));
            }
          });
      member.finish();
      tell(restoring.oldManagers());
      return new Recovered(restoring.identity().nodeId(), restoring.epoch(), "");
    });
  }

  @Override
  public CompletableFuture<MemberState> memberState() {
    return thread.run(new Rejoining(directory, member, clock)::state);
  }

  @Override
  public CompletableFuture<List<VolumeGeneration>> ownVolumes() {
    return thread
        .run(member::parts)
        .thenApply(parts ->
            parts.orElseThrow(
                () -> new ControlException(Kind.NOT_IN_SWARM, "this node runs no agent")))
        .thenCompose(parts -> parts.agent().generations());
  }

  @Override
  public CompletableFuture<RejoinTicket> rejoinTicket(String nodeId) {
    return thread.run(() -> Rejoining.ticket(manager(running()), nodeId));
  }

  @Override
  public CompletableFuture<Void> rejoin(RejoinTicket ticket) {
    return thread.run(() -> {
      new Rejoining(directory, member, clock).rejoin(ticket);
      return null;
    });
  }

  /// A manager's parts, if this node has them.
  private Parts running() {
    if (member.isOutdated()) {
      throw ControlException.rpc(Kind.PRECONDITION, "this manager is outdated; see \"skep info\"");
    }
    var running = member.parts();
    if (running.flatMap(Parts::manager).isPresent()) {
      return running.get();
    }
    var error = member.condition().error();
    var role = running.isEmpty() ? "this host has no state of a swarm" : "this node is a worker";
    throw new ControlException(
        Kind.NOT_IN_SWARM,
        error.isEmpty() ? role + ": run this on one of the swarm's managers" : error);
  }

  /// The same, if a recovery is the way out. A manager with an expired certificate cannot see the
  /// others in its group, although they may be well.
  private Parts recoverable() {
    var running = running();
    if (running.identity().hasExpired(clock)) {
      var others = manager(running).reports().addresses();
      var other = new ExpiredCertificate(running.identity(), others, clock).alternativeToRecovery();
      if (other.isPresent()) {
        throw ControlException.rpc(Kind.PRECONDITION, other.get());
      }
    }
    return running;
  }

  private static ManagerRuntime manager(Parts running) {
    return running.manager().orElseThrow();
  }

  private Recovered beginNewEpoch(Parts running, HostPort advertise) throws IOException {
    var others = manager(running).reports().addresses();
    var identity = running.identity();
    var raftId = running.raftId();
    member.stop();
    var saved = running.saved();
    try {
      var kept = directory.copy(clock.instant());
      LOG.log(Level.WARNING, "a new epoch of the swarm begins with this manager alone; {0}", kept);
      Epoch epoch;
      var disk = directory.logStorage(member.keys());
      var replayed = new ReplayedState();
      try (var log = manager(running).isReadOnly() ? RaftLog.readable(disk) : RaftLog.open(disk)) {
        epoch = log.epoch().next(new RandomIds(new SecureRandom()).get());
        log.replay(replayed);
        rewrite(log, replayed.state(), running, epoch, advertise);
      }
      if (identity.hasExpired(clock)) {
        identity = renewed(identity, replayed.state());
      }
      member.epochs().saw(epoch);
      saved =
          SavedNode.alone(saved.listen(), advertise, raftId, saved.founders())
              .withDataPath(saved.dataPath());
      saved.save(directory.path());
      member.start(identity, saved);
      member.awaitActive();
      tell(others);
      return new Recovered(identity.nodeId(), epoch, kept.toString());
    } finally {
      if (member.parts().isEmpty()) {
        member.start(identity, saved);
      }
    }
  }

  /// Signs this manager's next certificate with the swarm's CA, and saves it.
  private NodeIdentity renewed(NodeIdentity expired, ClusterState state) throws IOException {
    var spec = state.cluster().orElseThrow().spec();
    var next =
        Founding.identity(SwarmAdmission.rootCa(state), expired.self(), spec, new SecureRandom());
    next.save(directory.certificates(), member.keys());
    return next;
  }

  private void rewrite(RaftLog log, ClusterState state, Parts self, Epoch epoch, HostPort advertise)
      throws IOException {
    var row =
        NewEpoch.remaining(state, self.identity().nodeId())
            .withManagerStatus(Optional.of(SwarmAdmission.managerStatus(self.raftId(), advertise)));
    var batch = NewEpoch.afterLostQuorum(state, row, manager(self).asOf(), clock.instant());
    if (manager(self).isReadOnly()) {
      log.repair();
    }
    log.forceNewCluster(self.raftId(), epoch, List.of(StoreCodec.encode(batch)));
  }

  /// Announces the new epoch to the former managers. Those that still run then need not wait for
  /// their next check of the other managers to learn of it.
  private void tell(Collection<String> addresses) {
    manager(member.parts().orElseThrow()).reports().announce(addresses);
  }
}
