package skep.cluster.raft;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.jgroups.util.DefaultSocketFactory;
import org.jgroups.util.TLS;
import skep.cluster.ca.SwarmTls;
import skep.cluster.ca.UnauthenticatedLimit;

/// Mutual TLS 1.3 for JGroups. The trust manager in the caller's context decides who may connect;
/// it must check the role too, because JGroups accepts any certificate.
final class ManagerSockets extends TLS {
  private static final System.Logger LOG = System.getLogger(ManagerSockets.class.getName());
  private static final String[] PROTOCOLS = {"TLSv1.3"};
  private static final int HANDSHAKE_LIMIT_MS = 2_000;

  private final SSLContext context;
  private final Admission admission;
  private final ConnectionFailures failures;
  private final Set<SSLSocket> open = ConcurrentHashMap.newKeySet();

  /// Decides about an accepted connection after its handshake, within the handshake's time limit.
  interface Admission {
    /// @throws IOException to refuse it
    void check(SSLSocket accepted) throws IOException;
  }

  ManagerSockets(SSLContext context, Admission admission, ConnectionFailures failures) {
    this.failures = failures;
    this.context = context;
    this.admission = admission;
    enabled(true);
  }

  @Override
  public org.jgroups.util.SocketFactory createSocketFactory() {
    return new DefaultSocketFactory(context) {
      // JGroups has no time limit for its own handshake, so a peer that accepts and then stays
      // silent would block its sender for ever. SilenceLimit takes over after the handshake.
      @Override
      public Socket createSocket(String service) throws IOException {
        var socket = (SSLSocket) context.getSocketFactory().createSocket();
        socket.setEnabledProtocols(PROTOCOLS);
        socket.setSoTimeout(HANDSHAKE_LIMIT_MS);
        remember(socket);
        return socket;
      }

      @Override
      public ServerSocket createServerSocket(String service) throws IOException {
        return new HandshakingServerSocket(ManagerSockets.this::secure);
      }

      @Override
      public ServerSocket createServerSocket(String service, int port) {
        throw new UnsupportedOperationException("JGroups binds by itself");
      }

      @Override
      public ServerSocket createServerSocket(String service, int port, int backlog) {
        throw new UnsupportedOperationException("JGroups binds by itself");
      }

      @Override
      public ServerSocket createServerSocket(
          String service, int port, int backlog, InetAddress address) {
        throw new UnsupportedOperationException("JGroups binds by itself");
      }
    };
  }

  /// The server's side of a handshake on an accepted connection.
  private Socket secure(Socket accepted) throws IOException {
    var socket =
        (SSLSocket)
            context
                .getSocketFactory()
                .createSocket(
                    accepted, accepted.getInetAddress().getHostAddress(), accepted.getPort(), true);
    socket.setUseClientMode(false);
    socket.setNeedClientAuth(true);
    socket.setEnabledProtocols(PROTOCOLS);
    socket.setEnabledCipherSuites(SwarmTls.cipherSuites());
    try {
      socket.startHandshake();
    } catch (SSLException e) {
      failures.handshakeFailed(accepted.getInetAddress(), e);
      throw e;
    }
    admission.check(socket);
    remember(socket);
    return socket;
  }

  /// Closes the connections whose peer matches `peers`.
  void close(Predicate<SSLSession> peers) {
    for (var socket : open) {
      // During a handshake, this is a session without a peer.
      var session = socket.getHandshakeSession() == null ? socket.getSession() : null;
      if (session != null && !socket.isClosed() && peers.test(session)) {
        close(socket);
      }
    }
  }

  private void remember(SSLSocket socket) {
    open.removeIf(Socket::isClosed);
    open.add(socket);
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      LOG.log(Level.DEBUG, "closing a connection", e);
    }
  }

  /// Accepts only connections with a completed TLS handshake. JGroups accepts and shakes hands on
  /// one thread, so fifty silent connections a second kept a restarted manager out for 40 s. Here,
  /// each handshake has its own virtual thread and a limit of two seconds.
  static final class HandshakingServerSocket extends ServerSocket {
    private static final System.Logger LOG =
        System.getLogger(HandshakingServerSocket.class.getName());
    private static final int HANDSHAKE_LIMIT_MS = 2_000;
    private static final int MAX_WAITING = 64;
    private static final int POLL_MS = 500;
    private static final long PAUSE_NANOS = 10_000_000;

    /// Performs the handshake on an accepted connection, blocking.
    interface Handshake {
      Socket secure(Socket accepted) throws IOException;
    }

    private final Handshake handshake;
    private final UnauthenticatedLimit<Socket> handshakes =
        new UnauthenticatedLimit<>(System::nanoTime);
    private final BlockingQueue<Socket> ready = new ArrayBlockingQueue<>(MAX_WAITING);

    HandshakingServerSocket(Handshake handshake) throws IOException {
      this.handshake = handshake;
    }

    @Override
    public void bind(SocketAddress address, int backlog) throws IOException {
      super.bind(address, backlog);
      Thread.ofVirtual().name("raft-accept").start(this::acceptAll);
    }

    @Override
    public Socket accept() throws IOException {
      try {
        while (!isClosed()) {
          var socket = ready.poll(POLL_MS, MILLISECONDS);
          if (socket != null) {
            return socket;
          }
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      throw new SocketException("closed");
    }

    private void acceptAll() {
      while (!isClosed()) {
        try {
          var accepted = super.accept();
          var address = accepted.getInetAddress().getHostAddress();
          if (handshakes.opened(accepted, address, () -> close(accepted))) {
            Thread.ofVirtual().name("raft-handshake").start(() -> secure(accepted));
          } else {
            close(accepted);
          }
        } catch (IOException e) {
          // The socket is closed, which ends the loop, or the process is out of file descriptors,
          // which passes.
          LockSupport.parkNanos(PAUSE_NANOS);
        }
      }
    }

    private void secure(Socket accepted) {
      var done = new CompletableFuture<Void>();
      var _ =
          done.orTimeout(HANDSHAKE_LIMIT_MS, MILLISECONDS)
              .whenComplete((_, error) -> {
                if (error != null) {
                  close(accepted);
                }
              });
      try {
        var socket = handshake.secure(accepted);
        if (!done.complete(null) || !ready.offer(socket)) {
          close(socket);
        }
      } catch (IOException refused) {
        done.complete(null);
        close(accepted);
      } finally {
        handshakes.passed(accepted);
      }
    }

    private static void close(Socket socket) {
      try {
        socket.close();
      } catch (IOException e) {
        // The connection is closed either way.
        LOG.log(Level.DEBUG, "closing a refused connection", e);
      }
    }
  }
}
