package skep.cluster.api.http;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.Request;
import skep.cluster.api.server.SwarmApi;
import skep.core.access.Caller;
import skep.core.requests.ControlException;
import skep.health.LeaderStatus;
import skep.model.User;

/// Connections of the relay that sshd runs for users. Each begins with a line that has the
/// fingerprint of the key, and goes on as HTTP. It is closed when its user loses a right, which
/// ends streams and transfers.
final class UserSocket extends AbstractConnectionFactory {
  private static final int LINE_BYTES = 51;
  private static final Duration CHECK_PERIOD = Duration.ofMillis(200);

  /// A transfer does not pass the leader, so it would outlive a revocation that this manager cannot
  /// hear of.
  private static final Duration WITHOUT_LEADER_MAX = Duration.ofSeconds(30);

  private final SwarmApi swarm;
  private final Map<EndPoint, KeySession> sessions = new ConcurrentHashMap<>();

  UserSocket(SwarmApi swarm) {
    super("skep-user");
    this.swarm = swarm;
  }

  /// The key behind a request; empty on every other socket.
  static Optional<String> key(Request request) {
    return session(request).map(session -> session.key);
  }

  /// The same, for a request whose connection becomes a transfer.
  static Optional<String> keyOfTransfer(Request request) {
    session(request).ifPresent(session -> session.isTransfer = true);
    return key(request);
  }

  private static Optional<KeySession> session(Request request) {
    var data = request.getConnectionMetaData();
    var socket = data.getConnector().getConnectionFactory(UserSocket.class);
    if (socket == null) {
      return Optional.empty();
    }
    var session = socket.sessions.get(data.getConnection().getEndPoint());
    if (session == null) {
      throw ControlException.unknownKey(); // It was closed; empty would mean an operator.
    }
    return Optional.of(session);
  }

  @Override
  public Connection newConnection(Connector connector, EndPoint endPoint) {
    return configure(new FirstLine(connector, endPoint), connector, endPoint);
  }

  private final class FirstLine extends AbstractConnection {
    private final Connector connector;
    private final ByteBuffer line = ByteBuffer.allocate(LINE_BYTES).flip();

    FirstLine(Connector connector, EndPoint endPoint) {
      super(endPoint, connector.getExecutor());
      this.connector = connector;
    }

    @Override
    public void onOpen() {
      super.onOpen();
      var peer =
          getEndPoint().getTransport() instanceof SocketChannel channel
              ? SocketPeer.account(channel)
              : "";
      if (peer.equals(User.ACCOUNT) || peer.equals(System.getProperty("user.name"))) {
        fillInterested();
      } else {
        close();
      }
    }

    @Override
    public void onFillable() {
      try {
        if (getEndPoint().fill(line) < 0) {
          close();
        } else if (line.remaining() < LINE_BYTES) {
          fillInterested();
        } else {
          upgrade(US_ASCII.decode(line).toString());
        }
      } catch (IOException _) {
        close();
      }
    }

    private void upgrade(String text) {
      if (!text.matches("SHA256:[A-Za-z0-9+/]{43}\n")) {
        close();
        return;
      }
      var session = new KeySession(text.strip(), connector, getEndPoint());
      sessions.put(getEndPoint(), session);
      session.run();
      var http = connector.getConnectionFactory(findNextProtocol(connector));
      getEndPoint().upgrade(http.newConnection(connector, getEndPoint()));
    }
  }

  /// Checks one connection until it is closed. One with an unknown key stays open, so that its
  /// requests are refused with the reason.
  private final class KeySession implements Runnable {
    private final String key;
    private final Connector connector;
    private final EndPoint endPoint;
    private volatile boolean isTransfer;
    private Optional<Caller> rights = Optional.empty();
    private long ledNanos = System.nanoTime();

    KeySession(String key, Connector connector, EndPoint endPoint) {
      this.key = key;
      this.connector = connector;
      this.endPoint = endPoint;
    }

    @Override
    public void run() {
      var before = rights;
      rights = swarm.caller(key);
      if (swarm.manager().map(it -> LeaderStatus.of(it.group())).orElse(null)
          instanceof LeaderStatus.Led) {
        ledNanos = System.nanoTime();
      }
      boolean isRevoked =
          before.isPresent() && rights.filter(now -> now.covers(before.get())).isEmpty();
      if (isRevoked
          || (isTransfer && System.nanoTime() - ledNanos > WITHOUT_LEADER_MAX.toNanos())) {
        endPoint.close(new IOException("the user's access has ended"));
      }
      if (endPoint.isOpen()) {
        connector.getScheduler().schedule(this, CHECK_PERIOD);
      } else {
        sessions.remove(endPoint);
      }
    }
  }
}
