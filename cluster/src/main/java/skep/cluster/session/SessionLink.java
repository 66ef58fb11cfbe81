package skep.cluster.session;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import skep.cluster.session.SessionLink.SessionHandler;

/// An open connection between an agent and a manager. Never blocks. Messages on a broken or closed
/// connection are dropped, and the handler is notified once that it closed.
public interface SessionLink {
  /// Where managers serve sessions on the swarm port.
  String PATH = "/session";

  /// The peer's node id, from its certificate.
  String peerNodeId();

  /// The peer's address without port.
  String peerAddress();

  /// Whether the peer runs on this host.
  default boolean isPeerLocal() {
    return false;
  }

  void send(AgentMessage message);

  void close();

  /// Keeps a silent connection open for at least this long, because its owner judges the silence.
  default void allowSilence(Duration limit) {}

  /// Receives the events of one side's connections, on that side's event loop.
  interface SessionHandler {

    void opened(SessionLink link);

    void received(SessionLink link, AgentMessage message);

    /// Called once for every opened connection, whichever side closed it.
    void closed(SessionLink link);
  }

  /// Opens connections to managers. Adapters: WebSocket over mutual TLS, and the simulation's
  /// network.
  interface SessionConnector {

    /// Dials `address` (`host:port`). Completes when the connection is open (after {@link
    /// SessionHandler#opened}), or fails within 5 s.
    CompletableFuture<SessionLink> connect(String address, SessionHandler handler);
  }
}
