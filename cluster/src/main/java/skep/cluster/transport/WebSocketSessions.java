package skep.cluster.transport;

import java.time.Duration;
import java.util.Optional;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.EndPoint.SslSessionData;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.websocket.server.ServerUpgradeRequest;
import org.eclipse.jetty.websocket.server.ServerUpgradeResponse;
import org.eclipse.jetty.websocket.server.ServerWebSocketContainer;
import org.jspecify.annotations.Nullable;
import skep.cluster.ca.PeerIdentity;
import skep.cluster.loop.EventLoop;
import skep.cluster.session.SessionLink;
import skep.cluster.session.SessionLink.SessionHandler;
import skep.cluster.transport.WebSocketLink.LinkSettings;

/// The managers' end of sessions, served at {@link SessionLink#PATH} on the swarm port.
public final class WebSocketSessions {
  private final EventLoop loop;
  private final SessionHandler handler;
  private final LinkSettings settings;

  /// @param loop on which `handler` is called
  public WebSocketSessions(EventLoop loop, SessionHandler handler) {
    this(loop, handler, LinkSettings.DEFAULT);
  }

  public WebSocketSessions(EventLoop loop, SessionHandler handler, LinkSettings settings) {
    this.loop = loop;
    this.handler = handler;
    this.settings = settings;
  }

  /// Adds the endpoint.
  public void configure(ServerWebSocketContainer container) {
    container.setMaxTextMessageSize(LinkSettings.MESSAGE_BYTES_MAX);
    container.setMaxFrameSize(LinkSettings.MESSAGE_BYTES_MAX);
    container.setIdleTimeout(Duration.ZERO);
    container.addMapping(SessionLink.PATH, this::create);
  }

  private @Nullable Object create(
      ServerUpgradeRequest request, ServerUpgradeResponse response, Callback callback) {
    var peer =
        request.getAttribute(SslSessionData.ATTRIBUTE) instanceof SslSessionData data
            ? PeerIdentity.verified(data.peerCertificates())
            : Optional.<PeerIdentity>empty();
    if (peer.isEmpty()) {
      Response.writeError(
          request,
          response,
          callback,
          HttpStatus.UNAUTHORIZED_401,
          "a session needs the certificate of a node");
      return null;
    }
    return new WebSocketLink(loop, handler, settings, peer.get().nodeId());
  }
}
