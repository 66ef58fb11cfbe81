package skep.project.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import skep.base.Closeables;
import skep.client.HttpReader;
import skep.text.Failures;
import skep.text.JsonText;
import skep.text.Sha256;
import skep.text.Value;

/// As much of a registry as the classic store needs to push one image. It listens on 127.0.0.1, and
/// never returns content. The hosts' Java runtime lacks the JDK's HTTP server.
final class LoopbackRegistry implements AutoCloseable {
  /// An Engine remembers 50 repositories for each layer, so a new port for each push would make it
  /// forget the real ones. The port is among those that Linux gives to outgoing connections.
  private static final int PREFERRED_PORT = 47_813;

  private static final int CONNECTIONS_MAX = 32;
  private static final int REQUESTS_MAX = 4_000;
  private static final int LINE_BYTES_MAX = 1 << 10;
  private static final int MANIFEST_BYTES_MAX = 256 << 10;
  private static final int READ_TIMEOUT_MILLIS = 120_000;
  private static final String NAME = "skep-export";
  private static final String UPLOAD = "Location: /v2/" + NAME + "/blobs/uploads/1";
  private static final Pattern REQUEST =
      Pattern.compile("(\\w+) /v2/(?:" + NAME + "/(blobs/uploads|blobs|manifests)/(\\S*))? \\S+");

  private final ServerSocket server;
  private final UploadedBlobs uploads;
  private final String probe = Sha256.digest(UUID.randomUUID().toString().getBytes(UTF_8));
  private final Set<Socket> connections = ConcurrentHashMap.newKeySet();
  private final Set<String> committed = ConcurrentHashMap.newKeySet();
  private volatile Predicate<String> claimed = _ -> false;
  private volatile List<String> manifestLayers = List.of();
  private volatile boolean wasProbed;

  private LoopbackRegistry(ServerSocket server, UploadedBlobs uploads) {
    this.server = server;
    this.uploads = uploads;
  }

  static LoopbackRegistry open(UploadedBlobs uploads) throws IOException {
    var registry = new LoopbackRegistry(listen(), uploads);
    Thread.ofPlatform().daemon().name("skep-registry").start(registry::accept);
    return registry;
  }

  private static ServerSocket listen() throws IOException {
    var loopback = InetAddress.ofLiteral("127.0.0.1");
    try {
      return new ServerSocket(PREFERRED_PORT, 0, loopback);
    } catch (BindException _) {
      return new ServerSocket(0, 0, loopback);
    }
  }

  String repository() {
    return "127.0.0.1:" + server.getLocalPort() + "/" + NAME;
  }

  /// An image that no registry can have. Its pull shows whether an Engine reaches this registry.
  String probeReference() {
    return repository() + "@" + probe;
  }

  boolean wasProbed() {
    return wasProbed;
  }

  /// Sets the blobs that the registry claims to have, so that the Engine does not send them.
  void claim(Predicate<String> digests) {
    claimed = digests;
  }

  /// The digests in the latest manifest. Nothing verifies them, so they may only guide a claim.
  List<String> manifestLayers() {
    return manifestLayers;
  }

  private void accept() {
    try {
      for (long count = 0; ; count++) {
        var socket = server.accept();
        connections.add(socket);
        if (connections.size() > CONNECTIONS_MAX || count >= REQUESTS_MAX || server.isClosed()) {
          connections.remove(socket);
          socket.close();
        } else {
          Thread.ofPlatform().daemon().name("skep-registry").start(() -> serve(socket));
        }
      }
    } catch (IOException _) {
      // The registry was closed.
    }
  }

  private void serve(Socket socket) {
    try (socket) {
      socket.setSoTimeout(READ_TIMEOUT_MILLIS);
      var in = new BufferedInputStream(socket.getInputStream());
      String response;
      try {
        response = respond(in);
      } catch (IOException | IllegalArgumentException e) {
        response = denied(Failures.message(e));
      }
      socket.getOutputStream().write(response.getBytes(UTF_8));
      // A close with unread input would reset the connection, and could lose the response.
      socket.shutdownOutput();
      var _ = in.readNBytes(MANIFEST_BYTES_MAX);
    } catch (IOException _) {
      // The peer has gone.
    } finally {
      connections.remove(socket);
    }
  }

  private String respond(InputStream in) throws IOException {
    var request = REQUEST.matcher(requestLine(in));
    if (!request.matches()) {
      return denied("unknown request");
    }
    // Behind its first line, a request has the form of a response whose body is empty by default.
    var start = new ByteArrayInputStream("HTTP/1.1 200\nContent-Length: 0\n".getBytes(UTF_8));
    var body = new HttpReader(new SequenceInputStream(start, in)).stream();
    if (request.group(2) == null) {
      return empty(200, "Docker-Distribution-API-Version: registry/2.0");
    }
    var subject = request.group(3);
    return switch (request.group(1) + " " + request.group(2)) {
      case "HEAD blobs" -> empty(committed.contains(subject) || claimed.test(subject) ? 200 : 404);
      case "POST blobs/uploads" -> empty(202, UPLOAD, "Docker-Upload-UUID: 1");
      case "PATCH blobs/uploads" -> empty(202, UPLOAD, "Range: 0-" + (uploads.add(body) - 1));
      case "PUT blobs/uploads" -> {
        committed.add(subject.replaceFirst(".*digest=sha256%3A", "sha256:"));
        yield empty(201);
      }
      case "PUT manifests" -> {
        var manifest = body.readNBytes(MANIFEST_BYTES_MAX);
        var layers = JsonText.read(new String(manifest, UTF_8)).get("layers").items();
        manifestLayers = layers.stream().map(layer -> layer.get("digest").text()).toList();
        yield empty(201, "Docker-Content-Digest: " + Sha256.digest(manifest));
      }
      default -> {
        if (subject.equals(probe)) {
          wasProbed = true;
        }
        yield empty(404);
      }
    };
  }

  /// The line ends at any control character, so the TLS handshake that an Engine tries first is
  /// refused at once.
  private static String requestLine(InputStream in) throws IOException {
    var line = new StringBuilder();
    for (int c = in.read(); c >= ' ' && line.length() < LINE_BYTES_MAX; c = in.read()) {
      line.append((char) c);
    }
    return in.read() == '\n' ? line.toString() : "";
  }

  private static String empty(int status, String... headers) {
    return response(status, List.of(headers), "");
  }

  /// An Engine does not repeat a request after this error.
  private static String denied(String message) {
    var error = Value.noFields().with("code", "DENIED").with("message", message);
    var body = "{\"errors\":[" + JsonText.write(error) + "]}";
    return response(403, List.of("Content-Type: application/json"), body);
  }

  private static String response(int status, List<String> headers, String body) {
    var head = new StringBuilder("HTTP/1.1 " + status + " \r\nConnection: close\r\n");
    headers.forEach(header -> head.append(header).append("\r\n"));
    return head + "Content-Length: " + body.getBytes(UTF_8).length + "\r\n\r\n" + body;
  }

  @Override
  public void close() {
    Closeables.closeQuietly(server);
    connections.forEach(Closeables::closeQuietly);
  }
}
