package skep.cluster.agent;

import java.util.List;
import skep.cluster.agent.AgentSession.SessionState;
import skep.cluster.session.AgentMessage;
import skep.protocol.model.Epoch;

/// Receives the agent's news for the daemon, on the agent's loop.
public interface AgentListener {

  /// The agent found or lost its manager.
  default void session(SessionState state) {}

  /// The managers' addresses (`host:port`), to be tried first after a restart.
  default void managers(List<String> addresses) {}

  /// Where this node is to answer `GET /metrics`, the same address or another; empty: nowhere.
  default void metricsAddress(String address) {}

  /// A manager has sent the role of this node, the same one or another.
  default void role(AgentMessage.Role role) {}

  /// New trusted roots and removed nodes.
  default void trust(AgentMessage.Trust trust) {}

  /// The swarm is in this epoch. Store it before returning: the agent then acts on messages of this
  /// epoch's managers, and the node must never follow a manager of an earlier one again.
  default void epochSeen(Epoch epoch) {}

  /// The swarm removed this node. The agent has removed the swarm's containers (or tried for 30 s)
  /// and has stopped.
  default void removedFromSwarm() {}
}
