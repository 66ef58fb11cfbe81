package skep.shell.context;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import skep.bootstrap.host.HostException;
import skep.bootstrap.ssh.SshHost;
import skep.client.DaemonDialer;
import skep.client.StreamConnection;

/// A user's SSH connections to a manager whose version has no [RelayProcess]. Each call takes a
/// session, and sshd allows ten on a connection, so a client with many open calls logs in again.
/// Thread-safe.
final class RelayLogins implements DaemonDialer {
  /// sshd counts a closed session a little longer.
  private static final int SESSIONS_MAX = 6;

  private final Opener opener;
  private final List<RelayLogin> logins = new CopyOnWriteArrayList<>();

  @FunctionalInterface
  interface Opener {
    SshHost open() throws HostException;
  }

  private record RelayLogin(SshHost host, Semaphore sessions) {}

  RelayLogins(SshHost first, Opener opener) {
    this.opener = opener;
    logins.add(new RelayLogin(first, new Semaphore(SESSIONS_MAX)));
  }

  @Override
  public Connection dial() throws IOException {
    try {
      var login = free();
      try {
        var stream = login.host().relay();
        var isClosed = new AtomicBoolean();
        return new StreamConnection(
            stream.in(),
            stream.out(),
            () -> {
              stream.close();
              if (!isClosed.getAndSet(true)) {
                login.sessions().release();
              }
            });
      } catch (HostException e) {
        login.sessions().release();
        throw e;
      }
    } catch (HostException e) {
      throw new IOException(e.text(), e);
    }
  }

  private synchronized RelayLogin free() throws HostException {
    for (var login : logins) {
      if (login.sessions().tryAcquire()) {
        return login;
      }
    }
    logins.add(new RelayLogin(opener.open(), new Semaphore(SESSIONS_MAX - 1)));
    return logins.getLast();
  }

  void close() {
    logins.forEach(login -> login.host().close());
  }
}
