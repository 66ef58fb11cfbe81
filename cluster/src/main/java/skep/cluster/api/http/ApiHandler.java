package skep.cluster.api.http;

import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.Fields;
import skep.base.ProgressWait;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.AuthorHeader;
import skep.cluster.api.nodes.MembershipEndpoints;
import skep.cluster.api.services.StackEndpoints;

/// Serves the API over HTTP, with a virtual thread for each request.
final class ApiHandler extends ResponseHandler {
  /// Longer than any time limit inside the API, except those of entering a swarm.
  private static final long TIMEOUT_SECONDS = 60;

  private final Function<ApiRequest, CompletableFuture<ApiResponse>> api;
  private final String prefix;
  private final Function<Request, Optional<Origin>> origin;

  /// @param prefix of handled paths, removed before routing
  /// @param origin empty: the request is refused
  ApiHandler(
      Function<ApiRequest, CompletableFuture<ApiResponse>> api,
      String prefix,
      Function<Request, Optional<Origin>> origin,
      Responder responder) {
    super(responder);
    this.api = api;
    this.prefix = prefix;
    this.origin = origin;
  }

  @Override
  boolean isMine(Request request) {
    var path = request.getHttpURI().getDecodedPath();
    return path != null && path.startsWith(prefix);
  }

  /// Commands that only read are sent as `POST /skep/line`.
  private static boolean mayChange(String method, String path) {
    return !method.equals("GET") && !method.equals("HEAD") && !path.equals("/skep/line");
  }

  @Override
  ApiResponse answer(Request request) throws IOException {
    var from = origin.apply(request);
    if (from.isEmpty()) {
      return ApiResponse.error(401, "the certificate of a node of this swarm is needed");
    }
    var path = request.getHttpURI().getDecodedPath().substring(prefix.length());
    var query = new TreeMap<String, String>();
    for (Fields.Field field : Request.extractQueryParameters(request)) {
      query.put(field.getName(), field.getValue());
    }
    var headers = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
    for (var field : request.getHeaders()) {
      headers.put(field.getName(), field.getValue());
    }
    if (from.get() instanceof Origin.Local) {
      headers.remove(AuthorHeader.NAME);
      headers.remove(ApiRequest.KEY);
      UserSocket.key(request).ifPresent(key -> headers.put(ApiRequest.KEY, key));
      var transport = request.getConnectionMetaData().getConnection().getEndPoint().getTransport();
      if (mayChange(request.getMethod(), path) && transport instanceof SocketChannel channel) {
        headers.put(AuthorHeader.NAME, AuthorHeader.value(SocketPeer.of(channel)));
      }
    }
    boolean isBackup =
        from.get() instanceof Origin.Local
            && !headers.containsKey(ApiRequest.KEY)
            && path.equals(MembershipEndpoints.RESTORE);
    var limit =
        isBackup
            ? BodyLimit.BACKUP
            : path.startsWith(StackEndpoints.PATH) ? BodyLimit.STACK : BodyLimit.MEMBER;
    boolean isEntering = path.endsWith("/swarm/init") || path.endsWith("/swarm/join");
    try (var body = limit.read(request)) {
      return await(
          api.apply(
              new ApiRequest(request.getMethod(), path, query, headers, body.text(), from.get())),
          isEntering ? ProgressWait.LONGEST.toSeconds() : TIMEOUT_SECONDS);
    }
  }
}
