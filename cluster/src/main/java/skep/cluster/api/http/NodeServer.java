package skep.cluster.api.http;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.websocket.server.ServerWebSocketContainer;
import org.eclipse.jetty.websocket.server.WebSocketUpgradeHandler;
import org.jspecify.annotations.Nullable;
import skep.cluster.api.Admission;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ManagerAccess.GroupReporter;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.ca.PeerIdentity;
import skep.cluster.ca.SwarmTls;
import skep.cluster.ca.UnauthenticatedLimit;
import skep.core.requests.ControlException;
import skep.ingress.pem.CaException;
import skep.model.Node.NodeRole;
import skep.text.Failures;

/// The swarm port of a manager, TLS 1.3: joining, the API for requests forwarded by other nodes
/// (under `/api`), managers' state for each other, agents' sessions, and nodes' answers to requests
/// sent in their sessions.
public final class NodeServer implements AutoCloseable {
  static final String API = "/api";

  private final Server server;
  final ServerConnector connector;
  private final Responder responder = new Responder(false);

  /// The handlers of the port.
  ///
  /// @param sessions adds the WebSocket endpoints, which check certificates themselves
  public record Routes(
      Admission admission,
      SwarmApi api,
      GroupReporter group,
      ReverseCalls reverseCalls,
      Consumer<ServerWebSocketContainer> sessions,
      PeerRoles roles) {}

  /// Listens at once.
  ///
  /// @param port 0: any free port
  /// @param tls sends this node's certificate, and refuses invalid ones but allows clients without
  ///   any
  /// @throws IOException naming the address that is not available
  public NodeServer(String host, int port, SSLContext tls, Routes routes) throws IOException {
    server = JettyServers.named("skep-node");
    connector = connector(server, tls);
    connector.setHost(host);
    connector.setPort(port);
    connector.addEventListener(new UnauthenticatedConnections());
    server.addConnector(connector);
    server.setHandler(
        new Handler.Sequence(
            new HostGate(routes.admission(), responder),
            new AdmissionHandler(routes.admission(), routes.roles(), responder),
            new GroupHandler(routes.group(), routes.roles(), responder),
            new ReverseCallHandler(routes.reverseCalls(), routes.roles()::isMember, responder),
            TransferAcceptor.ofNodes(routes.api()::transfers, routes.roles()::isMember, responder),
            new ApiHandler(
                routes.api()::handle, API, request -> origin(request, routes.roles()), responder),
            WebSocketUpgradeHandler.from(server, routes.sessions())));
    try {
      JettyServers.start(server);
    } catch (IOException e) {
      JettyServers.stop(server);
      throw new IOException(
          "cannot listen on %s:%d: %s".formatted(host, port, Failures.message(e)), e);
    }
  }

  private static Optional<Origin> origin(Request request, PeerRoles roles) {
    return ResponseHandler.peer(request)
        .filter(roles::isMember)
        .map(peer -> origin(peer, request.getHeaders().get(ForwardClient.ORIGIN), roles));
  }

  /// @param first the original sender, as stated by a manager that forwards the request
  private static Origin origin(PeerIdentity peer, @Nullable String first, PeerRoles roles) {
    if (first == null) {
      return new Origin.Forwarded(peer.nodeId(), peer.role());
    }
    if (!roles.isManager(peer)) {
      // The request is not the peer's own either. Its sender retries, as during an election.
      throw ControlException.noLeader();
    }
    boolean isManager = first.startsWith(NodeRole.MANAGER.wire() + " ");
    return new Origin.Forwarded(
        first.substring(first.indexOf(' ') + 1), isManager ? NodeRole.MANAGER : NodeRole.WORKER);
  }

  private static ServerConnector connector(Server server, SSLContext tls) {
    var ssl = new SslContextFactory.Server();
    ssl.setSslContext(tls);
    ssl.setIncludeProtocols("TLSv1.3");
    ssl.setIncludeCipherSuites(SwarmTls.cipherSuites());
    ssl.setWantClientAuth(true);
    ssl.setSniRequired(false);
    // Nodes are dialled by address and identified by their certificate.
    var customizer = new SecureRequestCustomizer();
    customizer.setSniHostCheck(false);
    customizer.setSniRequired(false);
    var http = JettyServers.quiet();
    http.addCustomizer(customizer);
    return new ServerConnector(
        server,
        JettyServers.NO_ACCEPTORS,
        2,
        AbstractConnectionFactory.getFactories(ssl, new HttpConnectionFactory(http)));
  }

  /// Closes the connections with certain peers, whatever they are used for.
  public void disconnect(Predicate<SSLSession> peers) {
    for (var endPoint : connector.getConnectedEndPoints()) {
      if (endPoint.getConnection() instanceof SslConnection connection
          && peers.test(connection.getSSLEngine().getSession())) {
        endPoint.close();
      }
    }
  }

  /// Ends sessions and streams, and gives running requests 2 s to end.
  @Override
  public void close() {
    responder.close();
    JettyServers.stop(server);
  }

  /// Reports the connections of the swarm port to an {@link UnauthenticatedLimit}.
  static final class UnauthenticatedConnections
      implements Connection.Listener, SslHandshakeListener {
    private final UnauthenticatedLimit<SSLEngine> limit =
        new UnauthenticatedLimit<>(System::nanoTime);

    @Override
    public void onOpened(Connection connection) {
      if (connection instanceof SslConnection ssl) {
        var end = ssl.getEndPoint();
        var address =
            end.getRemoteSocketAddress() instanceof InetSocketAddress remote
                ? remote.getAddress().getHostAddress()
                : "";
        if (!limit.opened(ssl.getSSLEngine(), address, end::close)) {
          end.close();
        }
      }
    }

    @Override
    public void onClosed(Connection connection) {
      if (connection instanceof SslConnection ssl) {
        limit.passed(ssl.getSSLEngine());
      }
    }

    @Override
    public void handshakeSucceeded(Event event) {
      try {
        PeerIdentity.of(event.getSSLEngine().getSession());
        limit.passed(event.getSSLEngine());
      } catch (CaException _) {
        // No certificate: a host that joins, or anybody else.
      }
    }
  }
}
