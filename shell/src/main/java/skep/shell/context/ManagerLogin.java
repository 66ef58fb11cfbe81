package skep.shell.context;

import java.io.Closeable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import skep.bootstrap.host.HostException;
import skep.bootstrap.ssh.Secrets;

/// A login on a manager. Thread-safe.
interface ManagerLogin extends Closeable {
  /// Opens a way to the daemon. Closing that leaves the login open.
  ///
  /// @param secrets for sudo's password, which only the new channel remembers
  /// @throws HostException with the reason `AUTHENTICATION` if sudo has refused
  DaemonChannel open(Secrets secrets) throws HostException;

  /// Whether the host responds in time. It starts a command there.
  boolean responds(Duration timeout) throws InterruptedException;

  boolean isConnected();

  /// The local files that decided where it logged in, and as whom.
  List<Path> inputs();

  @Override
  void close();
}
