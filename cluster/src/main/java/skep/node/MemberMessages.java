package skep.node;

import java.lang.System.Logger.Level;
import java.util.List;
import skep.agent.AgentListener;
import skep.agent.AgentSession.SessionState;
import skep.api.Admission.JoinResponse;
import skep.ca.NodeIdentity;
import skep.model.Epoch;
import skep.model.Node.NodeRole;
import skep.raft.GroupStore;
import skep.session.AgentMessage;

/// Messages of one membership in a swarm, from its agent and its manager to {@link Membership}. A
/// late one must not reach the next membership: "this node was removed" would end a new swarm.
final class MemberMessages implements AgentListener, Renewal.Listener, GroupStore.Ended {
  private static final System.Logger LOG = System.getLogger(MemberMessages.class.getName());

  private final Membership member;
  private final NodeThread thread;
  private volatile boolean isOver;

  MemberMessages(Membership member, NodeThread thread) {
    this.member = member;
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
    now(() -> member.role(role));
  }

  @Override
  public void trust(AgentMessage.Trust trust) {
    now(() -> member.trust(trust));
  }

  @Override
  public void epochSeen(Epoch epoch) {
    now(() -> member.epochSeen(epoch));
  }

  @Override
  public void removedFromSwarm() {
    later(member::removedFromSwarm);
  }

  @Override
  public void certified(NodeIdentity identity, boolean hasNewKey) {
    now(() -> member.certified(identity, hasNewKey));
  }

  @Override
  public void answered(JoinResponse response) {
    role(new AgentMessage.Role(response.role(), response.raftId(), ""));
  }

  @Override
  public void failed(String why) {
    now(() -> member.failed(why));
  }

  /// Only a hint: the leader decides about the role.
  @Override
  public void removed() {
    LOG.log(Level.INFO, "the manager group has removed this node");
    role(new AgentMessage.Role(NodeRole.WORKER, "", ""));
  }

  @Override
  public void outdated(Epoch newer) {
    later(() -> member.epochSeen(newer));
  }
}
