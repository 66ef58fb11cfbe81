package skep.cluster.node.join;

import java.util.List;
import skep.cluster.ca.JoinToken;
import skep.cluster.node.address.Addresses;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.ingress.pem.CaException;
import skep.protocol.DryRun;
import skep.protocol.SwarmRequests.InitRequest;
import skep.protocol.SwarmRequests.JoinRequest;

/// What a node would do to enter or leave a swarm, checked as far as that can be done without doing
/// it: no manager is asked, so a token may still be refused.
///
/// @param hostname of this node
/// @param addresses of this host
public record MembershipDryRun(String hostname, Addresses addresses) {

  /// @throws ControlException when an address is invalid
  public DryRun init(InitRequest request) {
    if (request.forceNewCluster()) {
      throw new ControlException(
          Kind.INVALID,
          "--force-new-cluster has no dry run: `skep swarm recover` shows what it would do and"
              + " asks");
    }
    var advertise =
        addresses.advertise(request.advertiseAddr(), addresses.listen(request.listenAddr()));
    Founding.checkDataPathPort(request.dataPathPort());
    addresses.dataPath(request.dataPathAddr());
    return changes(
        change("create", "cluster", "default", "a swarm of one manager"),
        change("create", "node", hostname, "its manager, at " + advertise));
  }

  /// @throws ControlException when the token or an address is invalid
  public DryRun join(JoinRequest request) {
    try {
      JoinToken.parse(request.joinToken());
    } catch (CaException e) {
      throw new ControlException(Kind.INVALID, String.valueOf(e.getMessage()));
    }
    addresses.listen(request.listenAddr());
    addresses.dataPath(request.dataPathAddr());
    var managers = String.join(", ", request.remoteAddrs());
    return changes(
        change("create", "node", hostname, "in the role of the token, by way of " + managers));
  }

  public DryRun leave(boolean isManager) {
    var what = isManager ? "a manager: the others continue without its vote" : "its tasks stop";
    return changes(change("remove", "node", hostname, what));
  }

  private static DryRun.Change change(String action, String kind, String name, String detail) {
    return new DryRun.Change(action, kind, "", name, detail);
  }

  private static DryRun changes(DryRun.Change... changes) {
    return DryRun.of(List.of(changes));
  }
}
