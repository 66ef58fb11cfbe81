package skep.cluster.node;

import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import skep.cluster.api.ApiRequest;
import skep.cluster.api.ApiResponse;
import skep.cluster.api.PeerCalls;
import skep.cluster.api.http.ForwardClient;
import skep.cluster.api.http.UnixApiServer;
import skep.cluster.api.local.NodeApi;
import skep.cluster.api.server.SwarmApi;
import skep.cluster.api.users.UserEndpoints.LoginAccount;
import skep.cluster.ca.SwarmTls;
import skep.cluster.node.process.AccessAccount;
import skep.cluster.node.state.DockerGroup;
import skep.cluster.node.state.NodeSettings;
import skep.cluster.node.state.StateDirectory;
import skep.core.requests.ControlException;
import skep.core.requests.ControlException.Kind;

/// One node's process: the API on the local socket, and the node behind it.
public final class Daemon implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Daemon.class.getName());

  private static final int MIN_DOWNTIME_SECONDS = 30;

  /// Below `NodeStatus.LONGEST_AWAITED`, because the next leader's clock may be behind.
  private static final int MAX_DOWNTIME_SECONDS = 110;

  private final ExecutorService requestThreads = Executors.newVirtualThreadPerTaskExecutor();
  private final SwarmNode node;
  private final Forwarding forwarding;
  private final UnixApiServer server;
  private final SwarmApi api;
  private final Optional<AccessAccount> account;
  private final Closeable lock;
  private final Duration startTime;

  /// Resumes the node from its state directory, and serves its socket.
  ///
  /// @throws IOException naming the file or the address that is in the way, and what to do
  public Daemon(NodeSettings settings) throws IOException {
    this(settings, why -> LOG.log(Level.ERROR, () -> why + ": restart the daemon"));
  }

  /// @param onUnstoppable receives the reason why the process must restart, perhaps repeatedly
  Daemon(NodeSettings settings, Consumer<String> onUnstoppable) throws IOException {
    long begun = System.nanoTime();
    lock = new StateDirectory(settings.state()).lock();
    node = new SwarmNode(settings, onUnstoppable);
    forwarding = new Forwarding(node);
    account = AccessAccount.ofHost(settings.socket(), node);
    api =
        new SwarmApi(
            node,
            forwarding,
            InstantSource.system(),
            requestThreads,
            settings.version(),
            account.<LoginAccount>map(own -> own).orElse(LoginAccount.NONE));
    try {
      // /run is empty after each boot.
      Files.createDirectories(settings.socket().toAbsolutePath().getParent());
      node.start(api);
      server =
          new UnixApiServer(
              settings.socket(),
              new DockerGroup(settings.state(), settings.socket()).admitted(),
              new NodeApi(api, settings.dialer(), requestThreads, settings.commands()));
    } catch (IOException | RuntimeException e) {
      node.close();
      forwarding.close();
      requestThreads.close();
      lock.close();
      throw e;
    }
    account.ifPresent(AccessAccount::start);
    startTime = Duration.ofNanos(System.nanoTime() - begun);
  }

  /// The node, for a caller in the same process.
  SwarmNode node() {
    return node;
  }

  /// Tells the swarm what comes after {@link #close}.
  ///
  /// @param isHostStopping the node's tasks are replaced at once; else another daemon begins soon,
  ///   and they stay
  /// @return why a restart could not be announced
  Optional<String> announceStop(boolean isHostStopping) {
    if (isHostStopping) {
      node.announceEnd();
      return Optional.empty();
    }
    return node.announceRestart(downtime());
  }

  /// Without systemd a shutdown of the host looks like a restart, and its tasks would be missing
  /// for all this time. So there only a daemon that was slow to start asks for more than the
  /// minimum.
  private Duration downtime() {
    return Duration.ofSeconds(
        Files.isDirectory(Path.of("/run/systemd/system"))
            ? MAX_DOWNTIME_SECONDS
            : Math.clamp(
                startTime.multipliedBy(8).toSeconds(), MIN_DOWNTIME_SECONDS, MAX_DOWNTIME_SECONDS));
  }

  /// Leaves the containers running.
  @Override
  public void close() throws IOException {
    account.ifPresent(AccessAccount::close);
    server.close();
    node.close();
    forwarding.close();
    requestThreads.close();
    lock.close();
  }

  /// Asks managers under this node's own certificate.
  private static final class Forwarding implements PeerCalls, AutoCloseable {
    private final SwarmNode node;
    private @Nullable SwarmTls tlsOfClient;
    private @Nullable ForwardClient client;

    Forwarding(SwarmNode node) {
      this.node = node;
    }

    @Override
    public CompletableFuture<ApiResponse> call(String address, ApiRequest request, Duration limit) {
      return client()
          .map(known -> known.call(address, request, limit))
          .orElseGet(() ->
              CompletableFuture.failedFuture(
                  new ControlException(Kind.NO_MANAGER, "this node is in no swarm")));
    }

    /// One client per membership: another swarm means other certificates.
    private synchronized Optional<ForwardClient> client() {
      var tls = node.tls().orElse(null);
      if (tls == null) {
        return Optional.empty();
      }
      if (client == null || tls != tlsOfClient) {
        close();
        tlsOfClient = tls;
        client = new ForwardClient(tls::forManagers);
      }
      return Optional.of(client);
    }

    @Override
    public synchronized void close() {
      if (client != null) {
        client.close();
        client = null;
      }
    }
  }
}
