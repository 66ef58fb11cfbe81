package skep.ingress;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Locale;
import java.util.TreeSet;
import java.util.concurrent.Executors;

/// A web server on the loopback interface, as a task or an auth server.
final class LoopbackWeb implements AutoCloseable {
  static {
    // Otherwise each response on a kept connection waits 40 ms for an acknowledgement.
    System.setProperty("sun.net.httpserver.nodelay", "true");
  }

  private final HttpServer server;

  LoopbackWeb(HttpHandler handler) throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/", handler);
    server.start();
  }

  int port() {
    return server.getAddress().getPort();
  }

  /// The request line, the sorted headers with their names in lower case, and the body.
  static String request(HttpExchange exchange) throws IOException {
    var lines = new TreeSet<String>();
    exchange
        .getRequestHeaders()
        .forEach((name, values) ->
            lines.add(name.toLowerCase(Locale.ROOT) + ": " + String.join(" + ", values)));
    return "%s %s\n%s\n%s"
        .formatted(
            exchange.getRequestMethod(),
            exchange.getRequestURI(),
            String.join("\n", lines),
            new String(exchange.getRequestBody().readAllBytes(), ISO_8859_1));
  }

  /// @param headers each `Name: value`
  static void respond(HttpExchange exchange, int status, String body, String... headers)
      throws IOException {
    for (var header : headers) {
      var parts = header.split(": ", 2);
      exchange.getResponseHeaders().add(parts[0], parts[1]);
    }
    exchange.sendResponseHeaders(status, body.isEmpty() ? -1 : body.length());
    exchange.getResponseBody().write(body.getBytes(ISO_8859_1));
    exchange.close();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
