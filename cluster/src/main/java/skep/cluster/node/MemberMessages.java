package skep.cluster.node;

import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Optional;
import skep.cluster.agent.AgentListener;
import skep.cluster.agent.AgentSession.SessionState;
import skep.cluster.api.Admission.JoinResponse;
import skep.cluster.ca.NodeIdentity;
import skep.cluster.node.Membership.Parts;
import skep.cluster.node.manager.ManagerRuntime;
import skep.cluster.raft.GroupStore;
import skep.cluster.session.AgentMessage;
import skep.model.Node.NodeRole;
import skep.protocol.model.Epoch;

/// Messages of one membership in a swarm, from its agent and its manager to {@link Membership}. A
/// late one must not reach the next membership: "this node was removed" would end a new swarm.
final class MemberMessages implements AgentListener, Renewal.Listener, GroupStore.Ended {
  private static final System.Logger LOG = System.getLogger(MemberMessages.class.getName());

  private final Membership member;
  private final NodeSteps steps;
  private final NodeThread thread;
  private volatile boolean isOver;

  MemberMessages(Membership member, NodeSteps steps, NodeThread thread) {
    this.member = member;
    this.steps = steps;
    this.thread = thread;
  }

  /// On the node's thread, when the parts that speak are no longer those of this node.
  void end() {
    isOver = true;
  }

  private void now(Runnable message) {
    if (!isOver) {
      message.run();
    }
  }

  private Optional<Parts> currentParts() {
    return isOver ? Optional.empty() : member.parts();
  }

  /// The membership may end before the node's thread comes to the message.
  private void later(Runnable message) {
    thread.later(() -> now(message));
  }

  @Override
  public void session(SessionState state) {
    now(() -> member.session(state));
  }

  @Override
  public void managers(List<String> addresses) {
    later(() -> member.managers(addresses));
  }

  @Override
  public void metricsAddress(String address) {
    now(() -> member.metricsAddress(address));
  }

  @Override
  public void role(AgentMessage.Role role) {
    now(() -> steps.role(role));
  }

  @Override
  public void trust(AgentMessage.Trust trust) {
    currentParts()
        .ifPresent(parts -> {
          parts.trust().follow(trust);
          parts.renewal().adopt(trust.rootsPem(), trust.issuer());
        });
  }

  @Override
  public void epochSeen(Epoch epoch) {
    now(() -> steps.epochSeen(epoch, /* isFollowed= */ true));
    // The agent describes its node to the new leader before the node's thread retires the manager.
    currentParts()
        .filter(parts -> parts.manager().filter(it -> epoch.isNewerThan(it.epoch())).isPresent())
        .ifPresent(parts -> parts.agent().managerOutdated());
  }

  /// Called when the manager yields to `epoch`. If the agent already follows another recovery with
  /// the same number, the node stays with that one.
  void yielded(Epoch epoch) {
    now(() -> steps.epochSeen(epoch, /* isFollowed= */ false));
  }

  @Override
  public void removedFromSwarm() {
    later(steps::removedFromSwarm);
  }

  /// Peers see a new certificate only in new connections, so the manager reconnects.
  @Override
  public void certified(NodeIdentity identity, boolean hasNewKey) {
    currentParts()
        .ifPresent(parts -> {
          parts.agent().certified(identity.tlsInfo());
          if (hasNewKey) {
            parts.manager().ifPresent(ManagerRuntime::reconnect);
          }
          parts.manager().ifPresent(ManagerRuntime::checkRoots);
        });
  }

  @Override
  public void answered(JoinResponse response) {
    role(new AgentMessage.Role(response.role(), response.raftId(), ""));
  }

  @Override
  public void failed(String why) {
    later(() -> steps.logFailed(why));
  }

  /// Only a hint: the leader decides about the role.
  @Override
  public void removed() {
    LOG.log(Level.INFO, "the manager group has removed this node");
    role(new AgentMessage.Role(NodeRole.WORKER, "", ""));
  }

  @Override
  public void outdated(Epoch newer) {
    later(() -> member.manager().ifPresent(own -> own.reports().epochs().told(newer)));
  }
}
