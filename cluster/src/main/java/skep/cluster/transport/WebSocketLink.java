package skep.cluster.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.eclipse.jetty.websocket.api.Callback;
import org.eclipse.jetty.websocket.api.Session;
import org.eclipse.jetty.websocket.api.StatusCode;
import org.jspecify.annotations.Nullable;
import skep.cluster.ca.PeerAddress;
import skep.cluster.loop.EventLoop;
import skep.cluster.session.AgentMessage;
import skep.cluster.session.SessionCodec;
import skep.cluster.session.SessionLink;
import skep.cluster.session.SessionLink.SessionHandler;

/// One end of a session. Jetty calls it on its own threads; the handler is called on the loop. The
/// next message is read only after the loop has handled the last one, so a slow loop slows its
/// peers down instead of filling memory.
///
/// Public, like its callbacks, because Jetty calls them by method handle.
public final class WebSocketLink implements SessionLink, Session.Listener {
  private static final System.Logger LOG = System.getLogger(WebSocketLink.class.getName());

  /// Maximum length of a close frame's reason.
  private static final int REASON_MAX = 123;

  private final EventLoop loop;
  private final SessionHandler handler;
  private final LinkSettings settings;
  private final CompletableFuture<SessionLink> opened = new CompletableFuture<>();

  /// Nothing more may be sent.
  private final AtomicBoolean closing = new AtomicBoolean();

  /// Whether the handler was notified of the close, or never will be.
  private final AtomicBoolean closed = new AtomicBoolean();

  private final AtomicInteger queuedMessages = new AtomicInteger();
  private final AtomicLong queuedBytes = new AtomicLong();
  private volatile String peerNodeId;
  private volatile String peerAddress = "";
  private volatile boolean isPeerLocal;
  private volatile @Nullable Session session;
  private volatile long lastReceivedNanos;

  /// False while the loop handles a message; the peer's silence does not count then.
  private volatile boolean listening;

  /// Accessed only on the loop.
  private boolean isAnnounced;

  private volatile Duration allowedSilence = Duration.ZERO;

  WebSocketLink(EventLoop loop, SessionHandler handler, LinkSettings settings, String peerNodeId) {
    this.loop = loop;
    this.handler = handler;
    this.settings = settings;
    this.peerNodeId = peerNodeId;
  }

  /// Completes on the loop, after the handler was notified.
  CompletableFuture<SessionLink> opened() {
    return opened;
  }

  /// The caller no longer waits for the connection.
  void abandon() {
    loop.execute(() -> {
      if (isAnnounced) {
        abort();
      } else {
        closed.set(true);
      }
    });
  }

  /// On the client's end, the peer is known only after the handshake.
  void setPeerNodeId(String nodeId) {
    peerNodeId = nodeId;
  }

  @Override
  public String peerNodeId() {
    return peerNodeId;
  }

  @Override
  public String peerAddress() {
    return peerAddress;
  }

  @Override
  public boolean isPeerLocal() {
    return isPeerLocal;
  }

  @Override
  public void send(AgentMessage message) {
    var open = session;
    if (open == null || closing.get()) {
      return;
    }
    var text = SessionCodec.encode(message);
    // Exact for ASCII, which almost all messages are.
    // Only the assignment of all tasks is longer, and it must not close the link on its own.
    int bytes = Math.min(text.length(), LinkSettings.MESSAGE_BYTES_MAX);
    if (queuedMessages.incrementAndGet() > settings.queuedMessagesMax()
        || queuedBytes.addAndGet(bytes) > settings.queuedBytesMax()) {
      LOG.log(Level.WARNING, () -> "link to " + peerNodeId + ": it does not read, closing");
      abort();
      return;
    }
    open.sendText(text, Callback.from(() -> sent(bytes), _ -> abort()));
  }

  @Override
  public void allowSilence(Duration limit) {
    allowedSilence = limit;
  }

  private void sent(int bytes) {
    queuedMessages.decrementAndGet();
    queuedBytes.addAndGet(-bytes);
  }

  /// Messages that were already queued are still sent.
  @Override
  public void close() {
    close(StatusCode.NORMAL, "");
  }

  /// @param reason for the peer's log
  private void close(int status, String reason) {
    var open = session;
    if (!closing.getAndSet(true) && open != null) {
      open.close(status, reason, Callback.from(() -> {}, _ -> abort()));
      // The peer may never answer the closing handshake.
      loop.schedule(settings.pingAfter(), open::disconnect);
    }
    ended();
  }

  @Override
  public void onWebSocketOpen(Session open) {
    if (open.getRemoteSocketAddress() instanceof InetSocketAddress remote
        && remote.getAddress() != null) {
      peerAddress = remote.getAddress().getHostAddress();
      isPeerLocal = PeerAddress.of(remote, open.getLocalSocketAddress()).isLocal();
    }
    session = open;
    loop.execute(() -> {
      if (closed.get()) {
        open.disconnect();
        return;
      }
      isAnnounced = true;
      handler.opened(this);
      opened.complete(this);
      listen();
      watch();
    });
  }

  @Override
  public void onWebSocketText(String text) {
    listening = false;
    AgentMessage message;
    try {
      message = SessionCodec.decode(text.getBytes(UTF_8));
    } catch (IllegalArgumentException e) {
      var reason = e.getMessage() + " (another version?)";
      LOG.log(Level.WARNING, () -> "link to " + peerNodeId + ": " + reason + ", closing");
      var ascii = reason.replaceAll("[^ -~]", "?");
      close(StatusCode.BAD_DATA, ascii.substring(0, Math.min(ascii.length(), REASON_MAX)));
      return;
    }
    loop.execute(() -> {
      if (!closed.get()) {
        handler.received(this, message);
        listen();
      }
    });
  }

  @Override
  public void onWebSocketPing(ByteBuffer payload) {
    var open = session;
    if (open != null) {
      open.sendPong(payload, Callback.from(() -> {}, _ -> abort()));
    }
    listen();
  }

  @Override
  public void onWebSocketPong(ByteBuffer payload) {
    listen();
  }

  @Override
  public void onWebSocketError(Throwable cause) {
    LOG.log(Level.DEBUG, () -> "link to " + peerNodeId + ": " + cause);
    abort();
  }

  @Override
  public void onWebSocketClose(int status, String reason, Callback callback) {
    if (status == StatusCode.BAD_DATA) {
      LOG.log(Level.WARNING, () -> "link to " + peerNodeId + " closed there: " + reason);
    }
    ended();
    callback.succeed();
  }

  private void listen() {
    lastReceivedNanos = loop.nanoTime();
    var open = session;
    if (open != null && open.isOpen()) {
      listening = true;
      open.demand();
    }
  }

  /// Runs on the loop repeatedly until the connection has ended.
  private void watch() {
    var open = session;
    if (closing.get() || open == null) {
      return;
    }
    long silence = listening ? loop.nanoTime() - lastReceivedNanos : 0;
    if (silence > Math.max(settings.deadAfter().toNanos(), allowedSilence.toNanos())) {
      LOG.log(Level.INFO, () -> "link to " + peerNodeId + ": silent for too long, closing");
      abort();
      return;
    }
    if (silence >= settings.pingAfter().toNanos()) {
      open.sendPing(ByteBuffer.allocate(0), Callback.from(() -> {}, _ -> abort()));
    }
    loop.schedule(settings.pingAfter().dividedBy(2), this::watch);
  }

  private void abort() {
    closing.set(true);
    var open = session;
    if (open != null) {
      open.disconnect();
    }
    ended();
  }

  private void ended() {
    if (session == null) {
      return;
    }
    // On the loop, so that it comes after the announcement of the connection.
    loop.execute(() -> {
      if (closed.compareAndSet(false, true) && isAnnounced) {
        handler.closed(this);
      }
    });
  }

  @Override
  public String toString() {
    return "link to " + peerNodeId + " at " + peerAddress;
  }

  /// Limits of a connection.
  ///
  /// @param connectTimeout for the agent to connect, with the TLS and WebSocket handshakes
  /// @param pingAfter silence after which a ping is sent
  /// @param deadAfter silence after which the connection is closed
  /// @param queuedMessagesMax messages that may wait to be sent; one more closes the connection
  /// @param queuedBytesMax bytes that may wait to be sent
  public record LinkSettings(
      Duration connectTimeout,
      Duration pingAfter,
      Duration deadAfter,
      int queuedMessagesMax,
      long queuedBytesMax) {

    /// Largest message that a manager accepts.
    public static final int MESSAGE_BYTES_MAX = 8 << 20;

    /// Largest message that an agent accepts: all its tasks, with their history.
    public static final int MANAGER_MESSAGE_BYTES_MAX = 64 << 20;

    public static final LinkSettings DEFAULT =
        new LinkSettings(
            Duration.ofSeconds(5), Duration.ofSeconds(2), Duration.ofSeconds(6), 10_000, 16 << 20);
  }
}
