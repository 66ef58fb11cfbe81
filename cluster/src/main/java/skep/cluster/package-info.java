/// The module `cluster`: the daemon that runs on every node. It has the API server, Raft, the
/// leader loop, the agent, and the adapters for Docker, networks and volumes. Here "cluster" means
/// the swarm.
///
/// Rules:
///
/// - This module carries out what the module `core` decides. It uses neither `compose` nor a client
///   module.
/// - Only the leader loop writes to the replicated state.
/// - The loops reach time, threads, Docker and the network through interfaces ("ports"), so that
///   tests can simulate a whole swarm. Adapters such as `raft` and `engine.docker` implement the
///   ports and do not know each other. Only `node` and its subpackages wire them together.
///
/// Begin with `manager.LeaderLoop` and `agent.Agent`. The process starts in `node.DaemonMain`.
@NullMarked
package skep.cluster;

import org.jspecify.annotations.NullMarked;
