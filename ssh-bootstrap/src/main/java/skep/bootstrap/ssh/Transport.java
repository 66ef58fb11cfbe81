package skep.bootstrap.ssh;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import skep.bootstrap.host.RemoteHost.Stream;

/// An authenticated SSH connection, by JSch or by OpenSSH. Thread-safe.
interface Transport extends AutoCloseable {

  /// Starts a command line in the login's shell.
  Command exec(String line) throws IOException;

  /// Connects to the daemon's socket; empty if the server cannot or may not open it.
  Optional<Stream> forward(String socket) throws IOException;

  boolean isConnected();

  /// The keys that were checked: those of jump hosts, then the host's own.
  List<CheckedKey> keys();

  /// Adds new and pinned keys to `known_hosts`.
  void storeKeys() throws IOException;

  @Override
  void close();

  /// @param fingerprint may be empty if the key is known
  record CheckedKey(String host, KnownHosts.Standing standing, String fingerprint) {}

  /// A running command. Closing it ends blocked reads and writes.
  interface Command extends Stream {
    /// @throws IOException if the connection ended first
    int awaitExit() throws IOException, InterruptedException;

    /// Its standard error, complete after {@link #awaitExit}.
    String errors();

    @Override
    void close();
  }
}
