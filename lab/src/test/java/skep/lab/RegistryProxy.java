package skep.lab;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// A proxy before the lab's registry with a tag that moves. It can be slow, throttle or rate-limit,
/// and it can ask for a login at a token server.
final class RegistryProxy implements AutoCloseable {
  /// The first byte of a TLS handshake. The Engine tries HTTPS first and must learn at once that
  /// there is none.
  private static final int TLS = 0x16;

  private static final String LIMITED =
      "HTTP/1.1 429 Too Many Requests\r\nContent-Type: application/json\r\nConnection: close\r\n\r\n";
  private static final String LIMITED_BODY =
      "{\"errors\":[{\"code\":\"TOOMANYREQUESTS\",\"message\":\"slow down\"}]}";

  private final ServerSocket server;
  private final URI upstream;
  private volatile String version = "1";
  private volatile Duration delay = Duration.ZERO;
  private volatile long bytesPerSecond = Long.MAX_VALUE;
  private volatile long limitedUntil = System.nanoTime();

  /// Empty while no login is needed.
  private volatile Set<String> passwords = Set.of();

  RegistryProxy(Lab lab) throws IOException {
    upstream = URI.create("http://" + lab.image("nginx"));
    server = new ServerSocket(0, 50, InetAddress.ofLiteral(lab.address()));
    Thread.startVirtualThread(this::accept);
  }

  /// The image with the tag that moves.
  String image() {
    return image("nginx:moving");
  }

  /// An image of the lab's registry, through this proxy.
  String image(String name) {
    return "%s:%d/test/%s"
        .formatted(server.getInetAddress().getHostAddress(), server.getLocalPort(), name);
  }

  /// @param version a tag of the lab's `nginx`
  void moveTo(String version) {
    this.version = version;
  }

  void delayEachRequest(Duration delay) {
    this.delay = delay;
  }

  void throttleEachResponse(long bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  void rateLimitFor(Duration time) {
    limitedUntil = System.nanoTime() + time.toNanos();
  }

  /// From now on, requests need a token, which only the user `me` with one of these passwords gets.
  void acceptOnly(String... accepted) {
    passwords = Set.of(accepted);
  }

  String address() {
    return image("").replace("/test/", "");
  }

  /// The response of the token server, or the demand for a token; empty if the request may pass. A
  /// bad login is refused in GHCR's words, and a missing tag is reported in Harbor's.
  private Optional<String> authentication(String head) {
    if (passwords.isEmpty()) {
      return Optional.empty();
    }
    if (head.startsWith("POST /token")) {
      return Optional.of(response("404 Not Found", "", ""));
    }
    var login =
        passwords.stream()
            .map(it -> Base64.getEncoder().encodeToString(("me:" + it).getBytes(ISO_8859_1)))
            .filter(it -> head.contains("Basic " + it) || head.contains("Bearer " + it))
            .findAny();
    if (head.startsWith("GET /token")) {
      return Optional.of(
          login
              .map(token -> response("200 OK", "", "{\"token\":\"%s\"}".formatted(token)))
              .orElse(response("403 Forbidden", "", error("DENIED", "denied"))));
    }
    if (login.isEmpty()) {
      var challenge =
          "WWW-Authenticate: Bearer realm=\"http://%s/token\",service=\"lab\"\r\n"
              .formatted(address());
      return Optional.of(
          response(
              "401 Unauthorized", challenge, error("UNAUTHORIZED", "authentication required")));
    }
    var artifact = head.replaceFirst("(?s)\\S+ /v2/(\\S+)/manifests/(\\S+) .*", "$1:$2");
    var missing = error("NOT_FOUND", "artifact " + artifact + " not found");
    return head.contains("/manifests/skep-login-check")
        ? Optional.of(response("404 Not Found", "", missing))
        : Optional.empty();
  }

  private static String error(String code, String message) {
    return "{\"errors\":[{\"code\":\"%s\",\"message\":\"%s\"}]}".formatted(code, message);
  }

  private static String response(String status, String headers, String body) {
    return "HTTP/1.1 %s\r\n%sContent-Type: application/json\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s"
        .formatted(status, headers, body.length(), body);
  }

  private void accept() {
    try {
      while (true) {
        var client = server.accept();
        Thread.startVirtualThread(() -> respond(client));
      }
    } catch (IOException closed) {
      // The test is over.
    }
  }

  /// One request for each connection.
  private void respond(Socket client) {
    try (client) {
      var in = new BufferedReader(new InputStreamReader(client.getInputStream(), ISO_8859_1));
      int first = in.read();
      if (first == TLS || first < 0) {
        // The containerd store falls back to HTTP on such a response, but not on a closed socket.
        client.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(ISO_8859_1));
        return;
      }
      var lines = in.lines().takeWhile(line -> !line.isEmpty()).toList();
      var head = (char) first + String.join("\r\n", lines).replace("/moving ", "/" + version + " ");
      Thread.sleep(delay);
      var own = authentication(head);
      if (own.isPresent()) {
        client.getOutputStream().write(own.get().getBytes(ISO_8859_1));
        // A close with an unread body would reset the connection.
        client.shutdownOutput();
        var _ = in.skip(Long.MAX_VALUE);
        return;
      }
      if (head.contains("/manifests/") && System.nanoTime() - limitedUntil < 0) {
        client
            .getOutputStream()
            .write((LIMITED + (head.startsWith("HEAD") ? "" : LIMITED_BODY)).getBytes(ISO_8859_1));
        return;
      }
      try (var registry = new Socket(upstream.getHost(), upstream.getPort())) {
        registry
            .getOutputStream()
            .write((head + "\r\nConnection: close\r\n\r\n").getBytes(ISO_8859_1));
        var response = registry.getInputStream();
        var buffer = new byte[8192];
        for (int count = response.read(buffer); count >= 0; count = response.read(buffer)) {
          client.getOutputStream().write(buffer, 0, count);
          LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(count) / bytesPerSecond);
        }
      }
    } catch (IOException | InterruptedException gone) {
      // The Engine reports the broken connection.
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
