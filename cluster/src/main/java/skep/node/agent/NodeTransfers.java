package skep.node.agent;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.function.UnaryOperator;
import skep.api.ApiResponse;
import skep.api.server.SwarmApi;
import skep.base.Failures;
import skep.ca.SwarmTls;
import skep.client.TransferGrant;
import skep.model.ModelJson;
import skep.node.address.Addresses;
import skep.node.address.HostPort;
import skep.session.AgentMessage;
import skep.transfer.TransferDialer;
import skep.transfer.Transfers;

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
