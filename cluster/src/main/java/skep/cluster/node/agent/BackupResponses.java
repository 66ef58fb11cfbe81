package skep.cluster.node.agent;

import skep.cluster.api.ApiResponse;
import skep.cluster.data.backups.NodeBackups;
import skep.cluster.session.AgentMessage;
import skep.model.ModelJson;
import skep.protocol.BackupCalls;
import skep.protocol.BackupCalls.BackupOrder;
import skep.protocol.BackupCalls.RepositoryAccess;
import skep.protocol.VolumeBackups.RepositoryTicket;

/// Responds to the leader's calls about backups.
final class BackupResponses {
  private BackupResponses() {}

  static ApiResponse to(AgentMessage.Call call, NodeBackups backups) {
    return switch (call.path()) {
      case BackupCalls.RUN_PATH ->
          ApiResponse.json(200, backups.run(ModelJson.read(BackupOrder.class, call.body())));
      case BackupCalls.TICKET_PATH -> {
        var access = ModelJson.read(RepositoryAccess.class, call.body());
        yield ApiResponse.json(200, new RepositoryTicket(backups.ticket(access)));
      }
      default -> {
        backups.cancel(call.body());
        yield ApiResponse.empty(204);
      }
    };
  }
}
