package skep.cluster.api.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Blocker;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;
import skep.base.Closeables;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.local.NodeApi;
import skep.cluster.engine.EngineDialer.EngineConnection;
import skep.text.Failures;

/// Passes requests on to the node's Docker Engine. Only the head of a request is read; then the
/// connection is a tunnel for bytes in both directions. So bodies have no limit, and streams and
/// connections that become something else (`attach`, `exec`, BuildKit) work as without skep.
///
/// The tunnel ends with the response: the request says `Connection: close`, and the client opens
/// another connection for its next request, which may be one for skep.
final class EngineTunnel extends Handler.Abstract implements AutoCloseable {
  private static final int BUFFER_BYTES_MIN = 4 << 10;
  private static final int BUFFER_BYTES_MAX = 128 << 10;

  private final NodeApi api;
  private final Responder responder;
  private final Set<Tunnel> open = ConcurrentHashMap.newKeySet();

  EngineTunnel(NodeApi api, Responder responder) {
    super(InvocationType.BLOCKING);
    this.api = api;
    this.responder = responder;
  }

  @Override
  public boolean handle(Request request, Response response, Callback callback) {
    var path = request.getHttpURI().getDecodedPath();
    if (path == null || !api.isForEngine(path)) {
      return false;
    }
    try {
      var engine = api.engine().dial();
      engine.out().write(head(request).getBytes(ISO_8859_1));
      var client = request.getConnectionMetaData().getConnection().getEndPoint();
      // Jetty never learns that the request is complete, so it neither reads nor writes any more.
      client.upgrade(new Tunnel(client, engine));
    } catch (IOException e) {
      refuse(e, response, callback);
    }
    return true;
  }

  private void refuse(IOException reason, Response response, Callback callback) {
    try {
      response.getHeaders().put(HttpHeader.CONNECTION, "close");
      responder.write(
          ApiResponse.error(
              503, "the Docker Engine of this node does not answer: " + Failures.message(reason)),
          response);
      callback.succeeded();
    } catch (IOException e) {
      callback.failed(e);
    }
  }

  private static String head(Request request) {
    var head = new StringBuilder(512);
    head.append(request.getMethod()).append(' ').append(request.getHttpURI().getPathQuery());
    head.append(' ').append(request.getConnectionMetaData().getHttpVersion()).append("\r\n");
    boolean isUpgrade = false;
    for (var field : request.getHeaders()) {
      if (field.getHeader() == HttpHeader.CONNECTION) {
        isUpgrade |= field.contains("upgrade");
      } else {
        head.append(field.getName()).append(": ").append(field.getValue()).append("\r\n");
      }
    }
    return head.append(isUpgrade ? "Connection: Upgrade, close" : "Connection: close")
        .append("\r\n\r\n")
        .toString();
  }

  /// Ends all tunnels.
  @Override
  public void close() {
    open.forEach(Tunnel::close);
  }

  /// A connection of a client that leads to the engine.
  private final class Tunnel extends AbstractConnection implements Connection.UpgradeTo {
    private final EngineConnection engine;
    private ByteBuffer early = BufferUtil.EMPTY_BUFFER;

    Tunnel(EndPoint client, EngineConnection engine) {
      super(client, Runnable::run);
      this.engine = engine;
    }

    /// @param unread bytes after the head that Jetty has already received
    @Override
    public void onUpgradeTo(ByteBuffer unread) {
      early = unread;
    }

    @Override
    public void onOpen() {
      super.onOpen();
      open.add(this);
      getEndPoint().setIdleTimeout(0);
      Thread.startVirtualThread(this::copyRequest);
      // It may move gigabytes. The kernel wakes a platform thread itself: two thirds of the time.
      Thread.ofPlatform().daemon().name("skep-tunnel").start(this::copyResponse);
    }

    @Override
    public void onFillable() {
      throw new IllegalStateException("reads are blocking");
    }

    private void copyRequest() {
      try {
        engine.out().write(BufferUtil.toArray(early));
        copy(this::read, whole(engine.sink()));
        engine.endOutput();
      } catch (IOException e) {
        close();
      }
    }

    private void copyResponse() {
      try {
        var source = engine.source();
        copy(
            buffer -> {
              int n = source.read(buffer.clear());
              buffer.flip();
              return n;
            },
            this::write);
      } catch (IOException e) {
        // One of them has gone; the other learns it now.
      }
      close();
    }

    /// Waits for bytes of the client; -1 when it has closed its output.
    private int read(ByteBuffer buffer) throws IOException {
      while (true) {
        BufferUtil.clear(buffer);
        int filled = getEndPoint().fill(buffer);
        if (filled != 0) {
          return filled;
        }
        try (var readable = Blocker.callback()) {
          getEndPoint().fillInterested(readable);
          readable.block();
        }
      }
    }

    private void write(ByteBuffer buffer) throws IOException {
      try (var written = Blocker.callback()) {
        getEndPoint().write(written, buffer);
        written.block();
      }
    }

    @Override
    public void onClose(@Nullable Throwable cause) {
      open.remove(this);
      Closeables.closeQuietly(engine);
      super.onClose(cause);
    }
  }

  /// Fills a buffer with what has arrived, ready to be read from; -1 at the end.
  @FunctionalInterface
  private interface Source {
    int read(ByteBuffer buffer) throws IOException;
  }

  @FunctionalInterface
  private interface Sink {
    void write(ByteBuffer buffer) throws IOException;
  }

  private static Sink whole(WritableByteChannel channel) {
    return buffer -> {
      while (buffer.hasRemaining()) {
        var _ = channel.write(buffer);
      }
    };
  }

  /// Copies until the source ends. The buffer grows with what arrives at once: most requests are
  /// short, and some move gigabytes. It is outside the heap, where the kernel reads and writes.
  private static void copy(Source from, Sink to) throws IOException {
    var buffer = ByteBuffer.allocateDirect(BUFFER_BYTES_MIN);
    for (int n = from.read(buffer); n >= 0; n = from.read(buffer)) {
      to.write(buffer);
      if (n == buffer.capacity() && n < BUFFER_BYTES_MAX) {
        buffer = ByteBuffer.allocateDirect(2 * n);
      }
    }
  }
}
