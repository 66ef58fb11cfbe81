package skep.cluster.api.http;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.concurrent.Executors;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.jspecify.annotations.Nullable;
import skep.cluster.api.ApiResponse;
import skep.text.Failures;

/// Creates, starts and stops this package's Jetty servers.
final class JettyServers {
  private static final System.Logger LOG = System.getLogger(JettyServers.class.getName());
  private static final int STOP_TIMEOUT_MS = 2_000;

  /// The selector accepts connections, too, which saves a thread and a hand-over.
  static final int NO_ACCEPTORS = 0;

  private JettyServers() {}

  /// Uses a few threads for the server and a virtual one for each request.
  static Server named(String name) {
    var threads = new QueuedThreadPool(10, 2);
    threads.setName(name);
    threads.setDaemon(true);
    threads.setReservedThreads(0);
    threads.setVirtualThreadsExecutor(Executors.newVirtualThreadPerTaskExecutor());
    var server = new Server(threads);
    server.setStopTimeout(STOP_TIMEOUT_MS);
    server.setErrorHandler(new DockerErrors());
    return server;
  }

  static HttpConfiguration quiet() {
    var http = new HttpConfiguration();
    http.setSendServerVersion(false);
    http.setSendDateHeader(false);
    // Otherwise each persistent connection gets its own cache.
    http.setHeaderCacheSize(0);
    // `//services` means `/services`, as in Docker.
    http.setUriCompliance(
        UriCompliance.DEFAULT.with("skep", UriCompliance.Violation.AMBIGUOUS_EMPTY_SEGMENT));
    return http;
  }

  /// Jetty's own refusals, before a handler is called, in the form of Docker's errors.
  private static final class DockerErrors extends ErrorHandler {
    @Override
    protected void generateResponse(
        Request request,
        Response response,
        int code,
        String message,
        @Nullable Throwable cause,
        Callback callback) {
      var text =
          switch (code) {
            case HttpStatus.NOT_FOUND_404 -> "page not found";
            case HttpStatus.INTERNAL_SERVER_ERROR_500 -> "internal error";
            default -> "bad request: " + message;
          };
      response.getHeaders().put(HttpHeader.CONTENT_TYPE, "application/json");
      Content.Sink.write(response, true, ApiResponse.error(code, text).text(), callback);
    }
  }

  /// @throws IOException with the root cause
  static void start(Server server) throws IOException {
    try {
      LifeCycle.start(server);
    } catch (RuntimeException e) {
      throw new IOException(reason(e), e);
    }
  }

  /// Gives running requests 2 s to end.
  static void stop(Server server) {
    try {
      LifeCycle.stop(server);
    } catch (RuntimeException e) {
      LOG.log(Level.WARNING, "a server did not stop", e);
    }
  }

  static String reason(Throwable e) {
    var cause = e.getCause();
    if (cause != null) {
      return reason(cause);
    }
    return Failures.message(e);
  }
}
