package skep.cluster.api.http;

import java.util.Optional;
import org.eclipse.jetty.server.Request;
import skep.client.ApiClient;
import skep.cluster.api.ApiResponse;
import skep.core.dispatch.VersionRule;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;

/// The first handler of a daemon's sockets: refuses the requests of a client that is too old.
final class VersionGate extends ResponseHandler {
  VersionGate(Responder responder) {
    super(responder);
  }

  @Override
  boolean isMine(Request request) {
    return refusal(request).isPresent();
  }

  @Override
  ApiResponse answer(Request request) {
    return ApiResponse.refused(new ControlException(Kind.INVALID, refusal(request).orElseThrow()));
  }

  private static Optional<String> refusal(Request request) {
    return Optional.ofNullable(request.getHeaders().get(ApiClient.VERSION))
        .flatMap(VersionRule::clientRefusal);
  }
}
