package skep.cluster.api.http;

import java.io.IOException;
import java.util.Optional;
import org.eclipse.jetty.server.Request;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ManagerAccess.GroupReporter;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;
import skep.model.Node.NodeRole;
import skep.protocol.model.Epoch;

/// `GET /group?number=N&id=ID`: a manager's state, for every holder of a manager's certificate. Not
/// only for members: a manager of an earlier epoch must be able to find out that it is outdated.
/// Number and id are the caller's epoch. A newer one may stop this manager, so that of a demoted
/// node is ignored.
final class GroupHandler extends ResponseHandler {
  static final String PATH = "/group";
  private static final int TIMEOUT_SECONDS = 2;

  private final GroupReporter desk;
  private final PeerRoles roles;

  GroupHandler(GroupReporter desk, PeerRoles roles, Responder responder) {
    super(responder);
    this.desk = desk;
    this.roles = roles;
  }

  @Override
  boolean isMine(Request request) {
    return Request.getPathInContext(request).equals(PATH);
  }

  @Override
  ApiResponse answer(Request request) throws IOException {
    var peer = peer(request).filter(each -> each.role() == NodeRole.MANAGER);
    if (peer.isEmpty()) {
      return ApiResponse.error(401, "the certificate of a manager of this swarm is needed");
    }
    var epoch = roles.isDemoted(peer.get()) ? Epoch.FIRST : epoch(request);
    return await(
        desk.report(epoch).thenApply(report -> ApiResponse.json(200, report)), TIMEOUT_SECONDS);
  }

  private static Epoch epoch(Request request) {
    var query = Request.extractQueryParameters(request);
    var id = Optional.ofNullable(query.getValue("id")).orElse("");
    var number = Optional.ofNullable(query.getValue("number")).orElse("1");
    try {
      return new Epoch(Math.max(1, Long.parseLong(number)), id);
    } catch (IllegalArgumentException _) {
      throw new ControlException(Kind.INVALID, "invalid number '" + number + "'");
    }
  }
}
