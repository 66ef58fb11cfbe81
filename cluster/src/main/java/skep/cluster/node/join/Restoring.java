package skep.cluster.node.join;

import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import skep.cluster.api.http.GroupClient;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.ca.PeerIdentity;
import skep.cluster.ca.RandomIds;
import skep.cluster.ca.SwarmTls;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.manager.SwarmAdmission;
import skep.cluster.node.manager.SwarmBackups;
import skep.cluster.node.state.SavedNode;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.NewEpoch;
import skep.core.store.ClusterState;
import skep.core.store.StoreFsm;
import skep.model.Node;
import skep.model.Node.Availability;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.protocol.ManagerReport.PeerReport;
import skep.protocol.SwarmRequests.RestoreRequest;
import skep.protocol.model.Backup;
import skep.protocol.model.Epoch;

/// A host that is to become the only manager of a swarm that is gone, before any of it runs: a new
/// node of the old swarm, with a certificate of the old root.
///
/// @param state that its log begins with
/// @param oldManagers `host:port` of the managers in the backup
public record Restoring(
    NodeIdentity identity,
    SavedNode saved,
    Epoch epoch,
    ClusterState state,
    List<String> oldManagers) {

  public Restoring {
    oldManagers = List.copyOf(oldManagers);
  }

  /// @throws ControlException when the backup is invalid, an address is not this host's, or the
  ///   swarm lives
  public static Restoring of(RestoreRequest request, Addresses addresses, InstantSource clock) {
    var backup = request.backup();
    var before = SwarmBackups.state(backup);
    var listen = addresses.listen(request.listenAddr());
    var advertise = addresses.advertise(request.advertiseAddr(), listen);
    var random = new SecureRandom();
    var ids = new RandomIds(random);
    var nodeId = ids.get();
    var spec = before.cluster().orElseThrow().spec();
    var identity =
        Founding.identity(
            SwarmAdmission.rootCa(before),
            new PeerIdentity(nodeId, NodeRole.MANAGER, backup.clusterId()),
            spec,
            random);
    var managers =
        before.nodes().values().stream()
            .map(Node::managerStatus)
            .flatMap(Optional::stream)
            .map(ManagerStatus::addr)
            .toList();
    var epoch = epoch(backup, managers, identity, clock).next(ids.get());
    var now = clock.instant();
    var raftId = ids.get();
    var status = SwarmAdmission.managerStatus(raftId, advertise);
    var self = Founding.manager(nodeId, now, Availability.ACTIVE, advertise, status);
    var saved = SavedNode.alone(listen.toString(), advertise, raftId, List.of(raftId));
    return switch (StoreFsm.apply(before, NewEpoch.fromBackup(before, self, backup.asOf(), now))) {
      case StoreFsm.Outcome.Applied(var after) ->
          new Restoring(identity, saved, epoch, after, managers);
      case StoreFsm.Outcome.Conflict conflict -> throw new IllegalStateException("" + conflict);
    };
  }

  /// The newest epoch of the swarm that any peer reports.
  private static Epoch epoch(
      Backup backup, List<String> managers, NodeIdentity identity, InstantSource clock) {
    var tls = new SwarmTls(identity, _ -> false, clock);
    var newest = backup.epoch();
    try (var client = new GroupClient(tls::forManagers)) {
      var reports = new ArrayList<CompletableFuture<Optional<PeerReport>>>();
      for (var address : managers) {
        reports.add(
            client
                .ask(address, backup.epoch())
                .thenApply(Optional::of)
                .exceptionally(_ -> Optional.empty()));
      }
      for (var pending : reports) {
        var report = pending.join();
        if (report.filter(PeerReport::hasQuorum).isPresent()) {
          throw ControlException.rpc(
              Kind.PRECONDITION,
              "the swarm of this backup is alive, manager %s answers: join it instead"
                  .formatted(report.orElseThrow().hostname()));
        }
        newest = report.map(PeerReport::epoch).filter(newest::isOlderThan).orElse(newest);
      }
    }
    return newest;
  }
}
