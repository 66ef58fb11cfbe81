package skep.bootstrap.run;

import java.time.Duration;
import java.util.List;
import skep.bootstrap.host.HostException;
import skep.bootstrap.host.HostFacts.SwarmMembership;
import skep.bootstrap.host.RemoteHost;
import skep.bootstrap.plan.Work;

/// The bootstrap's port to the swarm, through the daemon on a host. Blocks; every call has a time
/// limit.
public interface SwarmAdmin {

  /// @throws HostException when no daemon answers on the host
  SwarmMembership membership(RemoteHost host) throws HostException;

  void found(RemoteHost host, Work.Found work) throws HostException;

  /// @param manager host of a manager, which supplies the join token
  /// @param address `host:port` of the manager for the joining host
  void join(RemoteHost host, Work.Join work, RemoteHost manager, String address)
      throws HostException;

  /// Returns when the swarm lists the host's node as ready, and no longer as outdated.
  ///
  /// @param manager host of a manager of the newest epoch
  void rejoin(RemoteHost host, RemoteHost manager) throws HostException;

  void promote(RemoteHost manager, String node) throws HostException;

  void label(RemoteHost manager, String node, Work.Label work) throws HostException;

  /// Stores whether the swarm encrypts the traffic between its nodes.
  void encrypt(RemoteHost manager, boolean isOn) throws HostException;

  Health health(RemoteHost host) throws HostException;

  /// Transfers leadership to another manager.
  void handOver(RemoteHost manager) throws HostException;

  /// Announces a restart of a host's daemon, so that its tasks are not moved.
  ///
  /// @param gracePeriod time after which the node counts as Down anyway
  void announceRestart(RemoteHost host, Duration gracePeriod) throws HostException;

  /// Removes a host from its swarm, and its node from the list if another manager is reachable.
  void leave(RemoteHost host, List<RemoteHost> others) throws HostException;

  /// Health of the swarm.
  ///
  /// @param voters number of voting managers, and `reachable` of them
  /// @param managers number of all managers, with or without a vote
  /// @param nodes number of nodes, and `ready` of them
  /// @param isSelfLeader whether the host that answered is the leader
  /// @param voting ids of the nodes that have a vote and are reachable
  record Health(
      int voters,
      int reachable,
      int managers,
      int tolerance,
      boolean isWritable,
      int nodes,
      int ready,
      boolean isSelfLeader,
      List<String> unready,
      List<String> voting) {
    public Health {
      unready = List.copyOf(unready);
      voting = List.copyOf(voting);
    }

    /// @param away how many nodes may be missing
    public boolean isWholeBut(int away) {
      // A broken link between managers lowers the tolerance.
      return isWritable
          && tolerance >= reachable - (voters / 2 + 1)
          && managers - voters <= away
          && voters - reachable <= away
          && nodes - ready <= away;
    }

    public String text() {
      return "quorum %d/%d, tolerates %d, %d of %d nodes ready"
          .formatted(reachable, voters, tolerance, ready, nodes);
    }
  }
}
