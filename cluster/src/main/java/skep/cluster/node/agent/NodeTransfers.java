package skep.cluster.node.agent;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.function.UnaryOperator;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.ca.SwarmTls;
import skep.cluster.node.address.Addresses;
import skep.cluster.node.address.HostPort;
import skep.cluster.session.AgentMessage;
import skep.cluster.transfer.TransferDialer;
import skep.cluster.transfer.Transfers;
import skep.model.ModelJson;
import skep.protocol.TransferGrant;
import skep.text.Failures;

/// Connects a node's {@link Transfers} with the leader.
final class NodeTransfers {
  private NodeTransfers() {}

  /// @param dialled where to dial the manager with a given address
  static Transfers create(SwarmTls tls, SwarmApi api, UnaryOperator<String> dialled) {
    return new Transfers(
        tls.identity().nodeId(),
        new LeaderCalls(api),
        new TransferDialer(
            tls,
            address -> {
              var parsed = HostPort.parse(dialled.apply(address), Addresses.SWARM_PORT);
              return new InetSocketAddress(parsed.host(), parsed.port());
            }));
  }

  /// Responds to the leader's announcement of a grant.
  static ApiResponse announced(Transfers transfers, AgentMessage.Call call) {
    try {
      transfers.announced(ModelJson.read(TransferGrant.class, call.body()));
      return ApiResponse.empty(204);
    } catch (IOException e) {
      return ApiResponse.error(409, Failures.message(e));
    }
  }
}
