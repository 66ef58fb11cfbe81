package skep.cluster.node;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.security.SecureRandom;
import java.time.InstantSource;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.MemberState;
import skep.cluster.api.NodeControl.NodeInfo.LocalState;
import skep.cluster.api.RejoinTicket;
import skep.cluster.api.SwarmTexts;
import skep.cluster.ca.NodeCertificate;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.ca.NodeKey;
import skep.cluster.ca.PeerIdentity;
import skep.cluster.node.join.Founding;
import skep.cluster.node.manager.SwarmAdmission;
import skep.cluster.node.state.SavedNode;
import skep.cluster.node.state.StateDirectory;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.Lookup;
import skep.ingress.pem.CaException;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.Node.NodeState;

/// Brings back a node that its swarm has left behind: a manager from before a recovery, a node that
/// does not know where the restored swarm is, or one whose certificate has expired. The node keeps
/// its id, and so its labels, its volumes and its running containers.
///
/// All methods run on the node's own thread ([NodeThread]).
record Rejoining(StateDirectory directory, Membership member, InstantSource clock) {
  private static final System.Logger LOG = System.getLogger(Rejoining.class.getName());

  MemberState state() throws IOException {
    var identity = savedIdentity();
    return new MemberState(
        identity.clusterId(),
        identity.nodeId(),
        member.epochs().newest(),
        SavedNode.load(directory.path()).isManager(),
        member.isOutdated(),
        identity.hasExpired(clock));
  }

  /// A manager's part. It refuses a node that works, whose identity would then exist twice.
  static RejoinTicket ticket(ManagerAccess manager, String nodeId) {
    var state = manager.state();
    var node = Lookup.node(state, nodeId);
    if (node.status().state() == NodeState.READY
        && node.description().outdatedManager().isEmpty()) {
      throw ControlException.rpc(
          Kind.PRECONDITION, node.name() + " takes part in the swarm already");
    }
    var cluster = state.cluster().orElseThrow();
    var role = node.managerStatus().isPresent() ? NodeRole.MANAGER : NodeRole.WORKER;
    var identity =
        Founding.identity(
            SwarmAdmission.rootCa(state),
            new PeerIdentity(node.id(), role, cluster.id()),
            cluster.spec(),
            new SecureRandom());
    var managers =
        state.nodes().values().stream()
            .flatMap(each -> each.managerStatus().stream())
            .map(ManagerStatus::addr)
            .toList();
    var certificate = identity.certificate();
    return new RejoinTicket(
        manager.epoch(),
        managers,
        identity.key().toPem(),
        certificate.chainPem(),
        certificate.rootsPem());
  }

  /// The node's part. A crash at any point leaves a node that starts, and that can take another
  /// ticket.
  void rejoin(RejoinTicket ticket) throws IOException {
    var before = state();
    var identity = identity(ticket);
    if (!identity.clusterId().equals(before.clusterId())
        || !identity.nodeId().equals(before.nodeId())) {
      throw ControlException.invalid("the ticket is for another node; nothing was changed");
    }
    if (ticket.epoch().isOlderThan(before.epoch()) || identity.hasExpired(clock)) {
      throw ControlException.invalid(
          "the ticket is of an earlier epoch, or has expired by this host's clock; nothing was changed");
    }
    member.stop();
    try {
      member.epochs().saw(ticket.epoch());
      var saved = SavedNode.load(directory.path()).withManagers(ticket.managers());
      if (before.hasLog() && (before.isOutdated() || !ticket.epoch().equals(before.epoch()))) {
        // The log may hold writes that the swarm has lost.
        var aside = directory.setLogAside(clock.instant());
        LOG.log(Level.WARNING, () -> "the log of the previous epoch is kept in " + aside);
        saved = saved.asWorker();
      }
      saved.save(directory.path());
      // This follows the move of the log, so that another recovery's log never runs in this epoch.
      member.epochs().follow(ticket.epoch());
      identity.save(directory.certificates(), member.keys());
    } finally {
      member.restart();
    }
    member.awaitActive();
  }

  private static NodeIdentity identity(RejoinTicket ticket) {
    try {
      var certificate = NodeCertificate.fromPem(ticket.chainPem(), ticket.rootsPem());
      return NodeIdentity.of(NodeKey.fromPem(ticket.keyPem(), certificate.leaf()), certificate);
    } catch (CaException e) {
      throw ControlException.invalid("the ticket is not valid: " + e.getMessage());
    }
  }

  /// A worker whose certificate has expired runs no parts that could tell.
  private NodeIdentity savedIdentity() throws IOException {
    var local = member.condition().local();
    if (local != LocalState.ACTIVE && local != LocalState.ERROR) {
      throw new ControlException(
          Kind.NOT_IN_SWARM, local == LocalState.LOCKED ? SwarmTexts.LOCKED : SwarmTexts.NOT_PART);
    }
    try {
      return NodeIdentity.load(directory.certificates(), member.keys());
    } catch (CaException e) {
      throw new IOException(e.getMessage(), e);
    }
  }
}
