package skep.lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;

/// A proxy before the lab's registry with a tag that moves. It can be slow, or rate-limit.
final class RegistryProxy implements AutoCloseable {
  private static final byte[] LIMITED =
      "{\"errors\":[{\"code\":\"TOOMANYREQUESTS\",\"message\":\"slow down\"}]}".getBytes(UTF_8);

  private final HttpServer server;
  private final HttpClient client =
      HttpClient.newBuilder()
          .proxy(HttpClient.Builder.NO_PROXY)
          .version(HttpClient.Version.HTTP_1_1)
          .build();
  private final String upstream;
  private final String address;
  private volatile String version = "1";
  private volatile Duration delay = Duration.ZERO;
  private volatile long limitedUntil = System.nanoTime();

  RegistryProxy(Lab lab) throws IOException {
    upstream = "http://" + lab.image("nginx").replaceFirst("/.*", "");
    server = HttpServer.create(new InetSocketAddress(lab.address(), 0), 0);
    address = lab.address() + ":" + server.getAddress().getPort();
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/", this::respond);
    server.start();
  }

  /// The image with the tag that moves.
  String image() {
    return address + "/test/nginx:moving";
  }

  /// @param version a tag of the lab's `nginx`
  void moveTo(String version) {
    this.version = version;
  }

  void delayEachRequest(Duration delay) {
    this.delay = delay;
  }

  void rateLimitFor(Duration time) {
    limitedUntil = System.nanoTime() + time.toNanos();
  }

  private void respond(HttpExchange exchange) throws IOException {
    try (exchange) {
      Thread.sleep(delay);
      var path = exchange.getRequestURI().getPath().replace("/moving", "/" + version);
      boolean isHead = exchange.getRequestMethod().equals("HEAD");
      if (path.contains("/manifests/") && System.nanoTime() - limitedUntil < 0) {
        exchange.getResponseHeaders().add("Content-Type", "application/json");
        send(exchange, 429, isHead ? new byte[0] : LIMITED);
        return;
      }
      var request = HttpRequest.newBuilder(URI.create(upstream + path));
      exchange
          .getRequestHeaders()
          .getOrDefault("Accept", List.of())
          .forEach(type -> request.header("Accept", type));
      var response = client.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
      for (var name :
          List.of(
              "Content-Type",
              "Content-Length",
              "Docker-Content-Digest",
              "Docker-Distribution-Api-Version")) {
        response
            .headers()
            .firstValue(name)
            .ifPresent(value -> exchange.getResponseHeaders().add(name, value));
      }
      send(exchange, response.statusCode(), isHead ? new byte[0] : response.body());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void send(HttpExchange exchange, int status, byte[] body) throws IOException {
    exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
    if (body.length > 0) {
      exchange.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    server.stop(0);
    client.shutdownNow();
  }
}
