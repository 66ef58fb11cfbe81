package skep.shell.context;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import skep.bootstrap.host.HostException;
import skep.bootstrap.ssh.Secrets;
import skep.client.DaemonDialer;
import skep.common.UserDirectories;

/// A login that leads to a local socket without SSH. With it, the training run of the AOT cache
/// takes the same path as a command for a context whose login is kept.
public final class TrainingLogin implements ManagerLogin {
  private static final String CONTEXT = "training";

  private final Path daemon;

  private TrainingLogin(Path daemon) {
    this.daemon = daemon;
  }

  /// Saves a context and starts a keeper for it in this process, which serves until the exit.
  ///
  /// @param environment its directories get the context's file and the keeper's socket
  public static DaemonEndpoint keep(Path daemon, Map<String, String> environment)
      throws IOException {
    var way = DaemonEndpoint.way("ssh://training.invalid");
    var contexts = new Contexts(UserDirectories.of(environment));
    contexts.write(new Contexts.Context(CONTEXT, List.of(way)));
    contexts.use(CONTEXT);
    var socket = new KeptConnection(way, environment, () -> false).socket();
    try {
      var _ = new LoginKeeper(new TrainingLogin(daemon), socket, InstantSource.system());
    } catch (HostException e) {
      throw new IOException(e.text(), e);
    }
    return DaemonEndpoint.of(List.of(), environment);
  }

  @Override
  public DaemonChannel open(Secrets secrets) {
    return new DaemonChannel(DaemonDialer.unix(daemon), true, false, () -> {});
  }

  @Override
  public boolean responds(Duration timeout) {
    return true;
  }

  @Override
  public boolean isConnected() {
    return true;
  }

  @Override
  public List<Path> inputs() {
    return List.of();
  }

  @Override
  public void close() {}
}
