package skep.cluster.node;

import java.util.Optional;
import skep.cluster.session.AgentMessage;
import skep.model.Node.NodeRole;
import skep.protocol.model.Epoch;

/// Plan of a node: chooses the next step from what is on disk, what runs, and what managers have
/// sent. Pure. {@link NodeSteps} carries out the steps until nothing is left to do.
final class NodePlan {
  private NodePlan() {}

  /// @param role of its certificate
  /// @param raftId its own in the manager group
  /// @param lostRaftId the id whose log is damaged or missing, under which it must not vote again;
  ///   empty: none
  record Saved(NodeRole role, String raftId, String lostRaftId) {}

  /// State of a part of the node: of its agent or its manager.
  enum Part {
    ABSENT,
    RUNS,
    /// A manager with a damaged log or an expired certificate, which only shows its log.
    READ_ONLY,
    /// A manager that could not write its log, and whose disk is still full. It stays as it is,
    /// because it can tell the others why it is missing.
    DISK_FULL,
    /// One of its loops has ended because of a bug, or a manager could not write its log; the rest
    /// still runs.
    FAILED,
    /// Stopped after a failure.
    PAUSES,
    /// Stopped after a failure; the pause is over.
    DUE,
    /// The swarm has begun a later epoch without this manager. Its log may hold what the swarm
    /// lost, so it is kept as it is until the node leaves.
    OUTDATED
  }

  /// @param epoch of the manager's log; any, without a manager
  record Running(Part agent, Part manager, Epoch epoch) {}

  /// @param epoch the newest that this node has seen
  /// @param isRemoved whether the swarm has removed this node
  /// @param announced the role that a manager sent in the session, until this node acts on it. Only
  ///   a hint: a replaced leader that does not know it yet may send it
  /// @param granted the role that came with a certificate. This one decides: the leader had the
  ///   confirmation of a majority, without which no manager may destroy its log
  record Wanted(
      Epoch epoch,
      boolean isRemoved,
      Optional<AgentMessage.Role> announced,
      Optional<AgentMessage.Role> granted) {}

  enum NodeStep {
    /// Everything is as it should be.
    REST,
    /// Check again soon.
    WAIT,
    /// Forget the swarm.
    LEAVE,
    STOP_FAILED_AGENT,
    START_AGENT,
    STOP_FAILED_MANAGER,
    START_MANAGER,
    /// Stop the manager for good and keep its log.
    RETIRE_MANAGER,
    /// Ask the leader for a certificate.
    ASK_LEADER,
    /// The certificate is for the role that the node has: use it.
    KEEP_CERTIFICATE,
    BECOME_MANAGER,
    BECOME_WORKER
  }

  static NodeStep next(Saved saved, Running running, Wanted wanted) {
    if (wanted.isRemoved()) {
      return NodeStep.LEAVE;
    }
    if (running.agent() == Part.FAILED) {
      return NodeStep.STOP_FAILED_AGENT;
    }
    if (running.agent() == Part.DUE) {
      return NodeStep.START_AGENT;
    }
    var manager = running.manager();
    boolean isManager =
        manager == Part.RUNS || manager == Part.READ_ONLY || manager == Part.DISK_FULL;
    if (isManager && wanted.epoch().isNewerThan(running.epoch())) {
      return NodeStep.RETIRE_MANAGER;
    }
    return switch (manager) {
      case OUTDATED -> NodeStep.REST;
      case DISK_FULL -> NodeStep.WAIT;
      case FAILED -> NodeStep.STOP_FAILED_MANAGER;
      case DUE -> NodeStep.START_MANAGER;
      case ABSENT, RUNS, READ_ONLY, PAUSES ->
          wanted
              .granted()
              .map(role -> granted(saved, manager, role))
              .or(() -> wanted.announced().map(role -> announced(saved, manager, role)))
              .orElse(NodeStep.REST);
    };
  }

  private static NodeStep granted(Saved saved, Part manager, AgentMessage.Role role) {
    if (role.role() == NodeRole.WORKER) {
      return NodeStep.BECOME_WORKER;
    }
    if (manager == Part.RUNS && role.raftId().equals(saved.raftId())) {
      return NodeStep.KEEP_CERTIFICATE;
    }
    // The group has not removed the lost id yet; after that it assigns another one.
    return role.raftId().equals(saved.lostRaftId()) ? NodeStep.WAIT : NodeStep.BECOME_MANAGER;
  }

  private static NodeStep announced(Saved saved, Part manager, AgentMessage.Role role) {
    boolean isSo =
        switch (role.role()) {
          case WORKER -> manager == Part.ABSENT && saved.role() == NodeRole.WORKER;
          case MANAGER ->
              manager == Part.PAUSES
                  || (manager == Part.RUNS && role.raftId().equals(saved.raftId()));
        };
    return isSo ? NodeStep.REST : NodeStep.ASK_LEADER;
  }
}
