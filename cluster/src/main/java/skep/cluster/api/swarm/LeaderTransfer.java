package skep.cluster.api.swarm;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.Call;
import skep.cluster.api.ClusterWrites;
import skep.cluster.api.ManagerAccess;
import skep.cluster.api.Managers;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.core.requests.Lookup;
import skep.health.GroupView;
import skep.model.Node.ManagerStatus;
import skep.protocol.DryRun;
import skep.protocol.SwarmRequests.LeaderTransferred;

/// `POST /skep/transfer-leader`.
record LeaderTransfer(ManagerAccess manager) {

  /// Transfers leadership to the named manager, or to the one with the longest log.
  CompletableFuture<ApiResponse> transferLeader(Call call) {
    var group = manager.group();
    var asked = call.request().query("to").filter(name -> !name.isEmpty());
    var target =
        asked.isPresent() ? voter(asked.get(), group) : manager.mostAdvancedFollower().orElse("");
    if (target.isEmpty()) {
      throw ControlException.rpc(
          Kind.PRECONDITION, "no other manager with a vote answers: the leadership stays");
    }
    if (call.flag("dryRun")) {
      return CompletableFuture.completedFuture(ApiResponse.json(200, dryRun(group.self(), target)));
    }
    var done = ApiResponse.json(200, new LeaderTransferred(group.self(), target));
    return target.equals(group.self())
        ? CompletableFuture.completedFuture(done)
        : manager
            .transferLeadership(target)
            .copy()
            .orTimeout(ClusterWrites.TIMEOUT.toSeconds(), TimeUnit.SECONDS)
            .thenApply(_ -> done);
  }

  private DryRun dryRun(String leader, String target) {
    if (target.equals(leader)) {
      return DryRun.of(List.of());
    }
    var name = Managers.nameOf(manager.state(), target);
    var from = Managers.nameOf(manager.state(), leader);
    var change = new DryRun.Change("update", "cluster", "", name, "leads in place of " + from);
    return DryRun.of(List.of(change));
  }

  private String voter(String name, GroupView group) {
    var raftId = raftId(name);
    var member = group.members().stream().filter(known -> known.id().equals(raftId)).findFirst();
    if (member.isEmpty()) {
      throw ControlException.rpc(Kind.PRECONDITION, "node %s is not a manager".formatted(name));
    }
    if (!member.get().voter()) {
      throw ControlException.rpc(
          Kind.PRECONDITION, "manager %s has no vote yet: it is catching up".formatted(name));
    }
    if (!group.answers(member.get())) {
      throw ControlException.rpc(Kind.PRECONDITION, "manager %s does not answer".formatted(name));
    }
    return raftId;
  }

  /// If several nodes have this hostname, the manager is meant: the others are left from earlier
  /// memberships of the same host.
  private String raftId(String name) {
    var named =
        manager.state().nodes().values().stream()
            .filter(node -> node.hostname().equals(name))
            .flatMap(node -> node.managerStatus().stream())
            .map(ManagerStatus::raftId)
            .toList();
    return named.size() == 1
        ? named.getFirst()
        : Lookup.node(manager.state(), name).managerStatus().map(ManagerStatus::raftId).orElse("");
  }
}
