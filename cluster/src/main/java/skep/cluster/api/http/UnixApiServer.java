package skep.cluster.api.http;

import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.unixdomain.server.UnixDomainServerConnector;
import org.eclipse.jetty.util.Callback;
import skep.base.AtomicFile;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiRequest.Origin;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.local.NodeApi;
import skep.text.Failures;

/// The API of a node on its unix socket, with that of its Docker Engine. Everybody who can open the
/// socket is an operator.
public final class UnixApiServer implements AutoCloseable {
  private static final int HEADER_BYTES_MAX = 1 << 20;

  private final Path socket;
  private final Path socketForReading;
  private final Path socketForUsers;
  private final Server server;
  private final Responder responder = new Responder(true);
  private final EngineTunnel tunnel;

  /// Listens at once, and on a second socket that containers may have: it answers the requests of
  /// {@link NodeApi#read} only. A third is for the relay of users. Replaces sockets without a
  /// listener.
  ///
  /// @param socket accessible by its owner, and by its group if root may set that
  /// @param group of `socket`; empty: that of this process
  /// @throws IOException with the reason: another daemon listens there, the directory does not
  ///   exist, ...
  public UnixApiServer(Path socket, Optional<GroupPrincipal> group, NodeApi api)
      throws IOException {
    this.socket = socket;
    this.socketForReading = forReading(socket);
    this.socketForUsers = forUsers(socket);
    this.server = JettyServers.named("skep-api");
    this.tunnel = new EngineTunnel(api, responder);
    removeStale(socket);
    Files.createDirectories(socketForReading.getParent());
    removeStale(socketForReading);
    Files.createDirectories(socketForUsers.getParent());
    removeStale(socketForUsers);
    var operators = connector(server, hidden(socket));
    var reading = connector(server, hidden(socketForReading));
    var users = connector(server, hidden(socketForUsers));
    users.addFirstConnectionFactory(new UserSocket(api.swarm()));
    server.setConnectors(new Connector[] {operators, reading, users});
    server.setHandler(
        new Handler.Sequence(
            new VersionGate(responder),
            new OnlyFrom(reading, handler(api::read)),
            new OnlyFrom(users, new Handler.Sequence(transfers(api), handler(api::handle))),
            new OnlyFrom(
                operators, new Handler.Sequence(transfers(api), tunnel, handler(api::handle)))));
    try {
      JettyServers.start(server);
      publish(socketForReading, permissions());
      // The account may not exist yet, so the peer of each connection is checked instead.
      publish(socketForUsers, "rw-rw-rw-");
      if (group.isPresent()) {
        Files.setAttribute(operators.getUnixDomainPath(), "posix:group", group.get());
      }
      publish(socket, permissions());
    } catch (IOException | RuntimeException e) {
      close();
      throw new IOException("cannot listen on " + socket + ": " + Failures.message(e), e);
    }
  }

  /// `read/skep.sock` beside `skep.sock`: containers mount the directory, because the socket is
  /// another file after each start of the daemon.
  static Path forReading(Path socket) {
    return socket.resolveSibling("read/" + socket.getFileName());
  }

  /// `ssh/skep.sock` beside `skep.sock`.
  public static Path forUsers(Path socket) {
    return socket.resolveSibling("ssh/" + socket.getFileName());
  }

  private TransferAcceptor transfers(NodeApi api) {
    return TransferAcceptor.ofClients(api::transfers, responder);
  }

  private ApiHandler handler(Function<ApiRequest, CompletableFuture<ApiResponse>> api) {
    return new ApiHandler(api, "", _ -> Optional.of(new Origin.Local()), responder);
  }

  private static Path hidden(Path socket) throws IOException {
    var hidden = socket.resolveSibling(socket.getFileName() + ".new");
    Files.deleteIfExists(hidden);
    return hidden;
  }

  /// A socket gets its name only after its permissions are set, so nobody can connect earlier.
  private static void publish(Path socket, String permissions) throws IOException {
    var hidden = socket.resolveSibling(socket.getFileName() + ".new");
    Files.setPosixFilePermissions(hidden, PosixFilePermissions.fromString(permissions));
    AtomicFile.renameUnsynced(hidden, socket);
  }

  private static String permissions() {
    return "root".equals(System.getProperty("user.name")) ? "rw-rw----" : "rw-------";
  }

  private static UnixDomainServerConnector connector(Server server, Path path) {
    var http = JettyServers.quiet();
    // Like the engine, whose clients send many registry logins and escape paths freely.
    http.setRequestHeaderSize(HEADER_BYTES_MAX);
    http.setUriCompliance(UriCompliance.UNSAFE);
    var connector =
        new UnixDomainServerConnector(
            server, JettyServers.NO_ACCEPTORS, 1, new HttpConnectionFactory(http));
    connector.setUnixDomainPath(path);
    return connector;
  }

  private static void removeStale(Path socket) throws IOException {
    if (!Files.exists(socket)) {
      return;
    }
    if (isListening(socket)) {
      throw new FileAlreadyExistsException("a daemon already listens on " + socket);
    }
    Files.delete(socket);
  }

  private static boolean isListening(Path socket) {
    try (var channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      return channel.isConnected();
    } catch (IOException nobody) {
      return false;
    }
  }

  /// Ends the streams, gives running requests 2 s to end, and removes the socket.
  @Override
  public void close() throws IOException {
    responder.close();
    tunnel.close();
    boolean wasOurs = server.isRunning();
    JettyServers.stop(server);
    if (wasOurs) {
      Files.deleteIfExists(socket);
      Files.deleteIfExists(socketForReading);
      Files.deleteIfExists(socketForUsers);
    }
  }

  /// Handles the requests of one connector.
  private static final class OnlyFrom extends Handler.Wrapper {
    private final Connector connector;

    OnlyFrom(Connector connector, Handler handler) {
      super(handler);
      this.connector = connector;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws Exception {
      return connector.equals(request.getConnectionMetaData().getConnector())
          && super.handle(request, response, callback);
    }
  }
}
