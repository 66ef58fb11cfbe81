package skep.core.requests;

import java.time.Instant;
import java.util.Optional;
import skep.core.orchestrator.Capacity;
import skep.core.requests.ControlException.Kind;
import skep.core.store.Draft;
import skep.health.GroupView;
import skep.health.ManagerChange;
import skep.health.Quorum;
import skep.model.Node;
import skep.model.Node.ManagerStatus;
import skep.model.Node.NodeRole;
import skep.model.SkepVersion;

/// Validates role changes and removals of nodes, with swarmkit's texts (its
/// `manager/controlapi/node.go`), and carries out the steps of promoting and demoting a manager. A
/// refusal also explains the effect of the change.
final class RoleRules {
  private final Draft draft;
  private final GroupView group;

  RoleRules(Draft draft, GroupView group) {
    this.draft = draft;
    this.group = group;
  }

  /// A node that is still becoming a manager can be demoted too; {@link
  /// skep.cluster.manager.jobs.GroupMembership.MembershipPlan} then removes it from the group.
  ///
  /// @throws ControlException when the swarm would lose its quorum without this manager
  void mayDemote(Node node) {
    var quorum = wantedVoters();
    boolean isVoter = isVoter(node);
    boolean isAnswering = isReachable(node);
    var hint =
        isVoter && quorum.voters() > 0 ? ManagerChange.demotion(quorum, isAnswering).effect() : "";
    if (wantedManagers() == 1 || (isVoter && quorum.voters() == 1)) {
      throw ControlException.rpc(
              Kind.PRECONDITION, "attempting to demote the last manager of the swarm")
          .withHint(hint.isEmpty() ? "promote another node first" : hint);
    }
    if (isVoter && !quorum.minus(isAnswering).isHeld()) {
      throw ControlException.rpc(
              Kind.PRECONDITION,
              "can't remove member from the raft: this would result in a loss of quorum")
          .withHint(hint);
    }
  }

  /// @throws ControlException when the node still has the log of an earlier epoch, or its version
  ///   of skep cannot read the managers' log
  void mayBecomeManager(Node node) {
    if (node.description().outdatedManager().isPresent()) {
      throw ControlException.rpc(
              Kind.PRECONDITION,
              node.name() + " cannot be a manager: it still has its state from before the recovery")
          .withHint("start its host if it is off, then: skep bootstrap apply");
    }
    int needed = draft.batch().level();
    if (node.description().level() < needed) {
      throw ControlException.rpc(
              Kind.PRECONDITION,
              "%s cannot be a manager: it runs skep %s, and this swarm needs %s or later"
                  .formatted(
                      node.hostname().isEmpty() ? node.status().addr() : node.hostname(),
                      SkepVersion.of(node.description()),
                      SkepVersion.ofLevel(needed)))
          .withHint("upgrade it with `skep bootstrap apply`");
    }
    // A node that has just joined has not reported its heap yet.
    var capacity = Capacity.of(draft.state()).on(node);
    if (node.description().heapBytes().isPresent() && capacity.isExceeded()) {
      throw ControlException.rpc(
          Kind.PRECONDITION,
          "%s cannot be a manager: the swarm needs %d %% of its capacity; %s"
              .formatted(node.name(), capacity.percent(), capacity.advice()));
    }
  }

  /// @throws ControlException when the node is a manager or should become one
  void mayRemove(Node node) {
    var name = node.name();
    if (isMember(node)) {
      throw ControlException.rpc(
              Kind.PRECONDITION,
              "node %s is a cluster manager and is a member of the raft cluster. It must be demoted to worker before removal"
                  .formatted(node.id()))
          .withHint("skep node demote " + name);
    }
    if (node.spec().role() == NodeRole.MANAGER) {
      throw ControlException.rpc(
              Kind.PRECONDITION,
              "node %s is a manager but cannot access node information from the raft memberlist"
                  .formatted(node.id()))
          .withHint("skep node demote " + name);
    }
  }

  String appoint(String nodeId, ManagerStatus manager, Instant now) {
    var node = Lookup.node(draft.state(), nodeId);
    if (node.managerStatus().isPresent()) {
      return node.managerStatus().get().raftId();
    }
    if (node.spec().role() == NodeRole.WORKER) {
      return "";
    }
    mayBecomeManager(node);
    draft.put(node.withManagerStatus(Optional.of(manager)).withUpdatedAt(now));
    return manager.raftId();
  }

  /// Records the addresses in `moved`, unless the node has left the group meanwhile.
  String move(String nodeId, ManagerStatus moved, Instant now) {
    var node = Lookup.node(draft.state(), nodeId);
    if (hasRaftId(node, moved.raftId())) {
      var next =
          node.withManagerStatus(
              node.managerStatus()
                  .map(own -> own.withAddr(moved.addr()).withRaftAddr(moved.raftAddr())));
      var seen =
          node.status().addr().equals(node.address()) ? next.address() : node.status().addr();
      draft.put(next.withStatus(node.status().withAddr(seen)).withUpdatedAt(now));
    }
    return moved.raftId();
  }

  /// Does nothing if the node was promoted again meanwhile.
  String dismiss(String nodeId, String raftId, Instant now) {
    boolean isWorker =
        draft
            .state()
            .node(nodeId)
            .filter(node -> node.spec().role() == NodeRole.WORKER)
            .isPresent();
    return isWorker ? retire(nodeId, raftId, now) : nodeId;
  }

  String retire(String nodeId, String raftId, Instant now) {
    draft
        .state()
        .node(nodeId)
        .filter(node -> hasRaftId(node, raftId))
        .ifPresent(node ->
            node.managerStatus()
                .ifPresent(manager ->
                    draft.put(
                        node.withManagerStatus(Optional.of(manager.withLeaving(true)))
                            .withUpdatedAt(now))));
    return nodeId;
  }

  String forget(String nodeId, String raftId, Instant now) {
    draft
        .state()
        .node(nodeId)
        .filter(node -> hasRaftId(node, raftId))
        .filter(node -> node.managerStatus().filter(ManagerStatus::leaving).isPresent())
        .ifPresent(node -> draft.put(node.withManagerStatus(Optional.empty()).withUpdatedAt(now)));
    return nodeId;
  }

  private static boolean hasRaftId(Node node, String raftId) {
    return node.managerStatus().filter(manager -> manager.raftId().equals(raftId)).isPresent();
  }

  /// The voters after all requested changes.
  private Quorum wantedVoters() {
    var voters =
        draft.state().nodes().values().stream()
            .filter(node -> node.isWantedManager() && isVoter(node))
            .toList();
    return new Quorum(voters.size(), (int) voters.stream().filter(this::isReachable).count());
  }

  private long wantedManagers() {
    return draft.state().nodes().values().stream()
        .filter(node -> node.spec().role() == NodeRole.MANAGER)
        .count();
  }

  private boolean isMember(Node node) {
    return group.member(node).isPresent();
  }

  private boolean isVoter(Node node) {
    return group.member(node).filter(GroupView.Member::voter).isPresent();
  }

  private boolean isReachable(Node node) {
    return group.member(node).filter(group::answers).isPresent();
  }
}
