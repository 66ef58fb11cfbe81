package skep.cluster.api.http;

import java.io.IOException;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.ApiResponse.Body;
import skep.spec.MetricsAddress;
import skep.text.Failures;

/// Answers `GET /metrics` on a TCP port, for everybody who reaches it, and nothing else.
public final class MetricsServer implements AutoCloseable {
  private static final String PATH = "/metrics";
  private static final String FORMAT = "text/plain; version=0.0.4; charset=utf-8";
  private static final int TIMEOUT_SECONDS = 30;

  private final Server server = JettyServers.named("skep-metrics");
  private final Responder responder = new Responder(false);

  /// Listens at once.
  ///
  /// @throws IOException naming the address, and why it cannot be listened on
  public MetricsServer(
      MetricsAddress address, Function<ApiRequest, CompletableFuture<ApiResponse>> api)
      throws IOException {
    var connector =
        new ServerConnector(
            server, JettyServers.NO_ACCEPTORS, 1, new HttpConnectionFactory(JettyServers.quiet()));
    connector.setHost(address.host());
    connector.setPort(address.port());
    server.addConnector(connector);
    server.setHandler(new MetricsHandler(api, responder));
    try {
      JettyServers.start(server);
    } catch (IOException e) {
      close();
      throw new IOException("cannot listen on " + address + ": " + Failures.message(e), e);
    }
  }

  @Override
  public void close() {
    responder.close();
    JettyServers.stop(server);
  }

  /// Passes nothing of a request on: its sender has no rights.
  private static final class MetricsHandler extends ResponseHandler {
    private final Function<ApiRequest, CompletableFuture<ApiResponse>> api;

    MetricsHandler(Function<ApiRequest, CompletableFuture<ApiResponse>> api, Responder responder) {
      super(responder);
      this.api = api;
    }

    @Override
    boolean isMine(Request request) {
      return true;
    }

    @Override
    ApiResponse answer(Request request) throws IOException {
      if (!PATH.equals(request.getHttpURI().getPath())) {
        return ApiResponse.plain(404, "only " + PATH + " is here\n");
      }
      if (!request.getMethod().equals("GET")) {
        return ApiResponse.plain(405, "only GET is allowed\n");
      }
      var asked =
          new ApiRequest("GET", PATH, new TreeMap<>(), new TreeMap<>(), "", new Origin.Local());
      var response = await(api.apply(asked), TIMEOUT_SECONDS);
      return response.status() == 200
          ? new ApiResponse(200, new TreeMap<>(), new Body.Text(response.text(), FORMAT))
          : response;
    }
  }
}
