package skep.shell;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import skep.model.ModelJson;
import skep.model.SkepVersion;
import skep.protocol.LogLine;
import skep.protocol.SwarmEvent;

/// A daemon's API on a unix socket as far as the dashboard asks for it, so that a swarm of any size
/// can be shown without one. Every request has a thread of its own.
public final class FakeDaemon implements AutoCloseable {
  private static final String WORKER =
      "{\"message\":\"This node is not a swarm manager.\",\"kind\":\"NOT_A_MANAGER\"}";

  private final ServerSocketChannel server;
  private final Map<String, String> bodies = new ConcurrentHashMap<>();
  private final Map<String, Runnable> actions = new ConcurrentHashMap<>();
  private final Set<String> refused = ConcurrentHashMap.newKeySet();
  private final CopyOnWriteArrayList<OutputStream> streams = new CopyOnWriteArrayList<>();
  private final CopyOnWriteArrayList<OutputStream> logStreams = new CopyOnWriteArrayList<>();
  private final AtomicLong revision = new AtomicLong(1);
  private volatile Duration delay = Duration.ZERO;
  private volatile boolean hasQuorum = true;
  private volatile String epoch = "1";
  private volatile SkepVersion version = SkepVersion.CURRENT;

  public FakeDaemon(Path socket) throws IOException {
    server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    server.bind(UnixDomainSocketAddress.of(socket));
    Thread.ofPlatform().daemon(true).name("fake-daemon").start(this::accept);
  }

  /// Answers each request only after this time.
  public void delay(Duration delay) {
    this.delay = delay;
  }

  void setVersion(SkepVersion other) {
    version = other;
  }

  public void setQuorum(boolean isHeld) {
    hasQuorum = isHeld;
  }

  /// Runs whenever this path is asked for.
  public void when(String path, Runnable action) {
    actions.put(path, action);
  }

  /// What is answered to `GET path`.
  public void answer(String path, String json) {
    bodies.put(path, json);
  }

  /// Refuses `GET path` as managers refuse a worker.
  public void refuseWorker(String path) {
    refused.add(path);
  }

  /// Tells everybody who follows of a change.
  void tell(String kind, String id, Object object) {
    var event =
        new SwarmEvent(
            revision.incrementAndGet(),
            Instant.now(),
            kind,
            id,
            "update",
            Optional.empty(),
            ModelJson.write(object));
    send(streams, ModelJson.write(event) + "\n");
  }

  /// Sends lines of JSON to everybody who follows a log. Waits for slow readers.
  void log(String lines) {
    send(logStreams, lines);
  }

  int logFollowers() {
    return logStreams.size();
  }

  private static void send(List<OutputStream> followers, String text) {
    for (var stream : List.copyOf(followers)) {
      try {
        synchronized (stream) {
          chunk(stream, text.getBytes(UTF_8));
        }
      } catch (IOException _) {
        followers.remove(stream); // the client has gone
      }
    }
  }

  long revision() {
    return revision.get();
  }

  /// Changes what responses say of the swarm's log, and tells no stream.
  void jump(String toEpoch, long toRevision) {
    epoch = toEpoch;
    revision.set(toRevision);
  }

  /// How many follow.
  int followers() {
    return streams.size();
  }

  private void accept() {
    while (server.isOpen()) {
      try {
        var channel = server.accept();
        Thread.ofVirtual().start(() -> serve(channel));
      } catch (IOException _) {
        return;
      }
    }
  }

  private void serve(SocketChannel channel) {
    try {
      var target = target(Channels.newInputStream(channel));
      var path = target.split("\\?")[0];
      boolean isLog = path.equals("/skep/logs");
      var out = Channels.newOutputStream(channel);
      if (path.startsWith("/skep/events") || isLog) {
        out.write(head("Transfer-Encoding: chunked").getBytes(UTF_8));
        out.flush();
        if (isLog && !target.contains("follow=1")) {
          chunk(
              out, (ModelJson.write(LogLine.end(Instant.now(), List.of())) + "\n").getBytes(UTF_8));
          channel.close();
        } else {
          (isLog ? logStreams : streams).add(out);
        }
        return;
      }
      Thread.sleep(delay);
      actions.getOrDefault(path, () -> {}).run();
      boolean isRefused = refused.contains(path);
      var text = isRefused ? WORKER : bodies.getOrDefault(path, "[]");
      var body = text.getBytes(UTF_8);
      var head = head("Content-Length: " + body.length);
      out.write((isRefused ? head.replace("200 OK", "503 No") : head).getBytes(UTF_8));
      out.write(body);
      out.flush();
      channel.close();
    } catch (IOException _) {
      // the client has gone
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private String head(String length) {
    return "HTTP/1.1 200 OK\r\nSkep-Version: %s\r\nSkep-Revision: %d\r\nSkep-Epoch: %s\r\nSkep-Linearizable: true\r\n%s\r\n\r\n"
        .formatted(
            version, revision.get(), epoch, "Skep-Has-Quorum: " + hasQuorum + "\r\n" + length);
  }

  private static void chunk(OutputStream out, byte[] bytes) throws IOException {
    out.write((Integer.toHexString(bytes.length) + "\r\n").getBytes(UTF_8));
    out.write(bytes);
    out.write("\r\n".getBytes(UTF_8));
    out.flush();
  }

  private static String target(InputStream in) throws IOException {
    var head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      int next = in.read();
      if (next < 0) {
        throw new IOException("no request");
      }
      head.append((char) next);
    }
    return head.toString().split(" ")[1];
  }

  @Override
  public void close() throws IOException {
    server.close();
    for (var stream : streams) {
      stream.close();
    }
    for (var stream : logStreams) {
      stream.close();
    }
  }
}
