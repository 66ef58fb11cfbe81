package skep.cluster.api.http;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpHeaderValue;
import org.eclipse.jetty.io.EndPoint.SslSessionData;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.http.BodyLimit.BodyRefused;
import skep.cluster.ca.PeerIdentity;
import skep.cluster.manager.StoreException;
import skep.core.requests.ControlException;

/// A handler that answers each request with one {@link ApiResponse}, blocking, on the request's
/// virtual thread. Every error is answered in Docker's form.
abstract class ResponseHandler extends Handler.Abstract {
  private static final System.Logger LOG = System.getLogger(ResponseHandler.class.getName());

  private final Responder responder;

  ResponseHandler(Responder responder) {
    super(InvocationType.BLOCKING);
    this.responder = responder;
  }

  /// Whether this handler answers the request.
  abstract boolean isMine(Request request);

  /// @throws ControlException when the request is refused
  abstract ApiResponse answer(Request request) throws IOException;

  @Override
  public boolean handle(Request request, Response response, Callback callback) {
    if (!isMine(request)) {
      return false;
    }
    try {
      var result = answered(request);
      // Jetty closes a connection with an unread body. Clients must know, or they send their next
      // request there.
      if (!request.consumeAvailable()) {
        response.getHeaders().put(HttpHeader.CONNECTION, HttpHeaderValue.CLOSE);
      }
      responder.write(result, response);
      callback.succeeded();
    } catch (IOException e) {
      callback.failed(e);
    }
    return true;
  }

  private ApiResponse answered(Request request) throws IOException {
    try {
      return answer(request);
    } catch (BodyRefused e) {
      return ApiResponse.error(e.status(), String.valueOf(e.getMessage()));
    } catch (RuntimeException e) {
      return failed(e);
    }
  }

  /// Empty if the client sent no certificate, or not a node's.
  static Optional<PeerIdentity> peer(Request request) {
    return request.getAttribute(SslSessionData.ATTRIBUTE) instanceof SslSessionData data
        ? PeerIdentity.verified(data.peerCertificates())
        : Optional.empty();
  }

  /// Waits up to `seconds` for `result`; a failure becomes a response too.
  static ApiResponse await(CompletableFuture<ApiResponse> result, long seconds) throws IOException {
    try {
      return result.get(seconds, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      return failed(e.getCause() == null ? e : e.getCause());
    } catch (TimeoutException e) {
      return ApiResponse.error(504, "no answer within " + seconds + " s");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("stopping", e);
    }
  }

  private static ApiResponse failed(Throwable failure) {
    return switch (failure) {
      case ControlException refusal -> ApiResponse.refused(refusal);
      case StoreException _ -> ApiResponse.refused(ControlException.noLeader());
      // Errors that Jetty finds only when a request is read: in its query or in its body's
      // encoding.
      case HttpException e ->
          ApiResponse.error(
              e.getCode(),
              "bad request: " + Objects.requireNonNullElse(e.getReason(), "status " + e.getCode()));
      default -> {
        LOG.log(Level.ERROR, "bug in the API", failure);
        yield ApiResponse.error(500, "internal error: " + failure);
      }
    };
  }
}
