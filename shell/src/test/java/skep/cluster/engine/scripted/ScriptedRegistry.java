package skep.cluster.engine.scripted;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import skep.client.DaemonDialer.Connection;
import skep.cluster.engine.EngineDialer;
import skep.cluster.transfer.Connections;

/// The part of the Engine's API by which a daemon asks a registry for the digest of a tag. Every
/// image exists. A test can serve builds too.
public final class ScriptedRegistry implements EngineDialer {
  private static final Pattern REQUEST = Pattern.compile("/distribution/(.*)/json ");
  private static final Pattern BUILD = Pattern.compile("POST /build\\?t=(\\S+) ");
  private static final String FIRST_DIGEST = "sha256:" + "1".repeat(64);

  private final Map<String, String> digests = new ConcurrentHashMap<>();
  private final AtomicInteger requests = new AtomicInteger();
  private volatile boolean isDown;
  private volatile boolean isListening = true;
  private volatile Consumer<String> builder = _ -> {};

  /// @param action is called with the tag of each build request
  public void onBuild(Consumer<String> action) {
    builder = action;
  }

  /// Refuses all further connections, as a stopped Engine does.
  public void refuseConnections() {
    isListening = false;
  }

  public void setDown(boolean isDown) {
    this.isDown = isDown;
  }

  /// How often it was asked for a digest.
  public int requests() {
    return requests.get();
  }

  public void moveTag(String image, String digest) {
    digests.put(image, digest);
  }

  @Override
  public EngineConnection dial() throws IOException {
    if (!isListening) {
      throw new IOException("Connection refused");
    }
    var pair = Connections.pair();
    Thread.startVirtualThread(() -> respond(pair.far()));
    return new PipeConnection(pair.near());
  }

  private void respond(Connection daemon) {
    try (daemon) {
      var lines = new BufferedReader(new InputStreamReader(daemon.in(), UTF_8));
      var line = String.valueOf(lines.readLine()).replace("%3A", ":");
      BUILD.matcher(line).results().forEach(build -> builder.accept(build.group(1)));
      var request = REQUEST.matcher(line);
      boolean isKnown = request.find();
      var body =
          isKnown
              ? "{\"Descriptor\": {\"digest\": \"%s\"}}"
                  .formatted(digests.getOrDefault(request.group(1), FIRST_DIGEST))
              : "{\"message\": \"page not found\"}";
      var status = isKnown ? "200 OK" : "404 Not Found";
      requests.addAndGet(isKnown ? 1 : 0);
      if (isKnown && isDown) {
        status = "500 Internal Server Error";
        body = "{\"message\": \"connection refused\"}";
      }
      var response =
          "HTTP/1.1 %s\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s"
              .formatted(status, body.length(), body);
      daemon.out().write(response.getBytes(UTF_8));
      var _ = lines.skip(Long.MAX_VALUE);
    } catch (IOException _) {
      // The daemon has given up the request.
    }
  }

  private record PipeConnection(Connection pipe) implements EngineConnection {
    @Override
    public InputStream in() throws IOException {
      return pipe.in();
    }

    @Override
    public OutputStream out() throws IOException {
      return pipe.out();
    }

    @Override
    public void endOutput() throws IOException {
      pipe.out().close();
    }

    @Override
    public void close() throws IOException {
      pipe.close();
    }
  }
}
