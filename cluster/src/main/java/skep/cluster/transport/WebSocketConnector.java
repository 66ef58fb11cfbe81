package skep.cluster.transport;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.client.Connection;
import org.eclipse.jetty.client.HttpClient;
import org.eclipse.jetty.client.Request;
import org.eclipse.jetty.client.Response;
import org.eclipse.jetty.client.transport.HttpClientTransportOverHTTP;
import org.eclipse.jetty.io.ClientConnector;
import org.eclipse.jetty.util.component.LifeCycle;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.eclipse.jetty.websocket.client.ClientUpgradeRequest;
import org.eclipse.jetty.websocket.client.JettyUpgradeListener;
import org.eclipse.jetty.websocket.client.WebSocketClient;
import skep.cluster.ca.PeerIdentity;
import skep.cluster.loop.EventLoop;
import skep.cluster.session.SessionLink;
import skep.cluster.session.SessionLink.SessionConnector;
import skep.cluster.session.SessionLink.SessionHandler;
import skep.cluster.transport.WebSocketLink.LinkSettings;

/// The agents' end of sessions. Uses Jetty's client because the JDK's does not expose the peer's
/// certificate.
public final class WebSocketConnector implements SessionConnector, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(WebSocketConnector.class.getName());

  private final EventLoop loop;
  private final LinkSettings settings;
  private final WebSocketClient client;

  /// @param tls sends this node's certificate and trusts managers. Its trust manager must be an
  ///   `X509ExtendedTrustManager`, because host names are not checked: nodes are identified by id
  /// @param loop on which handlers are called
  public WebSocketConnector(SSLContext tls, EventLoop loop) {
    this(tls, loop, LinkSettings.DEFAULT);
  }

  public WebSocketConnector(SSLContext tls, EventLoop loop, LinkSettings settings) {
    this.loop = loop;
    this.settings = settings;
    this.client = new WebSocketClient(http(tls, settings.connectTimeout()));
    client.setMaxTextMessageSize(LinkSettings.MANAGER_MESSAGE_BYTES_MAX);
    client.setMaxFrameSize(LinkSettings.MANAGER_MESSAGE_BYTES_MAX);
    client.setIdleTimeout(Duration.ZERO);
    client.setConnectTimeout(settings.connectTimeout().toMillis());
    client.setStopTimeout(0);
    // 8 idle threads otherwise
    client.getContainedBeans(QueuedThreadPool.class).forEach(pool -> pool.setMinThreads(1));
    LifeCycle.start(client);
  }

  private static HttpClient http(SSLContext tls, Duration connectTimeout) {
    var ssl = new SslContextFactory.Client();
    ssl.setSslContext(tls);
    ssl.setIncludeProtocols("TLSv1.3");
    ssl.setEndpointIdentificationAlgorithm(null);
    var threads = new QueuedThreadPool(6, 1);
    threads.setName("skep-session-client");
    threads.setDaemon(true);
    threads.setReservedThreads(0);
    threads.setVirtualThreadsExecutor(Executors.newVirtualThreadPerTaskExecutor());
    var connector = new ClientConnector();
    connector.setSelectors(1);
    connector.setSslContextFactory(ssl);
    connector.setExecutor(threads);
    connector.setConnectTimeout(connectTimeout);
    return new HttpClient(new HttpClientTransportOverHTTP(connector));
  }

  @Override
  public CompletableFuture<SessionLink> connect(String address, SessionHandler handler) {
    var link = new WebSocketLink(loop, handler, settings, "");
    var request = new ClientUpgradeRequest(URI.create("wss://" + address + SessionLink.PATH));
    request.setTimeout(settings.connectTimeout().toMillis(), TimeUnit.MILLISECONDS);
    try {
      return client
          .connect(link, request, new PeerReader(link))
          .thenCompose(_ -> link.opened())
          .orTimeout(settings.connectTimeout().toMillis(), TimeUnit.MILLISECONDS)
          .whenComplete((_, failure) -> {
            if (failure != null) {
              link.abandon();
            }
          });
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /// Closes all connections.
  @Override
  public void close() {
    try {
      LifeCycle.stop(client);
    } catch (RuntimeException e) {
      LOG.log(Level.WARNING, "the session client did not stop", e);
    }
  }

  private record PeerReader(WebSocketLink link) implements JettyUpgradeListener {
    @Override
    public void onHandshakeResponse(Request request, Response response) {
      Optional.ofNullable(request.getConnection())
          .map(Connection::getSslSessionData)
          .flatMap(data -> PeerIdentity.verified(data.peerCertificates()))
          .ifPresent(peer -> link.setPeerNodeId(peer.nodeId()));
    }
  }
}
