package skep.cluster.engine.docker;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.dockerjava.core.DefaultDockerClientConfig;
import com.github.dockerjava.core.DockerClientConfig;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;

/// An Engine on a loopback port that answers each path and query with fixed JSON.
record MockEngine(HttpServer server) implements AutoCloseable {
  static MockEngine of(Map<String, String> responses) throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          var json = responses.get(exchange.getRequestURI().toString());
          var body = (json == null ? "{}" : json).getBytes(UTF_8);
          exchange.sendResponseHeaders(json == null ? 404 : 200, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    server.start();
    return new MockEngine(server);
  }

  DockerClientConfig config() {
    return DefaultDockerClientConfig.createDefaultConfigBuilder()
        .withDockerHost("tcp://127.0.0.1:" + server.getAddress().getPort())
        .build();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
