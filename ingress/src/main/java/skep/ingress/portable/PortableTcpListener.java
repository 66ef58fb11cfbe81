package skep.ingress.portable;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import skep.base.Closeables;
import skep.ingress.ConnectRetries;
import skep.ingress.ServedPort;
import skep.ingress.Target;
import skep.ingress.portable.PortableDataPath.PortableListener;

/// A published TCP port.
final class PortableTcpListener implements PortableListener {
  private static final int BACKLOG = 1024;
  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private final ServedPort port;
  private final int connectTimeoutMillis;
  private final ServerSocket server;
  private final Thread acceptor;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();

  PortableTcpListener(
      ServedPort port, InetSocketAddress address, boolean isIpv4Only, Duration connectTimeout)
      throws IOException {
    this.port = port;
    this.connectTimeoutMillis = (int) connectTimeout.toMillis();
    this.server =
        isIpv4Only
            ? ServerSocketChannel.open(StandardProtocolFamily.INET).socket()
            : new ServerSocket();
    try {
      server.setReuseAddress(true);
      server.bind(address, BACKLOG);
    } catch (IOException e) {
      server.close();
      throw e;
    }
    this.acceptor =
        Thread.ofVirtual().name("ingress " + port.published()).start(this::acceptUntilClosed);
  }

  /// The port is free only when the thread that waits on it has noticed the end.
  @Override
  public void close() {
    Closeables.closeUnchecked(server);
    try {
      var _ = acceptor.join(CLOSE_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void cut() {
    close();
    List.copyOf(sockets).forEach(PortableTcpListener::reset);
  }

  private void acceptUntilClosed() {
    while (!server.isClosed()) {
      try {
        var client = server.accept();
        port.accepted();
        sockets.add(client);
        Thread.ofVirtual().start(() -> serve(client));
      } catch (IOException e) {
        // The socket is closed, or the process is out of files, which passes.
        LockSupport.parkNanos(server.isClosed() ? 0 : PAUSE.toNanos());
      }
    }
  }

  private void serve(Socket client) {
    port.rotation()
        .dueProbe(System.nanoTime())
        .ifPresent(target -> Thread.ofVirtual().start(() -> probe(target)));
    var dialled = dial();
    if (dialled.isPresent()) {
      new PortableTcpPair(port, client, dialled.get(), this::dial).carry();
    } else {
      port.refused();
      reset(client);
    }
    sockets.remove(client);
    port.closed();
  }

  /// A connection that a task accepted; closed once.
  final class Dialled {
    private final Target target;
    private final Socket socket;

    Dialled(Target target, Socket socket) {
      this.target = target;
      this.socket = socket;
      sockets.add(socket);
      target.accepted();
    }

    Target target() {
      return target;
    }

    Socket socket() {
      return socket;
    }

    void close() {
      Closeables.closeUnchecked(socket);
      if (sockets.remove(socket)) {
        target.closed();
      }
    }
  }

  private Optional<Dialled> dial() {
    var retries = new ConnectRetries(port.rotation());
    var dialled = dialRound(retries);
    while (dialled.isEmpty() && retries.nextRound(System.nanoTime())) {
      LockSupport.parkNanos(ConnectRetries.PAUSE.toNanos());
      dialled = dialRound(retries);
    }
    return dialled;
  }

  private Optional<Dialled> dialRound(ConnectRetries retries) {
    while (retries.take()) {
      var next = port.rotation().next();
      if (next.isEmpty()) {
        return Optional.empty();
      }
      var target = next.get();
      try {
        var task = connected(target);
        port.rotation().answered(target);
        return Optional.of(new Dialled(target, task));
      } catch (IOException e) {
        if (retries.failed(target, e instanceof SocketTimeoutException, System.nanoTime())) {
          LockSupport.parkNanos(ConnectRetries.PAUSE.toNanos());
        }
      }
    }
    return Optional.empty();
  }

  /// Tests whether the task is back, with a connection that sends nothing.
  private void probe(Target target) {
    try {
      connected(target).close();
      port.rotation().answered(target);
    } catch (IOException e) {
      port.rotation().failed(target, System.nanoTime());
    }
  }

  private Socket connected(Target target) throws IOException {
    var task = new Socket();
    try {
      task.setTcpNoDelay(true);
      task.setKeepAlive(true);
      task.connect(target.address(), connectTimeoutMillis);
      return task;
    } catch (IOException e) {
      Closeables.closeUnchecked(task);
      throw e;
    }
  }

  /// Resets a connection, so that the peer can distinguish it from an orderly end.
  static void reset(Socket socket) {
    try {
      socket.setSoLinger(true, 0);
    } catch (IOException e) {
      // It is already closed.
      return;
    }
    Closeables.closeUnchecked(socket);
  }
}
