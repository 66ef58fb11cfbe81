package skep.cluster.api.http;

import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpHeaderValue;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import skep.client.ApiException;
import skep.client.ApiException.ErrorBody;
import skep.client.DaemonDialer;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.SwarmTexts;
import skep.cluster.ca.PeerIdentity;
import skep.cluster.transfer.TransferDialer;
import skep.cluster.transfer.Transfers;
import skep.model.ModelJson;
import skep.protocol.TransferRequest;
import skep.text.Failures;

/// Accepts the requests whose connections become transfers.
final class TransferAcceptor extends Handler.Abstract {
  private final Predicate<String> isMine;
  private final Supplier<Optional<Transfers>> transfers;
  private final Check check;
  private final Responder responder;

  /// Returns the receiver of an accepted request's connection.
  @FunctionalInterface
  private interface Check {
    Consumer<DaemonDialer.Connection> accept(Transfers transfers, Request request)
        throws IOException;
  }

  private TransferAcceptor(
      Predicate<String> isMine,
      Supplier<Optional<Transfers>> transfers,
      Check check,
      Responder responder) {
    super(InvocationType.BLOCKING);
    this.isMine = isMine;
    this.transfers = transfers;
    this.check = check;
    this.responder = responder;
  }

  /// For the node's own socket.
  static TransferAcceptor ofClients(Supplier<Optional<Transfers>> transfers, Responder responder) {
    return new TransferAcceptor(
        TransferRequest.PATH::equals,
        transfers,
        (node, request) -> node.openForClient(parsed(request), UserSocket.keyOfTransfer(request)),
        responder);
  }

  /// For the swarm port.
  static TransferAcceptor ofNodes(
      Supplier<Optional<Transfers>> transfers,
      Predicate<PeerIdentity> isMember,
      Responder responder) {
    return new TransferAcceptor(
        path -> path.startsWith(TransferDialer.PATH),
        transfers,
        (node, request) -> {
          var id = request.getHttpURI().getDecodedPath().substring(TransferDialer.PATH.length());
          return ResponseHandler.peer(request)
              .filter(isMember)
              .flatMap(peer -> node.admit(id, peer.nodeId()))
              .orElseThrow(() -> new ApiException(403, "no valid grant for this transfer", "", ""));
        },
        responder);
  }

  private static TransferRequest parsed(Request request) throws IOException {
    try (var body = BodyLimit.MEMBER.read(request)) {
      return ModelJson.read(TransferRequest.class, body.text());
    } catch (IllegalArgumentException e) {
      throw new ApiException(400, "invalid JSON: " + e.getMessage(), "INVALID", "");
    }
  }

  @Override
  public boolean handle(Request request, Response response, Callback callback) {
    var path = request.getHttpURI().getDecodedPath();
    if (path == null || !request.getMethod().equals("POST") || !isMine.test(path)) {
      return false;
    }
    try {
      var node =
          transfers
              .get()
              .orElseThrow(
                  () -> new ApiException(503, SwarmTexts.NOT_IN_SWARM, "NOT_IN_SWARM", ""));
      TakenConnection.take(request, check.accept(node, request));
    } catch (ApiException e) {
      var body = new ErrorBody(String.valueOf(e.getMessage()), e.kind(), e.hint());
      refuse(ApiResponse.json(e.status(), body), response, callback);
    } catch (IOException e) {
      refuse(ApiResponse.error(502, Failures.message(e)), response, callback);
    }
    return true;
  }

  private void refuse(ApiResponse refusal, Response response, Callback callback) {
    try {
      response.getHeaders().put(HttpHeader.CONNECTION, HttpHeaderValue.CLOSE);
      responder.write(refusal, response);
      callback.succeeded();
    } catch (IOException e) {
      callback.failed(e);
    }
  }
}
