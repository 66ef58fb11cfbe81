package skep.cluster.api.http;

import java.util.Optional;
import org.eclipse.jetty.server.Request;
import skep.cluster.api.Admission;
import skep.cluster.api.ApiResponse;
import skep.cluster.ca.PeerAddress;
import skep.cluster.session.SessionLink;
import skep.core.requests.ControlException;

/// The first handler of the swarm port: refuses the requests of a host that has another host's
/// certificate. Sessions pass, because the dispatcher applies the same rule and knows more.
final class HostGate extends ResponseHandler {
  private static final String REFUSAL = HostGate.class.getName();

  private final Admission admission;

  HostGate(Admission admission, Responder responder) {
    super(responder);
    this.admission = admission;
  }

  @Override
  boolean isMine(Request request) {
    var refusal = refusal(request);
    refusal.ifPresent(found -> request.setAttribute(REFUSAL, found));
    return refusal.isPresent();
  }

  @Override
  ApiResponse answer(Request request) {
    return ApiResponse.refused((ControlException) request.getAttribute(REFUSAL));
  }

  private Optional<ControlException> refusal(Request request) {
    var path = Request.getPathInContext(request);
    if (path.equals(SessionLink.PATH)) {
      return Optional.empty();
    }
    var connection = request.getConnectionMetaData();
    var from =
        PeerAddress.of(connection.getRemoteSocketAddress(), connection.getLocalSocketAddress());
    boolean isRenewal = path.equals(AdmissionHandler.RENEW);
    return peer(request).flatMap(node -> admission.refusal(node.nodeId(), from, isRenewal));
  }
}
